/** Messages for a probe's causes, warnings and next steps. */
import { shellWord } from '../../../common/base/shell.ts';
import { type JudgedProbe, type MeasuredProbe, LONG_PROBE_S } from './probe.ts';
import type { DurabilityProblem } from './types.ts';
import type { Observations, ProbeWarning } from './warnings.ts';
import { pluralize, formatBytes, formatMs, formatNumber, formatPercent } from '../../base/format/figures.ts';
import { type Check, type Probe, type Warning } from '../../results/run/index.ts';
import { suspendedText } from '../../results/run/faults.ts';
import { joinSentences } from '../sentences.messages.ts';
import { checkNames, flushesText, describeDurabilityProblem, remedyText } from './checks.messages.ts';

export function untestedText(directory: string): string {
  return `Backend commits and rare stalls were not tested. To test them, run: etcdmark probe ${directory}`;
}

/** Lists the `steps` that were skipped because the command was interrupted. */
export function notMeasuredText(steps: readonly string[]): string {
  if (steps.length === 0) return 'The command was interrupted.';
  return `The command was interrupted. Not measured: ${steps.join(', ')}.`;
}

export function nextAfterPass(
  checks: readonly Check[],
  { unseen }: JudgedProbe,
  measured: MeasuredProbe,
): string | undefined {
  const afterWarnings = [...new Set(checks.flatMap(({ next }) => next ?? []))];
  if (unseen === 'commits') return joinSentences([...afterWarnings, untestedText(shellWord(measured.document.path))]);
  if (afterWarnings.length > 0) return joinSentences(afterWarnings);
  return unseen && `To catch rare stalls, probe for longer: ${measured.duration.flag} ${LONG_PROBE_S / 60}m`;
}

/** Joins the remedies of the deciding check and of the other failures with a known cause, because fixing only one would not pass. */
export function nextAfterMiss(checks: readonly Check[]): string | undefined {
  const missed = checks.filter(
    ({ verdict, unit, cause }, i) => i === 0 || (verdict === 'fail' && (unit !== 'ms' || cause !== undefined)),
  );
  return joinSentences([...new Set(missed.map(({ next }) => next))]) || undefined;
}

/** Returns one sentence per cause. If the failed timing checks have different causes, each sentence names its checks. */
export function listCauses(probe: Probe): string[] {
  const failed = probe.checks.filter(({ verdict, unit }) => verdict === 'fail' && unit === 'ms');
  const causes = [...new Set(failed.map(({ cause }) => cause))];
  // An inconclusive probe can have a cause, but no failed check.
  if (causes.every((cause) => cause === undefined || (causes.length === 1 && cause === probe.cause))) {
    if (probe.cause !== undefined) return [`Cause: ${probe.cause}.`];
    return failed.length > 0 && probe.traits ? ['Cause: not identified.'] : [];
  }
  return causes.map((cause) => {
    const names = failed.filter((check) => check.cause === cause).map(({ id }) => checkNames(id).name);
    return `Cause of ${names.map((name) => `“${name}”`).join(' and ')}: ${cause ?? 'not identified'}.`;
  });
}

const median = ({ medianUs }: Observations): string => formatMs(medianUs / 1000);
const waited = ({ cpuWaitShare }: Observations): string =>
  `The probe was waiting for CPU ${formatPercent(cpuWaitShare)} of the time`;

const WARNINGS: Readonly<Record<ProbeWarning['id'], (seen: Observations, warning: ProbeWarning) => string | string[]>> =
  {
    memory: ({ facts }) => `${facts.class.name} stores data in memory, so the data is lost on reboot.`,
    overlay: () => 'The directory is on a container’s overlay filesystem.',
    'network-filesystem': ({ facts }) =>
      `${facts.mount!.filesystem} is a network or FUSE filesystem, so durability depends on its server. etcd advises against network filesystems.`,
    loop: ({ facts }) =>
      `The volume is a loop device on ${facts.class.note ?? 'a file'}, so the latency includes two filesystems.`,
    'no-barrier': () => [],
    'parity-raid': () => 'Parity RAID adds a read-modify-write cycle to every small fsync.',
    'flushes-disabled': ({ facts }) =>
      facts.unflushedDisks.map(
        (name) =>
          `${name} has a write cache, but the kernel does not flush it, because /sys/block/${name}/queue/write_cache is set to “write through”.`,
      ),
    implausible: (seen) =>
      `Median fsync latency is ${median(seen)}. No device is that fast, so fsync is not reaching the disk.`,
    'too-fast': (seen) =>
      `Median fsync latency is ${median(seen)}. ${seen.facts.class.name} is network storage and cannot be that fast, so a cache is acknowledging writes.`,
    'fast-cache': (seen) =>
      `Median fsync latency is ${median(seen)} on a disk with a write-back cache. Unless the disk has power-loss protection, a power failure can lose synced data.`,
    rotational: (seen) =>
      `The disk reports itself as rotational, but median fsync latency is only ${median(seen)}. Either a cache is acknowledging writes, or the flag is wrong, as on some virtual disks.`,
    'no-flush': ({ during, syncs }) => `${flushesText(during!.flushes!, syncs)}.`,
    'virtual-disk': ({ facts: { class: volume } }) =>
      `This is a virtual disk${volume.note ? ` (${volume.note})` : ''}. Durability depends on the hypervisor and cannot be verified from the guest.`,
    'too-few-samples': ({ samples }) => `${samples} samples are too few to give the p99 an upper bound.`,
    'coarse-clock': ({ clockStepUs }) =>
      `The clock resolution (${formatMs(clockStepUs / 1000)}) is too low to time fsyncs this fast.`,
    truncated: () =>
      'fallocate is not installed, or the filesystem does not support it. The probe used sparse files, as etcd does on such filesystems.',
    'not-linux': ({ platform }) =>
      `This host does not run Linux. The results apply only to etcd on this operating system, and the probe cannot detect the disk type or a running etcd.${platform === 'darwin' ? ' On macOS, both etcd and the probe flush the whole drive (F_FULLFSYNC).' : ''}`,
    'busy-device': ({ before }) =>
      `Before the probe, the disk was already ${formatPercent(before!.busyShare)} busy with ${formatNumber(before!.writesPerS)} writes/s. The result includes that load.`,
    'other-writer': ({ activity }, { measured = 0 }) =>
      `Another process (${activity!.topWriter!.command}) used this disk at up to ${formatBytes(measured)}/s. The result includes that load.`,
    unfinished: ({ unfinishedStep }) =>
      `This result was saved while the probe was still running, and covers only this step: ${unfinishedStep}.`,
    suspended: ({ suspendedMs }) => suspendedText(suspendedMs!),
    interrupted: () => 'The results cover only the time before the interruption.',
    'cpu-saturated': ({ cpuUse }) =>
      `The host’s CPUs were saturated: other processes used ${formatNumber(cpuUse!.otherCpus)} of ${pluralize(cpuUse!.allCpus, 'CPU')}. Storage that runs on these CPUs can be slower as a result.`,
    'cpu-wait': (seen) => `${waited(seen)}.`,
    'some-cpu-wait': (seen) => `${waited(seen)}, but that does not explain the high latency.`,
    'steal-time': ({ stolenShare }) => `CPU steal time was ${formatPercent(stolenShare)} on the most affected CPU.`,
    'bulk-hang': ({ bulkHangMs }) =>
      `The disk hung for ${formatMs(bulkHangMs!)} under heavy writes. A hang this long during a snapshot or defragmentation can trigger a leader election.`,
    'slow-wake-up': ({ wakeUpMs }) =>
      `An fsync takes ${formatMs(wakeUpMs!)} after the disk was idle, which is too slow for a cluster that writes rarely.`,
    'slow-fsync-time': ({ slowTimeShare }) =>
      `The WAL spent ${formatPercent(slowTimeShare!)} of the time in fsyncs over the limit. The p99 hides this, because a slow fsync counts once however many writes wait for it.`,
    'compaction-weight': ({ durationFlag = '--duration' }) =>
      `The disk was slow during a compaction, and passes only if the compaction was the cause. Use ${durationFlag} 5m to rule out a slow period that recurs more often.`,
    'cgroup-limit': ({ reachedLimits = [] }) =>
      reachedLimits.map(({ cgroup, writesPerS, writeBytesPerS }) => {
        const caps = [writesPerS && `${writesPerS} write IOPS`, writeBytesPerS && `${formatBytes(writeBytesPerS)}/s`];
        return `The probe reached the limit of ${caps.filter(Boolean).join(' and ')} set by the cgroup ${cgroup}. The disk itself may be faster.`;
      }),
    'live-etcd': ({ live }) => `A running etcd uses the same device (${live!.evidence}). The result includes its load.`,
    'live-etcd-stalled': (_, { measured = 0 }) =>
      `Since it started, the running etcd has recorded an fsync or commit of over ${formatMs(measured)}, long enough to trigger a leader election.`,
    swap: ({ facts }) =>
      `Swap is enabled (${formatBytes(facts.host.swapBytes)}). A swapped-out member misses heartbeats.`,
    'huge-pages': () => 'Transparent huge pages are set to always, which can stall a member.',
    'cpu-governor': ({ facts }) => `The CPU governor is ${facts.host.cpuGovernor}, which adds latency.`,
    'live-etcd-differs': () => 'The running etcd has recorded too many slow fsyncs or commits since it started.',
  };

const WARNING_REMEDIES: Partial<Record<ProbeWarning['id'], string>> = {
  'slow-wake-up': remedyText('no-power-saving'),
  'huge-pages': 'Set them to madvise.',
  'cpu-governor': 'Set it to performance.',
};

export function toStoredWarnings(warning: ProbeWarning, seen: Observations, unsafe?: DurabilityProblem): Warning[] {
  const code = warning.id;
  const words = unsafe?.id === code ? describeDurabilityProblem(unsafe) : undefined;
  const next = words?.next ?? WARNING_REMEDIES[code];
  return [words ? `${words.text}.` : WARNINGS[code](seen, warning)].flat().map((text) => ({
    code,
    ...(words && { isUnsafe: true }),
    text,
    ...(next && { text: `${text} ${next}`, title: text, next }),
  }));
}

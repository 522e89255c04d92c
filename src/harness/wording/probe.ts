/** The causes, warnings and next steps of a probe in words. */
import { shellWord } from '../../common/base/shell.ts';
import type { DiskCause } from '../judge/disk/cause.ts';
import { type JudgedProbe, type MeasuredProbe, THOROUGH_S } from '../judge/disk/probe.ts';
import type { Unsafe } from '../judge/disk/shapes.ts';
import type { Observations, ProbeWarning } from '../judge/disk/warnings.ts';
import {
  countOf,
  formatBytes,
  formatCount,
  formatMs,
  formatNumber,
  formatSeconds,
  type Check,
  formatShare,
  type Warning,
} from '../results/run/index.ts';
import { flushesText, unsafeWords } from './disk-checks.ts';
import { worded, type Wording } from './wording.ts';

export function untestedText(directory: string): string {
  return `Commits and rare stalls were not tested. To test them: etcdmark probe ${directory}`;
}

/** `steps` are what the command would have measured after a probe. */
export function notMeasuredText(steps: readonly string[]): string {
  return `The command was interrupted. Not measured: ${steps.join(', ')}.`;
}

export function nextAfterPass(
  checks: readonly Check[],
  { unseen }: JudgedProbe,
  measured: MeasuredProbe,
): string | undefined {
  const afterWarnings = checks.flatMap(({ next }) => next ?? []);
  if (unseen === 'commits') return [...afterWarnings, untestedText(shellWord(measured.document.path))].join(' ');
  if (afterWarnings.length > 0) return afterWarnings.join(' ');
  return unseen && `To catch rarer stalls: ${measured.duration.flag} ${THOROUGH_S / 60}m`;
}

const CAUSES: Wording<DiskCause, string> = {
  'slow-sync': ({ measured }) => `even a small sync alone takes ${formatMs(measured)}`,
  'wakes-up': ({ measured }) => `the disk needs ${formatMs(measured)} to wake up after a pause`,
  'low-throughput': ({ measured }) => `the disk writes only ${formatBytes(measured)}/s`,
  'low-iops': ({ measured, commitMs }) =>
    `commits write scattered pages, and at the ${formatCount(measured)} IOPS of this disk large ones take ${formatMs(commitMs)}`,
  stalls: ({ count, measured, everyS }) =>
    `the disk stalled ${count} times for up to ${formatMs(measured)}, on average ${formatSeconds(everyS)} apart`,
};

const median = ({ medianUs }: Observations): string => formatMs(medianUs / 1000);
const waited = ({ cpuWaitShare }: Observations): string =>
  `The probe waited for a CPU ${formatShare(cpuWaitShare)} of the time`;

const WARNINGS: Readonly<Record<ProbeWarning['id'], (seen: Observations, warning: ProbeWarning) => string | string[]>> =
  {
    memory: ({ facts }) => `${facts.class.name} keeps its data in memory and loses it at a restart.`,
    overlay: () => 'The path is on the overlay filesystem of a container.',
    'network-filesystem': ({ facts }) =>
      `On ${facts.mount!.filesystem}, the server decides whether a sync makes data durable. etcd advises against network filesystems.`,
    loop: ({ facts }) =>
      `This is a loop device on ${facts.class.note ?? 'a file'}, so the latency includes two filesystems.`,
    'no-barrier': () => [],
    'parity-raid': () => 'This RAID level reads and writes parity for every small sync.',
    implausible: (seen) => `The median sync takes ${median(seen)}. No device is that fast, so syncs do not reach it.`,
    'too-fast': (seen) =>
      `The median sync takes ${median(seen)}. ${seen.facts.class.name} is not that fast over a network, so a cache answers.`,
    'fast-cache': (seen) =>
      `The median sync takes ${median(seen)} on a disk with a write-back cache. Unless the disk has power-loss protection, a power failure can lose synced data.`,
    rotational: (seen) =>
      `The disk reports that it is rotational, but the median sync takes only ${median(seen)}. Either a cache answers, or the report is wrong, as on some virtual disks.`,
    'no-flush': ({ during, syncs }) => `${flushesText(during!.flushes!, syncs)}.`,
    'virtual-disk': ({ facts: { class: volume } }) =>
      `This is a virtual disk${volume.note ? ` (${volume.note})` : ''}. A guest cannot see whether the host makes synced data durable.`,
    'too-few-samples': ({ samples }) => `${samples} samples are too few for an upper bound of the p99.`,
    'coarse-clock': ({ clockStepUs }) =>
      `The clock has steps of ${formatMs(clockStepUs / 1000)}, which is too coarse for syncs this fast.`,
    truncated: () =>
      'The program fallocate is missing, or the filesystem refuses it. The probe only set the size of its files, as etcd does on such a filesystem.',
    'not-linux': ({ platform }) =>
      `This is not Linux: the figures hold only for an etcd on this system${platform === 'darwin' ? ', where both flush the whole drive (F_FULLFSYNC)' : ''}, and the probe sees neither the kind of disk nor a running etcd.`,
    'busy-device': ({ before }) =>
      `Before the probe, the disk was already ${formatShare(before!.busyShare)} busy with ${formatNumber(before!.writesPerS)} writes/s. The result includes that load.`,
    unfinished: ({ unfinishedStep }) =>
      `This was stored while the probe went on. It has only the syncs of this step: ${unfinishedStep}.`,
    interrupted: () => 'The figures cover only the time before the interruption.',
    'cpu-saturated': ({ cpuUse }) =>
      `The host was saturated: other processes used ${formatNumber(cpuUse!.otherCpus)} of ${countOf(cpuUse!.allCpus, 'CPU')}. This can slow down syncs, so confirm a bad result on an idle host.`,
    'cpu-wait': (seen) => `${waited(seen)}, so the disk is faster than measured.`,
    'some-cpu-wait': (seen) => `${waited(seen)}, too little to explain the slow syncs.`,
    'steal-time': ({ stolenShare }) =>
      `The host took ${formatShare(stolenShare)} of this machine’s CPU time (steal time).`,
    'cgroup-limit': ({ facts }) =>
      facts.limits.map(({ cgroup, writesPerS, writeBytesPerS }) => {
        const caps = [writesPerS && `${writesPerS} writes/s`, writeBytesPerS && `${formatBytes(writeBytesPerS)}/s`];
        return `The cgroup ${cgroup} limits writes to ${caps.filter(Boolean).join(' and ')}. The result shows this limit, not the disk.`;
      }),
    'live-etcd': ({ live }) => `A running etcd uses the same device (${live!.evidence}). The result includes its load.`,
    'live-etcd-stalled': (_, { measured = 0 }) =>
      `Since its start, the running etcd has had a sync or commit of over ${formatMs(measured)}, which can cost a leader.`,
    swap: ({ facts }) => `Swap is on (${formatBytes(facts.host.swapBytes)}). A swapped-out member misses heartbeats.`,
    'huge-pages': () => 'Transparent huge pages are set to always, which can stall a member.',
    'cpu-governor': ({ facts }) => `The CPU governor is ${facts.host.cpuGovernor}, which delays answers.`,
    'live-etcd-differs': () => 'The running etcd has had too many slow syncs since its start.',
  };

const AFTER_WARNING: Partial<Record<ProbeWarning['id'], string>> = {
  'huge-pages': 'Set them to madvise.',
  'cpu-governor': 'Set it to performance.',
};

export function causeText(cause: DiskCause): string {
  return worded(CAUSES, cause, undefined);
}

export function wordedWarnings(warning: ProbeWarning, seen: Observations, unsafe?: Unsafe): Warning[] {
  const code = warning.id;
  const words = unsafe?.id === code ? unsafeWords(unsafe) : undefined;
  const next = words?.next ?? AFTER_WARNING[code];
  return [words ? `${words.text}.` : WARNINGS[code](seen, warning)].flat().map((text) => ({
    code,
    ...(words && { isUnsafe: true }),
    text,
    ...(next && { text: `${text} ${next}`, title: text, next }),
  }));
}

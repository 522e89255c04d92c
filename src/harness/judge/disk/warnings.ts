/** What a probe notices beside the latencies. Most of it is only a warning. Some of it is a doubt about certain checks. */
import { formatBytes, formatMs, formatNumber, formatShare } from '../../results/run/index.ts';
import type { Check, Probe, Volume, Warning } from '../../results/run/index.ts';
import { applyRules, type Rule } from '../rule.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import type { Doubt } from './shapes.ts';
import { longestOf, stallVerdict } from './stalls.ts';
import { unflushed, unsafeMount } from './volume.ts';

export interface Observations {
  readonly facts: {
    readonly class: { readonly name: string; readonly storage: string; readonly note?: string };
    readonly mount: { readonly filesystem: string; readonly options: readonly string[] } | undefined;
    readonly stack: readonly string[];
    readonly disks: readonly { readonly writeCache?: string | undefined; readonly rotational?: boolean | undefined }[];
    readonly limits: Readonly<NonNullable<Volume['ioLimits']>>;
    readonly host: { readonly swapBytes: number } & Readonly<
      Record<'transparentHugePages' | 'cpuGovernor', string | undefined>
    >;
  };
  readonly samples: number;
  /** The step that still went on when the probe was stored. */
  readonly unfinishedStep?: string;
  /** Whether the interval of the p99 has an upper bound. */
  readonly bounded: boolean;
  readonly medianUs: number;
  readonly clockStepUs: number;
  /** The share of the time that the measuring thread waited for a processor. */
  readonly cpuWaitShare: number;
  /** The share of the time that the hypervisor ran other machines on these CPUs. */
  readonly stolenShare: number;
  /** The share of the time that the syncs would have to save for a p99 within the budget. */
  readonly excessShare: number;
  /** The files got their size without fallocate. */
  readonly truncated: boolean;
  readonly platform: string;
  readonly during: { readonly flushes: number | undefined } | undefined;
  /** The kernel has counted a flush of this disk before. For some, such as NVMe with multipath, it never does. */
  readonly countsFlushes?: boolean;
  readonly syncs: number;
  readonly before: { readonly busyShare: number; readonly writesPerS: number } | undefined;
  readonly live: Probe['liveEtcd'];
}

interface WarningRule extends Rule<Observations, Omit<Warning, 'code'>> {
  readonly doubt?: Omit<Doubt, 'code'>;
  /** An explanation is not among the things to do. A remark is about what nobody can change. */
  readonly role?: 'explanation' | 'remark';
}

const OF_VOLUME = { source: 'etcdmark, disk probe' };
const OF_METHOD = { source: 'etcdmark, disk probe', role: 'explanation' } as const;
const OF_HOST = { source: 'field practice for etcd operators' };

const ON_ITS_VOLUME = 'Probe the volume for etcd’s data.';
const STOP_OTHER_WORK = 'Stop other work on this machine, then probe again.';
const NO_CACHE = 'Find the layer that answers syncs from a cache, and turn that off.';
const NOT_DURABLE = { checks: ['safety'], rulesOut: ['pass'] } as const;
const NOT_FAST = { checks: ['wal-fsync'], rulesOut: ['pass'] } as const;
const OF_TIME = ['throughput', 'iops', 'wal-fsync', 'backend-commit', 'write-wait'] as const;

export const WARNING_RULES: readonly WarningRule[] = [
  {
    id: 'memory',
    ...OF_VOLUME,
    doubt: { ...NOT_DURABLE, because: 'this folder is in memory', next: ON_ITS_VOLUME },
    check: ({ facts: { class: volume } }) =>
      volume.storage === 'memory' && { text: `${volume.name} keeps its data in memory and loses it at a restart.` },
  },
  {
    id: 'overlay',
    ...OF_VOLUME,
    doubt: { ...NOT_DURABLE, because: 'this folder is inside a container', next: ON_ITS_VOLUME },
    check: ({ facts }) =>
      facts.class.name === 'overlay' && { text: 'The path is on the overlay filesystem of a container.' },
  },
  {
    id: 'network-filesystem',
    ...OF_VOLUME,
    doubt: { ...NOT_DURABLE, because: 'this is a network filesystem', next: 'Give etcd a block device.' },
    check: ({ facts: { mount } }) =>
      mount &&
      /^(nfs|cifs|smb|9p|virtiofs|fuse|ceph|glusterfs|lustre|beegfs|gpfs|afs)/.test(mount.filesystem) && {
        text: `On ${mount.filesystem}, the server decides whether a sync makes data durable. etcd advises against network filesystems.`,
      },
  },
  {
    id: 'loop',
    ...OF_VOLUME,
    role: 'explanation',
    check: ({ facts }) =>
      facts.class.name === 'loop' && {
        text: `This is a loop device on ${facts.class.note ?? 'a file'}, so the latency includes two filesystems.`,
      },
  },
  {
    id: 'no-barrier',
    ...OF_VOLUME,
    check: ({ facts }) => unsafeMount(facts.mount?.options),
  },
  {
    id: 'parity-raid',
    ...OF_VOLUME,
    role: 'explanation',
    check: ({ facts }) =>
      facts.stack.some((layer) => /\(md raid[56]\)/.test(layer)) && {
        text: 'This RAID level reads and writes parity for every small sync.',
      },
  },
  {
    id: 'implausible',
    limit: 'implausibleSync',
    doubt: { ...NOT_DURABLE, because: 'syncs do not reach the disk', next: NO_CACHE },
    check: ({ facts, medianUs }, limitUs) =>
      medianUs < limitUs &&
      facts.class.storage !== 'memory' && {
        text: `The median sync takes ${formatMs(medianUs / 1000)}. No device is that fast, so syncs do not reach it.`,
      },
  },
  {
    id: 'too-fast',
    limit: 'networkSync',
    doubt: { ...NOT_DURABLE, because: 'a cache answers instead of the disk', next: NO_CACHE },
    check: ({ facts, medianUs }, limitUs) =>
      medianUs < limitUs &&
      facts.class.storage === 'network' && {
        text: `The median sync takes ${formatMs(medianUs / 1000)}. ${facts.class.name} is not that fast over a network, so a cache answers.`,
      },
  },
  {
    id: 'fast-cache',
    limit: 'cachedSync',
    role: 'explanation',
    check: ({ facts, medianUs }, limitUs) =>
      medianUs < limitUs &&
      hasWriteBackCache(facts) && {
        text: `The median sync takes ${formatMs(medianUs / 1000)} on a disk with a write-back cache. Unless the disk has power-loss protection, a power failure can lose synced data.`,
      },
  },
  {
    id: 'rotational',
    limit: 'rotationalSync',
    role: 'remark',
    check: ({ facts, medianUs }, limitUs) =>
      medianUs < limitUs &&
      facts.disks.some((disk) => disk.rotational) && {
        text: `The disk reports that it is rotational, but the median sync takes only ${formatMs(medianUs / 1000)}. Either a cache answers, or the report is wrong, as on some virtual disks.`,
      },
  },
  {
    id: 'no-flush',
    limit: 'flushesPerSync',
    doubt: { ...NOT_DURABLE, because: 'syncs do not flush the disk’s cache', next: NO_CACHE },
    check({ facts, during, syncs, countsFlushes }, perSync) {
      const flushes = during?.flushes ?? Infinity;
      // A mount option has its own fix.
      if (!hasWriteBackCache(facts) || flushes >= perSync * syncs || unsafeMount(facts.mount?.options))
        return undefined;
      return unflushed(flushes, syncs, countsFlushes === true);
    },
  },
  {
    id: 'virtual-disk',
    ...OF_VOLUME,
    role: 'remark',
    check({ facts }) {
      const note = facts.class.note === undefined ? '' : ` (${facts.class.note})`;
      const text = `This is a virtual disk${note}. A guest cannot see whether the host makes synced data durable.`;
      return facts.class.storage === 'virtual' && { text };
    },
  },
  {
    id: 'too-few-samples',
    ...OF_METHOD,
    check: ({ bounded, samples }) =>
      !bounded && { text: `${samples} samples are too few for an upper bound of the p99.` },
  },
  {
    id: 'coarse-clock',
    ...OF_METHOD,
    limit: 'clockStep',
    doubt: { ...NOT_FAST, because: 'the clock of this machine is too coarse', next: 'Use a finer clock source.' },
    check: ({ clockStepUs, medianUs }, share) =>
      clockStepUs > share * medianUs && {
        text: `The clock has steps of ${formatMs(clockStepUs / 1000)}, which is too coarse for syncs this fast.`,
      },
  },
  {
    id: 'truncated',
    ...OF_METHOD,
    check: ({ truncated, platform }) =>
      truncated &&
      platform === 'linux' && {
        text: 'The program fallocate is missing, or the filesystem refuses it. The probe only set the size of its files, as etcd does on such a filesystem.',
      },
  },
  {
    id: 'not-linux',
    ...OF_METHOD,
    check: ({ platform }) =>
      platform !== 'linux' && {
        text: `This is not Linux: the figures hold only for an etcd on this system${platform === 'darwin' ? ', where both flush the whole drive (F_FULLFSYNC)' : ''}, and the probe sees neither the kind of disk nor a running etcd.`,
      },
  },
  {
    id: 'busy-device',
    limit: 'deviceBusy',
    role: 'explanation',
    check: ({ before }, share) =>
      before &&
      (before.busyShare > share || before.writesPerS > DEFAULT_THRESHOLDS.deviceWrites.value) && {
        text: `Before the probe, the disk was already ${formatShare(before.busyShare)} busy with ${formatNumber(before.writesPerS)} writes/s. The result includes that load.`,
      },
  },
  {
    id: 'unfinished',
    ...OF_METHOD,
    doubt: { checks: OF_TIME, rulesOut: ['pass', 'fail'], because: 'the probe had not ended', next: 'Probe again.' },
    check: ({ unfinishedStep }) =>
      unfinishedStep !== undefined && {
        text: `This was stored while the probe went on. It has only the syncs of this step: ${unfinishedStep}.`,
      },
  },
  {
    id: 'cpu-wait',
    ...OF_METHOD,
    limit: 'probeCpuWait',
    doubt: { checks: OF_TIME, rulesOut: ['fail'], because: 'the CPU was busy', next: STOP_OTHER_WORK },
    check: ({ cpuWaitShare, excessShare }, share) =>
      cpuWaitShare > Math.max(share, excessShare) && {
        text: `The probe waited for a CPU ${formatShare(cpuWaitShare)} of the time, so the disk is faster than measured.`,
      },
  },
  {
    id: 'some-cpu-wait',
    ...OF_METHOD,
    limit: 'probeCpuWait',
    check: ({ cpuWaitShare, excessShare }, share) =>
      cpuWaitShare > share &&
      cpuWaitShare <= excessShare && {
        text: `The probe waited for a CPU ${formatShare(cpuWaitShare)} of the time, too little to explain the slow syncs.`,
      },
  },
  {
    // It excuses nothing, because an etcd on this machine would be stopped as well.
    id: 'steal-time',
    ...OF_METHOD,
    limit: 'probeCpuWait',
    check: ({ stolenShare, excessShare }, share) =>
      stolenShare > Math.max(share, excessShare) && {
        text: `The host took ${formatShare(stolenShare)} of this machine’s CPU time (steal time), which also slows syncs.`,
      },
  },
  {
    id: 'cgroup-limit',
    ...OF_VOLUME,
    check: ({ facts }) =>
      facts.limits.map((limit) => {
        const caps = [
          limit.writesPerS === undefined ? '' : `${limit.writesPerS} writes/s`,
          limit.writeBytesPerS === undefined ? '' : `${formatBytes(limit.writeBytesPerS)}/s`,
        ];
        const text = `The cgroup ${limit.cgroup} limits writes to ${caps.filter((cap) => cap !== '').join(' and ')}. The result shows this limit, not the disk.`;
        return { text };
      }),
  },
  {
    id: 'live-etcd',
    ...OF_METHOD,
    check: ({ live }) =>
      live && { text: `A running etcd uses the same device (${live.evidence}). The result includes its load.` },
  },
  {
    id: 'live-etcd-stalled',
    limit: 'electionDefault',
    doubt: {
      checks: ['stall'],
      rulesOut: ['pass'],
      because: 'the disk has stalled under the running etcd',
      next: 'To see whether it still stalls, run etcdmark diagnose.',
    },
    check({ live }) {
      const longestMs = longestOf(live?.walFsyncMs ?? {});
      const text = `Since its start, the running etcd has had a sync of over ${formatMs(longestMs[0])}, which can cost a leader.`;
      return stallVerdict(longestMs) === 'fail' && { text };
    },
  },
  {
    id: 'swap',
    ...OF_HOST,
    check: ({ facts: { host } }) =>
      host.swapBytes > 0 && {
        text: `Swap is on (${formatBytes(host.swapBytes)}). A swapped-out member misses heartbeats.`,
      },
  },
  {
    id: 'huge-pages',
    ...OF_HOST,
    next: 'Set them to madvise.',
    check: ({ facts: { host } }) =>
      host.transparentHugePages === 'always' && {
        text: 'Transparent huge pages are set to always, which can stall a member.',
      },
  },
  {
    id: 'cpu-governor',
    ...OF_HOST,
    next: 'Set it to performance.',
    check: ({ facts: { host } }) =>
      (host.cpuGovernor ?? 'performance') !== 'performance' && {
        text: `The CPU governor is ${host.cpuGovernor}, which delays answers.`,
      },
  },
  {
    id: 'live-etcd-differs',
    source: 'etcdmark, disk probe',
    doubt: {
      ...NOT_FAST,
      because: 'the running etcd has found the disk too slow',
      next: 'To see whether it still does, run etcdmark diagnose.',
    },
    check: ({ live }) =>
      live?.verdict === 'fail' && { text: 'The running etcd has had too many slow syncs since its start.' },
  },
];

function hasWriteBackCache({ disks }: Observations['facts']): boolean {
  return disks.some((disk) => disk.writeCache === 'write back');
}

function ruleOf(code: string | undefined): WarningRule | undefined {
  return WARNING_RULES.find(({ id }) => id === code);
}

export function probeWarnings(observations: Observations): Warning[] {
  return applyRules(WARNING_RULES, observations, DEFAULT_THRESHOLDS).map(({ id, text, next, isUnsafe }) => ({
    code: id,
    ...(isUnsafe && { isUnsafe }),
    text: next ? `${text} ${next}` : text,
    ...(next && { title: text, next }),
  }));
}

export function doubtsOf(warnings: readonly Warning[]): Doubt[] {
  return warnings.flatMap(({ code, isUnsafe }) => {
    const doubt = ruleOf(code)?.doubt;
    return doubt && !isUnsafe ? { ...doubt, code } : [];
  });
}

/** The next step if a lack of CPU time can explain this check, so that a faster disk may not help. */
export function cpuRemedy({ id }: Check, warnings: readonly Warning[]): string | undefined {
  const has = (wanted: string): boolean => warnings.some(({ code }) => code === wanted);
  if (!OF_TIME.some((one) => one === id)) return undefined;
  if (has('cpu-wait')) return STOP_OTHER_WORK;
  return has('steal-time') ? 'Before you replace the disk, probe it from a machine with dedicated CPUs.' : undefined;
}

export function isRemark({ code }: Warning): boolean {
  return ruleOf(code)?.role === 'remark';
}

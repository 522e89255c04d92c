/** The checks of a disk in words: their names, doubts and remedies. */
import { definedOf } from '../../common/base/defined.ts';
import type { Shortage } from '../judge/cpu-waits.ts';
import type { CheckId, DiskCheck, Unsafe, DiskRemedy, DoubtCode } from '../judge/disk/shapes.ts';
import { WINDOW_S } from '../judge/disk/windows.ts';
import {
  besideLimit,
  clauseOf,
  formatCheck,
  formatCount,
  formatNumber,
  type Check,
  formatSeconds,
  formatShare,
  type Reason,
} from '../results/run/index.ts';
import { smallVolumeText } from './sizing.ts';

/** `fault` continues "The disk …". */
const NAMES: Readonly<Record<CheckId, { name: string; fault: string }>> = {
  safety: { name: 'Safety', fault: 'is unsafe' },
  size: { name: 'Free space', fault: 'is too small' },
  throughput: { name: 'Throughput', fault: 'has too little throughput' },
  iops: { name: 'IOPS', fault: 'has too few IOPS' },
  stall: { name: 'Longest stall', fault: 'stalls too long' },
  'wal-fsync': { name: 'WAL fsync p99', fault: 'is too slow' },
  'backend-commit': { name: 'Backend commit p99', fault: 'commits too slowly' },
  'write-wait': { name: 'Write wait p99', fault: 'makes writes wait too long' },
};

/** Also for the id of a check that only another release has. */
export function checkNames(id: string): { name: string; fault: string } {
  return Object.hasOwn(NAMES, id) ? NAMES[id as CheckId] : { ...NAMES['wal-fsync'], name: id.replaceAll('-', ' ') };
}

const ON_ITS_VOLUME = 'Probe the volume for etcd’s data.';
const NO_CACHE = 'Find the layer that answers syncs from a cache, and turn that off.';
const DEDICATED_CPUS = 'Test it on a machine with dedicated CPUs.';
export const MORE_CPUS = 'Stop other work on this machine, or use one with more CPUs.';
export const NO_RESERVE = 'It has no reserve for this load.';

/** Why a check is inconclusive, and for a doubt from outside, what removes it. */
const DOUBTS: Readonly<Record<DoubtCode, readonly [because: string, next?: string]>> = {
  'not-measured': ['not everything was measured'],
  'few-samples': ['there are too few samples'],
  'near-limit': ['it is too close to a limit'],
  bucket: ['the limit lies inside a bucket of etcd’s histogram'],
  memory: ['this folder is in memory', ON_ITS_VOLUME],
  overlay: ['this folder is inside a container', ON_ITS_VOLUME],
  'network-filesystem': ['this is a network filesystem', 'Give etcd a block device.'],
  implausible: ['syncs do not reach the disk', NO_CACHE],
  'too-fast': ['a cache answers instead of the disk', NO_CACHE],
  'no-flush': ['syncs do not flush the disk’s cache', NO_CACHE],
  'coarse-clock': ['the clock of this machine is too coarse', 'Use a finer clock source.'],
  unfinished: ['the probe had not ended', 'Probe again.'],
  interrupted: ['the test was interrupted', 'Run the command again, and let it finish.'],
  'cpu-wait': ['the CPU was busy', 'Stop other work on this machine, then probe again.'],
  'steal-time': ['the host took CPU time from this machine', DEDICATED_CPUS],
  'live-etcd-stalled': [
    'the disk has stalled under the running etcd',
    'To see whether it still stalls, run etcdmark diagnose.',
  ],
  'live-etcd-differs': [
    'the running etcd has found the disk too slow',
    'To see whether it still does, run etcdmark diagnose.',
  ],
  'fio-failed': ['fio ended with an error'],
  'fio-unlike-wal': [
    'the job does not resemble etcd’s WAL',
    'Run etcdmark probe on that disk, or run this in a directory on it: fio --name=etcd-test --rw=write --ioengine=sync --fdatasync=1 --bs=2300 --size=22m --unlink=1',
  ],
  'fio-in-memory': [
    'no disk syncs so fast',
    'The syncs stayed in memory. Run fio with --directory on the disk for etcd, without --direct and --sync.',
  ],
  'fio-no-count': ['the number of samples is unknown', 'The count of samples is missing. Give all that fio printed.'],
  'fio-no-maximum': ['the longest sync is unknown', 'The maximum is missing. Give all that fio printed.'],
  'fio-few-samples': ['there are too few samples', 'Run fio with a larger --size.'],
  'fio-slow-writes': [
    'a write and its sync together can be over the limit',
    'Run fio without --direct and --sync, or etcdmark probe on that disk.',
  ],
  'fio-near-limit': [
    'the p99 is too close to the limit',
    'fio keeps too few percentiles to decide. Run etcdmark probe on that disk.',
  ],
  probe: ['its probe was inconclusive'],
};

/** A stored result can have the code of another release. */
export function doubtText(code: string): string {
  return DOUBTS[code as DoubtCode]?.[0] ?? 'it has a warning';
}

/** What the remedies depend on. */
export interface Command {
  /** The flag that gives a probe more time. */
  readonly durationFlag?: string;
  readonly hasLinks?: boolean;
}

/** The code of a doubt is also that of its remedy. Not every doubt has one. */
export function remedyText(code: DiskRemedy, command?: Command): string;
export function remedyText(code: NonNullable<DiskCheck['remedy']>, command?: Command): string | undefined;
export function remedyText(code: string, { durationFlag = '--duration', hasLinks }: Command = {}): string | undefined {
  const remedies: Record<DiskRemedy, string> = {
    'faster-disk': 'Use a faster disk.',
    'faster-syncs': 'Use a disk with faster syncs.',
    'faster-commits': 'For faster commits, raise the IOPS and the throughput of the volume.',
    'larger-volume': 'Use a larger volume.',
    'more-iops': 'Raise the IOPS of the volume, and check the limit of the machine.',
    'more-throughput': 'Raise the throughput of the volume, and check the limit of the machine.',
    'find-stalls': 'Find what else uses the disk or its host, or use another disk.',
    'no-power-saving': 'Turn off the power saving of the disk, or use another one.',
    'probe-longer': `To decide, probe for longer: ${durationFlag} ${WINDOW_S / 60}m`,
    'higher-rate': 'To decide, probe at a higher rate.',
    'measure-speed': `To measure IOPS and throughput, probe for longer: ${durationFlag} 60s`,
    'disk-without-etcd': 'Probe a disk without etcd, or add --live-etcd-at-risk.',
    'time-each-sync': 'To time each sync, run etcdmark probe on the disk of that member.',
    'longer-load': 'To decide, give each load more time: --duration 60s',
    // One member has no links.
    shared: `Run this again with --members 1${hasLinks ? ', and without --link-rtt-ms' : ''}.`,
  };
  return remedies[code as DiskRemedy] ?? DOUBTS[code as DoubtCode]?.[1];
}

/** `because` and `detail` are clauses. */
export function shortageWords({
  id,
  member,
  share,
  otherCpus,
}: Shortage): Record<'because' | 'detail' | 'next', string> {
  const named = member.startsWith('member') ? member : `member ${member}`;
  const lost = `${formatShare(share)} of the time`;
  const [because, detail, next] = {
    'cpu-limit': [
      `${member} gets too little CPU time`,
      `the limit of its cgroup kept ${member} from running ${lost}`,
      `Remove the CPU limit of ${member}, or raise it.`,
    ],
    stopped: [`${member} was stopped`, `a signal kept ${member} stopped ${lost}`, `Find out what stops ${member}.`],
    'steal-time': [
      'the host took CPU time from this machine',
      `${named} got no CPU ${lost}, mostly because of the host (steal time)`,
      DEDICATED_CPUS,
    ],
    'other-programs': [
      'other programs kept the CPUs busy',
      `other programs used ${formatNumber(otherCpus)} CPUs, and ${member} waited for one ${lost}`,
      MORE_CPUS,
    ],
    crowded: ['this machine is short of CPU', `${named} waited for a CPU ${lost}`, MORE_CPUS],
    saturated: ['this machine is short of CPU', `${named} used all of its one CPU`, MORE_CPUS],
  }[id] as [string, string, string];
  return { because, detail, next };
}

export function sharedDiskText(members: number): string {
  return `${members} members shared this disk, which is ${members} times the load of production`;
}

const RISK = 'Unsafe: a power cut can lose acknowledged writes';

/** `text` has no full stop. */
export function unsafeWords(unsafe: Unsafe): { text: string; next: string } {
  if (unsafe.id === 'no-barrier') {
    return {
      text: `${RISK}, because the mount option ${unsafe.option} keeps syncs from flushing the disk’s cache`,
      next: `Remove ${unsafe.option} from /etc/fstab or the mount options of the volume, and mount it again.`,
    };
  }
  const next = 'Turn syncs on in the filesystem and in the layers below it, such as sync=standard on ZFS.';
  return { text: `${RISK}. ${flushesText(unsafe.flushes, unsafe.syncs)}`, next };
}

export function flushesText(flushes: number, syncs: number): string {
  const counted = flushes === 0 ? 'no flush' : `only ${formatCount(flushes)} flushes`;
  return `The disk has a volatile write cache, but the kernel counted ${counted} during ${formatCount(syncs)} syncs`;
}

type CheckFigures = Omit<DiskCheck, 'doubt' | 'remedy'>;

/** Of a write wait that was not timed, only the share of the time over the limit is known. */
function isShareOfTime({ id, measured, slowShare }: CheckFigures): boolean {
  return id === 'write-wait' && measured === undefined && slowShare !== undefined;
}

/** A stall can warn far below its limit, so its row says why. The figure of any other warning is beyond its target. */
export function whyItWarns({ id, isWarning }: Pick<Check, 'id' | 'isWarning'>): string {
  return id === 'stall' && isWarning ? '; it can delay a heartbeat' : '';
}

export function checkRow(check: CheckFigures, name = NAMES[check.id].name): NonNullable<Reason['row']> {
  const { id, member, fromS, toS = 0, measured, needed = 0, unit, slowShare, bound, isTarget } = check;
  const format = (value: number): string => formatCheck(value, unit);
  const where =
    (member ? ` of ${member}` : '') +
    (fromS === undefined ? '' : ` from ${formatSeconds(fromS)} to ${formatSeconds(toS)}`);
  if (isShareOfTime(check)) {
    const value = `${bound ? `${bound} ` : ''}${formatShare(slowShare!)} of the time`;
    return { name: `Write wait over ${format(needed)}${where}`, value, limit: 'must be at most 1%' };
  }
  const figure = measured === undefined ? 'not measured' : besideLimit(measured, needed, format);
  return {
    name: name + where,
    value: id === 'stall' && bound ? `${bound} ${figure}` : figure,
    limit: `${isTarget ? 'should' : 'must'} be ${unit === 'ms' ? 'below' : 'at least'} ${format(needed)}${whyItWarns(check)}`,
  };
}

export function rowText({ name, value, limit }: NonNullable<Reason['row']>): string {
  return `${name}: ${value} (${limit})`;
}

/** `WAL fsync p99 of etcd-1 from 5 min to 10 min: 15 ms (must be below 10 ms)`. */
export function checkText(check: DiskCheck): string {
  if (check.id !== 'safety') return rowText(checkRow(check));
  if (check.unsafe) return unsafeWords(check.unsafe).text;
  return check.verdict === 'pass' ? 'Nothing shows that syncs are ignored' : 'Synced data may not be durable';
}

function because(check: DiskCheck): string | undefined {
  const { doubt, outside, slowShare, bound, measured } = check;
  if (outside?.shortage) return shortageWords(outside.shortage).detail;
  if (outside?.members) return sharedDiskText(outside.members);
  if (doubt === 'bucket' && isShareOfTime(check)) return 'a histogram does not show how long writes waited';
  // The p99 itself can be far from its limit.
  if (doubt === 'near-limit' && slowShare !== undefined && measured !== undefined)
    return `${bound ? `${bound} ` : ''}${formatShare(slowShare)} of the samples are slow, too close to the 1% allowed`;
  return doubt && doubtText(doubt);
}

function next(
  { remedy, outside, unsafe, isWarning, id, hasNoReserve, sizing, measured = 0 }: DiskCheck,
  command: Command,
): string | undefined {
  if (unsafe) return unsafeWords(unsafe).next;
  if (sizing) return smallVolumeText(measured, sizing);
  if (outside?.shortage) return shortageWords(outside.shortage).next;
  const text = remedy && remedyText(remedy, command);
  if (text && isWarning && id === 'backend-commit' && remedy !== 'faster-commits')
    return `For faster commits, ${clauseOf(text)}`;
  return hasNoReserve ? `${NO_RESERVE} ${text}` : text;
}

/** The check as results store it. */
export function wordedCheck(check: DiskCheck, command: Command = {}): Check {
  const { id, verdict, source, measured, needed, unit, member, fromS, toS, isWarning, doubt, remedy } = check;
  const figures = definedOf({ measured, needed, unit, member, fromS, toS, isWarning, doubt, remedy });
  return {
    id,
    verdict,
    text: checkText(check),
    source,
    ...figures,
    ...definedOf({
      row: isShareOfTime(check) ? checkRow(check) : undefined,
      because: because(check),
      next: next(check, command),
    }),
  };
}

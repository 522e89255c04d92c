/** Detects disks that are too slow, on their own or because other processes use them. */
import { sum } from '../../../base/stats/index.ts';
import { cpuShortage, cpuWaits, type CpuShortage } from '../../cpu-waits.ts';
import { DEFAULT_THRESHOLDS, type Thresholds } from '../../thresholds.ts';
import {
  countChangesAfter,
  earlierChanges,
  quantile,
  FASTEST_QUANTILE,
  type DiagnosisContext,
  type MemberFinding,
  type ClusterFinding,
  type ObservedMember,
} from '../context.ts';
import { STALL_MS } from './absence.ts';
import { longestMs, quantileMs, quantileLowerBoundMs } from '../../../results/run/buckets.ts';
import { loggedSyncs, memberDisks, wasDisturbed, type MemberDisk } from '../member-disk.ts';
import type { Timeline, Writer } from '../../../results/diagnosis/timeline.ts';

interface SlowDisk {
  readonly disk: MemberDisk;
  readonly others: readonly MemberDisk[];
  /** The evidence is historical rather than from a live watch. */
  readonly isPast: boolean;
  readonly changesAfterStalls: number;
  readonly neighbour: NoisyNeighbor | undefined;
  /** Set if something else delayed the member, so the slow fsyncs may be a side effect. */
  readonly doubt?: 'consequence';
}

/**
 * `earlierChanges` is the number of leader changes since the members started, if excessive. `shortage` is set if CPU
 * waits make the disk's result unreliable.
 */
export type DiskCause =
  | MemberFinding<'slow-disk', SlowDisk>
  | ClusterFinding<'disk-or-cpu', { disk: MemberDisk }>
  | ClusterFinding<'long-syncs', { measured: number }>
  | ClusterFinding<
      'doubtful-disk',
      { disk: MemberDisk; earlierChanges: number | undefined; shortage: CpuShortage | undefined }
    >;

export function slowDisk(context: DiagnosisContext): DiskCause | undefined {
  const [disk, ...others] = memberDisks(context).filter(({ isFault }) => isFault);
  if (disk === undefined) return undefined;
  if (mayBeThrottled(disk, context)) return { id: 'disk-or-cpu', cause: 'unknown', disk };
  const { info, answered } = disk.member;
  const stalls = answered.filter(({ syncs }) => syncs && longestMs(syncs) >= context.limits.heartbeatDefault.value);
  const logged = loggedSyncs(disk.member);
  const stallTimes = [...stalls.map(({ t }) => t), ...logged.map(({ t, ms = 0 }) => t - ms / 1_000)];
  const neighbour = findNoisyNeighbor(disk.member, context);
  return {
    id: 'slow-disk',
    cause: (neighbour ?? context.miss?.run.target.neighbour) === undefined ? 'disk' : 'disk-neighbour',
    member: info.name,
    disk,
    others,
    neighbour,
    isPast: logged.length > 0 || answered.every(({ source }) => source !== undefined),
    changesAfterStalls: countChangesAfter(stallTimes, context),
  };
}

/** Remotely, an intermittently throttled member looks like an intermittently slow disk. Only a run samples often enough to notice. */
function mayBeThrottled({ member: { info, syncs }, check }: MemberDisk, { miss }: DiagnosisContext): boolean {
  const answers = (miss?.run.samples ?? []).flatMap(
    ({ member, metrics }) => (member === info.name && metrics['answerMs']) || [],
  );
  const lateMs = quantile(answers, 0.9) - quantile(answers, FASTEST_QUANTILE);
  const isUsuallyFast = (quantileMs(syncs, 0.5) ?? Infinity) < DEFAULT_THRESHOLDS.walFsyncHealthyP99.value;
  return info.local === undefined && isUsuallyFast && lateMs >= (check?.measured ?? Infinity) / 2;
}

/** Fsyncs that fail no check can still use up most of a run's SLO, or come close enough to the election timeout to disrupt the cluster. */
export function longSyncs(context: DiagnosisContext): DiskCause | undefined {
  const found = { id: 'long-syncs', cause: 'disk' } as const;
  if (context.miss) return { ...found, measured: context.miss.ms.wal ?? 0 };
  const { member } = memberDisks(context).find((disk) => isNearStall(disk) && wasDisturbed(disk.member, context)) ?? {};
  return member && { ...found, member: member.info.name, measured: longestMs(member.syncs) };
}

function isNearStall({ verdict, deciding, member, check }: MemberDisk): boolean {
  const isOpen = verdict === 'inconclusive' && !check?.outside && deciding.includes('stall');
  return isOpen && longestMs(member.syncs) >= STALL_MS / 2;
}

export function inconclusiveDisk(context: DiagnosisContext): DiskCause | undefined {
  const disk = memberDisks(context).find(
    // Among a night's many windows, one will be near a limit by chance. If that did no harm, the whole period decides.
    ({ member, verdict }) => verdict === 'inconclusive' && (!context.isEpisode || wasDisturbed(member, context)),
  );
  const earlier = context.changes.length === 0 ? earlierChanges(context) : undefined;
  const count = earlier?.isTooOften === true ? earlier.count : undefined;
  return (
    disk && {
      id: 'doubtful-disk',
      cause: 'unknown',
      disk,
      earlierChanges: count,
      shortage: findDiskCpuShortage(disk, context),
    }
  );
}

/** Returns the CPU waits that excused a failed check, or that were too long for any fsync timing to be trusted. */
function findDiskCpuShortage({ check, member }: MemberDisk, { limits }: DiagnosisContext): CpuShortage | undefined {
  const shortage = cpuShortage(cpuWaits(member.answered));
  return check?.outside?.shortage ?? (shortage && 100 * shortage.share > limits.cpuDenied.value ? shortage : undefined);
}

export function hasFastFsyncs({ syncs }: ObservedMember, limits: Thresholds): boolean {
  const isFast = quantileLowerBoundMs(syncs, 0.9) < limits.walFsyncHealthyP99.value / 2;
  return isFast && longestMs(syncs) < limits.electionDefault.value / 2;
}

export interface NoisyNeighbor {
  readonly disks: readonly string[];
  readonly bytesPerS: number;
  readonly ownBytesPerS: number;
  readonly writer: Writer | undefined;
}

/** Finds other I/O on a local member's disk, if it exceeds etcd's own. */
function findNoisyNeighbor(
  { info }: ObservedMember,
  { members, timeline, limits }: DiagnosisContext,
): NoisyNeighbor | undefined {
  const disks = info.local?.disks ?? [];
  if (disks.length === 0) return undefined;
  const sharing = members.filter((other) => other.info.local?.disks.some((disk) => disks.includes(disk)));
  const ownBytes = sum(sharing.flatMap(({ answered }) => answered.map(({ process }) => process?.writtenBytes ?? 0)));
  const use = timeline.machine.flatMap((sample) => sample.disks.filter(({ name }) => disks.includes(name)));
  const seconds = sum(timeline.machine.map((sample) => sample.seconds));
  const bytes = sum(use.map(({ readBytes, writtenBytes }) => readBytes + writtenBytes));
  const othersPerS = (bytes - ownBytes) / seconds;
  if (!(othersPerS > limits.neighbourBytesPerS.value) || othersPerS * seconds < ownBytes) return undefined;
  const writer = findTopWriter(timeline, sum(timeline.machine.map((sample) => sample.elsewhereBytes ?? 0)) / seconds);
  return { disks, bytesPerS: bytes / seconds, ownBytesPerS: ownBytes / seconds, writer };
}

/**
 * The kernel does not report which disk a process writes to. It must be etcd's disk if the process writes far more than
 * all other disks receive.
 */
function findTopWriter({ machine }: Timeline, elsewherePerS: number): Writer | undefined {
  const [topWriter] = machine.flatMap(({ writers = [] }) => writers).sort((a, b) => b.bytesPerS - a.bytesPerS);
  return topWriter !== undefined && topWriter.bytesPerS > 2 * elsewherePerS ? topWriter : undefined;
}

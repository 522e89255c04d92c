/** Detects members that are starved of CPU. */
import { median, sum } from '../../../base/stats/index.ts';
import type { Thresholds } from '../../thresholds.ts';
import { isWatched, type DiagnosisContext, type MemberFinding, type ObservedMember } from '../context.ts';
import { countOver, quantileLowerBoundMs } from '../../../results/run/buckets.ts';
import type { Timeline } from '../../../results/diagnosis/timeline.ts';
import { filterByKind } from '../../../results/diagnosis/events.ts';
import { cpuShortage, cpuWaits, type CpuShortage } from '../../cpu-waits.ts';
import { hadPeerTraffic } from './absence.ts';
import { hasFastFsyncs } from './disk.ts';

export type CpuCause =
  | MemberFinding<CpuShortage['id'], { shortage: CpuShortage }>
  | MemberFinding<'waiting-member' | 'slow-answers', { measured: number }>
  | MemberFinding<'crawling-member', { lateHeartbeats: number }>
  | MemberFinding<'busy-machine', { measured: number; readMs: number }>;

export function throttledMember(context: DiagnosisContext): CpuCause | undefined {
  return findCpuShortage(context, (id) => id === 'cpu-limit');
}

/** Outside a run, only steal time counts, because a healthy etcd also has many short CPU waits. */
export function shortOfCpu(context: DiagnosisContext): CpuCause | undefined {
  return findCpuShortage(context, (id) => (context.miss ? id !== 'cpu-limit' : id === 'steal-time'));
}

function findCpuShortage(
  context: DiagnosisContext,
  isWanted: (id: CpuShortage['id']) => boolean,
): CpuCause | undefined {
  const { miss, members, limits } = context;
  const isHeavy = ({ share }: CpuShortage, member: ObservedMember): boolean =>
    100 * share > limits.cpuDenied.value && isDegraded(member, context);
  const [shortage] = members
    .flatMap((member) => {
      const found = cpuShortage(
        miss ? miss.waits.filter((wait) => wait.member === member.info.name) : cpuWaits(member.answered),
      );
      return found && isWanted(found.id) && (miss || isHeavy(found, member)) ? found : [];
    })
    .sort((a, b) => b.share - a.share);
  const isWorst = !miss || cpuShortage(miss.waits)?.id === shortage?.id;
  return shortage && isWorst ? { id: shortage.id, cause: 'cpu', member: shortage.member, shortage } : undefined;
}

function isDegraded(member: ObservedMember, { changes, limits }: DiagnosisContext): boolean {
  return member.responseP20Ms > limits.heartbeatDefault.value || hasSlowFsyncs(member, limits) || changes.length > 0;
}

function hasSlowFsyncs({ syncs }: ObservedMember, limits: Thresholds): boolean {
  return quantileLowerBoundMs(syncs, 0.9) >= limits.walFsyncHealthyP99.value / 2;
}

/** For a run, CPU waits on the local host are evaluated by `shortOfCpu` instead. */
export function starvedMember(context: DiagnosisContext): CpuCause | undefined {
  const { members, limits, miss } = context;
  const fastestMs = minResponseMs(members);
  const needed = limits.processorWait.value;
  const [starved] = members
    .filter((member) => {
      if (member.cpuStats.waitMs > needed) return !miss && isDegraded(member, context);
      // For a remote member: a slow disk does not delay /metrics, and a slow network does not delay fsyncs.
      const isRemote = isWatched(member.info) && member.info.local === undefined;
      return isRemote && hasSlowFsyncs(member, limits) && respondsSlowly(member, fastestMs, limits);
    })
    .sort((a, b) => b.cpuStats.waitMs - a.cpuStats.waitMs);
  if (starved === undefined) return undefined;
  const found = { cause: 'cpu', member: starved.info.name } as const;
  const { waitMs } = starved.cpuStats;
  if (waitMs > needed) return { ...found, id: 'waiting-member', measured: waitMs, needed };
  return { ...found, id: 'slow-answers', measured: starved.responseMedianMs };
}

function minResponseMs(members: readonly ObservedMember[]): number {
  return Math.min(...members.map(({ responseMedianMs: answerMedianMs }) => answerMedianMs || Infinity));
}

/** If all members respond slowly, they may just be far away. Assumed: distance does not explain five times the fastest member's time. */
function respondsSlowly(
  { responseP20Ms: answerQuickMs }: ObservedMember,
  fastestMs: number,
  limits: Thresholds,
): boolean {
  return answerQuickMs > Math.max(limits.heartbeatDefault.value, 5 * fastestMs);
}

/** Assumed: a single stall causes fewer late heartbeats. */
const MIN_LATE_HEARTBEATS = 6;

/**
 * Infers CPU starvation remotely. A slow network causes no late heartbeats, a slow disk does not delay /metrics, and a
 * stalled member sends no traffic.
 */
export function remotelyStarvedMembers({ members, limits }: DiagnosisContext): CpuCause[] {
  const fastestMs = minResponseMs(members);
  return members.flatMap((member) => {
    const { info, answered, events, syncs } = member;
    const late = sum(answered.map(({ lateHeartbeats = 0 }) => lateHeartbeats));
    const isSlow =
      respondsSlowly(member, fastestMs, limits) ||
      filterByKind(events, 'no-answer').some((event) => hadPeerTraffic(event, members));
    if (!isSlow || late < MIN_LATE_HEARTBEATS || countOver(syncs, limits.heartbeatDefault.value) >= late / 2) return [];
    return { id: 'crawling-member', cause: 'cpu', member: info.name, lateHeartbeats: late };
  });
}

/** Whether a local member waits so long for CPU that all of its work is slow. */
export function isStarved({ cpuStats: processor }: ObservedMember, limits: Thresholds): boolean {
  return processor.throttledShare > limits.cpuDenied.value / 100 || processor.waitMs > limits.processorWait.value;
}

/** Detects CPU contention on this host that slows its members although each individual wait is short. */
export function busyHost({ members, timeline, limits }: DiagnosisContext): CpuCause | undefined {
  const share = meanCpuPressure(timeline);
  const needed = limits.cpuPressure.value;
  if (!members.every((member) => hasFastFsyncs(member, limits))) return undefined;
  const [slowest] = members
    .filter(({ info }) => info.local !== undefined)
    .map(({ info, answered }) => ({
      member: info.name,
      readMs: median(
        answered.flatMap(({ readMs }) => readMs ?? []),
        0,
      ),
    }))
    .sort((a, b) => b.readMs - a.readMs);
  if (slowest === undefined || share < needed || slowest.readMs < limits.slowRange.value) return undefined;
  return { id: 'busy-machine', cause: 'cpu', ...slowest, measured: Math.min(1, share), needed };
}

/** The fraction of the time in which some process on this host was waiting for CPU. */
export function meanCpuPressure({ machine }: Timeline): number {
  const busy = machine.flatMap(({ pressure }) => pressure?.cpu ?? []);
  return sum(busy) / Math.max(1, busy.length);
}

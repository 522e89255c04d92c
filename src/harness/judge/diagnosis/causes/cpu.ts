/** Detects members that are starved of CPU. */
import { sum } from '../../../results/stats/index.ts';
import type { Thresholds } from '../../thresholds.ts';
import { isWatched, median, type Case, type Found, type Observed } from '../case.ts';
import { countOver, quantileOverMs } from '../../../results/run/buckets.ts';
import type { Timeline } from '../../../results/diagnosis/timeline.ts';
import { ofKind } from '../../../results/diagnosis/events.ts';
import { cpuShortage, cpuWaits, type Shortage } from '../../cpu-waits.ts';
import { wasHeard } from './absence.ts';
import { syncsQuickly } from './disk.ts';

export type CpuCause =
  | Found<Shortage['id'], { shortage: Shortage }>
  | Found<'waiting-member' | 'slow-answers', { measured: number }>
  | Found<'crawling-member', { lateHeartbeats: number }>
  | Found<'busy-machine', { measured: number; readMs: number }>;

export function limitedMember(context: Case): CpuCause | undefined {
  return shortOf(context, (id) => id === 'cpu-limit');
}

/** Outside a run, only steal time counts, because a healthy etcd also has many short CPU waits. */
export function shortOfCpu(context: Case): CpuCause | undefined {
  return shortOf(context, (id) => (context.miss ? id !== 'cpu-limit' : id === 'steal-time'));
}

function shortOf(context: Case, isWanted: (id: Shortage['id']) => boolean): CpuCause | undefined {
  const { miss, members, limits } = context;
  const isHeavy = ({ share }: Shortage, member: Observed): boolean =>
    100 * share > limits.cpuDenied.value && suffers(member, context);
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

function suffers(member: Observed, { changes, limits }: Case): boolean {
  return member.answerQuickMs > limits.heartbeatDefault.value || syncsSlowly(member, limits) || changes.length > 0;
}

function syncsSlowly({ syncs }: Observed, limits: Thresholds): boolean {
  return quantileOverMs(syncs, 0.9) >= limits.walFsyncHealthyP99.value / 2;
}

/** For a run, CPU waits on the local host are evaluated by `shortOfCpu` instead. */
export function starvedMember(context: Case): CpuCause | undefined {
  const { members, limits, miss } = context;
  const [quickestMs, needed] = [quickestAnswerMs(members), limits.processorWait.value];
  const [starved] = members
    .filter((member) => {
      if (member.processor.waitMs > needed) return !miss && suffers(member, context);
      // For a remote member: a slow disk does not delay /metrics, and a slow network does not delay fsyncs.
      const isRemote = isWatched(member.info) && member.info.local === undefined;
      return isRemote && syncsSlowly(member, limits) && answersLate(member, quickestMs, limits);
    })
    .sort((a, b) => b.processor.waitMs - a.processor.waitMs);
  if (starved === undefined) return undefined;
  const [found, { waitMs }] = [{ cause: 'cpu', member: starved.info.name } as const, starved.processor];
  if (waitMs > needed) return { ...found, id: 'waiting-member', measured: waitMs, needed };
  return { ...found, id: 'slow-answers', measured: starved.answerMedianMs };
}

function quickestAnswerMs(members: readonly Observed[]): number {
  return Math.min(...members.map(({ answerMedianMs }) => answerMedianMs || Infinity));
}

/** If all members respond slowly, they may just be far away. Assumed: distance does not explain five times the fastest member's time. */
function answersLate({ answerQuickMs }: Observed, quickestMs: number, limits: Thresholds): boolean {
  return answerQuickMs > Math.max(limits.heartbeatDefault.value, 5 * quickestMs);
}

/** Assumed: a single stall causes fewer late heartbeats. */
const MANY_HEARTBEATS = 6;

/**
 * Infers CPU starvation remotely. A slow network causes no late heartbeats, a slow disk does not delay /metrics, and a
 * stalled member sends no traffic.
 */
export function crawlingMembers({ members, limits }: Case): CpuCause[] {
  const quickestMs = quickestAnswerMs(members);
  return members.flatMap((member) => {
    const { info, answered, events, syncs } = member;
    const late = sum(answered.map(({ lateHeartbeats = 0 }) => lateHeartbeats));
    const isSlow =
      answersLate(member, quickestMs, limits) || ofKind(events, 'no-answer').some((event) => wasHeard(event, members));
    if (!isSlow || late < MANY_HEARTBEATS || countOver(syncs, limits.heartbeatDefault.value) >= late / 2) return [];
    return { id: 'crawling-member', cause: 'cpu', member: info.name, lateHeartbeats: late };
  });
}

/** Whether a local member waits so long for CPU that all of its work is slow. */
export function isStarved({ processor }: Observed, limits: Thresholds): boolean {
  return processor.throttledShare > limits.cpuDenied.value / 100 || processor.waitMs > limits.processorWait.value;
}

/** Detects CPU contention on this host that slows its members although each individual wait is short. */
export function busyMachine({ members, timeline, limits }: Case): CpuCause | undefined {
  const [share, needed] = [busyShare(timeline), limits.cpuPressure.value];
  if (!members.every((member) => syncsQuickly(member, limits))) return undefined;
  const [slowest] = members
    .filter(({ info }) => info.local !== undefined)
    .map(({ info, answered }) => ({
      member: info.name,
      readMs: median(answered.flatMap(({ readMs }) => readMs ?? [])),
    }))
    .sort((a, b) => b.readMs - a.readMs);
  if (slowest === undefined || share < needed || slowest.readMs < limits.slowRange.value) return undefined;
  return { id: 'busy-machine', cause: 'cpu', ...slowest, measured: Math.min(1, share), needed };
}

/** The fraction of the time in which some process on this host was waiting for CPU. */
export function busyShare({ machine }: Timeline): number {
  const busy = machine.flatMap(({ pressure }) => pressure?.cpu ?? []);
  return sum(busy) / Math.max(1, busy.length);
}

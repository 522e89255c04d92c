/** A member that gets too little CPU time. */
import { sum } from '../../../results/stats/index.ts';
import type { Thresholds } from '../../thresholds.ts';
import { countOf, formatMs, formatShare } from '../../../results/run/index.ts';
import { isWatched, median, type CauseRule, type Observed } from '../case.ts';
import { countOver, quantileOverMs } from '../../../results/run/buckets.ts';
import type { Timeline } from '../../../results/diagnosis/timeline.ts';
import { ofKind } from '../../../results/diagnosis/events.ts';
import { wasHeard } from './absence.ts';
import { syncsQuickly } from './disk.ts';
import { changedText, syncText } from './phrases.ts';

export const starvedMember: CauseRule = {
  id: 'starved-member',
  limit: 'processorWait',
  check({ members, timeline, changes, limits, missesLimit = false }, limit) {
    const quickestMs = quickestAnswerMs(members);
    const starved = members
      .filter((member) => {
        const isSlow = member.answerQuickMs > limits.heartbeatDefault.value;
        const syncsAreSlow = quantileOverMs(member.syncs, 0.9) >= limits.walFsyncHealthyP99.value / 2;
        if (isStarved(member, limits)) return missesLimit || isSlow || syncsAreSlow || changes.length > 0;
        // From afar: a slow disk does not delay answers, and a slow network does not delay syncs.
        const isRemote = isWatched(member.info) && member.info.local === undefined;
        return isRemote && syncsAreSlow && answersLate(member, quickestMs, limits);
      })
      .sort(
        (a, b) => b.processor.throttledShare - a.processor.throttledShare || b.processor.waitMs - a.processor.waitMs,
      );
    const [member] = starved;
    if (member === undefined) return undefined;
    const { name } = member.info;
    const { throttledShare, waitMs } = member.processor;
    const isLimited = throttledShare > limits.cpuDenied.value / 100;
    const why = isLimited
      ? `The limit of its cgroup keeps it from running ${formatShare(Math.min(1, throttledShare))} of the time`
      : waitMs > limit
        ? `Whenever it has work, it waits ${formatMs(waitMs)} for a CPU`
        : `Half of its answers take over ${formatMs(member.answerMedianMs)}, although they need no disk`;
    return {
      cause: 'cpu',
      member: name,
      isClause: true,
      text: `${name} gets too little CPU time. ${why}${changedText(timeline, changes)}.`,
      evidence: member.syncs.count === 0 ? [] : [syncText(member)],
      steps: [
        isLimited
          ? `Remove the CPU limit of ${name}, or raise it`
          : `Give ${name} CPUs of its own, or move other work away from its machine`,
      ],
    };
  },
};

function quickestAnswerMs(members: readonly Observed[]): number {
  return Math.min(...members.map(({ answerMedianMs }) => answerMedianMs || Infinity));
}

/** If all members answer late, the way from here to them may be long. Assumed: five times the quickest is not. */
function answersLate({ answerQuickMs }: Observed, quickestMs: number, limits: Thresholds): boolean {
  return answerQuickMs > Math.max(limits.heartbeatDefault.value, 5 * quickestMs);
}

/** Assumed: a single pause makes fewer heartbeats late. */
const MANY_HEARTBEATS = 6;

/** From afar: a slow network makes no heartbeat late, a slow disk delays no metrics, and nobody hears a member that stands still. */
export const crawlingMember: CauseRule = {
  id: 'crawling-member',
  limit: 'heartbeatDefault',
  check({ members, timeline, changes, limits }, limitMs) {
    const quickestMs = quickestAnswerMs(members);
    return members.flatMap((member) => {
      const { info, answered, events, syncs } = member;
      const late = sum(answered.map(({ lateHeartbeats = 0 }) => lateHeartbeats));
      const isSlow =
        answersLate(member, quickestMs, limits) ||
        ofKind(events, 'no-answer').some((event) => wasHeard(event, members));
      if (!isSlow || late < MANY_HEARTBEATS || countOver(syncs, limitMs) >= late / 2) return [];
      return {
        cause: 'cpu' as const,
        member: info.name,
        isClause: true,
        text: `${info.name} got too little CPU time. It sent ${countOf(late, 'heartbeat')} late without waiting for its disk${changedText(timeline, changes)}.`,
        evidence: ['It kept running, but was slow to answer for its metrics, which need no disk.'],
        steps: [`Check the CPU limit of ${info.name}, and whether its machine was overloaded or swapped`],
      };
    });
  },
};

/** Whether a member of this machine waits so long for a CPU that everything that it does is slow. */
export function isStarved({ processor }: Observed, limits: Thresholds): boolean {
  return processor.throttledShare > limits.cpuDenied.value / 100 || processor.waitMs > limits.processorWait.value;
}

/** Other processes keep the members of this machine waiting, although each wait is short. */
export const busyMachine: CauseRule = {
  id: 'busy-machine',
  limit: 'cpuPressure',
  check({ members, timeline, changes, limits }, limit) {
    const share = busyShare(timeline);
    if (!members.every((member) => syncsQuickly(member, limits))) return undefined;
    const slowest = members
      .filter(({ info }) => info.local !== undefined)
      .map((member) => ({ member, readMs: median(member.answered.flatMap(({ readMs }) => readMs ?? [])) }))
      .sort((a, b) => b.readMs - a.readMs)[0];
    if (slowest === undefined || share < limit || slowest.readMs < limits.slowRange.value) {
      return undefined;
    }
    const { name } = slowest.member.info;
    return {
      cause: 'cpu',
      member: name,
      isClause: true,
      text:
        `this machine is overloaded. Processes waited for a CPU ${formatShare(Math.min(1, share))} of the time, ` +
        `and half of the reads at ${name} took over ${formatMs(slowest.readMs)}${changedText(timeline, changes)}.`,
      evidence: members.map(syncText),
      steps: [`Move other work away from the machine of ${name}, or give it more CPUs`],
    };
  },
};

/** The share of the time in which some process of this machine waited for a CPU. */
export function busyShare({ machine }: Timeline): number {
  const busy = machine.flatMap(({ pressure }) => pressure?.cpu ?? []);
  return sum(busy) / Math.max(1, busy.length);
}

/** Detects clients that read too much, log in slowly, or lag behind their watches. */
import { sum } from '../../../base/stats/index.ts';
import { DEFAULT_THRESHOLDS } from '../../thresholds.ts';
import { findCacheChecks, MIN_CHECK_INTERVAL_S, SLOW_LIST_MS } from '../cache-checks.ts';
import type { DiagnosisContext, MemberFinding, ObservedMember } from '../context.ts';
import { addBuckets, countOver, longestMs } from '../../../results/run/buckets.ts';
import { longestEvent, filterByKind, countOccurrences, type MemberEvent } from '../../../results/diagnosis/events.ts';
import { slowCalls, type SlowCalls } from '../slow-calls.ts';
import { instantMs } from '../../../../common/base/instant.ts';

/** No older log is from etcd 3.7. Source: etcd's CHANGELOG-3.7.md, which has no release before 2026. */
const BEFORE_ETCD_3_7 = '2026-01-01T00:00:00Z';

/** `perS` is 0 if the reads were not counted, and `longestMs` is undefined if none was timed. */
type Reads = Readonly<{ perS: number; slow: number; longestMs: number | undefined }>;

export type ClientCause =
  | MemberFinding<'flooding-client' | 'apiserver-lists', { measured: number; reads: Reads; isWatchTraffic: boolean }>
  | MemberFinding<
      'large-reads',
      { count: number; bytes: number; longest: MemberEvent; caller: MemberEvent | undefined; isCacheCheck: boolean }
    >
  | MemberFinding<'slow-logins', { logins: SlowCalls; others: SlowCalls[] }>
  | MemberFinding<'slow-watcher', { measured: number; watchers: number }>;

/** Whether the traffic is within what kube-apiserver reads by itself: each object once per cache check. A run also checks its list rate. */
function isLikeApiserver(bytes: number, inUseBytes: number, { timeline, miss }: DiagnosisContext): boolean {
  const lists = Object.entries(miss?.run.operations ?? {}).filter(([name]) => name.startsWith('list'));
  const rounds = Math.ceil((timeline.observedS ?? timeline.durationS) / MIN_CHECK_INTERVAL_S);
  return bytes <= rounds * inUseBytes && lists.every(([, { ratePerS }]) => ratePerS < 1);
}

export function floodingClient(context: DiagnosisContext): ClientCause | undefined {
  const { members, limits, miss } = context;
  const needed = limits.clientBytesPerS.value;
  const [flooded] = members
    .map(({ info, answered }) => {
      const seconds = sum(answered.map((sample) => sample.seconds));
      const bytes = sum(answered.map((sample) => (sample.seconds > 0 ? (sample.sentBytes ?? 0) : 0)));
      return { member: info.name, answered, seconds, measured: bytes / seconds };
    })
    .filter(({ measured, seconds }) => seconds > 0 && measured > needed)
    .sort((a, b) => b.measured - a.measured);
  if (flooded === undefined) return undefined;
  const { member, answered, seconds, measured } = flooded;
  const times = addBuckets(answered.map(({ rangeTimes }) => rangeTimes));
  const perS = miss?.rangesPerS ?? sum(answered, (sample) => (sample.seconds > 0 ? (sample.ranges ?? 0) : 0)) / seconds;
  const slow = countOver(times, limits.slowRange.value);
  const reads = { perS, slow, longestMs: times.count === 0 ? undefined : longestMs(times) };
  const isWatchTraffic = (miss?.watchBytesPerS ?? 0) > measured * DEFAULT_THRESHOLDS.dominantShare.value;
  const found = { member, measured, needed, reads, isWatchTraffic };
  if (isWatchTraffic || !isLikeApiserver(measured * seconds, answered.at(-1)?.inUseBytes ?? 0, context))
    return { ...found, id: 'flooding-client', cause: 'clients' };
  return miss && { ...found, id: 'apiserver-lists', cause: 'etcd' };
}

/**
 * Returns a member's large reads, unless they are incidental: kube-apiserver lists everything at startup, and a disk
 * stall slows all reads.
 */
export function heavyReads({ events }: ObservedMember): MemberEvent[] {
  const reads = filterByKind(events, 'large-read');
  const isHeavy = countOccurrences(reads) >= 3 || (longestEvent(reads)?.ms ?? 0) >= SLOW_LIST_MS;
  return isHeavy && countOccurrences(reads) > countOccurrences(filterByKind(events, 'slow-sync')) ? reads : [];
}

/** etcd logs every request that takes over 100 ms with its response size, except for RangeStream. */
export function largeReads({ members, events }: DiagnosisContext): ClientCause | undefined {
  const [reads = []] = members.map(heavyReads).sort((a, b) => countOccurrences(b) - countOccurrences(a));
  const longest = longestEvent(reads);
  if (longest === undefined) return undefined;
  const checks = findCacheChecks(events, members.length);
  const isCacheCheck = reads.every((read) => checks.has(read));
  const bytes = Math.max(...reads.map((read) => read.bytes ?? 0));
  const caller = filterByKind(events, 'slow-answer').find((answer) => (answer.bytes ?? 0) > bytes / 2);
  return {
    id: 'large-reads',
    cause: 'clients',
    member: longest.member,
    count: countOccurrences(reads),
    bytes,
    longest,
    caller,
    isCacheCheck,
  };
}

/**
 * Lists the members that may have served large lists unnoticed: etcd 3.7 does not log slow RangeStream calls, and there
 * are no traffic metrics for them. A member of unknown version counts only if it logged delays. Source: etcd 3.7,
 * etcdserver/v3_server.go.
 */
export function membersWithUnloggedLists({ members, timeline }: DiagnosisContext): ObservedMember[] {
  const { logLines = 0, isUndated, startedAt } = timeline;
  const releaseT = isUndated ? -Infinity : (instantMs(BEFORE_ETCD_3_7) - instantMs(startedAt)) / 1_000;
  return members.filter(({ info: { version, hasOldLog }, answered, events }) => {
    if (logLines === 0 || answered.some(({ sentBytes }) => sentBytes !== undefined)) return false;
    if (version !== undefined) return version.localeCompare('3.7', 'en', { numeric: true }) >= 0;
    return (
      !hasOldLog &&
      filterByKind(events, 'slow-request', 'slow-answer', 'slow-trace', 'late-heartbeat').some(
        ({ endT }) => endT >= releaseT,
      )
    );
  });
}

/** Source: etcd documentation, "Authentication design": each login checks a bcrypt hash. */
export function slowLogins({ members }: DiagnosisContext): ClientCause | undefined {
  // If another method has more slow calls, the slow logins are a symptom rather than the cause.
  const [logins, ...others] = members.map(slowCalls).find(([worst]) => worst?.method === 'Authenticate') ?? [];
  return logins && { id: 'slow-logins', cause: 'clients', member: logins.member, logins, others };
}

export function slowWatcher({ members, limits }: DiagnosisContext): ClientCause | undefined {
  const needed = limits.pendingEvents.value;
  const behind = members.find(({ answered }) => {
    const waiting = answered.filter(({ slowWatchers = 0 }) => slowWatchers > 0);
    return waiting.length > answered.length / 2 && (waiting.at(-1)?.pendingEvents ?? 0) > needed;
  });
  if (behind === undefined) return undefined;
  const { member, slowWatchers: watchers = 0, pendingEvents: measured = 0 } = behind.answered.at(-1)!;
  return { id: 'slow-watcher', cause: 'clients', member, measured, needed, watchers };
}

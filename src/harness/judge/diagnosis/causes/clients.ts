/** Clients that read too much, or too slowly. */
import { sum } from '../../../results/stats/index.ts';
import type { Case, Found, Observed } from '../case.ts';
import { addBuckets, countOver, longestMs } from '../../../results/run/buckets.ts';
import { longestOf, ofKind, totalOf, type MemberEvent } from '../../../results/diagnosis/events.ts';
import { slowCalls, type SlowCalls } from '../slow-calls.ts';

/** `longestMs` is undefined if none was timed. */
type Reads = Readonly<{ count: number; seconds: number; slow: number; longestMs: number | undefined }>;

export type ClientCause =
  | Found<'flooding-client' | 'apiserver-lists', { measured: number; reads: Reads }>
  | Found<
      'large-reads',
      { count: number; bytes: number; longest: MemberEvent; caller: MemberEvent | undefined; isOfApiserver: boolean }
    >
  | Found<'slow-logins', { logins: SlowCalls; others: SlowCalls[] }>
  | Found<'slow-watcher', { measured: number; watchers: number }>;

/** Every five minutes, kube-apiserver compares its caches with etcd. Source: recorded from kube-apiserver 1.34. */
const APISERVER_LISTS_EVERY_S = 300;

/** Whether no more was read than kube-apiserver reads by itself: each object once in that time. A run also knows its lists. */
function isLikeApiserver(bytes: number, inUseBytes: number, { timeline, miss }: Case): boolean {
  const lists = Object.entries(miss?.run.operations ?? {}).filter(([name]) => name.startsWith('list'));
  const rounds = Math.ceil((timeline.observedS ?? timeline.durationS) / APISERVER_LISTS_EVERY_S);
  return bytes <= rounds * inUseBytes && sum(lists, ([, { ratePerS }]) => ratePerS) < 1;
}

export function floodingClient(context: Case): ClientCause | undefined {
  const { members, limits, miss } = context;
  const needed = limits.clientBytesPerS.value;
  const [flooded] = members
    .map(({ info, answered }) => {
      const seconds = sum(answered.map((sample) => sample.seconds));
      const bytes = sum(answered.map((one) => (one.seconds > 0 ? (one.sentBytes ?? 0) : 0)));
      return { member: info.name, answered, seconds, measured: bytes / seconds };
    })
    .filter(({ measured, seconds }) => seconds > 0 && measured > needed)
    .sort((a, b) => b.measured - a.measured);
  if (flooded === undefined) return undefined;
  const { member, answered, seconds, measured } = flooded;
  const times = addBuckets(answered.map(({ rangeTimes }) => rangeTimes));
  const count = sum(answered.map(({ ranges = 0 }) => ranges));
  const slow = countOver(times, limits.slowRange.value);
  const reads = { count, seconds, slow, longestMs: times.count === 0 ? undefined : longestMs(times) };
  const found = { member, measured, needed, reads };
  if (!isLikeApiserver(measured * seconds, answered.at(-1)?.inUseBytes ?? 0, context))
    return { ...found, id: 'flooding-client', cause: 'clients' };
  return miss && { ...found, id: 'apiserver-lists', cause: 'etcd' };
}

/** Assumed: as long as etcd's default election timeout. */
const SLOW_LIST_MS = 1_000;

/** Empty if they explain nothing: kube-apiserver lists everything when it starts, and a stalled disk makes all reads slow. */
export function heavyReads({ events }: Observed): MemberEvent[] {
  const reads = ofKind(events, 'large-read');
  const isHeavy = totalOf(reads) >= 3 || (longestOf(reads)?.ms ?? 0) >= SLOW_LIST_MS;
  return isHeavy && totalOf(reads) > totalOf(ofKind(events, 'slow-sync')) ? reads : [];
}

/** Assumed: one round of its lists takes less than this. */
const APISERVER_ROUND_S = 30;

/** Whether the lists come in short rounds, each a multiple of five minutes after the first. */
function comeWithApiserver(reads: readonly MemberEvent[]): boolean {
  const sinceFirstS = reads.flatMap(({ t, endT }) => [t, endT]).map((t) => t - reads[0]!.t + APISERVER_ROUND_S);
  const isInRound = (s: number): boolean => s % APISERVER_LISTS_EVERY_S < 2 * APISERVER_ROUND_S;
  const isShort = reads.every(({ t, endT }) => endT - t < APISERVER_ROUND_S);
  return isShort && sinceFirstS.at(-1)! >= APISERVER_LISTS_EVERY_S && sinceFirstS.every(isInRound);
}

/** etcd logs every request of over 100 ms with the size of its answer. */
export function largeReads({ members, events }: Case): ClientCause | undefined {
  const [reads = []] = members.map(heavyReads).sort((a, b) => totalOf(b) - totalOf(a));
  const longest = longestOf(reads);
  if (longest === undefined) return undefined;
  // Every cluster has these lists. They are a finding only if they are slow.
  const isOfApiserver = comeWithApiserver(reads);
  if (isOfApiserver && (longest.ms ?? 0) < SLOW_LIST_MS) return undefined;
  const bytes = Math.max(...reads.map((read) => read.bytes ?? 0));
  const caller = ofKind(events, 'slow-answer').find((answer) => (answer.bytes ?? 0) > bytes / 2);
  return {
    id: 'large-reads',
    cause: 'clients',
    member: longest.member,
    count: totalOf(reads),
    bytes,
    longest,
    caller,
    isOfApiserver,
  };
}

/** Source: etcd documentation, "Authentication design": each login checks a bcrypt hash. */
export function slowLogins({ members }: Case): ClientCause | undefined {
  // If another method has more slow calls, the logins are only among the victims.
  const [logins, ...others] = members.map(slowCalls).find(([worst]) => worst?.method === 'Authenticate') ?? [];
  return logins && { id: 'slow-logins', cause: 'clients', member: logins.member, logins, others };
}

export function slowWatcher({ members, limits }: Case): ClientCause | undefined {
  const needed = limits.pendingEvents.value;
  const behind = members.find(({ answered }) => {
    const waiting = answered.filter(({ slowWatchers = 0 }) => slowWatchers > 0);
    return waiting.length > answered.length / 2 && (waiting.at(-1)?.pendingEvents ?? 0) > needed;
  });
  if (behind === undefined) return undefined;
  const { member, slowWatchers: watchers = 0, pendingEvents: measured = 0 } = behind.answered.at(-1)!;
  return { id: 'slow-watcher', cause: 'clients', member, measured, needed, watchers };
}

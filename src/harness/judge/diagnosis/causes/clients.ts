/** Clients that read too much, or too slowly. */
import { sum } from '../../../results/stats/index.ts';
import type { Case, Found, Observed } from '../case.ts';
import { addBuckets, countOver, longestMs } from '../../../results/run/buckets.ts';
import { longestOf, ofKind, totalOf, type MemberEvent } from '../../../results/diagnosis/events.ts';
import { slowCalls, type SlowCalls } from '../slow-calls.ts';

/** `longestMs` is undefined if none was timed. */
type Reads = Readonly<{ count: number; seconds: number; slow: number; longestMs: number | undefined }>;

export type ClientCause =
  | Found<'flooding-client', { measured: number; reads: Reads }>
  | Found<'large-reads', { count: number; bytes: number; longest: MemberEvent; caller: MemberEvent | undefined }>
  | Found<'slow-logins', { logins: SlowCalls; others: SlowCalls[] }>
  | Found<'slow-watcher', { measured: number; watchers: number }>;

export function floodingClient({ members, limits }: Case): ClientCause | undefined {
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
  return { id: 'flooding-client', cause: 'clients', member, measured, needed, reads };
}

/** Empty if they explain nothing: kube-apiserver lists everything when it starts, and a stalled disk makes all reads slow. */
export function heavyReads({ events }: Observed): MemberEvent[] {
  const reads = ofKind(events, 'large-read');
  const isHeavy = totalOf(reads) >= 3 || (longestOf(reads)?.ms ?? 0) >= 1_000;
  return isHeavy && totalOf(reads) > totalOf(ofKind(events, 'slow-sync')) ? reads : [];
}

/** etcd logs every request of over 100 ms with the size of its answer. */
export function largeReads({ members, events }: Case): ClientCause | undefined {
  const [reads = []] = members.map(heavyReads).sort((a, b) => totalOf(b) - totalOf(a));
  const longest = longestOf(reads);
  if (longest === undefined) return undefined;
  const bytes = Math.max(...reads.map((read) => read.bytes ?? 0));
  const caller = ofKind(events, 'slow-answer').find((answer) => (answer.bytes ?? 0) > bytes / 2);
  return { id: 'large-reads', cause: 'clients', member: longest.member, count: totalOf(reads), bytes, longest, caller };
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

/** Distinguishes kube-apiserver's watch cache consistency checks from lists that clients request. */
import { groupEvents, isNear, type MemberEvent, filterByKind } from '../../results/diagnosis/events.ts';

/** Each apiserver waits 300 to 450 s between two checks of a resource. Source: kube-apiserver 1.34 to 1.37, storage/cacher. */
export const MIN_CHECK_INTERVAL_S = 300;

/** Assumed: a list is slow if it takes as long as etcd's default election timeout. */
export const SLOW_LIST_MS = 1_000;

/** Assumed: a cluster has one apiserver per member, and at least three, because the logs of some members may be missing. */
const MIN_APISERVERS = 3;

/** Assumed: all pages of one check are read within this time. */
const MAX_CHECK_S = 30;

/** Finds the large reads that look like cache checks, for resources that are read no more often than all apiservers together would. */
export function findCacheChecks(events: readonly MemberEvent[], memberCount: number): Set<MemberEvent> {
  const apiservers = Math.max(MIN_APISERVERS, memberCount);
  const pages = filterByKind(events, 'large-read').filter(({ cachePage }) => cachePage !== undefined);
  const checks = groupEvents(pages, ({ resource }) => resource).filter((resourcePages) => {
    const starts = checkStarts(resourcePages);
    return starts.slice(apiservers).every((t, i) => t - starts[i]! >= MIN_CHECK_INTERVAL_S);
  });
  return new Set(checks.flat());
}

/** A check starts with its first page, or with a later page if the first was too fast to be logged. */
function checkStarts(pages: readonly MemberEvent[]): number[] {
  const each = pages.flatMap(({ t, endT, count, cachePage }) =>
    Array.from({ length: count }, (_, i) => ({ t: t + ((endT - t) * i) / Math.max(1, count - 1), cachePage })),
  );
  const starts: number[] = [];
  for (const { t, cachePage } of each.sort((a, b) => a.t - b.t)) {
    if (cachePage === 'first' || t - (starts.at(-1) ?? -Infinity) > MAX_CHECK_S) starts.push(t);
  }
  return starts;
}

/** Every cluster has cache checks, so fast ones are not a problem. The traces and request stats logged with them are dropped too. */
export function reclassifyCacheChecks(events: readonly MemberEvent[], memberCount: number): MemberEvent[] {
  const fastChecks = [...findCacheChecks(events, memberCount)].filter(({ ms = Infinity }) => ms < SLOW_LIST_MS);
  const explained = new Set(fastChecks);
  const belongsToCheck = (event: MemberEvent): boolean =>
    (event.kind === 'slow-trace' || (event.kind === 'slow-answer' && Boolean(event.bytes))) &&
    (event.ms ?? Infinity) < SLOW_LIST_MS &&
    fastChecks.some(
      (check) => check.member === event.member && event.count <= check.count && isNear(check, event.t, 0.5),
    );
  return events
    .filter((event) => !belongsToCheck(event))
    .map((event) => (explained.has(event) ? { ...event, kind: 'cache-check' } : event));
}

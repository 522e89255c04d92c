/** Notes that do not affect a diagnosis, but keep its numbers from being misread. */
import type { ObservedMember } from '../../../rules/diagnosis/context.ts';
import type { SlowTail } from '../../../rules/diagnosis/causes/network.ts';
import { longestEvent, type MemberEvent, filterByKind, countOccurrences } from '../../../results/diagnosis/events.ts';
import { pluralize, formatMs } from '../../../base/format/figures.ts';
import { namesText } from '../../../rules/diagnosis/phrases.messages.ts';

export function slowTailText({ member, peer, p99OverMs, quickUnderMs }: SlowTail): string {
  return `Peer RTT p99 from ${member} to ${peer} is over ${formatMs(p99OverMs)}, but the faster half of the probes took under ${formatMs(quickUnderMs)}. Half of etcd's probes open a new connection, so they include DNS lookups and TCP and TLS handshakes.`;
}

export function unloggedListsText(members: readonly ObservedMember[]): string | undefined {
  if (members.length === 0) return undefined;
  return `Incomplete data: streamed lists on ${namesText(members.map(({ info }) => info.name))} are not visible. etcd 3.7 and later do not log slow RangeStream calls, which Kubernetes 1.37 uses for lists. To see that traffic, add --prometheus URL or --metrics FILE.`;
}

export function cacheChecksText(events: readonly MemberEvent[]): string | undefined {
  const checks = filterByKind(events, 'cache-check');
  if (checks.length === 0) return undefined;
  return `kube-apiserver's periodic cache checks account for ${pluralize(countOccurrences(checks), 'large read')} of up to ${formatMs(longestEvent(checks)!.ms ?? 0)}, which is normal.`;
}

export function plannedRestartsText(members: readonly string[]): string | undefined {
  return members.length === 0 ? undefined : `A planned restart of ${members.join(', ')} does not count as a fault.`;
}

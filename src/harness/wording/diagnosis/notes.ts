/** Evidence that does not decide a diagnosis, but keeps its figures from being misread. */
import type { Observed } from '../../judge/diagnosis/case.ts';
import type { SlowTail } from '../../judge/diagnosis/causes/network.ts';
import { longestOf, type MemberEvent, ofKind, totalOf } from '../../results/diagnosis/events.ts';
import { countOf, formatMs } from '../../results/run/index.ts';
import { namesText } from './phrases.ts';

export function slowTailText({ member, peer, p99OverMs, quickUnderMs }: SlowTail): string {
  return `The peer round trip p99 from ${member} to ${peer} is over ${formatMs(p99OverMs)}, while the quicker half is under ${formatMs(quickUnderMs)}. Half of etcd's probes open a new connection, so they include DNS and the TCP and TLS handshakes.`;
}

export function unloggedListsText(members: readonly Observed[]): string | undefined {
  if (members.length === 0) return undefined;
  return `Not seen: streamed lists on ${namesText(members.map(({ info }) => info.name))}. etcd 3.7 and later do not log a slow RangeStream, which Kubernetes 1.37 uses for lists. To see that traffic, add --prometheus URL or --metrics FILE.`;
}

export function cacheChecksText(events: readonly MemberEvent[]): string | undefined {
  const checks = ofKind(events, 'cache-check');
  if (checks.length === 0) return undefined;
  return `kube-apiserver's periodic cache checks account for ${countOf(totalOf(checks), 'large read')} of up to ${formatMs(longestOf(checks)!.ms ?? 0)}, which is normal.`;
}

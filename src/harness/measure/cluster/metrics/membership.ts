/** Reads what a member's metrics say about the members of its cluster. Source: /metrics of etcd 3.4 to 3.7. */
import { parseMetrics } from './text.ts';

export const MEMBERSHIP = {
  version: 'etcd_server_version',
  isLearner: 'etcd_server_is_learner',
  /** Since etcd 3.6. It is 1 for each member, including this one, and 0 for a removed member. */
  knownPeers: 'etcd_network_known_peers',
} as const;

export interface Membership {
  readonly version: string | undefined;
  readonly isLearner: boolean;
  /** Undefined before etcd 3.6. */
  readonly knownPeerIds: readonly string[] | undefined;
}

const USED_LINES = new RegExp(`^(?:${Object.values(MEMBERSHIP).join('|')})\\b.*`, 'gm');

export function parseMembership(text: string): Membership {
  const metrics = parseMetrics(text.match(USED_LINES)?.join('\n') ?? '');
  const active = (name: string): Record<string, string>[] | undefined =>
    metrics
      .get(name)
      ?.filter(({ value }) => value > 0)
      .map(({ labels }) => labels);
  return {
    version: active(MEMBERSHIP.version)?.[0]?.['server_version'],
    isLearner: Boolean(active(MEMBERSHIP.isLearner)?.length),
    knownPeerIds: active(MEMBERSHIP.knownPeers)?.flatMap((labels) => labels['Remote'] ?? []),
  };
}

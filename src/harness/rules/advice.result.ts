/** Builds the etcd setting recommendations that are stored in results. */
import { adviseCapacity, adviseProbedCapacity } from './capacity.ts';
import { findUnsafeCheck } from './disk/stored.ts';
import type { AdviceInput } from './evidence.ts';
import { timeouts, timeoutsForPeers, type ProbedPeer } from './timeouts.ts';
import type { Probe, Recommendation } from '../results/run/index.ts';
import { recommendation } from './settings.messages.ts';

export function runRecommendations(context: AdviceInput): Recommendation[] {
  return [...timeouts(context), ...adviseCapacity(context)].map(recommendation);
}

export function peerTimeouts(probes: readonly Probe[], peers: readonly ProbedPeer[]): Recommendation[] {
  return peers.length === 0 ? [] : timeoutsForPeers(probes, peers).map(recommendation);
}

/** Returns the settings for a new member on a probed disk. Without a peer RTT, the timeouts are for typical ones. */
export function probeRecommendations(probe: Probe): Recommendation[] {
  const measured = probeTimeouts(probe);
  const { sizing, partial, liveEtcd } = probe;
  // Only a finished probe with a sizing has reproduced a whole member. A running etcd's own settings may be higher.
  if (sizing === undefined || partial || findUnsafeCheck(probe) || liveEtcd) return measured;
  const advised = measured.length > 0 ? measured : timeoutsForPeers([probe], []).map(recommendation);
  return [...advised, ...adviseProbedCapacity(sizing).map(recommendation)];
}

/** Adds the peer RTTs to a probe, with the timeouts recommended for that disk and network. */
export function withPeers(probe: Probe, peers: readonly ProbedPeer[]): Probe {
  return peers.length === 0 ? probe : { ...probe, peers: [...peers], timeouts: peerTimeouts([probe], peers) };
}

/** Returns the probe's stored timeouts, or derives them from its peer RTTs. */
export function probeTimeouts(probe: Probe): Recommendation[] {
  return probe.timeouts ?? peerTimeouts([probe], probe.peers ?? []);
}

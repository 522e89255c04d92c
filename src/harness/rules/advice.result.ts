/** Builds the etcd setting recommendations that are stored in results. */
import { adviseCapacity } from './capacity.ts';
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

/** Returns the timeouts for a probed disk at typical peer RTTs. */
export function assumedTimeouts(probe: Probe): Recommendation[] {
  return timeoutsForPeers([probe], []).map(recommendation);
}

/** Adds the peer RTTs to a probe, with the timeouts recommended for that disk and network. */
export function withPeers(probe: Probe, peers: readonly ProbedPeer[]): Probe {
  return peers.length === 0 ? probe : { ...probe, peers: [...peers], timeouts: peerTimeouts([probe], peers) };
}

/** Returns the probe's stored timeouts, or derives them from its peer RTTs. */
export function probeTimeouts(probe: Probe): Recommendation[] {
  return probe.timeouts ?? peerTimeouts([probe], probe.peers ?? []);
}

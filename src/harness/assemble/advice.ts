/** The advice on settings that results store. */
import { capacity } from '../judge/capacity.ts';
import type { Case } from '../judge/evidence.ts';
import { timeouts, timeoutsForPeers, type ProbedPeer } from '../judge/timeouts.ts';
import type { Probe, Recommendation } from '../results/run/index.ts';
import { recommendation } from '../wording/settings.ts';

export function runRecommendations(context: Case): Recommendation[] {
  return [...timeouts(context), ...capacity(context)].map(recommendation);
}

export function peerTimeouts(probes: readonly Probe[], peers: readonly ProbedPeer[]): Recommendation[] {
  return timeoutsForPeers(probes, peers).map(recommendation);
}

/** The probe with the round trips to its peers, and the timeouts that follow from both. */
export function withPeers(probe: Probe, peers: readonly ProbedPeer[]): Probe {
  return peers.length === 0 ? probe : { ...probe, peers: [...peers], timeouts: peerTimeouts([probe], peers) };
}

/** The timeouts that a probe stores, or else those for its peers. */
export function probeTimeouts(probe: Probe): Recommendation[] {
  return probe.timeouts ?? peerTimeouts([probe], probe.peers ?? []);
}

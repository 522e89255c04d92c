/** Collects what a diagnosis saw of the peer RTT and the leader's silences, and applies the timeout rule to it. */
import { countOccurrences } from '../../results/diagnosis/events.ts';
import { latencyFromBuckets } from '../../results/run/buckets.ts';
import { largest } from '../../base/stats/index.ts';
import { type Bounds, listLatencyBins, longestMs } from '../disk/bounds.ts';
import { isNetworkDelay } from '../peer-rtt.ts';
import { decidingStallMs, handoverTimes, loggedSilences, sampledSilences, sampledSyncMs } from '../silences.ts';
import { electionNeed, plannedTimeouts, type TimeoutFacts, type TimeoutNeed } from '../timeouts.ts';
import { type Timeouts, type TimeoutState, timeoutValues, chosenSettings } from '../settings.ts';
import { slowNetwork, slowRoundTrips } from './causes/network.ts';
import type { DiagnosisContext, ObservedMember } from './context.ts';
import { loggedSyncs, memberDisks } from './member-disk.ts';
import { currentTimeouts, memberTimeouts, timeoutHistory } from './timeouts-in-force.ts';

export interface DiagnosedTimeouts extends TimeoutFacts {
  readonly state: TimeoutState;
  /** Undefined if the election timeout is only assumed. */
  readonly current: Timeouts | undefined;
  /** The current timeouts, or else the defaults. */
  readonly assumed: Timeouts;
  readonly recommended: Timeouts;
  readonly isRaised: boolean;
  readonly need: TimeoutNeed;
}

/** Caches the result, because the cause, the check, the steps and the stored result all need it. */
const timeoutsCache = new WeakMap<DiagnosisContext, DiagnosedTimeouts>();

export function diagnoseTimeouts(context: DiagnosisContext): DiagnosedTimeouts {
  return timeoutsCache.getOrInsertComputed(context, applyRule);
}

function applyRule(context: DiagnosisContext): DiagnosedTimeouts {
  const { timeline, members, events, changes } = context;
  const { state } = currentTimeouts(context);
  const assumed = timeoutValues(state);
  const current = state.electionMs.origin === 'assumed' ? undefined : assumed;
  const settings = chosenSettings(state);
  const timeoutsAt = timeoutHistory(context);
  const faulty = memberDisks(context).filter(({ isFault }) => isFault);
  const handovers = handoverTimes(timeline.samples);
  const sampled = members.flatMap(({ answered }) => sampledSilences(answered, changes, timeoutsAt, handovers));
  const stalls = faulty.flatMap(({ member }) => listStalls(member));
  const facts = {
    settings,
    rttMs: slowRttMs(context),
    syncMs: decidingStallMs(stalls.map(([, maxMs]) => maxMs)),
    silences: [...sampled, ...loggedSilences(timeline.members, events, timeoutsAt)],
  };
  const planned = plannedTimeouts(facts.rttMs ?? 0, facts.syncMs, settings, facts.silences);
  const minMs = largest(
    stalls.flatMap(([fromMs, toMs]) => (toMs === facts.syncMs ? fromMs : [])),
    0,
  );
  const need = { ...electionNeed(planned.heartbeatMs, facts), minMs };
  // A timeout that is merely below etcd's default fails its check, but nothing that was observed calls for a longer one.
  const isRaised = planned.electionMs > assumed.electionMs && !['default', 'outage'].includes(need.id);
  // All members get the new value, so it must not lower that of any.
  const othersMs = isRaised ? members.map((member) => memberTimeouts(member, context).electionMs.value) : [];
  const recommended = { ...planned, electionMs: Math.max(planned.electionMs, ...othersMs) };
  return { ...facts, state, current, assumed, recommended, isRaised, need };
}

/** A busy member or a slow disk also delays round trips, so the RTT counts only if the network is known to be slow. */
function slowRttMs(context: DiagnosisContext): number | undefined {
  const found = slowNetwork(context) ?? slowRoundTrips(context);
  if (found?.id === 'slow-round-trips') return found.doubt ? undefined : found.measured;
  if (found?.id !== 'slow-network') return undefined;
  // The timeline's samples still include etcdmark's own lag.
  const { members, samples } = context.timeline;
  const localMs = members
    .map(({ name }) => samples.flatMap(({ member, statusMs }) => (member === name ? (statusMs ?? []) : [])))
    .filter((times) => times.length > 0);
  return isNetworkDelay(found.measured, localMs) ? found.measured : undefined;
}

/** A log gives exact durations. A histogram gives only bounds, which count unless the log has all fsyncs of its last bucket. */
function listStalls(member: ObservedMember): Bounds[] {
  const logged = loggedSyncs(member);
  const sampled = member.answered.flatMap((sample): Bounds[] => {
    const latency = sample.syncs && latencyFromBuckets(sample.syncs);
    const last = latency && listLatencyBins(latency).at(-1);
    const same = logged.filter(({ ms = 0 }) => last && ms > last.fromMs && ms <= last.toMs);
    return last && countOccurrences(same) >= last.count ? [] : [[longestMs(latency)?.[0] ?? 0, sampledSyncMs(sample)]];
  });
  return [...logged.map(({ ms = 0 }): Bounds => [ms, ms]), ...sampled];
}

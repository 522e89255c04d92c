/** Collects what a diagnosis saw of the peer RTT and the leader's silences, and applies the timeout rule to it. */
import { definedOf } from '../../../common/base/defined.ts';
import { longestEvent } from '../../results/diagnosis/events.ts';
import { latencyFromBuckets } from '../../results/run/buckets.ts';
import type { Settings } from '../../results/run/index.ts';
import { longestMs } from '../disk/bounds.ts';
import { handoverTimes, loggedSilencesMs, sampledSilencesMs } from '../silences.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { electionNeed, plannedTimeouts, type TimeoutFacts, type TimeoutNeed } from '../timeouts.ts';
import { type Timeouts, timeoutsOf } from '../settings.ts';
import { slowNetwork, slowRoundTrips } from './causes/network.ts';
import type { DiagnosisContext, ObservedMember } from './context.ts';
import { loggedSyncs, memberDisks } from './member-disk.ts';

const { heartbeatDefault, electionDefault } = DEFAULT_THRESHOLDS;

export interface DiagnosedTimeouts extends TimeoutFacts {
  /** Undefined unless a member runs on this host or logged its start. */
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
  if (!timeoutsCache.has(context)) timeoutsCache.set(context, applyRule(context));
  return timeoutsCache.get(context)!;
}

function applyRule(context: DiagnosisContext): DiagnosedTimeouts {
  const { timeline, members, events, changes } = context;
  const { timeouts: current } = shortestTimeouts(context) ?? {};
  const settings: Settings = definedOf({
    heartbeatIntervalMs: current?.heartbeatMs,
    electionTimeoutMs: current?.electionMs,
  });
  const faulty = memberDisks(context).filter(({ isFault }) => isFault);
  const handovers = handoverTimes(timeline.samples);
  const sampled = members.flatMap(({ answered }) => sampledSilencesMs(answered, changes, settings, handovers));
  const facts = {
    settings,
    rttMs: slowRttMs(context),
    syncMs: Math.max(0, ...faulty.map(({ member }) => longestSyncMs(member))),
    silencesMs: [...sampled, ...loggedSilencesMs(timeline.members, events, settings)],
  };
  const recommended = plannedTimeouts(facts.rttMs ?? 0, facts.syncMs, settings, facts.silencesMs);
  const need = electionNeed(recommended.heartbeatMs, facts);
  const assumed = timeoutsOf(settings);
  // A timeout that is merely below etcd's default fails its check, but nothing that was observed calls for a longer one.
  const isRaised = recommended.electionMs > assumed.electionMs && !['default', 'outage'].includes(need.id);
  return { ...facts, current, assumed, recommended, isRaised, need };
}

/** The timeouts of the member that calls an election soonest. A local member without the flags has etcd's defaults. */
export function shortestTimeouts({ timeline }: DiagnosisContext): { member: string; timeouts: Timeouts } | undefined {
  const known = timeline.members.flatMap((member) => {
    if (member.local === undefined && member.electionMs === undefined) return [];
    const { heartbeatMs = heartbeatDefault.value, electionMs = electionDefault.value } = member.local ?? member;
    return { member: member.name, timeouts: { heartbeatMs, electionMs } };
  });
  return known.sort((a, b) => a.timeouts.electionMs - b.timeouts.electionMs)[0];
}

/** A busy member or a slow disk also delays round trips, so the RTT counts only if the network is known to be slow. */
function slowRttMs(context: DiagnosisContext): number | undefined {
  const found = slowNetwork(context) ?? slowRoundTrips(context);
  return found?.id === 'slow-network' || (found?.id === 'slow-round-trips' && !found.doubt)
    ? found.measured
    : undefined;
}

/** A log gives the exact duration, and a histogram gives an upper bound. */
function longestSyncMs(member: ObservedMember): number {
  const [minMs = 0, maxMs = 0] =
    longestMs(...member.answered.map(({ syncs }) => syncs && latencyFromBuckets(syncs))) ?? [];
  return Math.max(longestEvent(loggedSyncs(member))?.ms ?? 0, Number.isFinite(maxMs) ? maxMs : minMs);
}

/** Computes timeouts that would survive a slow disk's stalls, with the same rule as probes and runs. */
import { definedOf } from '../../../common/base/defined.ts';
import { longestEvent } from '../../results/diagnosis/events.ts';
import { latencyFromBuckets } from '../../results/run/buckets.ts';
import { longestMs } from '../disk/bounds.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { plannedTimeouts } from '../timeouts.ts';
import type { DiagnosisContext, ObservedMember } from './context.ts';
import { loggedSyncs, memberDisks } from './member-disk.ts';

/** Returns undefined if the current timeouts suffice. Unknown timeouts are assumed to be etcd's defaults. */
export function stallTimeouts(
  context: DiagnosisContext,
): Record<'stallMs' | 'heartbeatMs' | 'electionMs', number> | undefined {
  const faulty = memberDisks(context).filter(({ isFault }) => isFault);
  const stallMs = Math.max(0, ...faulty.map(({ member }) => longestSyncMs(member)));
  const { members } = context.timeline;
  const known = members.flatMap(({ local, electionMs }) => local?.electionMs ?? electionMs ?? []);
  const electionTimeoutMs = known.length > 0 ? Math.min(...known) : DEFAULT_THRESHOLDS.electionDefault.value;
  const heartbeatIntervalMs = members.map(({ local, heartbeatMs }) => local?.heartbeatMs ?? heartbeatMs).find(Boolean);
  const settings = definedOf({ electionTimeoutMs, heartbeatIntervalMs });
  const timeouts = plannedTimeouts(0, stallMs, settings);
  return timeouts.electionMs > plannedTimeouts(0, 0, settings).electionMs ? { stallMs, ...timeouts } : undefined;
}

/** A log gives the exact duration, and a histogram gives an upper bound. */
function longestSyncMs(member: ObservedMember): number {
  const [minMs = 0, maxMs = 0] =
    longestMs(...member.answered.map(({ syncs }) => syncs && latencyFromBuckets(syncs))) ?? [];
  return Math.max(longestEvent(loggedSyncs(member))?.ms ?? 0, Number.isFinite(maxMs) ? maxMs : minMs);
}

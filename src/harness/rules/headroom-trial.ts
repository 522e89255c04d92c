/** Decides whether a trial of the headroom search met the SLO. A trial is judged like any run, and only a pass counts. */
import { membersSharingDisk } from '../results/run/describe.ts';
import type { Reason, Run, Verdict } from '../results/run/index.ts';
import { isClearFailure, type Miss as SearchMiss, type Outcome, searchResult } from './knee-search.ts';
import { DISK_METRICS } from './run/disks.ts';
import { DISK_MODEL_METRIC, isMiss } from './run/reasons.ts';

export interface Miss extends SearchMiss {
  readonly reason: Reason;
}

const UNMEASURED = ['total.scheduled', 'server.unseenMembers'];

/** Returns why the trial did not meet the SLO, or undefined if it passed. */
export function whyMissed(run: Run): Miss | undefined {
  const { reasons, cause, target } = run;
  const { isBaselineShort, isEstimated } = target.diskModelFault ?? {};
  const overload = (isBaselineShort ?? isEstimated) && reasons.find(({ metric }) => metric === DISK_MODEL_METRIC);
  if (overload) return { reason: overload, limit: 'disk', isLowerBound: false };
  // Any other fault of the volume itself does not depend on the rate, and the run after the search reports it.
  const unmet = reasons.filter(
    (reason) => reason.verdict !== 'pass' && !reason.isWarning && !reason.metric.startsWith('target.'),
  );
  const reason = unmet.find(isMiss) ?? unmet[0];
  if (reason === undefined) return undefined;
  if (!isMiss(reason)) {
    return { reason, limit: 'inconclusive', isLowerBound: true, isUnmeasured: UNMEASURED.includes(reason.metric) };
  }
  const limit = cause?.cause === 'disk-neighbour' ? 'disk' : (cause?.cause ?? 'unknown');
  if (reason.doubt === 'generator' || limit === 'generator') return { reason, limit: 'generator', isLowerBound: true };
  // In production, a member shares neither its CPUs with the load generator nor its disk with other members.
  const isShortOfCpu = limit === 'cpu' && run.target.kind !== 'endpoints';
  const isOnSharedDisk = limit === 'disk' && membersSharingDisk(run) !== undefined;
  if (reason.doubt !== undefined || isShortOfCpu || isOnSharedDisk)
    return { reason, limit: 'machine', isLowerBound: true };
  return { reason, limit, isLowerBound: false };
}

/** Assumed: a queue does not grow from within all limits to a stall with this little more load. */
const SIMILAR_LOAD_RATIO = 1.12;

/**
 * Returns the miss that the run after the search cannot overrule: a limit below the normal rate, or a stall at a load that a comparable
 * trial sustained. etcd's histograms do not show what caused that stall, so it is inconclusive.
 */
export function findMissAtNormalRate(
  history: readonly (Outcome & { readonly miss: Miss | undefined })[],
): { verdict: Verdict; factor: number; miss: Miss } | undefined {
  const { factor } = searchResult(history).headroom;
  const failures = history.filter(isClearFailure).sort((a, b) => b.scale - a.scale);
  const overLimit = failures.find(({ scale }) => factor < scale && scale <= 1);
  const stalled = failures.find(
    ({ miss, scale, isFull }) =>
      miss!.reason.metric === DISK_METRICS['stall'] &&
      history.some((other) => !other.miss && SIMILAR_LOAD_RATIO * other.scale >= scale && (!isFull || other.isFull)),
  );
  const found = overLimit ?? stalled;
  return found && { verdict: overLimit ? 'fail' : 'inconclusive', factor: found.scale, miss: found.miss! };
}

/** Decides whether a trial of the headroom search met the SLO. A trial is judged like any run, and only a pass counts. */
import { membersSharingDisk } from '../results/run/describe.ts';
import type { Reason, Run } from '../results/run/index.ts';
import type { Miss as SearchMiss } from './knee-search.ts';
import { isMiss } from './run/reasons.ts';

export interface Miss extends SearchMiss {
  readonly reason: Reason;
}

const UNMEASURED = ['total.scheduled', 'server.unseenMembers'];

/** Returns why the trial did not meet the SLO, or undefined if it passed. */
export function whyMissed(run: Run): Miss | undefined {
  const { reasons = [], cause } = run;
  // A fault of the volume itself does not depend on the rate, and the run after the search reports it.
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

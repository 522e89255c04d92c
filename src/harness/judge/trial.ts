/** Whether a target held one rate in the search for its highest. A trial is judged as any run is. */
import { sharingMembers } from '../results/run/describe.ts';
import type { Headroom, Reason, Run } from '../results/run/index.ts';
import { isMiss } from './run/reasons.ts';

export interface Miss extends Pick<Headroom, 'limit' | 'isLowerBound'> {
  readonly reason: Reason;
}

/** Undefined if the rate was held. A p99 of the disk that has too few samples to be sure is no miss. */
export function whyMissed(run: Run): Miss | undefined {
  const { reasons = [], profile, cause } = run;
  const isUnmeasured = ({ metric, verdict }: Reason): boolean =>
    verdict !== 'pass' && (profile.thresholds ?? []).some((one) => one.metric === metric);
  const reason = reasons.find((one) => isMiss(one) || isUnmeasured(one));
  if (reason === undefined) return undefined;
  const limit = cause?.cause === 'disk-neighbour' ? 'disk' : (cause?.cause ?? 'unknown');
  if (reason.doubt === 'generator' || limit === 'generator') return { reason, limit: 'generator', isLowerBound: true };
  // In production, a member has neither the load generator on its CPUs nor other members on its disk.
  const isShortOfCpu = limit === 'cpu' && run.target.kind !== 'endpoints';
  const isOnSharedDisk = limit === 'disk' && sharingMembers(run) !== undefined;
  if (reason.doubt !== undefined || isShortOfCpu || isOnSharedDisk)
    return { reason, limit: 'machine', isLowerBound: true };
  return { reason, limit, isLowerBound: false };
}

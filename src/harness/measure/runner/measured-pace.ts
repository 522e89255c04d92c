/** Derives rollout and job timing from the results of a run. */
import { formatSeconds } from '../../base/format/figures.ts';
import type { Facts, Run, Warning } from '../../results/run/index.ts';
import { sum } from '../../base/stats/index.ts';
import { measuredMs, type Pace, computePace, type Profile } from '../../workload/index.ts';

/**
 * Computes the timing from the mean write latency of the run of `profile`. That latency is unknown after errors or a
 * partial run.
 */
export function measuredPace(
  profile: Profile,
  { operations, total, partial }: Pick<Run, 'operations' | 'total' | 'partial'>,
  { peerRtt }: Facts,
): Pace {
  const writes = Object.entries(operations).flatMap(([name, stats]) =>
    /^(create|update|delete) /.test(name) ? stats : [],
  );
  const completed = sum(writes, (stats) => stats.completed);
  if (partial || total.errors + total.skipped > 0 || completed === 0) return computePace(profile);
  const meanMs = sum(writes, (stats) => stats.completed * (stats.serviceMs.mean ?? 0)) / completed;
  // Members on one host respond faster than the specified peer RTT would allow.
  return computePace(profile, Math.max(meanMs, peerRtt?.meanMs ?? 0));
}

/** Returns a warning if the run was so short that it may have missed every job start and finish. */
export function warnIfTooShortForJobs(profile: Profile): Warning[] {
  const jobs = profile.sources.find((source) => source.model === 'jobs');
  if (jobs === undefined || jobs.arrivals.rate * measuredMs(profile) >= 999) return [];
  const everyS = Math.ceil(1 / jobs.arrivals.rate);
  const text = `${profile.name} starts one job every ${formatSeconds(everyS)}, which is longer than this run. Use --duration ${everyS}s or more.`;
  return [{ code: 'fewer-jobs', text }];
}

/** What a run shows about the rollout or the jobs of its profile. */
import { formatSeconds, type Facts, type Run, type Warning } from '../results/run/index.ts';
import { sum } from '../results/stats/index.ts';
import { measuredMs, type Pace, paceOf, type Profile } from '../workload/index.ts';

/** `profile` is the one that ran. After errors, or a part of the load, the time of a write is not known. */
export function measuredPace(
  profile: Profile,
  { operations, total, partial }: Pick<Run, 'operations' | 'total' | 'partial'>,
  { peerRtt }: Facts,
): Pace {
  const writes = Object.entries(operations).flatMap(([name, stats]) =>
    /^(create|update|delete) /.test(name) ? stats : [],
  );
  const completed = sum(writes, (stats) => stats.completed);
  if (partial || total.errors + total.skipped > 0 || completed === 0) return paceOf(profile);
  const meanMs = sum(writes, (stats) => stats.completed * (stats.serviceMs.mean ?? 0)) / completed;
  // Members on one machine answer sooner than the stated round trip allows.
  return paceOf(profile, Math.max(meanMs, peerRtt?.meanMs ?? 0));
}

/** A warning if the load was so short that it can have missed every start and end of a job. */
export function withoutJobs(profile: Profile): Warning[] {
  const jobs = profile.sources.find((source) => source.model === 'jobs');
  if (jobs === undefined || jobs.arrivals.rate * measuredMs(profile) >= 999) return [];
  const everyS = Math.ceil(1 / jobs.arrivals.rate);
  const text = `${profile.name} starts one job every ${formatSeconds(everyS)}, which is longer than this run. Use --duration ${everyS}s or more.`;
  return [{ code: 'fewer-jobs', text }];
}

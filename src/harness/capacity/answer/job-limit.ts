/** How many jobs fit, by the rules of the rows. */
import type { Answer } from '../../results/plan-answer.ts';
import { firstTrue, roundNumbers } from '../../stats/index.ts';
import type { Axes } from '../limits/reach.ts';
import type { Finding, Meter } from './meter.ts';

/** Assumed: an estimate for a larger multiple of the question's load means little. */
const MAX_JOBS_FACTOR = 10;

/** Hardware to order grows with the load, so it sets no limit. Undefined if no number of jobs is known to fit. */
export function findJobLimit(jobs: number, findings: readonly Finding[], axes: Axes): Answer['jobLimit'] {
  if (findings.some(({ meter }) => meter === undefined)) return undefined;
  const meters = findings.flatMap(({ meter }) => (meter!.basis === 'recommended' ? [] : meter!));
  const axis = axes.jobsAfter(axes.horizon);
  const lacking = (count: number): Meter | undefined =>
    meters.find((meter) => axis(count).some((use) => meter.state(use) !== 'fits'));
  const maxJobs = MAX_JOBS_FACTOR * jobs;
  const counts = [...new Set([...roundNumbers(1, maxJobs), jobs, maxJobs])].sort((a, b) => a - b);
  if (!lacking(maxJobs)) return { jobs: maxJobs, resource: 'quotaBytes', isLowerBound: true };
  const first = firstTrue(0, counts.length - 1, (i) => lacking(counts[i]!) !== undefined);
  if (first === 0) return undefined;
  const meter = lacking(counts[first]!)!;
  const isLowerBound = axis(counts[first]!).some((use) => meter.state(use) === 'unknown');
  return { jobs: counts[first - 1]!, resource: meter.resource, isLowerBound };
}

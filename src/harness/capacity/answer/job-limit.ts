/** How many jobs fit, by the gauges of the rows. */
import { type Gauge, readState } from '../../judge/plan/gauges.ts';
import { LIST_GAUGE } from '../../judge/plan/lists.ts';
import type { Answer } from '../../results/plan-answer.ts';
import { firstTrue, roundNumbers } from '../../stats/index.ts';
import type { Axes } from '../limits/reach.ts';
import { computeParts, type PlanParts } from '../parts.ts';
import { allRows, readRows, type Rows } from './rows.ts';

/** Assumed: an estimate for a larger multiple of the question's load means little. */
const MAX_JOBS_FACTOR = 10;

type JobLimit = NonNullable<Answer['jobLimit']>;

/** Undefined if no number of jobs is known to fit. The limit holds whether it is tried with `--what-if` or with `--set`. */
export function findJobLimit(parts: PlanParts, rows: Rows): Answer['jobLimit'] {
  const own = findOwnLimit(parts, rows);
  const { withJobsSet } = parts.options;
  if (own === undefined || withJobsSet === undefined) return own;
  const otherParts = computeParts(withJobsSet());
  const other = findOwnLimit(otherParts, readRows(otherParts));
  if (other === undefined) return undefined;
  const limit = other.jobs < own.jobs ? other : own;
  // A limit below a number of jobs that fits would contradict the rows.
  const askedJobs = parts.question.jobs!;
  return limit.jobs < askedJobs && askedJobs <= own.jobs ? undefined : limit;
}

function findOwnLimit(parts: PlanParts, rows: Rows): Answer['jobLimit'] {
  const { jobs } = parts.question;
  const { axes } = parts.hardware;
  const all = allRows(rows);
  if (!jobs || all.some(({ gauge }) => gauge === undefined)) return undefined;
  // Hardware to order grows with the load, so it sets no limit.
  const fixed = all.filter((row) => row === rows.quota || row.basis !== 'recommended');
  return searchJobs(
    fixed.map(({ gauge }) => gauge!),
    jobs,
    axes,
  );
}

function searchJobs(gauges: readonly Gauge[], askedJobs: number, axes: Axes): JobLimit | undefined {
  const usesWith = axes.jobsWithoutSteps;
  // Lists have no row while they fit.
  const findLacking = (jobs: number): Gauge | undefined =>
    [...gauges, LIST_GAUGE].find((gauge) => readState([gauge], usesWith(jobs)) !== 'fits');
  const maxJobs = MAX_JOBS_FACTOR * askedJobs;
  if (!findLacking(maxJobs)) return { jobs: maxJobs, resource: 'quotaBytes', isLowerBound: true };
  const counts = [...new Set([...roundNumbers(1, maxJobs), askedJobs, maxJobs])].sort((a, b) => a - b);
  const first = firstTrue(0, counts.length - 1, (i) => findLacking(counts[i]!) !== undefined);
  if (first === 0) return undefined;
  const gauge = findLacking(counts[first]!)!;
  const isLowerBound = usesWith(counts[first]!).some((use) => gauge.state(use) === 'unknown');
  return { jobs: counts[first - 1]!, resource: gauge.resource, isLowerBound };
}

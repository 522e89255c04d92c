/** How many jobs fit, by the gauges of the rows. */
import type { Gauge } from '../../judge/plan/gauges.ts';
import { readState } from '../../judge/plan/gauges.ts';
import { quotaGauge } from '../../judge/plan/quota.ts';
import type { Answer } from '../../results/plan-answer.ts';
import { firstTrue, roundNumbers } from '../../stats/index.ts';
import type { PlanParts } from '../parts.ts';
import { unreadQuota } from './quota-row.ts';
import { allRows, type Rows } from './rows.ts';

/** Assumed: an estimate for a larger multiple of the question's load means little. */
const MAX_JOBS_FACTOR = 10;

/** Hardware to order grows with the load, so it sets no limit. Undefined if no number of jobs is known to fit. */
export function findJobLimit(parts: PlanParts, rows: Rows): Answer['jobLimit'] {
  const { jobs } = parts.question;
  const { axes } = parts.hardware;
  const all = allRows(rows);
  if (!jobs || all.some(({ gauge }) => gauge === undefined)) return undefined;
  const fixed = all.filter((row) => row !== rows.quota && row.basis !== 'recommended');
  const gauges = [limitingQuota(parts, rows), ...fixed.map(({ gauge }) => gauge!)];
  const usesWith = axes.jobsAfter(axes.horizon);
  const findLacking = (count: number): Gauge | undefined =>
    gauges.find((gauge) => readState([gauge], usesWith(count)) !== 'fits');
  const maxJobs = MAX_JOBS_FACTOR * jobs;
  if (!findLacking(maxJobs)) return { jobs: maxJobs, resource: 'quotaBytes', isLowerBound: true };
  const counts = [...new Set([...roundNumbers(1, maxJobs), jobs, maxJobs])].sort((a, b) => a - b);
  const first = firstTrue(0, counts.length - 1, (i) => findLacking(counts[i]!) !== undefined);
  if (first === 0) return undefined;
  const gauge = findLacking(counts[first]!)!;
  const isLowerBound = usesWith(counts[first]!).some((use) => gauge.state(use) === 'unknown');
  return { jobs: counts[first - 1]!, resource: gauge.resource, isLowerBound };
}

function limitingQuota(parts: PlanParts, { quota }: Rows): Gauge {
  const isRaised = quota.needsOnlySetting ?? (quota.basis !== 'current' && !unreadQuota(parts) && quota.alertDay);
  return isRaised ? quotaGauge(parts.hardware.needs.order.sizing.quotaBytes) : quota.gauge!;
}

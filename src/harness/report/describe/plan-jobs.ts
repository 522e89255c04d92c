/** How many concurrent CI jobs the quota supports, with and without earlier pruning. */
import { DEFAULT_THRESHOLDS } from '../../judge/index.ts';
import { plannedSize } from '../../judge/plan/chosen.ts';
import type { Plan } from '../../results/plan.ts';
import { formatBytes, formatCount, formatSeconds, formatPercent } from '../../results/run/index.ts';
import { type Blocks, type Fact, paragraph, section } from '../blocks.ts';
import { joined } from './parts.ts';
import { growthFactor } from './plan-growth.ts';

/** Rounds down to two significant digits, so that the printed number still fits the quota. */
function formatJobCount(jobs: number): string {
  const step = 10 ** Math.max(0, String(jobs).length - 2);
  return formatCount(jobs - (jobs % step));
}

type QuotaJobs = NonNullable<Plan['jobsFit']>['quotas'][number];

/** The job counts for the recommended quota. Undefined if that exceeds etcd's recommended maximum. */
function jobsForRecommendedQuota(plan: Plan): QuotaJobs | undefined {
  return plan.jobsFit?.quotas.find(({ quotaBytes }) => quotaBytes === plannedSize(plan).order.sizing.quotaBytes);
}

/** A plan stores how many jobs can run today and still fit after its growth. Plans up to 1.1.0 counted them without growth. */
function jobsGrowth(plan: Plan): number {
  return plan.jobsFit?.atOnce === undefined ? 1 : growthFactor(plan);
}

/** A summary does not repeat the pruning that is one of its steps. */
export function jobsFact(plan: Plan, isSummary = true): Fact {
  const isRepeated = isSummary && plan.outlook.steps.some(({ id }) => id?.startsWith('prune-'));
  const { pruning, durationS } = plan.jobsFit ?? {};
  const fit = jobsForRecommendedQuota(plan);
  if (fit === undefined) return ['Jobs', undefined];
  const { quotaBytes, jobs, leastJobs, prunedJobs = jobs } = fit;
  const growth = jobsGrowth(plan);
  const atHorizon = (count: number): string => formatJobCount(Math.floor(growth * count));
  const assumption = durationS === undefined ? '' : ` (assuming ${formatSeconds(durationS)} per job)`;
  const sentences = [
    `The ${formatBytes(quotaBytes)} quota supports about ${atHorizon(jobs)} concurrent jobs${assumption}.`,
    growth > 1 && `To leave room for growth, run at most ${formatJobCount(jobs)} today.`,
    leastJobs !== undefined && `In the worst case, the quota supports only ${atHorizon(leastJobs)}.`,
    pruning &&
      !isRepeated &&
      `Deleting finished runs after ${formatSeconds(pruning.prunedS)} instead of ${formatSeconds(pruning.keptS)} raises the estimate to ${atHorizon(prunedJobs)}.`,
  ];
  return ['Jobs', joined(sentences, ' ')];
}

export function jobsSection(plan: Plan): Blocks {
  const { jobsFit, jobs } = plan;
  if (jobsFit === undefined || jobsForRecommendedQuota(plan) === undefined) return undefined;
  const { pruning } = jobsFit;
  const sentences = [
    `At these job counts, the database can reach the alert threshold (${formatPercent(DEFAULT_THRESHOLDS.quotaFullShare.value)} of the quota).`,
    pruning && `Deleting finished runs sooner would free ${formatBytes(pruning.savesBytes)} today.`,
    jobs?.pipeline &&
      'Check that keep-finished matches your setup. The Tekton operator prunes once a day (keep-finished=24h). Plain Tekton and Argo keep finished runs by default, which eventually fills any quota.',
  ];
  return section('Concurrent jobs', paragraph(jobsFact(plan, false)[1] ?? ''), paragraph(joined(sentences, ' ')));
}

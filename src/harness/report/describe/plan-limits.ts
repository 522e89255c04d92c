/** The limits of a plan: what the cluster outgrows, how many CI jobs fit, what is not included, and what is extrapolated. */
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import { recommendedDisk, plannedSize } from '../../judge/plan/chosen.ts';
import { type ValidatedLimit, exceededValidatedLimit } from '../../judge/plan/limits.ts';
import type { Plan } from '../../results/plan.ts';
import {
  pluralize,
  formatBytes,
  formatCount,
  formatMonth,
  formatNumber,
  formatPercent,
  formatSeconds,
} from '../../results/run/index.ts';
import { type Fact, type Blocks, paragraph, section } from '../blocks.ts';
import { lookUpWording, type Wording } from '../../wording/wording.ts';
import { headroomText } from '../../wording/load.ts';
import { roughly, joined } from './parts.ts';
import { growthFactor, hasKnownNodeCount } from './plan-growth.ts';

const EXTRAPOLATION_TEXTS: Wording<ValidatedLimit, string> = {
  nodes: ({ needed }) => `Estimates above ${pluralize(needed, 'node')} are extrapolated.`,
  databaseBytes: ({ needed }) => `Estimates above a database size of ${formatBytes(needed)} are extrapolated.`,
  writesPerS: ({ needed }) => `Estimates above ${formatCount(needed)} writes/s are extrapolated.`,
};

/** Says that the plan is extrapolated. Undefined if the cluster stays within the validated sizes. */
export function extrapolationText(plan: Plan): string | undefined {
  const { nodes, databaseBytes, writesPerS } = plannedSize(plan);
  const today = { nodes, databaseBytes: databaseBytes.value, writesPerS: writesPerS.value };
  const limit = exceededValidatedLimit(today, growthFactor(plan));
  return limit && lookUpWording(EXTRAPOLATION_TEXTS, limit, undefined);
}

/** The action to take about a Kubernetes limit, or a measured throughput. Undefined if the cluster stays within them. */
export function exceededLimitText(plan: Plan): string | undefined {
  const { beyond, horizon } = plan;
  const { headroom } = plannedSize(plan).order;
  if (beyond === undefined && headroom?.isShort)
    return `Test the new volume first: the run sustained ${headroomText(headroom)}, which does not cover this plan.`;
  if (beyond === undefined || beyond.figure === 'databaseBytes') return undefined;
  const { figure, most, day } = beyond;
  const limit = `the ${formatCount(most)} ${figure} that Kubernetes supports`;
  return day === horizon.from
    ? `Split the cluster: it exceeds ${limit}.`
    : `Split the cluster by ${formatMonth(day)}, when it exceeds ${limit}.`;
}

/** Says how to replace assumed object sizes with real ones. Undefined if they matter little. */
export function assumedSizeText(plan: Plan): string | undefined {
  const { assumedSize, restsOnSizes } = plannedSize(plan).order;
  // A plan for pipelines has its own warning about their sizes.
  if (plan.jobs?.pipeline !== undefined || (assumedSize === undefined && !restsOnSizes)) return undefined;
  const assumption = assumedSize
    ? `${formatPercent(assumedSize.share)} of the database is ${assumedSize.kind}, at an assumed ${formatBytes(assumedSize.valueBytes)} each.`
    : 'Object sizes are assumed.';
  return plan.managed
    ? `${assumption} Set --database-size to the value of apiserver_storage_size_bytes.`
    : `${assumption} Set --database-size to the value of apiserver_storage_size_bytes, or plan from a backup with --snapshot FILE.`;
}

function measuredLimitText({ measuredLimit, horizon }: Plan): string | undefined {
  if (measuredLimit === undefined) return undefined;
  const { text, day } = measuredLimit;
  const when =
    day === horizon.from
      ? 'The cluster is already at or over that load.'
      : day && `The cluster reaches that load in ${formatMonth(day)}.`;
  return joined(
    [`The volume carries ${text}, which overrides the estimated IOPS and throughput.`, when ?? undefined],
    ' ',
  );
}

export function testedFact(plan: Plan): Fact {
  const { headroom } = plannedSize(plan).order;
  return ['Tested', headroom ? `The run sustained ${headroomText(headroom)}` : measuredLimitText(plan)];
}

/** What the estimate leaves out, and how to include it. */
export function notIncludedText({ leftOut, jobs, jobsFit, managed, order }: Plan): string | undefined {
  if (leftOut === undefined || order.sizing.isMeasured) return undefined;
  const isPlainCi = jobsFit !== undefined && jobs?.pipeline === undefined && jobsFit.pruning === undefined;
  const remedy = isPlainCi
    ? 'For CI pipelines, add --set system=tekton or argo.'
    : `To measure them, use ${managed ? '--apiserver' : '--snapshot FILE'}.`;
  const texts = {
    operators: 'Operators and their custom resources, which can be most of a database.',
    'all-but-load': 'All objects outside this workload, such as custom resources.',
  };
  return `${texts[leftOut]} ${remedy}`;
}

/** How far the cluster can grow, and what limits it. Only the `load` limit is measured; the others are estimates. */
export function scalingLimitText(plan: Plan): string | undefined {
  const { nodes, pods, limit, nodesInQuota } = plan.carries;
  if (limit === 'load') {
    const { headroom } = plan.order;
    return headroom && `Growth is limited by the measured throughput: the run sustained ${headroomText(headroom)}.`;
  }
  if (!hasKnownNodeCount(plan) || nodes.value === 0 || recommendedDisk(plan)?.verdict !== 'pass') return undefined;
  const { order, quotaBytes } = plannedSize(plan);
  const round = (value: number): string => formatCount(roughly(value));
  const [low, high] = [round(nodes.low), round(nodes.high)];
  const range = low === high ? '' : ` (range: ${low} to ${high} nodes)`;
  const size = `about ${round(nodes.value)} nodes and ${round(pods.value)} pods${range}`;
  const resource = { sizeBytes: 'size', iops: 'IOPS', mibPerS: 'throughput' }[order.volumeLimit?.resource ?? 'iops'];
  const bottleneck = {
    disk: `The limiting factor is the volume’s ${resource}.`,
    database: 'The limiting factor is etcd’s maximum recommended quota.',
    kubernetes: 'The limiting factor is the maximum cluster size that Kubernetes supports.',
  }[limit];
  const isQuotaReachedFirst =
    nodesInQuota !== undefined &&
    Math.max(order.sizing.quotaBytes, quotaBytes.value) < DEFAULT_THRESHOLDS.quotaMax.value;
  return isQuotaReachedFirst
    ? `The ${formatBytes(order.sizing.quotaBytes)} quota supports about ${round(nodesInQuota)} nodes. With a larger quota and enough volume space, the cluster can grow to ${size}. ${bottleneck} These limits are estimated, not measured.`
    : `The cluster can grow to ${size}. ${bottleneck} This limit is estimated, not measured.`;
}

/** Rounds down to two significant digits, so that the printed number still fits the quota. */
function roundJobsDown(jobs: number): number {
  const step = 10 ** Math.max(0, String(Math.floor(jobs)).length - 2);
  return step * Math.floor(jobs / step);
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
  const { pruning, durationS, allowed, atOnce = 0, burstFactor } = plan.jobsFit ?? {};
  const fit = jobsForRecommendedQuota(plan);
  if (fit === undefined) return ['Jobs', undefined];
  const { quotaBytes, jobs, leastJobs, prunedJobs = jobs } = fit;
  const growth = jobsGrowth(plan);
  const atHorizon = (count: number): string => formatCount(roundJobsDown(growth * count));
  const bursts = burstFactor && `${formatNumber(burstFactor)}× bursts`;
  const assumption =
    durationS === undefined ? '' : ` (assuming ${formatSeconds(durationS)} per job${bursts ? ` and ${bursts}` : ''})`;
  const quota = `${formatBytes(quotaBytes)} quota`;
  const { jobs: allowedJobs = jobs, limit = 'quota' } = allowed ?? {};
  const limitName = { quota, memory: 'memory limit', cpu: 'vCPU count', volume: 'volume' }[limit];
  // Rounding must not forbid the jobs that the plan is for.
  const roundAllowed = (factor: number): string =>
    formatCount(Math.max(roundJobsDown(factor * allowedJobs), allowedJobs >= atOnce ? atOnce : 0));
  const sentences = [
    limit === 'volume' && plan.measuredLimit?.isLowerBound === false
      ? `The volume’s measured limit is reached first${assumption}.`
      : `The ${limitName} supports about ${roundAllowed(growth)} concurrent jobs${assumption}.`,
    growth > 1 && `To leave room for growth, run at most ${roundAllowed(1)} today.`,
    limit !== 'quota' && !isSummary && `With larger hardware, the ${quota} supports about ${atHorizon(jobs)}.`,
    leastJobs !== undefined &&
      (!isSummary || leastJobs < allowedJobs) &&
      `In the worst case, the quota supports only ${atHorizon(leastJobs)}.`,
    pruning &&
      !isRepeated &&
      (!isSummary || limit === 'quota') &&
      `Deleting finished runs after ${formatSeconds(pruning.prunedS)} instead of ${formatSeconds(pruning.keptS)} raises the estimate to ${atHorizon(prunedJobs)}.`,
  ];
  return ['Jobs', joined(sentences, ' ')];
}

export function jobsSection(plan: Plan): Blocks {
  const { jobsFit, jobs } = plan;
  if (jobsFit === undefined || jobsForRecommendedQuota(plan) === undefined) return undefined;
  const { pruning } = jobsFit;
  const sentences = [
    `At the job counts that the quota supports, the database can reach the alert threshold (${formatPercent(DEFAULT_THRESHOLDS.quotaFullShare.value)} of the quota).`,
    pruning && `Deleting finished runs sooner would free ${formatBytes(pruning.savesBytes)} today.`,
    jobs?.pipeline &&
      'Check that keep-finished matches your setup. The Tekton operator prunes once a day (keep-finished=24h). Plain Tekton and Argo keep finished runs by default, which eventually fills any quota.',
  ];
  return section('Concurrent jobs', paragraph(jobsFact(plan, false)[1] ?? ''), paragraph(joined(sentences, ' ')));
}

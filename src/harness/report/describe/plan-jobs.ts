/** How the quota and the retention of finished runs change the number of CI jobs that fit. */
import { plannedSize } from '../../judge/plan/chosen.ts';
import type { Plan } from '../../results/plan.ts';
import { formatBytes, formatSeconds } from '../../results/run/index.ts';
import { reachText } from '../../wording/plan-limits.ts';
import { type Blocks, type Fact, paragraph, table } from '../blocks.ts';
import { joined } from './parts.ts';
import { growthFactor, horizonText } from './plan-growth.ts';

const jobsText = (jobs: number): string => reachText({ jobs: Math.floor(jobs), growthFactor: null });

/** Assumed object sizes can be far too low, so a summary warns if their high end would make the quota the first limit. */
export function worstCaseFact(plan: Plan): Fact {
  const { quotaBytes } = plannedSize(plan).order.sizing;
  const { leastJobs = Infinity } = plan.jobsFit?.quotas.find((fit) => fit.quotaBytes === quotaBytes) ?? {};
  const jobs = growthFactor(plan) * leastJobs;
  const isFirst = jobs < (plan.limits?.[0]!.jobs ?? Infinity);
  return ['Jobs', isFirst ? `In the worst case, the quota carries ${jobsText(jobs)}.` : undefined];
}

export function jobsByQuota(plan: Plan): Blocks {
  if (plan.jobsFit === undefined) return undefined;
  const { quotas, pruning, atOnce } = plan.jobsFit;
  // Plans up to 1.1.0 counted the jobs without growth.
  const hasGrowth = atOnce !== undefined && growthFactor(plan) > 1;
  const notes = [
    pruning &&
      `Deleting finished runs after ${formatSeconds(pruning.prunedS)} instead of ${formatSeconds(pruning.keptS)} would free ${formatBytes(pruning.savesBytes)} today.`,
    plan.jobs?.pipeline &&
      'Check that keep-finished matches your setup. The Tekton operator prunes once a day (keep-finished=24h). Plain Tekton and Argo keep finished runs by default, which eventually fills any quota.',
  ];
  return [
    table({
      title: hasGrowth
        ? `Concurrent jobs today that fit each quota ${horizonText(plan)}`
        : 'Concurrent jobs that fit each quota',
      columns: [
        'Quota',
        'Estimate',
        ...(quotas[0]!.leastJobs === undefined ? [] : ['Worst case']),
        ...(pruning ? [`Deleted after ${formatSeconds(pruning.prunedS)}`] : []),
      ],
      rows: quotas.map(({ quotaBytes, jobs, leastJobs = [], prunedJobs = [] }) => [
        formatBytes(quotaBytes),
        ...[jobs, leastJobs, prunedJobs].flat().map(jobsText),
      ]),
    }),
    paragraph(joined(notes, ' ')),
  ];
}

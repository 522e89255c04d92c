/** How the quota and the retention of finished runs change the number of CI jobs that fit. */
import { plannedSize } from '../../../judge/plan/chosen.ts';
import { exceededValidatedLimit } from '../../../judge/plan/limits.ts';
import type { Plan } from '../../../results/plan.ts';
import { formatBytes, formatSeconds } from '../../../results/run/index.ts';
import { reachText } from '../../../wording/plan-limits.ts';
import { type Blocks, type Fact, line, paragraph, table } from '../../blocks.ts';
import { joined } from '../parts.ts';
import { growthFactor, horizonText } from './growth.ts';

const jobsText = (jobs: number): string => reachText({ jobs: Math.floor(jobs), growthFactor: null });

/** The concurrency to allow today. A measured limit has its own row, and a real database needs its steps first. */
export function jobsFact(plan: Plan): Fact {
  const { order, writesPerS, databaseBytes } = plannedSize(plan);
  const { quotas, allowed, durationS, atOnce } = plan.jobsFit ?? {};
  const fit = quotas?.findLast(({ quotaBytes }) => quotaBytes <= order.sizing.quotaBytes);
  const jobs = (allowed ?? fit)?.jobs;
  if (
    !jobs ||
    !atOnce ||
    !durationS ||
    allowed?.isUnverified ||
    plan.measuredLimit ||
    (plan.outlook.steps.length > 0 && order.sizing.isMeasured)
  )
    return ['Jobs', undefined];
  const today = { nodes: 0, writesPerS: writesPerS.value, databaseBytes: databaseBytes.value };
  const mark = exceededValidatedLimit(today, (growthFactor(plan) * jobs) / atOnce) ? ' (extrapolated)' : '';
  const { leastJobs = Infinity } = fit ?? {};
  const inCurrentQuota = quotas?.findLast(({ quotaBytes }) => quotaBytes <= (plan.current?.quotaBytes.value ?? 0));
  const needsQuota = fit && fit !== inCurrentQuota && jobs > (inCurrentQuota?.jobs ?? 0);
  const condition = needsQuota ? ` a quota of ${formatBytes(fit.quotaBytes)}` : '';
  const sentences = [
    `Up to ${jobsText(jobs)} of ${formatSeconds(durationS)} fit${condition}${growthFactor(plan) > 1 ? ' today, plus growth' : ''}${mark}.`,
    leastJobs < jobs && `In the worst case, the quota supports ${jobsText(leastJobs)}.`,
  ];
  return ['Jobs', joined(sentences, ' ')];
}

const PIPELINE_PARAMETERS = {
  'job-duration': 'DURATION',
  tasks: 'N',
  'keep-finished': 'DURATION',
  'run-size': 'SIZE',
  'task-size': 'SIZE',
  'pod-size': 'SIZE',
};

/** Names every pipeline parameter that is still assumed, so that one more plan settles the question. */
export function pipelineSteps({ jobs, cluster, outlook, command }: Plan): Blocks {
  const open = Object.entries(PIPELINE_PARAMETERS).filter(([name]) => cluster?.parameters?.[name] === undefined);
  if (!jobs?.pipeline || !command || outlook.state !== 'uncertain' || open.length === 0) return undefined;
  return [
    line('Next: plan again with the values of your pipelines'),
    line(`  ${command} ${open.map((pair) => `--set ${pair.join('=')}`).join(' ')}`),
  ];
}

export function jobsByQuota(plan: Plan): Blocks {
  if (plan.jobsFit === undefined) return undefined;
  const { quotas, pruning, atOnce, durationS } = plan.jobsFit;
  // Plans up to 1.1.0 counted the jobs without growth.
  const hasGrowth = atOnce !== undefined && growthFactor(plan) > 1;
  const notes = [
    durationS !== undefined && `Each job lasts ${formatSeconds(durationS)}.`,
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

/** How many CI jobs at a time fit the quota, and what pruning wins. */
import { type Plan, plannedSize } from '../../capacity/index.ts';
import { DEFAULT_THRESHOLDS } from '../../judge/index.ts';
import { formatBytes, formatCount, formatSeconds, formatShare } from '../../results/run/index.ts';
import { type Blocks, type Fact, paragraph, section, table } from '../blocks.ts';
import { joined, roughly } from './parts.ts';

const jobsText = (jobs: number): string => formatCount(roughly(jobs));

/** For the quota of the plan, as far as etcd recommends that. */
export function jobsFact(plan: Plan): Fact {
  const { quotas = [], pruning } = plan.jobsFit ?? {};
  const fit = quotas.findLast(({ quotaBytes }) => quotaBytes <= plannedSize(plan).quotaBytes.value);
  if (fit === undefined) return ['Jobs', undefined];
  const { quotaBytes, jobs, leastJobs, prunedJobs = jobs } = fit;
  const least = leastJobs === undefined ? '' : ` (at worst ${jobsText(leastJobs)})`;
  const pruned =
    pruning &&
    `${jobsText(prunedJobs)} if finished runs stay ${formatSeconds(pruning.prunedS)} instead of ${formatSeconds(pruning.keptS)}`;
  return [
    'Jobs',
    joined([`about ${jobsText(jobs)}${least} at a time fit a quota of ${formatBytes(quotaBytes)}`, pruned], '; '),
  ];
}

export function jobsInFull({ jobsFit, jobs }: Plan): Blocks {
  if (jobsFit === undefined) return undefined;
  const { quotas, pruning } = jobsFit;
  const sentences = [
    `With that many, the database reaches the alert at ${formatShare(DEFAULT_THRESHOLDS.quotaFullShare.value)} of the quota.`,
    pruning &&
      `Deleting finished runs after ${formatSeconds(pruning.prunedS)} instead of ${formatSeconds(pruning.keptS)} saves ${formatBytes(pruning.savesBytes)} today.`,
    jobs?.pipeline &&
      'Unless it is set up to, neither Tekton nor Argo deletes a finished run, and the runs then fill any quota.',
  ];
  return section(
    'How many jobs fit',
    table({
      columns: [
        'Quota',
        'Jobs at a time',
        ...(quotas[0]!.leastJobs === undefined ? [] : ['At worst']),
        ...(pruning ? [`Pruned after ${formatSeconds(pruning.prunedS)}`] : []),
      ],
      rows: quotas.map((fit) => [
        formatBytes(fit.quotaBytes),
        ...[fit.jobs, fit.leastJobs ?? [], fit.prunedJobs ?? []].flat().map(jobsText),
      ]),
    }),
    paragraph(joined(sentences, ' ')),
  );
}

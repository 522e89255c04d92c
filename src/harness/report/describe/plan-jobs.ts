/** How many CI jobs at a time fit the quota, and what pruning wins. */
import { DEFAULT_THRESHOLDS } from '../../judge/index.ts';
import type { Plan } from '../../results/plan.ts';
import { formatBytes, formatCount, formatSeconds, formatShare } from '../../results/run/index.ts';
import { type Blocks, type Fact, paragraph, section, table } from '../blocks.ts';
import { joined } from './parts.ts';
import { quotaToSet } from './plan-settings.ts';

/** Rounded down to two digits, so that the number still fits. */
function jobsText(jobs: number): string {
  const step = 10 ** Math.max(0, String(jobs).length - 2);
  return formatCount(jobs - (jobs % step));
}

/** For the quota of the plan, as far as etcd recommends that. */
export function jobsFact(plan: Plan): Fact {
  const { quotas = [], pruning, durationS } = plan.jobsFit ?? {};
  const fit = quotas.findLast(({ quotaBytes }) => quotaBytes <= quotaToSet(plan));
  if (fit === undefined) return ['Jobs', undefined];
  const { quotaBytes, jobs, leastJobs, prunedJobs = jobs } = fit;
  const least = leastJobs === undefined ? '' : ` (at worst ${jobsText(leastJobs)})`;
  const pruned =
    pruning &&
    `${jobsText(prunedJobs)} if finished runs stay ${formatSeconds(pruning.prunedS)} instead of ${formatSeconds(pruning.keptS)}`;
  return [
    'Jobs',
    joined(
      [
        `about ${jobsText(jobs)}${least}${durationS ? ` of ${formatSeconds(durationS)}` : ''} at a time fit a quota of ${formatBytes(quotaBytes)}`,
        pruned,
      ],
      '; ',
    ),
  ];
}

export function jobsInFull({ jobsFit, jobs, horizon, growthPerMonth }: Plan): Blocks {
  if (jobsFit === undefined) return undefined;
  const { quotas, pruning, atOnce } = jobsFit;
  // Plans up to 1.1.0 have no `atOnce`, and counted the jobs without growth.
  const grows = atOnce !== undefined && horizon.months * growthPerMonth > 0;
  const sentences = [
    `With that many${grows ? ' today' : ''}, the database can reach the alert at ${formatShare(DEFAULT_THRESHOLDS.quotaFullShare.value)} of the quota${grows ? ` by ${horizon.until.slice(0, 7)}, because the jobs grow with the cluster` : ''}.`,
    pruning &&
      `Deleting finished runs after ${formatSeconds(pruning.prunedS)} instead of ${formatSeconds(pruning.keptS)} saves ${formatBytes(pruning.savesBytes)} today.`,
    jobs?.pipeline &&
      'Check keep-finished: Tekton’s operator prunes once a day, which is 24h. Plain Tekton and Argo delete no run unless they are set up to, and the runs then fill any quota.',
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

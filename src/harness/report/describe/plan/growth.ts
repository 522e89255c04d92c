/** The size of the planned cluster and its database, today and at the horizon. */
import { plannedSize } from '../../../judge/plan/chosen.ts';
import type { Plan } from '../../../results/plan.ts';
import { pluralize, formatBytes, formatCount, formatMonth, formatSeconds } from '../../../results/run/index.ts';
import { growthText } from '../../../wording/sizing.ts';
import { type Blocks, chart, type Fact, type Figure, paragraph } from '../../blocks.ts';
import { monthsChart } from '../../charts/growth.ts';
import { AND, joined, roughly } from '../parts.ts';
import { forecastText } from './outlook.ts';

/** Whether the node count is real. A profile's default node count is only a placeholder. */
export function hasKnownNodeCount(plan: Plan): boolean {
  const isWorkloadOnly = plan.leftOut === 'all-but-load' || (plan.profile !== undefined && plan.leftOut === undefined);
  return (
    plan.nodes > 0 && (!isWorkloadOnly || plan.cluster?.nodes !== undefined || plannedSize(plan).nodes !== plan.nodes)
  );
}

/** How many times larger the cluster is at the horizon. */
export function growthFactor({ growthPerMonth, horizon }: Plan): number {
  return (1 + growthPerMonth) ** horizon.months;
}

/** `through Dec 2028`, or `at this size` for a plan without growth. */
export function horizonText(plan: Plan): string {
  return growthFactor(plan) > 1 ? `through ${formatMonth(plan.horizon.until)}` : 'at this size';
}

/** The cluster's name, and any other labels. Empty without --label. */
export function nameText({ labels = {} }: Plan): string {
  const { cluster, ...others } = labels;
  return joined([cluster, ...Object.entries(others).map((pair) => pair.join('='))], ', ');
}

interface Count {
  readonly noun: string;
  readonly today: number;
  /** Differs from `today` only with --what-if. */
  readonly planned: number;
  /** At the horizon. */
  readonly later: number;
}

/** The node, pod and job counts to show for this cluster. */
function clusterCounts(plan: Plan): Count[] {
  const { nodes, pods } = plannedSize(plan);
  const jobs = plan.jobs?.atOnce ?? plan.jobsFit?.atOnce;
  const hasPods = plan.cluster?.pods !== undefined || (nodes === plan.nodes && pods !== plan.pods);
  const counts = [
    hasKnownNodeCount(plan) && { noun: 'node', today: plan.nodes, planned: nodes },
    hasPods && { noun: 'pod', today: Math.round(plan.pods), planned: Math.round(pods) },
    jobs !== undefined && {
      noun: 'concurrent job',
      today: jobs,
      planned: (plan.target && plan.jobsFit?.atOnce) ?? jobs,
    },
  ];
  const factor = growthFactor(plan);
  // A projection is rounded, but never to less than it started from.
  const grow = (count: number): number => (factor > 1 ? Math.max(count, Math.round(roughly(factor * count))) : count);
  return counts.flatMap((count) => (count ? { ...count, later: grow(count.planned) } : []));
}

function countsText(counts: readonly Count[], when: 'today' | 'planned' | 'later'): string {
  return AND.format(counts.map((count) => pluralize(count[when], count.noun)));
}

/** `prod-eu: 400 nodes growing to 640 at 2% per month, 3 members` */
export function clusterLine(plan: Plan): string {
  const counts = clusterCounts(plan);
  const resized = counts.filter(({ today, planned }) => today !== planned);
  const later = counts.length === 1 && `to ${formatCount(counts[0]!.later)}`;
  const size = joined(
    [
      countsText(counts, 'planned') || (plan.profile === undefined && (nameText(plan) ? 'workload' : 'Workload')),
      resized.length > 0 && `(${countsText(resized, 'today')} today)`,
      growthFactor(plan) > 1 ? joined(['growing', later, `at ${growthText(plan)}`], ' ') : 'without growth',
    ],
    ' ',
  );
  const parameters = Object.entries(plan.cluster?.parameters ?? {}).filter(([name]) => name !== 'jobs');
  const { durationS } = plan.jobsFit ?? {};
  const parts = [
    plan.workloads === undefined && plan.cluster?.parameters?.['jobs'] === undefined && plan.profile,
    size,
    durationS !== undefined &&
      !parameters.some(([name]) => name === 'job-duration') &&
      `${formatSeconds(durationS)} per job`,
    ...parameters.map((pair) => pair.join('=')),
    plan.managed === undefined && pluralize(plan.members, 'member'),
  ];
  return joined([nameText(plan), joined(parts, ', ')], ': ');
}

/** The size at the horizon, as a range if it is unknown how much the steps free. */
function sizeAfterSteps(plan: Plan): string {
  const { low, value } = plannedSize(plan).order.databaseBytes;
  const isOpen = plan.outlook.steps.some(({ isUpperBound }) => isUpperBound);
  return isOpen ? `${formatBytes(low)} to ${formatBytes(value)}` : formatBytes(value);
}

export function databaseFact(plan: Plan): Fact {
  const { databaseBytes, order } = plannedSize(plan);
  const isComplete = order.sizing.isMeasured || plan.leftOut === undefined;
  const scope =
    plan.leftOut === 'all-but-load'
      ? 'this workload’s objects only'
      : `${plan.jobs?.pipeline ? 'other operators' : 'custom resources'} not included`;
  const [laterBytes, until] = [plan.byMonth.at(-1)!.bytes, formatMonth(plan.horizon.until)];
  const isFilling = order.sizing.isMeasured
    ? plan.databaseBytes.value > (plan.file?.fileBytes ?? Infinity)
    : plan.outlook.state === 'full';
  // Without compaction, the estimate applies only once the recommended retention is set.
  const uncompactedFile = plan.outlook.steps.some(({ id }) => id === 'auto-compact') && plan.file;
  const sizes = [
    uncompactedFile
      ? `${formatBytes(uncompactedFile.fileBytes)} now`
      : `${formatBytes(plan.databaseBytes.value)} ${isFilling ? 'at this load' : 'now'}`,
    plan.target && `${formatBytes(databaseBytes.value)} at the planned size`,
    uncompactedFile || plan.outlook.byMonth
      ? joined([sizeAfterSteps(plan), growthFactor(plan) > 1 && `by ${until}`, 'after the steps'], ' ')
      : laterBytes > databaseBytes.value && `${formatBytes(laterBytes)} by ${until}`,
  ];
  return ['Database', joined([joined(sizes, ', '), !isComplete && `(${scope})`], ' ')];
}

/** Key figures for the database and cluster size, today and at the horizon. */
export function sizeFigures(plan: Plan): Figure[] {
  const counts = clusterCounts(plan);
  const today = {
    label: 'Database today',
    value: formatBytes(plan.databaseBytes.value),
    note: countsText(counts, 'today'),
  };
  if (growthFactor(plan) === 1 && plan.target === undefined) return [today];
  const later = {
    label: growthFactor(plan) > 1 ? `By ${formatMonth(plan.horizon.until)}` : 'As planned',
    value: sizeAfterSteps(plan),
    note: joined([plan.outlook.byMonth && 'after the steps', countsText(counts, 'later')], ', '),
  };
  return [today, later];
}

export function databaseGrowth(plan: Plan): Blocks {
  const { lowBytes, bytes, highBytes } = plan.byMonth.at(-1)!;
  const [low, high] = [formatBytes(lowBytes), formatBytes(highBytes)];
  const estimate =
    low !== high &&
    `The estimate for ${formatMonth(plan.horizon.until)} is ${formatBytes(bytes)}${plan.outlook.byMonth ? ' without the steps' : ''}, with a range of ${low} to ${high}.`;
  return [
    paragraph(joined([forecastText(plan), estimate], ' ')),
    plan.horizon.months > 0 && chart('months-chart', () => monthsChart(plan)),
  ];
}

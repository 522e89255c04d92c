/** The size of the planned cluster and its database, today and at the horizon. */
import { plannedSize } from '../../../judge/plan/chosen.ts';
import { isLargePart } from '../../../judge/plan/quota.ts';
import { wholeCount } from '../../../judge/plan/limits.ts';
import type { Plan } from '../../../results/plan.ts';
import { pluralize, formatBytes, formatCount, formatMonth, formatPercent } from '../../../format/figures.ts';
import { growthText } from '../../../wording/sizing.ts';
import { type Blocks, chart, paragraph } from '../../blocks.ts';
import { monthsChart } from '../../charts/growth.ts';
import { joined } from '../phrases.ts';
import { listText } from '../../../wording/wording.ts';
import { findRow } from './coverage.ts';
import { forecastText } from './outlook.ts';

/** Whether the node count is real. A profile's default node count is only a placeholder. */
export function hasKnownNodeCount(plan: Plan): boolean {
  if (plan.answer) return plan.answer.question.nodes !== undefined;
  const isWorkloadOnly = plan.leftOut === 'all-but-load' || (plan.profile !== undefined && plan.leftOut === undefined);
  return (
    plan.nodes > 0 && (!isWorkloadOnly || plan.cluster?.nodes !== undefined || plannedSize(plan).nodes !== plan.nodes)
  );
}

/** How many times larger the cluster is at the horizon. */
export function growthFactor({ growthPerMonth, horizon }: Plan): number {
  return (1 + growthPerMonth) ** horizon.months;
}

/** Deadlines are months, and a reader would take the plan's own month for a later one. */
export function isDueNow({ horizon }: Plan, day: string): boolean {
  return formatMonth(day) === formatMonth(horizon.from);
}

/** `through Dec 2028`, or `if nothing grows`. */
export function horizonText(plan: Plan): string {
  return growthFactor(plan) > 1 ? `through ${formatMonth(plan.horizon.until)}` : 'if nothing grows';
}

/** The heading of a column of needs at the horizon. */
export function horizonTitle(plan: Plan): string {
  return growthFactor(plan) > 1 ? `Needed by ${formatMonth(plan.horizon.until)}` : 'Needed';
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
  const jobs = plan.jobs?.atOnce ?? plan.answer?.question.jobs;
  const hasPods = plan.cluster?.pods !== undefined || (nodes === plan.nodes && pods !== plan.pods);
  const counts = [
    hasKnownNodeCount(plan) && { noun: 'node', today: plan.nodes, planned: nodes },
    hasPods && { noun: 'pod', today: Math.round(plan.pods), planned: Math.round(pods) },
    jobs !== undefined && {
      noun: 'job',
      today: jobs,
      planned: plan.answer?.question.jobs ?? jobs,
    },
  ];
  const factor = growthFactor(plan);
  return counts.flatMap((count) => (count ? { ...count, later: wholeCount(factor * count.planned) } : []));
}

function countsText(counts: readonly Count[], when: 'today' | 'planned' | 'later'): string {
  return listText(counts.map((count) => pluralize(count[when], count.noun)));
}

/** `2% growth per month (to 640 nodes)` */
export function growthToText(plan: Plan): string {
  const grown = clusterCounts(plan).find(({ planned, later }) => later !== planned);
  const size = grown && `(to ${pluralize(grown.later, grown.noun)})`;
  return joined([`${formatPercent(plan.growthPerMonth)} growth per month`, size], ' ');
}

/** `(80 nodes today)`. Undefined unless --what-if changes a count. */
export function presentSizeText(plan: Plan): string | undefined {
  const resized = clusterCounts(plan).filter(({ today, planned }) => today !== planned);
  return resized.length > 0 ? `(${countsText(resized, 'today')} today)` : undefined;
}

/** `prod-eu: 400 nodes growing to 640 at 2% per month, 3 members` */
export function clusterLine(plan: Plan): string {
  const counts = clusterCounts(plan);
  const later =
    counts.some((count) => count.later !== count.planned) &&
    `to ${listText(counts.map((count) => formatCount(count.later)))}`;
  const size = joined(
    [
      countsText(counts, 'planned') || (plan.profile === undefined && (nameText(plan) ? 'workload' : 'Workload')),
      presentSizeText(plan),
      growthFactor(plan) > 1 ? joined(['growing', later, `at ${growthText(plan)}`], ' ') : 'without growth',
    ],
    ' ',
  );
  const parameters = Object.entries(plan.cluster?.parameters ?? {}).filter(([name]) => name !== 'jobs');
  const parts = [
    plan.workloads === undefined && plan.cluster?.parameters?.['jobs'] === undefined && plan.profile,
    size,
    ...parameters.map((pair) => pair.join('=')),
    plan.managed === undefined && pluralize(plan.members, 'member'),
  ];
  return joined([nameText(plan), joined(parts, ', ')], ': ');
}

/** The size at the horizon, as a range if it is unknown how much the steps free. */
function sizeAfterSteps(plan: Plan): string {
  const { low, value } = plannedSize(plan).order.databaseBytes;
  const isOpen = plan.outlook.steps.some(({ isUpperBound }) => isUpperBound);
  return isOpen ? `between ${formatBytes(low)} and ${formatBytes(value)}` : formatBytes(value);
}

/** How the database grows, as a sentence. */
export function databaseText(plan: Plan, label = 'Database'): string {
  const { databaseBytes, order } = plannedSize(plan);
  // Without compaction, the estimate applies only once the recommended retention is set.
  const uncompactedFile = order.sizing.isMeasured && order.sizing.autoCompaction && plan.file;
  const now = formatBytes(uncompactedFile ? uncompactedFile.fileBytes : plan.databaseBytes.value);
  const [planned, later] = [databaseBytes.value, plan.byMonth.at(-1)!.bytes].map(formatBytes);
  const byHorizon = growthFactor(plan) > 1 ? ` by ${formatMonth(plan.horizon.until)}` : '';
  const isFilling = order.sizing.isMeasured
    ? !uncompactedFile && plan.databaseBytes.value > (plan.file?.fileBytes ?? Infinity)
    : plan.outlook.state === 'full' ||
      plan.databaseBytes.value > (findRow(plan, 'quotaBytes')?.has ?? Infinity) ||
      order.sizing.autoCompaction !== undefined;
  const compacted = order.sizing.autoCompaction && !uncompactedFile ? ' with compaction' : '';
  // The quota's row shows the need without the steps, so the size without them comes first.
  const isGrownFirst = plan.outlook.byMonth !== undefined && !uncompactedFile && later !== planned;
  const afterSteps = isGrownFirst
    ? `${later}${byHorizon}, or ${sizeAfterSteps(plan)} after the steps`
    : `${sizeAfterSteps(plan)}${byHorizon} after the steps`;
  const sizes = [
    `${now} ${isFilling || plan.file?.isProjected ? `at this load${compacted}` : `now${freeText(plan)}`}`,
    plan.target && `${planned} after the change`,
    uncompactedFile || plan.outlook.byMonth ? afterSteps : later !== planned && `${later}${byHorizon}`,
  ];
  return `${label}: ${joined(sizes, ', ')}.`;
}

/** Explains a size that does not grow, because new data reuses the free pages. */
function freeText({ file, order }: Plan): string {
  const hasMany = order.sizing.isMeasured && file !== undefined && isLargePart(file.freeBytes, file.fileBytes);
  return hasMany ? ` (${formatBytes(file.freeBytes)} of it free pages)` : '';
}

export function databaseGrowth(plan: Plan): Blocks {
  const { lowBytes, bytes, highBytes } = plan.byMonth.at(-1)!;
  const [low, high] = [formatBytes(lowBytes), formatBytes(highBytes)];
  const estimate =
    low !== high &&
    `The estimate for ${formatMonth(plan.horizon.until)} is ${formatBytes(bytes)}${plan.outlook.byMonth ? ' without the steps' : ''}, with a range of ${low} to ${high}.`;
  return paragraph(joined([forecastText(plan), estimate], ' '));
}

export function growthChart(plan: Plan): Blocks {
  return plan.horizon.months > 0 && chart('months-chart', () => monthsChart(plan));
}

/** Presents a plan's limits: what runs out first, when, and what to do then. */
import { currentVolume, plannedSize, recommendedDisk } from '../../judge/plan/chosen.ts';
import { KUBERNETES_LIMITS } from '../../judge/plan/limits.ts';
import { SAFETY_FACTOR } from '../../judge/plan/need.ts';
import { isUnknownToday, type Limit, MAX_MONTHS_PAST_HORIZON, type NextStep } from '../../results/plan-limits.ts';
import type { Plan } from '../../results/plan.ts';
import { formatBytes, formatCount, formatNumber, formatSeconds, pluralize } from '../../results/run/index.ts';
import { reachedSize, reachText, RESOURCE_NAMES } from '../../wording/plan-limits.ts';
import { type Blocks, chart, type DataTable, type Item, list, section } from '../blocks.ts';
import { alertText } from '../charts/growth.ts';
import { limitsChart, monthAfter, shareText } from '../charts/limits.ts';
import { AND, joined } from './parts.ts';
import { formatMoney } from './plan-cost.ts';
import { hasKnownNodeCount } from './plan-growth.ts';
import { forecastMonth } from './plan-outlook.ts';
import { formatResource, speedText } from './plan-volume.ts';

/** The new values of a step, such as `4,000 IOPS`. */
function listChanges(plan: Plan, { sizeBytes, iops, mibPerS, cpus, memoryBytes }: NextStep): string[] {
  return [
    sizeBytes && formatBytes(sizeBytes),
    iops && `${formatCount(iops)} IOPS`,
    mibPerS && formatResource(plan, 'mibPerS', mibPerS),
    cpus && `${cpus} vCPUs`,
    memoryBytes && `${formatBytes(memoryBytes)} of memory`,
  ].filter((change) => typeof change === 'string');
}

/** An instruction that starts in lower case. */
export function stepText(plan: Plan, step: NextStep): string {
  const changes = AND.format(listChanges(plan, step));
  const action = {
    'upgrade-volume': `upgrade to ${changes}${step.instance ? `, on ${step.instance} instances` : ''}`,
    'replace-disk': 'use a faster disk',
    measure: 'measure it: etcdmark probe DIRECTORY --find-knee',
    'larger-instance': `move to ${step.instance ?? changes}`,
    'raise-quota': `${changes && `resize the volume to ${changes}, then `}raise the quota to ${formatBytes(step.quotaBytes ?? 0)}`,
    'take-steps': 'take the plan’s steps',
    shrink: 'store less, or split the cluster',
  }[step.id];
  const { addedPricePerMonth: price } = step;
  if (price === null) return action;
  return `${action} (${price === 0 ? 'free' : `+${formatMoney(Math.ceil(price), plan, 0)}/month`})`;
}

function dateText(plan: Plan, limit: Limit): string {
  if (isUnknownToday(limit)) return 'unknown';
  const { day, isLowerBound } = limit;
  const month = forecastMonth(plan, day);
  if (month === 'now') return isLowerBound ? 'unknown' : month;
  if (month !== undefined) return isLowerBound ? `after ${month}` : month;
  return plan.growthPerMonth > 0 ? `after ${monthAfter(plan, plan.horizon.months + MAX_MONTHS_PAST_HORIZON)}` : '–';
}

function carriesText(limit: Limit): string {
  if (reachedSize(limit) === 0 && limit.limitedBy && limit.failsAbove && reachedSize(limit.failsAbove))
    return 'no margin';
  return `${reachText(limit)}${limit.isMeasured ? ' (measured)' : ''}`;
}

function failureText({ failsAbove }: Limit): string {
  if (failsAbove === undefined) return 'unknown';
  return reachedSize(failsAbove) === 0 ? 'any load' : reachText(failsAbove);
}

function capacityText({ disk, quotaBytes, memoryBytes, cpus }: Limit): string {
  return disk ?? (cpus ? `${cpus} vCPUs` : formatBytes(quotaBytes ?? memoryBytes ?? 0));
}

/** What a number of jobs assumes. */
export function jobsBasisText({ jobsFit }: Plan): string {
  const { durationS, burstFactor } = jobsFit ?? {};
  return joined(
    [
      durationS !== undefined && `${formatSeconds(durationS)} jobs`,
      burstFactor !== undefined && `${formatNumber(burstFactor)}× bursts`,
    ],
    ', ',
  );
}

function tableTitle(plan: Plan, limits: readonly Limit[]): string {
  const fixed = limits.filter(({ hardware }) => hardware === 'current');
  // If no candidate qualifies, the row is for the best of them, which the user need not own.
  const candidate = currentVolume(plan) ? undefined : fixed.find(({ disk }) => disk !== undefined);
  const own = fixed.flatMap((limit) => (limit === candidate ? [] : limit.resource)).sort();
  const named = joined([candidate?.disk, own.length > 0 && `your ${AND.format(own)}`], ' and ');
  const subject = named
    ? joined([named, limits.length > 1 && 'the recommended host'], ' on ')
    : 'the recommended hardware';
  const basis = jobsBasisText(plan);
  return `Limits of ${subject}${basis && ` (${basis})`}`;
}

/** A terminal has no room for the steps, which follow the table there. */
export function limitsTable(plan: Plan, { hasSteps = true } = {}): DataTable | undefined {
  const { limits, horizon } = plan;
  if (limits === undefined) return undefined;
  const rows = limits.map((limit) => [
    {
      text: hasSteps ? `${RESOURCE_NAMES[limit.resource]}: ${capacityText(limit)}` : RESOURCE_NAMES[limit.resource],
      ...(hasSteps &&
        (limit.day === null ? isUnknownToday(limit) : limit.day <= horizon.until) && { mark: 'warning' as const }),
    },
    shareText(isUnknownToday(limit) ? undefined : limit.shareByMonth[0]),
    carriesText(limit),
    dateText(plan, limit),
    failureText(limit),
    ...(hasSteps ? [stepText(plan, limit.next)] : []),
  ]);
  return {
    title: tableTitle(plan, limits),
    columns: ['Resource', 'Limit used', 'Carries', 'Runs out', 'etcd fails at', ...(hasSteps ? ['Next step'] : [])],
    words: true,
    highlighted: [0],
    rows,
    note: `A resource runs out when it no longer has its safety margin. “Limit used” is for ${plan.target ? 'the planned size' : 'today’s cluster'}, and includes what an idle etcd needs.${plan.outlook.byMonth ? ' The limits are those without the plan’s steps.' : ''}`,
  };
}

/** The instruction for the first limit. */
export function firstLimitText(plan: Plan): string | undefined {
  const [first] = plan.limits ?? [];
  if (first === undefined) return undefined;
  const subject = {
    disk: first.limitedBy ? `Disk ${first.limitedBy === 'sizeBytes' ? 'space' : 'speed'}` : 'The disk',
    quota: 'The quota',
    memory: 'Memory',
    cpu: 'CPU',
  }[first.resource];
  const [step, month] = [stepText(plan, first.next), forecastMonth(plan, first.day)];
  if (first.isLowerBound) return `${subject} may run out first, so ${step}`;
  if (month === 'now') return `${subject} is already over its limit: ${step}.`;
  return `${subject} runs out first, ${month ? `in ${month}` : `at about ${reachText(first)}`}. Then ${step}.`;
}

function limitNotes(plan: Plan, limits: readonly Limit[]): Item[] {
  const [first] = limits as [Limit];
  const { nodes, order } = plannedSize(plan);
  const { instance } = order.machine ?? {};
  const { iops = Infinity, mibPerS = Infinity } = instance ?? {};
  const disk = currentVolume(plan) ?? recommendedDisk(plan);
  const notes = [
    `The margins keep the database below ${alertText(plan)}, and leave memory for peaks and half of the CPUs spare. Unless its limit was measured, the disk keeps ${SAFETY_FACTOR} times its minimum speed, and can copy the database during maintenance.`,
    first.jobs !== undefined &&
      hasKnownNodeCount(plan) &&
      `The job counts are for ${pluralize(nodes, 'node')}. The dates assume that nodes and jobs both grow.`,
    first.workload !== undefined &&
      `The use and the dates are those of the most demanding workload: ${first.workload} for the first limit.`,
    limits.some((limit) => (limit.nodes ?? 0) > KUBERNETES_LIMITS.nodes) &&
      `Kubernetes itself supports up to ${pluralize(KUBERNETES_LIMITS.nodes, 'node')}.`,
    (iops < (disk?.iops ?? 0) || mibPerS < (disk?.mibPerS ?? 0)) &&
      `${instance!.type} sustains ${speedText(plan, { iops, mibPerS: Math.floor(mibPerS) })}, which covers this plan. Reaching the disk’s own limit can take a larger instance.`,
  ];
  return notes.flatMap((text) => (text ? { text } : []));
}

export function limitsSection(plan: Plan): Blocks {
  const { limits } = plan;
  return (
    limits &&
    section(
      'Limits',
      chart('limits-chart', () => limitsChart(plan, limits)),
      list(limitNotes(plan, limits)),
    )
  );
}

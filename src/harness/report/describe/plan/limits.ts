/** Presents a plan's main table, and the step to take at a limit. */
import { currentVolume, recommendedDisk } from '../../../judge/plan/chosen.ts';
import type { NextStep, Requirement } from '../../../results/plan-limits.ts';
import type { Plan } from '../../../results/plan.ts';
import { formatBytes, formatCount, formatMonth, formatNumber, formatSeconds } from '../../../results/run/index.ts';
import type { DataTable } from '../../blocks.ts';
import { AND, joined } from '../parts.ts';
import { formatMoney } from './cost.ts';
import { growthFactor } from './growth.ts';
import { forecastMonth } from './outlook.ts';
import { formatAvailable, formatResource } from './volume.ts';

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

const ROW_NAMES: Readonly<Record<Requirement['resource'], string>> = {
  quotaBytes: 'Quota',
  sizeBytes: 'Volume',
  iops: 'IOPS',
  mibPerS: 'Throughput',
  writesPerS: 'Writes/s',
  memoryBytes: 'Host memory',
  cpus: 'vCPUs',
};

function amountText(plan: Plan, { resource }: Requirement, value: number, format = formatResource): string {
  if (resource === 'writesPerS' || resource === 'cpus') return formatCount(value);
  return resource === 'iops' || resource === 'mibPerS' ? format(plan, resource, value) : formatBytes(value);
}

/** Undefined for plans up to 1.6.0. */
export function requirementsTable(plan: Plan): DataTable | undefined {
  const { requirements, horizon } = plan;
  if (requirements === undefined) return undefined;
  const isNew = requirements.every(({ basis }) => basis === 'recommended');
  const [grows, runsOut] = [growthFactor(plan) > 1, requirements.some(({ day }) => day !== null)];
  // If no candidate qualifies, the rows are for the best of them, which the user need not own.
  const candidate =
    (currentVolume(plan) ?? recommendedDisk(plan)) ? undefined : plan.limits?.find(({ disk }) => disk)?.disk;
  const until = formatMonth(horizon.until);
  const hasText = (row: Requirement): string =>
    row.has === null
      ? 'unknown'
      : joined(
          [amountText(plan, row, row.has, formatAvailable), !isNew && row.basis !== 'current' && `(${row.basis})`],
          ' ',
        );
  const dayText = (day: string | null): string =>
    plan.target && day === horizon.from ? 'as planned' : (forecastMonth(plan, day) ?? '–');
  return {
    ...(grows && !runsOut && plan.verdict === 'pass' && { title: `Nothing runs out by ${until}` }),
    columns: [
      'Per member',
      isNew ? 'Provision' : candidate ? `With ${candidate}` : 'You have',
      plan.target ? 'Planned need' : 'Needed today',
      ...(grows ? [`By ${until}`] : []),
      ...(runsOut ? ['Runs out'] : []),
    ],
    highlighted: requirements.flatMap(({ day }, i) => (day === null ? [] : i)),
    rows: requirements.map((row) => [
      ROW_NAMES[row.resource],
      hasText(row),
      amountText(plan, row, row.today),
      ...(grows ? [amountText(plan, row, row.atHorizon)] : []),
      ...(runsOut ? [dayText(row.day)] : []),
    ]),
    note: `The needs include safety margins.${plan.outlook.byMonth ? ' The quota is shown without the plan’s steps, and the hardware with them.' : ''}`,
  };
}

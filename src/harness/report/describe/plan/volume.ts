/** The volume in a plan's report: its minimum and recommendation, what to order, and IOPS vs. cost. */
import { GIB } from '../../../../common/base/byte-units.ts';
import { throughputText } from '../../../../common/disk-models/index.ts';
import { recommendedDisk, currentVolume, keptSizing, plannedSize } from '../../../judge/plan/chosen.ts';
import { SAFETY_FACTOR } from '../../../judge/plan/need.ts';
import { SYNC_MS, UNTHROTTLED_MS } from '../../../judge/plan/predicted-latency.ts';
import { DEFAULT_THRESHOLDS } from '../../../judge/thresholds.ts';
import type { AnsweredPlan, DiskOption, Plan } from '../../../results/plan.ts';
import { pluralize, formatBytes, formatCount, formatMonth, formatMs } from '../../../format/figures.ts';
import type { Resources } from '../../../results/run/index.ts';
import { type Blocks, chart, collapsed, type DataTable, type Item, paragraph, table } from '../../blocks.ts';
import { iopsChart } from '../../charts/iops.ts';
import { joined, roughly } from '../phrases.ts';
import { formatMoney } from './cost.ts';
import { coversDisk, findRow, hasAction, isQuotaOptional, isVolumeRow } from './coverage.ts';
import { horizonTitle } from './growth.ts';
import { isEmergency } from './outlook.ts';

/** Formats a size, IOPS or throughput. Throughput uses the unit of the disk's provider. */
export function formatResource(plan: Plan, resource: keyof Resources, value: number | null | undefined): string {
  if (value === null || value === undefined) return '–';
  if (resource === 'mibPerS') return throughputText((recommendedDisk(plan) ?? currentVolume(plan))?.name ?? '', value);
  return resource === 'iops' ? formatCount(value) : formatBytes(value);
}

/** Formats what the hardware has. Unlike a requirement, a measured or sustained throughput is rounded down. */
export function formatAvailable(...[plan, resource, value]: Parameters<typeof formatResource>): string {
  if (resource !== 'mibPerS' || !value) return formatResource(plan, resource, value);
  return throughputText((recommendedDisk(plan) ?? currentVolume(plan))?.name ?? '', value, true);
}

export function speedText(plan: Plan, { iops, mibPerS }: Omit<Resources, 'sizeBytes'>): string {
  return `${formatCount(iops)} IOPS and ${formatResource(plan, 'mibPerS', mibPerS)}`;
}

const ROWS = ['sizeBytes', 'iops', 'mibPerS'] as const;

/** The needs at the horizon. Those that the answer has a row for are that row's. */
function volumeNeed(plan: Plan): Resources {
  const { order, diskSizeBytes } = plannedSize(plan);
  return {
    sizeBytes: findRow(plan, 'sizeBytes')?.atHorizon ?? keptSizing(plan)?.volumeBytes ?? diskSizeBytes,
    iops: findRow(plan, 'iops')?.atHorizon ?? order.iops,
    mibPerS: findRow(plan, 'mibPerS')?.atHorizon ?? order.mibPerS,
  };
}

/** The size that a volume of unknown size must have for a quota above etcd's default. Undefined if a step or an order names it. */
export function uncheckedVolumeBytes(plan: AnsweredPlan): number | undefined {
  const isChosen = plan.answer.rows.some((row) => isVolumeRow(row) && row.basis === 'recommended');
  const isNamed = isChosen || findRow(plan, 'sizeBytes') !== undefined || hasAction(plan, 'raise-quota');
  const isRaised = findRow(plan, 'quotaBytes')!.has! > DEFAULT_THRESHOLDS.quotaDefault.value;
  return isRaised && !isNamed && !plan.managed ? volumeNeed(plan).sizeBytes : undefined;
}

function sizeLabel(plan: Plan): string {
  return isQuotaOptional(plan) && !keptSizing(plan) ? 'Volume for the larger quota' : 'Volume';
}

/** Without a row for the throughput, the plan only has the amount that includes maintenance. */
function throughputLabel(plan: Plan): string {
  const isRowMissing = plan.answer !== undefined && !findRow(plan, 'mibPerS')?.atHorizon;
  return isRowMissing ? 'Throughput for fast maintenance' : 'Throughput';
}

/** The amounts above a need, each with a label that says what it is for. */
function listLargerNeeds(plan: Plan, key: keyof Resources): [label: string, amount: string][] {
  const { order, diskSizeBytes } = plannedSize(plan);
  const need = volumeNeed(plan)[key];
  const worstCase = findRow(plan, key)?.worstCase?.atHorizon ?? need;
  const candidates = [
    ['if the disk cannot burst', worstCase, worstCase > need],
    ['for fast maintenance', order.mibPerS, key === 'mibPerS' && order.mibPerS > worstCase],
    [
      keptSizing(plan) ? 'for the larger quota' : 'for a new volume',
      diskSizeBytes,
      key === 'sizeBytes' && diskSizeBytes > need,
    ],
  ] as const;
  return candidates
    .filter(([, , isLarger]) => isLarger)
    .map(([label, amount]) => [`\u00a0\u00a0${label}`, formatResource(plan, key, amount)]);
}

/** The requirements at the horizon, next to the current volume and the volume to order. */
export function volumeTable(plan: Plan): DataTable {
  const { order } = plannedSize(plan);
  const present = currentVolume(plan);
  const chosen = recommendedDisk(plan);
  const { isSizeKnown = false } = order.present ?? {};
  const isDefault = !isSizeKnown && present?.confidence !== 'measured' && !present?.name.includes(':');
  const isOffered = coversDisk(plan) && (present !== undefined || !isEmergency(plan));
  const provisioned = isOffered && chosen !== present && chosen?.iops !== null ? chosen : undefined;
  const needed = (resources: Resources): string[] => ROWS.map((key) => formatResource(plan, key, resources[key]));
  const columns = [
    [plan.answer ? horizonTitle(plan) : 'Recommended', ...needed(volumeNeed(plan))],
    order.minimum && [
      plan.answer ? 'Minimum (no margin)' : 'Minimum',
      ...needed({ ...order.minimum, sizeBytes: keptSizing(plan)?.minVolumeBytes ?? order.minimum.sizeBytes }),
    ],
    present && [isDefault ? `${present.name} default` : 'Current', ...volumeCells(plan, present, isSizeKnown)],
    provisioned && ['Provision', ...volumeCells(plan, provisioned, true)],
  ].filter((column) => column !== undefined);
  const labels = { sizeBytes: sizeLabel(plan), iops: 'IOPS', mibPerS: throughputLabel(plan) };
  return {
    columns: ['Per member', ...columns.map(([title]) => title!)],
    rows: ROWS.flatMap((key, i) => [
      [labels[key], ...columns.map((cells) => cells[i + 1]!)],
      ...listLargerNeeds(plan, key).map((cells) => [...cells, ...columns.slice(1).map(() => '')]),
    ]),
  };
}

/** A figure that needs burst credits follows its baseline. */
function volumeCells(plan: Plan, disk: DiskOption, isSizeKnown: boolean): string[] {
  const speeds = (['iops', 'mibPerS'] as const).map((key) => {
    const cap = plan.answer?.rows.find(({ resource, basis }) => resource === key && basis === 'instance')?.has;
    if (cap && disk === (currentVolume(plan) ?? recommendedDisk(plan)))
      return `${formatAvailable(plan, key, cap)} (instance)`;
    const [baseline, burst = 0] = [formatAvailable(plan, key, disk[key]), disk.withCredits?.[key]];
    return burst > (disk[key] ?? Infinity) ? `${baseline} (burst ${formatAvailable(plan, key, burst)})` : baseline;
  });
  return [isSizeKnown ? formatBytes(disk.sizeGiB * GIB) : '–', ...speeds];
}

/** How the volume's figures were derived. */
export function volumeReasons(plan: Plan): Item[] {
  const { order, diskSizeBytes } = plannedSize(plan);
  if (order.steps === undefined) return [];
  const present = currentVolume(plan);
  const chosen = recommendedDisk(plan);
  const { savedS, title = 'the volume' } = chosen ?? present ?? {};
  const isLarger =
    coversDisk(plan) && chosen !== undefined && present === undefined && chosen.sizeGiB * GIB > diskSizeBytes;
  const { quotaBytes, walBytes } = keptSizing(plan) ?? order.sizing;
  const size = [
    `The minimum holds a full ${formatBytes(quotaBytes)} quota, a second copy during defragmentation, and ${formatBytes(walBytes)} of WAL.`,
    'The need adds room for a backup of the database, and is rounded up to a multiple of 10 GiB.',
    isLarger && 'The volume to order is larger than that, because its performance scales with its size.',
  ];
  const speed = [
    `Below the minimum, the estimated workload fails the disk checks. The need is at least ${SAFETY_FACTOR} times the minimum. Fast maintenance also takes enough throughput to copy the database.`,
    order.iops > (order.sustained?.iops ?? Infinity) &&
      'The instance’s baseline IOPS can be lower, because the peaks last less than a second.',
  ];
  const burst = [
    savedS === undefined
      ? `No burst allowance is published for ${title}, so the worst case and the modeled latencies assume none.`
      : `The plan assumes that ${title} accumulates ${formatMs(1000 * savedS)} of unused IOPS, as it does in published tests.`,
    (chosen ?? present)?.withCredits &&
      'Burst credits are included, because the average load stays below half of the baseline.',
  ];
  return [
    { title: 'Volume size:', text: joined(size, ' ') },
    { title: 'IOPS and throughput:', text: joined(speed, ' ') },
    ...(coversDisk(plan) ? [{ title: 'Burst allowance:', text: joined(burst, ' ') }] : []),
  ];
}

/** The IOPS step to highlight: that of the chosen volume, or else of the recommendation. */
function markedStep(plan: Plan): { iops: number; name: string } {
  const { steps = [], iops: recommendedIops } = plannedSize(plan).order;
  const iops = steps.find((step) => step.iops >= recommendedIops)?.iops ?? recommendedIops;
  if (recommendedDisk(plan)?.iops !== iops) return { iops, name: 'recommended' };
  return { iops, name: recommendedDisk(plan) === currentVolume(plan) ? 'current' : 'to order' };
}

type Step = NonNullable<Plan['order']['steps']>[number];

function isUnthrottled({ burstSyncMs, compactionCommitMs }: Step): boolean {
  return burstSyncMs <= UNTHROTTLED_MS.sync && compactionCommitMs <= UNTHROTTLED_MS.commit;
}

/** The table ends at the first unthrottled step. Beyond that, latency depends on the disk itself, which the model does not cover. */
function iopsCostTable(plan: Plan): Blocks {
  const { order } = plannedSize(plan);
  if (order.steps === undefined) return undefined;
  const last = order.steps.findIndex(isUnthrottled);
  if (last === 0)
    return paragraph(`Provisioning more than ${formatCount(order.steps[0]!.iops)} IOPS does not reduce fsync latency.`);
  const steps = order.steps.slice(0, last === -1 ? undefined : last + 1);
  const hasPrices = steps.some(({ pricePerMonth }) => pricePerMonth !== null);
  const marked = markedStep(plan);
  const names = new Map([
    [order.minimum?.iops, 'minimum'],
    [marked.iops, marked.name],
  ]);
  return table({
    columns: [
      'IOPS',
      ...(hasPrices ? ['Monthly storage cost'] : []),
      'WAL fsync p99 (burst)',
      'Max commit (compaction)',
    ],
    rows: steps.map((step) => [
      names.has(step.iops) ? `${formatCount(step.iops)} (${names.get(step.iops)!})` : formatCount(step.iops),
      ...(hasPrices ? [formatMoney(step.pricePerMonth, plan)] : []),
      step.burstSyncMs <= UNTHROTTLED_MS.sync ? 'not throttled' : formatMs(roughly(step.burstSyncMs)),
      step.compactionCommitMs <= UNTHROTTLED_MS.commit ? 'not throttled' : formatMs(roughly(step.compactionCommitMs)),
    ]),
  });
}

export function iopsCostDetails(plan: Plan): Blocks {
  const { order } = plannedSize(plan);
  const { byIops, steps, minimum } = order;
  if (byIops === undefined || steps === undefined || minimum === undefined) return undefined;
  return collapsed('IOPS vs. cost', [
    iopsCostTable(plan),
    paragraph(
      `Modeled for ${formatMonth(plan.horizon.until)} and ${pluralize(plan.members, 'volume')}, assuming ${formatMs(SYNC_MS)} per unthrottled fsync. A real disk has a higher p99 at any IOPS.`,
    ),
    chart('iops-chart', () => iopsChart(byIops, [{ name: 'minimum', iops: minimum.iops }, markedStep(plan)])),
  ]);
}

/** The volume in a plan's report: whether the current one is sufficient, what to order, and IOPS vs. cost. */
import { MIN_FULL_PROBE_S } from '../../../judge/disk/stored.ts';
import { GIB } from '../../../../common/base/byte-units.ts';
import { parseVolumeName, throughputText } from '../../../../common/disk-models/index.ts';
import { recommendedDisk, currentVolume, plannedSize } from '../../../judge/plan/chosen.ts';
import { isProbablySlow } from '../../../judge/plan/fit.ts';
import { SAFETY_FACTOR } from '../../../judge/plan/need.ts';
import { SYNC_MS, UNTHROTTLED_MS } from '../../../judge/plan/predicted-latency.ts';
import type { DiskOption, Plan } from '../../../results/plan.ts';
import {
  pluralize,
  formatBytes,
  formatCount,
  formatMonth,
  formatSeconds,
  formatMs,
  type Resources,
} from '../../../results/run/index.ts';
import { smallVolumeText } from '../../../wording/sizing.ts';
import { type Blocks, chart, collapsed, type DataTable, type Item, paragraph, table } from '../../blocks.ts';
import { iopsChart } from '../../charts/iops.ts';
import { AND, joined, roughly, OR } from '../parts.ts';
import { formatMoney } from './cost.ts';
import { horizonText } from './growth.ts';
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

/** The headline for the current volume. Undefined if no change in size or performance would help. */
export function currentVolumeText(plan: Plan): string | undefined {
  const { order } = plannedSize(plan);
  const [disk, chosen] = [currentVolume(plan), recommendedDisk(plan)];
  if (disk === undefined || order.present === undefined) return undefined;
  const { lacks } = order.present;
  if (lacks.every(({ isAssumed }) => isAssumed)) {
    if (disk.verdict === 'fail') return undefined;
    if (disk.verdict === 'pass') return `${disk.name} is sufficient ${horizonText(plan)} ${basisText(plan, disk)}.`;
    return probeFirstText(plan, disk);
  }
  const when = dueText(plan, order.present.growthFactor ?? Infinity);
  const [first, second] = lacks.filter(({ isAssumed }) => !isAssumed);
  if (second === undefined && first!.resource === 'sizeBytes' && first!.has < order.sizing.minVolumeBytes)
    return smallVolumeText(first!.has, {
      ...order.sizing,
      volumeBytes: Math.max(first!.needs, (chosen?.sizeGiB ?? 0) * GIB),
    });
  if (disk.reason === 'measured-limit' && plan.measuredLimit?.resource === undefined)
    return `Move etcd to a faster volume ${when}: the cluster outgrows the measured capacity of ${disk.name}.`;
  const ordered = chosen !== disk && chosen !== undefined ? usableResources(chosen) : undefined;
  if (chosen && ordered && parseVolumeName(disk.name).product === 'gp2') {
    const why =
      chosen.withCredits && !disk.withCredits
        ? 'This workload can exhaust its burst credits.'
        : 'gp2 performance scales with volume size.';
    return `Resize the volume from ${formatCount(disk.sizeGiB)} to ${formatCount(chosen.sizeGiB)} GiB ${when}, or switch to gp3. ${why}`;
  }
  const changes = lacks.map(({ resource, has, needs }) => {
    const [from, to] = [
      formatAvailable(plan, resource, has),
      formatResource(plan, resource, ordered?.[resource] ?? needs),
    ];
    const unit = resource === 'iops' ? ' IOPS' : '';
    return { increase: `from ${from} to ${to}${unit}`, shortfall: `${to}${unit} (it has ${from})` };
  });
  if (ordered || disk.confidence === 'measured' || lacks.every(({ resource }) => resource === 'sizeBytes'))
    return `Increase the volume ${AND.format(changes.map(({ increase }) => increase))} ${when}.`;
  const needs = AND.format(changes.map(({ shortfall }) => shortfall));
  return disk.verdict === 'fail'
    ? `Replace the volume ${when}: it is below the minimum, and the plan recommends ${needs}.`
    : `Probe ${disk.name} first, and replace it ${when === 'now' ? 'if it fails' : when}: the plan recommends ${needs}.`;
}

export function probeFirstText(plan: Plan, disk: DiskOption, tiedWith: readonly string[] = []): string {
  if (disk.reason === 'unconfirmed-limit' && tiedWith.length === 0)
    return `Repeat the search with probe --find-knee: ${disk.name} has only a lower bound for the volume’s capacity.`;
  if (disk.confidence === 'measured' && tiedWith.length === 0)
    return `Probe the volume again with this plan: ${disk.name} does not show whether it is sufficient ${horizonText(plan)}.`;
  const [subject, verb] = tiedWith.length > 0 ? ['they rank equally and', 'are'] : ['it', 'is'];
  const outlook = isProbablySlow(disk)
    ? `${verb} probably too slow for etcd`
    : `may be sufficient ${horizonText(plan)}`;
  return `Probe ${OR.format([disk.name, ...tiedWith])} first: ${subject} ${outlook}.`;
}

/** Even on a probed disk, the workload is an estimate. */
export function basisText({ measuredLimit }: Plan, { confidence, reason }: DiskOption): string {
  const { trialS = Infinity } = measuredLimit?.conditions ?? {};
  if (reason === 'measured-limit' && trialS < MIN_FULL_PROBE_S)
    return `(provisional: its capacity was measured with trials of only ${formatSeconds(Math.round(trialS))})`;
  if (reason === 'measured-limit') return '(within its measured capacity)';
  return confidence === 'measured' ? '(estimated from its probe)' : '(estimated, not measured)';
}

/** When the volume must be upgraded. It can be sufficient for the current cluster, but not for the --what-if size. */
function dueText({ enoughUntil, horizon, carries, nodes, target }: Plan, growthFactor: number): string {
  if (growthFactor > 1) return `by ${formatMonth(enoughUntil ?? horizon.until)}`;
  return target && carries.nodes.value > nodes ? `by about ${pluralize(roughly(carries.nodes.value), 'node')}` : 'now';
}

function usableResources({ sizeGiB, iops, mibPerS, withCredits }: DiskOption): Record<keyof Resources, number | null> {
  return { sizeBytes: sizeGiB * GIB, iops, mibPerS, ...withCredits };
}

const ROWS = [
  ['Volume', 'sizeBytes'],
  ['IOPS', 'iops'],
  ['Throughput', 'mibPerS'],
] as const;

/** The requirements at the horizon, next to the current volume and the volume to order. */
export function volumeTable(plan: Plan): DataTable {
  const { order, diskSizeBytes } = plannedSize(plan);
  const [present, chosen] = [currentVolume(plan), recommendedDisk(plan)];
  const { isSizeKnown = false } = order.present ?? {};
  const isDefault = !isSizeKnown && present?.confidence !== 'measured' && !present?.name.includes(':');
  const provisioned =
    chosen !== present && chosen?.iops !== null && (present || !isEmergency(plan)) ? chosen : undefined;
  const needed = (resources: Resources): string[] => ROWS.map(([, key]) => formatResource(plan, key, resources[key]));
  const columns = [
    ['Recommended', ...needed({ ...order, sizeBytes: diskSizeBytes })],
    order.minimum && ['Minimum', ...needed(order.minimum)],
    present && [isDefault ? `${present.name} default` : 'Current', ...volumeCells(plan, present, isSizeKnown)],
    provisioned && ['Provision', ...volumeCells(plan, provisioned, true)],
  ].filter((column) => column !== undefined);
  return {
    columns: ['Per member', ...columns.map(([title]) => title!)],
    rows: ROWS.map(([name], i) => [name, ...columns.map((cells) => cells[i + 1]!)]),
  };
}

/** A figure that needs burst credits follows its baseline. */
function volumeCells(plan: Plan, disk: DiskOption, isSizeKnown: boolean): string[] {
  const speeds = (['iops', 'mibPerS'] as const).map((key) => {
    const cap = plan.requirements?.find(({ resource, basis }) => resource === key && basis === 'instance')?.has;
    if (cap && disk === (currentVolume(plan) ?? recommendedDisk(plan)))
      return `${formatAvailable(plan, key, cap)} (instance)`;
    const [baseline, burst = 0] = [formatAvailable(plan, key, disk[key]), disk.withCredits?.[key]];
    return burst > (disk[key] ?? Infinity) ? `${baseline} (burst ${formatCount(burst)})` : baseline;
  });
  return [isSizeKnown ? formatBytes(disk.sizeGiB * GIB) : '–', ...speeds];
}

/** How the volume's figures were derived. */
export function volumeReasons(plan: Plan): Item[] {
  const { order, diskSizeBytes } = plannedSize(plan);
  if (order.steps === undefined) return [];
  const [present, chosen] = [currentVolume(plan), recommendedDisk(plan)];
  const { savedS, title = 'the volume' } = chosen ?? present ?? {};
  const isLarger = chosen !== undefined && present === undefined && chosen.sizeGiB * GIB > diskSizeBytes;
  const size = [
    `The minimum holds a full ${formatBytes(order.sizing.quotaBytes)} quota, a second copy during defragmentation, and ${formatBytes(order.sizing.walBytes)} of WAL.`,
    isLarger && 'The volume to order is larger than that, because its performance scales with its size.',
  ];
  const speed = [
    `Below the minimum, the estimated workload fails the disk checks. The recommendation is at least ${SAFETY_FACTOR} times the minimum, with enough throughput to copy the database during maintenance.`,
    order.iops > (order.sustained?.iops ?? Infinity) &&
      'The instance’s baseline IOPS can be lower, because the peaks last less than a second.',
  ];
  const burst = [
    savedS === undefined
      ? `No burst allowance is published for ${title}, so the recommendation and the modeled latencies assume none.`
      : `The plan assumes that ${title} accumulates ${formatMs(1000 * savedS)} of unused IOPS, as it does in published tests.`,
    (chosen ?? present)?.withCredits &&
      'Burst credits are included, because the average load stays below half of the baseline.',
  ];
  return [
    { title: 'Volume size:', text: joined(size, ' ') },
    { title: 'IOPS and throughput:', text: joined(speed, ' ') },
    { title: 'Burst allowance:', text: joined(burst, ' ') },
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

/** The volume of a plan: whether to keep the user's own, the one order, and what more money buys. */
import { throughputText } from '../../../common/disk-models/index.ts';
import { chosenIn, type Offer, type Plan, presentIn, plannedSize } from '../../capacity/index.ts';
import { MARGIN, raiseBy, lastsUntil, SYNC_MS, type Until } from '../../judge/plan/index.ts';
import { countOf, formatBytes, formatCount, formatMs, type Resources } from '../../results/run/index.ts';
import { type Blocks, chart, type DataTable, paragraph, section, table } from '../blocks.ts';
import { iopsChart } from '../charts/iops.ts';
import { AND, joined, roughly } from './parts.ts';

export function money(amount: number | null, { prices: { currency } }: Plan): string {
  if (amount === null) return 'unknown';
  const digits = amount.toLocaleString('en', { minimumFractionDigits: 2, maximumFractionDigits: 2 });
  return currency === 'USD' ? `$${digits}` : `${digits} ${currency}`;
}

/** Throughput is in the unit in which the disk of the plan is sold. */
export function figureText(plan: Plan, resource: keyof Resources, value: number | null | undefined): string {
  if (value === null || value === undefined) return '–';
  if (resource === 'mibPerS') return throughputText((chosenIn(plan) ?? presentIn(plan))?.name ?? '', value);
  return resource === 'iops' ? formatCount(value) : formatBytes(value);
}

export function speedText(plan: Plan, { iops, mibPerS }: Omit<Resources, 'sizeBytes'>): string {
  return `${formatCount(iops)} IOPS and ${figureText(plan, 'mibPerS', mibPerS)}`;
}

/** `Keep it: gp3 is enough until about 2,400 nodes, in 2035-10.` Undefined if no change of its limits would help. */
export function presentText(plan: Plan): string | undefined {
  const { order, nodes } = plannedSize(plan);
  const [disk, chosen] = [presentIn(plan), chosenIn(plan)];
  if (disk === undefined || order.present === undefined) return undefined;
  const { lacks, growthFactor } = order.present;
  const growth = { growthFactor, nodes, carries: plan.carries, day: plan.enoughUntil };
  if (lacks.length === 0) {
    if (disk.verdict === 'fail') return undefined;
    const until = untilText(lastsUntil(growth));
    const enough = until === '' ? 'enough for this load' : `enough until ${until}`;
    return disk.verdict === 'pass'
      ? `Keep it: ${disk.name} is ${enough}.`
      : `Probe it: the known limits of ${disk.name} are ${enough}.`;
  }
  const due = untilText(raiseBy(growth, plan.nodes, plan.horizon.until));
  const when = due === '' ? 'now' : `by ${due}`;
  const ordered = chosen !== disk && chosen !== undefined ? resourcesOf(chosen) : undefined;
  const changes = lacks.map(({ resource, has, needs }) => {
    const [from, to] = [has, ordered?.[resource] ?? needs].map((value) => figureText(plan, resource, value));
    return `from ${from} to ${to}${resource === 'iops' ? ' IOPS' : ''}`;
  });
  return ordered || disk.confidence === 'measured'
    ? `Raise it ${AND.format(changes)} ${when}.`
    : `Replace it ${when}: it would have to go ${AND.format(changes)}.`;
}

function untilText({ nodes, day }: Until): string {
  const size = nodes !== undefined && `about ${countOf(roughly(nodes), 'node')}`;
  return joined([size, day?.slice(0, 7)], ' or ');
}

function resourcesOf({ sizeGiB, iops, mibPerS, withCredits }: Offer): Record<keyof Resources, number | null> {
  return { sizeBytes: sizeGiB * 2 ** 30, iops, mibPerS, ...withCredits };
}

const ROWS = [
  ['Size', 'sizeBytes'],
  ['IOPS', 'iops'],
  ['Throughput', 'mibPerS'],
] as const;

export function volumeTable(plan: Plan): DataTable {
  const { order, diskSizeBytes } = plannedSize(plan);
  const [present, chosen] = [presentIn(plan), chosenIn(plan)];
  const { today } = plan.order;
  const isLater = today !== undefined && (plan.target !== undefined || plan.horizon.months * plan.growthPerMonth > 0);
  const size = order.present?.isSizeKnown ? {} : { sizeBytes: null };
  const columns = [
    present && ([present.withCredits ? 'With credits' : 'You have', { ...resourcesOf(present), ...size }] as const),
    chosen && chosen !== present && chosen.iops !== null && (['Order', resourcesOf(chosen)] as const),
    isLater && (['For today', today] as const),
    [
      isLater ? `For ${plan.horizon.until.slice(0, 7)}` : 'Recommended',
      { ...order, sizeBytes: diskSizeBytes },
    ] as const,
    order.minimum && ([isLater ? 'Minimum then' : 'Minimum', order.minimum] as const),
  ].flatMap((column) => (column ? [column] : []));
  return {
    columns: ['Each volume', ...columns.map(([title]) => title)],
    rows: ROWS.map(([name, key]) => [name, ...columns.map(([, figures]) => figureText(plan, key, figures[key]))]),
  };
}

/** What the figures of the volume rest on. */
export function volumeReasons(plan: Plan): string | undefined {
  const { order, diskSizeBytes } = plannedSize(plan);
  if (order.steps === undefined) return undefined;
  const [present, chosen] = [presentIn(plan), chosenIn(plan)];
  const { savedS, title = 'the volume' } = chosen ?? present ?? {};
  const isLarger = chosen !== undefined && present === undefined && chosen.sizeGiB * 2 ** 30 > diskSizeBytes;
  return joined(
    [
      `The minimum is where the computed writes stop passing the checks of the probe. The plan asks for ${MARGIN} times its IOPS and throughput, and for enough throughput to copy the database in time.`,
      savedS === undefined
        ? `It is unknown whether ${title} saves unused IOPS up for a burst, so the plan assumes that it saves none.`
        : `It counts on the ${formatMs(1000 * savedS)} of unused IOPS that ${title} saves up in published tests.`,
      (chosen ?? present)?.withCredits &&
        'Its burst credits count, because the usual load stays under half of its baseline.',
      order.iops > (order.sustained?.iops ?? Infinity) &&
        'The baseline of the machine may be lower, because the volume needs its IOPS only for peaks of under a second.',
      isLarger && 'The order is larger than the data needs, because this disk has that speed only at this size.',
    ],
    ' ',
  );
}

/** The step of the volume to take, or else of the recommendation. */
function markedStep(plan: Plan): { iops: number; name: string } {
  const { steps = [], iops: advised } = plannedSize(plan).order;
  const iops = steps.find((step) => step.iops >= advised)?.iops ?? advised;
  if (chosenIn(plan)?.iops !== iops) return { iops, name: 'recommended' };
  return { iops, name: chosenIn(plan) === presentIn(plan) ? 'yours' : 'order' };
}

export function stepsTable(plan: Plan): Blocks {
  const { order } = plannedSize(plan);
  const { steps } = order;
  if (steps === undefined) return undefined;
  const hasPrices = steps.some(({ pricePerMonth }) => pricePerMonth !== null);
  const marked = markedStep(plan);
  const names = new Map([
    [order.minimum?.iops, 'minimum'],
    [marked.iops, marked.name],
  ]);
  return table({
    columns: [
      'Computed for IOPS',
      ...(hasPrices ? ['Monthly cost'] : []),
      'WAL p99 in a burst',
      'Commits in a compaction',
    ],
    rows: steps.map((step) => [
      joined([formatCount(step.iops), names.get(step.iops)], ', '),
      ...(hasPrices ? [money(step.pricePerMonth, plan)] : []),
      formatMs(roughly(step.burstSyncMs)),
      `up to ${formatMs(roughly(step.compactionCommitMs))}`,
    ]),
  });
}

export function whatMoneyBuys(plan: Plan): Blocks {
  const { order } = plannedSize(plan);
  const { byIops, steps, minimum } = order;
  if (byIops === undefined || steps === undefined || minimum === undefined) return undefined;
  return section(
    'What more IOPS buy',
    stepsTable(plan),
    paragraph(
      `These times are computed for ${plan.horizon.until.slice(0, 7)}, on a volume whose small sync takes ${formatMs(SYNC_MS)}. The cost is that of ${countOf(plan.members, 'volume')}.`,
    ),
    chart('iops-chart', () => iopsChart(byIops, [{ name: 'minimum', iops: minimum.iops }, markedStep(plan)])),
  );
}

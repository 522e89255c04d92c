/** The disk comparison of a plan. */
import { GIB } from '../../../../common/base/byte-units.ts';
import { publishedMeasurements, throughputText } from '../../../../common/disk-models/index.ts';
import { recommendedDisk, plannedSize, currentVolume, ownVerdict } from '../../../judge/plan/chosen.ts';
import { isProbablySlow, isRecommendable } from '../../../judge/plan/fit.ts';
import { isDriveClass } from '../../../judge/plan/volume.ts';
import { VALIDATED_SIZES } from '../../../judge/plan/limits.ts';
import type { AnsweredPlan, ComparedDisk, DiskComparison, DiskOption, Plan } from '../../../results/plan.ts';
import type { Verdict } from '../../../results/run/index.ts';
import { comparedRangeText } from '../../../wording/plan-limits.ts';
import { pluralize, formatCount, formatMonth, formatMs, formatSeconds } from '../../../format/figures.ts';
import { publishedLatencyText } from '../../../wording/disk-models.ts';
import {
  type Blocks,
  chart,
  type DataTable,
  type Fact,
  collapsed,
  terminalOnly,
  type Item,
  list,
  paragraph,
  table,
} from '../../blocks.ts';
import { joined } from '../phrases.ts';
import { choicesText, listText } from '../../../wording/wording.ts';
import { formatMoney, pricesText } from './cost.ts';
import { isVolumeRow } from './coverage.ts';
import { volumeTable, volumeReasons, iopsCostDetails } from './volume.ts';
import { roughTimeText } from '../../../results/run/describe.ts';

/** When all known disks are compared, rows beyond this number are collapsed. */
const MAX_CATALOG_ROWS = 4;
/** The size of the smallest catalog that a stored plan chose from. */
const MIN_CATALOG_DISKS = 20;

/** Whether the plan chose among all known disks, because the user named none. */
export function comparesAllDisks(plan: Plan): boolean {
  return plannedSize(plan).disks.length >= MIN_CATALOG_DISKS;
}

/** The disks to show, best first. If the user named none, these are the recommended disk and the alternatives that have a price. */
export function shownDisks(plan: Plan): DiskOption[] {
  const chosen = recommendedDisk(plan);
  // A disk whose burst allowance is unknown is sized and priced for the worst case.
  const hasKnownBursts = plannedSize(plan).disks.some(({ meetsOrder, savedS }) => meetsOrder && savedS !== undefined);
  const isAlternative = ({ meetsOrder, pricePerMonth: price, savedS }: DiskOption): boolean =>
    meetsOrder && (savedS !== undefined || !hasKnownBursts) && price !== null && price !== chosen?.pricePerMonth;
  const others = plannedSize(plan).disks.filter(
    (disk) => disk !== chosen && (!comparesAllDisks(plan) || isAlternative(disk)),
  );
  const price = ({ pricePerMonth }: DiskOption): number => pricePerMonth ?? Number.MAX_VALUE;
  others.sort((a, b) => Number(b.meetsOrder) - Number(a.meetsOrder) || price(a) - price(b));
  return [...(chosen ? [chosen] : []), ...others].slice(0, comparesAllDisks(plan) ? MAX_CATALOG_ROWS : undefined);
}

export type ComparingPlan<Of extends Plan = Plan> = Of & { readonly diskComparison: DiskComparison };

/** Whether the plan's question is which of several named disks to use. */
export function asksWhichDisk<Of extends Plan>(plan: Of): plan is ComparingPlan<Of> {
  return plan.diskComparison !== undefined;
}

/** The disk as the comparison shows it: under its typed name, and with the price of the compared IOPS. */
export function asCompared(plan: Plan, disk: DiskOption): DiskOption {
  const compared = plan.diskComparison?.disks[plannedSize(plan).disks.indexOf(disk)];
  return compared
    ? { ...disk, name: compared.label, iops: compared.iops, pricePerMonth: compared.pricePerMonth }
    : disk;
}

function sustainsText(plan: ComparingPlan, { sustains, iops, isSearched }: ComparedDisk, disk: DiskOption): string {
  if (isTooSmall(disk, plan)) return 'too small';
  if (disk.verdict === 'fail' && (sustains === undefined || sustains.high === 0)) return 'too slow';
  if (sustains === undefined) return isDriveClass(disk) ? 'depends on the drive; probe it' : 'unknown; probe it';
  if (sustains.high === 0) return 'too little margin';
  const loadText = comparedRangeText(plan.diskComparison, sustains.low, sustains.high);
  if (isSearched) return `${loadText} (probed, no margin)`;
  if (disk.withCredits) return `${loadText} with burst credits`;
  return iops === null ? loadText : `${loadText} at ${formatCount(iops)} IOPS`;
}

/** The disks that the user named, best first. `markOf` takes a disk's index in the plan. */
export function namedDisksTable(
  plan: ComparingPlan,
  markOf = (i: number): Verdict => ownVerdict(plannedSize(plan).disks[i]!),
): DataTable {
  const { diskComparison } = plan;
  const disks = shownDisks(plan);
  const hasPrices = disks.some(({ pricePerMonth }) => pricePerMonth !== null);
  const { jobDurationS } = diskComparison;
  const loadColumn = jobDurationS === undefined ? 'Sustains' : `Sustains (${formatSeconds(jobDurationS)} jobs)`;
  const plannedPoint = diskComparison.loads.indexOf(diskComparison.load);
  const priceColumn = `${pluralize(plan.members, 'disk')}/mo`;
  return {
    columns: ['Disk', 'WAL fsync p99', loadColumn, ...(hasPrices ? [priceColumn] : [])],
    words: true,
    highlighted: recommendedDisk(plan) ? [0] : [],
    rows: disks.map((disk) => {
      const i = plannedSize(plan).disks.indexOf(disk);
      const compared = diskComparison.disks[i]!;
      const syncP99Ms = disk.confidence === 'measured' ? disk.syncP99Ms : compared.syncP99MsByLoad[plannedPoint]!;
      const source = LATENCY_SOURCES[disk.confidence];
      return [
        { mark: markOf(i), text: compared.label },
        `${formatMs(syncP99Ms)}${source === 'modeled' ? '' : ` (${source})`}`,
        sustainsText(plan, compared, disk),
        ...(hasPrices ? [formatMoney(compared.pricePerMonth, plan)] : []),
      ];
    }),
    note: 'A modeled load is for the volume alone, and leaves the plan’s margin of IOPS and throughput.',
  };
}

/** Why a disk did not pass, where the table does not say so, and which loads are extrapolated. */
export function namedDiskNotes(plan: ComparingPlan): Item[] {
  const reasons = shownDisks(plan)
    .filter((disk) => ownVerdict(disk) !== 'pass' && !isDriveClass(disk))
    .map((disk) => ({ mark: disk.verdict, text: `${asCompared(plan, disk).name}: ${disk.text}.` }));
  const { unit, disks } = plan.diskComparison;
  const isExtrapolated =
    unit === 'nodes' && disks.some(({ sustains }) => (sustains?.high ?? 0) > VALIDATED_SIZES.nodes);
  const extrapolation = { text: `Loads above ${pluralize(VALIDATED_SIZES.nodes, 'node')} are extrapolated.` };
  return isExtrapolated ? [...reasons, extrapolation] : reasons;
}

export function namedDisksChart(plan: ComparingPlan): Blocks {
  const { diskComparison } = plan;
  const offers = plannedSize(plan).disks;
  const disks = diskComparison.disks.map((disk, i) => ({ ...disk, isDriveClass: isDriveClass(offers[i]!) }));
  return chart('disks-by-load', async () =>
    (await import('../../charts/disk-curves.ts')).diskCurvesChart(diskComparison, disks),
  );
}

/** What the probe of a disk tested, and when. Even on a probed disk, the workload is an estimate. */
export function probeBasisText({ probe: { day, load } = {} }: DiskOption): string {
  const words = [
    'estimated from a probe',
    load && `of ${pluralize(load.count, load.unit === 'jobs' ? 'job' : 'node')}`,
    day && `in ${formatMonth(day)}`,
  ];
  return joined(words, ' ');
}

/** Answers which disk to use. */
export function diskChoiceText(plan: ComparingPlan<AnsweredPlan>): string {
  const { nodes, jobs } = plan.answer.question;
  const { jobDurationS } = plan.diskComparison;
  // A duration that decides the answer is among the headline's assumptions.
  const isAssumed = plan.answer.guess?.input === 'job-duration';
  const length = jobDurationS === undefined || isAssumed ? '' : ` of ${formatSeconds(jobDurationS)}`;
  const counts = [
    nodes !== undefined && pluralize(nodes, 'node'),
    jobs !== undefined && `${pluralize(jobs, 'CI job')}${length}`,
  ];
  const load = joined(counts, ' with ') || 'this workload';
  const disks = shownDisks(plan);
  const labelOf = (disk: DiskOption): string => asCompared(plan, disk).name;
  const [best, ...alternatives] = disks.filter((disk) => ownVerdict(disk) === 'pass');
  if (best === undefined) {
    const open = disks.filter(isRecommendable);
    const isFailing = plan.answer.rows.some((row) => isVolumeRow(row) && row.state === 'short');
    if (open.length > 0 && !isFailing)
      return `For ${load}, only a probe can tell whether ${choicesText(open.map(labelOf))} is sufficient.`;
    const basis = disks.every(({ confidence }) => confidence === 'measured') ? 'probed' : 'modeled';
    return disks.every((disk) => disk.verdict === 'fail' || open.includes(disk))
      ? `For ${load}, none of these disks is sufficient (${basis}).`
      : `For ${load}, none of these disks has the recommended margin (${basis}).`;
  }
  const unknown = disks.filter((disk) => ownVerdict(disk) === 'inconclusive' && isRecommendable(disk)).map(labelOf);
  const basis = joined(
    [
      best.confidence === 'measured' ? probeBasisText(best) : LATENCY_SOURCES[best.confidence],
      unknown.length > 0 && `${listText(unknown)} would need a probe`,
    ],
    '; ',
  );
  if (disks.every((disk) => disk === best || disk.verdict === 'fail'))
    return `For ${load}, ${labelOf(best)} is the only one of these disks that is sufficient (${basis}).`;
  if ([best, ...alternatives].every(({ pricePerMonth }) => pricePerMonth !== null))
    return `For ${load}, ${labelOf(best)} is the cheapest disk that is sufficient (${basis}).`;
  return `For ${load}, ${labelOf(best)} is sufficient (${basis}).`;
}

const LATENCY_SOURCES: Readonly<Record<DiskOption['confidence'], string>> = {
  measured: 'probed',
  high: 'modeled',
  medium: 'modeled',
  low: 'assumed',
};

/** Whether the disk has the IOPS and throughput that are recommended for it, or else the first figure that it misses. */
function speedRating(disk: DiskOption, plan: Plan): string {
  const { iops, mibPerS } = disk.withCredits ?? disk;
  const { recommended = plannedSize(plan).order } = disk;
  // A probe under the plan's workload can pass a disk that has less than the recommended margin.
  if (ownVerdict(disk) === 'pass') return 'sufficient';
  if (isBelowMinimumSpeed(disk, plan)) return 'below the minimum';
  if (iops !== null && iops < recommended.iops) return `< ${formatCount(recommended.iops)} IOPS`;
  if (mibPerS !== null && mibPerS < recommended.mibPerS) return `< ${throughputText(disk.name, recommended.mibPerS)}`;
  return iops === null || mibPerS === null ? 'unknown' : 'sufficient';
}

function isBelowMinimumSpeed(disk: DiskOption, plan: Plan): boolean {
  return disk.reason === 'below-minimum' && !isTooSmall(disk, plan);
}

/** A disk's own latency leaves out the queueing on a volume that cannot keep up. */
function latencyText(disk: DiskOption, plan: Plan): string {
  return isBelowMinimumSpeed(disk, plan) && disk.confidence !== 'measured' ? 'throttled' : formatMs(disk.syncP99Ms);
}

function isTooSmall({ verdict, sizeGiB }: DiskOption, plan: Plan): boolean {
  return verdict === 'fail' && sizeGiB * GIB < plannedSize(plan).order.sizing.minVolumeBytes;
}

/** A short label for the verdict, so that its symbol never stands alone. */
function verdictText(disk: DiskOption, plan: Plan): string {
  const { verdict, reason, confidence } = disk;
  const isChoice = disk !== currentVolume(plan);
  if (verdict === 'pass') return disk === recommendedDisk(plan) && isChoice ? 'recommended' : 'sufficient';
  if (verdict === 'fail') return isTooSmall(disk, plan) ? 'too small' : 'too slow';
  if (disk.isDurabilityInDoubt) return 'may lose data';
  if (reason === 'beyond-limits') return 'fast enough';
  if (isProbablySlow(disk)) return 'likely too slow';
  if (reason === 'below-recommended') return 'thin margin';
  return reason === 'objection' && confidence !== 'measured' ? 'varies; probe' : 'probe first';
}

/** Shows the IOPS that each price is for. A summary has no room for the rating of the speed. */
export function comparisonTable(plan: Plan, disks = shownDisks(plan), isSummary = false): DataTable {
  // A summary has no paragraph to say that the prices are for all members.
  const cost = isSummary ? `${pluralize(plan.members, 'disk')}/mo` : 'Cost/mo';
  return {
    columns: ['Disk', 'IOPS', cost, 'fsync p99', 'Source', ...(isSummary ? [] : ['Defrag', 'IOPS, MiB/s']), 'Verdict'],
    words: true,
    highlighted: disks.flatMap((disk, i) => (disks.length > 1 && disk === recommendedDisk(plan) ? i : [])),
    rows: disks.map((disk) => [
      { mark: ownVerdict(disk), text: disk.name },
      disk.iops === null ? '–' : formatCount(disk.iops),
      formatMoney(disk.pricePerMonth, plan),
      latencyText(disk, plan),
      LATENCY_SOURCES[disk.confidence],
      ...(isSummary
        ? []
        : [disk.defragmentPauseS ? roughTimeText(disk.defragmentPauseS) : '–', speedRating(disk, plan)]),
      verdictText(disk, plan),
    ]),
  };
}

/** The caveats of the saved disk model that the headline is based on. */
export function probeFact(plan: Plan): Fact {
  const disk = currentVolume(plan) ?? shownDisks(plan)[0];
  return ['Probe', disk?.confidence === 'measured' ? disk.note : undefined];
}

/** Explains why disks that run the same workload need different IOPS. */
function burstText(plan: Plan): string | undefined {
  const disks = shownDisks(plan);
  const [bursting, others] = [disks.filter(({ savedS }) => savedS), disks.filter(({ savedS }) => !savedS)];
  const withBurst = bursting[0]?.recommended?.iops;
  const without = others[0]?.recommended?.iops;
  if (withBurst === undefined || without === undefined || withBurst === without) return undefined;
  const names = listText(bursting.map(({ name }) => name));
  return `A disk needs ${formatCount(withBurst)} IOPS with a burst allowance of ${formatMs(1000 * bursting[0]!.savedS!)}, which published tests show for ${names}, and ${formatCount(without)} without one. This allowance is separate from burst credits.`;
}

export function diskDetails(plan: Plan): Blocks {
  const { disks, order } = plannedSize(plan);
  const notes = [
    order.volume?.includes(':') &&
      recommendedDisk(plan) !== currentVolume(plan) &&
      `The recommended volume is ${order.volume}.`,
    burstText(plan),
    pricesText(plan),
  ];
  const chosen = recommendedDisk(plan);
  const shown = shownDisks(plan);
  const rest = disks.filter((disk) => !shown.includes(disk));
  const reason = (disk: DiskOption): Item => {
    const text = joined(
      [
        `${disk.text}.`,
        disk.confidence !== 'measured' && publishedLatencyText(publishedMeasurements(disk.name)),
        disk.confidence !== 'low' && disk.note,
        asksWhichDisk(plan) &&
          disk.defragmentPauseS !== undefined &&
          `Estimated defragmentation pause: ${roughTimeText(disk.defragmentPauseS)}.`,
        chosen && priceTradeoffText(asCompared(plan, disk), asCompared(plan, chosen), plan),
      ],
      ' ',
    );
    return { mark: ownVerdict(disk), title: `${asCompared(plan, disk).name}:`, text };
  };
  const groups = (['pass', 'inconclusive', 'fail'] as const).flatMap((mark) => {
    const names = rest.filter((disk) => ownVerdict(disk) === mark).map(({ name }) => name);
    return names.length === 0 ? [] : { mark, text: names.join(', ') };
  });
  return [
    table(volumeTable(plan)),
    !asksWhichDisk(plan) && table(comparisonTable(plan)),
    list(shown.map(reason)),
    paragraph(joined(notes, ' ')),
    collapsed('How the volume was sized', list(volumeReasons(plan))),
    iopsCostDetails(plan),
    rest.length > 0 && [
      terminalOnly(paragraph('Other disks (select with --disk):'), list(groups)),
      collapsed(`${pluralize(rest.length, 'other disk')} (select with --disk)`, [
        table(comparisonTable(plan, rest)),
        list(rest.map(reason)),
      ]),
    ],
  ];
}

/** Answers whether io2 would help. Undefined unless the plan compares it with gp3. */
export function io2Text(plan: Plan): string | undefined {
  const [gp3, io2] = ['gp3', 'io2'].map((product) =>
    shownDisks(plan).find(({ name, confidence }) => confidence !== 'measured' && name.split(':')[0] === product),
  );
  if (!gp3 || !io2) return undefined;
  if (plan.host?.shortfalls?.some(({ resource }) => resource === 'disk'))
    return 'io2 would not help: the instance limits the speed of any volume.';
  if (isRecommendable(gp3))
    return 'io2 would not help: gp3 covers this load, and both are modeled with the same fsync latency when idle.';
  return isRecommendable(io2)
    ? 'io2 would help, but only because it is provisioned with more than this gp3 volume.'
    : 'io2 would not help as provisioned: it also falls short of this load.';
}

function priceTradeoffText(other: DiskOption, chosen: DiskOption, plan: Plan): string | undefined {
  const extraCost = (other.pricePerMonth ?? NaN) - (chosen.pricePerMonth ?? NaN);
  if (!(extraCost > 0) || !other.meetsOrder || other.verdict === 'fail') return undefined;
  const chosenDurability = chosen.durabilityPercent ?? 100;
  const otherDurability = other.durabilityPercent ?? 0;
  const isFaster = other.syncP99Ms < chosen.syncP99Ms;
  const isMoreDurable = otherDurability > chosenDurability;
  const sentences = [
    `${other.name}${other.iops && !other.name.includes(':') ? `, sized at ${formatCount(other.iops)} IOPS for this plan,` : ''} costs ${formatMoney(extraCost, plan)} more per month than ${chosen.name}${isFaster || isMoreDurable ? '' : ', with no known benefit'}.`,
    isFaster && `Consider it if your ${chosen.name} volume fails the probe.`,
    isMoreDurable && `It offers ${otherDurability}% annual durability instead of ${chosenDurability}%.`,
  ];
  return joined(sentences, ' ');
}

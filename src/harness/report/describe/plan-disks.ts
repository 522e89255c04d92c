/** The disk comparison of a plan. */
import { DISK_MODELS, throughputText } from '../../../common/disk-models/index.ts';
import { chosenIn, plannedSize, presentIn } from '../../judge/plan/chosen.ts';
import { isProbablySlow, mayCarry } from '../../judge/plan/fit.ts';
import type { Offer, Plan } from '../../results/plan.ts';
import { countOf, formatBytes, formatCount, formatMs } from '../../results/run/index.ts';
import {
  type Blocks,
  type DataTable,
  type Fact,
  folded,
  inShort,
  type Item,
  list,
  paragraph,
  section,
  table,
} from '../blocks.ts';
import { AND, joined } from './parts.ts';
import { money, pricesText } from './plan-cost.ts';

/** When all known disks are compared, rows beyond this number are collapsed. */
const MAX_CATALOGUE_ROWS = 4;

/** Whether the plan chose among all known disks, because the user named none. */
export function isCatalogue(plan: Plan): boolean {
  return plannedSize(plan).disks.length >= DISK_MODELS.length;
}

/** The disks to show, best first. If the user named none, these are the recommended disk and the alternatives that have a price. */
export function shownDisks(plan: Plan): Offer[] {
  const chosen = chosenIn(plan);
  const isAlternative = ({ meetsOrder, pricePerMonth: price }: Offer): boolean =>
    meetsOrder && price !== null && price !== chosen?.pricePerMonth;
  const others = plannedSize(plan).disks.filter(
    (disk) => disk !== chosen && (!isCatalogue(plan) || isAlternative(disk)),
  );
  const price = ({ pricePerMonth }: Offer): number => pricePerMonth ?? Number.MAX_VALUE;
  others.sort((a, b) => Number(b.meetsOrder) - Number(a.meetsOrder) || price(a) - price(b));
  return [...(chosen ? [chosen] : []), ...others].slice(0, isCatalogue(plan) ? MAX_CATALOGUE_ROWS : undefined);
}

const ORIGINS: Readonly<Record<Offer['confidence'], string>> = {
  measured: 'probed',
  high: 'published',
  medium: 'published',
  low: 'assumed',
};

/** Whether the disk has the IOPS and throughput that are recommended for it. */
function speedRating(disk: Offer, plan: Plan): 'unknown' | 'sufficient' | 'low IOPS' | 'low MiB/s' | 'both low' {
  const { iops, mibPerS } = disk.withCredits ?? disk;
  const { recommended = plannedSize(plan).order } = disk;
  // A probe under the plan's workload can pass a disk that has less than the recommended margin.
  if (disk.verdict === 'pass' || disk.reason === 'beyond-limits') return 'sufficient';
  const lacksThroughput = mibPerS !== null && mibPerS < recommended.mibPerS;
  if (iops !== null && iops < recommended.iops) return lacksThroughput ? 'both low' : 'low IOPS';
  if (lacksThroughput) return 'low MiB/s';
  return iops === null || mibPerS === null ? 'unknown' : 'sufficient';
}

/** A short label for the verdict, so that its symbol never stands alone. */
function verdictText(disk: Offer, plan: Plan): string {
  const { verdict, reason, confidence, sizeGiB } = disk;
  const { minVolumeBytes } = plannedSize(plan).order.sizing;
  if (verdict === 'pass') return disk === chosenIn(plan) ? 'recommended' : 'sufficient';
  if (verdict === 'fail') return sizeGiB * 2 ** 30 < minVolumeBytes ? 'too small' : 'too slow';
  if (reason === 'beyond-limits') return 'fast enough';
  if (isProbablySlow(disk)) return 'likely too slow';
  if (reason === 'below-recommended') return 'low headroom';
  return reason === 'objection' && confidence !== 'measured' ? 'varies; probe' : 'probe first';
}

export function comparisonTable(plan: Plan): DataTable {
  return {
    columns: ['Disk', 'Cost/mo', 'fsync p99', 'Source', 'IOPS, MiB/s', 'Verdict'],
    words: true,
    rows: shownDisks(plan).map((disk) => [
      { mark: disk.verdict, text: disk.name },
      money(disk.pricePerMonth, plan),
      formatMs(disk.syncP99Ms),
      ORIGINS[disk.confidence],
      speedRating(disk, plan),
      verdictText(disk, plan),
    ]),
  };
}

/** The only disk of a plan, for a summary that has no comparison. */
export function diskFact(plan: Plan): Fact {
  const disk = presentIn(plan) ?? shownDisks(plan)[0];
  if (disk === undefined) return ['Disk', undefined];
  const { verdict, reason, title, text, syncP99Ms, confidence } = disk;
  const isFine = verdict === 'pass' || reason === 'beyond-limits';
  const hasAlternative = mayCarry(disk) || chosenIn(plan) !== undefined;
  const latency = `${title}, fsync p99 ${formatMs(syncP99Ms)} (${ORIGINS[confidence]})`;
  const problem = reason === 'assumed' || reason === 'p99' ? `${title}: ${text}` : `${latency}: ${text}`;
  return ['Disk', isFine ? latency : `${problem}.${hasAlternative ? '' : ' To compare other disks, omit --disk.'}`];
}

/** Explains why disks that run the same workload need different IOPS. */
function burstText(plan: Plan): string | undefined {
  const disks = shownDisks(plan);
  const [bursting, others] = [disks.filter(({ savedS }) => savedS), disks.filter(({ savedS }) => !savedS)];
  const [withBurst, without] = [bursting[0]?.recommended?.iops, others[0]?.recommended?.iops];
  if (withBurst === undefined || without === undefined || withBurst === without) return undefined;
  return `A disk needs ${formatCount(withBurst)} IOPS with a burst allowance (${AND.format(bursting.map(({ name }) => name))}), and ${formatCount(without)} without one.`;
}

export function diskChoice(plan: Plan): Blocks {
  const { volume } = plannedSize(plan).order;
  const notes = [volume?.includes(':') && `The recommended volume is ${volume}.`, burstText(plan), pricesText(plan)];
  return section('Disks and storage cost', table(comparisonTable(plan)), paragraph(joined(notes, ' ')));
}

export function otherDisks(plan: Plan): Blocks {
  const { disks } = plannedSize(plan);
  const chosen = chosenIn(plan);
  const shown = shownDisks(plan);
  const rest = disks.filter((disk) => !shown.includes(disk));
  const reason = (disk: Offer): Item => {
    const text = joined(
      [`${disk.text}.`, disk.confidence !== 'low' && disk.note, chosen && whenItPays(disk, chosen, plan)],
      ' ',
    );
    return { mark: disk.verdict, title: `${disk.name}:`, text };
  };
  const groups = (['pass', 'inconclusive', 'fail'] as const).flatMap((mark) => {
    const names = rest.filter(({ verdict }) => verdict === mark).map(({ name }) => name);
    return names.length === 0 ? [] : { mark, text: names.join(', ') };
  });
  return section(
    'Disk details',
    table(disksTable(shown, plan)),
    list(shown.map(reason)),
    rest.length > 0 && [
      inShort(paragraph('Other disks (select with --disk):'), list(groups)),
      folded(`${countOf(rest.length, 'other disk')} (select with --disk)`, [
        table(disksTable(rest, plan)),
        list(rest.map(reason)),
      ]),
    ],
  );
}

/** The cost column comes first, so that it is visible on a phone. */
function disksTable(disks: readonly Offer[], plan: Plan): DataTable {
  return {
    columns: ['Disk', `Monthly cost, ${countOf(plan.members, 'volume')}`, 'Size', 'IOPS', 'Throughput'],
    rows: disks.map(({ name, verdict, sizeGiB, iops, mibPerS, pricePerMonth }) => [
      { mark: verdict, text: name },
      money(pricePerMonth, plan),
      formatBytes(sizeGiB * 2 ** 30),
      iops === null ? '–' : formatCount(iops),
      mibPerS === null ? '–' : throughputText(name, mibPerS),
    ]),
  };
}

function whenItPays(other: Offer, chosen: Offer, plan: Plan): string | undefined {
  const more = (other.pricePerMonth ?? NaN) - (chosen.pricePerMonth ?? NaN);
  if (!(more > 0) || !other.meetsOrder || other.verdict === 'fail') return undefined;
  const [mine, theirs] = [chosen.durabilityPercent ?? 100, other.durabilityPercent ?? 0];
  const isFaster = other.syncP99Ms < chosen.syncP99Ms;
  const isMoreDurable = theirs > mine;
  const sentences = [
    `${other.name} costs ${money(more, plan)} more per month than ${chosen.name}${isFaster || isMoreDurable ? '' : ', with no known benefit'}.`,
    isFaster && `Consider it if your ${chosen.name} volume fails the probe.`,
    isMoreDurable && `It offers ${theirs}% annual durability instead of ${mine}%.`,
  ];
  return joined(sentences, ' ');
}

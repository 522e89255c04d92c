/** What to do about the volume's rows. */
import { GIB } from '../../../common/base/byte-units.ts';
import { definedOf } from '../../../common/base/defined.ts';
import type { Action, Step } from '../../judge/plan/answer.ts';
import type { JudgedDiskOption } from '../../judge/plan/computed.ts';
import type { Resources } from '../../results/run/index.ts';
import { limitedDisk } from '../limits/hardware.ts';
import type { AnswerContext } from './context.ts';
import type { DiskFindings } from './disk.ts';
import { earliestDay, type Finding, isLacking } from './meter.ts';

export function listDiskActions(
  { hardware, forecast }: AnswerContext,
  { volume: findings, fault }: DiskFindings,
): Action[] {
  const { needs } = hardware;
  const { offer, volume } = limitedDisk(hardware)!;
  const act = (rows: readonly Finding[], step: () => Step): Action[] =>
    rows.length === 0 ? [] : [{ ...step(), resource: rows[0]!.row.resource, day: earliestDay(rows) }];
  const isOwned = needs.order.present !== undefined || volume.confidence === 'measured';
  if (fault?.verdict === 'fail') return act(findings.slice(-1), () => ({ id: 'replace-disk', ruling: fault, isOwned }));
  const lacking = findings.filter(isLacking);
  const unknown = findings.filter(({ row }) => row.state === 'unknown');
  const ruling = fault ?? offer.ruling;
  // The plan's own upgrade of the current volume follows it in the list of disks.
  const upgraded = needs.order.present && needs.disks[1];
  const isChangedFirst = lacking.length > 0 && earliestDay(lacking) === forecast.today;
  const measure = (): Step => {
    if (offer.isDurabilityInDoubt) return { id: 'check-durability' };
    if (ruling.id === 'unconfirmed-limit') return { id: 'repeat-search' };
    const diskName = isChangedFirst && upgraded ? upgraded.name : offer.name;
    return {
      id: 'probe',
      ruling,
      diskName,
      isProbed: volume.confidence === 'measured',
      isGiven: diskName === offer.name && volume.given !== undefined && (needs.disks.length === 1 || isOwned),
    };
  };
  const isReplacedFirst = isChangedFirst && !upgraded && lacking.some(({ row }) => row.resource !== 'sizeBytes');
  return [
    ...act(lacking, () => (upgraded ? upgrade(offer, upgraded, [...lacking, ...unknown]) : replace(offer, lacking))),
    ...act(isReplacedFirst ? [] : unknown, measure),
  ];
}

/** A speed that only follows from another figure, as io2's throughput does from its IOPS, is not named. */
function upgrade(from: JudgedDiskOption, to: JudgedDiskOption, open: readonly Finding[]): Step {
  const follows = (key: string): boolean => key === 'mibPerS' && open.every(({ row }) => row.resource !== key);
  const raised = (key: 'sizeGiB' | 'iops' | 'mibPerS', unit = 1): number | undefined =>
    (to[key] ?? 0) > (from[key] ?? 0) && !(follows(key) && to.iops !== from.iops) ? unit * to[key]! : undefined;
  const addedPrice = (to.pricePerMonth ?? NaN) - (from.pricePerMonth ?? NaN);
  return {
    id: 'upgrade-volume',
    to: definedOf({ sizeBytes: raised('sizeGiB', GIB), iops: raised('iops'), mibPerS: raised('mibPerS') }),
    diskName: to.name,
    addedPrice: Number.isNaN(addedPrice) ? undefined : addedPrice,
  };
}

/** For a disk that the plan cannot provision, the step names what its successor needs. */
function replace({ name: diskName }: JudgedDiskOption, lacking: readonly Finding[]): Step {
  const needed = (key: keyof Resources): number | undefined =>
    lacking.find(({ row }) => row.resource === key)?.row.atHorizon ?? undefined;
  const to = definedOf({ sizeBytes: needed('sizeBytes'), iops: needed('iops'), mibPerS: needed('mibPerS') });
  return lacking.every(({ row }) => row.resource === 'sizeBytes')
    ? { id: 'upgrade-volume', to, diskName, addedPrice: undefined }
    : { id: 'faster-volume', to, diskName };
}

/** What to do about the volume's rows. */
import { GIB } from '../../../common/base/byte-units.ts';
import { definedOf } from '../../../common/base/defined.ts';
import type { Action, Step } from '../../judge/plan/answer.ts';
import type { JudgedDiskOption } from '../../judge/plan/computed.ts';
import type { Resources } from '../../results/run/index.ts';
import type { PlanParts } from '../parts.ts';
import { earliestDueDay, isLacking, type Row } from './row.ts';
import type { VolumeRows } from './volume-rows.ts';

export function listVolumeActions(parts: PlanParts, volumeRows: VolumeRows): Action[] {
  const { disk, rows, fault } = volumeRows;
  const { needs } = parts.hardware;
  if (fault?.verdict === 'fail')
    return [dueFor(rows.slice(-1), { id: 'replace-disk', ruling: fault, isOwned: isOwned(parts, volumeRows) })];

  const lacking = rows.filter(isLacking);
  const unknown = rows.filter(({ state }) => state === 'unknown');
  // The plan's own upgrade of the current volume follows it in the list of disks.
  const upgraded = needs.order.present && needs.disks[1];
  const actions: Action[] = [];
  if (lacking.length > 0) {
    const step = upgraded ? upgrade(disk.offer, upgraded, [...lacking, ...unknown]) : replace(disk.offer, lacking);
    actions.push(dueFor(lacking, step));
  }
  const isChangedFirst = actions[0]?.day === parts.forecast.today;
  // The step that replaces a volume includes its probe.
  const isReplacedFirst = isChangedFirst && actions[0]!.id === 'faster-volume';
  if (unknown.length > 0 && !isReplacedFirst) {
    const diskName = isChangedFirst && upgraded ? upgraded.name : disk.offer.name;
    actions.push(dueFor(unknown, measure(parts, volumeRows, diskName)));
  }
  return actions;
}

function dueFor(rows: readonly Row[], step: Step): Action {
  return { ...step, resource: rows[0]!.resource, day: earliestDueDay(rows) };
}

function isOwned({ hardware }: PlanParts, { disk }: VolumeRows): boolean {
  return hardware.needs.order.present !== undefined || disk.volume.confidence === 'measured';
}

function measure(parts: PlanParts, rows: VolumeRows, diskName: string): Step {
  const { offer, volume } = rows.disk;
  const ruling = rows.fault ?? offer.ruling;
  if (offer.isDurabilityInDoubt) return { id: 'check-durability' };
  if (ruling.id === 'unconfirmed-limit') return { id: 'repeat-search' };
  const isOnlyChoice = parts.hardware.needs.disks.length === 1 || isOwned(parts, rows);
  return {
    id: 'probe',
    ruling,
    diskName,
    isProbed: volume.confidence === 'measured',
    isGiven: diskName === offer.name && volume.given !== undefined && isOnlyChoice,
  };
}

/** A speed that only follows from another figure, as io2's throughput does from its IOPS, is not named. */
function upgrade(from: JudgedDiskOption, to: JudgedDiskOption, open: readonly Row[]): Step {
  const raised = (key: 'sizeGiB' | 'iops' | 'mibPerS', unit = 1): number | undefined =>
    (to[key] ?? 0) > (from[key] ?? 0) ? unit * to[key]! : undefined;
  const followsIops = to.iops !== from.iops && open.every(({ resource }) => resource !== 'mibPerS');
  const hasPrices = to.pricePerMonth !== null && from.pricePerMonth !== null;
  return {
    id: 'upgrade-volume',
    to: definedOf({
      sizeBytes: raised('sizeGiB', GIB),
      iops: raised('iops'),
      mibPerS: followsIops ? undefined : raised('mibPerS'),
    }),
    diskName: to.name,
    addedPrice: hasPrices ? to.pricePerMonth! - from.pricePerMonth! : undefined,
  };
}

/** For a disk that the plan cannot provision, the step names what its successor needs. */
function replace({ name: diskName }: JudgedDiskOption, lacking: readonly Row[]): Step {
  const needed = (key: keyof Resources): number | undefined =>
    lacking.find(({ resource }) => resource === key)?.atHorizon ?? undefined;
  const to = definedOf({ sizeBytes: needed('sizeBytes'), iops: needed('iops'), mibPerS: needed('mibPerS') });
  return lacking.every(({ resource }) => resource === 'sizeBytes')
    ? { id: 'upgrade-volume', to, diskName, addedPrice: undefined }
    : { id: 'faster-volume', to, diskName };
}

/** What to do about the volume's rows. */
import { GIB } from '../../../common/base/byte-units.ts';
import { definedOf } from '../../../common/base/defined.ts';
import { parseVolumeName } from '../../../common/disk-models/index.ts';
import type { Action, Step } from '../../judge/plan/answer.ts';
import { ownVerdict } from '../../judge/plan/chosen.ts';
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
  if (unknown.length > 0) {
    const isChangedFirst = lacking.length > 0 && earliestDueDay(lacking) <= earliestDueDay(unknown);
    const step = isChangedFirst ? measureSuccessor(parts, volumeRows, actions[0]!) : measure(parts, volumeRows);
    if (step) actions.push(dueFor(unknown, step));
  }
  return actions;
}

function dueFor(rows: readonly Row[], step: Step): Action {
  return { ...step, resource: rows[0]!.resource, day: earliestDueDay(rows) };
}

function isOwned({ hardware }: PlanParts, { disk }: VolumeRows): boolean {
  return hardware.needs.order.present !== undefined || disk.volume.confidence === 'measured';
}

/** What remains to be measured once the volume has been changed. */
function measureSuccessor(parts: PlanParts, rows: VolumeRows, change: Step): Step | undefined {
  const { order, disks } = parts.hardware.needs;
  const upgraded = order.present && disks[1];
  if (upgraded) {
    const { verdict, ruling, name: diskName } = upgraded;
    return ownVerdict({ verdict, reason: ruling.id }) === 'pass' ? undefined : { id: 'probe-new-volume', diskName };
  }
  // The step that asks for a faster volume includes its probe.
  return change.id === 'faster-volume' ? undefined : measure(parts, rows);
}

function measure(parts: PlanParts, rows: VolumeRows): Step {
  const { offer, volume } = rows.disk;
  const ruling = rows.fault ?? offer.ruling;
  if (offer.isDurabilityInDoubt) return { id: 'check-durability' };
  if (ruling.id === 'unconfirmed-limit') return { id: 'repeat-search' };
  const isOnlyChoice = parts.hardware.needs.disks.length === 1 || isOwned(parts, rows);
  return {
    id: 'probe',
    ruling,
    diskName: offer.name,
    isProbed: volume.confidence === 'measured',
    isGiven: volume.given !== undefined && isOnlyChoice,
  };
}

/** A speed that only follows from another figure, as io2's throughput does from its IOPS, is not named. */
function upgrade(from: JudgedDiskOption, to: JudgedDiskOption, open: readonly Row[]): Step {
  const raised = (key: 'sizeGiB' | 'iops' | 'mibPerS', unit = 1): number | undefined =>
    (to[key] ?? 0) > (from[key] ?? 0) ? unit * to[key]! : undefined;
  const followsIops = to.iops !== from.iops && open.every(({ resource }) => resource !== 'mibPerS');
  const hasPrices = to.pricePerMonth !== null && from.pricePerMonth !== null;
  const addedPrice = hasPrices ? to.pricePerMonth! - from.pricePerMonth! : undefined;
  if (parseVolumeName(to.name).product !== parseVolumeName(from.name).product) {
    const { iops, mibPerS } = parseVolumeName(to.name).given;
    const amounts = definedOf({ sizeBytes: GIB * to.sizeGiB, iops, mibPerS });
    return { id: 'change-volume', to: amounts, diskName: to.name, addedPrice };
  }
  return {
    id: 'upgrade-volume',
    to: definedOf({
      sizeBytes: raised('sizeGiB', GIB),
      iops: raised('iops'),
      mibPerS: followsIops ? undefined : raised('mibPerS'),
    }),
    diskName: to.name,
    addedPrice,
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

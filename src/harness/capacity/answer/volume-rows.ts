/** The rows of the volume: its size, its speed or the load that a probe covers, and its health if that is in doubt. */
import type { Speed } from '../../../common/disk-models/index.ts';
import { diskState } from '../../judge/plan/disk-state.ts';
import { type FitRuling, isCoveredByProbe } from '../../judge/plan/fit.ts';
import { type Gauge, readState, type Use } from '../../judge/plan/gauges.ts';
import { wholeCount } from '../../judge/plan/limits.ts';
import { speedNeed } from '../../judge/plan/need.ts';
import { findFault, isDriveClass } from '../../judge/plan/volume.ts';
import { minVolumeFor } from '../../judge/sizing.ts';
import { worstFirst } from '../../results/run/index.ts';
import type { PlannedDisk } from '../limits/hardware.ts';
import { findGrowth } from '../limits/reach.ts';
import type { PlanParts } from '../parts.ts';
import { beforeSetting, constantRow, isLacking, readAmounts, readRow, type Row } from './row.ts';

export interface VolumeRows {
  readonly disk: PlannedDisk;
  readonly rows: readonly Row[];
  /** Why the last row, the disk's health, does not fit. */
  readonly fault: FitRuling | undefined;
}

/** The rulings that the row of a probe's load explains. */
const UNTESTED_LOADS: readonly FitRuling['id'][] = ['larger-database', 'unconfirmed-limit'];

export function readVolumeRows(parts: PlanParts, disk: PlannedDisk): VolumeRows {
  const { offer, volume, gauges } = disk;
  const basis = isOwned(parts, disk) ? 'current' : 'recommended';
  const sizes = Number.isFinite(gauges.size.has) ? [readSizeRow(parts, disk, basis)] : [];
  const faults = parts.hardware.axes.ends().flatMap((use) => findFault(volume, use.disk()) ?? []);
  const fault = worstFirst(faults).find(({ id }) => !UNTESTED_LOADS.includes(id));
  const isFastEnough = readState([gauges.iops, gauges.mibPerS], parts.hardware.axes.ends()) === 'fits';
  // A drive class stands for many products, so its speed is what a probe must show.
  if (fault?.verdict === 'inconclusive' && isDriveClass({ ...offer, reason: fault.id }) && isFastEnough) {
    const speed = readSpeedRow(parts, disk, { ...gauges.iops, state: gauges.health.state }, basis);
    return { disk, rows: [...sizes, speed], fault: undefined };
  }
  const limitedSpeeds = [gauges.iops, gauges.mibPerS].filter(({ has }) => Number.isFinite(has));
  const speeds = readProbedRows(parts, disk) ?? limitedSpeeds.map((gauge) => readSpeedRow(parts, disk, gauge, basis));
  const rows = [...sizes, ...speeds];
  if (fault === undefined) return { disk, rows, fault };
  // It does not matter what fits on a disk that is unsuitable under any load.
  const relevant = fault.verdict === 'fail' ? rows.filter(({ state }) => state !== 'fits') : rows;
  return { disk, rows: [...relevant, readHealthRow(parts, disk, fault)], fault };
}

/** Whether the user has this disk, rather than the plan choosing it. */
function isOwned({ hardware: { needs } }: PlanParts, { offer, volume }: PlannedDisk): boolean {
  const isOwnDrive = needs.disks.length === 1 && offer.iops === null;
  return needs.order.present !== undefined || volume.confidence === 'measured' || isOwnDrive || !needs.order.disk;
}

function readSizeRow(parts: PlanParts, { gauges }: PlannedDisk, basis: Row['basis']): Row {
  const row = readRow(gauges.size, basis, parts);
  if (parts.isOrder) return row;
  const untunedNeed = (use: Use): number =>
    Math.max(gauges.size.need!(use), minVolumeFor(use.disk().sizing.quotaBytes, use.untuned.walBytes()));
  return beforeSetting(row, untunedNeed, parts);
}

function readSpeedRow(parts: PlanParts, { offer, volume }: PlannedDisk, gauge: Gauge, basis: Row['basis']): Row {
  const { axes } = parts.hardware;
  const key = gauge.resource as keyof Speed;
  const has = offer.withCredits?.[key] ?? gauge.has;
  const row = readRow({ ...gauge, has }, has === gauge.has ? basis : 'burst', parts);
  // Burst credits can carry a lighter load than the horizon's, at a rate that `has` does not show.
  const unlessOnCredits = (need: number | null, factor: number): number | null => {
    const isCarried = !isLacking({ state: readState([gauge], axes.growth(factor)) });
    return volume.confidence !== 'measured' && has < need! && isCarried ? null : need;
  };
  const withoutAllowance = (use: Use): number => speedNeed(use.disk(), 0)[key];
  return {
    ...row,
    today: unlessOnCredits(row.today, 1),
    atHorizon: unlessOnCredits(row.atHorizon, axes.horizon),
    ...(volume.savedS === undefined && { worstCase: readAmounts(withoutAllowance, parts) }),
  };
}

/** A measurement replaces the estimates of the volume's speed. Undefined if none decides at today's or the horizon's load. */
function readProbedRows(parts: PlanParts, { volume, gauges }: PlannedDisk): Row[] | undefined {
  const { axes } = parts.hardware;
  const state: Gauge['state'] = (use) => readState([gauges.iops, gauges.mibPerS, gauges.health], [use]);
  const atHorizon = axes.growth(axes.horizon);
  const rulings = atHorizon.map((use) => diskState(volume, use.disk()).ruling);
  const testedBytes = rulings.find(({ id }) => id === 'larger-database')?.measured;
  if (testedBytes !== undefined) {
    const need = (use: Use): number => use.disk().databaseBytes;
    return [readRow({ resource: 'diskDatabaseBytes', has: testedBytes, need, state }, 'probed', parts)];
  }

  const isCovered = (use: Use): boolean => isCoveredByProbe(volume, use.disk());
  const isSearched = rulings.some(({ id }) => id === 'measured-limit' || id === 'unconfirmed-limit');
  const fits = atHorizon.every((use) => state(use) === 'fits');
  if (!isSearched && !(fits ? atHorizon : axes.growth(1)).every(isCovered)) return undefined;
  const row = readRow({ resource: 'diskLoad', has: Infinity, state }, 'probed', parts);
  const count = parts.question.jobs ?? parts.question.nodes;
  const loadAt = (factor: number): number => (count === undefined ? factor : wholeCount(factor * count));
  const amounts = { today: loadAt(1), atHorizon: loadAt(axes.horizon) };
  // With only `probedFor`, a model says that it covers this load, but not which load its probe ran.
  if (fits && !isSearched && volume.volume?.passedLoad === undefined)
    return [{ ...row, ...amounts, has: amounts.atHorizon }];
  const { size: factor } = findGrowth(axes, (use) => (fits ? !isCovered(use) : state(use) !== 'fits'));
  // Rounding must not make a disk that falls short look sufficient.
  const maxLoad = fits || !count ? Infinity : amounts.atHorizon - 1;
  return [{ ...row, ...amounts, has: factor ? Math.min(loadAt(factor), maxLoad) : null }];
}

function readHealthRow(parts: PlanParts, { offer }: PlannedDisk, fault: FitRuling): Row {
  const state = fault.verdict === 'fail' ? 'short' : 'unknown';
  if (fault.id !== 'assumed' && fault.id !== 'p99')
    return constantRow({ resource: 'disk', state, has: null, basis: 'current' }, null, parts);
  const basis = fault.id === 'assumed' ? 'assumed' : 'current';
  return constantRow({ resource: 'fsyncMs', state, has: offer.syncP99Ms, basis }, fault.needed, parts);
}

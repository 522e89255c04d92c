/** The gauges of a volume: its size, its IOPS, its throughput, and its health. */
import { type DiskModel, isUnlisted, modelQuantileMs, type Speed } from '../../../common/disk-models/index.ts';
import type { State } from '../../results/plan-terms.ts';
import { worstFirst } from '../../results/run/index.ts';
import { maxDatabaseBytes } from '../sizing.ts';
import { diskState } from './disk-state.ts';
import { diskSpeed, type FitRuling, isProbablySlow, judgeFit, judgeRevocations, shortfalls } from './fit.ts';
import type { Gauge, Use } from './gauges.ts';
import type { DiskLoad } from './load.ts';
import { isSufficient, MAX_BURST_BUCKET_S, speedNeed } from './need.ts';

export type VolumeGauges = Readonly<Record<'size' | keyof Speed | 'health', Gauge>>;

/** `sizeBytes` is Infinity if the size is unknown. */
export function volumeGauges(model: DiskModel, sizeBytes: number): VolumeGauges {
  return {
    size: sizeGauge(model, sizeBytes),
    iops: speedGauge(model, 'iops'),
    mibPerS: speedGauge(model, 'mibPerS'),
    health: { resource: 'disk', has: Infinity, state: (use) => faultState(findFault(model, use.disk())) },
  };
}

function sizeGauge({ confidence }: DiskModel, has: number): Gauge {
  // A probe measures free space, which needs no allowance for the filesystem.
  const need = (use: Use): number => use.disk().sizing[confidence === 'measured' ? 'minVolumeBytes' : 'volumeBytes'];
  const state = (use: Use): State => {
    if (has >= need(use)) return 'fits';
    return has >= use.disk().sizing.minVolumeBytes ? 'tight' : 'short';
  };
  return { resource: 'sizeBytes', has, need, state };
}

function speedGauge(model: DiskModel, resource: keyof Speed): Gauge {
  return {
    resource,
    has: diskSpeed(model)[resource],
    need: (use) => speedNeed(use.disk(), model.savedS ?? MAX_BURST_BUCKET_S)[resource],
    state: (use) => speedState(model, resource, use.disk()),
  };
}

function speedState(model: DiskModel, resource: keyof Speed, load: DiskLoad): State {
  const shortfall = shortfalls(model, load, Infinity).find((each) => each.resource === resource);
  if (shortfall === undefined) return 'fits';
  if (shortfall.isAssumed) return 'unknown';
  const { basis, ruling } = diskState(model, load);
  if (basis === 'measured') return ruling.verdict === 'fail' ? 'short' : 'tight';
  const hasMinimum = isSufficient(resource, shortfall.has, load, model.savedS ?? MAX_BURST_BUCKET_S, false);
  // A product's limits are exact, but a probe may have measured too little.
  if (!hasMinimum && (model.confidence !== 'measured' || judgeSpeed(model, load).verdict === 'fail')) return 'short';
  // Above a search that ended early, the disk may carry more than its estimate.
  return model.volume?.limit?.isStrict === Boolean(load.isStrict) ? 'unknown' : 'tight';
}

/** Judges a probed volume as if it were large enough. */
function judgeSpeed(model: DiskModel, load: DiskLoad): FitRuling {
  const { sizing } = load;
  return judgeFit(model, { ...load, sizing: { ...sizing, minVolumeBytes: 0, volumeBytes: 0 } }).ruling;
}

/** What speaks against a disk, apart from the amounts of its size and speed. */
export function findFault(model: DiskModel, load: DiskLoad): FitRuling | undefined {
  const { basis, ruling } = diskState(model, load);
  const rulings = [
    basis === 'measured' ? [] : [ruling],
    basis === 'estimated' ? judgeRevocations(model, load) : [],
    findMissingFigure(model, load),
  ].flat();
  return worstFirst(rulings).find(({ verdict }) => verdict !== 'pass');
}

/** A probed model can lack its size, IOPS or throughput. */
function findMissingFigure(model: DiskModel, load: DiskLoad): FitRuling[] {
  const figures = [model.volume?.sizeBytes, ...Object.values<number>({ ...diskSpeed(model) })];
  if (model.confidence !== 'measured' || figures.every(Number.isFinite)) return [];
  const { ruling } = judgeFit(model, load);
  return ruling.id === 'undecided' && ruling.check.measured === undefined ? [ruling] : [];
}

function faultState(fault: FitRuling | undefined): State {
  if (fault === undefined) return 'fits';
  return fault.verdict === 'fail' ? 'short' : 'unknown';
}

/** The gauges that limit the load on a disk, provided that a probe confirms a plausible model. */
export function capacityGauges(model: DiskModel, { size, iops, mibPerS, health }: VolumeGauges): Gauge[] {
  const doubt = (use: Use): State => {
    const fault = findFault(model, use.disk());
    if (fault && !onlyLacksProbe(model, fault)) return faultState(fault);
    return fault && judgeRevocations(model, use.disk()).length > 0 ? 'unknown' : 'fits';
  };
  // A drive class has no IOPS limit to reach, so its estimate ends at the largest database.
  const range = (use: Use): State => {
    const load = use.disk();
    const isOpenEnded = iops.has === Infinity && diskState(model, load).basis === 'estimated';
    return isOpenEnded && load.databaseBytes > maxDatabaseBytes(load.sizing) ? 'unknown' : 'fits';
  };
  return [
    size,
    iops,
    mibPerS,
    { ...health, state: doubt },
    { resource: 'diskDatabaseBytes', has: Infinity, state: range },
  ];
}

function onlyLacksProbe(model: DiskModel, { id: reason, verdict }: FitRuling): boolean {
  // A plan never recommends an unlisted disk without a probe.
  if (verdict === 'fail' || (model.confidence !== 'measured' && isUnlisted(model.name))) return false;
  if (reason === 'assumed') return !isProbablySlow({ ...model, syncP99Ms: modelQuantileMs(model, 0.99) });
  return reason === 'undecided' || isDriveClass({ ...model, ...diskSpeed(model), reason });
}

/** Whether the only doubt about a disk is that its model stands for many products. */
export function isDriveClass(
  disk: Pick<DiskModel, 'confidence'> & { readonly reason?: string | undefined; readonly iops: number | null },
): boolean {
  return disk.reason === 'objection' && disk.confidence !== 'measured' && !Number.isFinite(disk.iops);
}

/** The rules of a volume: its size, its IOPS, its throughput, and its health. */
import { type DiskModel, isUnlisted, modelQuantileMs, type Speed } from '../../../../common/disk-models/index.ts';
import { worstFirst } from '../../../results/run/index.ts';
import { neededVolumeBytes } from '../../../rules/sizing.ts';
import { type Check, compareAmounts, type Demand, type Fault, NO_AMOUNTS, type Rule, type Setup } from './check.ts';
import { diskState } from '../../../rules/planning/disk-state.ts';
import {
  diskSpeed,
  type FitRuling,
  isDriveClass,
  isProbablySlow,
  judgeFit,
  judgeRevocations,
  shortfalls,
} from '../../../rules/planning/fit.ts';
import type { DiskLoad } from '../../../rules/planning/load.ts';
import { isSufficient, MAX_BURST_BUCKET_S, speedNeed } from '../../../rules/planning/need.ts';

const NEEDS_PROBE = { state: 'unknown', measure: 'disk' } as const;

export function sizeRule({ volume }: Setup, demand: Demand): Check | undefined {
  if (volume === undefined || volume.sizeBytes === Infinity) return undefined;
  const { sizing } = demand.disk();
  // A probe measures free space, which needs no allowance for the filesystem.
  const need = volume.model.confidence === 'measured' ? sizing.minVolumeBytes : neededVolumeBytes(sizing);
  return {
    resource: 'sizeBytes',
    basis: volume.basis,
    ...compareAmounts(volume.sizeBytes, demand.minVolumeBytes(), need),
  };
}

function speedRule(resource: keyof Speed): Rule {
  return ({ volume }, demand) => {
    if (volume === undefined) return undefined;
    const { model, basis } = volume;
    const has = diskSpeed(model)[resource];
    return {
      ...NO_AMOUNTS,
      resource,
      basis,
      has: has === Infinity ? null : has,
      need: () => speedNeed(demand.disk(), model.savedS ?? MAX_BURST_BUCKET_S)[resource],
      ...findShortfall(model, resource, demand.disk()),
    };
  };
}

function findShortfall(model: DiskModel, resource: keyof Speed, load: DiskLoad): Partial<Check> {
  const shortfall = shortfalls(model, load, Infinity).find((each) => each.resource === resource);
  if (shortfall === undefined) return {};
  if (shortfall.isAssumed) return { fault: NEEDS_PROBE };
  const { basis, ruling } = diskState(model, load);
  if (basis === 'measured') return { hasMargin: false, hasMinimum: ruling.verdict !== 'fail' };
  const hasMinimum = isSufficient(resource, shortfall.has, load, model.savedS ?? MAX_BURST_BUCKET_S, false);
  // A product's limits are exact, but a probe may have measured too little.
  if (!hasMinimum && (model.confidence !== 'measured' || judgeSpeed(model, load).verdict === 'fail'))
    return { hasMargin: false, hasMinimum };
  // Above a search that ended early, the disk may carry more than its estimate.
  return model.volume?.limit?.isStrict === Boolean(load.isStrict) ? { fault: NEEDS_PROBE } : { hasMargin: false };
}

export function healthRule({ volume }: Setup, demand: Demand): Check | undefined {
  return volume && healthCheck(toFault(findFault(volume.model, demand.disk())));
}

/** The same, provided that a probe confirms a plausible model. */
function confirmedHealthRule({ volume }: Setup, demand: Demand): Check | undefined {
  if (volume === undefined) return undefined;
  const ruling = findFault(volume.model, demand.disk());
  if (ruling === undefined || !onlyLacksProbe(volume.model, ruling)) return healthCheck(toFault(ruling));
  return healthCheck(judgeRevocations(volume.model, demand.disk()).length > 0 ? NEEDS_PROBE : undefined);
}

function healthCheck(fault: Fault | undefined): Check {
  return { ...NO_AMOUNTS, resource: 'disk', basis: 'current', fault };
}

function toFault(ruling: FitRuling | undefined): Fault | undefined {
  return ruling && (ruling.verdict === 'fail' ? { state: 'short' } : NEEDS_PROBE);
}

export const SPEED_RULES = [speedRule('iops'), speedRule('mibPerS')];
export const VOLUME_RULES = [sizeRule, ...SPEED_RULES, healthRule];
/** What limits the load on a disk of any size. */
export const CAPACITY_RULES = [...SPEED_RULES, confirmedHealthRule];

/** Judges a probed volume as if it were large enough. */
function judgeSpeed(model: DiskModel, load: DiskLoad): FitRuling {
  const { sizing } = load;
  return judgeFit(model, { ...load, sizing: { ...sizing, minVolumeBytes: 0, databaseBytes: 0 } }).ruling;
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

function onlyLacksProbe(model: DiskModel, { id: reason, verdict }: FitRuling): boolean {
  // A plan never recommends an unlisted disk without a probe.
  if (verdict === 'fail' || (model.confidence !== 'measured' && isUnlisted(model.name))) return false;
  if (reason === 'assumed') return !isProbablySlow({ ...model, syncP99Ms: modelQuantileMs(model, 0.99) });
  return reason === 'undecided' || isDriveClass({ ...model, ...diskSpeed(model), reason });
}

/** The one verdict on whether a model of a disk gives what a load needs. */
import { definedOf } from '../../../common/base/defined.ts';
import { modelQuantileMs, type DiskModel, type Speed } from '../../../common/disk-models/index.ts';
import { INSTANT_BYTES_PER_S } from '../../../common/disk-models/model.ts';
import { type Resources, type Verdict, worstFirst } from '../../results/run/index.ts';
import { firstTrue } from '../../results/stats/index.ts';
import { judgeModel, type ModelRuling } from '../disk-models.ts';
import { judgeDisk } from '../disk/checks.ts';
import type { Doubt } from '../disk/shapes.ts';
import type { Ruling } from '../ruling.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { feltOn } from './felt.ts';
import { type DiskLoad, type WriteLoad, writesOf } from './load.ts';
import { diskNeed, isEnough, keepsUp, MARGIN, MOST_SAVED_S } from './need.ts';

/** By default with burst credits used up. Infinity if no limit is known. */
export function speedOf(
  { limits, bytesPerS, volume }: DiskModel,
  rate: 'baselinePerS' | 'burstPerS' = 'baselinePerS',
): Speed {
  const limitOf = (unit: string): number | undefined => limits.find((limit) => limit.unit === unit)?.[rate];
  return {
    iops: Math.min(limitOf('writes') ?? Infinity, volume?.iops ?? Infinity),
    mibPerS: (limitOf('bytes') ?? (bytesPerS < INSTANT_BYTES_PER_S ? bytesPerS : Infinity)) / 2 ** 20,
  };
}

/** Credits never run out while the usual load stays within the baseline, with the margin. */
export function speedUnder(model: DiskModel, load: WriteLoad): Speed {
  const baseline = speedOf(model);
  const { usualShare } = feltOn({ ...baseline, savedS: 0 }, writesOf(load));
  return MARGIN * usualShare <= 1 ? speedOf(model, 'burstPerS') : baseline;
}

const UNITS = { sizeBytes: 'bytes', iops: 'IOPS', mibPerS: 'MiB/s' } as const;
const RESOURCES = Object.keys(UNITS) as (keyof Resources)[];

/** Less than is recommended. */
interface Lack {
  readonly resource: keyof Resources;
  readonly has: number;
  readonly needs: number;
  /** It would have enough if it saved up as much as any volume does, which is unknown. */
  readonly isAssumed: boolean;
}

export type FitRuling =
  | ModelRuling
  | Ruling<'beyond-limits', { verdict: Verdict }>
  | Ruling<'below-minimum' | 'undecided', { verdict: Verdict; check: ReturnType<typeof judgeDisk>[number] }>
  | Ruling<'below-recommended' | 'unknown-savings', { verdict: Verdict; measured: number; needed: number }>;

/** Its latency is assumed, and over the limit. */
export function isProbablySlow({
  confidence,
  syncP99Ms,
}: Pick<DiskModel, 'confidence'> & Pick<DiskJudgement, 'syncP99Ms'>): boolean {
  return confidence === 'low' && syncP99Ms >= DEFAULT_THRESHOLDS.walFsyncHealthyP99.value;
}

export interface DiskJudgement {
  readonly verdict: Verdict;
  /** With burst credits used up. */
  readonly syncP99Ms: number;
  /** Whether its size and limits are enough to recommend it, whatever its latency. */
  readonly meetsOrder: boolean;
}

/** `sizeBytes` is that of a product; a probed volume has its own. */
function resourcesOf(model: DiskModel, { iops, mibPerS }: Speed, sizeBytes: number): Partial<Resources> {
  if (model.confidence !== 'measured') return { sizeBytes, iops, mibPerS };
  // Earlier releases saved neither size nor IOPS.
  const known = (value: number): number | undefined => (Number.isFinite(value) ? value : undefined);
  return definedOf({ sizeBytes: model.volume?.sizeBytes, iops: known(iops), mibPerS: known(mibPerS) });
}

/** Where a probe has seen the volume carry as much, the margin for a calculation is not needed. */
export function shortfalls(
  model: DiskModel,
  load: DiskLoad,
  sizeBytes: number,
  speed = speedUnder(model, load),
): Omit<Lack, 'needs'>[] {
  const resources = resourcesOf(model, speed, sizeBytes);
  const isProbed = model.confidence === 'measured';
  const isShown = isProbed && wasProbedFor(model, load);
  const { savedS: mostSavedS = MOST_SAVED_S } = model;
  return RESOURCES.flatMap((resource) => {
    const has = resources[resource] ?? Infinity;
    const hasMargin = !isShown && !(isProbed && resource === 'sizeBytes');
    if (isEnough(resource, has, load, hasMargin ? (model.savedS ?? 0) : mostSavedS, hasMargin)) return [];
    return { resource, has, isAssumed: isEnough(resource, has, load, mostSavedS, true) };
  });
}

export function lacksOf(model: DiskModel, load: DiskLoad, sizeBytes: number, speed?: Speed): Lack[] {
  const need = diskNeed(load, model.savedS);
  return shortfalls(model, load, sizeBytes, speed).map((one) => ({ ...one, needs: need[one.resource] }));
}

/** What is only assumed fails no disk, so one of which it is unknown may save up as much as any. */
function leastOf({ savedS = MOST_SAVED_S }: DiskModel, load: DiskLoad): Resources {
  return diskNeed(load, savedS).minimum;
}

/** Below the minimum it fails, as in a probe. */
export function judgeFit(
  model: DiskModel,
  load: DiskLoad,
  sizeBytes = Infinity,
  speed = speedUnder(model, load),
): DiskJudgement & { readonly ruling: FitRuling } {
  const isProbed = model.confidence === 'measured';
  const has = resourcesOf(model, speed, sizeBytes);
  const checks = judgeDisk([{ has, minimum: leastOf(model, load), doubts: isProbed ? doubtsOf(model) : [] }]);
  const lacks = lacksOf(model, load, sizeBytes, speed);
  const others: FitRuling[] = [];
  for (const check of checks) {
    const { verdict } = check;
    if (verdict !== 'pass') others.push({ id: verdict === 'fail' ? 'below-minimum' : 'undecided', verdict, check });
  }
  const certain = lacks.filter(({ isAssumed }) => !isAssumed);
  for (const { resource, has: measured, needs: needed, isAssumed } of certain.length > 0 ? certain : lacks) {
    const id = isAssumed ? 'unknown-savings' : 'below-recommended';
    others.push({ id, verdict: 'inconclusive', measured, needed, unit: UNITS[resource] });
  }
  // What the probe said comes first.
  const all = isProbed && model.objection ? [judgeModel(model), ...others] : [...others, judgeModel(model)];
  const ruling = worstFirst(all)[0]!;
  return {
    verdict: ruling.verdict,
    ruling,
    syncP99Ms: Math.max(modelQuantileMs(model, 0.99), (1000 * model.writesPerSync) / speedOf(model).iops),
    meetsOrder: isProbed ? checks.every((check) => check.verdict !== 'fail') : certain.length === 0,
  };
}

/** A probe that gave no answer may have measured too little speed as well. */
function doubtsOf({ objection }: DiskModel): Doubt[] {
  if (objection?.verdict !== 'inconclusive') return [];
  return [{ code: 'probe', checks: ['iops', 'throughput'], rulesOut: ['fail'] }];
}

/** Its latency was measured under a load that needs as much. */
function wasProbedFor(model: DiskModel, load: DiskLoad): boolean {
  const { probedFor } = model.volume ?? {};
  const { iops, mibPerS } = leastOf(model, load);
  return probedFor !== undefined && probedFor.iops >= iops && probedFor.mibPerS >= mibPerS;
}

/** Whether the disk may be recommended: it is in doubt at worst. */
export function mayCarry({ verdict, meetsOrder }: Pick<DiskJudgement, 'verdict' | 'meetsOrder'>): boolean {
  return meetsOrder && verdict !== 'fail';
}

/** Each step is half a percent. */
const GROWTH = { least: 1e-3, most: 1e6, steps: 4096 };

/** The largest factor of growth that `isCarried`. Zero if there is none, and null if they all are. */
export function mostGrowth(isCarried: (factor: number) => boolean): number | null {
  if (isCarried(GROWTH.most)) return null;
  if (!isCarried(GROWTH.least)) return 0;
  const factorAt = (step: number): number => GROWTH.least * (GROWTH.most / GROWTH.least) ** (step / GROWTH.steps);
  return factorAt(firstTrue(1, GROWTH.steps, (step) => !isCarried(factorAt(step))) - 1);
}

/** How many times larger the cluster can be until the disk is too slow for it. `loadAt` gives the load of such a cluster. */
export function growthFactor(model: DiskModel, loadAt: (factor: number) => WriteLoad): number | null {
  if (judgeModel(model).verdict === 'fail') return 0;
  return mostGrowth((factor) => {
    const load = loadAt(factor);
    const terms = { savedS: model.savedS ?? MOST_SAVED_S, isStrict: load.isStrict };
    const speed = speedUnder(model, load);
    return (['iops', 'mibPerS'] as const).every((key) => keepsUp(key, speed[key], writesOf(load), terms));
  });
}

/** Decides whether a disk model meets a workload's requirements. Every command uses this rule. */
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

/** The disk's IOPS and throughput limits, by default without burst credits. A value is Infinity if no limit is known. */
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

/** The limits that apply under this load. Burst credits never run out while the average load, with its margin, stays within the baseline. */
export function speedUnder(model: DiskModel, load: WriteLoad): Speed {
  const baseline = speedOf(model);
  const { usualShare } = feltOn({ ...baseline, savedS: 0 }, writesOf(load));
  return MARGIN * usualShare <= 1 ? speedOf(model, 'burstPerS') : baseline;
}

const UNITS = { sizeBytes: 'bytes', iops: 'IOPS', mibPerS: 'MiB/s' } as const;
const RESOURCES = Object.keys(UNITS) as (keyof Resources)[];

/** A resource of which the disk has less than recommended. */
interface Lack {
  readonly resource: keyof Resources;
  readonly has: number;
  readonly needs: number;
  /** True if the shortfall disappears with the largest known burst allowance, and the disk's own allowance is unknown. */
  readonly isAssumed: boolean;
}

export type FitRuling =
  | ModelRuling
  | Ruling<'beyond-limits', { verdict: Verdict }>
  | Ruling<'below-minimum' | 'undecided', { verdict: Verdict; check: ReturnType<typeof judgeDisk>[number] }>
  | Ruling<'below-recommended' | 'unknown-savings', { verdict: Verdict; measured: number; needed: number }>;

/** Whether the disk's latency is only assumed, and over the limit. */
export function isProbablySlow({
  confidence,
  syncP99Ms,
}: Pick<DiskModel, 'confidence'> & Pick<DiskJudgement, 'syncP99Ms'>): boolean {
  return confidence === 'low' && syncP99Ms >= DEFAULT_THRESHOLDS.walFsyncHealthyP99.value;
}

export interface DiskJudgement {
  readonly verdict: Verdict;
  /** The fsync p99 without burst credits. */
  readonly syncP99Ms: number;
  /** Whether the disk's size and limits are sufficient to recommend it, regardless of latency. */
  readonly meetsOrder: boolean;
}

/** `sizeBytes` applies to a product. A probed volume has its measured size. */
function resourcesOf(model: DiskModel, { iops, mibPerS }: Speed, sizeBytes: number): Partial<Resources> {
  if (model.confidence !== 'measured') return { sizeBytes, iops, mibPerS };
  // Earlier releases saved neither size nor IOPS.
  const known = (value: number): number | undefined => (Number.isFinite(value) ? value : undefined);
  return definedOf({ sizeBytes: model.volume?.sizeBytes, iops: known(iops), mibPerS: known(mibPerS) });
}

/** Lists the resources that fall short. No margin is required if a probe has already tested the volume under an equal load. */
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

/** The minimum for this disk. If its burst allowance is unknown, assumes the largest, so that an assumption never fails a disk. */
function leastOf({ savedS = MOST_SAVED_S }: DiskModel, load: DiskLoad): Resources {
  return diskNeed(load, savedS).minimum;
}

/** Judges a disk against a load. A disk below the minimum fails, as it would in a probe. */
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
  // The probe's own finding takes precedence.
  const all = isProbed && model.objection ? [judgeModel(model), ...others] : [...others, judgeModel(model)];
  const ruling = worstFirst(all)[0]!;
  return {
    verdict: ruling.verdict,
    ruling,
    syncP99Ms: Math.max(modelQuantileMs(model, 0.99), (1000 * model.writesPerSync) / speedOf(model).iops),
    meetsOrder: isProbed ? checks.every((check) => check.verdict !== 'fail') : certain.length === 0,
  };
}

/** An inconclusive probe may also have underestimated IOPS and throughput. */
function doubtsOf({ objection }: DiskModel): Doubt[] {
  if (objection?.verdict !== 'inconclusive') return [];
  return [{ code: 'probe', checks: ['iops', 'throughput'], rulesOut: ['fail'] }];
}

/** Whether the disk was probed under a load at least as demanding as this one. */
function wasProbedFor(model: DiskModel, load: DiskLoad): boolean {
  const { probedFor } = model.volume ?? {};
  const { iops, mibPerS } = leastOf(model, load);
  return probedFor !== undefined && probedFor.iops >= iops && probedFor.mibPerS >= mibPerS;
}

/** Whether the disk can be recommended: it meets the requirements, and did not fail. */
export function mayCarry({ verdict, meetsOrder }: Pick<DiskJudgement, 'verdict' | 'meetsOrder'>): boolean {
  return meetsOrder && verdict !== 'fail';
}

/** The search range for growth factors. Each step is 0.5%. */
const GROWTH = { least: 1e-3, most: 1e6, steps: 4096 };

/** The largest growth factor for which `isCarried` is true. Returns 0 if there is none, and null if there is no upper limit. */
export function mostGrowth(isCarried: (factor: number) => boolean): number | null {
  if (isCarried(GROWTH.most)) return null;
  if (!isCarried(GROWTH.least)) return 0;
  const factorAt = (step: number): number => GROWTH.least * (GROWTH.most / GROWTH.least) ** (step / GROWTH.steps);
  return factorAt(firstTrue(1, GROWTH.steps, (step) => !isCarried(factorAt(step))) - 1);
}

/** How much the cluster can grow before the disk is too slow. `loadAt` returns the load at a given growth factor. */
export function growthFactor(model: DiskModel, loadAt: (factor: number) => WriteLoad): number | null {
  if (judgeModel(model).verdict === 'fail') return 0;
  return mostGrowth((factor) => {
    const load = loadAt(factor);
    const terms = { savedS: model.savedS ?? MOST_SAVED_S, isStrict: load.isStrict };
    const speed = speedUnder(model, load);
    return (['iops', 'mibPerS'] as const).every((key) => keepsUp(key, speed[key], writesOf(load), terms));
  });
}

/** Decides whether a disk model meets a workload's requirements. Every command uses this rule. */
import { MIB } from '../../../common/base/byte-units.ts';
import { definedOf } from '../../../common/base/defined.ts';
import { modelQuantileMs, type DiskModel, type Speed } from '../../../common/disk-models/index.ts';
import { INSTANT_BYTES_PER_S } from '../../../common/disk-models/model.ts';
import { type Resources, type Verdict, worstFirst } from '../../results/run/index.ts';
import { firstTrue } from '../../base/stats/index.ts';
import { judgeModel } from '../disk-models.ts';
import { judgeDisk } from '../disk/checks.ts';
import { baselineSpeed, creditLimits } from '../disk/credits.ts';
import type { Doubt } from '../disk/types.ts';
import type { Ruling } from '../ruling.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { doCreditsLast, restsOnCredits } from './credits.ts';
import { type DiskLoad, type WriteLoad, writeRatesWithBursts } from './load.ts';
import { coveredGrowth, diskState, type DiskState, wasProbedFor } from './disk-state.ts';
import { minimumNeed, isSufficient, passesDiskChecks, SAFETY_FACTOR, MAX_BURST_BUCKET_S, speedNeed } from './need.ts';

/** The disk's IOPS and throughput limits, by default without burst credits. A value is Infinity if no limit is known. */
export function diskSpeed(
  { limits, bytesPerS, volume }: DiskModel,
  rate: 'baselinePerS' | 'burstPerS' = 'baselinePerS',
): Speed {
  const limitPerS = (unit: string): number =>
    Math.min(...limits.filter((limit) => limit.unit === unit).map((limit) => limit[rate]));
  const transferBytesPerS = bytesPerS < INSTANT_BYTES_PER_S ? bytesPerS : Infinity;
  return {
    iops: Math.min(limitPerS('writes'), volume?.iops ?? Infinity),
    mibPerS: (Number.isFinite(limitPerS('bytes')) ? limitPerS('bytes') : transferBytesPerS) / MIB,
  };
}

/** The limits that apply under this load. */
export function speedUnderLoad(model: DiskModel, load: WriteLoad): Speed {
  const baseline = diskSpeed(model);
  return doCreditsLast(baseline, load) ? diskSpeed(model, 'burstPerS') : baseline;
}

const UNITS = { sizeBytes: 'bytes', iops: 'IOPS', mibPerS: 'MiB/s' } as const;
const RESOURCES = Object.keys(UNITS) as (keyof Resources)[];

/** A resource of which the disk has less than recommended. */
interface Shortfall {
  readonly resource: keyof Resources;
  readonly has: number;
  readonly needs: number;
  /**
   * The disk's burst allowance is unknown, so a probe under this load should decide. With the largest known allowance, a product has the
   * margin, or a probed volume has the minimum.
   */
  readonly isAssumed: boolean;
}

export type FitRuling =
  | DiskState['ruling']
  | Ruling<'beyond-limits', { verdict: Verdict }>
  | Ruling<'below-minimum' | 'undecided', { verdict: Verdict; check: DiskCheck }>
  | Ruling<
      'below-recommended' | 'unknown-savings' | 'slow-revocations',
      { verdict: Verdict; measured: number; needed: number }
    >;

/** Whether the disk's latency is only assumed, and over the limit. */
export function isProbablySlow({
  confidence,
  syncP99Ms,
}: Pick<DiskModel, 'confidence'> & Pick<DiskJudgement, 'syncP99Ms'>): boolean {
  return confidence === 'low' && syncP99Ms >= DEFAULT_THRESHOLDS.walFsyncHealthyP99.value;
}

export interface DiskJudgement {
  readonly verdict: Verdict;
  /** The fsync p99 at the IOPS limit that applies under the load. */
  readonly syncP99Ms: number;
  /** Whether the disk's size and limits are sufficient to recommend it, regardless of latency. */
  readonly meetsOrder: boolean;
}

/** `sizeBytes` applies to a product. A probed volume has its measured size. */
function knownResources(model: DiskModel, { iops, mibPerS }: Speed, sizeBytes: number): Partial<Resources> {
  if (model.confidence !== 'measured') return { sizeBytes, iops, mibPerS };
  // A short or rate-limited probe measures neither IOPS nor throughput.
  const known = (value: number): number | undefined => (Number.isFinite(value) ? value : undefined);
  return definedOf({ sizeBytes: model.volume?.sizeBytes, iops: known(iops), mibPerS: known(mibPerS) });
}

/**
 * Whether a passed probe stands in for the margin. Above the probed load it does so only for the default growth, and only for a disk with
 * room to spare: its fsync p99 is clear of the limit, and it has the minimum even without a burst allowance.
 */
function isVerifiedByProbe(model: DiskModel, load: WriteLoad): boolean {
  if (wasProbedFor(model, load)) return true;
  return wasProbedFor(model, load, coveredGrowth(modelQuantileMs(model, 0.99))) && hasMinimumSpeed(model, load, 0);
}

/** How a resource is compared with a load: with which burst allowance, and whether it needs the safety margin. */
interface Comparison {
  readonly burstAllowanceS: number;
  readonly needsMargin: boolean;
}

/** What a resource must meet. A probe that has verified the volume replaces the margin, and a probed size is all usable. */
function requiredComparison(model: DiskModel, load: WriteLoad, resource: keyof Resources): Comparison {
  const isMeasured = model.confidence === 'measured' && (resource === 'sizeBytes' || isVerifiedByProbe(model, load));
  return isMeasured
    ? { burstAllowanceS: model.savedS ?? MAX_BURST_BUCKET_S, needsMargin: false }
    : { burstAllowanceS: model.savedS ?? 0, needsMargin: true };
}

/** The most favorable comparison that a probe under this load could justify. */
function bestCaseComparison(model: DiskModel, load: WriteLoad): Comparison {
  const mayPassProbe =
    model.confidence === 'measured' && model.objection?.verdict !== 'fail' && !restsOnCredits(model, load);
  return { burstAllowanceS: model.savedS ?? MAX_BURST_BUCKET_S, needsMargin: !mayPassProbe };
}

/** Lists the resources that fall short. */
export function shortfalls(
  model: DiskModel,
  load: DiskLoad,
  sizeBytes: number,
  speed = speedUnderLoad(model, load),
): Omit<Shortfall, 'needs'>[] {
  const resources = knownResources(model, speed, sizeBytes);
  const { basis, ruling } = diskState(model, load);
  const exceedsMeasuredLimit = basis === 'measured' && ruling.verdict !== 'pass';
  const limitingResource = exceedsMeasuredLimit ? (ruling.limit.resource ?? 'iops') : undefined;
  return RESOURCES.flatMap((resource) => {
    const has = resources[resource] ?? Infinity;
    // A measurement replaces the estimates of the speed.
    if (basis !== 'estimated' && resource !== 'sizeBytes')
      return resource === limitingResource ? { resource, has, isAssumed: false } : [];
    const meets = ({ burstAllowanceS, needsMargin }: Comparison): boolean =>
      isSufficient(resource, has, load, burstAllowanceS, needsMargin);
    if (meets(requiredComparison(model, load, resource))) return [];
    return { resource, has, isAssumed: meets(bestCaseComparison(model, load)) };
  });
}

/** `needs` is the worst case, without a burst allowance, only for a shortfall that `isAssumed`. */
export function shortfallsWithNeeds(model: DiskModel, load: DiskLoad, sizeBytes: number, speed?: Speed): Shortfall[] {
  return shortfalls(model, load, sizeBytes, speed).map((shortfall) => {
    const { resource, has, isAssumed } = shortfall;
    if (resource === 'sizeBytes') return { ...shortfall, needs: load.sizing.volumeBytes };
    const needs = speedNeed(load, model.savedS ?? (isAssumed ? 0 : MAX_BURST_BUCKET_S))[resource];
    // A volume can reach its measured limit although it has the estimated minimum.
    const hasLimit = (model.volume?.limit ?? model.volume?.failedAt) !== undefined;
    return { ...shortfall, needs: hasLimit ? Math.max(needs, Math.ceil(SAFETY_FACTOR * has)) : needs };
  });
}

/** The limits that have no measurement error: those of a product, and the baseline of a probed volume whose credits this load uses up. */
function exactSpeed(model: DiskModel, load: WriteLoad, speed: Speed): Speed | undefined {
  if (model.confidence !== 'measured') return speed;
  const limits = creditLimits(model.limits);
  return limits.length === 0 || doCreditsLast(baselineSpeed(limits), load) ? undefined : baselineSpeed(limits);
}

type DiskCheck = ReturnType<typeof judgeDisk>[number];

/** Compares the disk with the minimum. If a measurement decides its speed, only its size is left to check. */
function checkMinimum(model: DiskModel, load: DiskLoad, sizeBytes: number, speed: Speed): DiskCheck[] {
  const checks = judgeDisk([
    {
      has: knownResources(model, speed, sizeBytes),
      exact: exactSpeed(model, load, speed),
      minimum: minimumNeed(load, model.savedS),
      doubts: model.confidence === 'measured' ? probeDoubts(model) : [],
    },
  ]);
  return diskState(model, load).basis === 'estimated' ? checks : checks.filter(({ id }) => id === 'size');
}

function judgeMinimum(checks: readonly DiskCheck[]): FitRuling[] {
  return checks.flatMap((check): FitRuling[] => {
    const { verdict } = check;
    return verdict === 'pass' ? [] : [{ id: verdict === 'fail' ? 'below-minimum' : 'undecided', verdict, check }];
  });
}

/** A shortfall that a burst allowance may cover is reported only if no other one is certain. */
function judgeMargin(lacks: readonly Shortfall[]): FitRuling[] {
  const certain = lacks.filter(({ isAssumed }) => !isAssumed);
  return (certain.length > 0 ? certain : lacks).map(({ resource, has, needs, isAssumed }) => ({
    id: isAssumed ? 'unknown-savings' : 'below-recommended',
    verdict: 'inconclusive',
    measured: has,
    needed: needs,
    unit: UNITS[resource],
  }));
}

/** A report shows one fsync p99 per disk, which includes the wait for its IOPS limit. */
function syncP99AtLimitMs(model: DiskModel, { basis, ruling }: DiskState, { iops }: Speed): number {
  const measuredMs = basis === 'measured' && ruling.verdict === 'pass' ? ruling.limit.conditions?.syncP99Ms : undefined;
  return measuredMs ?? Math.max(modelQuantileMs(model, 0.99), (1000 * model.writesPerSync) / iops);
}

/** Judges a disk against a load: by its latency or its probe, by the minimum, and by the margin. The worst finding decides. */
export function judgeFit(
  model: DiskModel,
  load: DiskLoad,
  sizeBytes = Infinity,
  speed = speedUnderLoad(model, load),
): DiskJudgement & { readonly ruling: FitRuling } {
  const state = diskState(model, load);
  const isProbed = model.confidence === 'measured';
  const isEstimated = state.basis === 'estimated';
  const checks = checkMinimum(model, load, sizeBytes, speed);
  const lacks = shortfallsWithNeeds(model, load, sizeBytes, speed);
  const estimates = [
    ...(isEstimated ? judgeRevocations(model, load) : []),
    ...judgeMinimum(checks),
    ...judgeMargin(lacks),
  ];
  // Among equal verdicts, the probe's own finding takes precedence.
  const hasProbeFinding = isProbed && (!isEstimated || model.objection !== undefined);
  const ruling = worstFirst(hasProbeFinding ? [state.ruling, ...estimates] : [...estimates, state.ruling])[0]!;
  const syncP99Ms = syncP99AtLimitMs(model, state, speed);
  const hasMinimum = checks.every(({ verdict }) => verdict !== 'fail');
  const hasMargin = lacks.every(({ isAssumed }) => isAssumed);
  return {
    verdict: ruling.verdict,
    ruling: ruling.id === 'p99' || ruling.id === 'assumed' ? { ...ruling, measured: syncP99Ms } : ruling,
    syncP99Ms,
    meetsOrder: isProbed && !restsOnCredits(model, load) ? hasMinimum : hasMargin,
  };
}

/**
 * etcd commits revocations one at a time, with two fsyncs each, so latency limits their rate whatever the IOPS. The burst is an
 * assumption, as is the latency of some disks, and neither can fail a disk.
 */
export function judgeRevocations(model: DiskModel, load: WriteLoad): FitRuling[] {
  const { revocationsPerS = 0, burstRevocationsPerS = 0 } = writeRatesWithBursts(load);
  const measured = 1000 / (2 * modelQuantileMs(model, 0.5));
  if (measured > burstRevocationsPerS) return [];
  const { id, verdict } = judgeModel(model);
  // Even a short probe gives the median.
  const isCertain = measured <= revocationsPerS && (verdict !== 'inconclusive' || id === 'provisional');
  return [
    {
      id: 'slow-revocations',
      verdict: isCertain ? 'fail' : 'inconclusive',
      measured,
      needed: isCertain ? revocationsPerS : burstRevocationsPerS,
    },
  ];
}

/** An inconclusive probe may also have underestimated IOPS and throughput. */
function probeDoubts({ objection }: DiskModel): Doubt[] {
  if (objection?.verdict !== 'inconclusive') return [];
  return [{ code: 'probe', checks: ['iops', 'throughput'], rulesOut: ['fail'] }];
}

/**
 * Whether a passed probe or a search covers this load, so that the estimates of IOPS and throughput do not decide. As in `probe --plan`, a single probe
 * counts only if the volume has the minimum.
 */
export function isCoveredByProbe(model: DiskModel, load: DiskLoad): boolean {
  const { basis, ruling } = diskState(model, load);
  return (
    ruling.verdict === 'pass' &&
    (basis === 'measured' || (isVerifiedByProbe(model, load) && hasMinimumSpeed(model, load)))
  );
}

/** Whether the disk can be recommended: it meets the requirements, and did not fail. */
export function isRecommendable({ verdict, meetsOrder }: Pick<DiskJudgement, 'verdict' | 'meetsOrder'>): boolean {
  return meetsOrder && verdict !== 'fail';
}

/** The search range for growth factors. Each step is 0.5%. */
const GROWTH = { min: 1e-3, max: 1e6, steps: 4096 };

/** The largest growth factor for which `isSupported` is true. Returns 0 if there is none, and null if there is no upper limit. */
export function maxGrowthFactor(isSupported: (factor: number) => boolean): number | null {
  if (isSupported(GROWTH.max)) return null;
  if (!isSupported(GROWTH.min)) return 0;
  const factorAt = (step: number): number => GROWTH.min * (GROWTH.max / GROWTH.min) ** (step / GROWTH.steps);
  return factorAt(firstTrue(1, GROWTH.steps, (step) => !isSupported(factorAt(step))) - 1);
}

/** How much the cluster can grow before the disk is too slow. `loadAt` returns the load at a given growth factor. */
export function growthFactor(model: DiskModel, loadAt: (factor: number) => WriteLoad): number | null {
  return maxGrowthFactor((factor) => keepsUp(model, loadAt(factor)));
}

/** Whether the load is within the disk's measured limit, or else within its estimated one. */
export function keepsUp(model: DiskModel, load: WriteLoad): boolean {
  const { basis, ruling } = diskState(model, load);
  return basis === 'measured' ? ruling.verdict === 'pass' : !isTooSlow(model, load);
}

/** Whether the disk fails under this load, whatever its size. */
export function isTooSlow(model: DiskModel, load: WriteLoad): boolean {
  const { basis, ruling } = diskState(model, load);
  return ruling.verdict === 'fail' || (basis === 'estimated' && !hasMinimumSpeed(model, load));
}

function hasMinimumSpeed(model: DiskModel, load: WriteLoad, savedS = model.savedS ?? MAX_BURST_BUCKET_S): boolean {
  if (judgeRevocations(model, load).some(({ verdict }) => verdict === 'fail')) return false;
  const terms = { savedS, isStrict: load.isStrict };
  const speed = speedUnderLoad(model, load);
  return (['iops', 'mibPerS'] as const).every((key) =>
    passesDiskChecks(key, speed[key], writeRatesWithBursts(load), terms),
  );
}

/** Whether the only doubt about a disk is that its model stands for many products. */
export function isDriveClass(
  disk: Pick<DiskModel, 'confidence'> & { readonly reason?: string | undefined; readonly iops: number | null },
): boolean {
  return disk.reason === 'objection' && disk.confidence !== 'measured' && !Number.isFinite(disk.iops);
}

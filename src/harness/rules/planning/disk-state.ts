/** What a disk's model says about one load. The verdict, the shortfalls and the limits all start from this state. */
import type { DiskModel } from '../../../common/disk-models/index.ts';
import type { MeasuredLimit, ProbedWrites } from '../../../common/disk-models/model.ts';
import type { Verdict } from '../../results/run/index.ts';
import { judgeModel, type ModelRuling } from '../disk-models.ts';
import type { Ruling } from '../ruling.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { restsOnCredits } from './credits.ts';
import { type DiskLoad, type WriteLoad, writeRatesWithBursts } from './load.ts';
import { MAX_BURST_BUCKET_S, passesDiskChecks } from './need.ts';

/** Allows for rounding, so that the measured cluster itself is within its limit. */
const RATE_TOLERANCE = 1.001;
/** Users probe whole nodes or jobs, so a pass covers half of one more. Assumed: but never more than this multiple of its writes. */
const MAX_ROUNDING = 1.05;
/** A plan also grows the writes of the idle control plane, which `probe --jobs` does not. Source: that difference over the default horizon. */
const IDLE_GROWTH = { writesPerS: 4, walBytesPerS: 3000, burstWritesPerS: 12, burstWalBytesPerS: 9000 };
/** Assumed: the database only lengthens compactions, and a limit is no more precise than this. */
const DATABASE_TOLERANCE = 1.2;
/** Below 30 random writes/s, over 1% of fsyncs follow a rest of 100 ms. This has a plan's safety factor. */
const MIN_AWAKE_WRITES_PER_S = 60;

export type LimitRuling = Ruling<
  'measured-limit',
  { verdict: Verdict; limit: Pick<MeasuredLimit, 'text' | 'resource' | 'conditions'> }
>;
export type UntestedRuling =
  | Ruling<'larger-database' | 'sleeps', { verdict: 'inconclusive'; measured: number }>
  | Ruling<'provisional', { verdict: 'inconclusive' }>
  | Ruling<'unconfirmed-limit', { verdict: 'inconclusive'; limit: Pick<MeasuredLimit, 'text'> }>;

export type DiskState =
  /** A search decides, and replaces the estimates of IOPS and throughput. */
  | { readonly basis: 'measured'; readonly ruling: LimitRuling }
  /** The probe did not cover this load, and no estimate can. */
  | { readonly basis: 'untested'; readonly ruling: UntestedRuling }
  /** The ruling applies under any load, and the estimates can only make it worse. */
  | { readonly basis: 'estimated'; readonly ruling: ModelRuling };

const PROVISIONAL: DiskState = { basis: 'untested', ruling: { id: 'provisional', verdict: 'inconclusive' } };

type Load = WriteLoad & Partial<Pick<DiskLoad, 'databaseBytes'>>;

export function diskState(model: DiskModel, load: Load): DiskState {
  const shown = judgeInService(model, load);
  if (shown) return shown;
  const own = judgeModel(model, wasProbedFor(model, load));
  const searched = compareWithSearch(model, load);
  // Without an objection, the model's latencies are those of a load that the search has judged.
  const dependsOnLoad = model.objection ? model.objection.kind === 'load' : own.id !== 'stall';
  if (searched && (dependsOnLoad || (searched.ruling.verdict === 'fail' && own.verdict !== 'fail'))) return searched;
  const { wakeUpMs } = model.volume ?? {};
  if (own.verdict === 'pass' && wakeUpMs !== undefined && load.writesPerS < MIN_AWAKE_WRITES_PER_S)
    return { basis: 'untested', ruling: { id: 'sleeps', verdict: 'inconclusive', measured: wakeUpMs } };
  return { basis: 'estimated', ruling: own };
}

/** Source: a plan's default growth of 2% per month for 24 months, which is a factor of 1.61. */
const MAX_GROWTH_AFTER_PROBE = 1.61;

/** The multiple of a passed load that the pass covers, if the disk's limits allow it. Growth needs an fsync p99 clear of its limit. */
export function coveredGrowth(syncP99Ms: number): number {
  const { thinMargin, walFsyncHealthyP99 } = DEFAULT_THRESHOLDS;
  return syncP99Ms < thinMargin.value * walFsyncHealthyP99.value ? MAX_GROWTH_AFTER_PROBE : 1;
}

/** A running cluster's own latency counts as a probe of the load that it carried. Known limits decide on any load above that. */
function judgeInService(model: DiskModel, load: Load): DiskState | undefined {
  const { inService, limits } = model;
  if (inService === undefined) return undefined;
  if (inService.verdict === 'fail')
    return { basis: 'estimated', ruling: { id: 'objection', verdict: 'fail', objection: inService } };
  const { syncP99Ms, passedLoad } = inService;
  const growth = limits.length === 0 ? coveredGrowth(syncP99Ms) : 1;
  if (!wasProbedFor({ ...model, volume: { passedLoad } }, load, growth)) return undefined;
  const limit = { text: 'the running cluster', conditions: { databaseBytes: passedLoad.databaseBytes, syncP99Ms } };
  return { basis: 'measured', ruling: { id: 'measured-limit', verdict: 'pass', limit } };
}

/**
 * A load fails if its writes and bytes both reach a clear failure, and passes if nothing exceeds the confirmed limit. Returns undefined if
 * the search says nothing about the load.
 */
function compareWithSearch(model: DiskModel, load: Load): DiskState | undefined {
  const { limit, failedAt } = model.volume ?? {};
  const { isStrict = false, databaseBytes = 0 } = load;
  const measured = (verdict: Verdict): DiskState => ({
    basis: 'measured',
    ruling: { id: 'measured-limit', verdict, limit: limit ?? failedAt! },
  });
  const failure = isStrict || !failedAt?.isStrict ? failedAt : undefined;
  if (
    failure &&
    (['writesPerS', 'walBytesPerS'] as const).every((rate) => RATE_TOLERANCE * load[rate] >= failure[rate])
  )
    return measured('fail');
  if (limit === undefined || restsOnCredits(model, load)) return undefined;

  if (!isWithin(load, limit.writes, RATE_TOLERANCE)) {
    if (limit.isUnconfirmed)
      return { basis: 'untested', ruling: { id: 'unconfirmed-limit', verdict: 'inconclusive', limit } };
    const isOpen = (limit.isLowerBound && !failure) || (limit.isStrict && !isStrict);
    return isOpen ? undefined : measured('inconclusive');
  }
  if (isStrict && !limit.isStrict) return undefined;
  const testedBytes = limit.conditions?.databaseBytes ?? Infinity;
  if (databaseBytes <= DATABASE_TOLERANCE * testedBytes)
    return model.probe?.isProvisional ? PROVISIONAL : measured('pass');
  if (limit.isLowerBound && !failure) return undefined;
  return { basis: 'untested', ruling: { id: 'larger-database', verdict: 'inconclusive', measured: testedBytes } };
}

function isWithin(
  load: WriteLoad,
  probed: ProbedWrites,
  tolerance: number,
  extra: Partial<ProbedWrites> = {},
): boolean {
  const writes = writeRatesWithBursts(load);
  const rates = Object.keys(probed) as (keyof ProbedWrites)[];
  return rates.every((rate) => (writes[rate] ?? 0) <= tolerance * probed[rate] + (extra[rate] ?? 0));
}

/** Whether the disk passed a probe whose load, multiplied by `growth`, is at least as demanding as this one. */
export function wasProbedFor(model: DiskModel, load: Load, growth = 1): boolean {
  const { passedLoad, probedFor } = model.volume ?? {};
  const { isStrict, databaseBytes = 0 } = load;
  if (restsOnCredits(model, load)) return false;
  if (passedLoad === undefined) {
    // Such a model knows its load at most by the minimum for it.
    const isEnough = (key: 'iops' | 'mibPerS'): boolean =>
      passesDiskChecks(key, probedFor![key], writeRatesWithBursts(load), { savedS: MAX_BURST_BUCKET_S, isStrict });
    return probedFor !== undefined && isEnough('iops') && isEnough('mibPerS');
  }
  const rounding = Math.min(MAX_ROUNDING, 1 + 0.5 / (passedLoad.size?.count ?? Infinity));
  return (
    isWithin(
      load,
      passedLoad.writes,
      RATE_TOLERANCE * rounding * growth,
      passedLoad.size?.unit === 'jobs' ? IDLE_GROWTH : {},
    ) &&
    databaseBytes <= DATABASE_TOLERANCE * growth * passedLoad.databaseBytes &&
    (passedLoad.isStrict || !isStrict)
  );
}

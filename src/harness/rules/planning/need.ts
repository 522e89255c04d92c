/** Volume requirements for a workload. At the minimum, the modeled writes just pass the disk checks. The recommendation adds a margin. */
import { newCache } from '../../../common/base/cache.ts';
import type { Speed } from '../../../common/disk-models/index.ts';
import type { Resources } from '../../results/run/index.ts';
import { firstTrue } from '../../base/stats/index.ts';
import { isWithinLimits } from '../disk/checks.ts';
import { DEVICE_WRITES_PER_SYNC } from '../disk/writes.ts';
import { neededVolumeBytes } from '../sizing.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { type PredictedLatency, predictLatency, type Writes } from './predicted-latency.ts';
import { type DiskLoad, type WriteLoad, writeRatesWithBursts } from './load.ts';

/** The inherited fields hold the recommended values. */
export interface DiskNeed extends Resources {
  readonly burstWritesPerS: number;
  /** WAL and database writes combined. */
  readonly burstBytesPerS: number;
  readonly minimum: Resources;
}

/** Assumed. The plan's write rates are within a factor of two of published ones; see docs/internals/validation.md. */
export const SAFETY_FACTOR = 2;
/** The largest known burst allowance, in seconds of unused IOPS. Source: as for `savedS` of gp3. */
export const MAX_BURST_BUCKET_S = 1;

/** The increments in which IOPS and throughput are recommended. */
const STEPS = { iops: 50, mibPerS: 1 };
const MAX_STEPS = 1e8;
/** However light the workload, one throttled fsync must take less than the p99 limit. This is the first step at which it does. */
const MIN_RECOMMENDED_IOPS = roundUp(
  1 + (1000 * DEVICE_WRITES_PER_SYNC) / DEFAULT_THRESHOLDS.walFsyncHealthyP99.value,
  STEPS.iops,
);

/** What to provision for a new volume. An unknown burst allowance counts as the largest known one, which only a probe can confirm. */
export function diskNeed(load: DiskLoad, savedS = MAX_BURST_BUCKET_S): DiskNeed {
  const { burstWritesPerS, burstWalBytesPerS } = writeRatesWithBursts(load);
  return {
    burstWritesPerS,
    burstBytesPerS: 2 * burstWalBytesPerS,
    sizeBytes: load.sizing.volumeBytes,
    ...speedNeed(load, savedS),
    minimum: minimumNeed(load, savedS),
  };
}

export function minimumNeed(load: DiskLoad, savedS = MAX_BURST_BUCKET_S): Resources {
  return {
    sizeBytes: load.sizing.minVolumeBytes,
    ...minSpeed(writeRatesWithBursts(load), { savedS, isStrict: load.isStrict }),
  };
}

/** The least IOPS and throughput that carry the writes with the margin, on a volume with a burst allowance of `savedS`. */
export function speedNeed(load: WriteLoad, savedS: number): Speed {
  return withMargin(minSpeed(writeRatesWithBursts(load), { savedS, isStrict: load.isStrict }));
}

export function withMargin({ iops, mibPerS }: Speed): Speed {
  return { iops: Math.max(SAFETY_FACTOR * iops, MIN_RECOMMENDED_IOPS), mibPerS: SAFETY_FACTOR * mibPerS };
}

/** Whether `has` meets the minimum, or with `hasMargin` the need. This check is much faster than the search in `speedNeed`. */
export function isSufficient(
  resource: keyof Resources,
  has: number,
  load: DiskLoad,
  savedS: number,
  hasMargin: boolean,
): boolean {
  if (resource === 'sizeBytes') return has >= (hasMargin ? neededVolumeBytes(load.sizing) : load.sizing.minVolumeBytes);
  if (hasMargin && resource === 'iops' && has < MIN_RECOMMENDED_IOPS) return false;
  const steps = Math.floor(has / (hasMargin ? SAFETY_FACTOR : 1) / STEPS[resource]);
  return (
    steps === Infinity ||
    (steps > 0 &&
      passesDiskChecks(resource, steps * STEPS[resource], writeRatesWithBursts(load), {
        savedS,
        isStrict: load.isStrict,
      }))
  );
}

interface CheckOptions {
  readonly savedS: number;
  readonly isStrict?: boolean | undefined;
}

export function minSpeed(writes: Writes, terms: CheckOptions): Speed {
  const passesAt = diskChecksFor(writes, terms);
  const findMinimum = (key: keyof Speed): number => {
    const passes = (steps: number): boolean => passesAt(key, steps * STEPS[key]);
    let enough = 1;
    while (enough < MAX_STEPS && !passes(enough)) enough *= 4;
    return STEPS[key] * firstTrue(Math.floor(enough / 4) + 1, enough, passes);
  };
  return { iops: findMinimum('iops'), mibPerS: findMinimum('mibPerS') };
}

/** `passesDiskChecks` also checks higher write rates: the next powers of this ratio, up to about three times the rate. */
const LOOKAHEAD = { ratio: 1.2, steps: 6 };

/** A plan repeats the same few hundred checks for all of its disks. */
const cachedChecks = newCache<DiskChecks>({ maxEntries: 5_000 });

type DiskChecks = (key: keyof Speed, value: number) => boolean;

function diskChecksFor(writes: Writes, terms: CheckOptions): DiskChecks {
  return cachedChecks(JSON.stringify([writes, terms]), () => {
    const cached = { iops: newCache<boolean, number>(), mibPerS: newCache<boolean, number>() };
    return (key, value) => cached[key](value, () => passesWithLookahead(key, value, writes, terms));
  });
}

/** Whether etcd passes the disk checks with this much of one resource and an unlimited amount of the other. */
export function passesDiskChecks(key: keyof Speed, value: number, writes: Writes, terms: CheckOptions): boolean {
  return value === Infinity || diskChecksFor(writes, terms)(key, value);
}

/**
 * Sizing by a p99 has two pitfalls. Quiet periods can hide a slow burst, so that a heavier workload would seem to need less; the burst
 * must therefore pass by itself. Slow samples also have no effect until they reach 1%, and then the p99 jumps; n times the writes must
 * therefore pass on n² times the limits, which raises the requirement gradually before that point.
 */
function passesWithLookahead(
  key: keyof Speed,
  value: number,
  writes: Writes,
  { savedS, isStrict }: CheckOptions,
): boolean {
  const predict = (n: number): PredictedLatency =>
    predictLatency({ iops: Infinity, mibPerS: Infinity, [key]: value * n ** 2, savedS }, scaleWrites(writes, n), {
      needsP99: false,
    });
  const rate = Math.max(1, writes.writesPerS);
  const next = LOOKAHEAD.ratio ** Math.ceil(Math.log(rate) / Math.log(LOOKAHEAD.ratio)) / rate;
  const factors = Array.from({ length: LOOKAHEAD.steps }, (_, i) => next * LOOKAHEAD.ratio ** i);
  const now = predict(1);
  if (!isWithinLimits(now.burst(), isStrict) || !isWithinLimits(now.window(), isStrict)) return false;
  return factors.every((n) => isWithinLimits(predict(n).window(), isStrict));
}

export function scaleWrites(writes: Writes, factor: number): Writes {
  return {
    writesPerS: factor * writes.writesPerS,
    walBytesPerS: factor * writes.walBytesPerS,
    burstWritesPerS: factor * writes.burstWritesPerS,
    burstWalBytesPerS: factor * writes.burstWalBytesPerS,
    revocationsPerS: factor * (writes.revocationsPerS ?? 0),
    burstRevocationsPerS: factor * (writes.burstRevocationsPerS ?? 0),
  };
}

function roundUp(value: number, step: number): number {
  return step * Math.ceil(value / step);
}

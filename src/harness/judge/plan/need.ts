/** Volume requirements for a workload. At the minimum, the modeled writes just pass the disk checks. The recommendation is twice that. */
import type { Speed } from '../../../common/disk-models/index.ts';
import type { Resources } from '../../results/run/index.ts';
import { firstTrue } from '../../results/stats/index.ts';
import { isWithinLimits } from '../disk/checks.ts';
import { type Felt, feltOn, type Writes } from './felt.ts';
import { type DiskLoad, writesOf } from './load.ts';

/** The inherited fields hold the recommended values. */
export interface DiskNeed extends Resources {
  readonly burstWritesPerS: number;
  /** WAL and database writes combined. */
  readonly burstBytesPerS: number;
  readonly minimum: Resources;
}

/** Assumed. The plan's write rates are within a factor of two of published ones; see docs/validation.md. */
export const MARGIN = 2;
/** The largest known burst allowance, in seconds of unused IOPS. Source: as for `savedS` of gp3. */
export const MOST_SAVED_S = 1;

const MIB = 2 ** 20;
/**
 * Targets for copying the database. Source: etcd's hardware guide has 10 MB/s for 100 MB and 100 MB/s for 1 GB. The longest time is
 * assumed.
 */
const COPY = { usualS: 10, enoughBytesPerS: 100e6, longestS: 30 };

/** The increments in which IOPS and throughput are recommended. */
const STEPS = { iops: 50, mibPerS: 1 };
const MAX_STEPS = 1e8;

/** Computes the requirements. An unknown burst allowance counts as zero. */
export function diskNeed(load: DiskLoad, savedS = 0): DiskNeed {
  const { minVolumeBytes, volumeBytes } = load.sizing;
  const writes = writesOf(load);
  const { burstWritesPerS, burstWalBytesPerS } = writes;
  const minimum = leastSpeed(writes, { savedS, isStrict: load.isStrict });
  return {
    burstWritesPerS,
    burstBytesPerS: 2 * burstWalBytesPerS,
    sizeBytes: volumeBytes,
    iops: MARGIN * minimum.iops,
    mibPerS: Math.max(MARGIN * minimum.mibPerS, copyMiBPerS(load)),
    minimum: { sizeBytes: minVolumeBytes, ...minimum },
  };
}

function copyMiBPerS({ databaseBytes, walBytesPerS }: DiskLoad): number {
  const forCopy = Math.max(Math.min(databaseBytes / COPY.usualS, COPY.enoughBytesPerS), databaseBytes / COPY.longestS);
  return roundUp((forCopy + 2 * walBytesPerS) / MIB, 5);
}

/** Whether `has` meets the minimum, or with `hasMargin` the recommendation. This check is much faster than the search in `diskNeed`. */
export function isEnough(
  resource: keyof Resources,
  has: number,
  load: DiskLoad,
  savedS: number,
  hasMargin: boolean,
): boolean {
  if (resource === 'sizeBytes') return has >= load.sizing[hasMargin ? 'volumeBytes' : 'minVolumeBytes'];
  if (hasMargin && resource === 'mibPerS' && has < copyMiBPerS(load)) return false;
  const steps = Math.floor(has / (hasMargin ? MARGIN : 1) / STEPS[resource]);
  return (
    steps === Infinity ||
    (steps > 0 && keepsUp(resource, steps * STEPS[resource], writesOf(load), { savedS, isStrict: load.isStrict }))
  );
}

interface Terms {
  readonly savedS: number;
  readonly isStrict?: boolean | undefined;
}

export function leastSpeed(writes: Writes, terms: Terms): Speed {
  const least = (key: keyof Speed): number => {
    const passes = (steps: number): boolean => keepsUp(key, steps * STEPS[key], writes, terms);
    let enough = 1;
    while (enough < MAX_STEPS && !passes(enough)) enough *= 4;
    return STEPS[key] * firstTrue(Math.floor(enough / 4) + 1, enough, passes);
  };
  return { iops: least('iops'), mibPerS: least('mibPerS') };
}

/** `keepsUp` also checks higher write rates: the next powers of this ratio, up to about three times the rate. */
const AHEAD = { ratio: 1.2, steps: 6 };

/** Caches `keepsUp`. A plan repeats the same few hundred checks for all of its disks. */
const answers = new Map<string, boolean>();
const MOST_ANSWERS = 20_000;

/** Whether etcd passes the disk checks with this much of one resource and an unlimited amount of the other. */
export function keepsUp(...question: Parameters<typeof passesAhead>): boolean {
  const [, value] = question;
  if (value === Infinity) return true;
  const id = JSON.stringify(question);
  if (answers.size >= MOST_ANSWERS) answers.clear();
  if (!answers.has(id)) answers.set(id, passesAhead(...question));
  return answers.get(id)!;
}

/**
 * Sizing by a p99 has two pitfalls. Quiet periods can hide a slow burst, so that a heavier workload would seem to need less; the burst
 * must therefore pass by itself. Slow samples also have no effect until they reach 1%, and then the p99 jumps; n times the writes must
 * therefore pass on n² times the limits, which raises the requirement gradually before that point.
 */
function passesAhead(key: keyof Speed, value: number, writes: Writes, { savedS, isStrict }: Terms): boolean {
  const felt = (n: number): Felt =>
    feltOn({ iops: Infinity, mibPerS: Infinity, [key]: value * n ** 2, savedS }, timesWrites(writes, n), {
      needsP99: false,
    });
  const rate = Math.max(1, writes.writesPerS);
  const next = AHEAD.ratio ** Math.ceil(Math.log(rate) / Math.log(AHEAD.ratio)) / rate;
  const factors = Array.from({ length: AHEAD.steps }, (_, i) => next * AHEAD.ratio ** i);
  const now = felt(1);
  if (!isWithinLimits(now.burst(), isStrict) || !isWithinLimits(now.window(), isStrict)) return false;
  return factors.every((n) => isWithinLimits(felt(n).window(), isStrict));
}

function timesWrites(writes: Writes, factor: number): Writes {
  return {
    writesPerS: factor * writes.writesPerS,
    walBytesPerS: factor * writes.walBytesPerS,
    burstWritesPerS: factor * writes.burstWritesPerS,
    burstWalBytesPerS: factor * writes.burstWalBytesPerS,
  };
}

function roundUp(value: number, step: number): number {
  return step * Math.ceil(value / step);
}

/** What the kernel's disk counters show about a probe: other processes' I/O, burst credits, and cgroup limits that were reached. */
import { spanEndS } from '../../results/merged-series.ts';
import type { Volume } from '../../results/run/index.ts';
import { largest, median, sum } from '../../base/stats/index.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import type { UnjudgedProbe } from './types.ts';
import { MIN_MEASURED_SHARE } from './volume.ts';
import type { Period } from './windows.ts';

const { neighbourBytesPerS, dominantShare, burstCredits, neighbourContrast } = DEFAULT_THRESHOLDS;

/** One disk's I/O during a period on the time axis of the probe's `series`. Earlier steps have negative times. */
export interface ActivitySample extends Period {
  readonly writes: number;
  readonly writtenBytes: number;
  /** A lower bound on what other processes read and wrote. */
  readonly otherBytes: number;
}

export interface DiskActivity {
  readonly samples: readonly ActivitySample[];
  /** The visible process that wrote the most while it had a file on this disk open for writing. */
  readonly topWriter?: { readonly command: string; readonly writtenBytes: number } | undefined;
  /** The disk's write rate without the probe: the lower of those before and after it. */
  readonly idleWritesPerS?: number | undefined;
}

export interface OtherIo {
  readonly peakBytesPerS: number;
  readonly command: string | undefined;
  /** Set if the disk was also busy before and after the probe. */
  readonly idleWritesPerS?: number;
}

const lengthS = ({ fromS, toS }: Period): number => toS - fromS;

/** Assumed: fewer seconds do not show how the disk behaves with or without other I/O. */
const MIN_COMPARED_S = 5;
/** Assumed: a process with less of the other I/O is a bystander. Sampling misses a part of a short-lived writer's I/O. */
const MIN_NAMED_SHARE = 0.1;

/**
 * Returns the I/O of other processes, if the calls of at least `slowMs` came with it. If it never paused, it must have taken a large part
 * of what the disk delivers.
 */
export function findOtherIo(probe: UnjudgedProbe, activity: DiskActivity, slowMs: number): OtherIo | undefined {
  const { series = [], traits, durationS = 0 } = probe;
  const { idleWritesPerS = 0 } = activity;
  const { busy, otherBytes, ...found } = summarizeOtherIo(activity, durationS);
  if (idleWritesPerS >= dominantShare.value * (traits?.iops ?? Infinity)) return { ...found, idleWritesPerS };
  const [sharedMs, aloneMs]: [number[], number[]] = [[], []];
  for (const second of series) {
    // A call belongs to the second in which it ended.
    const isShared = busy.some(({ fromS, toS }) => toS > second.t - second.max / 1000 && fromS < spanEndS(second));
    (isShared ? sharedMs : aloneMs).push(second.max);
  }
  if (aloneMs.length < MIN_COMPARED_S)
    return otherBytes / durationS >= dominantShare.value * (traits?.bytesPerS ?? Infinity) ? found : undefined;
  const isConcentrated = (minMs: number): boolean => {
    const countSlow = (longestMs: readonly number[]): number => longestMs.filter((ms) => ms >= minMs).length;
    const [shared, alone] = [countSlow(sharedMs), countSlow(aloneMs)];
    return shared > alone && shared / sharedMs.length >= (neighbourContrast.value * alone) / aloneMs.length;
  };
  // A disk can have one slow call in many seconds on its own, and far slower ones in most seconds with the other I/O.
  const typicalMs = sharedMs.length < MIN_COMPARED_S ? 0 : dominantShare.value * median(sharedMs);
  return isConcentrated(Math.max(slowMs, typicalMs)) ? found : undefined;
}

/** `busy` holds the samples with enough other I/O to affect a disk. */
export function summarizeOtherIo(
  { samples, topWriter }: DiskActivity,
  durationS: number,
): OtherIo & { readonly busy: readonly Period[]; readonly otherBytes: number } {
  const during = samples.filter(({ fromS, toS }) => toS > 0 && fromS < durationS);
  const otherBytes = sum(during, (sample) => sample.otherBytes);
  const isNamed = topWriter !== undefined && topWriter.writtenBytes >= MIN_NAMED_SHARE * otherBytes;
  return {
    otherBytes,
    busy: during.filter((sample) => sample.otherBytes >= neighbourBytesPerS.value * lengthS(sample)),
    peakBytesPerS: peakRate(during, 'otherBytes'),
    command: isNamed ? topWriter.command : undefined,
  };
}

/** Returns the peak rate of a disk that exceeded its final rate for longer than a short allowance permits, and then stopped doing so. */
export function findBurstRate(
  { samples }: DiskActivity,
  counter: 'writes' | 'writtenBytes',
  finalPerS: number,
  durationS: number,
): number | undefined {
  const during = samples.filter(({ toS }) => toS <= durationS);
  let usedS = 0;
  let peak = { usedS: 0, at: 0 };
  for (const [at, sample] of during.entries()) {
    usedS = Math.max(0, usedS + (MIN_MEASURED_SHARE * sample[counter]) / finalPerS - lengthS(sample));
    if (usedS > peak.usedS) peak = { usedS, at };
  }
  const hasEnded = durationS - (during[peak.at]?.toS ?? 0) >= burstCredits.value;
  return peak.usedS >= burstCredits.value && hasEnded ? peakRate(during, counter) : undefined;
}

function peakRate(samples: readonly ActivitySample[], counter: Exclude<keyof ActivitySample, keyof Period>): number {
  return largest([0, ...samples.map((sample) => sample[counter] / lengthS(sample))]);
}

type IoLimit = NonNullable<Volume['ioLimits']>[number];

/** Returns the cgroup limits that the probe reached, without their other values. */
export function reachedLimits(
  limits: readonly IoLimit[],
  traits: UnjudgedProbe['traits'],
  { samples }: DiskActivity = { samples: [] },
): IoLimit[] {
  const isReached = (limit: number | undefined, perS: number): boolean =>
    perS >= MIN_MEASURED_SHARE * (limit ?? Infinity);
  return limits.flatMap(({ writesPerS, writeBytesPerS, ...where }) => {
    const reached = {
      ...(isReached(writesPerS, traits?.iops ?? peakRate(samples, 'writes')) && { writesPerS }),
      ...(isReached(writeBytesPerS, traits?.bytesPerS ?? peakRate(samples, 'writtenBytes')) && { writeBytesPerS }),
    };
    return Object.keys(reached).length === 0 ? [] : { ...where, ...reached };
  });
}

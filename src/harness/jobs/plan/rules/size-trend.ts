/** Finds the growth in a database's daily peaks. Unless they say otherwise, the thresholds were set on seeds 1 and 2 of test/bench/plan-backtest.mjs. */
import { largest, median, robustDeviation, smallest, sum } from '../../../base/stats/index.ts';

export const DAY_S = 86_400;
export const WEEK_DAYS = 7;
/** The change from one day to the next is a jump if it is this many standard deviations from the usual one. */
const JUMP_DEVIATIONS = 4;
/** A recent rise counts if it exceeds that of an earlier week by this many standard deviations of a daily change. */
const RISE_DEVIATIONS = 3;
/** The same weekdays of an earlier week explain a rise of up to this multiple of theirs. */
const RHYTHM_TOLERANCE = 1.5;
/** A slope's uncertainty, in standard errors. A few days can underestimate the noise by half. */
const SLOPE_ERRORS = 4;
/** The long trend extends over years. With fewer days than this, it must exceed the noise by that much more. */
const TRUSTED_DAYS = 21;
/** The noise as a share of the size, if the history is smoother. */
const MIN_NOISE_SHARE = 0.001;
/** The most noise that a history of under a week may claim, because a few changes cannot tell noise from growth. */
const MAX_EARLY_NOISE_SHARE = 0.01;
/** This many separate jumps up are the way in which a database grows. */
const MIN_STAIRS = 3;
/** One day's rise can be a step. */
const MIN_RISE_DAYS = 2;
/** A rise of a few days may speed up, so its rate is uncertain by this factor. */
const RISE_SPREAD = 3;

/** The largest size in each 24 hours, indexed by age in days. Undefined for a day without samples. */
export type DailyPeaks = readonly (number | undefined)[];

/** A growth that starts from `fromBytes`. */
export interface Rise {
  readonly fromBytes: number;
  readonly bytesPerS: number;
  readonly highBytesPerS: number;
  /** Set if the evidence cannot tell the rise from a step. */
  readonly mayBeStep?: boolean;
  /** Set if the member has reported its own quota. */
  readonly quotaBytes?: number | undefined;
}

export function peakOfLastWeek(peaks: DailyPeaks): number {
  return largest(
    peaks.slice(0, WEEK_DAYS).map((bytes) => bytes ?? 0),
    0,
  );
}

/** The long trend. Zero if the database shrinks or its slope is within the noise, and undefined with less than a week of peaks. */
export function measureGrowthBytesPerS(peaks: DailyPeaks): number | undefined {
  if (peaks.filter((bytes) => bytes !== undefined).length < WEEK_DAYS) return undefined;
  const { slope, error } = fitSlope(describeChanges(peaks));
  return slope > error * Math.max(1, TRUSTED_DAYS / peaks.length) ? slope / DAY_S : 0;
}

/** The long trend, and a rise of the last days if there is one. `swingBytes` is the range of the sizes in the last 24 hours. */
export function listRises(peaks: DailyPeaks, swingBytes: number): Rise[] {
  if (peaks.length <= MIN_RISE_DAYS || peaks[0] === undefined) return [];
  const series = describeChanges(peaks);
  const { slope, error } = fitSlope(series);
  const recent = findRecentSlope(series, swingBytes);
  const fromBytes = peakOfLastWeek(peaks);
  const toRise = (perDay: number, highPerDay: number): Rise[] =>
    perDay > 0 ? [{ fromBytes, bytesPerS: perDay / DAY_S, highBytesPerS: highPerDay / DAY_S }] : [];
  return [...toRise(slope, slope > error ? slope + error : slope), ...toRise(recent, RISE_SPREAD * recent)];
}

interface Series {
  /** The bytes that each day added, newest first. A gap's change is spread over its days. */
  readonly changes: readonly number[];
  readonly usualBytes: number;
  /** The standard deviation of a change. */
  readonly noiseBytes: number;
}

function describeChanges(peaks: DailyPeaks): Series {
  const known = [...peaks].flatMap((bytes, age) => (bytes === undefined ? [] : { age, bytes }));
  const spans = known.slice(1).map(({ age, bytes }, i) => {
    const days = age - known[i]!.age;
    return Array.from({ length: days }, () => (known[i]!.bytes - bytes) / days);
  });
  const changes = spans.flat();
  const seen = spans.map(([change]) => change!);
  // A weekly rhythm cancels out between the same weekdays.
  const weekly = changes.slice(WEEK_DAYS).map((change, age) => (changes[age]! - change) / Math.SQRT2);
  const hasWeeks = weekly.length >= WEEK_DAYS - 1 && seen.length === changes.length;
  const deviation = Math.min(robustDeviation(seen), hasWeeks ? robustDeviation(weekly) : Infinity);
  const { bytes } = known[0]!;
  const maxBytes = known.length < WEEK_DAYS ? MAX_EARLY_NOISE_SHARE * bytes : Infinity;
  const noiseBytes = Math.min(maxBytes, Math.max(deviation, MIN_NOISE_SHARE * bytes));
  return { changes, usualBytes: median(seen), noiseBytes };
}

/** The median of the changes over seven days, in bytes per day, without single steps and cleanups. */
function fitSlope(series: Series): Record<'slope' | 'error', number> {
  const changes = withoutSingleJumps(series);
  const days = Math.min(WEEK_DAYS, changes.length);
  const slopes = changes.slice(days - 1).map((_, age) => sum(changes.slice(age, age + days)) / days);
  const deviation = Math.max(series.noiseBytes / days, robustDeviation(slopes));
  return { slope: median(slopes), error: (SLOPE_ERRORS * deviation) / Math.sqrt(slopes.length) };
}

/** Jumps that recur are part of the trend, as are those of a weekly import or cleanup. */
function withoutSingleJumps({ changes, usualBytes, noiseBytes }: Series): readonly number[] {
  const excess = changes.map((change) => change - usualBytes);
  const isJump = excess.map((bytes) => Math.abs(bytes) > JUMP_DEVIATIONS * noiseBytes);
  const startsStair = (age: number): boolean => isJump[age] === true && excess[age]! > 0;
  if (changes.filter((_, age) => startsStair(age) && !startsStair(age + 1)).length >= MIN_STAIRS) return changes;
  const sameWeekdays = (age: number): number[] =>
    [age - WEEK_DAYS, age + WEEK_DAYS].flatMap((day) => excess[day] ?? []);
  const recurs = excess.map((bytes, age) => isJump[age] && sameWeekdays(age).some((other) => other / bytes > 0.5));
  const isRhythm = (age: number): boolean => recurs[age]! || (sameWeekdays(age).length === 0 && recurs.includes(true));
  return changes.map((change, age) => (isJump[age] && !isRhythm(age) ? usualBytes : change));
}

/** The steepest rise of the last two to seven days that continues, in bytes per day. Zero if there is none. */
function findRecentSlope({ changes, noiseBytes }: Series, swingBytes: number): number {
  const withoutCleanups = (fromAge: number, days: number): number[] =>
    changes.slice(fromAge, fromAge + days).filter((change) => change > -JUMP_DEVIATIONS * noiseBytes);
  const [newest = 0, before = 0] = changes;
  // A cleanup hides two days of a leak, so the one day since then must do. A day that only refills a dip is no leak.
  const followsCleanup = before < -JUMP_DEVIATIONS * noiseBytes && newest < -before / 2;
  const slopes = [0];
  for (let days = MIN_RISE_DAYS; days <= Math.min(WEEK_DAYS, changes.length); days++) {
    const recent = withoutCleanups(0, days);
    if (recent.length < MIN_RISE_DAYS) continue;
    const earlier = [1, 2, 3]
      .map((weeks) => withoutCleanups(WEEK_DAYS * weeks, days))
      .filter(({ length }) => length >= MIN_RISE_DAYS)
      .map((same) => (recent.length * sum(same)) / same.length);
    const usualBytes = earlier.length > 0 ? RHYTHM_TOLERANCE * Math.max(0, smallest(earlier)) : 0;
    // The largest change may be a step.
    const restBytes = followsCleanup && recent.length === MIN_RISE_DAYS ? newest : sum(recent) - largest(recent);
    const slope = restBytes / (recent.length - 1);
    const isUnusual = sum(recent) - usualBytes > RISE_DEVIATIONS * noiseBytes;
    // Right after a cleanup, only the last 24 hours show whether the cause has ended too.
    const continues = (newest > -JUMP_DEVIATIONS * noiseBytes ? newest : swingBytes) > slope / 2 - noiseBytes;
    if (isUnusual && continues && restBytes > RISE_DEVIATIONS * noiseBytes) slopes.push(slope);
  }
  return largest(slopes);
}

/** Assumed: the time that a team needs to notice a plan and to act on it. */
const NOTICE_S = 30 * DAY_S;

export interface UrgentRise {
  readonly bytesPerS: number;
  readonly fillsInS: number;
  /** False if the rise may be a step, or if only the high end of its rate fills the quota within 30 days. */
  readonly isCertain: boolean;
}

/** The rise that fills the quota first, if any may do so within 30 days. */
export function findUrgentRise(rises: readonly Rise[], smallestQuotaBytes: number): UrgentRise | undefined {
  const urgent = rises.flatMap(({ fromBytes, bytesPerS, highBytesPerS, mayBeStep, quotaBytes = 0 }) => {
    const roomBytes = Math.max(0, Math.max(quotaBytes, smallestQuotaBytes) - fromBytes);
    const fillsInS = roomBytes / bytesPerS;
    return roomBytes <= NOTICE_S * highBytesPerS
      ? { bytesPerS, fillsInS, isCertain: !mayBeStep && fillsInS <= NOTICE_S }
      : [];
  });
  return urgent.sort((a, b) => a.fillsInS - b.fillsInS)[0];
}

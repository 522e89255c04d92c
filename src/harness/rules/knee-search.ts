/**
 * Chooses the trials of a search for the highest load that passes. Short trials find the range. Full trials then start from their result,
 * and move up or down in growing steps until they have bounds of their own, so that no short trial decides the limit. No single trial does
 * either: two misses confirm a limit, and two later passes overrule a miss.
 */
import { definedOf } from '../../common/base/defined.ts';
import type { Headroom } from '../results/run/index.ts';

/** Steps grow up to this ratio. A larger one could overload a target so much that it takes minutes to recover. */
const MAX_STEP = 2;
/** Per stage. Assumed: enough for a headroom of 1,000 or 0.001 times. */
export const MAX_TRIALS = 14;
/**
 * Trials without a compaction can be three times too high (docs/internals/validation.md). From this share of their result, four more trials bound
 * any limit between a tenth of it and all of it.
 */
const COMPACTED_SHARE = 0.35;
/** Allows for the rounding of loads. */
const TOLERANCE = 1.01;
/** Assumed: the most by which one disturbed trial may lower a capacity that is not marked as a lower bound. */
const MAX_ERROR_SHARE = 0.2;
/** The fewest trials that outvote one that was disturbed. */
const MIN_AGREEING_TRIALS = 2;
/** The `limit` of a search whose deciding miss no second trial confirmed. */
export const UNCONFIRMED_MISS = 'unconfirmed';

export interface Miss extends Pick<Headroom, 'limit' | 'isLowerBound'> {
  /** The trial was close to a limit, and did not clearly fail. */
  readonly isClose?: boolean;
  /** A lower load would have the same result, as without requests or metrics. */
  readonly isUnmeasured?: boolean;
}

export interface Outcome {
  /** The load, as a multiple of the given one. */
  readonly scale: number;
  readonly isFull?: boolean;
  readonly miss: Miss | undefined;
  /** Set if the trial found a fault that no load avoids, which ends the search. */
  readonly fault?: object;
  /** Set if the trial had a stall that its load may not explain. */
  readonly unclearStallMs?: number;
  /** The trial failed, and no measured limit explains that. */
  readonly isUnexplained?: boolean;
  /** The search's result must not depend on the given load. */
  readonly ignoresGivenLoad?: boolean;
}

/**
 * The load at the lower scale as a share of the load at the higher one. Requests and clients are whole numbers, so different scales can
 * give the same load.
 */
export type LoadShare = (lowerScale: number, higherScale: number) => number;

export interface Range {
  readonly firstScale: number;
  /** The ratio of the first step, and that between the bounds at the end. */
  readonly step: number;
  readonly precision: number;
  /** Returns the nearest scale that can be tested. */
  readonly nearest?: (scale: number) => number;
  readonly loadShare?: LoadShare;
}

interface Bounds<Trial> {
  /** The highest pass below `missed`. */
  readonly met: Trial | undefined;
  /** The lowest trial that did not pass. */
  readonly missed: Trial | undefined;
}

export function findBounds<Trial extends Outcome>(trials: readonly Trial[]): Bounds<Trial> {
  const sorted = trials.toSorted((a, b) => a.scale - b.scale);
  const missed = sorted.find(({ miss }) => miss !== undefined);
  return { met: sorted.findLast(({ scale }) => scale < (missed?.scale ?? Infinity)), missed };
}

/** One stage of a search. Returns undefined once it has ended. */
export function nextScale(trials: readonly Outcome[], range: Range): number | undefined {
  const { firstScale, step, precision, nearest = (scale) => scale, loadShare = (low, high) => low / high } = range;
  const { met, missed } = findBounds(trials);
  const low = met?.scale ?? 0;
  const high = missed?.scale ?? Infinity;
  if (trials.length >= MAX_TRIALS || high / low <= TOLERANCE * precision || (!met && missed?.miss?.isUnmeasured))
    return undefined;
  const first = nearest(firstScale);
  if (low < first && first < high) return first;
  const stepAt = (scale: number): number => Math.max(step, Math.min(MAX_STEP, Math.max(scale / first, first / scale)));
  const scale = nearest(met ? Math.min(low * stepAt(low), Math.sqrt(low * high)) : high / stepAt(high));
  const isNew = (!met || loadShare(low, scale) < 1 / TOLERANCE) && (!missed || loadShare(scale, high) < 1 / TOLERANCE);
  return isNew ? scale : undefined;
}

export interface SearchPlan extends Range {
  /** The first step and the precision of the full trials. */
  readonly fullStep: number;
  /** Only the full trials have a compaction. They then start far below the short ones' result, and take the largest steps. */
  readonly onlyFullCompacts?: boolean;
}

export type NextTrial = Required<Pick<Outcome, 'scale' | 'isFull'>>;

const GIVEN_LOAD = { scale: 1, isFull: true };

/** `history` is in the order of time, and its first trial also bounds the short ones. Without `hasSpareTime`, those end early. */
export function nextTrial(history: readonly Outcome[], plan: SearchPlan, hasSpareTime: boolean): NextTrial | undefined {
  const hasGivenPassed = history[0]?.scale === 1 && !history[0].miss;
  const isGivenOpen = hasGivenPassed && !history.some(({ scale, isFull }) => isFull && scale === 1);
  // A disk that sleeps can pass the given load, but not on its burst credits.
  if (history.some(({ fault }) => fault)) return isGivenOpen && !history.at(-1)!.miss ? GIVEN_LOAD : undefined;
  const short = history.filter(({ isFull }, i) => !isFull || i === 0);
  const rough = hasSpareTime && short.length === history.length ? nextScale(short, plan) : undefined;
  if (rough !== undefined) return { scale: rough, isFull: false };
  const { met, missed } = findBounds(short);
  const firstScale = met ? firstFullScale(met.scale, short, plan) : (missed?.scale ?? plan.firstScale);
  const full = listStanding(history).filter(({ isFull }) => isFull);
  const step = plan.onlyFullCompacts ? MAX_STEP : plan.fullStep;
  const scale = nextScale(full, { ...plan, firstScale, step, precision: plan.fullStep });
  const next = scale ?? findRepeat(history) ?? findTie(history) ?? findFailureScale(history, plan);
  // The given load is in doubt if the limit may be below it, or if the disk may have changed since its last pass.
  const mayHaveChanged = history
    .slice(next === undefined ? -1 : -2)
    .every((trial) => trial.isUnexplained && trial.scale > 1);
  if ((isGivenOpen && (next ?? 1) < 1) || (mayHaveChanged && hasGivenPassed) || findOpenStall(history))
    return GIVEN_LOAD;
  return next === undefined ? undefined : { scale: next, isFull: true };
}

/** Short trials that only just missed have too few samples to rule a load out, so the full ones start in their middle. */
function firstFullScale(metScale: number, short: readonly Outcome[], { onlyFullCompacts }: SearchPlan): number {
  if (onlyFullCompacts) return COMPACTED_SHARE * metScale;
  const closeScales = short.filter(({ isFull, miss }) => !isFull && miss?.isClose).map(({ scale }) => scale);
  return closeScales.length > 0 ? Math.sqrt(metScale * Math.max(...closeScales)) : metScale;
}

/** Returns the first trial with an unclear stall, if the given load has passed, but has not been measured since. */
export function findOpenStall<Trial extends Outcome>(history: readonly Trial[]): Trial | undefined {
  const first = history.findIndex(({ unclearStallMs }) => unclearStallMs !== undefined);
  const isSettled = history.some(
    ({ scale, isFull, miss }, i) => scale === 1 && isFull && (miss !== undefined || i >= first),
  );
  return isSettled ? undefined : history[first];
}

function countLaterPasses(history: readonly Outcome[], missed: Outcome): number {
  const later = history.slice(history.indexOf(missed));
  return later.filter(({ scale, isFull, miss }) => isFull && !miss && scale >= missed.scale).length;
}

/**
 * Leaves out each full trial whose miss did not recur, and was followed by enough passes with at least its load. A clear failure within the
 * given load stays, because the verdict keeps it. So does a trial with a stall, which can be too rare for two passes to rule out.
 */
function listStanding<Trial extends Outcome>(history: readonly Trial[]): Trial[] {
  const misses = history.filter(({ isFull, miss }) => isFull && miss);
  const overruled = misses.filter(
    (trial) =>
      countLaterPasses(history, trial) >= MIN_AGREEING_TRIALS &&
      !(isClearFailure(trial) && trial.scale <= 1 && !trial.ignoresGivenLoad) &&
      trial.unclearStallMs === undefined &&
      !misses.some((other) => other !== trial && other.scale === trial.scale),
  );
  return history.filter((trial) => !overruled.includes(trial));
}

function findFullBounds<Trial extends Outcome>(history: readonly Trial[]): Bounds<Trial> {
  return findBounds(listStanding(history).filter(({ isFull }) => isFull));
}

/** Whether a second trial missed with the load of the lowest full miss, or so near `met` that either miss gives about the same limit. */
function isLimitConfirmed(history: readonly Outcome[], met: Outcome, missed: Outcome | undefined): boolean {
  const isContradicted = missed !== undefined && countLaterPasses(history, missed) > 0;
  const maxScale = Math.max(missed?.scale ?? 0, isContradicted ? 0 : met.scale / (1 - MAX_ERROR_SHARE));
  const misses = history.filter((trial) => (trial.isFull ? trial.miss : !isContradicted && isClearFailure(trial)));
  return misses.filter(({ scale }) => met.scale < scale && scale <= maxScale).length >= MIN_AGREEING_TRIALS;
}

/** The lowest full miss is repeated if it was close, was disturbed or is unconfirmed, until enough trials agree on its load. */
function findRepeat(history: readonly Outcome[]): number | undefined {
  const { met, missed } = findFullBounds(history);
  if (!met || !missed) return undefined;
  const misses = history.filter(({ scale, isFull, miss }) => isFull && miss && scale === missed.scale);
  const isSettled = Math.max(misses.length, countLaterPasses(history, missed)) >= MIN_AGREEING_TRIALS;
  const clear = history.filter((trial) => !trial.miss || isClearFailure(trial));
  const isSound = clear.includes(missed) && !missed.isUnexplained && isLimitConfirmed(clear, met, missed);
  return isSettled || isSound ? undefined : missed.scale;
}

/** A single pass does not overrule a clear failure at the same or a lower load, so it is repeated. */
function findTie(history: readonly Outcome[]): number | undefined {
  const { met } = searchResult(history);
  const passesFrom = (from: number): number => history.filter(({ scale, miss }) => !miss && scale >= from).length;
  const isTied = history.some(
    (trial) => met && isClearFailure(trial) && trial.scale <= met.scale && passesFrom(trial.scale) < 2,
  );
  return isTied ? met!.scale : undefined;
}

export function isClearFailure({ miss }: Outcome): boolean {
  return miss !== undefined && !miss.isLowerBound && !miss.isClose;
}

/** If all misses were close, one trial at twice the limit shows where the target clearly fails. */
function findFailureScale(history: readonly Outcome[], { nearest = (scale) => scale }: Range): number | undefined {
  const { met, missed, headroom } = searchResult(history);
  if (!met || !missed?.miss?.isClose || headroom.failedFactor !== undefined) return undefined;
  const scale = nearest(MAX_STEP * met.scale);
  return history.some((trial) => trial.isFull && trial.scale >= scale) ? undefined : scale;
}

export interface SearchResult<Trial> extends Bounds<Trial> {
  /** The trial that says why a higher load does not pass. */
  readonly deciding: Trial | undefined;
  readonly headroom: Headroom;
}

/**
 * `met` is a short trial only if no full one passed. A full pass overrides the short trials below it. A search that `isFinished` without a
 * full miss had no load left to try below the short ones' miss.
 */
export function searchResult<Trial extends Outcome>(history: readonly Trial[], isFinished = true): SearchResult<Trial> {
  const full = findFullBounds(history);
  const standing = listStanding(history);
  const met = full.met ?? findBounds(standing).met;
  const misses = standing
    .filter(({ scale, miss }) => miss && scale > (met?.scale ?? 0))
    .sort((a, b) => a.scale - b.scale || Number(b.isFull) - Number(a.isFull));
  const [missed] = misses;
  const isUnconfirmed =
    full.met && (full.missed ?? !isFinished) && missed && !isLimitConfirmed(history, full.met, full.missed);
  const failed = misses.slice(isUnconfirmed ? 1 : 0).find(isClearFailure);
  // Below a clear failure, an inconclusive trial is the start of that failure.
  const deciding = missed?.miss?.limit === 'inconclusive' ? (failed ?? missed) : missed;
  const { limit = 'none', isLowerBound = true } =
    isUnconfirmed && !deciding!.miss!.isLowerBound
      ? { limit: UNCONFIRMED_MISS, isLowerBound: true }
      : (deciding?.miss ?? {});
  const factors = definedOf({ missedFactor: missed?.scale, failedFactor: failed?.scale });
  return { met, missed, deciding, headroom: { factor: met?.scale ?? 0, ...factors, limit, isLowerBound } };
}

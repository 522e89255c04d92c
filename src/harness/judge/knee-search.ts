/**
 * Chooses the trials of the headroom search. It doubles the rate until a trial misses the SLO, and then bisects. The two rates at the
 * boundary are repeated, and a third trial breaks a tie, so that one hiccup cannot decide the result.
 */
import type { Miss } from './headroom-trial.ts';

/** The search ends when the passing and the failing rate differ by less than this share. */
const PRECISION = 0.1;
/** Assumed: enough for a headroom of 1,000 or 0.001 times. */
const MAX_RATES = 14;
/** One repeat each for the highest passing rate and the lowest failing rate. */
const BOUNDARY_REPEATS = 2;
/** The maximum number of trials, not counting tie-breakers. */
const MAX_TRIALS = MAX_RATES + BOUNDARY_REPEATS;

export interface Outcome {
  /** Multiplier for the profile's request rates. */
  readonly scale: number;
  readonly miss: Miss | undefined;
}

export interface Search<Trial extends Outcome> {
  /** The last trial at each rate, in ascending order. The last trial always agrees with the majority at its rate. */
  readonly trials: readonly Trial[];
  /** The highest-rate trial that met the SLO, below `missed`. */
  readonly met: Trial | undefined;
  /** The lowest-rate trial that did not meet the SLO. */
  readonly missed: Trial | undefined;
  /** The multiplier for the next trial. Undefined once the search has ended. */
  readonly nextScale: number | undefined;
  /** Remaining trials, assuming that no repeat disagrees. Undefined until the rate is bracketed. */
  readonly trialsLeft: number | undefined;
}

/**
 * The load at the lower scale as a share of the load at the higher one. Requests and clients are whole numbers, so different scales can
 * give the same load.
 */
export type LoadShare = (lowerScale: number, higherScale: number) => number;

/** Assumed: a trial takes at most twice as long as an earlier one, because its rate is at most twice as high. */
const SLOWDOWN = 2;

/** The time limit of a search. Only a trial shows how long the preload and the cleanup take. */
export function searchBudgetS(firstTrialS: number): number {
  return SLOWDOWN * MAX_TRIALS * firstTrialS;
}

/** The time until the limit, or 0 if another trial might exceed it. */
export function searchLeftS(trialsS: readonly number[]): number {
  const leftS = trialsS.reduce((left, trialS) => left - trialS, searchBudgetS(trialsS[0]!));
  return leftS < SLOWDOWN * Math.max(...trialsS) ? 0 : leftS;
}

/** `history` has all trials so far, oldest first. */
export function searchState<Trial extends Outcome>(history: readonly Trial[], loadShare: LoadShare): Search<Trial> {
  const trials = [...new Map(history.map((trial) => [trial.scale, trial])).values()].sort((a, b) => a.scale - b.scale);
  const missed = trials.find(({ miss }) => miss !== undefined);
  const met = trials.findLast(({ scale }) => scale < (missed?.scale ?? Infinity));
  const agreeing = (last: Trial): number =>
    history.filter(({ scale, miss }) => scale === last.scale && !miss === !last.miss).length;
  const hasTie = (last: Trial): boolean =>
    agreeing(last) === 1 && history.filter(({ scale }) => scale === last.scale).length > 1;
  const unconfirmed = [missed, met].filter((trial): trial is Trial => trial !== undefined && agreeing(trial) < 2);
  const tied = trials.find(hasTie);
  const newRates = Math.min(MAX_RATES - trials.length, ratesNeeded(met, missed, loadShare));
  const nextScale = tied?.scale ?? (newRates > 0 ? scaleBetween(met, missed) : unconfirmed[0]?.scale);
  const left = newRates > 0 ? newRates + BOUNDARY_REPEATS : unconfirmed.length;
  const isBracketed = (met !== undefined && missed !== undefined) || newRates === 0;
  return { trials, met, missed, nextScale, trialsLeft: isBracketed ? Math.max(left, tied ? 1 : 0) : undefined };
}

/** Each bisection halves the gap on a logarithmic scale. */
function ratesNeeded(met: Outcome | undefined, missed: Outcome | undefined, loadShare: LoadShare): number {
  if (missed === undefined) return Infinity;
  const next = scaleBetween(met, missed);
  if (met === undefined)
    return missed.miss?.isUnmeasured || loadShare(next, missed.scale) > 1 - PRECISION ? 0 : Infinity;
  if (loadShare(met.scale, next) === 1 || loadShare(next, missed.scale) === 1) return 0;
  return Math.max(0, Math.ceil(Math.log2(Math.log(missed.scale / met.scale) / -Math.log(1 - PRECISION))));
}

function scaleBetween(met: Outcome | undefined, missed: Outcome | undefined): number {
  if (missed === undefined) return met === undefined ? 1 : 2 * met.scale;
  return met === undefined ? missed.scale / 2 : Math.sqrt(met.scale * missed.scale);
}

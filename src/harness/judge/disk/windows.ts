/** A disk is judged by its worst five minutes, because a bad period vanishes in the percentiles of a longer time. */
import type { HeldUp, Latency } from '../../results/run/index.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import type { Bounds } from './bounds.ts';
import type { Doubt } from './shapes.ts';

export const WINDOW_S = DEFAULT_THRESHOLDS.alertWindow.value;
/** Windows overlap, so that a bad period is not cut in two. Assumed: a thirtieth of a window makes no difference. */
export const WINDOW_STEP_S = 10;

export interface Period {
  readonly fromS: number;
  readonly toS: number;
}

/**
 * What one member, or a probe in its place, saw. Leave out what a source cannot measure. What it should have measured and did not is an
 * empty Latency. The period is left out if it is the whole time.
 */
export interface Window extends Partial<Period> {
  readonly member?: string | undefined;
  readonly walFsyncMs?: Latency | undefined;
  readonly backendCommitMs?: Latency | undefined;
  /** Of the same kind and disk, from another time. They count if its own are too few to decide. */
  readonly otherCommitsMs?: readonly Latency[] | undefined;
  /** A probe times it. Of a histogram, `heldUp` tells what it proves. */
  readonly writeWaitMs?: Latency | undefined;
  readonly heldUp?: HeldUp | undefined;
  /** The longest sync or commit. */
  readonly longestMs?: Bounds | undefined;
  readonly doubts?: readonly Doubt[];
}

/** Each row of `slices` that just covers five minutes. They are in order of time. Empty if all of them together are no longer than that. */
export function windowsOf<Slice extends Period>(slices: readonly Slice[]): (Period & { readonly slices: Slice[] })[] {
  const windows: (Period & { slices: Slice[] })[] = [];
  let first = 0;
  for (const [i, { toS }] of slices.entries()) {
    while (first < i && toS - slices[first + 1]!.fromS >= WINDOW_S) first++;
    const { fromS } = slices[first]!;
    const isDue = i === slices.length - 1 || toS - (windows.at(-1)?.toS ?? -Infinity) >= WINDOW_STEP_S;
    if (isDue && toS - fromS >= WINDOW_S) windows.push({ fromS, toS, slices: slices.slice(first, i + 1) });
  }
  return windows[0]?.slices.length === slices.length ? [] : windows;
}

/** A disk is judged by its worst five-minute window, because percentiles over a longer time hide a bad period. */
import type { HeldUp, HostSplit, Latency } from '../../results/run/index.ts';
import type { Timings } from '../../results/run/timings.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import type { Bounds } from './bounds.ts';
import type { Doubt } from './types.ts';

export const WINDOW_S = DEFAULT_THRESHOLDS.alertWindow.value;
/** Windows overlap so that a bad period is not split in two. A step of 1/30 of a window is assumed to be fine enough. */
export const WINDOW_STEP_S = 10;

export interface Period {
  readonly fromS: number;
  readonly toS: number;
}

/**
 * The measurements of one member or probe over a period. Omit metrics that the source cannot measure, and use an empty Latency for those
 * that it should have measured but did not. Omit the period if the window covers the whole measurement.
 */
export interface Window extends Partial<Period>, Timings {
  readonly member?: string | undefined;
  /** Comparable commits on the same disk from other periods. They are used if the window has too few of its own. */
  readonly otherCommitsMs?: readonly Latency[] | undefined;
  /** Bounds that stand in for `writeWaitMs` if the source has only histograms. */
  readonly heldUp?: HeldUp | undefined;
  /** The longest sync or commit. */
  readonly longestMs?: Bounds | undefined;
  /** How often the WAL stalled long enough to delay a heartbeat. Omit it if the source cannot count them. */
  readonly stallCount?: number | undefined;
  /** Only a probe measures the host during each call. */
  readonly hostSplit?: HostSplit | undefined;
  readonly doubts?: readonly Doubt[];
}

/** Groups chronologically ordered slices into overlapping five-minute windows. Returns none if all slices fit into one window. */
export function groupIntoWindows<Slice extends Period>(
  slices: readonly Slice[],
): (Period & { readonly slices: Slice[] })[] {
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

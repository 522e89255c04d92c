/** Tracks the worst five-minute windows of a long probe in constant memory. */
import { type DiskLimits, worstWindows } from '../../../rules/disk/checks.ts';
import { type Window, WINDOW_S, WINDOW_STEP_S } from '../../../rules/disk/windows.ts';
import { type Histogram, latencyFrom, newHistogram, recordMs } from '../../../results/histogram.ts';
import type { HostSplit } from '../../../results/run/index.ts';
import { type Timing, TIMINGS } from '../../../results/run/timings.ts';

/** Returns what is known about the host during the last seconds, apart from the calls. */
export type HostEvidence = (lastS: number) => Omit<HostSplit, SplitView>;
export type SplitView = Exclude<View, 'all'>;

const VIEWS = ['all', 'quiet', 'net', 'representative'] as const;
type View = (typeof VIEWS)[number];
type Slice = Record<View, Partial<Record<Timing, Histogram>>>;

const SLICES = WINDOW_S / WINDOW_STEP_S;

export interface WindowLog {
  add(timing: Timing, durationMs: number, view?: View): void;
  /** Advances the clock. Samples added afterward ended after `atS`. */
  reach(atS: number): void;
  /** Returns the worst windows, or none if the probe is no longer than one window. */
  worst(endS: number): Window[];
}

export function windowLog(limits: DiskLimits, evidence?: HostEvidence): WindowLog {
  const newSlice = (): Slice => ({ all: {}, quiet: {}, net: {}, representative: {} });
  const slices = [newSlice()];
  const together = newSlice();
  let ended = 0;
  let kept = [] as Window[];
  const latencies = (view: View): HostSplit['net'] => {
    const measured = TIMINGS.filter((timing) => together[view][timing]?.totalCount);
    return Object.fromEntries(measured.map((timing) => [timing, latencyFrom(together[view][timing]!)]));
  };
  const withNewest = (toS: number): Window[] => {
    const fromS = (ended + 1 - slices.length) * WINDOW_STEP_S;
    const hostSplit = {
      quiet: latencies('quiet'),
      net: latencies('net'),
      representative: latencies('representative'),
      ...evidence?.(WINDOW_S),
    };
    return worstWindows([...kept, { fromS, toS, ...latencies('all'), hostSplit }], limits);
  };
  const remove = (slice: Slice): void => {
    for (const view of VIEWS)
      for (const timing of TIMINGS) if (slice[view][timing]) together[view][timing]!.subtract(slice[view][timing]);
  };
  return {
    add(timing, durationMs, view = 'all') {
      recordMs((slices.at(-1)![view][timing] ??= newHistogram()), durationMs);
      recordMs((together[view][timing] ??= newHistogram()), durationMs);
    },
    reach(atS) {
      while (atS > (ended + 1) * WINDOW_STEP_S) {
        if (slices.length === SLICES) {
          kept = withNewest((ended + 1) * WINDOW_STEP_S);
          remove(slices.shift()!);
        }
        ended += 1;
        slices.push(newSlice());
      }
    },
    worst: (endS) => (kept.length === 0 ? [] : withNewest(endS)),
  };
}

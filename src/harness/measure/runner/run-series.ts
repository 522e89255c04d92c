/** Merges the generators' per-second reports into a run's time series, and tracks the longest stalls. */
import { DEFAULT_THRESHOLDS } from '../../rules/thresholds.ts';
import { combineLatencies } from '../../results/histogram.ts';
import { MergedSeries } from '../../results/merged-series.ts';
import type { Run, SeriesPoint } from '../../results/run/index.ts';
import { sum } from '../../base/stats/index.ts';
import { latencyFromCounts, sumByName } from './collect.ts';
import type { SecondRecord } from './worker/recorder.ts';

const MAX_STALLS = 50;
/** How long a point waits for late generator reports. Later reports still count, but are more expensive to merge. */
const LATE_S = 3;

export class RunSeries {
  /** Recent records that have not been merged into a point yet. */
  private recent: SecondRecord[] = [];
  /** The end of the last second with requests. */
  endS = 0;
  private readonly warmupS: number;
  private readonly merged = new MergedSeries(combinePoints);
  private mergedUntilS = 0;
  private longest: { atS: number; durationMs: number }[] = [];

  constructor(warmupMs: number) {
    this.warmupS = warmupMs / 1_000;
  }

  add(record: SecondRecord): void {
    const { second, response } = record;
    this.noteStall(second, (response.at(-2) ?? 0) / 1_000);
    this.endS = Math.max(this.endS, second + 1);
    if (second < this.mergedUntilS) this.merged.add(this.buildPoint([record], second, second + 1));
    else this.recent.push(record);
    while (this.merged.endFor(this.mergedUntilS) + LATE_S < this.endS) {
      const untilS = this.merged.endFor(this.mergedUntilS);
      this.merged.add(this.buildPoint(this.recent, this.mergedUntilS, untilS));
      this.recent = this.recent.filter((entry) => entry.second >= untilS);
      this.mergedUntilS = untilS;
    }
  }

  /** Returns the time series, including points for intervals without requests. */
  points(): SeriesPoint[] {
    const points = [...this.merged.points];
    for (let t = this.mergedUntilS; t < this.endS; t = this.merged.endFor(t)) {
      points.push(this.buildPoint(this.recent, t, Math.min(this.merged.endFor(t), this.endS)));
    }
    return points;
  }

  /** Returns the longest stalls in time order. `wallStartMs` is the wall-clock time at second 0. */
  stalls(wallStartMs: number): NonNullable<Run['stalls']> {
    return this.longest
      .toSorted((a, b) => a.atS - b.atS)
      .map((stall) => ({ ...stall, at: new Date(wallStartMs + stall.atS * 1_000).toISOString() }));
  }

  private noteStall(atS: number, durationMs: number): void {
    if (durationMs < DEFAULT_THRESHOLDS.heartbeatDefault.value || atS + 1 <= this.warmupS) return;
    if (this.longest.some((stall) => stall.atS === atS && stall.durationMs >= durationMs)) return;
    this.longest = [...this.longest.filter((stall) => stall.atS !== atS), { atS, durationMs }]
      .sort((a, b) => b.durationMs - a.durationMs)
      .slice(0, MAX_STALLS);
  }

  private buildPoint(records: readonly SecondRecord[], t: number, untilS: number): SeriesPoint {
    const parts = records.filter(({ second }) => second >= t && second < untilS);
    return {
      t,
      ...(untilS - t > 1 && { spanS: untilS - t }),
      ...sumCounts(parts),
      responseMs: latencyFromCounts(parts.map((part) => part.response)),
      serviceMs: latencyFromCounts(parts.map((part) => part.service)),
      ...(untilS <= this.warmupS && { warmup: true }),
    };
  }
}

function combinePoints(...parts: [SeriesPoint, SeriesPoint]): SeriesPoint {
  return {
    t: parts[0].t,
    ...sumCounts(parts),
    responseMs: combineLatencies(parts.map((part) => part.responseMs)),
    serviceMs: combineLatencies(parts.flatMap((part) => part.serviceMs ?? [])),
    ...(parts.every((part) => part.warmup === true) && { warmup: true }),
  };
}

type PointCounts = Pick<SeriesPoint, 'completed' | 'errors' | 'skipped'>;

function sumCounts(parts: readonly PointCounts[]): PointCounts {
  return {
    completed: sumByName(parts.map((part) => part.completed)),
    errors: sum(parts.map((part) => part.errors)),
    skipped: sum(parts.map((part) => part.skipped ?? 0)),
  };
}

/** The seconds that the generators report, summed into the series of a Run, and the worst stalls among them. */
import { DEFAULT_THRESHOLDS } from '../judge/index.ts';
import { combineLatencies } from '../results/histogram.ts';
import { MergedSeries } from '../results/merged-series.ts';
import type { Run, SeriesPoint } from '../results/run/index.ts';
import { sum } from '../results/stats/index.ts';
import { latencyOfCounts, sumByName } from './collect.ts';
import type { SecondRecord } from './worker/recorder.ts';

const MOST_STALLS = 50;
/** A point waits this long for the other generators. Later seconds still count, but take more work. */
const LATE_S = 3;

export class RunSeries {
  /** The latest seconds, which are in no point yet. */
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
    if (second < this.mergedUntilS) this.merged.add(this.pointOf([record], second, second + 1));
    else this.recent.push(record);
    while (this.merged.endFor(this.mergedUntilS) + LATE_S < this.endS) {
      const untilS = this.merged.endFor(this.mergedUntilS);
      this.merged.add(this.pointOf(this.recent, this.mergedUntilS, untilS));
      this.recent = this.recent.filter((one) => one.second >= untilS);
      this.mergedUntilS = untilS;
    }
  }

  /** Times without requests have points too. */
  points(): SeriesPoint[] {
    const points = [...this.merged.points];
    for (let t = this.mergedUntilS; t < this.endS; t = this.merged.endFor(t)) {
      points.push(this.pointOf(this.recent, t, Math.min(this.merged.endFor(t), this.endS)));
    }
    return points;
  }

  /** `wallStartMs`: the time of day at second 0. */
  stalls(wallStartMs: number): NonNullable<Run['stalls']> {
    return this.longest
      .toSorted((a, b) => a.atS - b.atS)
      .map((stall) => ({ ...stall, at: new Date(wallStartMs + stall.atS * 1_000).toISOString() }));
  }

  private noteStall(atS: number, durationMs: number): void {
    if (durationMs < DEFAULT_THRESHOLDS.heartbeatDefault.value || atS + 1 <= this.warmupS) return;
    if (this.longest.some((one) => one.atS === atS && one.durationMs >= durationMs)) return;
    this.longest = [...this.longest.filter((one) => one.atS !== atS), { atS, durationMs }]
      .sort((a, b) => b.durationMs - a.durationMs)
      .slice(0, MOST_STALLS);
  }

  private pointOf(records: readonly SecondRecord[], t: number, untilS: number): SeriesPoint {
    const parts = records.filter(({ second }) => second >= t && second < untilS);
    return {
      t,
      ...(untilS - t > 1 && { spanS: untilS - t }),
      ...countsOf(parts),
      responseMs: latencyOfCounts(parts.map((part) => part.response)),
      serviceMs: latencyOfCounts(parts.map((part) => part.service)),
      ...(untilS <= this.warmupS && { warmup: true }),
    };
  }
}

function combinePoints(...parts: [SeriesPoint, SeriesPoint]): SeriesPoint {
  return {
    t: parts[0].t,
    ...countsOf(parts),
    responseMs: combineLatencies(parts.map((part) => part.responseMs)),
    serviceMs: combineLatencies(parts.flatMap((part) => part.serviceMs ?? [])),
    ...(parts.every((part) => part.warmup === true) && { warmup: true }),
  };
}

type Counted = Pick<SeriesPoint, 'completed' | 'errors' | 'skipped'>;

function countsOf(parts: readonly Counted[]): Counted {
  return {
    completed: sumByName(parts.map((part) => part.completed)),
    errors: sum(parts.map((part) => part.errors)),
    skipped: sum(parts.map((part) => part.skipped ?? 0)),
  };
}

/** Downsamples a time series, so that its size is bounded however long a measurement runs. */
import type { Probe } from './run/index.ts';
import { largest, sum } from '../base/stats/index.ts';

/** Twelve minutes at one-second resolution, which is three times what a chart can show. */
export const MAX_SERIES_POINTS = 720;

/** How often a measurement reports partial results. */
export const PARTIAL_EVERY_MS = 60_000;

/** An interval of `spanS` seconds (default 1) that starts at `t`. */
export interface Span {
  readonly t: number;
  readonly spanS?: number | undefined;
}

export function spanEndS({ t, spanS = 1 }: Span): number {
  return t + spanS;
}

/**
 * A bounded time series. Once it is full, each new point merges two older ones, so no single call is slow. A point
 * never crosses a multiple of twice `stepS`, so charts can group points without splitting any.
 */
export class MergedSeries<Point extends Span> {
  readonly points: Point[] = [];
  /** The resolution of new points in seconds, always a power of two. */
  private stepS = 1;
  private readonly maxPoints: number;
  private readonly combine: (earlier: Point, later: Point) => Point;

  constructor(combine: (earlier: Point, later: Point) => Point, maxPoints = MAX_SERIES_POINTS) {
    this.maxPoints = maxPoints;
    this.combine = combine;
  }

  /** The end time for a point that starts at `t`. */
  endFor(t: number): number {
    return (Math.floor(t / this.stepS) + 1) * this.stepS;
  }

  /** Adds a point. If it falls within an earlier point's span or step, the two are merged. */
  add(point: Point): void {
    const { points } = this;
    const at = points.findLastIndex(({ t }) => t <= point.t);
    points.splice(at + 1, 0, point);
    if (at >= 0 && point.t < Math.max(spanEndS(points[at]!), this.endFor(points[at]!.t))) this.mergeAt(at);
    while (points.length > this.maxPoints) {
      const slotIndex = (i: number): number => Math.floor((points[i]?.t ?? NaN) / (2 * this.stepS));
      const pair = points.findIndex((_, i) => slotIndex(i) === slotIndex(i + 1));
      if (pair === -1) this.stepS *= 2;
      else this.mergeAt(pair);
    }
  }

  private mergeAt(at: number): void {
    const earlier = this.points[at]!;
    const later = this.points[at + 1]!;
    const spanS = Math.max(spanEndS(earlier), spanEndS(later)) - earlier.t;
    this.points.splice(at, 2, { ...this.combine(earlier, later), t: earlier.t, ...(spanS > 1 && { spanS }) });
  }
}

type FsyncStats = Omit<NonNullable<Probe['series']>[number], keyof Span>;

/** Merges several seconds of a probe. The p99 is that of the worst second, because percentiles cannot be combined. */
export function mergeFsyncStats(seconds: readonly FsyncStats[]): FsyncStats {
  const count = sum(seconds, (second) => second.count);
  const switches = sum(seconds, (second) => second.switches ?? 0);
  return {
    count,
    p50: sum(seconds, (second) => second.p50 * second.count) / count,
    p99: largest(seconds.map((second) => second.p99)),
    max: largest(seconds.map((second) => second.max)),
    ...(switches > 0 && { switches }),
  };
}

/** Keeps a series over time small, however long a measurement lasts. */
import type { Probe } from './run/index.ts';
import { largest, sum } from './stats/index.ts';

/** Each second of twelve minutes, and three times what a chart can show. */
export const MOST_SERIES_POINTS = 720;

/** How often a measurement hands over what it has so far. */
export const PARTIAL_EVERY_MS = 60_000;

/** `spanS` seconds from `t` on; one if it is absent. */
export interface Span {
  readonly t: number;
  readonly spanS?: number | undefined;
}

export function endOf({ t, spanS = 1 }: Span): number {
  return t + spanS;
}

/**
 * When the series is full, each new point makes two older ones merge, so no step takes long. A point never crosses a multiple of
 * twice `stepS`, which lets charts group points without splitting one.
 */
export class MergedSeries<Point extends Span> {
  readonly points: Point[] = [];
  /** The seconds that a new point should cover: a power of two. */
  private stepS = 1;
  private readonly mostPoints: number;
  private readonly combine: (earlier: Point, later: Point) => Point;

  constructor(combine: (earlier: Point, later: Point) => Point, mostPoints = MOST_SERIES_POINTS) {
    this.mostPoints = mostPoints;
    this.combine = combine;
  }

  /** Where the point that begins at `t` should end. */
  endFor(t: number): number {
    return (Math.floor(t / this.stepS) + 1) * this.stepS;
  }

  /** A point within the time or the step of an earlier one is added to that one. */
  add(point: Point): void {
    const { points } = this;
    const at = points.findLastIndex(({ t }) => t <= point.t);
    points.splice(at + 1, 0, point);
    if (at >= 0 && point.t < Math.max(endOf(points[at]!), this.endFor(points[at]!.t))) this.mergeAt(at);
    while (points.length > this.mostPoints) {
      const slotOf = (i: number): number => Math.floor((points[i]?.t ?? NaN) / (2 * this.stepS));
      const pair = points.findIndex((_, i) => slotOf(i) === slotOf(i + 1));
      if (pair === -1) this.stepS *= 2;
      else this.mergeAt(pair);
    }
  }

  private mergeAt(at: number): void {
    const [earlier, later] = [this.points[at]!, this.points[at + 1]!];
    const spanS = Math.max(endOf(earlier), endOf(later)) - earlier.t;
    this.points.splice(at, 2, { ...this.combine(earlier, later), t: earlier.t, ...(spanS > 1 && { spanS }) });
  }
}

type Syncs = Omit<NonNullable<Probe['series']>[number], keyof Span>;

/** Several seconds of a probe in one. Its p99 is that of the worst second, because percentiles cannot be added up. */
export function combineSyncs(seconds: readonly Syncs[]): Syncs {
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

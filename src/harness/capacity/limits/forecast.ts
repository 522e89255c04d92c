/** Turns a cluster's growth into dates. */
import type { Estimate, Outlook, Plan } from '../../results/plan.ts';
import { scaleAll, type Cluster } from '../estimate/cluster.ts';
import { scaleEstimate } from '../estimate/estimate.ts';
import { type Overhead, databaseSize } from '../estimate/needs.ts';
import { growthUntil } from './scaling.ts';
import { secondsUntilUsed } from '../order/sizing.ts';

export const MONTH_S = (365.25 / 12) * 86_400;
/** Twice the longest plan. */
const MAX_FORECAST_MONTHS = 240;
/** 1,000 years, which keeps a date's year at four digits. */
const MAX_PRINTABLE_MONTHS = 12_000;

type Dates = NonNullable<Outlook['forecast']>['full'];
type Horizon = Readonly<Record<'growthPerMonth' | 'nowMs' | 'months', number>>;

export class Forecast {
  readonly today: string;
  readonly horizonDay: string;
  private readonly cluster: Cluster;
  private readonly overhead: Overhead;
  readonly horizon: Horizon;

  constructor(cluster: Cluster, overhead: Overhead, horizon: Horizon) {
    [this.cluster, this.overhead, this.horizon] = [cluster, overhead, horizon];
    [this.today, this.horizonDay] = [this.dayAfter(0), this.dayAfter(horizon.months)];
  }

  /** The growth factor at which the file has `bytes`. */
  growthTo(bytes: number): Estimate {
    const growth = growthUntil(this.cluster, this.overhead, bytes, scaleAll);
    return (this.cluster.fileBytes ?? 0) >= bytes ? scaleEstimate(growth, 0) : growth;
  }

  reaches(bytes: number): Dates {
    const { value, low, high } = this.growthTo(bytes);
    const expected = this.distantDay(value, MAX_FORECAST_MONTHS);
    // An expected date comes with both ends of its range, however far away the best case is.
    return { value: expected, low: this.distantDay(low, MAX_FORECAST_MONTHS), high: expected && this.distantDay(high) };
  }

  /** The date on which the cluster has grown by `factor`. */
  distantDay(factor: number, maxMonths = MAX_PRINTABLE_MONTHS): string | null {
    if (factor <= 1) return this.today;
    const months = Math.log(factor) / Math.log(1 + this.horizon.growthPerMonth);
    return months > 0 && months <= maxMonths ? this.dayAfter(months) : null;
  }

  /** Like `distantDay`, but the horizon at the latest. */
  dueDay(factor: number): string {
    return this.distantDay(factor, this.horizon.months) ?? this.horizonDay;
  }

  /** Like `dueDay`, but tomorrow at the earliest, for something that is sufficient today. */
  laterDay(factor: number): string {
    const day = this.dueDay(factor);
    return day === this.today ? this.dayAfter(86_400 / MONTH_S) : day;
  }

  /** Like `reaches`, but an existing database that nothing compacts stays that way. */
  reachesUnchanged(bytes: number): Dates {
    const grown = this.reaches(bytes);
    const fillsInS = (this.cluster.measured && secondsUntilUsed(this.cluster, this.overhead, bytes)) ?? Infinity;
    if (fillsInS > MAX_FORECAST_MONTHS * MONTH_S) return grown;
    const filled = this.dayAfter(fillsInS / MONTH_S);
    const earlier = (day: string | null): string => (day !== null && day < filled ? day : filled);
    return { value: earlier(grown.value), low: earlier(grown.low), high: earlier(grown.high) };
  }

  /** The day on which the database of `cluster` reaches `bytes`. Null if that is beyond the horizon. */
  staysBelowUntil(cluster: Cluster, bytes: number): string | null {
    const { value } = new Forecast(cluster, this.overhead, this.horizon).growthTo(bytes);
    return this.distantDay(value, this.horizon.months);
  }

  byMonth(cluster: Cluster): Plan['byMonth'] {
    const { months, growthPerMonth } = this.horizon;
    return Array.from({ length: months + 1 }, (_, month) => {
      const { low, value, high } = databaseSize(scaleAll(cluster, (1 + growthPerMonth) ** month), this.overhead);
      return { month: this.dayAfter(month).slice(0, 7), lowBytes: low, bytes: value, highBytes: high };
    });
  }

  /** Whole months are calendar months. */
  private dayAfter(months: number): string {
    const now = new Date(this.horizon.nowMs);
    const year = now.getUTCFullYear();
    const month = now.getUTCMonth() + Math.floor(months);
    const dayMs = Math.min(Date.UTC(year, month, now.getUTCDate()), Date.UTC(year, month + 1, 0));
    return new Date(dayMs + 1000 * (months % 1) * MONTH_S).toISOString().slice(0, 10);
  }
}

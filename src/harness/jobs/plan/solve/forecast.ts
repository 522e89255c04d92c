/** Turns months from today into dates. */
import { firstTrue } from '../../../base/stats/index.ts';
import { type Horizon, MONTH_S } from '../../../measure/capacity/estimate/growth.ts';

/** 1,000 years, which keeps a date's year at four digits. */
const MAX_PRINTABLE_MONTHS = 12_000;
/** A search for a date ends at about a quarter of a day. */
const STEPS_PER_MONTH = 128;

export class Forecast {
  readonly today: string;
  readonly horizonDay: string;
  private readonly months: number;
  private readonly nowMs: number;

  constructor({ months }: Horizon, nowMs: number) {
    [this.months, this.nowMs] = [months, nowMs];
    [this.today, this.horizonDay] = [this.dayAfter(0), this.dayAfter(months)];
  }

  /** Whole months are calendar months. */
  dayAfter(months: number): string {
    const now = new Date(this.nowMs);
    const year = now.getUTCFullYear();
    const month = now.getUTCMonth() + Math.floor(months);
    const dayMs = Math.min(Date.UTC(year, month, now.getUTCDate()), Date.UTC(year, month + 1, 0));
    return new Date(dayMs + 1000 * (months % 1) * MONTH_S).toISOString().slice(0, 10);
  }

  /** Null beyond `maxMonths`. */
  distantDay(months: number, maxMonths = MAX_PRINTABLE_MONTHS): string | null {
    return months <= maxMonths ? this.dayAfter(months) : null;
  }

  /** The first day on which `holds` is true, given that it is in month `by`. That is tomorrow at the earliest, unless it holds now. */
  firstDay(holds: (month: number) => boolean, by = this.months): string {
    if (holds(0)) return this.today;
    const monthAt = (step: number): number => Math.min(by, step / STEPS_PER_MONTH);
    const step = firstTrue(1, Math.ceil(by * STEPS_PER_MONTH), (each) => holds(monthAt(each)));
    return this.dayAfter(Math.max(monthAt(step - 1), 86_400 / MONTH_S));
  }
}

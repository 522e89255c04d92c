/** Turns months from today into dates. */
import { firstTrue } from '../../../base/stats/index.ts';
import { type Horizon, MONTH_S } from '../../../rules/estimate/growth.ts';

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
    const startMs = (month: number): number =>
      Math.min(Date.UTC(year, month, now.getUTCDate()), Date.UTC(year, month + 1, 0));
    const month = now.getUTCMonth() + Math.floor(months);
    // February is shorter than the average month.
    const dayMs = Math.min(startMs(month) + 1000 * (months % 1) * MONTH_S, startMs(month + 1));
    return new Date(dayMs).toISOString().slice(0, 10);
  }

  /** Null beyond `maxMonths`. */
  distantDay(months: number, maxMonths = MAX_PRINTABLE_MONTHS): string | null {
    return months <= maxMonths ? this.dayAfter(months) : null;
  }

  /** The months until just before `holds` is true, given that it is in month `by`. Zero only if it holds now. */
  firstMonth(holds: (month: number) => boolean, by = this.months): number {
    if (holds(0)) return 0;
    const monthAt = (step: number): number => Math.min(by, step / STEPS_PER_MONTH);
    const step = firstTrue(1, Math.ceil(by * STEPS_PER_MONTH), (each) => holds(monthAt(each)));
    return Math.max(monthAt(step - 1), Number.EPSILON);
  }

  /** What is not due now is due tomorrow at the earliest. */
  dueDay(months: number): string {
    return months === 0 ? this.today : this.dayAfter(Math.max(months, 86_400 / MONTH_S));
  }
}

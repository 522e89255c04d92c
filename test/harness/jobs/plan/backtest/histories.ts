/** Seeded histories of a database whose future is known, and the judge of a forecast. Shares no code with the plan. */
import type { History } from '../../../../../src/harness/measure/cluster/metrics/history.ts';

const MIB = 2 ** 20;
const DAY_MS = 86_400_000;
export const NOW_MS = Date.parse('2027-03-01T12:00:00Z');
/** A plan's default horizon, and the share of the quota at which etcd's alert fires. */
const HORIZON_DAYS = 731;
const ALERT_SHARE = 0.8;
export const NOTICE_DAYS = 30;
/** A history shows a growth that is at least this old, and has added this many standard deviations of the noise. */
const SHOWN = { days: 2, deviations: 8 };

type Draw = (from: number, to: number) => number;

/** Sizes are shares of the quota, without noise. Day 0 is today, and the history has negative days. */
interface Shape {
  readonly size: (day: number) => number;
  /** The part of `size` that keeps growing. */
  readonly growth?: (day: number) => number;
  /** The other members, if they differ. */
  readonly others?: (day: number) => number;
  readonly isScraped?: (day: number) => boolean;
}

const since = (day: number, start: number): number => Math.max(0, day - start);
const phase = (day: number, period: number): number => ((day % period) + period) % period;

/** A line that ends at `today`, and fills the quota in 5 days to 30 years. It began at most `ageDays` ago, above 5% of the quota. */
function ramp(draw: Draw, ageDays: number, maxFillDays = 11_000): Required<Pick<Shape, 'size' | 'growth'>> {
  const today = draw(0.2, 0.75);
  const fillDays = draw(0, 1) < 0.5 ? draw(5, 30) : Math.exp(draw(Math.log(30), Math.log(maxFillDays)));
  const perDay = Math.min((1 - today) / fillDays, (today - 0.05) / ageDays);
  const growth = (day: number): number => perDay * since(day, -ageDays);
  return { growth, size: (day) => today - growth(0) + growth(day) };
}

function withCleanup(draw: Draw, { size, growth }: Shape, onDay: number): Shape {
  const freed = draw(0.1, 0.2);
  return { growth: growth!, size: (day) => size(day) + (day < onDay ? freed : 0) };
}

const SHAPES = {
  steady: (draw, days) => ramp(draw, days),
  flat(draw) {
    const level = draw(0.1, 0.7);
    return { size: () => level };
  },
  weekly(draw) {
    const [level, swing, offset, form] = [draw(0.1, 0.5), draw(0.05, 0.25), draw(0, 7), Math.floor(draw(0, 3))];
    const forms = [
      (at: number) => Number(at < 5),
      (at: number) => at / 7,
      (at: number) => Math.sin(at * (Math.PI / 7)) ** 2,
    ];
    return { size: (day) => level + swing * forms[form]!(phase(day + offset, 7)) };
  },
  step(draw, days) {
    const [level, height, onDay] = [draw(0.1, 0.4), draw(0.1, 0.3), draw(-days, 0)];
    return { size: (day) => level + (day >= onDay ? height : 0) };
  },
  cleanup: (draw, days) => withCleanup(draw, ramp(draw, days), draw(-days, 0)),
  'late leak': (draw, days) => ramp(draw, draw(2, Math.min(days, 12)), 200),
  'nightly peaks'(draw) {
    const [level, peak, offset] = [draw(0.1, 0.3), draw(0.4, 1), draw(0, 1)];
    return { size: (day) => (phase(day + offset, 1) < 0.1 ? peak : level) };
  },
  'past incident'(draw, days) {
    const [level, height, lengthDays] = [draw(0.1, 0.4), draw(0.2, 0.5), draw(0.2, 3)];
    const endDay = draw(-days, -1);
    return { size: (day) => level + (day < endDay ? (height * since(day, endDay - lengthDays)) / lengthDays : 0) };
  },
  gaps(draw, days) {
    const [fromDay, lengthDays] = [draw(0.5 - days, -1), draw(0.5, days / 2)];
    return { ...ramp(draw, days), isScraped: (day) => day < fromDay || day > fromDay + lengthDays };
  },
  'short leak': (draw) => ramp(draw, draw(2, 3), 60),
  compounding(draw, days) {
    const [level, added, perDay] = [draw(0.1, 0.4), draw(0.1, 0.35), draw(0.03, 0.3)];
    const growth = (day: number): number => added * (1 + perDay) ** Math.max(day, -days);
    return { growth, size: (day) => level + growth(day) };
  },
  'cleanup in a leak'(draw, days) {
    const ageDays = draw(3, Math.min(days, 14));
    return withCleanup(draw, ramp(draw, ageDays, 60), draw(-ageDays, 0));
  },
  'rising peaks'(draw, days) {
    const [{ size, growth }, offset] = [ramp(draw, days), draw(0, 1)];
    return { growth, size: (day) => (phase(day + offset, 1) < 0.1 ? size(day) : 0.05) };
  },
  'one member'(draw, days) {
    const leak = ramp(draw, draw(2, days), 200);
    return { ...leak, others: () => leak.size(-days) };
  },
} satisfies Record<string, (draw: Draw, days: number) => Shape>;

export interface Case {
  readonly name: string;
  readonly shape: string;
  readonly quotaBytes: number;
  readonly history: History;
  /** `full` within 30 days, or `safe` below etcd's alert through the horizon. `hidden` is full, but the history cannot show it. */
  readonly future: 'full' | 'hidden' | 'safe' | 'between';
}

/** Mulberry32. */
function drawFrom(seed: number): Draw {
  let state = Math.imul(seed, 0x9e3779b1);
  return (from, to) => {
    state = (state + 0x6d2b79f5) | 0;
    let bits = Math.imul(state ^ (state >>> 15), 1 | state);
    bits = (bits + Math.imul(bits ^ (bits >>> 7), 61 | bits)) ^ bits;
    return from + ((to - from) * ((bits ^ (bits >>> 14)) >>> 0)) / 2 ** 32;
  };
}

export function* listCases(seed: number, count: number): Generator<Case> {
  const draw = drawFrom(seed);
  const pick = (...values: number[]): number => values[Math.floor(draw(0, values.length))]!;
  const normal = (): number => Math.sqrt(-2 * Math.log(1 - draw(0, 1))) * Math.cos(draw(0, 2 * Math.PI));
  const shapes = Object.entries<(draw: Draw, days: number) => Shape>(SHAPES);
  for (let i = 0; i < count; i++) {
    const [shape, make] = shapes[i % shapes.length]!;
    const [days, quotaMiB, noise] = [pick(4, 8, 14, 21, 30, 30), pick(512, 2048, 4096, 8192), pick(0.002, 0.01, 0.03)];
    const truth = make(draw, days);
    // The noise of a day does not average out over its samples.
    const daily = Array.from({ length: days + 2 }, normal);
    const hourly = Array.from({ length: 24 * days + 1 }, normal);
    const error = (day: number): number =>
      1 + noise * (daily[Math.floor(0.5 - day)]! + hourly[Math.round(-24 * day)]! / 2);
    const sizes = [truth.others ?? truth.size, truth.others ?? truth.size, truth.size].map(
      (size) => (day: number) => quotaMiB * Math.min(1, size(day) * error(day)),
    );
    yield {
      name: `${i}: ${shape}, ${days} days, ${quotaMiB} MiB, noise ${noise}`,
      shape,
      quotaBytes: quotaMiB * MIB,
      history: historyOf(sizes, { days, quotaMiB, isScraped: truth.isScraped }),
      future: judgeFuture(truth, days, noise),
    };
  }
}

function judgeFuture({ size, growth = () => 0 }: Shape, days: number, noise: number): Case['future'] {
  const peak = (fromDay: number, toDay: number): number =>
    Math.max(...Array.from({ length: 24 * (toDay - fromDay) + 1 }, (_, hour) => size(fromDay + hour / 24)));
  if (peak(0, NOTICE_DAYS) < 1) return peak(0, HORIZON_DAYS) < ALERT_SHARE ? 'safe' : 'between';
  const isShown =
    growth(-SHOWN.days + 1e-6) > growth(-days) && growth(0) - growth(-days) >= SHOWN.deviations * noise * peak(-1, 0);
  return isShown ? 'full' : 'hidden';
}

interface Recording {
  readonly days?: number;
  readonly quotaMiB?: number;
  readonly isScraped?: ((day: number) => boolean) | undefined;
}

/** Hourly samples of each member's size in use, in MiB. The file keeps its largest size until a nightly defragmentation. */
export function historyOf(
  sizesMiB: readonly ((day: number) => number)[],
  { days = 30, quotaMiB = 2048, isScraped = () => true }: Recording = {},
): History {
  const members = sizesMiB.map((sizeMiB, i) => {
    const name = `m${i + 1}`;
    let dbSizeBytes = 0;
    const readings = Array.from({ length: 24 * days + 1 }, (_, hour) => {
      const day = hour / 24 - days;
      const dbInUseBytes = Math.round(MIB * sizeMiB(day));
      dbSizeBytes = Math.max(dbInUseBytes, hour % 24 === 15 ? 0 : dbSizeBytes);
      const counters = { proposalsApplied: 1 + 36_000 * hour, putBytes: 36e6 * hour };
      const values = { dbSizeBytes, dbInUseBytes, quotaBytes: quotaMiB * MIB, keys: 10_000, hasLeader: 1, ...counters };
      return isScraped(day) ? [{ member: name, atMs: Math.round(NOW_MS + day * DAY_MS), values }] : [];
    }).flat();
    return { name, id: `a${i}`, readings, scrapes: [] };
  });
  return { fromMs: NOW_MS - days * DAY_MS, toMs: NOW_MS, stepS: 3_600, members, warnings: [] };
}

/** Whether a least-squares line through any member's file sizes reaches the quota within `days`. */
function lineFills({ history, quotaBytes }: Case, days: number): boolean {
  return history.members.some(({ readings }) => {
    const points = readings.map(({ atMs, values }) => [(atMs - NOW_MS) / DAY_MS, values.dbSizeBytes!] as const);
    const mean = (of: (x: number, y: number) => number): number =>
      points.reduce((total, [x, y]) => total + of(x, y), 0) / points.length;
    const [meanX, meanY] = [mean((x) => x), mean((_, y) => y)];
    const slope = mean((x, y) => (x - meanX) * (y - meanY)) / mean((x) => (x - meanX) ** 2);
    return meanY + slope * (days - meanX) >= quotaBytes;
  });
}

export type Forecaster = 'plan' | 'line' | 'line for 30 days';
export type Outcome = Pick<Case, 'name' | 'shape' | 'future'> & {
  readonly alarms: Record<Forecaster, boolean>;
};

/** Any verdict but a pass is an alarm. The `line` looks as far ahead as the plan does. */
export async function backtest(
  cases: Iterable<Case>,
  verdictOf: (history: History) => Promise<string | undefined>,
): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const each of cases) {
    const { name, shape, future, history } = each;
    const plan = (await verdictOf(history)) !== 'pass';
    const lines = { line: lineFills(each, HORIZON_DAYS), 'line for 30 days': lineFills(each, NOTICE_DAYS) };
    outcomes.push({ name, shape, future, alarms: { plan, ...lines } });
  }
  return outcomes;
}

/** The names of the cases with this future that `who` got wrong. */
export function listErrors(outcomes: readonly Outcome[], who: Forecaster, future: Case['future']): string[] {
  return outcomes
    .filter((outcome) => outcome.future === future && outcome.alarms[who] === (future === 'safe'))
    .map(({ name }) => name);
}

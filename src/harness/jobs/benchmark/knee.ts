/**
 * Finds the knee: the max throughput at which a workload meets its SLO. Also fits the Universal Scalability Law to the
 * trials.
 */
import { seededRandom } from '../../../common/base/random.ts';
import type { Clock } from '../../../common/base/clock.ts';
import {
  type LoadShare,
  MAX_TRIALS,
  type NextTrial,
  type Outcome,
  searchResult,
  UNCONFIRMED_MISS,
} from '../../rules/knee-search.ts';
import { findBottleneck, findMissAtNormalRate, type Miss } from '../../rules/headroom-trial.ts';
import { missText } from '../../rules/load.messages.ts';
import { formatMs, formatRate } from '../../base/format/figures.ts';
import type { JobLoad, Knee, Latency, Run } from '../../results/run/index.ts';
import { fitScalabilityLaw, sum } from '../../base/stats/index.ts';
import type { Slo } from '../../measure/runner/objective.ts';
import { runSearch, type SearchState } from '../../measure/setup/search.ts';
import { definedOf } from '../../../common/base/defined.ts';
import type { TrialLengths } from './knee-trials.ts';

/** Short trials find the range, full ones confirm the limit, and an overload shows its cause. */
export type TrialKind = 'short' | 'full' | 'overload' | 'long-overload';

export interface Trial {
  /** The scheduled rate. */
  readonly ratePerS: number;
  readonly total: Run['total'];
  readonly miss: Miss | undefined;
  readonly walFsyncMs?: Latency;
  /** Why a trial that should have had a full compaction did not. */
  readonly unconfirmed?: Knee['unconfirmed'];
}

type TimedTrial = Trial & NextTrial & Pick<Outcome, 'ignoresGivenLoad'> & { readonly tookS: number };

interface KneeProgress {
  /** The number of trials so far. */
  readonly count: number;
  readonly last: Knee['points'][number];
  /** Undefined after the last trial. */
  readonly nextPerS: number | undefined;
  /** The time until the search's limit. */
  readonly maxLeftS: number;
  readonly soFar: Knee;
}

interface KneeOptions extends TrialLengths {
  readonly slo: Slo;
  readonly seed: number;
  readonly clock: Pick<Clock, 'nowMs'>;
  readonly loadShare: LoadShare;
  readonly onTrial?: ((progress: KneeProgress) => void) | undefined;
  /** An estimate from a saturated burst. Without it, the search starts with the given load. */
  readonly firstScale?: number | undefined;
  /** The workload has a rate of its own, which the target must sustain. */
  readonly hasNormalRate: boolean;
  readonly jobLoad?: JobLoad | undefined;
  /** Runs the profile at `scale` times its rates. */
  readonly trial: (scale: number, kind: TrialKind) => Promise<Trial>;
}

/** The ratio between the bounds of the short trials, and of the full ones. Trials of several minutes take larger steps. */
const [PRECISION, FULL_STEP, LONG_TRIAL_STEP] = [1.15, 1.2, 1.42];
/** The first step from an estimate. Two bisections narrow it to `PRECISION`. */
const STEP_FROM_ESTIMATE = 1.6;
/** Assumed: at this multiple of the limit, the wait for the bottleneck exceeds the others, which can all tip a close miss. */
const OVERLOAD = 1.5;
const UNCONFIRMED = { limit: UNCONFIRMED_MISS, isLowerBound: true };
const MAX_FULL_TRIALS = 4;
/** Assumed: a trial takes at most twice as long as an earlier one, because its rate is at most twice as high. */
const SLOWDOWN = 2;

/** The time limit of a search. Only a trial shows how long the preload and the cleanup take. */
export function searchBudgetS(firstTrialS: number, fullS: number): number {
  return SLOWDOWN * (MAX_TRIALS + 2) * firstTrialS + MAX_FULL_TRIALS * fullS;
}

export async function findKnee(options: KneeOptions): Promise<Knee> {
  const { seed, clock, loadShare, trial, onTrial, shortS, fullS, compacts, firstScale } = options;
  const plan = {
    firstScale: firstScale ?? 1,
    step: firstScale ? STEP_FROM_ESTIMATE : 2,
    precision: PRECISION,
    fullStep: compacts ? LONG_TRIAL_STEP : FULL_STEP,
    onlyFullCompacts: compacts,
    loadShare,
  };
  const run = async (next: NextTrial, kind: TrialKind = next.isFull ? 'full' : 'short'): Promise<TimedTrial> => {
    const startMs = clock.nowMs();
    const result = await trial(next.scale, kind);
    return { ...result, ...next, ignoresGivenLoad: firstScale !== undefined, tookS: (clock.nowMs() - startMs) / 1_000 };
  };
  const leftS = (history: readonly TimedTrial[]): number =>
    searchBudgetS(Math.max(shortS, history[0]!.tookS), fullS) - sum(history, ({ tookS }) => tookS);
  const nextShortS = (history: readonly TimedTrial[]): number =>
    SLOWDOWN * Math.max(...history.filter(({ isFull }) => !isFull).map(({ tookS }) => tookS));
  const end = await runSearch(await run({ scale: plan.firstScale, isFull: false }), {
    plan,
    run: (next) => run(next),
    hasSpareTime: (history) => leftS(history) > MAX_FULL_TRIALS * fullS + nextShortS(history),
    hasTimeFor: (_, history) => leftS(history) >= fullS + nextShortS(history),
    onTrial(state) {
      const { history, next } = state;
      const last = history.at(-1)!;
      const share = next && (next.scale < last.scale ? loadShare(next.scale, last.scale) : next.scale / last.scale);
      onTrial?.({
        count: history.length,
        last: toKneePoint(last),
        nextPerS: share && share * last.ratePerS,
        maxLeftS: next ? leftS(history) : 0,
        soFar: toKnee(state, options),
      });
    },
  });
  const { met, missed } = searchResult(end.history, end.isFinished);
  let overload: TimedTrial | undefined;
  if (met && missed && end.isFinished && !compacts) {
    const next = { scale: Math.max(OVERLOAD * met.scale, missed.scale), isFull: true };
    overload = await run(next, 'overload');
    if (overload.miss && (overload.miss.code === undefined || overload.miss.limit === 'unknown'))
      overload = await run(next, 'long-overload');
  }
  const knee = toKnee(end, options, overload);
  return { ...knee, ...fitUsl(knee.points, seed) };
}

function toKnee(state: SearchState<TimedTrial>, options: KneeOptions, overload?: TimedTrial): Knee {
  const { slo, jobLoad, hasNormalRate } = options;
  const { isFinished } = state;
  const history = overload ? [...state.history, overload] : state.history;
  const { met, missed, ...found } = searchResult(history, isFinished);
  const deciding = overload?.miss ? overload : found.deciding;
  // A pass above the limit contradicts it.
  const { limit, isLowerBound } = overload ? (overload.miss ?? UNCONFIRMED) : found.headroom;
  const headroom = { ...found.headroom, limit, isLowerBound };
  const bottleneck = deciding?.miss?.limit === limit ? findBottleneck(deciding, history) : undefined;
  const finding = hasNormalRate && findMissAtNormalRate(history);
  const lastByRate = [...new Map(history.map((trial) => [trial.scale, trial])).values()];
  return {
    slo: slo.text,
    limitMs: slo.limitMs,
    headroom: { ...headroom, ...(jobLoad && { jobs: Math.round(headroom.factor * jobLoad.jobs) }) },
    ...definedOf({
      jobLoad,
      bottleneck,
      clients: bottleneck ? deciding!.miss!.busyClients : undefined,
      miss: deciding?.miss && missText(deciding.miss),
    }),
    ...(met && { unconfirmed: met.isFull ? (met.unconfirmed ?? null) : 'time' }),
    ...(finding && { finding: { ...finding, miss: missText(finding.miss) } }),
    ...(!isFinished && { isUnfinished: true }),
    maxRatePerS: met?.ratePerS ?? null,
    intervalPerS: met && missed ? [met.ratePerS, missed.ratePerS] : null,
    points: lastByRate.sort((a, b) => a.scale - b.scale).map(toKneePoint),
  };
}

function toKneePoint({ ratePerS, total, miss, walFsyncMs }: Trial): Knee['points'][number] {
  const { p50, p99 } = total.responseMs;
  return {
    ratePerS,
    achievedPerS: total.ratePerS,
    p50Ms: p50 ?? 0,
    p99Ms: p99 ?? 0,
    ...definedOf({ walFsyncP99Ms: walFsyncMs?.p99 ?? undefined }),
    held: miss === undefined,
    ...(miss && { miss: missText(miss) }),
  };
}

function fitUsl(points: Knee['points'], seed: number): Pick<Knee, 'usl'> {
  const usable = points.filter((point) => point.ratePerS > 0 && point.achievedPerS > 0);
  if (new Set(usable.map((point) => point.ratePerS)).size < 3) return {};
  // The USL expects a load of 1 for a single client, so normalize by the lowest rate.
  const unit = usable[0]!.ratePerS;
  const { lambda, sigma, kappa, intervals } = fitScalabilityLaw(
    usable.map((point) => ({ load: point.ratePerS / unit, throughput: point.achievedPerS })),
    { random: seededRandom(seed) },
  );
  return {
    usl: { lambda, sigma, kappa, sigmaInterval: [...intervals.sigma], kappaInterval: [...intervals.kappa] },
  };
}

/** Formats a status line: `trial 4: 2,980/s, p99 41 ms, met the SLO; next: 4,200/s`. */
export function formatTrial({ count, last, nextPerS }: KneeProgress): string {
  const outcome = last.miss === undefined ? 'met the SLO' : `missed the SLO: ${last.miss}`;
  const next = nextPerS === undefined ? 'the last measurement' : formatRate(nextPerS);
  return `trial ${count}: ${formatRate(last.ratePerS)}, p99 ${formatMs(last.p99Ms)}, ${outcome}; next: ${next}`;
}

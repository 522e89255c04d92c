/**
 * Finds the knee: the max throughput at which a workload meets its SLO. Also fits the Universal Scalability Law to the
 * trials.
 */
import { OperationError } from '../../../common/base/errors.ts';
import { seededRandom } from '../../../common/base/random.ts';
import { AlarmType } from '../../../common/api/index.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { CleanupError } from '../../../common/platform/interrupt.ts';
import { withControl } from '../../measure/cluster/control/index.ts';
import { memberAtQuota } from '../../rules/run/members.ts';
import { type LoadShare, MAX_TRIALS, type NextTrial, searchResult } from '../../rules/knee-search.ts';
import { findMissAtNormalRate, type Miss, whyMissed } from '../../rules/headroom-trial.ts';
import { missText } from '../../rules/load.messages.ts';
import { formatMs, formatRate } from '../../base/format/figures.ts';
import { listViolations, volumeFaultText, type JobLoad, type Knee, type Run } from '../../results/run/index.ts';
import { fitScalabilityLaw, sum } from '../../base/stats/index.ts';
import { fitProfile, measuredMs, type Profile, dryRun } from '../../workload/index.ts';
import { type Slo, withSlo } from '../../measure/runner/objective.ts';
import { compactHistory } from '../../measure/runner/compact-history.ts';
import { measureRun, type MeasureRunOptions } from './measure-run.ts';
import { findObstacle, FULL_TRIAL_S, fullTrialProfile, shortTrialProfile } from './knee-trials.ts';
import { runSearch, type SearchState } from '../../measure/setup/search.ts';
import { definedOf } from '../../../common/base/defined.ts';
import { GENERATOR_LOST, NO_ROOM, wasSuspended } from '../../results/run/faults.ts';
import { etcdmarkCommand } from '../../results/commands.ts';

export interface Trial {
  /** The scheduled rate. */
  readonly ratePerS: number;
  readonly total: Run['total'];
  readonly miss: Miss | undefined;
  readonly walFsyncP99Ms?: number | undefined;
  /** Why a trial that should have had a full compaction did not. */
  readonly unconfirmed?: Knee['unconfirmed'];
}

type TimedTrial = Trial & NextTrial & { readonly tookS: number };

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

interface KneeOptions {
  readonly slo: Slo;
  readonly seed: number;
  readonly clock: Pick<Clock, 'nowMs'>;
  readonly loadShare: LoadShare;
  readonly onTrial?: ((progress: KneeProgress) => void) | undefined;
  /** The length of a full trial. Without it, full trials only repeat the short ones. */
  readonly fullS?: number | undefined;
  readonly jobLoad?: JobLoad | undefined;
  /** Runs the profile at `scale` times its rates. */
  readonly trial: (scale: number, isFull: boolean) => Promise<Trial>;
}

/** The ratio between the bounds at the end. Trials of several minutes take larger steps. */
const [PRECISION, LONG_TRIAL_STEP] = [1.1, 1.42];
const MAX_LONG_TRIALS = 4;
/** Assumed: a trial takes at most twice as long as an earlier one, because its rate is at most twice as high. */
const SLOWDOWN = 2;

/** The time limit of a search. Only a trial shows how long the preload and the cleanup take. */
export function searchBudgetS(firstTrialS: number, fullS = 0): number {
  return SLOWDOWN * (MAX_TRIALS + 2) * firstTrialS + MAX_LONG_TRIALS * fullS;
}

export async function findKnee(options: KneeOptions): Promise<Knee> {
  const { seed, clock, loadShare, trial, onTrial, fullS = 0 } = options;
  const plan = {
    firstScale: 1,
    step: 2,
    precision: PRECISION,
    fullStep: fullS ? LONG_TRIAL_STEP : PRECISION,
    onlyFullCompacts: fullS > 0,
    loadShare,
  };
  const run = async (next: NextTrial): Promise<TimedTrial> => {
    const startMs = clock.nowMs();
    return { ...(await trial(next.scale, next.isFull)), ...next, tookS: (clock.nowMs() - startMs) / 1_000 };
  };
  const leftS = (history: readonly TimedTrial[]): number =>
    searchBudgetS(history[0]!.tookS, fullS) - sum(history, ({ tookS }) => tookS);
  const shortS = (history: readonly TimedTrial[]): number =>
    SLOWDOWN * Math.max(...history.filter(({ isFull }) => !isFull).map(({ tookS }) => tookS));
  const end = await runSearch(await run({ scale: 1, isFull: false }), {
    plan,
    run,
    hasSpareTime: (history) => leftS(history) > MAX_LONG_TRIALS * fullS + shortS(history),
    hasTimeFor: (_, history) => leftS(history) >= fullS + shortS(history),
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
  const knee = toKnee(end, options);
  return { ...knee, ...fitUsl(knee.points, seed) };
}

function toKnee({ history, isFinished }: SearchState<TimedTrial>, { slo, jobLoad }: KneeOptions): Knee {
  const { met, missed, deciding, headroom } = searchResult(history, isFinished);
  const finding = findMissAtNormalRate(history);
  const lastByRate = [...new Map(history.map((trial) => [trial.scale, trial])).values()];
  return {
    slo: slo.text,
    limitMs: slo.limitMs,
    headroom: { ...headroom, ...(jobLoad && { jobs: Math.round(headroom.factor * jobLoad.jobs) }) },
    ...definedOf({ jobLoad, miss: deciding?.miss && missText(deciding.miss) }),
    ...(met && { unconfirmed: met.isFull ? (met.unconfirmed ?? null) : 'time' }),
    ...(finding && { finding: { ...finding, miss: missText(finding.miss) } }),
    ...(!isFinished && { isUnfinished: true }),
    maxRatePerS: met?.ratePerS ?? null,
    intervalPerS: met && missed ? [met.ratePerS, missed.ratePerS] : null,
    points: lastByRate.sort((a, b) => a.scale - b.scale).map(toKneePoint),
  };
}

function toKneePoint({ ratePerS, total, miss, walFsyncP99Ms }: Trial): Knee['points'][number] {
  const { p50, p99 } = total.responseMs;
  return {
    ratePerS,
    achievedPerS: total.ratePerS,
    p50Ms: p50 ?? 0,
    p99Ms: p99 ?? 0,
    ...definedOf({ walFsyncP99Ms }),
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

export interface SearchKneeOptions extends MeasureRunOptions, Pick<KneeOptions, 'fullS' | 'jobLoad'> {
  readonly slo: Slo;
  /** The measured time of a short trial. `durationS` applies to the full run after the search. */
  readonly trialS: number;
  /** Called after each trial with a status line and the time until the search's limit. */
  readonly onTrial: (text: string, maxLeftS: number) => void;
  /** Receives what to keep if the command stops early: the first trial, which has the normal rate, with the knee so far. */
  readonly onSoFar: (run: Run) => void;
  /** Adds the checks that a full run gets after its measurement. */
  readonly rejudge?: ((run: Run, rateScale: number) => Run) | undefined;
}

/** Searches for a workload's knee on a target. Rejects with OperationError if a trial cannot be judged. */
export function searchKnee({
  slo,
  trialS,
  fullS,
  jobLoad,
  onTrial,
  onSoFar,
  ...options
}: SearchKneeOptions): Promise<Knee> {
  const { clock, seed, rateScale: givenScale = 1 } = options;
  const profile = withSlo(options.profile, slo);
  const short = shortTrialProfile(profile, trialS, jobLoad);
  let first: Run | undefined;
  let hasPassed = false;
  const onRun = (run: Run): void => {
    if (first === undefined) onSoFar((first = run));
  };
  const trial = async (scale: number, isFull: boolean): Promise<Trial> => {
    const rateScale = givenScale * scale;
    // Without a pass, there is no limit to confirm.
    const isLong = isFull && fullS !== undefined && hasPassed;
    const unconfirmed = isLong
      ? findObstacle(fitProfile(short, { rateScale }), first!, options)
      : fullS
        ? 'time'
        : 'duration';
    const own = unconfirmed
      ? { profile: short, durationS: trialS }
      : { profile: fullTrialProfile(profile, jobLoad, rateScale), durationS: FULL_TRIAL_S };
    const result = await runTrial({ ...options, ...own, rateScale }, onRun);
    hasPassed ||= result.miss === undefined;
    return { ...result, unconfirmed };
  };
  return findKnee({
    clock,
    loadShare: plannedLoadShare(fitProfile(short, { rateScale: givenScale }), seed),
    slo,
    seed,
    fullS,
    jobLoad,
    onTrial: (progress) => {
      onSoFar({ ...first!, knee: progress.soFar });
      onTrial(formatTrial(progress), progress.maxLeftS);
    },
    trial,
  });
}

/** Compares scheduled requests, closed-loop clients and their rate limits, and uses whichever differs most. */
export function plannedLoadShare(profile: Profile, seed: number): LoadShare {
  const known = new Map<number, number[]>();
  const loadAt = (rateScale: number): number[] =>
    known.getOrInsertComputed(rateScale, () => {
      const scaled = fitProfile(profile, { rateScale });
      const loops = scaled.sources.flatMap(({ arrivals }) => (arrivals.kind === 'closed' ? arrivals : []));
      return [
        sum(dryRun({ profile: scaled, seed }).sources, ({ requests = 0 }) => requests),
        sum(loops, ({ clients }) => clients),
        sum(loops, ({ rate = 0 }) => rate),
      ];
    });
  return (lowerScale, higherScale) => {
    const [lower, higher] = [loadAt(lowerScale), loadAt(higherScale)];
    const shares = higher.flatMap((amount, i) => (amount > 0 ? lower[i]! / amount : []));
    return shares.length > 0 ? Math.min(...shares) : 1;
  };
}

/** A trial lost a load generator. The earlier trials are still valid. */
export class LostGeneratorError extends OperationError {}

/** The duration of a run, including the profile's warm-up. */
export function runDurationS(profile: Profile, durationS: number | undefined): number {
  const fitted = fitProfile(profile, { durationS });
  return (fitted.warmup + measuredMs(fitted)) / 1_000;
}

/** Runs one trial. If allowed, compacts afterward, so that the next trial has the same free space. */
export async function runTrial(
  options: MeasureRunOptions &
    Pick<SearchKneeOptions, 'rejudge'> & { readonly rateScale: number; readonly durationS: number },
  onRun?: (run: Run) => void,
): Promise<Trial> {
  const { target, rateScale, durationS, signal, rejudge } = options;
  const run = await measureRun(options);
  const { total, audit, partial, warnings = [] } = run;
  const isStartedHere = target.kind !== 'endpoints';
  const mayCompact = options.allowCompaction ?? isStartedHere;
  const [violation] = audit === undefined ? [] : listViolations(audit);
  if (violation !== undefined) {
    throw new OperationError(
      `the cluster failed the consistency check at ${rateScale} times the profile's request rate: ${violation}`,
    );
  }
  onRun?.(run);
  const leftover = warnings.find(({ code }) => code === 'keys-left' || code === 'leases-left');
  if (leftover && signal?.aborted) throw new CleanupError(leftover.text);
  signal?.throwIfAborted();
  const fault = volumeFaultText(run);
  if (fault !== undefined) throw new OperationError(fault);
  if (warnings.some(({ code }) => code === GENERATOR_LOST))
    throw new LostGeneratorError('a load generator was lost during the capacity search');
  const ratePerS = run.schedule?.plannedPerS ?? total.scheduled / durationS;
  await withControl(target.connection, async (control) => {
    if (partial) {
      const cause = warnings.find(({ code }) => code === 'cut-short')!.text;
      const isFull = warnings.some(({ code }) => code === NO_ROOM) || memberAtQuota(run) !== undefined;
      const why =
        !mayCompact && isFull
          ? `${cause}: add --allow-compaction to compact after each trial, and first free space with ${etcdmarkCommand('runbook recover-space', target.connection.commandTarget)}`
          : cause;
      throw new OperationError(`the capacity search stopped early: ${why}${leftover ? `; ${leftover.text}` : ''}`);
    }
    // After a NOSPACE alarm, etcd would reject the writes of all later trials. External endpoints are monitored during
    // the trial instead.
    if (isStartedHere && (await control.alarm({})).alarms.some(({ alarm }) => alarm === AlarmType.NOSPACE)) {
      throw new OperationError(
        `the capacity search stopped because the database reached its quota at ${formatRate(ratePerS)}: ` +
          'use a shorter --duration, or a larger quota with --etcd-flag=--quota-backend-bytes=BYTES',
      );
    }
    if (mayCompact) await compactHistory(control);
  });
  if (wasSuspended(run)) return runTrial(options, onRun);
  const miss = whyMissed(rejudge?.(run, rateScale) ?? run);
  return { ratePerS, total, miss, walFsyncP99Ms: run.server.walFsyncMs.p99 ?? undefined };
}

/** Formats a status line: `trial 4: 2,980/s, p99 41 ms, met the SLO; next: 4,200/s`. */
export function formatTrial({ count, last, nextPerS }: KneeProgress): string {
  const outcome = last.miss === undefined ? 'met the SLO' : `missed the SLO: ${last.miss}`;
  const next = nextPerS === undefined ? 'the full run' : formatRate(nextPerS);
  return `trial ${count}: ${formatRate(last.ratePerS)}, p99 ${formatMs(last.p99Ms)}, ${outcome}; next: ${next}`;
}

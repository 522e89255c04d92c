/**
 * Finds the knee: the max throughput at which a workload meets its SLO. Also fits the Universal Scalability Law to the
 * trials.
 */
import { OperationError } from '../../common/base/errors.ts';
import { seededRandom } from '../../common/base/random.ts';
import { AlarmType } from '../../common/api/index.ts';
import type { Clock } from '../../common/base/clock.ts';
import { CleanupError } from '../../common/platform/interrupt.ts';
import { type ControlClient, withControl } from '../cluster/control/index.ts';
import { DEFAULT_THRESHOLDS } from '../judge/thresholds.ts';
import { isNearQuota } from '../judge/sizing.ts';
import { type Outcome, searchState, type LoadShare, searchLeftS, type Search } from '../judge/knee-search.ts';
import { type Miss, whyMissed } from '../judge/headroom-trial.ts';
import { missText } from '../wording/load.ts';
import { formatMs, formatRate, formatSeconds, listViolations, type Knee, type Run } from '../results/run/index.ts';
import { fitScalabilityLaw, sum } from '../results/stats/index.ts';
import { fitProfile, measuredMs, type Profile, dryRun } from '../workload/index.ts';
import { type Slo, withSlo } from '../runner/objective.ts';
import { compactHistory } from '../runner/safety.ts';
import { measureRun, type MeasureRunOptions } from './measure-run.ts';
import { GENERATOR_LOST } from '../results/run/run.ts';
import { etcdmarkCommand } from '../results/commands.ts';

export interface Trial {
  /** The scheduled rate. */
  readonly ratePerS: number;
  readonly total: Run['total'];
  readonly miss: Miss | undefined;
}

interface KneeProgress {
  /** The number of trials so far. */
  readonly count: number;
  readonly last: Knee['points'][number];
  /** Undefined after the last trial. */
  readonly nextPerS: number | undefined;
  /** Undefined until the knee is bracketed. */
  readonly trialsLeft: number | undefined;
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
  /** Runs the profile at `scale` times its rates. */
  readonly trial: (scale: number) => Promise<Trial>;
}

export async function findKnee({ slo, seed, clock, loadShare, trial, onTrial }: KneeOptions): Promise<Knee> {
  const history: (Trial & Outcome)[] = [];
  const trialsS: number[] = [];
  for (let scale = 1; ;) {
    const startMs = clock.nowMs();
    const last = { ...(await trial(scale)), scale };
    history.push(last);
    const search = searchState(history, loadShare);
    trialsS.push((clock.nowMs() - startMs) / 1_000);
    const maxLeftS = searchLeftS(trialsS);
    const { nextScale, trialsLeft } = maxLeftS > 0 ? search : { nextScale: undefined, trialsLeft: 0 };
    const nextPerS = nextScale && last.ratePerS * (nextScale < scale ? loadShare(nextScale, scale) : nextScale / scale);
    const soFar = toKnee(search, slo);
    onTrial?.({ count: history.length, last: toKneePoint(last), nextPerS, trialsLeft, maxLeftS, soFar });
    if (nextScale === undefined) return { ...soFar, ...fitUsl(soFar.points, seed) };
    scale = nextScale;
  }
}

function toKnee({ trials, met, missed, nextScale }: Search<Trial & Outcome>, slo: Slo): Knee {
  // A trial without measurements at the lowest rate does not explain why the higher rates missed the SLO.
  const measuredMiss = trials.find(({ miss }) => miss && !miss.isUnmeasured)?.miss;
  const { limit = 'none', isLowerBound = true } = (met ? undefined : measuredMiss) ?? missed?.miss ?? {};
  const points = trials.map(toKneePoint);
  return {
    slo: slo.text,
    limitMs: slo.limitMs,
    headroom: { factor: met?.scale ?? 0, ...(missed && { missedFactor: missed.scale }), limit, isLowerBound },
    maxRatePerS: met?.ratePerS ?? null,
    intervalPerS: met && missed ? [met.ratePerS, missed.ratePerS] : null,
    points,
    ...(nextScale !== undefined && { isUnfinished: true }),
  };
}

function toKneePoint({ ratePerS, total, miss }: Trial): Knee['points'][number] {
  const { p50, p99 } = total.responseMs;
  return {
    ratePerS,
    achievedPerS: total.ratePerS,
    p50Ms: p50 ?? 0,
    p99Ms: p99 ?? 0,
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

interface SearchKneeOptions extends MeasureRunOptions {
  readonly slo: Slo;
  /** The measured time per trial. `durationS` applies to the full run after the search. */
  readonly trialS: number;
  /** Called after each trial with a status line and the time until the search's limit. */
  readonly onTrial: (text: string, maxLeftS: number) => void;
  /** Receives what to keep if the command stops early: the first trial, which has the normal rate, with the knee so far. */
  readonly onSoFar: (run: Run) => void;
}

/** Searches for a workload's knee on a target. Rejects with OperationError if a trial cannot be judged. */
export function searchKnee({ slo, trialS, onTrial, onSoFar, ...options }: SearchKneeOptions): Promise<Knee> {
  const { clock, durationS, seed, rateScale = 1 } = options;
  const profile = withSlo(options.profile, slo);
  const startMs = clock.nowMs();
  const longerS = runDurationS(profile, durationS) - runDurationS(profile, trialS);
  let first: Run | undefined;
  const onRun = (run: Run): void => {
    if (first === undefined) onSoFar((first = run));
  };
  return findKnee({
    clock,
    loadShare: plannedLoadShare(fitProfile(profile, { rateScale, durationS: trialS }), seed),
    slo,
    seed,
    onTrial: (progress) => {
      const meanTrialS = (clock.nowMs() - startMs) / progress.count / 1_000;
      onSoFar({ ...first!, knee: progress.soFar });
      onTrial(formatTrial(progress, meanTrialS, longerS), progress.maxLeftS);
    },
    trial: (scale) => runTrial({ ...options, profile, rateScale: rateScale * scale, durationS: trialS }, onRun),
  });
}

/** Compares scheduled requests, closed-loop clients and their rate limits, and uses whichever differs most. */
export function plannedLoadShare(profile: Profile, seed: number): LoadShare {
  const known = new Map<number, number[]>();
  const loadAt = (rateScale: number): number[] => {
    const scaled = fitProfile(profile, { rateScale });
    const loops = scaled.sources.flatMap(({ arrivals }) => (arrivals.kind === 'closed' ? arrivals : []));
    const load = known.get(rateScale) ?? [
      sum(dryRun({ profile: scaled, seed }).sources, ({ requests = 0 }) => requests),
      sum(loops, ({ clients }) => clients),
      sum(loops, ({ rate = 0 }) => rate),
    ];
    known.set(rateScale, load);
    return load;
  };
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
  options: MeasureRunOptions & { readonly rateScale: number; readonly durationS: number },
  onRun?: (run: Run) => void,
): Promise<Trial> {
  const { target, rateScale, durationS, signal } = options;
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
  const leftover = warnings.find(({ code }) => code === 'keys-left');
  if (leftover && signal?.aborted) throw new CleanupError(leftover.text);
  signal?.throwIfAborted();
  if (warnings.some(({ code }) => code === GENERATOR_LOST))
    throw new LostGeneratorError('a load generator was lost during the max throughput search');
  const ratePerS = run.schedule?.plannedPerS ?? total.scheduled / durationS;
  await withControl(target.connection, async (control) => {
    if (partial) {
      const cause = warnings.find(({ code }) => code === 'cut-short')!.text;
      const why =
        !mayCompact && (await isNearlyFull(run, control))
          ? `${cause}: add --allow-compaction to compact after each trial, and first free space with ${etcdmarkCommand('runbook recover-space', target.connection.commandTarget)}`
          : cause;
      throw new OperationError(`the max throughput search stopped early: ${why}`);
    }
    // After a NOSPACE alarm, etcd would reject the writes of all later trials. External endpoints are monitored during
    // the trial instead.
    if (isStartedHere && (await control.alarm({})).alarms.some(({ alarm }) => alarm === AlarmType.NOSPACE)) {
      throw new OperationError(
        `the max throughput search stopped because the database reached its quota at ${formatRate(ratePerS)}: ` +
          'use a shorter --duration, or a larger quota with --etcd-flag=--quota-backend-bytes=BYTES',
      );
    }
    if (mayCompact) await compactHistory(control);
  });
  return { ratePerS, total, miss: whyMissed(run) };
}

/** True if the database is near its quota. Falls back to the Status RPC if the cluster has no metrics. */
async function isNearlyFull({ server, target }: Run, control: ControlClient): Promise<boolean> {
  const status = server.dbSizeBytes === null ? await control.status({}).catch(() => undefined) : undefined;
  const quotaBytes = target.settings?.quotaBackendBytes || status?.dbSizeQuota || DEFAULT_THRESHOLDS.quotaDefault.value;
  return isNearQuota(server.dbSizeBytes ?? status?.dbSize ?? 0, quotaBytes, DEFAULT_THRESHOLDS);
}

/**
 * Formats a status line: `trial 4: 2,980/s, p99 41 ms, met the SLO; next: 4,200/s; about 2 min left`. The estimate
 * includes the full run after the search, which takes `longerS` more than a trial.
 */
export function formatTrial(
  { count, last, nextPerS, trialsLeft }: KneeProgress,
  meanTrialS: number,
  longerS: number,
): string {
  const outcome = last.miss === undefined ? 'met the SLO' : `missed the SLO: ${last.miss}`;
  const next = nextPerS === undefined ? 'the full run' : formatRate(nextPerS);
  const leftS = ((trialsLeft ?? 0) + 1) * meanTrialS + longerS;
  const left = trialsLeft === undefined ? '' : `; about ${formatSeconds(Math.ceil(leftS))} left`;
  return `trial ${count}: ${formatRate(last.ratePerS)}, p99 ${formatMs(last.p99Ms)}, ${outcome}; next: ${next}${left}`;
}

/** Hands a measured probe to the checks, and chooses what helps. */
import { definedOf } from '../../../common/base/defined.ts';
import type { Band, Latency, Probe, Verdict } from '../../results/run/index.ts';
import { spaceFor } from '../sizing.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { type DiskCause, diskCause } from './cause.ts';
import { type DiskLimits, judgeDisk, lacksSamples, thresholdsFor } from './checks.ts';
import { bandOf, sureVerdict } from './percentile.ts';
import type { DiskCheck, Doubt, Measured } from './shapes.ts';
import { longestProbedMs } from './stored.ts';
import type { VolumeFigures } from './volume.ts';
import { doubtsFor, knownUnsafe, type Observations, type ProbeWarning, probeWarnings } from './warnings.ts';
import { type Window, WINDOW_S } from './windows.ts';

export interface MeasuredProbe {
  readonly document: Measured;
  readonly observations: Observations;
  /** Their `walFsyncMs` are the syncs that the budget is about. */
  readonly windows: readonly Window[];
  /** The time that the recipe had, and the flag that sets it in this command. */
  readonly duration: { readonly givenS: number; readonly flag: string };
  /** The budget of a recipe that has its own is also the limit of the band 'healthy'. */
  readonly hasOwnBudget?: boolean;
  /** The recipe tells what fio would say, which counts no stall. */
  readonly isLikeFio?: boolean;
}

export interface JudgedProbe {
  /** The deciding one first. */
  readonly checks: readonly [DiskCheck, ...DiskCheck[]];
  readonly warnings: readonly ProbeWarning[];
  readonly band: Band;
  readonly cause: DiskCause | undefined;
  readonly secondsToDecide: number | null | undefined;
  /** A stall that would fail the disk, if the recipe counted it. */
  readonly uncounted: DiskCheck | undefined;
  /** What a pass did not see. */
  readonly unseen: 'commits' | 'rare-stalls' | undefined;
}

/** Assumed: long enough for the burst credits of small cloud volumes to end. */
export const THOROUGH_S = 6 * WINDOW_S;

export function limitsOf(
  probe: Pick<Measured, 'budgetMs' | 'budget' | 'confidence' | 'isStrict' | 'liveEtcd'>,
): DiskLimits & { readonly confidence: number } {
  const { budgetMs, budget, confidence, isStrict, liveEtcd } = probe;
  // The syncs of a running etcd already speak of a long time.
  const isForecast = liveEtcd?.verdict !== 'pass';
  return { thresholds: thresholdsFor(budgetMs, budget?.source), confidence, isStrict, isForecast };
}

export function judgeProbe(measured: MeasuredProbe): JudgedProbe {
  const { document, observations, windows, hasOwnBudget, isLikeFio } = measured;
  const [warnings, unsafe, longestMs] = [
    probeWarnings({ ...observations, isInterrupted: document.partial }),
    knownUnsafe(observations),
    longestProbedMs(document),
  ];
  const doubts = doubtsFor(warnings.map(({ id }) => id)).map((doubt) => withLostTime(doubt, measured));
  const whole = {
    ...volumeFigures(document),
    unsafe: unsafe ?? (document.plan && null),
    longestMs: [longestMs, longestMs] as const,
  };
  const found = judgeDisk(
    [whole, ...windows].map((subject) => ({ ...subject, doubts })),
    limitsOf(document),
  );
  const stall = isLikeFio ? found.find(({ id }) => id === 'stall') : undefined;
  const checks = found.filter((check) => check !== stall).map((check) => withRemedy(check, measured));
  const worst = checks[0]!;
  const isSlowAnyway = checks.some(({ id, verdict }) => verdict === 'fail' && id !== 'safety' && id !== 'size');
  const { measured: p99Ms = 0 } = checks.find(({ id }) => id === 'wal-fsync')!;
  return {
    checks: [worst, ...checks.slice(1)],
    warnings: warnings.map((one) => (one.id === 'cpu-wait' && isSlowAnyway ? { id: 'some-cpu-wait' } : one)),
    band: bandOf(p99Ms, hasOwnBudget ? thresholdsFor(document.budgetMs) : DEFAULT_THRESHOLDS),
    // Below an answer that is in doubt, the cause of a lesser check would be taken for the cause of that answer.
    cause: (worst.verdict === 'fail' || worst.outside ? [worst] : checks).find(({ cause }) => cause)?.cause,
    secondsToDecide: lacksSamples(worst) ? (isWhole(measured) ? null : WINDOW_S) : undefined,
    uncounted: stall?.verdict === 'fail' ? stall : undefined,
    unseen: unseenBy(document),
  };
}

/** The waits of the probe and the stops of its machine add up. The larger of the two is named. */
function withLostTime(doubt: Doubt, { observations, document }: MeasuredProbe): Doubt {
  if (doubt.code !== 'cpu-wait' && doubt.code !== 'steal-time') return doubt;
  const { cpuWaitShare, stolenShare } = observations;
  const share = cpuWaitShare + stolenShare;
  const code = stolenShare > cpuWaitShare ? 'steal-time' : doubt.code;
  return { ...doubt, code, excuses: { share, totalMs: 1000 * share * (document.durationS ?? 0) } };
}

/** Without a plan, a volume fails only if it cannot even hold the smallest quota for a stated size. */
export function volumeFigures({
  plan,
  database,
  traits,
  sizing,
}: Pick<Probe, 'plan' | 'database' | 'traits' | 'sizing'>): VolumeFigures {
  const { roomBytes: sizeBytes, quotaBytes, isGiven } = database ?? {};
  const stated = isGiven && quotaBytes !== undefined ? { sizeBytes: spaceFor(quotaBytes) } : undefined;
  return {
    has: definedOf({ sizeBytes, iops: traits?.iops, mibPerS: traits && traits.bytesPerS / 2 ** 20 }),
    minimum: plan?.minimum ?? stated,
    recommended: sizing,
  };
}

/** No window is longer, so a longer probe would not decide either. */
function isWhole({ document, duration }: MeasuredProbe): boolean {
  const { partial, durationS = 0 } = document;
  return (partial ? durationS : Math.max(duration.givenS, durationS)) >= WINDOW_S - 1;
}

/** Beside a running etcd, a probe may make no commits, but reads those of that etcd. */
function unseenBy({ backendCommitMs, liveEtcd, load, durationS = 0 }: Measured): JudgedProbe['unseen'] {
  if ((backendCommitMs ?? liveEtcd) === undefined) return 'commits';
  return load !== undefined && durationS < THOROUGH_S - 1 ? 'rare-stalls' : undefined;
}

/** The remedy of the table, unless the probe knows a better one. */
function withRemedy(check: DiskCheck, measured: MeasuredProbe): DiskCheck & { readonly cause?: DiskCause | undefined } {
  const { document, observations } = measured;
  if (lacksSamples(check) && !isWhole(measured)) return { ...check, remedy: 'probe-longer' };
  if (lacksSamples(check) && check.doubt === 'few-samples') return { ...check, remedy: 'higher-rate' };
  if (check.doubt === 'not-measured' && check.unit !== 'ms')
    return { ...check, remedy: document.liveEtcd ? 'disk-without-etcd' : 'measure-speed' };
  if (check.unit !== 'ms' || check.remedy === undefined || check.outside) return check;
  // A trait that was measured without enough CPU time is no cause.
  const isBusy = observations.cpuWaitShare > DEFAULT_THRESHOLDS.probeCpuWait.value;
  const cause = isBusy ? undefined : diskCause(document, check);
  return { ...check, cause, remedy: cause?.remedy ?? check.remedy, hasNoReserve: lacksSamples(check) };
}

/** What the syncs of a running etcd since its start say. Its commits can fail the disk, but a pass does not wait for more of them. */
export function liveVerdict(
  timings: { readonly walFsyncMs: Latency; readonly backendCommitMs?: Latency },
  probe: Pick<Probe, 'confidence' | 'isStrict'> & Pick<Measured, 'budgetMs'>,
): Verdict {
  const [worst] = judgeDisk([timings], limitsOf(probe));
  return worst!.verdict === 'fail' ? 'fail' : sureVerdict(timings.walFsyncMs, probe.budgetMs, probe.confidence);
}

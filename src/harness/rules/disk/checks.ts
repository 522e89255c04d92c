/** The disk checks shared by all commands and data sources. The worst check in the worst window determines the verdict. */
import { definedOf } from '../../../common/base/defined.ts';
import { type Check, type HeldUp, type Latency, type Verdict, worstFirst } from '../../results/run/index.ts';
import { type Timing, TIMINGS } from '../../results/run/timings.ts';
import { sum } from '../../base/stats/index.ts';
import { DEFAULT_THRESHOLDS, type Limit, type Thresholds } from '../thresholds.ts';
import { type Bounds, slowCount, totalMs } from './bounds.ts';
import { judgeWithoutHost } from './host-split.ts';
import { excessTime, judgeCount, ALLOWED_SLOW_SHARE, EXACT } from './percentile.ts';
import type { CheckId, DiskCheck, Doubt, RuleResult, LostTime, DiskRemedy, HostCheckId } from './types.ts';
import { MIN_RECURRING_STALLS, stallLimitMs, type Timeouts } from './stalls.ts';
import { DURABILITY, judgeSafety, judgeSize, judgeSpeed, type VolumeFigures } from './volume.ts';
import type { Window } from './windows.ts';
import { BACKEND_COMMITS_PER_S } from './writes.ts';

export interface DiskLimits {
  readonly thresholds?: Thresholds | undefined;
  readonly timeouts?: Timeouts;
  readonly confidence?: number;
  /** Backend commits fail at the limit that would otherwise only warn. */
  readonly isStrict?: boolean | undefined;
  /** The result predicts behavior beyond the measured period, so the WAL check passes only with statistical confidence. */
  readonly isForecast?: boolean;
}

type Subject = Window & VolumeFigures;
export type Limits = DiskLimits & { readonly thresholds: Thresholds };

interface DiskRule {
  readonly unit?: Check['unit'];
  /** A citation, or the name of the threshold that provides one. */
  readonly source: string;
  /** The remedy for a check that does not pass. With `warns`, it also applies to warnings. */
  readonly remedy: DiskRemedy | undefined;
  readonly warns?: true;
  /** The check applies to a subject that has one of these. */
  readonly inputs: readonly (keyof Subject)[];
  /** What a slow host worsens: the latency of many calls, that of a single call, or a rate. */
  readonly hostAffects: 'percentile' | 'maximum' | 'rate' | 'nothing';
  /** The host's check that takes over a miss which is not the disk's. --strict-host overrides `onlyWarns`. */
  readonly jitter?: { readonly id: HostCheckId; readonly onlyWarns: boolean };
  /** Returns undefined if the inputs are not enough for the check. */
  readonly judge: (subject: Subject, limits: Limits) => RuleResult | undefined;
}

const PLAN_SOURCE = 'the plan’s minimum requirements';
const MAINTENANCE_SOURCE = 'etcd documentation, "Maintenance"';

/** The order matters: if two checks have the same verdict, the earlier one may be the cause of the later one. */
export const CHECKS: Readonly<Record<CheckId, DiskRule>> = {
  // The remedy depends on what makes the volume unsafe.
  safety: {
    inputs: ['unsafe', 'doubts'],
    hostAffects: 'nothing',
    source: DURABILITY,
    remedy: undefined,
    judge: judgeSafety,
  },
  size: {
    inputs: ['minimum', 'recommended'],
    hostAffects: 'nothing',
    unit: 'bytes',
    source: MAINTENANCE_SOURCE,
    remedy: 'larger-volume',
    warns: true,
    judge: judgeSize,
  },
  throughput: {
    inputs: ['minimum'],
    hostAffects: 'rate',
    unit: 'MiB/s',
    source: PLAN_SOURCE,
    remedy: 'more-throughput',
    judge: (subject) => judgeSpeed(subject, 'mibPerS'),
  },
  iops: {
    inputs: ['minimum'],
    hostAffects: 'rate',
    unit: 'IOPS',
    source: PLAN_SOURCE,
    remedy: 'more-iops',
    judge: (subject) => judgeSpeed(subject, 'iops'),
  },
  stall: {
    inputs: ['longestMs'],
    hostAffects: 'maximum',
    unit: 'ms',
    source: 'electionDefault',
    remedy: 'find-stalls',
    judge: judgeStall,
  },
  'wal-fsync': {
    inputs: ['walFsyncMs'],
    hostAffects: 'percentile',
    jitter: { id: 'host-wal-fsync', onlyWarns: true },
    unit: 'ms',
    source: 'walFsyncHealthyP99',
    remedy: 'faster-disk',
    judge: judgeSyncs,
  },
  'backend-commit': {
    inputs: ['backendCommitMs'],
    hostAffects: 'percentile',
    jitter: { id: 'host-backend-commit', onlyWarns: true },
    unit: 'ms',
    source: 'backendCommitP99',
    remedy: 'faster-commits',
    warns: true,
    judge: judgeCommits,
  },
  'write-wait': {
    inputs: ['writeWaitMs', 'heldUp'],
    hostAffects: 'percentile',
    jitter: { id: 'host-write-wait', onlyWarns: false },
    unit: 'ms',
    source: 'writeWait',
    remedy: 'find-stalls',
    judge: judgeWriteWait,
  },
};

const RULES = Object.entries(CHECKS) as [CheckId, DiskRule][];

/** Lists the checks that a slow host affects in one of these ways. */
export function checksAffectedIn(...ways: readonly DiskRule['hostAffects'][]): CheckId[] {
  return RULES.filter(([, { hostAffects }]) => ways.includes(hostAffects)).map(([id]) => id);
}

/** Returns the input of a check that a probe records call by call. */
export function timingOf(id: CheckId): Timing | undefined {
  return TIMINGS.find((timing) => CHECKS[id].inputs.includes(timing));
}

/**
 * The timings whose misses only warn if they are the host's, so that blaming the host takes evidence from times without I/O. The host
 * fails the other checks itself.
 */
export const JITTER_TIMINGS = RULES.flatMap(([id, { jitter }]) => (jitter?.onlyWarns ? timingOf(id)! : []));

export function timingLimitsMs(limits: DiskLimits): Record<Timing, number> {
  const { walFsyncHealthyP99, writeWait } = limits.thresholds ?? DEFAULT_THRESHOLDS;
  return { walFsyncMs: walFsyncHealthyP99.value, backendCommitMs: commitLimitMs(limits), writeWaitMs: writeWait.value };
}

/** A stall below the limit warns if it leaves too little margin for the next one, or if stalls are not known to be isolated. */
function judgeStall(subject: Subject, { timeouts }: Limits): RuleResult | undefined {
  const { longestMs, stallCount = Infinity } = subject;
  if (longestMs === undefined) return undefined;
  const [minMs, maxMs] = longestMs;
  const needed = stallLimitMs(timeouts);
  const verdict = minMs >= needed ? 'fail' : maxMs < needed ? 'pass' : 'inconclusive';
  const { heartbeatDefault, electionPerStall } = DEFAULT_THRESHOLDS;
  const warningMs = stallCount >= MIN_RECURRING_STALLS ? heartbeatDefault.value : needed / electionPerStall.value;
  const atWarning: RuleResult = {
    verdict: minMs >= warningMs ? 'fail' : 'pass',
    excess: { totalMs: minMs - warningMs },
  };
  return {
    verdict,
    measured: verdict === 'pass' ? maxMs : minMs,
    needed,
    doubt: 'bucket',
    excess: { totalMs: minMs - needed },
    ...(minMs < maxMs && { bound: verdict === 'pass' ? 'up to' : 'over' }),
    ...(isCertainMiss('stall', subject, atWarning) && { isWarning: true }),
  };
}

function judgeSyncs({ walFsyncMs }: Subject, { thresholds, confidence, isForecast }: Limits): RuleResult | undefined {
  const found = walFsyncMs && checkP99(walFsyncMs, thresholds.walFsyncHealthyP99.value, confidence);
  if (found?.verdict !== 'pass' || !isForecast) return found;
  if (!found.isSure) return { ...found, verdict: 'inconclusive' };
  return found.measured! >= thresholds.thinMargin.value * found.needed! ? { ...found, isWarning: true } : found;
}

/** Commits that miss the target but are certainly too fast to delay applies only warn. A member without commits also only warns. */
function judgeCommits(subject: Subject, limits: Limits): RuleResult | undefined {
  const { backendCommitMs, otherCommitsMs = [] } = subject;
  if (backendCommitMs === undefined) return undefined;
  const found = checkPooledP99(backendCommitMs, otherCommitsMs, commitLimitMs(limits), limits.confidence);
  if (limits.isStrict || (found.verdict !== 'pass' && backendCommitMs.count > 0)) return found;
  const needed = limits.thresholds.backendCommitP99.value;
  const isWarning =
    found.measured === undefined ||
    (found.measured >= needed &&
      !isPoolWithin([backendCommitMs, ...otherCommitsMs], needed) &&
      isCertainMiss('backend-commit', subject, checkP99(backendCommitMs, needed, limits.confidence)));
  const limit = (found.measured ?? 0) >= needed && { failsAtMs: commitLimitMs(limits) };
  return { isTarget: true, ...found, verdict: 'pass', needed, ...limit, ...(isWarning && { isWarning }) };
}

/** A warning needs the same evidence as a failure: the check fails at the warning's threshold, and no doubt explains that. */
function isCertainMiss(id: CheckId, { doubts = [] }: Subject, found: RuleResult): boolean {
  return found.verdict === 'fail' && !doubts.some((doubt) => doubtApplies(doubt, id, found));
}

/** Returns the p99 latency at which backend commits fail. */
export function commitLimitMs({ thresholds = DEFAULT_THRESHOLDS, isStrict }: DiskLimits): number {
  return Math.max(thresholds.backendCommitP99.value, isStrict ? 0 : thresholds.slowApply.value);
}

/** The interval between the hypothetical writes that are used to measure write latency with queueing. */
export const WAIT_TICK_MS = 10;

function judgeWriteWait(subject: Subject, { thresholds, confidence }: Limits): RuleResult | undefined {
  const { writeWaitMs: timed, heldUp } = subject;
  const needed = thresholds.writeWait.value;
  if (timed?.p99 === null) return { verdict: 'inconclusive', needed, doubt: 'not-measured' };
  const ticks = timed
    ? { slow: slowCount(timed, needed), count: timed.count }
    : heldUp && countWaitTicks(heldUp, subject);
  if (ticks === undefined) return undefined;
  // Writes that arrive within one limit of each other hit the same stall, so they are not independent samples.
  const found = checkSlowCount(ticks.slow, ticks.count, confidence, WAIT_TICK_MS / needed);
  const excess = { totalMs: (ticks.slow[0] - ALLOWED_SLOW_SHARE * ticks.count) * WAIT_TICK_MS };
  return { measured: timed?.p99, needed, excess, ...found };
}

/**
 * Converts blocked time into sample counts. An unknown period lasted at least as long as the fsyncs, and as the commits, which etcd makes
 * on a timer. It has no upper bound, so the stalls may have been rare.
 */
function countWaitTicks({ atLeastMs, atMostMs, spanS }: HeldUp, subject: Subject): { slow: Bounds; count: number } {
  const { walFsyncMs: syncs, backendCommitMs: commits } = subject;
  const committingMs =
    spanS === undefined && commits ? (1000 * commits.count) / BACKEND_COMMITS_PER_S + totalMs(commits)[0] : 0;
  const syncingMs = syncs
    ? Math.max(totalMs(syncs)[0], (syncs.count * DEFAULT_THRESHOLDS.implausibleSync.value) / 1000)
    : 0;
  const spanMs = Math.max(WAIT_TICK_MS, 1000 * (spanS ?? 0), syncingMs, committingMs);
  const slow: Bounds = [spanS === undefined ? 0 : atLeastMs / WAIT_TICK_MS, Math.min(spanMs, atMostMs) / WAIT_TICK_MS];
  return { slow, count: spanMs / WAIT_TICK_MS };
}

function checkP99(latency: Latency, needed: number, confidence: number | undefined): RuleResult {
  if (latency.p99 === null) return { verdict: 'inconclusive', needed, doubt: 'not-measured' };
  const slow = slowCount(latency, needed);
  const found = {
    measured: latency.p99,
    needed,
    ...checkSlowCount(slow, latency.count, confidence),
  };
  if (found.verdict === 'pass') return found;
  const share = (slow[0] / latency.count - ALLOWED_SLOW_SHARE) / DEFAULT_THRESHOLDS.wakeUpsPerSync.value;
  return { excess: { ...excessTime(latency, needed), share }, ...found };
}

/** Pools samples with `others` if there are too few for a verdict. A certain failure stays a failure. */
function checkPooledP99(
  own: Latency,
  others: readonly Latency[],
  needed: number,
  confidence: number | undefined,
): RuleResult {
  const found = checkP99(own, needed, confidence);
  if (found.verdict !== 'inconclusive' || !lacksSamples({ unit: 'ms', doubt: found.doubt })) return found;
  return isPoolWithin([own, ...others], needed) ? { ...found, verdict: 'pass' } : found;
}

/** Whether the p99 of all samples together is within the limit. */
function isPoolWithin(all: readonly Latency[], limitMs: number): boolean {
  return sum(all, (latency) => slowCount(latency, limitMs)[1]) <= ALLOWED_SLOW_SHARE * sum(all, ({ count }) => count);
}

/** Assumes that a p99 with fewer than ten samples above it is unreliable. */
const MIN_RELIABLE_SAMPLES = 1000;

function checkSlowCount(slow: Bounds, count: number, confidence: number | undefined, weight = 1): RuleResult {
  const { verdict, isSure, isInBucket, surely, possibly } = judgeCount(slow, count, confidence, weight);
  const doubt = isInBucket
    ? 'bucket'
    : count * weight < MIN_RELIABLE_SAMPLES || possibly === 0
      ? 'few-samples'
      : 'near-limit';
  const [share, bound] = verdict === 'fail' ? ([surely, 'over'] as const) : ([possibly, 'up to'] as const);
  return {
    verdict,
    isSure,
    doubt,
    slowShare: share / count,
    sampleWeight: weight,
    ...(surely < possibly && { bound }),
  };
}

/** Reasons for an inconclusive check that come from the measurement itself, not from the environment. */
export const MEASUREMENT_DOUBTS: readonly (string | undefined)[] = [
  'not-measured',
  'few-samples',
  'near-limit',
  'bucket',
];

/** Whether more samples could make the check conclusive. */
export function lacksSamples({ unit, doubt }: Pick<Check, 'unit' | 'doubt'>): boolean {
  return unit === 'ms' && (doubt === 'few-samples' || doubt === 'near-limit');
}

/** Returns one check for each metric that any subject has, sorted worst first. */
export function judgeDisk(subjects: readonly Subject[], limits: DiskLimits = {}): DiskCheck[] {
  return worstFirst(findWorstPerCheck(subjects, limits).map(({ check }) => check));
}

/** Returns the windows that determine at least one check. The others can be discarded. */
export function worstWindows<Of extends Window>(windows: readonly Of[], limits: DiskLimits = {}): Of[] {
  const deciding = new Set(findWorstPerCheck(windows, limits).map(({ subject }) => subject));
  return windows.filter((window) => deciding.has(window));
}

/** Whether more samples are unlikely to change the verdict. */
export function isSettled(window: Window, limits: DiskLimits): boolean {
  const all = judgeDisk([window], limits);
  return all.some(({ verdict }) => verdict === 'fail') || all.every(({ isSure = true }) => isSure);
}

/** Checks a computed window, which has no sampling error. */
export function isWithinLimits(window: Window, isStrict?: boolean): boolean {
  const limits = { thresholds: DEFAULT_THRESHOLDS, isStrict, confidence: EXACT };
  return RULES.every(([, rule]) => (rule.judge(window, limits)?.verdict ?? 'pass') === 'pass');
}

function findWorstPerCheck(subjects: readonly Subject[], given: DiskLimits): { subject: Subject; check: DiskCheck }[] {
  const limits = { ...given, thresholds: given.thresholds ?? DEFAULT_THRESHOLDS };
  return RULES.flatMap(([id]) => {
    const all = subjects.flatMap((subject) => {
      const found = applyRule(id, subject, limits);
      const check = found && applyDoubts(id, subject, found, limits.thresholds);
      return check ? { subject, check, verdict: check.verdict } : [];
    });
    return worstFirst(all.sort((a, b) => slowestFirst(a.check, b.check)))[0] ?? [];
  });
}

function applyRule(id: CheckId, subject: Subject, limits: Limits): RuleResult | undefined {
  const { inputs, judge } = CHECKS[id];
  const timing = timingOf(id);
  const found = inputs.some((input) => subject[input] !== undefined) ? judge(subject, limits) : undefined;
  if (found === undefined || timing === undefined) return found;
  return judgeWithoutHost(found, subject, {
    timing,
    limitMs: timingLimitsMs(limits)[timing],
    onlyWarns: JITTER_TIMINGS.includes(timing),
    judge: (latency) => judge({ ...subject, [timing]: latency }, limits)!,
  });
}

/** A miss that is charged to the host comes first. Next is a measured warning, because a higher value may rest on too few samples. */
export function slowestFirst(a: RuleResult, b: RuleResult): number {
  const warns = ({ isWarning, measured }: RuleResult): number => (isWarning && measured !== undefined ? 1 : 0);
  const hostShare = ({ withHost }: RuleResult): number => withHost?.slowShare ?? 0;
  return (
    hostShare(b) - hostShare(a) ||
    warns(b) - warns(a) ||
    (b.measured ?? 0) - (a.measured ?? 0) ||
    (b.slowShare ?? 0) - (a.slowShare ?? 0)
  );
}

function applyDoubts(id: CheckId, subject: Subject, found: RuleResult, thresholds: Thresholds): DiskCheck {
  const { unit, source, remedy, warns } = CHECKS[id];
  const { member, fromS, toS, doubts = [] } = subject;
  const outside = found.isExact ? undefined : doubts.find((doubt) => doubtApplies(doubt, id, found));
  const verdict = outside ? 'inconclusive' : found.verdict;
  const isWarning = (verdict === 'pass' && found.isWarning) || undefined;
  const needsRemedy = (verdict !== 'pass' || (isWarning && warns)) && found.doubt !== 'not-measured';
  return {
    id,
    ...found,
    verdict,
    isWarning,
    source: Object.hasOwn(thresholds, source) ? thresholds[source as keyof Thresholds].source : source,
    ...definedOf({ unit, member, fromS, toS, outside }),
    doubt: verdict === 'inconclusive' ? (outside?.code ?? found.doubt) : undefined,
    remedy: outside?.code ?? found.remedy ?? (needsRemedy ? remedy : undefined),
    defaultRemedy: remedy,
  };
}

/** The rule for histograms: lost time leaves a miss open only if it was long enough in total and at once, and frequent enough. */
function doubtApplies({ checks, rulesOut, explainedTime }: Doubt, id: CheckId, found: RuleResult): boolean {
  const isExplained = ([name, lost]: [string, number]): boolean =>
    lost <= (explainedTime?.[name as keyof LostTime] ?? Infinity);
  const isRuledOut = [found.verdict, likelyVerdict({ ...found, unit: CHECKS[id].unit })].some((verdict) =>
    rulesOut.includes(verdict),
  );
  return checks.includes(id) && isRuledOut && Object.entries(found.excess ?? {}).every(isExplained);
}

/** Returns the verdict or, for an inconclusive check, the verdict that the measured value suggests. */
export function likelyVerdict(check: Pick<Check, 'verdict' | 'measured' | 'needed' | 'unit'>): Verdict {
  const { verdict, measured = Infinity, needed = 0, unit } = check;
  return verdict !== 'inconclusive' ? verdict : unit === 'ms' && measured < needed ? 'pass' : 'fail';
}

/** Returns the thresholds for a WAL fsync limit. A limit above etcd's scales the commit and write latency limits by the same factor. */
export function thresholdsFor(budgetMs: number, source?: string): Thresholds {
  const { walFsyncHealthyP99, backendCommitP99, slowApply, writeWait } = DEFAULT_THRESHOLDS;
  const factor = Math.max(1, budgetMs / walFsyncHealthyP99.value);
  const loosened = (limit: Limit): Limit => ({ ...limit, value: factor * limit.value });
  return {
    ...DEFAULT_THRESHOLDS,
    backendCommitP99: loosened(backendCommitP99),
    slowApply: loosened(slowApply),
    writeWait: loosened(writeWait),
    walFsyncHealthyP99: { ...walFsyncHealthyP99, value: budgetMs, ...definedOf({ source }) },
  };
}

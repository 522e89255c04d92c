/** The checks of a disk, whichever command asks and wherever the figures come from. The worst check of the worst window decides. */
import { definedOf } from '../../../common/base/defined.ts';
import { besideLimit, formatCheck, formatSeconds, formatShare, worstFirst } from '../../results/run/index.ts';
import type { Check, Latency, Verdict } from '../../results/run/index.ts';
import { DEFAULT_THRESHOLDS, type Limit, type Thresholds } from '../thresholds.ts';
import { judgeP99 } from './percentile.ts';
import type { CheckId, Found } from './shapes.ts';
import { isStall, longestOf, stallLimitMs, stallVerdict, type Timeouts } from './stalls.ts';
import { DURABILITY, judgeSafety, judgeSize, judgeSpeed, type VolumeFigures } from './volume.ts';
import type { Window } from './windows.ts';

export interface DiskLimits {
  readonly thresholds?: Thresholds | undefined;
  readonly timeouts?: Timeouts;
  readonly confidence?: number;
  /** Commits fail from the limit at which they otherwise warn. */
  readonly isStrict?: boolean | undefined;
  /** A probe speaks of more time than it watched, so its WAL passes only if that is sure. */
  readonly isForecast?: boolean;
}

type Subject = Window & VolumeFigures;
type Limits = DiskLimits & { readonly thresholds: Thresholds };

interface DiskRule {
  readonly name: string;
  readonly unit?: Check['unit'];
  /** "The disk is too slow". */
  readonly fault: string;
  /** A text, or the name of the threshold that has it. */
  readonly source: string;
  /** What helps unless it passes. */
  readonly next?: string;
  /** It also helps after a warning. */
  readonly warns?: true;
  /** Undefined if the subject lacks the figure. */
  judge(subject: Subject, limits: Limits): Found | undefined;
  /** Has the last word, after the doubts. */
  soften?(found: Found, limits: Limits): Found;
}

/** The write wait is measured by imagining a write this often. */
export const WAIT_TICK_MS = 10;

export const NEXT = {
  faster: 'Use a faster disk.',
  iops: 'Raise the IOPS of the volume, and check the limit of the machine.',
  throughput: 'Raise the throughput of the volume, and check the limit of the machine.',
  stalls: 'Find what else uses the disk or its host, or use another disk.',
  /** Stands before what helps, if no more samples would decide. */
  noReserve: 'It has no reserve for this load.',
};

/** Of two checks with the same verdict, the earlier one can be the cause of the later. */
export const CHECKS = {
  safety: { name: 'Safety', fault: 'is unsafe', source: DURABILITY, judge: judgeSafety },
  size: {
    name: 'Free space',
    unit: 'bytes',
    fault: 'is too small',
    source: 'etcd documentation, "Maintenance"',
    next: 'Use a larger volume.',
    warns: true,
    judge: judgeSize,
  },
  throughput: {
    name: 'Throughput',
    unit: 'MiB/s',
    fault: 'has too little throughput',
    source: 'the minimum of the plan',
    next: NEXT.throughput,
    judge: (volume) => judgeSpeed(volume, 'mibPerS'),
  },
  iops: {
    name: 'IOPS',
    unit: 'IOPS',
    fault: 'has too few IOPS',
    source: 'the minimum of the plan',
    next: NEXT.iops,
    judge: (volume) => judgeSpeed(volume, 'iops'),
  },
  stall: {
    name: 'Longest stall',
    unit: 'ms',
    fault: 'stalls too long',
    source: 'electionDefault',
    next: NEXT.stalls,
    judge({ longestMs, walFsyncMs }, { timeouts }) {
      const bounds = longestMs ?? (walFsyncMs?.count ? longestOf(walFsyncMs) : undefined);
      if (bounds === undefined || longestMs === null) return undefined;
      const needed = stallLimitMs(timeouts);
      const verdict = stallVerdict(bounds, needed);
      const [word, measured] = verdict === 'pass' ? ['up to ', bounds[1]] : ['over ', bounds[0]];
      const bound = bounds[0] < bounds[1] ? word : '';
      return { verdict, measured, bound, needed, doubt: 'bucket', ...(isStall(bounds[0]) && { isWarning: true }) };
    },
  },
  'wal-fsync': {
    name: 'WAL fsync p99',
    unit: 'ms',
    fault: 'is too slow',
    source: 'walFsyncHealthyP99',
    next: NEXT.faster,
    judge({ walFsyncMs }, { thresholds, confidence, isForecast }) {
      const found = walFsyncMs && byP99(walFsyncMs, thresholds.walFsyncHealthyP99.value, confidence);
      return found?.verdict === 'pass' && isForecast && !found.isSure ? { ...found, verdict: 'inconclusive' } : found;
    },
  },
  'backend-commit': {
    name: 'Backend commit p99',
    unit: 'ms',
    fault: 'commits too slowly',
    source: 'backendCommitP99',
    next: 'For faster commits, raise the IOPS and the throughput of the volume.',
    warns: true,
    judge: ({ backendCommitMs }, limits) =>
      backendCommitMs && byP99(backendCommitMs, commitLimitMs(limits), limits.confidence),
    // Slow commits alone cost no leader, so all but a certain fail is a warning at most.
    soften(found, { isStrict, thresholds }) {
      if (isStrict || found.verdict === 'fail') return found;
      const needed = thresholds.backendCommitP99.value;
      return { ...found, verdict: 'pass', needed, ...((found.measured ?? Infinity) >= needed && { isWarning: true }) };
    },
  },
  'write-wait': {
    name: 'Write wait p99',
    unit: 'ms',
    fault: 'makes writes wait too long',
    source: 'writeWait',
    next: NEXT.stalls,
    judge({ writeWaitMs }, { thresholds, confidence }) {
      if (writeWaitMs === undefined) return undefined;
      const limitMs = thresholds.writeWait.value;
      // Writes that are nearer to each other than the limit meet the same stall.
      return byP99(writeWaitMs, limitMs, confidence, WAIT_TICK_MS / limitMs);
    },
  },
} satisfies Record<CheckId, DiskRule>;

const RULES = Object.entries(CHECKS) as [CheckId, DiskRule][];

/** Also for the id of a check that only another release has. */
export function ruleOf(id: string): Omit<DiskRule, 'judge'> {
  return Object.hasOwn(CHECKS, id) ? CHECKS[id as CheckId] : { ...CHECKS['wal-fsync'], name: id.replaceAll('-', ' ') };
}

/** Why the figure of a check leaves it inconclusive. */
export const OWN_DOUBTS: Readonly<Record<string, string>> = {
  'not-measured': 'not everything was measured',
  'few-samples': 'there are too few samples',
  'near-limit': 'it is too close to a limit',
  bucket: 'the limit lies inside a bucket of etcd’s histogram',
};

/** More samples could decide it. */
export function lacksSamples({ unit, doubt }: Pick<Check, 'unit' | 'doubt'>): boolean {
  return unit === 'ms' && (doubt === 'few-samples' || doubt === 'near-limit');
}

/** From here on commits fail. */
export function commitLimitMs({ thresholds = DEFAULT_THRESHOLDS, isStrict }: DiskLimits): number {
  return Math.max(thresholds.backendCommitP99.value, isStrict ? 0 : thresholds.slowApply.value);
}

/** Assumed: a p99 with fewer than ten samples above it says little. */
const FEW_SAMPLES = 1000;

function byP99(latency: Latency, needed: number, confidence: number | undefined, weight = 1): Found {
  if (latency.p99 === null) return { verdict: 'inconclusive', needed, doubt: 'not-measured' };
  const { verdict, isSure, isInBucket, surely, possibly } = judgeP99(latency, needed, confidence, weight);
  const found = { verdict, isSure, measured: latency.p99, needed, slowShare: possibly / latency.count };
  if (isInBucket) return { ...found, doubt: 'bucket' };
  if (latency.count * weight < FEW_SAMPLES || possibly === 0) return { ...found, doubt: 'few-samples' };
  // The p99 itself can be far from its limit.
  const share = `${surely < possibly ? 'up to ' : ''}${formatShare(found.slowShare)}`;
  return { ...found, doubt: 'near-limit', because: `${share} of the samples are slow, too close to the 1% allowed` };
}

/** One check for each figure that some subject has, the worst first. */
export function judgeDisk(subjects: readonly Subject[], limits: DiskLimits = {}): Check[] {
  return worstFirst(worstOfEach(subjects, limits).map(({ check }) => check));
}

/** The windows that decide a check. The others can be forgotten. */
export function worstWindows<Of extends Window>(windows: readonly Of[], limits: DiskLimits = {}): Of[] {
  const deciding = new Set(worstOfEach(windows, limits).map(({ subject }) => subject));
  return windows.filter((window) => deciding.has(window));
}

/** Whether more samples are unlikely to change the verdict. */
export function isSettled(window: Window, limits: DiskLimits): boolean {
  const all = worstOfEach([window], limits).map(({ found }) => found);
  return all.some(({ verdict }) => verdict === 'fail') || all.every(({ isSure = true }) => isSure);
}

/** For a window that was computed, and so has no chance in it. It words nothing, because a plan asks thousands of times. */
export function isWithinLimits(window: Window, isStrict?: boolean): boolean {
  const limits = { thresholds: DEFAULT_THRESHOLDS, isStrict, confidence: 0 };
  return RULES.every(([, rule]) => {
    const found = rule.judge(window, limits);
    return found === undefined || (rule.soften?.(found, limits) ?? found).verdict === 'pass';
  });
}

function worstOfEach(subjects: readonly Subject[], given: DiskLimits): Judged[] {
  const limits = { ...given, thresholds: given.thresholds ?? DEFAULT_THRESHOLDS };
  return RULES.flatMap(([id, rule]) => {
    const all = subjects.flatMap((subject) => {
      const found = rule.judge(subject, limits);
      return found ? { subject, found, check: checkOf(id, subject, found, limits) } : [];
    });
    all.sort(
      ({ found: a }, { found: b }) => (b.measured ?? 0) - (a.measured ?? 0) || (b.slowShare ?? 0) - (a.slowShare ?? 0),
    );
    return worstFirst(all.map((one) => ({ ...one, verdict: one.check.verdict })))[0] ?? [];
  });
}

interface Judged {
  readonly subject: Subject;
  readonly found: Found;
  readonly check: Check;
}

function checkOf(id: CheckId, subject: Subject, own: Found, limits: Limits): Check {
  const rule: DiskRule = CHECKS[id];
  const { thresholds } = limits;
  const { member, fromS, toS, doubts = [] } = subject;
  const outside = doubts.find(
    ({ checks, rulesOut }) => checks.includes(id) && leaningsOf(own, rule).some((one) => rulesOut.includes(one)),
  );
  const doubted: Found = outside
    ? { ...own, verdict: 'inconclusive', doubt: outside.code, because: outside.because, next: outside.next }
    : own;
  const found = rule.soften?.(doubted, limits) ?? doubted;
  const { verdict, measured, needed, doubt = '', because = OWN_DOUBTS[doubt] } = found;
  const isWarning = verdict === 'pass' && found.isWarning;
  const isMissed = verdict !== 'pass' || (isWarning === true && rule.warns === true);
  const isTarget = verdict === 'pass' && (isMissed || found !== doubted);
  const figures = definedOf({ measured, needed, unit: rule.unit, member, fromS, toS });
  return {
    id,
    verdict,
    text: found.text ?? figureText(rule.name, figures, isTarget ? 'should' : 'must', found.bound),
    source: Object.hasOwn(thresholds, rule.source) ? thresholds[rule.source as keyof Thresholds].source : rule.source,
    ...figures,
    ...(isWarning && { isWarning }),
    ...((verdict === 'inconclusive' || (isMissed && outside)) && { doubt, because }),
    ...(isMissed && definedOf({ next: found.next ?? (measured === undefined ? undefined : rule.next) })),
  };
}

/** The verdict, and if that is open, the one that the figure speaks for. */
function leaningsOf({ verdict, measured = 0, needed = 0 }: Found, { unit }: DiskRule): Verdict[] {
  if (verdict !== 'inconclusive') return [verdict];
  return [verdict, unit === 'ms' && measured < needed ? 'pass' : 'fail'];
}

/** `WAL fsync p99 of etcd-1 from 5 min to 10 min: 15 ms (must be below 10 ms)`. */
function figureText(name: string, check: Partial<Check>, verb: 'must' | 'should', bound = ''): string {
  const { member, fromS, toS = 0, measured, needed = 0, unit } = check;
  const format = (value: number): string => formatCheck(value, unit);
  const period = fromS === undefined ? '' : ` from ${formatSeconds(fromS)} to ${formatSeconds(toS)}`;
  const value = measured === undefined ? 'not measured' : bound + besideLimit(measured, needed, format);
  const limit = `${verb} be ${unit === 'ms' ? 'below' : 'at least'} ${format(needed)}`;
  return `${name}${member === undefined ? '' : ` of ${member}`}${period}: ${value} (${limit})`;
}

/** Whoever allows slower syncs than etcd does also allows what follows from them. */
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

/** Detects and judges sporadic faults in a gate. Faults have no magnitude to compare, so they are counted. */
import type { Latency, Verdict } from '../../../results/run/index.ts';
import { binomialUpperTail } from '../../../base/stats/index.ts';
import { longestMs } from '../../../rules/disk/bounds.ts';
import { judgeDisk } from '../../../rules/disk/checks.ts';
import type { Ruling } from '../../../rules/ruling.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import type { Side } from '../../../results/gate.ts';

/**
 * A `broken` fault ends the gate. An `unserved` fault, which a busy host can cause, makes the gate retry the pair. Other faults
 * leave the pair usable.
 */
export type Fault = { readonly kind: 'broken' | 'unserved' | 'errors' | 'stall' | 'election' } & (
  | Ruling<'bad-backup' | 'no-start' | 'no-service' | 'ended' | 'wrong-answer' | 'late-watch', { message: string }>
  | Ruling<'failed-requests', { failed: number; scheduled: number; errorCodes: readonly string[] }>
  | Ruling<'stall', { member: string; measured: number }>
  | Ruling<'slow-response', { tookMs: number }>
  | Ruling<'unsafe', { writes: number; syncs: number }>
  | Ruling<'election'>
);

export type SideFault = Fault & { readonly side: Side };

/** `own` counts the candidate's faults of one type, and `others` counts the baseline's. */
export type FaultRuling = { readonly verdict: Verdict } & (
  | Ruling<'fault', { last: SideFault; own: number; others: number }>
  | Ruling<'cut-short'>
  | Ruling<'overloaded', { measured: number }>
  | Ruling<'not-run', { stage: 'pairs' | 'rounds' }>
);

/** Source: docs/internals/validation.md, where the p99 of a request was about this many peer round trips. */
const MAX_WRITE_ROUND_TRIPS = 4;

/** If the median write of both sides is one that etcd logs as slow, they mostly wait for the host, which hides a regression. */
export function overloadedWriteMs(linkRttMs = 0): number {
  return DEFAULT_THRESHOLDS.slowApply.value + MAX_WRITE_ROUND_TRIPS * linkRttMs;
}

interface SliceResponses {
  readonly total: { scheduled: number; completed: number; errorCodes: readonly string[] };
  readonly operations: Readonly<Record<string, { readonly completed: number }>>;
  readonly violations: readonly string[];
  readonly lateWatches?: readonly string[];
}

/** Finds the most serious fault in the responses of one slice. */
export function findResponseFault({
  total,
  operations,
  violations,
  lateWatches = [],
}: SliceResponses): Fault | undefined {
  const { scheduled, errorCodes } = total;
  if (violations.length > 0) return { id: 'wrong-answer', kind: 'broken', message: violations[0]! };
  if (lateWatches.length > 0) return { id: 'late-watch', kind: 'broken', message: lateWatches[0]! };
  const fault = { id: 'failed-requests', failed: scheduled - total.completed, scheduled, errorCodes } as const;
  // A rare request type that always fails would otherwise just be missing from the result.
  const lacksKind = Object.values(operations).some(({ completed }) => completed === 0);
  const isUnserved = lacksKind || fault.failed > DEFAULT_THRESHOLDS.maxErrorShare.value * scheduled;
  if (isUnserved) return { ...fault, kind: 'unserved' };
  return errorCodes.length > 0 ? { ...fault, kind: 'errors' } : undefined;
}

/** The WAL fsyncs of one side in a slice. */
export interface Syncs {
  readonly writes: number;
  /** Undefined if the members expose no metrics. */
  readonly syncs: number | undefined;
  /** True if writes never overlapped, so that no two could share an fsync. */
  readonly isSerial: boolean;
}

/** Assumed: allows for the write and fsync counters not being read at the same instant. */
const MIN_FSYNCS_PER_SERIAL_WRITE = 0.9;

/**
 * Detects a candidate that skips WAL fsyncs, which would look like an improvement in every metric. If the baseline skips them
 * too, that is the user's choice.
 */
export function findSkippedFsyncs(baseline: Syncs, candidate: Syncs): Fault | undefined {
  const needed = ({ writes, isSerial }: Syncs): number => (isSerial ? MIN_FSYNCS_PER_SERIAL_WRITE * writes : 1);
  const { writes, syncs = Infinity } = candidate;
  const isUnsafe = writes > 0 && syncs < needed(candidate) && (baseline.syncs ?? 0) >= Math.max(1, needed(baseline));
  return isUnsafe ? { id: 'unsafe', kind: 'broken', writes, syncs } : undefined;
}

export function findMemberFaults(member: string, syncsAndCommits: readonly Latency[], leaderChanges = 0): Fault[] {
  const [stall] = judgeDisk([{ longestMs: longestMs(...syncsAndCommits) }]);
  const faults: Fault[] = leaderChanges > 0 ? [{ id: 'election', kind: 'election' }] : [];
  if (stall?.verdict !== 'fail') return faults;
  return [...faults, { id: 'stall', kind: 'stall', member, measured: stall.measured! }];
}

/** A client would have given up by now. Source: etcdctl's default --command-timeout. */
const SLOW_RESPONSE_MS = 5_000;

/** Judges the latency of a request between measurements, which no metric covers. */
export function findSlowResponse(tookMs: number): Fault | undefined {
  return tookMs > SLOW_RESPONSE_MS ? { id: 'slow-response', kind: 'stall', tookMs } : undefined;
}

/**
 * The significance level for blaming one side. An overloaded host is equally likely to disturb either side, and nine faults
 * against none are less likely than this. The level is below 1% because faults are tested repeatedly.
 */
const FAULT_ALPHA = 0.002;
/** Assumed: up to this multiple of the baseline's faults, both sides have the same cause. */
export const SAME_CAUSE_FACTOR = 2;

/** Whether `faults` show that the side, rather than the host, caused this fault. */
export function isCausedBySide({ side, kind }: SideFault, faults: readonly SideFault[]): boolean {
  const alike = faults.filter((fault) => fault.kind === kind);
  const own = alike.filter((fault) => fault.side === side).length;
  return kind === 'broken' || isOneSided(own, alike.length - own);
}

/** Whether one side has more faults than chance explains. */
function isOneSided(own: number, others: number): boolean {
  return binomialUpperTail(own + others, 0.5, own) < FAULT_ALPHA;
}

/** Returns one verdict on the candidate for each type of fault that occurred. */
export function judgeFaults(faults: readonly SideFault[], isCutShort = false): FaultRuling[] {
  const reasons = [...new Set(faults.map(({ kind }) => kind))].map((kind): FaultRuling => {
    const of = (side: Side): SideFault[] => faults.filter((fault) => fault.kind === kind && fault.side === side);
    const [own, others] = [of('candidate'), of('baseline')];
    const last = own.at(-1) ?? others.at(-1)!;
    const isOwn = own.length > 0 && isCausedBySide(last, faults);
    const verdict = isOwn ? 'fail' : own.length > SAME_CAUSE_FACTOR * others.length ? 'inconclusive' : 'pass';
    return { id: 'fault', verdict, last, own: own.length, others: others.length };
  });
  return isCutShort ? [...reasons, { id: 'cut-short', verdict: 'inconclusive' }] : reasons;
}

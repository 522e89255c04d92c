/**
 * Predicts etcd's disk latency on a volume, by applying the volume's limits to five minutes of the probe's writes.
 *
 * A volume responds at its normal latency while its burst allowance lasts. After that, it serves a single queue at its limit, so a WAL
 * fsync that coincides with a commit waits for all of the commit's writes. Writes that arrive in the meantime share the next fsync.
 */
import { MIB } from '../../../common/base/byte-units.ts';
import type { Speed } from '../../../common/disk-models/index.ts';
import { emptyLatency, type Latency } from '../../results/run/index.ts';
import { sum } from '../../base/stats/index.ts';
import { WAIT_TICK_MS } from '../disk/checks.ts';
import { ALLOWED_SLOW_SHARE } from '../disk/percentile.ts';
import { type Window, WINDOW_S } from '../disk/windows.ts';
import {
  BACKEND_COMMITS_PER_S,
  BATCH_SLEEP_MS,
  BURST,
  commitSize,
  DEVICE_WRITES_PER_SYNC,
  MAX_WRITE_PAGES,
  PAGE_BYTES,
  RECENT_BATCH_SIZES,
  REVOCATION_COMMIT,
  countRecentBatches,
  type Size,
  syncsPerS,
} from '../disk/writes.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';

/** IOPS and throughput are Infinity if no limit is known. */
export interface VolumeLimits extends Speed {
  /** The burst allowance, in seconds of unused IOPS and throughput. */
  readonly savedS: number;
}

export interface Writes {
  readonly writesPerS: number;
  readonly walBytesPerS: number;
  readonly burstWritesPerS: number;
  readonly burstWalBytesPerS: number;
  /** The writes that revoke a lease, each of which forces a backend commit. */
  readonly revocationsPerS?: number | undefined;
  readonly burstRevocationsPerS?: number | undefined;
}

export interface PredictedLatency {
  /** Latency over five minutes, including the bursts and one compaction. */
  window(): Window;
  burst(): Window & { readonly walFsyncMs: Latency };
  /** The slowest commit of a compaction. */
  readonly compactionCommitMs: number;
}

/** One backend commit and the pause after it. */
interface Cycle {
  readonly lengthMs: number;
  readonly commitMs: number;
  /** How long the commit blocks WAL fsyncs. */
  readonly blockedMs: number;
  readonly syncMs: number;
  readonly syncs: number;
  readonly writesPerMs: number;
  /** How long the cycle's writes take at the volume's limits. */
  readonly costMs: number;
}

interface CountedCycle {
  readonly cycle: Cycle;
  readonly count: number;
}

interface Phase {
  readonly writesPerS: number;
  readonly bytesPerS: number;
  readonly revocationsPerS: number;
  readonly pauseMs: number;
  /** The extra writes that a compaction adds to successive commits. */
  readonly batches: readonly Size[];
}

/**
 * Assumed latency of an unthrottled fsync. Most cloud SSDs are slower, so they combine more writes per fsync and use fewer IOPS. A disk's
 * own latency is judged separately.
 */
export const SYNC_MS = 1;
/** Unthrottled fsync and commit latency. The p99 search is accurate to 1%. */
export const UNTHROTTLED_MS = { sync: 1.01 * SYNC_MS, commit: 2 * SYNC_MS };
const NO_BATCH = [{ writes: 0, pages: 0 }];
const WINDOW_MS = 1000 * WINDOW_S;

/** The load between bursts and compactions. */
function usualPhase({ writesPerS, walBytesPerS, revocationsPerS = 0 }: Writes): Phase {
  return {
    // A probe writes at least this often, and so do the Leases of a small cluster.
    writesPerS: Math.max(BACKEND_COMMITS_PER_S, writesPerS),
    bytesPerS: walBytesPerS,
    revocationsPerS,
    pauseMs: 1000 / BACKEND_COMMITS_PER_S,
    batches: NO_BATCH,
  };
}

/** The share of the volume's limits that the load uses between bursts. */
export function baseShare(speed: Speed, load: Writes): number {
  const free = simulateCycle(speed, usualPhase(load), NO_BATCH[0]!, false);
  const batchMs = sum(RECENT_BATCH_SIZES, (batch) => serviceTimeMs(speed, batch)) / RECENT_BATCH_SIZES.length;
  return free.costMs / free.lengthMs + (countRecentBatches(load.writesPerS) * batchMs) / WINDOW_MS;
}

/** Omits the compaction batches of old revisions. They only add fast commits, which would make a larger database seem to need less. */
export function predictLatency(limits: VolumeLimits, load: Writes, { needsP99 = true } = {}): PredictedLatency {
  const usual = usualPhase(load);
  const burst = {
    ...usual,
    writesPerS: Math.max(usual.writesPerS, load.burstWritesPerS),
    bytesPerS: load.burstWalBytesPerS,
    revocationsPerS: load.burstRevocationsPerS ?? 0,
  };
  const compaction = { ...usual, pauseMs: BATCH_SLEEP_MS, batches: RECENT_BATCH_SIZES };
  // The allowance can only refill with the capacity that is unused between two bursts.
  const savedS =
    limits.savedS && Math.min(limits.savedS, Math.max(0, 1 - baseShare(limits, load)) * (BURST.everyS - BURST.lengthS));
  const volume = { ...limits, savedS };
  const compacting = simulatePhase(volume, compaction, { cycles: countRecentBatches(load.writesPerS) });
  const bursts = scaleCounts(WINDOW_S / BURST.everyS, simulatePhase(volume, burst, { ms: 1000 * BURST.lengthS }));
  const restMs = Math.max(0, WINDOW_MS - sum([...compacting, ...bursts], ({ cycle, count }) => count * cycle.lengthMs));
  return {
    window: () =>
      summarizeCycles([...simulatePhase(volume, usual, { ms: restMs }), ...bursts, ...compacting], needsP99),
    burst: () => summarizeCycles(bursts, needsP99),
    compactionCommitMs: slowestCommitMs(compacting),
  };
}

/** The cycles of a phase: first those that the burst allowance covers, then the throttled ones. */
function simulatePhase(
  volume: VolumeLimits,
  phase: Phase,
  length: { cycles: number } | { ms: number },
): CountedCycle[] {
  const buildCycles = (isThrottled: boolean): Cycle[] =>
    phase.batches.map((batch) => simulateCycle(volume, phase, batch, isThrottled));
  const mean = (cycles: readonly Cycle[], of: (cycle: Cycle) => number): number => sum(cycles, of) / cycles.length;
  const countCycles = (cycles: readonly Cycle[]): number =>
    'cycles' in length ? length.cycles : length.ms / mean(cycles, ({ lengthMs }) => lengthMs);
  const counted = (cycles: readonly Cycle[], share: number): CountedCycle[] => {
    const count = (share * countCycles(cycles)) / cycles.length;
    return count > 0 ? cycles.map((cycle) => ({ cycle, count })) : [];
  };
  const savedMs = 1000 * volume.savedS;
  if (savedMs === 0) return counted(buildCycles(true), 1);
  const free = buildCycles(false);
  const deficitMs = countCycles(free) * mean(free, ({ costMs, lengthMs }) => costMs - lengthMs);
  if (deficitMs <= savedMs) return counted(free, 1);
  const freeShare = savedMs / deficitMs;
  return counted(free, freeShare).concat(counted(buildCycles(true), 1 - freeShare));
}

/**
 * Iterations of a feedback loop: a slower fsync or commit has more to write, which slows it further. The loop diverges on an overloaded
 * volume.
 */
const ROUNDS = 6;
/** Keeps latencies finite, but far over every limit, if revocations alone overload the volume. */
const MIN_SPARE_SHARE = 1e-6;

function serviceTimeMs({ iops, mibPerS }: Speed, { writes, pages }: Size): number {
  return 1000 * Math.max(Math.max(writes, pages / MAX_WRITE_PAGES) / iops, (pages * PAGE_BYTES) / (mibPerS * MIB));
}

function simulateCycle(volume: Speed, phase: Phase, batch: Size, isThrottled: boolean): Cycle {
  const { writesPerS, bytesPerS, pauseMs } = phase;
  // The commits of revocations are small and evenly spread, so they reduce the limits that remain for other writes.
  const revokingShare =
    phase.revocationsPerS && (phase.revocationsPerS * serviceTimeMs(volume, REVOCATION_COMMIT)) / 1000;
  const spareShare = isThrottled ? Math.max(MIN_SPARE_SHARE, 1 - revokingShare) : 1;
  const timeForMs = (size: Size): number => serviceTimeMs(volume, size) / spareShare;
  let syncMs = SYNC_MS;
  let commitMs = 0;
  let syncCostMs = 0;
  let commitCostMs = 0;
  let walSyncsPerS = 0;
  // Within the limits, nothing changes after the second round.
  for (let round = 0; round < (isThrottled ? ROUNDS : 2); round++) {
    walSyncsPerS = syncsPerS(writesPerS, syncMs / 1000);
    // Each fsync rewrites the last page of the WAL.
    syncCostMs = timeForMs({ writes: DEVICE_WRITES_PER_SYNC, pages: 1 + bytesPerS / walSyncsPerS / PAGE_BYTES });
    const { writes, pages } = commitSize((bytesPerS * (pauseMs + commitMs)) / 1000);
    commitCostMs = timeForMs({ writes: writes + batch.writes, pages: pages + batch.pages });
    syncMs = SYNC_MS + (isThrottled ? syncCostMs : 0);
    // A commit takes two fsyncs.
    commitMs = 2 * SYNC_MS + (isThrottled ? commitCostMs + syncCostMs : 0);
  }
  const blockedMs = isThrottled ? commitCostMs : 0;
  const lengthMs = pauseMs + commitMs;
  const writesPerMs = writesPerS / 1000;
  const syncs = (walSyncsPerS * (lengthMs - blockedMs)) / 1000 + arrivalProbability(blockedMs, writesPerMs);
  const costMs = spareShare * (commitCostMs + syncs * syncCostMs) + revokingShare * lengthMs;
  return { lengthMs, commitMs, blockedMs, syncMs, syncs, writesPerMs, costMs };
}

/** The probability that a write arrives within `ms`, assuming Poisson arrivals. */
function arrivalProbability(ms: number, writesPerMs: number): number {
  return 1 - Math.exp(-writesPerMs * Math.max(0, ms));
}

function scaleCounts(factor: number, cycles: readonly CountedCycle[]): CountedCycle[] {
  return cycles.map(({ cycle, count }) => ({ cycle, count: factor * count }));
}

/** A write waits for the commit, for the fsync in progress, and for its own fsync. */
function waitMs({ blockedMs, syncMs }: Cycle): number {
  return blockedMs + 2 * syncMs;
}

function slowestCommitMs(cycles: readonly CountedCycle[]): number {
  return Math.max(2 * SYNC_MS, ...cycles.map(({ cycle }) => cycle.commitMs));
}

function summarizeCycles(cycles: readonly CountedCycle[], needsP99: boolean): ReturnType<PredictedLatency['burst']> {
  const latency = (from: (cycle: Cycle, ms: number) => number): Latency =>
    expectedLatency((ms) => sum(cycles, ({ cycle, count }) => count * from(cycle, ms)), needsP99);
  const longestMs = slowestCommitMs(cycles);
  return {
    walFsyncMs: latency(({ syncMs, syncs, blockedMs, writesPerMs }, ms) =>
      syncMs >= ms ? syncs : arrivalProbability(blockedMs + syncMs - ms, writesPerMs),
    ),
    backendCommitMs: latency(({ commitMs }, ms) => (commitMs >= ms ? 1 : 0)),
    writeWaitMs: latency(
      (cycle, ms) => (2 * cycle.syncMs >= ms ? cycle.lengthMs : Math.max(0, waitMs(cycle) - ms)) / WAIT_TICK_MS,
    ),
    longestMs: [longestMs, longestMs],
  };
}

const { walFsyncHealthyP99, backendCommitP99, slowApply, writeWait } = DEFAULT_THRESHOLDS;
const BOUNDS_MS = [walFsyncHealthyP99, backendCommitP99, slowApply, writeWait].map(({ value }) => value);
/** Histogram counts are integers. This many samples resolve a hundredth of the 1% that may be slow. */
const SAMPLES = 10_000;

/** `from(ms)` counts the samples that take at least `ms`. A verdict only needs these counts, so it can skip the p99 search. */
function expectedLatency(from: (ms: number) => number, needsP99: boolean): Latency {
  const all = from(0);
  let lowMs = 0.001;
  let highMs = 1e9;
  while (needsP99 && highMs > 1.01 * lowMs) {
    const middleMs = Math.sqrt(lowMs * highMs);
    if (from(middleMs) > ALLOWED_SLOW_SHARE * all) lowMs = middleMs;
    else highMs = middleMs;
  }
  const buckets = BOUNDS_MS.map((leMs) => ({ leMs, count: Math.round(SAMPLES * (1 - from(leMs) / all)) }));
  return { buckets, lacksFigures: true, ...emptyLatency(), count: SAMPLES, p99: lowMs };
}

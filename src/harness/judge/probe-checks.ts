/** The checks of a probe, before any doubt about the measurement. */
import { definedOf } from '../../common/base/defined.ts';
import { histogramFrom } from '../results/histogram.ts';
import { formatBytes, formatCount, formatMs, formatSeconds, formatShare, isMeasured } from '../results/run/index.ts';
import type { Probe, ProbeCheck, Verdict } from '../results/run/index.ts';
import { type DiskCheck, type DiskTimings, judgeMemberDisk } from './disk.ts';
import { resourceChecks } from './resources.ts';
import { sizeCheck } from './volume.ts';
import { applyRules, type Rule } from './rule.ts';
import { judgeStalls } from './stalls.ts';
import { type Syncs, syncVerdict } from './syncs.ts';
import { DEFAULT_THRESHOLDS, type Limit, type Thresholds } from './thresholds.ts';

export type Measured = Partial<Probe> & Pick<Probe, 'walFsyncMs' | 'confidence'> & { readonly budgetMs: number };

/**
 * Only the first write of a chain waits for a stall; the others are not sent yet. So more than 1 % of the time may be late before 1 % of
 * the requests are. Assumed: at most twice as much, because a minute can miss one of three stalls.
 */
const MOST_LATE_PERCENT = 2;

export function latePercent({ writesPerChain }: NonNullable<Probe['load']>): number {
  return Math.min(MOST_LATE_PERCENT, Math.floor(writesPerChain));
}

/**
 * `judged`: the syncs that the budget is about. A stall comes first, because it also spoils the percentiles. `isEarly`: the probe can go on,
 * so only what is sure passes or fails.
 */
export function probeChecks(probe: Measured, judged?: Syncs, isEarly = false): ProbeCheck[] {
  const { walFsyncMs, backendCommitMs, hiccups, budgetMs, confidence } = probe;
  const thresholds = thresholdsFor(budgetMs);
  // Without a WAL, the commits themselves are the judged syncs.
  const commits = isMeasured(walFsyncMs) && backendCommitMs ? { ...backendCommitMs, hiccups } : undefined;
  const ofDisk = judgeMemberDisk(
    { walFsyncMs: judged, backendCommitMs: commits, longestMs: longestProbedMs(probe) },
    { thresholds, ...(isEarly && { confidence }) },
  );
  return [
    ...planChecks(probe),
    ...ofDisk.map((check) => ({ ...worded(check, probe), ...timed(check.valueMs, check.limitMs) })),
    ...applyRules(RULES, { ...probe, isEarly }, thresholds),
    ...sizeCheck(probe),
  ];
}

/** They come before the latencies, because too little of one is the cause of those. */
function planChecks({ plan, database, traits }: Measured): ProbeCheck[] {
  if (plan === undefined) return [];
  const has = { sizeBytes: database?.roomBytes, iops: traits?.iops, mibPerS: traits && traits.bytesPerS / 2 ** 20 };
  return resourceChecks(plan.minimum, definedOf(has));
}

function timed(measuredMs: number | null, limitMs: number): Pick<ProbeCheck, 'measured' | 'needed' | 'unit'> {
  return { ...(measuredMs !== null && { measured: measuredMs }), needed: limitMs, unit: 'ms' };
}

function worded({ id, verdict, valueMs, limitMs }: DiskCheck, probe: Measured): ProbeCheck {
  const { electionDefault, walFsyncHealthyP99, backendCommitP99 } = DEFAULT_THRESHOLDS;
  const limit = formatMs(limitMs);
  if (id === 'stall') {
    const text = `The disk ${stallText(probe, valueMs!)}; ${verdict === 'pass' ? 'only ' : ''}${limit} or more can cost etcd its leader`;
    return { id, verdict, text, source: electionDefault.source };
  }
  const [what, { source }] =
    id === 'wal-fsync' ? ['synced writes', probe.budget ?? walFsyncHealthyP99] : ['database commits', backendCommitP99];
  const text =
    valueMs === null
      ? `No ${what} were measured`
      : verdict === 'pass' && valueMs >= limitMs
        ? `But for short hiccups, 99% of ${what} take under ${limit}`
        : `1% of ${what} take over ${formatMs(valueMs)}; the limit is ${limit}`;
  return { id, verdict, text, source };
}

const RULES: readonly Rule<Measured & { readonly isEarly: boolean }, Omit<ProbeCheck, 'id' | 'source'>>[] = [
  {
    id: 'write-wait',
    limit: 'writeWait',
    check({ writeWaitMs, load, stalls, isEarly }, limitMs) {
      if (load === undefined || !isMeasured(writeWaitMs)) return undefined;
      const percent = latePercent(load);
      const histogram = histogramFrom(writeWaitMs);
      const waitMsFor = (late: number): number => histogram.getValueAtPercentile(100 - late) / 1000;
      const waitMs = waitMsFor(percent);
      const text = `For ${formatShare(percent / 100)} of the time, a write waits over ${formatMs(waitMs)} for the disk; the limit is ${formatMs(limitMs)}`;
      // The number of stalls in a given time varies by about twice its square root.
      const chance = isEarly && stalls?.count ? 1 + 2 / Math.sqrt(stalls.count) : 1;
      const found = { text, ...timed(waitMs, limitMs) };
      if (waitMsFor(percent * chance) >= limitMs) return { verdict: 'fail', ...found };
      return { verdict: waitMsFor(percent / chance) < limitMs ? 'pass' : 'inconclusive', ...found };
    },
  },
  {
    id: 'slowest-period',
    limit: 'walFsyncHealthyP99',
    check({ slowestPeriod }, limitMs) {
      if (slowestPeriod === undefined) return undefined;
      const { fromS, toS, latencyMs } = slowestPeriod;
      const text = `From ${formatSeconds(fromS)} to ${formatSeconds(toS)}, the p99 was ${formatMs(latencyMs.p99 ?? 0)}; the limit is ${formatMs(limitMs)}`;
      return { verdict: syncVerdict(latencyMs, limitMs), text, ...timed(latencyMs.p99, limitMs) };
    },
  },
];

/** What the percentiles of a running etcd say. Its few commits can fail the disk, but a pass does not wait for more of them. */
export function liveVerdict(timings: DiskTimings, budgetMs: number, confidence: number): Verdict {
  const checks = judgeMemberDisk(timings, { thresholds: thresholdsFor(budgetMs), confidence });
  return checks.find(({ id, verdict }) => id === 'wal-fsync' || (id === 'backend-commit' && verdict === 'fail'))!
    .verdict;
}

/** Why a disk missed a limit, as a clause; undefined if nothing stands out. */
export function causeOf(probe: Measured): string | undefined {
  const { traits, load, stalls, compaction, budgetMs } = probe;
  if (traits === undefined || load === undefined) return undefined;
  const [busyMs, idleMs] = [traits.busySyncMs.p50 ?? 0, traits.idleSyncMs.p50 ?? 0];
  const muchMs = budgetMs * DEFAULT_THRESHOLDS.dominantShare.value;
  if (busyMs >= muchMs) return `even a small sync alone takes ${formatMs(busyMs)}`;
  if (idleMs - busyMs >= muchMs) return `the disk needs ${formatMs(idleMs - busyMs)} to wake up after a pause`;
  if (traits.bytesPerS < load.bytesPerS * DEFAULT_THRESHOLDS.throughputHeadroom.value) {
    return `the disk writes only ${formatBytes(traits.bytesPerS)}/s`;
  }
  if (
    compaction &&
    traits.iops &&
    (compaction.backendCommitMs.p90 ?? 0) >= thresholdsFor(budgetMs).backendCommitP99.value
  ) {
    const commitMs = formatMs(compaction.backendCommitMs.p90!);
    return `a compaction rewrites scattered pages, and at the ${formatCount(Math.round(traits.iops))} IOPS of this disk its commits take ${commitMs}`;
  }
  return stalls && stalls.count > 1 ? `the disk ${stallText(probe, longestProbedMs(probe))}` : undefined;
}

/** Whoever allows slower syncs than etcd does also allows what follows from them. */
export function thresholdsFor(budgetMs: number): Thresholds {
  const { walFsyncHealthyP99, backendCommitP99, writeWait } = DEFAULT_THRESHOLDS;
  const loosened = (limit: Limit): Limit => ({
    ...limit,
    value: limit.value * Math.max(1, budgetMs / walFsyncHealthyP99.value),
  });
  return {
    ...DEFAULT_THRESHOLDS,
    walFsyncHealthyP99: { ...walFsyncHealthyP99, value: budgetMs },
    backendCommitP99: loosened(backendCommitP99),
    writeWait: loosened(writeWait),
  };
}

/** A stall that met a commit, or another step, can meet the WAL next time. */
export function longestProbedMs(probe: Omit<Measured, 'budgetMs'>): number {
  const { stalls, longestSync, compaction, phases = [] } = probe;
  const parts = [probe, ...phases, ...(compaction ? [compaction] : [])];
  const longest = parts.flatMap(({ walFsyncMs, backendCommitMs }) => [walFsyncMs.max ?? 0, backendCommitMs?.max ?? 0]);
  const timed = [longestSync, ...(stalls?.longest ?? [])].map((one) => one?.durationMs ?? 0);
  return Math.max(...longest, ...timed);
}

function stallText({ stalls, longestSync, phases, ladder }: Measured, longestMs: number): string {
  if (!judgeStalls({ max: longestMs }).isNotable) return `answered within ${formatMs(longestMs)}`;
  if (longestSync && (phases ?? ladder)) return `stalled for ${formatMs(longestMs)} (${longestSync.step})`;
  if (!stalls?.everyS) return `stalled ${stalls?.count === 1 ? 'once ' : ''}for ${formatMs(longestMs)}`;
  return `stalled ${stalls.count} times for up to ${formatMs(longestMs)}, on average ${formatSeconds(stalls.everyS)} apart`;
}

/** Finds the likely cause of a missed disk check, and its remedy. The cause never changes a verdict. */
import { MIB } from '../../../common/base/byte-units.ts';
import type { Speed } from '../../../common/disk-models/index.ts';
import { MAX_BURST_BUCKET_S, minSpeed, SAFETY_FACTOR, withMargin } from '../planning/need.ts';
import type { Ruling } from '../ruling.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { type DiskActivity, findBurstRate, findOtherIo, type OtherIo, reachedLimits } from './activity.ts';
import type { DiskCheck, UnjudgedProbe, DiskRemedy } from './types.ts';
import { ALLOWED_SLOW_SHARE } from './percentile.ts';
import { probedWrites } from './probed-writes.ts';
import { MIN_RECURRING_STALLS } from './stalls.ts';
import { longestProbedMs } from './stored.ts';
import { commitSize, DEVICE_WRITES_PER_SYNC, MAX_WRITE_PAGES, PAGE_BYTES, RECENT_BATCH_SIZES } from './writes.ts';

interface LimitFigures {
  /** What to provision. A resource of which the volume has enough is omitted. */
  readonly provision: Partial<Speed>;
  /** What a volume without a burst allowance needs, where that is more. */
  readonly worstCase?: Partial<Speed>;
  /** Set if the limit is that of a cgroup, not of the volume. */
  readonly cgroup?: string | undefined;
}

export type DiskCause = { readonly remedy: DiskRemedy; readonly measured: number } & (
  | Ruling<'slow-sync', { targetMs: number }>
  | Ruling<'wakes-up'>
  | Ruling<'low-iops' | 'low-throughput', LimitFigures>
  | Ruling<'burst-credits', LimitFigures & { burstPerS: number; counted: 'writes' | 'writtenBytes' | 'fsyncs' }>
  | Ruling<'other-writer', OtherIo>
  | Ruling<'stalls', { count: number; everyS: number | null }>
);

const { dominantShare, throttledSpread, throttledSyncs, slowIdleSync } = DEFAULT_THRESHOLDS;

type MissedCheck = Pick<DiskCheck, 'id' | 'measured' | 'needed'>;
type Traits = NonNullable<UnjudgedProbe['traits']>;
type Characterized = UnjudgedProbe & { traits: Traits; load: NonNullable<UnjudgedProbe['load']> };

/** Another process's I/O also slows the microbenchmarks down, so if it explains the worst check, it is the cause of all. */
export function otherWriterCause(
  probe: UnjudgedProbe,
  worst: MissedCheck,
  activity: DiskActivity,
): DiskCause | undefined {
  const found = findOtherIo(probe, activity, Math.max(probe.budgetMs, dominantShare.value * (worst.measured ?? 0)));
  return found && { id: 'other-writer', measured: found.peakBytesPerS, remedy: 'own-disk', ...found };
}

/** Returns the property of the disk that explains one timing check's miss, if the probe's measurements show one. */
export function diskCause(probe: UnjudgedProbe, check: MissedCheck, activity?: DiskActivity): DiskCause | undefined {
  const { id, measured = 0, needed = 0 } = check;
  const { traits, load } = probe;
  const stalls = findStalls(probe, check);
  if (traits === undefined || load === undefined) return id === 'stall' ? stalls : findSustainedBurst(probe);
  // If stalls account for the miss, a characteristic is the cause only if it also explains how long they took.
  const missedMs = stalls ? Math.max(needed, Math.min(measured, longestProbedMs(probe))) : needed;
  return findSlowTrait({ ...probe, traits, load }, check, missedMs, activity) ?? stalls;
}

/** Returns the latency of an fsync after a rest, if only the rest takes it over the limit. */
export function slowWakeUpMs(traits: Traits | undefined, limitMs: number): number | undefined {
  const idleMs = traits?.idleSyncMs.p50 ?? 0;
  const busyMs = traits?.busySyncMs.p50 ?? 0;
  return idleMs >= limitMs && busyMs < dominantShare.value * limitMs ? idleMs : undefined;
}

/** Stalls raise a p99 only if they hit enough samples. Each hits one fsync and one commit, but all writes that arrive during it. */
function findStalls(probe: UnjudgedProbe, { id }: MissedCheck): DiskCause | undefined {
  const { stalls, walFsyncMs, backendCommitMs, durationS = Infinity } = probe;
  const { count = 0, episodes = count, totalMs = 0, everyS = null } = stalls ?? {};
  const calls = id === 'backend-commit' ? backendCommitMs : walFsyncMs;
  const hitShare = id === 'write-wait' ? totalMs / (1000 * durationS) : count / (calls?.count ?? Infinity);
  if (id !== 'stall' && hitShare < ALLOWED_SLOW_SHARE * dominantShare.value) return undefined;
  const periodS = episodes >= MIN_RECURRING_STALLS ? everyS : null;
  return { id: 'stalls', measured: longestProbedMs(probe), count: episodes, everyS: periodS, remedy: 'find-stalls' };
}

/** The `sustained` recipe has no workload to size for, so the baseline should match the burst. */
function findSustainedBurst({ sustained, deviceUse }: UnjudgedProbe): DiskCause | undefined {
  if (!sustained?.burst) return undefined;
  const { ratePerS: burstPerS, baselineRatePerS: measured } = sustained.burst;
  const provision = { iops: roundUp(burstPerS * (deviceUse?.writesPerSync ?? DEVICE_WRITES_PER_SYNC)) };
  return { id: 'burst-credits', measured, burstPerS, counted: 'fsyncs', provision, remedy: 'more-iops' };
}

/** Returns the first disk characteristic that explains a large part of `missedMs`: its latency, its waking up, or a limit. */
function findSlowTrait(
  probe: Characterized,
  check: MissedCheck,
  missedMs: number,
  activity: DiskActivity | undefined,
): DiskCause | undefined {
  const { traits, deviceUse } = probe;
  const { minCauseMs, targetMs } = causeThresholds(probe, check, missedMs);
  const syncMs = Math.min(traits.busySyncMs.p50 ?? 0, traits.idleSyncMs.p50 ?? 0);
  const slowSync = { id: 'slow-sync', measured: syncMs, targetMs, remedy: 'faster-syncs' } as const;
  // Low IOPS alone add this much to a small fsync.
  const iopsMs = (1000 * Math.max(DEVICE_WRITES_PER_SYNC, deviceUse?.writesPerSync ?? 0)) / (traits.iops ?? Infinity);
  if (syncMs - iopsMs >= minCauseMs) return slowSync;

  const wakeUp = findWakeUp(traits, minCauseMs);
  if (wakeUp) return wakeUp;

  const limit = findBindingLimit(probe);
  const isSlow = syncMs >= targetMs;
  // On a disk that is slow but not throttled, the commit's time is part of that slowness.
  if (isSlow && limit.cgroup === undefined && !isThrottled(traits))
    return limit.commitMs + syncMs >= minCauseMs ? slowSync : undefined;
  if (limit.commitMs < minCauseMs) return undefined;
  return limitCause(probe, limit, check, activity) ?? (isSlow ? slowSync : undefined);
}

/** The delay that a characteristic must add to explain a miss, and the fsync latency that a sufficient disk would have. */
function causeThresholds(
  { load, backendCommitMs, budgetMs }: Characterized,
  { id }: MissedCheck,
  missedMs: number,
): { minCauseMs: number; targetMs: number } {
  // Each lease revocation has its own commit. They queue up without bound if one takes longer than the gap between two.
  const gapMs = id === 'write-wait' ? 1000 / (load.peakRevocationsPerS ?? 0) : Infinity;
  const isBacklogged = (backendCommitMs?.p50 ?? 0) >= dominantShare.value * gapMs;
  return {
    minCauseMs: dominantShare.value * (isBacklogged ? gapMs : missedMs),
    targetMs: slowIdleSync.value * Math.min(budgetMs, gapMs),
  };
}

/** A sleeping disk delays every fsync after a rest. An idle vCPU that wakes up late delays only some. */
function findWakeUp({ busySyncMs, idleSyncMs }: Traits, minCauseMs: number): DiskCause | undefined {
  const addedMs = (key: 'p50' | 'min'): number => (idleSyncMs[key] ?? 0) - (busySyncMs[key] ?? 0);
  const isFastWhenAwake = (busySyncMs.p50 ?? 0) < minCauseMs;
  return isFastWhenAwake && Math.min(addedMs('p50'), addedMs('min')) >= minCauseMs
    ? { id: 'wakes-up', measured: addedMs('p50'), remedy: 'no-power-saving' }
    : undefined;
}

interface BindingLimit extends Pick<LimitFigures, 'cgroup'> {
  readonly isIops: boolean;
  /** How long the largest commit takes at that limit. */
  readonly commitMs: number;
}

/** Either limit slows both microbenchmarks down. The one that binds is the one that takes longer for the largest commit. */
function findBindingLimit({ traits, load, volume }: Characterized): BindingLimit {
  const batch = RECENT_BATCH_SIZES.at(-1)!;
  const backlog = commitSize(load.peakBytesPerS ?? load.bytesPerS);
  const byIopsMs = (1000 * (batch.writes + backlog.writes)) / (traits.iops ?? Infinity);
  const byThroughputMs = (1000 * (batch.pages + backlog.pages) * PAGE_BYTES) / traits.bytesPerS;
  const isIops = byIopsMs >= byThroughputMs;
  const reached = reachedLimits(volume.ioLimits ?? [], traits);
  const cgroup = reached.find((limit) => (isIops ? limit.writesPerS : limit.writeBytesPerS))?.cgroup;
  return { isIops, commitMs: Math.max(byIopsMs, byThroughputMs), cgroup };
}

/** Returns undefined if raising the limit would not help. */
function limitCause(
  probe: Characterized,
  { isIops, cgroup }: BindingLimit,
  check: MissedCheck,
  activity: DiskActivity | undefined,
): DiskCause | undefined {
  const amounts = sizeProvision(probe, isIops, check);
  if (amounts === undefined) return undefined;
  const { traits, durationS = 0 } = probe;
  const [measured, counted] = isIops
    ? [traits.iops ?? Infinity, 'writes' as const]
    : [traits.bytesPerS, 'writtenBytes' as const];
  const limit = { measured, ...amounts, cgroup, remedy: isIops ? 'more-iops' : 'more-throughput' } as const;
  const burstPerS =
    activity && cgroup === undefined ? findBurstRate(activity, counted, measured, durationS) : undefined;
  if (burstPerS !== undefined) return { id: 'burst-credits', ...limit, burstPerS, counted };
  return { id: isIops ? 'low-iops' : 'low-throughput', ...limit };
}

/** A rate limit holds the rate constant, or lets writes through faster after a rest. A disk that is merely slow does neither. */
function isThrottled({ iopsSpread = 0, busySyncMs, idleSyncMs }: Traits): boolean {
  return iopsSpread < throttledSpread.value || (busySyncMs.mean ?? 0) >= throttledSyncs.value * (idleSyncMs.mean ?? 0);
}

/**
 * Returns what a plan needs for the probe's workload, or twice what the volume has if it failed with the plan's minimum. Returns undefined
 * if the volume has enough even for the worst case, so that more would not help.
 */
function sizeProvision(
  probe: Characterized,
  isIops: boolean,
  { id, needed = 0 }: MissedCheck,
): Pick<LimitFigures, 'provision' | 'worstCase'> | undefined {
  const writes = probedWrites(probe.load);
  const isStrict = probe.isStrict ?? (id === 'backend-commit' && needed < DEFAULT_THRESHOLDS.slowApply.value);
  const worst = withMargin(minSpeed(writes, { savedS: 0, isStrict }));
  const has = { iops: probe.traits.iops ?? Infinity, mibPerS: probe.traits.bytesPerS / MIB };
  const [binding, other] = isIops ? (['iops', 'mibPerS'] as const) : (['mibPerS', 'iops'] as const);
  if (has[binding] >= worst[binding]) return undefined;
  const minimum = minSpeed(writes, { savedS: MAX_BURST_BUCKET_S, isStrict });
  const need = withMargin(minimum);
  const amount = (key: keyof Speed): number =>
    SAFETY_FACTOR * has[key] <= need[key] ? need[key] : roundUp(SAFETY_FACTOR * has[key]);
  // The binding limit also caps what the probe can measure of the other resource.
  const cap = isIops ? (has.iops * MAX_WRITE_PAGES * PAGE_BYTES) / MIB : (has.mibPerS * MIB) / PAGE_BYTES;
  const lacksOther = has[other] < Math.min(minimum[other], dominantShare.value * cap);
  const keys = lacksOther ? [binding, other] : [binding];
  return {
    provision: Object.fromEntries(keys.map((key) => [key, amount(key)])),
    worstCase: Object.fromEntries(
      keys.filter((key) => worst[key] > amount(key)).map((key) => [key, roundUp(worst[key])]),
    ),
  };
}

/** Rounds up to two significant digits. */
function roundUp(value: number): number {
  const step = Math.max(1, 10 ** (Math.floor(Math.log10(value)) - 1));
  return step * Math.ceil(value / step);
}

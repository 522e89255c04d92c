/** Applies the disk checks to the metrics that members report. Runs and diagnoses share this code. */
import { addBuckets, type Buckets, latencyFromBuckets } from '../../results/run/buckets.ts';
import type { HeldUp, Latency } from '../../results/run/index.ts';
import type { Timings } from '../../results/run/timings.ts';
import { sum } from '../../base/stats/index.ts';
import { cpuShortage, longestWaitMs, type CpuWait, peakWaitShare, waitedMs } from '../cpu-waits.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { type Bounds, blockedTimeMs, totalMs } from './bounds.ts';
import { checksAffectedIn, type DiskLimits, judgeDisk, worstWindows } from './checks.ts';
import { countStalls } from './stalls.ts';
import type { DiskCheck, Doubt } from './types.ts';
import { type Period, type Window, groupIntoWindows } from './windows.ts';

/** A member's histograms between two scrapes. A zero-length slice covers an unknown period. */
export interface DiskSlice extends Period {
  readonly syncs?: Buckets | undefined;
  readonly commits?: Buckets | undefined;
}

export interface DiskTimes extends Timings {
  readonly walFsyncMs: Latency;
  readonly backendCommitMs: Latency;
  readonly heldUp: HeldUp;
}

/** The longest fsync or commit that ended in a period. */
export interface LongCall extends Period {
  readonly ms: Bounds;
}

export interface MemberDisk {
  readonly member: string | undefined;
  /** The whole period, and its worst five-minute windows. */
  readonly windows: readonly Window[];
  readonly longCalls: readonly LongCall[];
  readonly waits: readonly CpuWait[];
}

/** Bounds the blocked time in one slice. A slice's own sum bounds its slow fsyncs more tightly than the overall sum does. */
export function boundBlockedTime(syncs: Latency, spanS: number, limitMs = DEFAULT_THRESHOLDS.writeWait.value): HeldUp {
  const spanMs = Math.max(1000 * spanS, totalMs(syncs)[0]);
  const [atLeastMs, atMostMs] = blockedTimeMs(syncs, limitMs, spanMs);
  return { atLeastMs, atMostMs: Math.min(atMostMs, Number.MAX_SAFE_INTEGER), ...(spanS > 0 && { spanS }) };
}

/** Returns a member's latencies for the whole period, and the five-minute windows that are worst for any check under any of the `limits`. */
export function diskTimes(
  given: readonly DiskSlice[],
  limits: readonly DiskLimits[],
): DiskTimes & { readonly windows: (DiskTimes & Period)[] } {
  const waitMs = limits[0]?.thresholds?.writeWait.value;
  const slices = given.map((slice) => {
    const syncs = latencyFromBuckets(addBuckets([slice.syncs]));
    const spanS = slice.toS - slice.fromS;
    return { isTimed: spanS > 0 || !syncs.count, ...slice, ...boundBlockedTime(syncs, spanS, waitMs) };
  });
  const added = (some: typeof slices): DiskTimes => ({
    walFsyncMs: latencyFromBuckets(addBuckets(some.map(({ syncs }) => syncs))),
    backendCommitMs: latencyFromBuckets(addBuckets(some.map(({ commits }) => commits))),
    heldUp: {
      atLeastMs: sum(some, ({ atLeastMs }) => atLeastMs),
      atMostMs: sum(some, ({ atMostMs }) => atMostMs),
      ...(some.every(({ isTimed }) => isTimed) && { spanS: sum(some, ({ spanS = 0 }) => spanS) }),
    },
  });
  const windows = groupIntoWindows(slices)
    .map(({ slices, fromS, toS }) => ({ fromS, toS, ...added(slices) }))
    .filter(({ walFsyncMs }) => walFsyncMs.count > 0);
  return { ...added(slices), windows: [...new Set(limits.flatMap((limitSet) => worstWindows(windows, limitSet)))] };
}

/** Returns one check for each metric that the member has, sorted worst first. */
export function judgeMemberDisk(disk: MemberDisk, limits: DiskLimits, doubts: readonly Doubt[] = []): DiskCheck[] {
  const { member, windows, longCalls, waits } = disk;
  // In a long measurement, some windows are near a limit by chance. Count only the whole period and the windows that could fail a probe.
  const counted = windows.filter(
    (window) =>
      window.fromS === undefined ||
      judgeDisk([window], limits).some((check) => check.verdict === 'fail' || check.doubt === 'bucket'),
  );
  const timings = counted.map(({ fromS = -Infinity, toS = Infinity }, i): Window => {
    const checks = checksAffectedIn('percentile');
    return { ...counted[i], member, doubts: [...cpuDoubt(waits, { fromS, toS }, { code: 'cpu', checks }), ...doubts] };
  });
  const stallCount = Math.max(0, ...windows.map(({ walFsyncMs }) => (walFsyncMs ? countStalls(walFsyncMs) : 0)));
  const stalls = longCalls.map(({ fromS, toS, ms }): Window => {
    const period = { fromS: fromS - ms[0] / 1000, toS };
    return {
      member,
      longestMs: ms,
      stallCount,
      doubts: cpuDoubt(waits, period, { code: 'cpu-stall', checks: checksAffectedIn('maximum') }),
    };
  });
  return judgeDisk([...timings, ...stalls], limits);
}

/** etcd measures fsync in wall-clock time, which includes time spent waiting for CPU. */
function cpuDoubt(all: readonly CpuWait[], { fromS, toS }: Period, doubt: Pick<Doubt, 'code' | 'checks'>): Doubt[] {
  const waits = all.filter((wait) => wait.toS > fromS && wait.fromS < toS);
  const shortage = cpuShortage(waits);
  const longestMs = longestWaitMs(waits);
  const totalMs = waitedMs(waits, fromS, toS);
  // A single stall cannot contain all the CPU waits of a long period.
  const explainedTime =
    doubt.code === 'cpu'
      ? { totalMs, longestMs, share: peakWaitShare(waits) }
      : { totalMs: Math.min(totalMs, longestMs) };
  return shortage ? [{ ...doubt, rulesOut: ['fail'], shortage, explainedTime }] : [];
}

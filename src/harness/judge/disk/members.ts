/** The one way from what members report about their disks to the checks, for runs and diagnoses. */
import { addBuckets, type Buckets, latencyOfBuckets } from '../../results/run/buckets.ts';
import type { HeldUp, Latency } from '../../results/run/index.ts';
import { sum } from '../../results/stats/index.ts';
import { cpuShortage, longestWaitMs, type Wait, waitedMs } from '../cpu-waits.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { type Bounds, heldUpMs, totalMs } from './bounds.ts';
import { type DiskLimits, judgeDisk, worstWindows } from './checks.ts';
import type { DiskCheck, Doubt } from './shapes.ts';
import { type Period, type Window, windowsOf } from './windows.ts';

/** What a member counted between two readings. A slice without a length spans an unknown time. */
export interface DiskSlice extends Period {
  readonly syncs?: Buckets | undefined;
  readonly commits?: Buckets | undefined;
}

export interface DiskTimes {
  readonly walFsyncMs: Latency;
  readonly backendCommitMs: Latency;
  readonly heldUp: HeldUp;
}

/** The longest sync or commit of those that ended in a period. */
export interface LongCall extends Period {
  readonly ms: Bounds;
}

export interface MemberDisk {
  readonly member: string | undefined;
  /** The whole time, and its worst five minutes. */
  readonly windows: readonly Window[];
  readonly longCalls: readonly LongCall[];
  readonly waits: readonly Wait[];
}

/** The sum of a single slice is small, so it bounds the long syncs in it more tightly than the sum of all. */
export function heldUpIn(syncs: Latency, spanS: number, limitMs = DEFAULT_THRESHOLDS.writeWait.value): HeldUp {
  const spanMs = Math.max(1000 * spanS, totalMs(syncs)[0]);
  const [atLeastMs, atMostMs] = heldUpMs(syncs, limitMs, spanMs);
  return { atLeastMs, atMostMs: Math.min(atMostMs, Number.MAX_SAFE_INTEGER), ...(spanS > 0 && { spanS }) };
}

/** The whole time of a member, and those five minutes of it that are worst by some check under any of the `limits`. */
export function diskTimes(
  given: readonly DiskSlice[],
  limits: readonly DiskLimits[],
): DiskTimes & { readonly windows: (DiskTimes & Period)[] } {
  const waitMs = limits[0]?.thresholds?.writeWait.value;
  const slices = given.map((slice) => {
    const syncs = latencyOfBuckets(addBuckets([slice.syncs]));
    const spanS = slice.toS - slice.fromS;
    return { isTimed: spanS > 0 || !syncs.count, ...slice, ...heldUpIn(syncs, spanS, waitMs) };
  });
  const added = (some: typeof slices): DiskTimes => ({
    walFsyncMs: latencyOfBuckets(addBuckets(some.map(({ syncs }) => syncs))),
    backendCommitMs: latencyOfBuckets(addBuckets(some.map(({ commits }) => commits))),
    heldUp: {
      atLeastMs: sum(some, ({ atLeastMs }) => atLeastMs),
      atMostMs: sum(some, ({ atMostMs }) => atMostMs),
      ...(some.every(({ isTimed }) => isTimed) && { spanS: sum(some, ({ spanS = 0 }) => spanS) }),
    },
  });
  const windows = windowsOf(slices)
    .map(({ slices, fromS, toS }) => ({ fromS, toS, ...added(slices) }))
    .filter(({ walFsyncMs }) => walFsyncMs.count > 0);
  return { ...added(slices), windows: [...new Set(limits.flatMap((one) => worstWindows(windows, one)))] };
}

/** One check for each figure that the member has, the worst first. */
export function judgeMemberDisk(disk: MemberDisk, limits: DiskLimits, doubts: readonly Doubt[] = []): DiskCheck[] {
  const { member, windows, longCalls, waits } = disk;
  // Some five minutes of a night are near a limit by chance. Beside the whole time, only those count that a probe could fail.
  const counted = windows.filter(
    (one) =>
      one.fromS === undefined ||
      judgeDisk([one], limits).some((check) => check.verdict === 'fail' || check.doubt === 'bucket'),
  );
  const timings = counted.map(({ fromS = -Infinity, toS = Infinity }, i): Window => {
    const checks = ['wal-fsync', 'backend-commit', 'write-wait'] as const;
    return { ...counted[i], member, doubts: [...cpuDoubt(waits, { fromS, toS }, { code: 'cpu', checks }), ...doubts] };
  });
  const stalls = longCalls.map(({ fromS, toS, ms }): Window => {
    const period = { fromS: fromS - ms[0] / 1000, toS };
    return { member, longestMs: ms, doubts: cpuDoubt(waits, period, { code: 'cpu-stall', checks: ['stall'] }) };
  });
  return judgeDisk([...timings, ...stalls], limits);
}

/** A member times its syncs by the clock, so they include its waits for a CPU. */
function cpuDoubt(all: readonly Wait[], { fromS, toS }: Period, doubt: Pick<Doubt, 'code' | 'checks'>): Doubt[] {
  const waits = all.filter((wait) => wait.toS > fromS && wait.fromS < toS);
  const [shortage, longestMs, totalMs] = [cpuShortage(waits), longestWaitMs(waits), waitedMs(waits, fromS, toS)];
  // One stall cannot have met all waits of a long period.
  const excuses = doubt.code === 'cpu' ? { totalMs, longestMs } : { totalMs: Math.min(totalMs, longestMs) };
  return shortage ? [{ ...doubt, rulesOut: ['fail'], shortage, excuses }] : [];
}

/** Microbenchmarks that characterize a disk, identify why it is slow, and feed disk models. */
import { MIB } from '../../../../common/base/byte-units.ts';
import { DiskError } from '../../../../common/base/disk.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import type { Probe } from '../../../results/run/index.ts';
import { ascending, nearestRank } from '../../../base/stats/index.ts';
import type { Window } from '../../../rules/disk/windows.ts';
import { PAGE_BYTES } from '../../../rules/disk/writes.ts';
import { PAGES_PER_SCATTERED_STEP } from '../load/database-load.ts';
import type { DatabaseSpec, LoadSpec } from '../load/load.ts';
import { measure, type Measurement } from '../load/measurement.ts';
import { fixedSize } from '../load/record-sizes.ts';
import { loadSpec, measureOptions, type OwnOptions, type RecipeContext } from './recipe.ts';
import { sustainedThroughput } from './throughput.ts';

type Traits = NonNullable<Probe['traits']>;

const SMALL_BYTES = 2300;
/** Just over the timeouts after which Linux lets an NVMe drive enter its two sleep states: 100 ms and 2 s (drivers/nvme/host/core.c). */
const [DEFAULT_IDLE_MS, MAX_IDLE_MS] = [120, 2200];
const IDLE_SYNCS = 11;
/** The time limit of a microbenchmark: long enough to outlast a stall. A fast disk needs much less. */
const MAX_TRIAL_S = 4;
const LARGE_WRITES = 11;
/** Long enough to use up a one-second burst allowance. The size limits the wear on a fast drive. */
const SUSTAINED = { writeS: 3, readS: 2, maxMib: 2048 };
/** Assumed: as long as a usual fio test. A disk must take what a plan's minimum throughput writes in this time. */
const PLANNED_WRITE_S = 30;
/** Assumed: large enough that latency adds little, and far too short to look like a stall. */
const LARGE_STEP = { maxMib: 8, maxMs: 200 };
export const TRAITS_BYTES = LARGE_WRITES * MIB;
/** This size represents any database, because the pages of one commit are almost never adjacent in it. */
export const DATABASE_FILE_BYTES = 64 * MIB;

function trialOptions(maxDurationS: number): OwnOptions {
  return { maxDurationS, judged: 'write-and-sync' };
}

function databaseLoadSpec(
  context: RecipeContext,
  directory: string,
  work: DatabaseSpec['work'],
  steps: number,
  stepMib = 1,
): LoadSpec {
  return { ...loadSpec(context, { kind: 'database', directory, work, steps, stepMib }), isBulk: true };
}

/** Fills the database file and returns its directory. A long-running member overwrites pages, which is cheaper than allocating new ones. */
export async function fillDatabaseFile(context: RecipeContext): Promise<string> {
  const directory = context.nextDirectory();
  const spec = databaseLoadSpec(context, directory, 'fill', DATABASE_FILE_BYTES / MIB);
  await context.measure('preparing', spec, trialOptions(Math.min(MAX_TRIAL_S, context.durationS)));
  return directory;
}

/**
 * Runs the microbenchmarks. `workloadRestMs` is set if the workload lets the disk rest for that long often enough to determine its p99.
 * Returns undefined if aborted.
 */
export async function measureTraits(
  context: RecipeContext,
  database: string,
  workloadRestMs: number | undefined,
): Promise<{ found: Traits; syncs: number; windows: Window[] } | undefined> {
  const idleMs = Math.min(workloadRestMs ?? DEFAULT_IDLE_MS, MAX_IDLE_MS);
  const appending = (bytes: number, count: number, restMs = 0): LoadSpec => {
    const file = { directory: context.nextDirectory(), fileBytes: bytes * count, recordSizes: fixedSize(bytes) };
    return { ...loadSpec(context, { kind: 'append', ...file, atEnd: 'stop' }), restMs };
  };
  const trials: Measurement[] = [];
  for (const spec of [
    appending(SMALL_BYTES, 500),
    appending(SMALL_BYTES, IDLE_SYNCS, idleMs),
    // Enough writes to exceed the one-second burst allowance of common cloud volumes.
    databaseLoadSpec(context, database, 'scattered writes', 60),
    // These only choose the step size for the throughput.
    { ...appending(MIB, LARGE_WRITES), isBulk: true },
  ]) {
    if (context.measureContext.signal?.aborted) return undefined;
    const restingS = (IDLE_SYNCS * (spec.restMs ?? 0)) / 1000;
    trials.push(await context.measure('single writes', spec, trialOptions(MAX_TRIAL_S + restingS)));
  }
  if (!trials.every(isComplete)) return undefined;
  const [busy, idle, scattered, pilot] = trials as [Measurement, Measurement, Measurement, Measurement];
  // Reads and writes often share an allowance, so each kind of read follows the writes that used it up.
  const pages = await measureReads(context, databaseLoadSpec(context, database, 'page reads', 2000), 1);
  context.stopCounting();
  const stepMib = Math.max(1, Math.min(LARGE_STEP.maxMib, Math.floor(LARGE_STEP.maxMs / pilot.judgedMs.mean!)));
  const large: LargeLoad = (work, mib = SUSTAINED.maxMib) =>
    databaseLoadSpec(context, database, work, Math.floor(mib / stepMib), stepMib);
  const writes = await measureLargeWrites(context, large);
  if (!isComplete(writes)) return undefined;
  const reads = pages && (await measureReads(context, large('large reads'), SUSTAINED.readS));
  // A rate limit slows back-to-back fsyncs down, and power saving those after a rest.
  const smallMs = Math.min(busy.judgedMs.p50!, idle.judgedMs.p50!);
  // A difference of less than a tenth is noise.
  const beyondSmallMs = ({ judgedMs }: Measurement): number => Math.max(judgedMs.p50! - smallMs, judgedMs.p50! / 10);
  // These few fsyncs cannot pass a p99 check, so they are checked only if most of them are slow.
  const isSlowAfterRest = workloadRestMs !== undefined && idle.syncMs.p50! >= context.budget.p99Ms;
  return {
    windows: isSlowAfterRest ? [{ walFsyncMs: idle.syncMs, hostSplit: idle.hostSplit }] : [],
    found: {
      busySyncMs: busy.syncMs,
      idleSyncMs: idle.syncMs,
      idleMs,
      ...sustainedThroughput(writes),
      iops: (PAGES_PER_SCATTERED_STEP * 1000) / beyondSmallMs(scattered),
      iopsSpread: relativeSpread(scattered.valuesMs),
      ...(reads && {
        coldRead: {
          ...sustainedThroughput(reads, sustainedThroughput(writes)),
          pagewiseBytesPerS: (PAGE_BYTES * 1000) / pages.judgedMs.mean!,
        },
      }),
    },
    syncs: trials.reduce((sum, { samples }) => sum + samples, 0),
  };
}

type LargeLoad = (work: DatabaseSpec['work'], mib?: number) => LoadSpec;

/** Repeats the test if its result is unclear, or if a burst alone could have met the minimum of a plan. */
async function measureLargeWrites(context: RecipeContext, large: LargeLoad): Promise<Measurement> {
  const write = (durationS = SUSTAINED.writeS, mib?: number): Promise<Measurement> =>
    context.measure('large writes', large('large writes', mib), trialOptions(durationS));
  const first = await write();
  if (!isComplete(first)) return first;
  const missingMib = (context.options.plan?.minimum?.mibPerS ?? 0) * PLANNED_WRITE_S - first.bytes / MIB;
  if (missingMib >= LARGE_STEP.maxMib) {
    const rest = await write(PLANNED_WRITE_S, missingMib);
    return isComplete(rest) ? write() : rest;
  }
  // A step that took half of the time was a stall or the end of a burst. Only another test can tell.
  return first.judgedMs.max! >= (1000 * SUSTAINED.writeS) / 2 ? write() : first;
}

/** Leaves out the first third, during which a burst allowance can last. */
function relativeSpread(valuesMs: readonly number[]): number {
  const sorted = ascending(valuesMs.slice(Math.floor(valuesMs.length / 3)));
  return (nearestRank(sorted, 0.75) - nearestRank(sorted, 0.25)) / nearestRank(sorted, 0.5) || 0;
}

/** Measures uncached reads. Returns undefined if aborted, or if the filesystem rejects or ignores direct I/O. */
async function measureReads(
  context: RecipeContext,
  spec: LoadSpec,
  maxDurationS: number,
): Promise<Measurement | undefined> {
  try {
    const reads = await measure(measureOptions(context, spec, trialOptions(maxDurationS)), context.measureContext);
    return isComplete(reads) && 1000 * reads.judgedMs.p50! >= DEFAULT_THRESHOLDS.implausibleSync.value
      ? reads
      : undefined;
  } catch (error) {
    if (error instanceof DiskError && error.code === 'EINVAL') return undefined;
    throw error;
  }
}

function isComplete({ partial, samples }: Measurement): boolean {
  return !partial && samples > 0;
}

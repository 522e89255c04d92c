/** Reproduces the I/O of one member: WAL fsyncs on a workload's schedule, with concurrent backend commits. */
import { seededRandom, type Random } from '../../../../common/base/random.ts';
import { definedOf } from '../../../../common/base/defined.ts';
import { readPageBytes } from '../../host/page-size.ts';
import { hostTree } from '../../host/tree.ts';
import { DEFAULT_THRESHOLDS, type Limit } from '../../../rules/thresholds.ts';
import { isProbeSettled } from '../../../rules/disk/host.ts';
import { minQuotaFor } from '../../../rules/sizing.ts';
import { slowCount } from '../../../rules/disk/bounds.ts';
import { WINDOW_S } from '../../../rules/disk/windows.ts';
import type { Latency, Probe, PlannedNeeds } from '../../../results/run/index.ts';
import type { Timings } from '../../../results/run/timings.ts';
import { sum } from '../../../base/stats/index.ts';
import { writeChains, type WriteChain, MAX_CHAINS } from '../../../workload/index.ts';
import { loadProfile } from '../../../workload/profiles/load.ts';
import { STEADY_PROFILE, DEFAULT_PROFILE } from '../../../workload/profiles/names.ts';
import { estimateCompaction, historyBytes, BURST } from '../../../rules/disk/writes.ts';
import { type AppendSpec, type CommitsSpec, MAX_GROUP_COMMIT_BYTES, type Schedule } from '../load/load.ts';
import type { Measurement } from '../load/measurement.ts';
import { neighbourSpec } from '../load/neighbour-load.ts';
import { KUBERNETES_RECORD_SIZES, sizeSampler, meanBytes } from '../load/record-sizes.ts';
import { countBytes, countRevocations, countWrites, coveringChains, splitCycle } from './covering-chains.ts';
import { DRAIN_BYTES, drainCredits } from './drain.ts';
import { fillLongGaps, findLongRestMs } from './long-gaps.ts';
import { RECIPE_CATALOG } from './catalog.ts';
import {
  appendResult,
  loadSpec,
  WAL_BYTES,
  walShape,
  type Recipe,
  type RecipeContext,
  type RecipeOptions,
  type RecipeResult,
} from './recipe.ts';
import { DATABASE_FILE_BYTES, fillDatabaseFile, measureTraits, TRAITS_BYTES } from './traits.ts';
import { UsageError } from '../../../../common/base/errors.ts';

/** The rate next to a running etcd: enough syncs for a verdict within a minute, too few to slow etcd down. */
export const LIVE_RATE_PER_S = 30;

const MINUTE_S = 60;
/** The earliest time for an early failure. Profiles often start with a burst, whose p99 alone would be far above what etcd reports. */
const MIN_EARLY_FAIL_S = 30;
/** Shorter probes skip the microbenchmarks and the compaction, which would dominate them. */
export const MIN_COMPLETE_PROBE_S = 10;
const INTERVAL_S = DEFAULT_THRESHOLDS.apiserverCompaction.value;
/**
 * Assumed: few periodic jobs repeat after a prime number of seconds. A shifted compaction ends two seconds before the next burst, because
 * both at once would be a heavier load.
 */
const COMPACTION_SHIFTS = {
  byMs: [23_000, 17_000, 19_000, 13_000],
  endWithinMs: 1000 * (MINUTE_S / 2 + BURST.fromS - 2),
};
const YEAR_S = 365.25 * 86_400;

export const member: Recipe = {
  ...RECIPE_CATALOG.member,
  neededBytes: WAL_BYTES + MAX_GROUP_COMMIT_BYTES + DATABASE_FILE_BYTES + TRAITS_BYTES + DRAIN_BYTES,
  durationS: MINUTE_S,
  run: runMember,
};

type Load = NonNullable<Probe['load']>;

interface NamedSchedule extends Schedule {
  readonly name?: string;
  /** Set if the workload lets the disk rest for this long often enough to determine its p99. */
  readonly restMs?: number | undefined;
}

async function runMember(context: RecipeContext): Promise<RecipeResult> {
  const { options } = context;
  const schedule = buildSchedule(context);
  const load = describeLoad(schedule, options);
  // A low rate implies that etcd may be running on the disk, even if it is not visible from a container.
  const isWalOnly = options.ratePerS !== undefined && options.ratePerS <= LIVE_RATE_PER_S;
  const result = isWalOnly ? await measureWal(context, schedule) : await measureWithBackend(context, schedule, load);
  const { main, probe } = result;
  const method = {
    ...probe.method,
    writeBytes: Math.ceil(main.bytes / main.samples),
    ...definedOf({ judgedBeside: options.neighbour }),
  };
  const traits = probe.traits ?? options.trial?.traits;
  return { ...result, probe: { ...probe, load, method, ...definedOf({ traits }) } };
}

/** A constant rate replaces the plan's writes. */
function findScheduledPlan({ plan, ratePerS }: RecipeOptions): RecipeOptions['plan'] {
  return ratePerS === undefined ? plan : undefined;
}

function describeLoad(schedule: NamedSchedule, options: RecipeOptions): Load {
  const load = { ...computeRates(schedule), ...computePeakRates(schedule), ...definedOf({ name: schedule.name }) };
  const plan = findScheduledPlan(options);
  if (plan) return { ...load, burstWritesPerS: plan.burstWritesPerS, planned: plannedRates(plan), ...options.workload };
  const isDefault = options.profile === undefined && options.ratePerS === undefined;
  return isDefault ? { ...load, isDefault } : load;
}

async function measureWithBackend(context: RecipeContext, schedule: NamedSchedule, load: Load): Promise<RecipeResult> {
  const { database, trial, enduranceBytes } = context.options;
  const plan = findScheduledPlan(context.options);
  const databaseBytes = database?.sizeBytes ?? plan?.databaseBytes ?? historyBytes(load.bytesPerS);
  // A probe runs the plan's burst every minute, but real bursts are too rare to add to the revision history.
  const { writesPerS } = plan ?? load;
  const commits = await commitsShape(context, schedule, databaseBytes, writesPerS);
  const slowDrainSteps = trial && (await drainCredits(context, commits.directory, trial.drainS));
  const { main, probe } = await measureWal(context, schedule, commits);
  const { restMs } = schedule;
  const traits = needsTraits(context, restMs) ? await measureTraits(context, commits.directory, restMs) : undefined;
  const wear = { bytesPerYear: main.writtenBytesPerS * YEAR_S, ...definedOf({ enduranceBytes }) };
  return {
    main,
    windows: traits?.windows ?? [],
    syncs: main.samples + 2 * main.commits + (traits?.syncs ?? 0),
    probe: {
      ...probe,
      database: { sizeBytes: databaseBytes, quotaBytes: minQuotaFor(databaseBytes), isGiven: false },
      hiccups: countSlowCommits(main.timings.backendCommitMs),
      slowCommits: main.slowCommits,
      ...(main.samples > 0 && { wear }),
      ...definedOf({ compaction: main.compaction, traits: traits?.found, slowDrainSteps }),
    },
  };
}

/** Measures the WAL on its schedule, beside `commits` and the neighbor if there are any. */
async function measureWal(
  context: RecipeContext,
  { name = 'wal', chains, cycleMs }: NamedSchedule,
  commits?: CommitsSpec,
): Promise<RecipeResult> {
  const { ratePerS, neighbour, trial } = context.options;
  const wal: AppendSpec = { ...walShape(context), schedule: { chains, cycleMs, backend: commits?.backend } };
  const measuredTimings = ({ timings }: Measurement): Timings =>
    commits ? timings : { ...timings, backendCommitMs: undefined };
  const spec = loadSpec(context, wal, ratePerS);
  const others = definedOf({
    beside: commits && { ...loadSpec(context, commits), shape: commits },
    neighbour: neighbour && { ...neighbourSpec(neighbour, context.nextDirectory()), seed: context.nextSeed() },
  });
  const mayFailEarly = context.mayExtend || trial !== undefined;
  const main = await context.measure(name, spec, {
    ...others,
    ...(context.mayExtend && { shouldExtend: (soFar) => shouldExtend(context, soFar, measuredTimings(soFar)) }),
    ...(mayFailEarly && { minDurationS: MIN_EARLY_FAIL_S }),
    isUneven: true,
  });
  const result = appendResult(main, wal);
  return { ...result, probe: { ...result.probe, ...definedOf(measuredTimings(main)) } };
}

/** A probe continues until its verdict is settled, but for no longer than one window. */
function shouldExtend(
  { durationS, measureContext, limits }: RecipeContext,
  soFar: Measurement,
  timings: Timings,
): boolean {
  if (soFar.durationS + durationS > WINDOW_S) return false;
  const window = { ...timings, hostSplit: soFar.hostSplit, needsCompactionWeight: soFar.unweightedMisses.length > 0 };
  return !isProbeSettled(window, measureContext.host?.windows() ?? [], limits);
}

function needsTraits({ options: { trial }, durationS }: RecipeContext, restMs: number | undefined): boolean {
  if (durationS < MIN_COMPLETE_PROBE_S) return false;
  // Only the microbenchmarks test the rests of a light workload.
  return trial?.traits === undefined || (trial.isFull && restMs !== undefined);
}

function countSlowCommits(commitMs: Latency): NonNullable<Probe['hiccups']> {
  const { heartbeatDefault, backendCommitP99 } = DEFAULT_THRESHOLDS;
  const from = ({ value }: Limit): number => slowCount(commitMs, value)[0];
  return { count: from(heartbeatDefault), slowedCommits: from(backendCommitP99) };
}

/** Read once, because the kernel walks all page tables of the process to report it. */
let hostPageBytes: number | undefined;

/** Probes of up to five minutes compact every minute, so that one unlucky compaction does not determine the verdict. */
async function commitsShape(
  context: RecipeContext,
  { chains }: Schedule,
  databaseBytes: number,
  writesPerS: number,
): Promise<CommitsSpec> {
  const { durationS } = context;
  const compaction = {
    ...estimateCompaction(databaseBytes, writesPerS),
    firstAtMs: (1000 * Math.min(durationS, MINUTE_S)) / 2,
    everyMs: 1000 * (durationS > INTERVAL_S ? INTERVAL_S : MINUTE_S),
    ...(durationS <= INTERVAL_S && { shifts: COMPACTION_SHIFTS }),
  };
  return {
    kind: 'commits',
    directory: await fillDatabaseFile(context),
    backend: new Int32Array(new SharedArrayBuffer(16)),
    hasRevocations: chains.some(({ endsWithRevocation }) => endsWithRevocation),
    compaction: durationS >= MIN_COMPLETE_PROBE_S ? compaction : undefined,
    pageBytes: (hostPageBytes ??= readPageBytes(hostTree())),
  };
}

function buildSchedule({ options, durationS, nextSeed }: RecipeContext): NamedSchedule {
  const { ratePerS, recordSizes } = options;
  const nextSize = sizeSampler(recordSizes ?? KUBERNETES_RECORD_SIZES, seededRandom(nextSeed()));
  if (ratePerS !== undefined) {
    const chains = Array.from({ length: 10_000 }, (_, i) => ({ atMs: (i * 1000) / ratePerS, bytes: [nextSize()] }));
    return { chains, cycleMs: (chains.length * 1000) / ratePerS };
  }
  const cycleMs = Math.max(1, Math.min(durationS, MINUTE_S)) * 1000;
  if (options.plan !== undefined) {
    const { plan } = options;
    const random = seededRandom(nextSeed());
    const chains = fillLongGaps(plannedChains(plan, cycleMs, random), cycleMs);
    // Most five-minute windows of a real cluster have no burst.
    const steady = { ...plan, burstWritesPerS: plan.writesPerS, burstWalBytesPerS: plan.walBytesPerS };
    const restMs = findLongRestMs(plannedChains(steady, cycleMs, random), cycleMs);
    return { name: plan.minimum ? 'the plan' : (options.workload?.name ?? STEADY_PROFILE), cycleMs, chains, restMs };
  }
  const profiles = [options.profile ?? loadProfile(DEFAULT_PROFILE), ...(options.otherProfiles ?? [])];
  const schedules = profiles.map((profile) => writeChains(profile, cycleMs, nextSeed()));
  const chains = fillLongGaps(coveringChains(schedules, cycleMs), cycleMs);
  const name = profiles.map((profile) => profile.name).join(', ');
  const restMs = Math.max(...schedules.map((own) => findLongRestMs(own, cycleMs) ?? 0)) || undefined;
  if (recordSizes === undefined) return { name, cycleMs, chains, restMs };
  const resized = chains.map((chain) => ({ ...chain, bytes: chain.bytes.map(nextSize) }));
  return { name: `${name} with other record sizes`, cycleMs, chains: resized, restMs };
}

function plannedRates(plan: Omit<PlannedNeeds, 'minimum'>): Load['planned'] {
  const { writesPerS, walBytesPerS, burstWritesPerS, burstWalBytesPerS, revocationsPerS, burstRevocationsPerS } = plan;
  const revocations = definedOf({ revocationsPerS, burstRevocationsPerS });
  return { writesPerS, walBytesPerS, burstWritesPerS, burstWalBytesPerS, ...revocations };
}

function computeRates({ chains, cycleMs }: Schedule): Load {
  const sizes = chains.flatMap(({ bytes }) => bytes);
  return {
    writesPerS: (sizes.length * 1000) / cycleMs,
    bytesPerS: (sizes.reduce((sum, bytes) => sum + bytes, 0) * 1000) / cycleMs,
    cycleS: cycleMs / 1000,
    writesPerChain: sizes.length / chains.length,
  };
}

/** Returns the rates in the busiest part of the cycle that is as long as a plan's burst. */
function computePeakRates({
  chains,
  cycleMs,
}: Schedule): Record<`peak${'Writes' | 'Bytes' | 'Revocations'}PerS`, number> {
  const partMs = (cycleMs * BURST.lengthS) / BURST.everyS;
  const parts = splitCycle(chains, cycleMs);
  const peakPerS = (count: (chain: WriteChain) => number): number =>
    (1000 * Math.max(...parts.map((part) => sum(part, count)))) / partMs;
  return {
    peakWritesPerS: peakPerS(countWrites),
    peakBytesPerS: peakPerS(countBytes),
    peakRevocationsPerS: peakPerS(countRevocations),
  };
}

/** The start and end of the burst, as fractions of the cycle. */
const [FROM, TO] = [BURST.fromS / BURST.everyS, (BURST.fromS + BURST.lengthS) / BURST.everyS];

/** Generates a plan's writes: the steady rate at the end of the planning period, plus one burst per cycle. */
export function plannedChains(needs: Omit<PlannedNeeds, 'minimum'>, cycleMs: number, random: Random): WriteChain[] {
  const nextSize = sizeSampler(KUBERNETES_RECORD_SIZES, random);
  const usual = [needs.writesPerS, needs.walBytesPerS, needs.revocationsPerS] as const;
  const parts = [
    [0, FROM, ...usual],
    [FROM, TO, needs.burstWritesPerS, needs.burstWalBytesPerS, needs.burstRevocationsPerS],
    [TO, 1, ...usual],
  ] as const;
  const chains: WriteChain[] = [];
  for (const [from, to, writesPerS, bytesPerS, revocationsPerS = 0] of parts) {
    const scale = bytesPerS / writesPerS / meanBytes(KUBERNETES_RECORD_SIZES);
    const gapMs = (): number => (-1000 * Math.log(1 - random.float())) / writesPerS;
    for (let atMs = from * cycleMs + gapMs(); atMs < to * cycleMs; atMs += gapMs()) {
      const endsWithRevocation = revocationsPerS > 0 && random.float() < revocationsPerS / writesPerS;
      if (chains.push({ atMs, bytes: [Math.ceil(scale * nextSize())], endsWithRevocation }) > MAX_CHAINS) {
        throw new UsageError('the plan’s write rate is too high for a probe: plan for a smaller cluster');
      }
    }
  }
  return chains;
}

/** Explains a failed gate: reruns the worst metric's scenario under etcd's profiler to find where the candidate spends more. */
import { mapDefined } from '../../common/base/defined.ts';
import { errorMessage, OperationError } from '../../common/base/errors.ts';
import { pause } from '../../common/platform/clock.ts';
import type { TargetSpec } from '../cluster/index.ts';
import { SIDES, type Explanation, type Side } from '../results/gate.ts';
import { growthOf, memoryGrowth, timeGrowth, type Growth, type Stacks } from '../judge/gate/growth.ts';
import { isAllocation, isMemory, isOfStage, type MetricName } from '../judge/gate/metrics.ts';
import { compacts, hasLaggingWatches, type Slice } from '../runner/index.ts';
import { measuredMs } from '../workload/index.ts';
import type { ObserverOf } from './both-sides.ts';
import type { PairMeter, PairOptions } from './pairs.ts';
import { assertProfiler, heapProfile, memoryIn, recordTime, type Profiled, type Recordings } from './profiler.ts';
import type { RoundMeter } from './rounds.ts';
import type { GatePlan, Scenario } from './scenarios.ts';
import { LOADED_SHARE, takesTurns } from './turns.ts';

/** Time limit for profiling, not counting the duration of a cluster round. */
const MOST_EXPLAIN_S = 45;
/** Load duration per side. Go takes 100 samples per CPU second, so a function that uses 5% stands out. */
const LOADED_S = 10;
/** Assumed: longer than compacting the default database takes. With slow watchers, a longer run would be a different workload. */
const BRIEFLY_LOADED_S = 4;

export interface Explained {
  readonly explanation: Explanation;
  /** Raw profiles for `go tool pprof`. */
  readonly files?: Readonly<Record<Side, Uint8Array>>;
}

export interface ExplainOptions extends PairOptions {
  /** True if the user passed `--explain`, which also allows profiling a running cluster. */
  readonly isExplainAsked: boolean;
}

/** Called before a workload. The returned function is called after it. `isLoaded` returns false once the workload has ended. */
type Recorder = (member: Profiled, startMs: number, isLoaded: () => boolean) => () => Promise<Recordings>;

export function mostExplainS(metric: MetricName, { stage }: GatePlan): number {
  return MOST_EXPLAIN_S + (stage && isOfStage(metric) ? measuredMs(stage.profile) / 1_000 : 0);
}

export function explainPairs(
  metric: MetricName,
  given: Scenario,
  meter: PairMeter,
  options: ExplainOptions,
): Promise<Explained> {
  return explained(metric, options, async () => {
    if (isMemory(metric)) {
      // Memory is compared after the same work as in the gate.
      return ofMemory((await record((observerOf) => meter.repeat(given, observerOf), heapRecorder, options)).recorded);
    }
    const scenario = lengthened(given);
    if (isAllocation(metric)) {
      return ofAllocations(await record((observerOf) => meter.repeat(scenario, observerOf), heapRecorder, options));
    }
    const seconds = measuredMs(scenario.profile) / 1_000 / (takesTurns(given.profile) ? LOADED_SHARE : 1);
    const run = await record((observerOf) => meter.repeat(scenario, observerOf), timeRecorder(seconds), options);
    return ofTime(run, busyMs(run.slices.candidate, scenario) - busyMs(run.slices.baseline, scenario));
  });
}

/** Profiles a cluster metric. Cluster members never hold a backup, and their heaps were already profiled after each round. */
export function explainRounds(metric: MetricName, meter: RoundMeter, options: ExplainOptions): Promise<Explained> {
  return explained(metric, { ...options, plan: { ...options.plan, backup: undefined } }, async () => {
    const { heaps, stage } = meter;
    if (isMemory(metric)) return ofMemory({ baseline: memoryIn(heaps.baseline), candidate: memoryIn(heaps.candidate) });
    const seconds = (stage.profile.warmup + measuredMs(stage.profile)) / 1_000;
    // The clusters are mostly idle, so request latency does not say how much a function must have grown.
    return ofTime(await record((observerOf) => meter.repeat(observerOf), timeRecorder(seconds), options), 0);
  });
}

interface Found {
  readonly growth: Growth;
  readonly recorded: Readonly<Record<Side, Recordings>>;
}

/** Runs `find`, and turns any error into a skipped explanation, because profiling must not change the verdict. */
async function explained(metric: MetricName, options: ExplainOptions, find: () => Promise<Found>): Promise<Explained> {
  const skipped = SIDES.map((side) => obstacleOf(side, options)).find((text) => text !== undefined);
  if (skipped !== undefined) return { explanation: { metric, skipped } };
  try {
    const { growth, recorded } = await find();
    const fileOf = (side: Side): Uint8Array => recorded[side][growth.cost]!.file;
    return {
      explanation: { metric, ...growth },
      files: { baseline: fileOf('baseline'), candidate: fileOf('candidate') },
    };
  } catch (error) {
    const cause: unknown = error instanceof AggregateError ? error.errors[0] : error;
    const ended = `profiling was interrupted or timed out after ${mostExplainS(metric, options.plan)} s`;
    return { explanation: { metric, skipped: options.signal.aborted ? ended : errorMessage(cause) } };
  }
}

function obstacleOf(side: Side, { plan, isExplainAsked, ...sides }: ExplainOptions): string | undefined {
  const spec: TargetSpec = sides[side];
  if (plan.backup !== undefined) return 'profiling is disabled on members that hold data from your backup';
  if (spec.kind === 'bundled') return `the ${side} is the bundled server, which has no profiler`;
  if (spec.kind === 'endpoints')
    return isExplainAsked ? undefined : 'a running cluster is profiled only with --explain';
  // etcd serves the profiler on all client URLs.
  const listens = spec.flags?.some((flag) => /^--?(listen-client|config-file)/.test(flag));
  return listens ? `the ${side} may use custom client URLs, and the profiler must only listen on loopback` : undefined;
}

interface Recorded extends Pick<Found, 'recorded'> {
  readonly slices: Readonly<Record<Side, Slice>>;
}

/** Profiles each side's leader while `send` repeats a workload. */
async function record(
  send: (observerOf: ObserverOf) => Promise<Record<Side, Slice>>,
  recorder: Recorder,
  { clock, signal }: PairOptions,
): Promise<Recorded> {
  const recorded: Record<Side, Recordings> = { baseline: {}, candidate: {} };
  const slices = await send(async (running, side) => {
    const member = { url: (await running.leader()).clientUrl, tls: running.target.connection.tls, clock, signal };
    await assertProfiler(member);
    return (startMs) => {
      let isLoaded = true;
      const finish = recorder(member, startMs, () => isLoaded);
      return async () => {
        isLoaded = false;
        recorded[side] = await finish();
      };
    };
  });
  if (SIDES.some((side) => slices[side].total.completed === 0)) throw new OperationError('no requests completed');
  return { recorded, slices };
}

const heapRecorder: Recorder = (member) => async () => memoryIn([await heapProfile(member)]);

function timeRecorder(seconds: number): Recorder {
  return (member, startMs, isLoaded) => {
    const started = pause(member.clock, Math.max(0, startMs - member.clock.nowMs()));
    const timed = started.then(() => recordTime(member, Math.ceil(seconds), isLoaded));
    // Avoid an unhandled rejection: if the slice fails, nothing awaits this promise.
    timed.catch(() => undefined);
    return () => timed;
  };
}

function ofMemory(recorded: Found['recorded']): Found {
  return { recorded, growth: memoryGrowth(stacksIn(recorded, () => 1)) };
}

/** Compares allocations, with the baseline scaled to the candidate's request count. */
function ofAllocations({ recorded, slices }: Recorded): Found {
  const { allocations } = stacksIn(recorded, (side) => slices.candidate.total.completed / slices[side].total.completed);
  return { recorded, growth: growthOf('allocations', allocations) };
}

function ofTime({ recorded, slices }: Recorded, lostMs: number): Found {
  const stacks = stacksIn(recorded, (side) => 1e-6 / slices[side].total.completed);
  return { recorded, growth: timeGrowth(stacks, lostMs) };
}

function stacksIn(
  recorded: Found['recorded'],
  scaleOf: (side: Side) => number,
): Partial<Record<Growth['cost'], Stacks>> {
  return mapDefined(recorded.candidate, (_, cost): Stacks => {
    const of = (side: Side): Stacks[Side] =>
      recorded[side][cost]!.stacks.map((stack) => ({ ...stack, cost: stack.cost * scaleOf(side) }));
    return { baseline: of('baseline'), candidate: of('candidate') };
  });
}

function lengthened(scenario: Scenario): Scenario {
  const { profile: short } = scenario;
  const duration = 1_000 * (compacts(short) || hasLaggingWatches(short) ? BRIEFLY_LOADED_S : LOADED_S);
  return { ...scenario, profile: { ...short, phases: [{ name: 'load', kind: 'hold', duration, level: 1 }] } };
}

/** Estimates how long one request keeps a side busy. Concurrent requests share that time. */
function busyMs({ total }: Slice, { profile: sent }: Scenario): number {
  return Math.min(total.serviceMs.mean ?? 0, measuredMs(sent) / total.completed);
}

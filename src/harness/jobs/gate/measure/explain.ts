/** Explains a failed gate: reruns the worst metric's scenario under etcd's profiler to find where the candidate spends more. */
import { mapDefined } from '../../../../common/base/defined.ts';
import { errorMessage, OperationError } from '../../../../common/base/errors.ts';
import { pause } from '../../../../common/platform/clock.ts';
import type { TargetSpec } from '../../../measure/cluster/index.ts';
import { SIDES, type Explanation, type Side } from '../../../results/gate.ts';
import { diffProfiles, memoryGrowth, timeGrowth, type Growth, type Stacks } from '../rules/growth.ts';
import { isAllocation, isMemory, isPeerTraffic, isClusterMetric, type MetricName } from '../rules/metrics.ts';
import { hasCompaction, hasLaggingWatches, type Slice } from '../../../measure/runner/index.ts';
import { measuredMs } from '../../../workload/index.ts';
import type { ObserverFactory } from './both-sides.ts';
import type { PairRunner, PairOptions } from './pairs.ts';
import {
  assertProfiler,
  heapProfile,
  averageHeapProfiles,
  recordTime,
  type ProfileTarget,
  type Recordings,
} from './profiler.ts';
import type { RoundRunner } from './rounds.ts';
import type { GatePlan, Scenario } from './scenarios.ts';
import { DUTY_CYCLE, takesTurns } from './turns.ts';

/** Time limit for profiling, not counting the duration of a cluster round. */
const MAX_EXPLAIN_S = 45;
/** Load duration per side. Go takes 100 samples per CPU second, so a function that uses 5% stands out. */
const PROFILE_DURATION_S = 10;
/** Assumed: longer than compacting the default database takes. With slow watchers, a longer run would be a different workload. */
const SHORT_PROFILE_DURATION_S = 4;

export interface ExplainResult {
  readonly explanation: Explanation;
  /** Raw profiles for `go tool pprof`. */
  readonly files?: Readonly<Record<Side, Uint8Array>>;
}

export interface ExplainOptions extends PairOptions {
  /** True if the user passed `--explain`, which also allows profiling a running cluster. */
  readonly isExplainAsked: boolean;
}

/** Called before a workload. The returned function is called after it. `isLoaded` returns false once the workload has ended. */
type Recorder = (member: ProfileTarget, startMs: number, isLoaded: () => boolean) => () => Promise<Recordings>;

export function maxExplainS(metric: MetricName, { stage }: GatePlan): number {
  return MAX_EXPLAIN_S + (stage && isClusterMetric(metric) ? measuredMs(stage.profile) / 1_000 : 0);
}

export function explainPairs(
  metric: MetricName,
  given: Scenario,
  meter: PairRunner,
  options: ExplainOptions,
): Promise<ExplainResult> {
  return explained(metric, options, async () => {
    if (isMemory(metric)) {
      // Memory is compared after the same work as in the gate.
      return diffMemory(
        (await record((createObserver) => meter.repeat(given, createObserver), heapRecorder, options)).recorded,
      );
    }
    const scenario = extendScenario(given);
    // Every message to a peer is allocated, so the allocations show which code sends more.
    if (isAllocation(metric) || isPeerTraffic(metric)) {
      return diffAllocations(
        await record((createObserver) => meter.repeat(scenario, createObserver), heapRecorder, options),
      );
    }
    const seconds = measuredMs(scenario.profile) / 1_000 / (takesTurns(given.profile) ? DUTY_CYCLE : 1);
    const run = await record(
      (createObserver) => meter.repeat(scenario, createObserver),
      timeRecorder(seconds),
      options,
    );
    return diffTime(run, busyMs(run.slices.candidate, scenario) - busyMs(run.slices.baseline, scenario));
  });
}

/** Profiles a cluster metric. Cluster members never hold a backup, and their heaps were already profiled after each round. */
export function explainRounds(metric: MetricName, meter: RoundRunner, options: ExplainOptions): Promise<ExplainResult> {
  return explained(metric, { ...options, plan: { ...options.plan, backup: undefined } }, async () => {
    const { heaps, stage } = meter;
    if (isMemory(metric))
      return diffMemory({
        baseline: averageHeapProfiles(heaps.baseline),
        candidate: averageHeapProfiles(heaps.candidate),
      });
    const seconds = (stage.profile.warmup + measuredMs(stage.profile)) / 1_000;
    // The clusters are mostly idle, so request latency does not say how much a function must have grown.
    return diffTime(await record((createObserver) => meter.repeat(createObserver), timeRecorder(seconds), options), 0);
  });
}

interface ProfileDiff {
  readonly growth: Growth;
  readonly recorded: Readonly<Record<Side, Recordings>>;
}

/** Runs `find`, and turns any error into a skipped explanation, because profiling must not change the verdict. */
async function explained(
  metric: MetricName,
  options: ExplainOptions,
  find: () => Promise<ProfileDiff>,
): Promise<ExplainResult> {
  const skipped = SIDES.map((side) => findSkipReason(side, options)).find((text) => text !== undefined);
  if (skipped !== undefined) return { explanation: { metric, skipped } };
  try {
    const { growth, recorded } = await find();
    const profileFile = (side: Side): Uint8Array => recorded[side][growth.cost]!.file;
    return {
      explanation: { metric, ...growth },
      files: { baseline: profileFile('baseline'), candidate: profileFile('candidate') },
    };
  } catch (error) {
    const cause: unknown = error instanceof AggregateError ? error.errors[0] : error;
    const ended = `profiling was interrupted or timed out after ${maxExplainS(metric, options.plan)} s`;
    return { explanation: { metric, skipped: options.signal.aborted ? ended : errorMessage(cause) } };
  }
}

function findSkipReason(side: Side, { plan, isExplainAsked, ...sides }: ExplainOptions): string | undefined {
  const spec: TargetSpec = sides[side];
  if (plan.backup !== undefined) return 'profiling is disabled on members that hold data from your backup';
  if (spec.kind === 'bundled') return `the ${side} is the bundled server, which has no profiler`;
  return spec.kind === 'endpoints' && !isExplainAsked ? 'a running cluster is profiled only with --explain' : undefined;
}

interface RecordedRun extends Pick<ProfileDiff, 'recorded'> {
  readonly slices: Readonly<Record<Side, Slice>>;
}

/** Profiles each side's leader while `send` repeats a workload. */
async function record(
  send: (createObserver: ObserverFactory) => Promise<Record<Side, Slice>>,
  recorder: Recorder,
  { clock, signal }: PairOptions,
): Promise<RecordedRun> {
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

const heapRecorder: Recorder = (member) => async () => averageHeapProfiles([await heapProfile(member)]);

function timeRecorder(seconds: number): Recorder {
  return (member, startMs, isLoaded) => {
    const started = pause(member.clock, Math.max(0, startMs - member.clock.nowMs()), member.signal);
    const timed = started.then(() => recordTime(member, Math.ceil(seconds), isLoaded));
    // Avoid an unhandled rejection: if the slice fails, nothing awaits this promise.
    timed.catch(() => undefined);
    return () => timed;
  };
}

function diffMemory(recorded: ProfileDiff['recorded']): ProfileDiff {
  return { recorded, growth: memoryGrowth(scaleStacks(recorded, () => 1)) };
}

/** Compares allocations, with the baseline scaled to the candidate's request count. */
function diffAllocations({ recorded, slices }: RecordedRun): ProfileDiff {
  const { allocations } = scaleStacks(
    recorded,
    (side) => slices.candidate.total.completed / slices[side].total.completed,
  );
  return { recorded, growth: diffProfiles('allocations', allocations) };
}

function diffTime({ recorded, slices }: RecordedRun, lostMs: number): ProfileDiff {
  const stacks = scaleStacks(recorded, (side) => 1e-6 / slices[side].total.completed);
  return { recorded, growth: timeGrowth(stacks, lostMs) };
}

function scaleStacks(
  recorded: ProfileDiff['recorded'],
  scaleFor: (side: Side) => number,
): Partial<Record<Growth['cost'], Stacks>> {
  return mapDefined(recorded.candidate, (_, cost): Stacks => {
    const of = (side: Side): Stacks[Side] =>
      recorded[side][cost]!.stacks.map((stack) => ({ ...stack, cost: stack.cost * scaleFor(side) }));
    return { baseline: of('baseline'), candidate: of('candidate') };
  });
}

function extendScenario(scenario: Scenario): Scenario {
  const { profile: short } = scenario;
  const duration =
    1_000 * (hasCompaction(short) || hasLaggingWatches(short) ? SHORT_PROFILE_DURATION_S : PROFILE_DURATION_S);
  return { ...scenario, profile: { ...short, phases: [{ name: 'load', kind: 'hold', duration, level: 1 }] } };
}

/** Estimates how long one request keeps a side busy. Concurrent requests share that time. */
function busyMs({ total }: Slice, { profile: sent }: Scenario): number {
  return Math.min(total.serviceMs.mean ?? 0, measuredMs(sent) / total.completed);
}

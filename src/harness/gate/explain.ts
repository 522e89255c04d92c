/** After a fail: sends the scenario of the worst metric once more, with etcd's profiler, to see where the candidate spends more. */
import { mapDefined } from '../../common/base/defined.ts';
import { errorMessage, OperationError } from '../../common/base/errors.ts';
import { pause } from '../../common/platform/clock.ts';
import type { TargetSpec } from '../cluster/index.ts';
import { SIDES, type Explanation, type Side } from '../results/gate.ts';
import { memoryGrowth, timeGrowth, type Stacks } from '../judge/gate/growth.ts';
import { isMemory, type MetricName } from '../judge/gate/metrics.ts';
import { compacts, hasLaggingWatches, type Observer, type Slice } from '../runner/index.ts';
import { measuredMs } from '../workload/index.ts';
import type { PairMeter, PairOptions } from './pairs.ts';
import { assertProfiler, recordMemory, recordTime, type Profiled, type Recordings } from './profiler.ts';
import type { Scenario } from './scenarios.ts';
import { LOADED_SHARE, takesTurns } from './turns.ts';

export const MOST_EXPLAIN_S = 45;
/** For each side. Go takes 100 samples in a second of CPU time, so a function with a twentieth of it stands out. */
const LOADED_S = 10;
/** Assumed: longer than the compaction of the default database. Beside watches that lag, a longer load would be another one. */
const BRIEFLY_LOADED_S = 4;

export interface Explained {
  readonly explanation: Explanation;
  /** For `go tool pprof`. */
  readonly files?: Readonly<Record<Side, Uint8Array>>;
}

export interface ExplainOptions extends PairOptions {
  /** The user has asked for it, so a running cluster is profiled too. */
  readonly isExplainAsked: boolean;
}

/** Never throws: what goes wrong here must not change the verdict. */
export async function explain(
  metric: MetricName,
  scenario: Scenario,
  meter: PairMeter,
  options: ExplainOptions,
): Promise<Explained> {
  const skipped = SIDES.map((side) => obstacleOf(side, options)).find((text) => text !== undefined);
  if (skipped !== undefined) return { explanation: { metric, skipped } };
  try {
    return await profile(metric, scenario, meter, options);
  } catch (error) {
    const cause: unknown = error instanceof AggregateError ? error.errors[0] : error;
    const ended = `it was interrupted, or took over ${MOST_EXPLAIN_S} s`;
    return { explanation: { metric, skipped: options.signal.aborted ? ended : errorMessage(cause) } };
  }
}

function obstacleOf(side: Side, { plan, isExplainAsked, ...sides }: ExplainOptions): string | undefined {
  const spec: TargetSpec = sides[side];
  if (plan.backup !== undefined) return 'the profiler stays off on members that hold your backup';
  if (spec.kind === 'bundled') return `the ${side} is the bundled server, which has no profiler`;
  if (spec.kind === 'endpoints')
    return isExplainAsked ? undefined : 'a running cluster is profiled only with --explain';
  // The profiler answers wherever clients are served.
  const listens = spec.flags?.some((flag) => /^--?(listen-client|config-file)/.test(flag));
  return listens ? `the ${side} has client URLs of its own, and the profiler must listen only on loopback` : undefined;
}

async function profile(
  metric: MetricName,
  given: Scenario,
  meter: PairMeter,
  { clock, signal }: PairOptions,
): Promise<Explained> {
  // Memory is compared after the same work as in the gate.
  const scenario = isMemory(metric) ? given : lengthened(given);
  const seconds = Math.ceil(measuredMs(scenario.profile) / 1_000 / (takesTurns(given.profile) ? LOADED_SHARE : 1));
  const recorded: Record<Side, Recordings> = { baseline: {}, candidate: {} };
  const slices = await meter.repeat(scenario, ['--enable-pprof'], async (target, side) => {
    const member: Profiled = {
      url: (await target.leader()).clientUrl,
      tls: target.target.connection.tls,
      clock,
      signal,
    };
    await assertProfiler(member);
    return (startMs): Observer => {
      let isLoaded = true;
      const timed = isMemory(metric)
        ? undefined
        : pause(clock, Math.max(0, startMs - clock.nowMs())).then(() => recordTime(member, seconds, () => isLoaded));
      // If the slice fails, nobody waits for it.
      timed?.catch(() => undefined);
      return async () => {
        isLoaded = false;
        recorded[side] = await (timed ?? recordMemory(member));
      };
    };
  });
  if (SIDES.some((side) => slices[side].total.completed === 0)) throw new OperationError('no request was answered');
  const scaleOf = (side: Side): number => (isMemory(metric) ? 1 : 1e-6 / slices[side].total.completed);
  const stacks = mapDefined(recorded.candidate, (_, cost): Stacks => {
    const of = (side: Side): Stacks[Side] =>
      recorded[side][cost]!.stacks.map((stack) => ({ ...stack, cost: stack.cost * scaleOf(side) }));
    return { baseline: of('baseline'), candidate: of('candidate') };
  });
  const lostMs = busyMs(slices.candidate, scenario) - busyMs(slices.baseline, scenario);
  const growth = isMemory(metric) ? memoryGrowth(stacks) : timeGrowth(stacks, lostMs);
  const files = { baseline: recorded.baseline[growth.cost]!.file, candidate: recorded.candidate[growth.cost]!.file };
  return { explanation: { metric, ...growth }, files };
}

function lengthened(scenario: Scenario): Scenario {
  const { profile: short } = scenario;
  const duration = 1_000 * (compacts(short) || hasLaggingWatches(short) ? BRIEFLY_LOADED_S : LOADED_S);
  return { ...scenario, profile: { ...short, phases: [{ name: 'load', kind: 'hold', duration, level: 1 }] } };
}

/** The time that a request keeps the side busy. Requests that overlap share it. */
function busyMs({ total }: Slice, { profile: sent }: Scenario): number {
  return Math.min(total.serviceMs.mean ?? 0, measuredMs(sent) / total.completed);
}

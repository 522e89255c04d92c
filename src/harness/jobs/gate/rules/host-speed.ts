/**
 * Tracks host speed between runs, using the CPU benchmark that runs before and after each one. A VM is faster on some nights than
 * on others.
 */
import type { Run, SuiteTimes } from '../../../results/run/index.ts';
import { median, sum } from '../../../base/stats/index.ts';
import type { Ruling } from '../../../rules/ruling.ts';
import {
  differences,
  haveSameConditions,
  HOST_CONDITIONS,
  type Conditions,
} from '../../../rules/regression/conditions.ts';
import { MIN_EARLIER_RUNS } from './prediction-interval.ts';

const SAME_SUITE: Conditions = { ...HOST_CONDITIONS, 'Node.js': (run) => run.environment.node };
const SAME_GENERATOR: Conditions = { ...SAME_SUITE, etcdmark: (run) => run.environment.etcdmark };
/** Assumed: an adjustment must at least halve the noise, because a smaller gain can be chance. */
const MAX_REMAINING_NOISE = 0.5;
/** Assumed: a value further than this outside the range of earlier runs is a real change, and must not be adjusted away. */
const MAX_OUT_OF_RANGE_FACTOR = 1.1;
/** The smallest speed change to report. On an idle host, the benchmark varies by a third of this. Source: test/golden/gate/nights.json. */
const MIN_REPORTED_FACTOR = 1.2;
/** Assumed: at this factor, other processes take a third of the CPU, or the speed has changed by as much. */
const NOISY_FACTOR = 1.5;

const suiteMs = ({ cpuSuite }: Run): number => cpuSuite?.p50Ms || NaN;
const generatorUs = ({ generator }: Run): number => generator.cpuUsPerOp || NaN;

/**
 * Returns the members' CPU time per request in the earlier runs, adjusted to the host speed of the latest run. Undefined unless
 * that CPU time tracks the load generator's or the CPU benchmark's. The generator is preferred because it runs at the same time
 * as etcd, but it is not comparable across etcdmark versions.
 */
export function speedAdjustedCpuUs(newest: Run, earlier: readonly Run[]): number[] | undefined {
  const isSameGenerator = differences([...earlier, newest], SAME_GENERATOR).length === 0;
  const byGenerator = isSameGenerator ? adjustForSpeed(generatorUs, newest, earlier) : undefined;
  const timed = withComparableBenchmark(newest, earlier);
  return byGenerator ?? (timed.length < MIN_EARLIER_RUNS ? undefined : adjustForSpeed(suiteMs, newest, timed));
}

/** Returns 1.3 if the host was 30% slower for the candidates, and 1 if its speed was normal or is unknown. */
export function hostSlowdown(baselines: readonly Run[], candidates: readonly Run[]): number {
  const thenMs = withComparableBenchmark(candidates[0]!, baselines).map(suiteMs);
  const nowMs = median(candidates.map(suiteMs));
  if (thenMs.length === 0 || candidates.some((run) => !suiteMs(run)) || isInUsualRange(nowMs, thenMs)) return 1;
  const factor = nowMs / median(thenMs);
  return Math.max(factor, 1 / factor) < MIN_REPORTED_FACTOR ? 1 : factor;
}

export type Noise = Ruling<'other-work', { busy: SuiteTimes }> | Ruling<'drift', { beforeMs: number; afterMs: number }>;
export type SpeedNote = Ruling<'other-speed', { slowdown: number }>;

export function speedNotes(baselines: readonly Run[], candidates: readonly Run[]): SpeedNote[] {
  const slowdown = hostSlowdown(baselines, candidates);
  return slowdown === 1 ? [] : [{ id: 'other-speed', slowdown }];
}

/** Returns evidence of CPU noise during a run. Undefined if the host was stable or the benchmark did not run. */
export function cpuNoise({ cpuSuite }: Run): Noise | undefined {
  if (cpuSuite === undefined) return undefined;
  const busy = [cpuSuite.before, cpuSuite.after].find(({ meanMs, p50Ms }) => meanMs > NOISY_FACTOR * p50Ms);
  if (busy) return { id: 'other-work', busy };
  const beforeMs = cpuSuite.before.p50Ms;
  const afterMs = cpuSuite.after.p50Ms;
  if (Math.max(beforeMs / afterMs, afterMs / beforeMs) <= NOISY_FACTOR) return undefined;
  return { id: 'drift', beforeMs, afterMs };
}

function withComparableBenchmark(reference: Run, runs: readonly Run[]): Run[] {
  return runs.filter((run) => suiteMs(run) > 0 && haveSameConditions(run, reference, SAME_SUITE));
}

function isInUsualRange(now: number, then: readonly number[]): boolean {
  return now * MAX_OUT_OF_RANGE_FACTOR >= Math.min(...then) && now <= MAX_OUT_OF_RANGE_FACTOR * Math.max(...then);
}

function adjustForSpeed(timeOf: (run: Run) => number, newest: Run, earlier: readonly Run[]): number[] | undefined {
  const now = timeOf(newest);
  const then = earlier.map(timeOf);
  if (!isInUsualRange(now, then)) return undefined;
  const measured = earlier.map(({ server }) => server.cpuUsPerOp || NaN);
  const corrected = measured.map((us, i) => (us * now) / then[i]!);
  return runToRunNoise(corrected) < MAX_REMAINING_NOISE * runToRunNoise(measured) ? corrected : undefined;
}

/** Sums the changes between consecutive runs, so that a sustained change counts only once. */
function runToRunNoise(values: readonly number[]): number {
  return sum(values.slice(1).map((value, i) => Math.abs(Math.log(value / values[i]!))));
}

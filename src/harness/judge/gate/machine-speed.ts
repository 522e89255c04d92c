/**
 * A virtual machine is faster on some nights than on others. The load generator does the same work every night, so its CPU time shows
 * by how much. Source: test/bench/history-replay.mjs.
 */
import type { Run } from '../../results/run/index.ts';
import { sum } from '../../results/stats/index.ts';
import { differences, MACHINE, type Conditions } from './conditions.ts';

const SAME_GENERATOR: Conditions = {
  ...MACHINE,
  etcdmark: (run) => run.environment.etcdmark,
  'Node.js': (run) => run.environment.node,
};
/** Assumed: a smaller gain can be chance. */
const MOST_NOISE_SHARE = 0.5;
/** Assumed: further outside the earlier nights, something has really changed, and must not be corrected away. */
const MOST_UNUSUAL_FACTOR = 1.1;

/**
 * The members' CPU time per request in the earlier runs, had the machine been as fast as in the newest. Undefined unless these runs show
 * that it follows the generator's.
 */
export function cpuUsAtSpeedOf(newest: Run, earlier: readonly Run[]): number[] | undefined {
  const generatorUs = ({ generator }: Run): number => generator.cpuUsPerOp || NaN;
  const [nowUs, thenUs] = [generatorUs(newest), earlier.map(generatorUs)];
  const isUsual =
    nowUs * MOST_UNUSUAL_FACTOR >= Math.min(...thenUs) && nowUs <= MOST_UNUSUAL_FACTOR * Math.max(...thenUs);
  if (!isUsual || differences([...earlier, newest], SAME_GENERATOR).length > 0) return undefined;
  const measured = earlier.map(({ server }) => server.cpuUsPerOp || NaN);
  const corrected = measured.map((us, i) => (us * nowUs) / thenUs[i]!);
  return noiseOf(corrected) < MOST_NOISE_SHARE * noiseOf(measured) ? corrected : undefined;
}

/** From each night to the next, so that a lasting change counts only once. */
function noiseOf(values: readonly number[]): number {
  return sum(values.slice(1).map((value, i) => Math.abs(Math.log(value / values[i]!))));
}

/** A CPU benchmark for this host. Histories compare its times across releases, so the work per round must never change. */
import { Bench } from 'tinybench';
import { OperationError } from '../../../common/base/errors.ts';
import type { SuiteTimes } from '../../results/run/index.ts';

/** 250 ms in total, which is enough for hundreds of rounds. */
const TIMES_MS = { warmupTime: 100, time: 150 };
/** 16 MiB, which exceeds one core's cache, as etcd's heap does. */
const TABLE_WORDS = 2 ** 22;
/** Steps per round. Most rounds fit in one scheduler time slice, so other processes raise the mean but not the median. */
const STEPS = 2_048;

/** Creates a benchmark round that does random memory reads, a sort and a JSON round trip, and returns a checksum. */
export function suiteRound(): () => number {
  const table = new Uint32Array(TABLE_WORDS);
  // The table forms a single cycle through all words. Source: the linear congruential generator in "Numerical Recipes".
  for (let i = 0; i < TABLE_WORDS; i++) table[i] = (Math.imul(i, 1_664_525) + 1_013_904_223) & (TABLE_WORDS - 1);
  const read = new Uint32Array(STEPS);
  let at = 0;
  return () => {
    for (let i = 0; i < STEPS; i++) read[i] = at = table[at]!;
    const decoded = JSON.parse(JSON.stringify(Array.from(read.sort()))) as number[];
    return decoded[STEPS / 2]!;
  };
}

/** Runs the benchmark synchronously. `now` returns milliseconds. */
export function timeCpuSuite(now = (): number => performance.now()): SuiteTimes {
  const bench = new Bench({ ...TIMES_MS, now, throws: true }).add('round', suiteRound(), { async: false });
  const { result } = bench.runSync()[0]!;
  if (result.state !== 'completed') {
    throw new OperationError(`the CPU benchmark did not complete (${result.state}): run the command again`);
  }
  const { mean, p50, sd } = result.latency;
  return { meanMs: mean, p50Ms: p50, stdDevMs: sd };
}

/** Measures the speed of this machine. Histories compare these times across releases, so the work of a round must never change. */
import { Bench } from 'tinybench';
import { OperationError } from '../../common/base/errors.ts';
import type { SuiteTimes } from '../results/run/index.ts';

/** A quarter of a second in all, which is hundreds of rounds. */
const TIMES_MS = { warmupTime: 100, time: 150 };
/** 16 MiB: more than the cache of one core, as the heap of an etcd is. */
const TABLE_WORDS = 2 ** 22;
/** Few enough that most rounds fit in one time slice, so that other processes raise the mean but not the median. */
const STEPS = 2_048;

/** A round reads scattered memory, sorts, and encodes and decodes. It returns a checksum. */
export function suiteRound(): () => number {
  const table = new Uint32Array(TABLE_WORDS);
  // One cycle through all words. Source: the linear congruential generator of "Numerical Recipes".
  for (let i = 0; i < TABLE_WORDS; i++) table[i] = (i * 1_664_525 + 1_013_904_223) % TABLE_WORDS;
  const read = new Uint32Array(STEPS);
  let at = 0;
  return () => {
    for (let i = 0; i < STEPS; i++) read[i] = at = table[at]!;
    const decoded = JSON.parse(JSON.stringify(Array.from(read.sort()))) as number[];
    return decoded[STEPS / 2]!;
  };
}

/** Blocks this thread. `now` is in milliseconds. */
export function timeCpuSuite(now = (): number => performance.now()): SuiteTimes {
  const bench = new Bench({ ...TIMES_MS, now, throws: true }).add('round', suiteRound(), { async: false });
  const { result } = bench.runSync()[0]!;
  if (result.state !== 'completed') {
    throw new OperationError(`the CPU benchmark did not complete (${result.state}): run the command again`);
  }
  const { mean, p50, sd } = result.latency;
  return { meanMs: mean, p50Ms: p50, stdDevMs: sd };
}

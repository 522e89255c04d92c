/** A healthy run and its parts, in round figures that a test can put on either side of a limit. */
import { latencyFromDurations } from '../../../src/harness/results/histogram.ts';
import { latencyFromBuckets } from '../../../src/harness/results/run/buckets.ts';
import type { Latency, RunSample, Run } from '../../../src/harness/results/run/index.ts';
import { RUN } from '../jobs/gate/rules/runs.ts';

/** `count` timings of 1 ms, of which `slow` take `slowMs`. */
export const timed = (count: number, slow: number, slowMs: number): Latency =>
  latencyFromDurations(Array.from({ length: count }, (_, i) => (i < slow ? slowMs : 1)));

/** etcd's histogram, from the number of syncs in each bucket by its upper bound: 1, 2, 4 … 8,192 ms, or another. It has no sum. */
export function bucketed(counts: Readonly<Record<number, number>>): Latency {
  let count = 0;
  const all = new Set([...Array.from({ length: 14 }, (_, i) => 2 ** i), Infinity, ...Object.keys(counts).map(Number)]);
  const bounds = [...all]
    .sort((a, b) => a - b)
    .map((ms) => ({
      leS: ms / 1000,
      count: (count += counts[ms] ?? 0),
    }));
  return latencyFromBuckets({ bounds, count, sumS: 0 });
}

const ONE = latencyFromDurations([1]);

/** Every percentile is exactly this. */
export const exactly = (ms: number): Latency => ({ ...ONE, p50: ms, p90: ms, p99: ms, p999: ms, max: ms, mean: ms });

/** One sample for each second from 1 on, of the percent in which the member ran, and in which it waited for a CPU. */
export const cpuSamples = (member: string, ...seconds: (readonly [number, number])[]): RunSample[] =>
  seconds.map(([cpuPercent, cpuDeniedPercent], i) => ({ t: i + 1, member, metrics: { cpuPercent, cpuDeniedPercent } }));

type Parts = 'target' | 'server' | 'total' | 'generator' | 'profile' | 'environment';
export type Changes = Partial<Omit<Run, Parts>> & { readonly [Part in Parts]?: Partial<Run[Part]> };

/** One member answers 1,000 requests in a second, without a probe. */
export function loaded(changes: Changes = {}): Run {
  const total = { scheduled: 1000, completed: 1000, ratePerS: 1000, responseMs: exactly(20), serviceMs: exactly(20) };
  const server = { walFsyncMs: bucketed({ 1: 1000 }), backendCommitMs: bucketed({ 4: 1000 }) };
  const generator = { scheduleLagMs: exactly(0), eventLoopDelayP99Ms: 0, cpuUsPerOp: 0 };
  return {
    ...RUN,
    durationS: 1,
    events: [],
    ...changes,
    environment: { ...RUN.environment, ...changes.environment },
    target: { ...RUN.target, members: 1, ...changes.target },
    profile: { ...RUN.profile, ...changes.profile },
    total: { ...RUN.total, ...total, ...changes.total },
    server: { ...RUN.server, ...server, ...changes.server },
    generator: { ...RUN.generator, ...generator, ...changes.generator },
  };
}

/** The machine is short of CPU: m1 waits for 300 ms of its only second, and runs for 100. */
export const crowded = (changes: Changes = {}): Run => loaded({ samples: cpuSamples('m1', [10, 30]), ...changes });

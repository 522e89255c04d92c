/** Finds slow gRPC calls in a member's metrics. */
import { addBuckets, countOver, type Buckets } from '../../results/run/buckets.ts';
import type { ObservedMember } from './context.ts';

/**
 * The limits, highest first. 150 ms is the p99 threshold of etcd's etcdGRPCRequestsSlow alert. Assumed: 0.1% of calls
 * may take longer than the default election timeout.
 */
const LIMITS = [
  { ms: 1_000, share: 0.001 },
  { ms: 150, share: 0.01 },
];

/** Assumed: a startup causes fewer slow calls. For a rarely called method, it is enough that most calls are slow. */
const MIN_SLOW_CALLS = 10;

/** These methods wait for another client or scan the whole database. */
const SLOW_BY_DESIGN = ['Lock', 'Campaign', 'Defragment', 'Compact', 'Hash', 'HashKV'];

/** `slow` of `count` calls took over `overMs`. */
export interface SlowCalls {
  readonly member: string;
  readonly method: string;
  readonly slow: number;
  readonly count: number;
  readonly overMs: number;
}

/** Lists the slow methods, most slow calls first. */
export function slowCalls({ info, answered }: ObservedMember): SlowCalls[] {
  // Without `--metrics extensive`, etcd times only its reads.
  const samples = answered.map(({ callTimes, rangeTimes }): Readonly<Record<string, Buckets | undefined>> => ({
    Range: rangeTimes,
    ...callTimes,
  }));
  const methods = [...new Set(samples.flatMap((sample) => Object.keys(sample)))];
  const found = methods.flatMap((method) => {
    if (SLOW_BY_DESIGN.includes(method)) return [];
    const times = addBuckets(samples.map((sample) => sample[method]));
    return LIMITS.flatMap(({ ms, share }) => {
      const slow = countOver(times, ms);
      if (slow <= share * times.count || (slow < MIN_SLOW_CALLS && slow <= Math.max(1, times.count / 2))) return [];
      const overMs = 1_000 * times.bounds.find(({ leS }) => leS * 1_000 >= ms)!.leS;
      return [{ member: info.name, method, slow, count: times.count, overMs }];
    }).slice(0, 1);
  });
  return found.sort((a, b) => b.slow - a.slow);
}

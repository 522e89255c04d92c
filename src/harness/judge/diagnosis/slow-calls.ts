/** Requests that the metrics of a member show as slow. */
import { addBuckets, countOver, type Buckets } from '../../results/run/buckets.ts';
import type { Observed } from './case.ts';

/**
 * The slowest first. 150 ms for the p99 is the limit of etcd's own alert etcdGRPCRequestsSlow. Assumed: a thousandth may take
 * longer than the default election timeout.
 */
const LIMITS = [
  { ms: 1_000, share: 0.001 },
  { ms: 150, share: 0.01 },
];

/** Assumed: a start makes fewer calls slow. Of a method that is seldom called, it is enough that most are. */
const MIN_SLOW_CALLS = 10;

/** These wait for another client, or go through the whole database. */
const SLOW_BY_DESIGN = ['Lock', 'Campaign', 'Defragment', 'Compact', 'Hash', 'HashKV'];

/** `slow` of `count` calls took over `overMs`. */
export interface SlowCalls {
  readonly member: string;
  readonly method: string;
  readonly slow: number;
  readonly count: number;
  readonly overMs: number;
}

/** The method with most slow calls first. */
export function slowCalls({ info, answered }: Observed): SlowCalls[] {
  // Without `--metrics extensive`, etcd times only its reads.
  const samples = answered.map(({ callTimes, rangeTimes }): Readonly<Record<string, Buckets | undefined>> => ({
    Range: rangeTimes,
    ...callTimes,
  }));
  const methods = [...new Set(samples.flatMap((one) => Object.keys(one)))];
  const found = methods.flatMap((method) => {
    if (SLOW_BY_DESIGN.includes(method)) return [];
    const times = addBuckets(samples.map((one) => one[method]));
    return LIMITS.flatMap(({ ms, share }) => {
      const slow = countOver(times, ms);
      if (slow <= share * times.count || (slow < MIN_SLOW_CALLS && slow <= Math.max(1, times.count / 2))) return [];
      const overMs = 1_000 * times.bounds.find(({ leS }) => leS * 1_000 >= ms)!.leS;
      return [{ member: info.name, method, slow, count: times.count, overMs }];
    }).slice(0, 1);
  });
  return found.sort((a, b) => b.slow - a.slow);
}

import { describe, expect, it } from 'vitest';
import { writeWaits } from '../../../../../src/harness/jobs/disk/rules/fleet-write-latency.ts';
import { seededRandom } from '../../../../../src/common/base/random.ts';
import { latencyFromDurations } from '../../../../../src/harness/results/histogram.ts';

const constant = (host: string, ms: number) => ({ host, syncMs: latencyFromDurations(Array<number>(100).fill(ms)) });
const near = (ms: number, digits = 1) => expect.closeTo(ms, digits) as number;
const noRtt = (): number => 0;
const p99 = (waits: ReturnType<typeof writeWaits>) => Object.fromEntries(waits.map((one) => [one.leader, one.p99Ms]));

describe('the estimated write latency', () => {
  it('is the maximum of the fsync latencies of the leader and the faster follower', () => {
    const waits = writeWaits([constant('a', 1), constant('b', 5), constant('c', 100)], 3, noRtt);
    expect(waits[0]!.leader).toBe('c');
    expect(p99(waits)).toEqual({ a: near(5), b: near(5), c: near(100, 0) });
  });

  it('includes the round trip to the followers, but not that of the leader to itself', () => {
    const members = [constant('a', 1), constant('b', 1), constant('c', 1)];
    const far = (leader: string, follower: string): number => (leader === 'c' || follower === 'c' ? 50 : 2);
    expect(p99(writeWaits(members, 3, far))).toEqual({
      a: near(3),
      b: near(3),
      c: near(51, 0),
    });
  });

  it('is omitted unless the measured members form a quorum of the whole cluster', () => {
    expect(writeWaits([constant('a', 1)], 3, noRtt)).toEqual([]);
    expect(p99(writeWaits([constant('a', 1), constant('b', 9)], 3, noRtt))['a']).toBeCloseTo(9, 1);
    expect(p99(writeWaits([constant('a', 7)], 1, noRtt))['a']).toBeCloseTo(7, 1);
  });

  it('matches a Monte Carlo simulation', () => {
    const random = seededRandom(7);
    const draw = (median: number): number[] =>
      Array.from({ length: 20_000 }, () => median * Math.exp(2 * (random.float() + random.float() - 1)));
    const syncs = [draw(1), draw(3), draw(2), draw(8), draw(1.5)];
    const members = syncs.map((values, i) => ({ host: `m${i}`, syncMs: latencyFromDurations(values) }));
    const waits = p99(writeWaits(members, 5, noRtt));
    for (const [leader, own] of syncs.entries()) {
      const simulated = own
        .map((ms, i) => {
          const followers = syncs.filter((_, other) => other !== leader).map((values) => values[i]!);
          return Math.max(ms, followers.sort((a, b) => a - b)[1]!);
        })
        .sort((a, b) => a - b);
      const exact = simulated[Math.floor(0.99 * simulated.length)]!;
      expect(Math.abs(waits[`m${leader}`]! / exact - 1)).toBeLessThan(0.05);
    }
  });
});

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import {
  type Operation,
  type OperationPlan,
  planOperations,
  selectShard,
} from '../../../src/harness/workload/index.ts';
import { arrivalStream, buildLevels, steadyLevels } from '../../../src/harness/workload/plan.ts';
import type { Arrivals, Phase } from '../../../src/harness/workload/schema.ts';
import { constant, PODS, profileOf } from './profiles.ts';

const profile = profileOf({
  objects: { pod: PODS, event: { resource: 'events', size: '900B' } },
  sources: [
    { name: 'apply', model: 'apply', object: 'pod', arrivals: { kind: 'poisson', rate: '50/s' } },
    { name: 'beat', model: 'update', object: 'pod', arrivals: constant('20/s') },
    { name: 'new', model: 'create', object: 'event', repeats: 0.5, arrivals: { kind: 'poisson', rate: '30/s' } },
    { name: 'probe', model: 'health', arrivals: constant('1/s') },
  ],
});

function all(plan: OperationPlan): Operation[] {
  const operations: Operation[] = [];
  for (let next = plan.next(); next !== undefined; next = plan.next()) operations.push(next);
  return operations;
}

describe('the request schedule (planOperations)', () => {
  it('is the same for the same seed and differs for another', () => {
    const first = all(planOperations(profile, 7));
    expect(all(planOperations(profile, 7))).toEqual(first);
    expect(all(planOperations(profile, 8))).not.toEqual(first);
  });

  it.each([
    ['1s', [5_250, 5_750]],
    ['1000s', [105_000, 305_000, 505_000, 705_000, 905_000]],
  ])('spreads rare but mandatory (atLeastOnce) lists over a run of %s, after the warm-up', (duration, timesMs) => {
    const check = { model: 'list', object: 'pod', atLeastOnce: true, arrivals: constant('9/h') };
    const checks = profileOf({
      warmup: '5s',
      phases: [{ name: 'hold', kind: 'hold', duration }],
      objects: { pod: PODS },
      sources: ['a', 'b'].map((name) => ({ name, ...check })),
    });
    expect(all(planOperations(checks, 7)).map(({ atMs }) => Math.round(atMs))).toEqual(timesMs);
  });

  it('returns operations in order of time', () => {
    const operations = all(planOperations(profile, 7));
    expect(operations.map(({ atMs }) => atMs)).toEqual(operations.map(({ atMs }) => atMs).toSorted((a, b) => a - b));
  });

  it('keeps the schedule of one request source unchanged if another is removed', () => {
    const without = { ...profile, sources: profile.sources.slice(1) };
    const beats = (operations: Operation[], source: number) =>
      operations.filter((operation) => operation.source === source).map(({ atMs, object }) => [atMs, object]);
    expect(beats(all(planOperations(without, 7)), 1)).toEqual(beats(all(planOperations(profile, 7)), 2));
  });

  it('updates objects round-robin, and rewrites a newly created object only after a minimum delay', () => {
    const operations = all(planOperations(profile, 7));
    expect(operations.filter(({ source }) => source === 1).map(({ object }) => object)).toEqual(
      Array.from({ length: 200 }, (_, i) => i % 100),
    );
    const madeAtMs: number[] = [];
    for (const { object, atMs } of operations.filter(({ source }) => source === 2)) {
      if (object === madeAtMs.length) madeAtMs.push(atMs);
      else expect(madeAtMs[object]).toBeLessThanOrEqual(atMs - 2_000);
    }
    const repeated = operations.filter(({ source }) => source === 2).length - madeAtMs.length;
    expect(repeated).toBeGreaterThan(80);
    expect(repeated).toBeLessThan(160);
  });
});

describe('splitting a workload among load generators (selectShard)', () => {
  it('assigns each operation to exactly one shard, and all writes of an object to the same shard', () => {
    const whole = all(planOperations(profile, 7));
    const shards = [0, 1, 2].map((shard) => all(selectShard(planOperations(profile, 7), profile, shard, 3)));
    const order = (a: Operation, b: Operation) => a.source - b.source || a.sequence - b.sequence;
    expect(shards.flat().toSorted(order)).toEqual(whole.toSorted(order));
    const writers = new Map<number, number>();
    shards.forEach((operations, shard) => {
      for (const { source, object } of operations) {
        if (source > 1) continue;
        expect(writers.get(object) ?? shard).toBe(shard);
        writers.set(object, shard);
      }
    });
  });

  function shardsOf(source: object, count: number) {
    const one = profileOf({ objects: { pod: { ...PODS, count, preload: 0 } }, sources: [{ name: 's', ...source }] });
    return [0, 1, 2].map((shard) => selectShard(planOperations(one, 1), one, shard, 3));
  }

  it.each([
    [{ model: 'update', object: 'pod' }, [30, 0, 0]],
    [{ model: 'compact' }, [30, 0, 0]],
    [{ model: 'get', object: 'pod' }, [10, 10, 10]],
    [{ model: 'count', object: 'pod' }, [10, 10, 10]],
  ])('splits the operations of %o on a single key across three shards, with the counts %o', (source, operations) => {
    const shards = shardsOf({ ...source, arrivals: { kind: 'constant', rate: '3/s' } }, 1);
    expect(shards.map((plan) => all(plan).length)).toEqual(operations);
  });

  it.each([
    { count: 2, clients: 5, divided: [3, 2] },
    { count: 100, clients: 2, divided: [1, 1] },
  ])(
    'preserves the total request rate when splitting $clients clients that update $count objects',
    ({ count, clients, divided }) => {
      const source = { model: 'update', object: 'pod', arrivals: { kind: 'closed', clients, rate: '10/s' } };
      const loops = shardsOf(source, count).flatMap(({ closed }) => closed);
      expect(loops.map((loop) => loop.clients)).toEqual(divided);
      expect(loops.map((loop) => loop.next(0).object)).toEqual([0, 1]);
      expect([...loops, ...loops].map(({ limit }) => limit!())).toEqual([50, 150, 250, 350]);
    },
  );

  it('splits the clients and the rate limit of a closed loop', () => {
    const closed = profileOf({
      objects: { pod: PODS },
      sources: [{ name: 'c', model: 'get', object: 'pod', arrivals: { kind: 'closed', clients: 5, rate: '10/s' } }],
    });
    const loops = [0, 1].map((shard) => selectShard(planOperations(closed, 1), closed, shard, 2).closed[0]!);
    expect(loops.map(({ clients }) => clients)).toEqual([3, 2]);
    expect([loops[0]!.limit!(), loops[1]!.limit!(), loops[0]!.limit!()]).toEqual([50, 150, 250]);
  });
});

function timesOf(arrivals: Arrivals, levels = steadyLevels(10_000), seed = 1): number[] {
  const stream = arrivalStream(arrivals, levels, seededRandom(seed))!;
  const all: number[] = [];
  for (let at = stream(); at !== undefined; at = stream()) all.push(at);
  return all;
}

const duration = fc.integer({ min: 1, max: 20_000 });
// The load of a subnormal level has too few digits to be mapped back to a time.
const level = fc.oneof({ arbitrary: fc.double({ min: 1e-100, max: 10, noNaN: true }), weight: 4 }, fc.constant(0));
const phase: fc.Arbitrary<Phase> = fc.oneof(
  fc.record({ kind: fc.constant('hold' as const), name: fc.constant('h'), duration, level }),
  fc.record({ kind: fc.constant('ramp' as const), name: fc.constant('r'), duration, from: level, to: level }),
  fc.record({ kind: fc.constant('pause' as const), name: fc.constant('p'), duration }),
);

/** The area under the levels until `ms`. */
function loadAt([first, ...rest]: readonly Phase[], ms: number): number {
  if (first === undefined || ms <= 0) return 0;
  const level = 'level' in first ? first.level : 0;
  const [from, to] = first.kind === 'ramp' ? [first.from, first.to] : [level, level];
  const into = Math.min(ms, first.duration);
  const reached = from + ((to - from) * into) / first.duration;
  return ((from + reached) / 2) * into + loadAt(rest, ms - into);
}

describe('load curves built from workload phases', () => {
  it('map a cumulative load back to the time at which it is reached', async () => {
    await fc.assert(
      fc.property(
        fc.array(phase, { minLength: 1, maxLength: 5 }),
        fc.array(fc.double({ min: 0, max: 1, noNaN: true })),
        (phases, parts) => {
          const levels = buildLevels(0, phases);
          for (const part of parts.toSorted((a, b) => a - b)) {
            const load = part * loadAt(phases, Infinity);
            const at = levels.timeOf(load);
            if (at === undefined) continue;
            expect(loadAt(phases, at)).toBeCloseTo(load, 3);
            expect(at).toBeLessThanOrEqual(levels.durationMs);
          }
        },
      ),
    );
  });

  it('never map a cumulative load to a time after the last phase, even with subnormal floats', () => {
    const phases: Phase[] = [{ kind: 'ramp', name: 'r', duration: 2, from: 5e-324, to: 1e-323 }];
    expect(buildLevels(0, phases).timeOf(0.6250000000000001 * loadAt(phases, 2))).toBeLessThanOrEqual(2);
  });

  it('map a cumulative load so small that it underflows to the start of a ramp from 0', () => {
    expect(buildLevels(0, [{ kind: 'ramp', name: 'r', duration: 1_000, from: 0, to: 1 }]).timeOf(5e-324)).toBe(0);
  });

  it('map zero load to the start of a ramp from 0', () => {
    expect(buildLevels(0, [{ kind: 'ramp', name: 'r', duration: 1_000, from: 0, to: 1 }]).timeOf(0)).toBe(0);
  });

  it('use the initial level of the first phase for the warm-up', () => {
    const levels = buildLevels(2_000, [{ kind: 'ramp', name: 'r', duration: 4_000, from: 0.5, to: 1 }]);
    expect([levels.levelAt(0), levels.levelAt(2_000), levels.levelAt(4_000), levels.levelAt(6_000)]).toEqual([
      0.5, 0.5, 0.75, 1,
    ]);
  });
});

describe('request arrival times', () => {
  it('constant: evenly spaced, starting after half a gap', () => {
    expect(timesOf({ kind: 'constant', rate: 0.5 })).toEqual([1_000, 3_000, 5_000, 7_000, 9_000]);
  });

  it('constant on a ramp: shrinking gaps, with the total given by the ramp', () => {
    const levels = buildLevels(0, [{ kind: 'ramp', name: 'r', duration: 10_000, from: 0, to: 1 }]);
    const all = timesOf({ kind: 'constant', rate: 100 }, levels);
    expect(all).toHaveLength(500);
    const gaps = all.slice(1).map((at, i) => at - all[i]!);
    expect(gaps.every((gap, i) => i === 0 || gap <= gaps[i - 1]! + 1e-6)).toBe(true);
  });

  it('poisson: exponential gaps at the requested rate, and nothing in a pause', () => {
    const levels = buildLevels(0, [
      { kind: 'hold', name: 'h', duration: 50_000, level: 1 },
      { kind: 'pause', name: 'p', duration: 10_000 },
      { kind: 'burst', name: 'b', duration: 10_000, level: 4 },
    ]);
    const all = timesOf({ kind: 'poisson', rate: 100 }, levels);
    const within = (from: number, to: number) => all.filter((at) => at >= from && at < to).length;
    // Five standard deviations of a Poisson count.
    expect(Math.abs(within(0, 50_000) - 5_000)).toBeLessThan(5 * Math.sqrt(5_000));
    expect(within(50_000.001, 59_999.999)).toBe(0);
    expect(Math.abs(within(60_000, 70_000) - 4_000)).toBeLessThan(5 * Math.sqrt(4_000));
    const gaps = all.filter((at) => at < 50_000).map((at, i, hold) => at - (hold[i - 1] ?? 0));
    const longerThanMean = gaps.filter((gap) => gap > 10).length / gaps.length;
    expect(longerThanMean).toBeCloseTo(Math.exp(-1), 1);
  });

  it('bursts: simultaneous groups, with the rate counting operations, not groups', () => {
    const all = timesOf({ kind: 'bursts', rate: 100, burst: 5 }, steadyLevels(60_000));
    expect(all.length % 5).toBe(0);
    for (let i = 0; i < all.length; i += 5) expect(new Set(all.slice(i, i + 5)).size).toBe(1);
    expect(Math.abs(all.length - 6_000)).toBeLessThan(5 * 5 * Math.sqrt(1_200));
  });

  it('recorded: in order, repeated if requested, and never after the end', () => {
    expect(timesOf({ kind: 'recorded', offsets: [300, 100] })).toEqual([100, 300]);
    expect(timesOf({ kind: 'recorded', offsets: [0, 100], every: 4_000 })).toEqual([
      0, 100, 4_000, 4_100, 8_000, 8_100,
    ]);
  });

  it('are ascending, and never later than the end of the last load phase', async () => {
    const open: fc.Arbitrary<Arrivals> = fc.oneof(
      fc.record({
        kind: fc.constantFrom('constant' as const, 'poisson' as const),
        rate: fc.double({ min: 0.1, max: 50, noNaN: true }),
      }),
      fc.record({
        kind: fc.constant('bursts' as const),
        rate: fc.double({ min: 0.1, max: 50, noNaN: true }),
        burst: fc.integer({ min: 1, max: 9 }),
      }),
    );
    await fc.assert(
      fc.property(open, fc.array(phase, { minLength: 1, maxLength: 4 }), fc.integer(), (arrivals, phases, seed) => {
        const levels = buildLevels(0, phases);
        const all = timesOf(arrivals, levels, seed);
        expect(all.every((at, i) => at >= (all[i - 1] ?? 0) && at <= levels.durationMs)).toBe(true);
      }),
      { numRuns: 50 },
    );
  });
});

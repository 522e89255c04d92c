/** What is learned from a cluster: its load, and nothing of what its objects are called or contain. */
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../../src/common/base/random.ts';
import type { Observed } from '../../../../../src/harness/measure/capacity/sources/observed.ts';
import { observeProfile } from '../../../../../src/harness/measure/capacity/sources/from-profile.ts';
import { unknownOperationWarnings } from '../../../../../src/harness/jobs/plan/measure/apiserver.ts';
import { type LearnerInput, Learner } from '../../../../../src/harness/jobs/plan/learn/learner.ts';
import {
  learnProfile,
  type LearnOptions,
  computeReadRates,
} from '../../../../../src/harness/jobs/plan/learn/watch-cluster.ts';
import { buildKeyspace, parseProfile, type Profile } from '../../../../../src/harness/workload/index.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';

const SECRET = 'hunter2';

const observed = (kinds: Record<string, number>): Observed => ({
  source: 'a test',
  sizeSpread: 1,
  rateSpread: 1,
  kinds: Object.entries(kinds).map(([name, count]) => ({
    name,
    count,
    valueBytes: 1000,
    updatesPerS: 0,
    createsPerS: 0,
  })),
});

function learner(): Learner {
  return new Learner(seededRandom(1));
}

describe('a workload profile learned from a cluster’s traffic', () => {
  it('reproduces the object size percentiles of the cluster, even with only 200 objects', () => {
    const random = seededRandom(2);
    const lengths = Array.from({ length: 4000 }, () => {
      const normal = Math.sqrt(-2 * Math.log(1 - random.float())) * Math.cos(2 * Math.PI * random.float());
      return Math.round(4000 * Math.exp(0.9 * normal));
    });
    const learned = learner();
    lengths.forEach((length, i) => learned.add('configmaps', 'update', length, false, i * 15));
    const profile = parseProfile(
      learned.profile({ name: 'a', durationS: 60, observed: observed({ configmaps: 200 }), reads: [], rangesPerS: 0 }),
      'a',
    );
    const [space] = buildKeyspace(profile, '/x', 1).objects;
    const drawn = Array.from({ length: 200 }, (_, object) => space!.values.sizeOf(object, 0)).sort((a, b) => a - b);
    lengths.sort((a, b) => a - b);
    for (const q of [0.1, 0.25, 0.5, 0.75, 0.9]) {
      const ratio = drawn[Math.floor(q * 200)]! / lengths[Math.floor(q * 4000)]!;
      expect(ratio).toBeGreaterThan(0.9);
      expect(ratio).toBeLessThan(1.1);
    }
  });

  it('can be built from eight hours of steady writes', () => {
    const learned = learner();
    const durationS = 8 * 3_600;
    for (let atMs = 0; atMs < durationS * 1_000; atMs += 100) learned.add('leases', 'update', 500, false, atMs);
    const data = learned.profile({
      name: 'a',
      durationS,
      observed: observed({ leases: 100 }),
      reads: [],
      rangesPerS: 0,
    });
    expect(parseProfile(data, 'a').sources[0]!.arrivals).toEqual({ kind: 'constant', rate: 10 });
  });

  it('anonymizes resource types that are not built into Kubernetes, but keeps them separate', () => {
    const kinds = observed({
      pods: 1,
      ...Object.fromEntries(Array.from({ length: 30 }, (_, i) => [`payroll${i}`, 3])),
    });
    const learned = learner();
    learned.add('invoices.payroll.example', 'update', 100, false, 0);
    const profile = learned.profile({ name: 'a', durationS: 1, observed: kinds, reads: [], rangesPerS: 0 });
    expect(JSON.stringify(profile)).not.toMatch(/payroll|invoices/);
    expect(buildKeyspace(parseProfile(profile, 'a'), '/x', 1).objects).toHaveLength(32);
  });

  it('has a rate per resource type, and distinguishes constant, Poisson and bursty arrivals', () => {
    const random = seededRandom(3);
    const learned = learner();
    for (let i = 0; i < 600; i++) {
      learned.add('leases', 'update', 500, false, i * 100);
      learned.add('pods', 'update', 9000, false, random.float() * 60_000);
      learned.add('jobs', i % 2 === 0 ? 'create' : 'delete', 2000, false, Math.floor(i / 50) * 5000);
    }
    const { sources, phases, watches, thresholds } = parseProfile(
      learned.profile({
        name: 'a',
        durationS: 60,
        observed: observed({ leases: 10, pods: 50, jobs: 5, secrets: 7 }),
        reads: [{ name: 'pods', getsPerS: 2, listsPerS: 0, countsPerS: 0 }],
        rangesPerS: 10,
      }),
      'a',
    );
    expect(thresholds[0]).toMatchObject({ metric: 'total.responseMs.p99', value: 150 });
    const shown = sources.map(({ name, arrivals }) => [name, arrivals.kind, 'rate' in arrivals ? arrivals.rate : 0]);
    expect(shown.slice(0, 5)).toEqual([
      ['update-leases', 'constant', 10],
      ['update-pods', 'poisson', 10],
      ['get-pods', 'constant', 2],
      ['replace-jobs', 'bursts', 5],
      ['other-reads', 'constant', 5],
    ]);
    expect(phases).toHaveLength(6);
    expect(watches.map(({ name, count }) => [name, count])).toEqual([
      ['leases-cache', 1],
      ['pods-cache', 1],
      ['jobs-cache', 1],
    ]);
  });
});

describe('the workload inferred from a cluster’s traffic', () => {
  function profileOf(learned: Learner, more: Partial<LearnerInput>): Profile {
    const data = learned.profile({
      name: 'a',
      durationS: 90,
      observed: observed({}),
      reads: [],
      rangesPerS: 0,
      ...more,
    });
    return parseProfile(data, 'a');
  }
  const sourceOf = ({ sources }: Profile, name: string): unknown => sources.find((source) => source.name === name);

  /** 30 events per second at random times, of which 180 expire together every 6 s. */
  function events(): Learner {
    const [learned, random] = [learner(), seededRandom(4)];
    for (let i = 0; i < 2700; i++) {
      learned.add('events', 'create', 1000, true, 90_000 * random.float());
      learned.add('events', 'delete', 0, false, 6000 * Math.floor(i / 180));
    }
    return learned;
  }

  it('does not mistake the expiry of Kubernetes Events for a write burst', () => {
    expect(sourceOf(profileOf(events(), {}), 'create-events')).toMatchObject({
      arrivals: { kind: 'poisson', rate: 30 },
    });
  });

  it.each([
    [126, 120],
    [94, 90],
    [1260, 1200],
    [10_860, 10_800],
  ])('converts an observed lease TTL of %i s to a Kubernetes Event TTL of %i s', (grantedS, ttlS) => {
    const { kinds, inputs } = observeProfile(profileOf(events(), { grantedTtlsS: new Map([['events', grantedS]]) }));
    expect(kinds[0]!.count / kinds[0]!.createsPerS!).toBeCloseTo(ttlS);
    expect(inputs).toMatchObject([{ origin: 'measured' }]);
  });

  it('has the measured compaction interval, and marks settings that were not measured as assumed', () => {
    const measured = profileOf(events(), { observed: { ...observed({}), compactEveryS: 70 } });
    expect(observeProfile(measured).compactEveryS).toBe(70);
    const unknown = observeProfile(profileOf(events(), {}));
    expect(unknown).toMatchObject({ compactEveryS: undefined, inputs: [{ origin: 'assumed' }] });
  });

  it.each([
    [135, 115, []],
    [1350, 400, [expect.stringContaining('creates more pods than it deletes')]],
    [135, 0, [expect.stringContaining('never deletes the pods')]],
  ])('warns of growth only if the %i creates far exceed the %i deletes', (creations, deletions, warnings) => {
    const learned = learner();
    for (let i = 0; i < creations; i++) learned.add('pods', 'create', 1000, false, (90_000 * i) / creations);
    for (let i = 0; i < deletions; i++) learned.add('pods', 'delete', 0, false, (90_000 * i) / deletions);
    const seen = observeProfile(profileOf(learned, { observed: observed({ pods: 200 }) }));
    expect(seen.warnings).toEqual(warnings);
    expect(seen.kinds[0]!.createsPerS).toBeCloseTo(creations / 90);
  });

  it.each([
    // One list in ten pages, and five lists of an empty namespace.
    [15, 5000, { page: 500, lists: 1, small: 5 }],
    [2, 10_000, { page: 0, lists: 2, small: 0 }],
    [20, undefined, { page: 500, lists: 2, small: 0 }],
  ])(
    'infers the list rate and page size for 5,000 events from %i requests that returned %s objects',
    (requests, objects, { page, lists, small }) => {
      const read = {
        name: 'events',
        getsPerS: 0,
        countsPerS: 0,
        listsPerS: requests / 90,
        listedObjectsPerS: objects && objects / 90,
      };
      const profile = profileOf(learner(), { observed: observed({ events: 5000 }), reads: [read] });
      const times = (count: number): object => ({ arrivals: { rate: expect.closeTo(count / 90, 4) as number } });
      expect(sourceOf(profile, 'list-events')).toMatchObject({ page, ...times(lists) });
      expect(sourceOf(profile, 'small-list-events')).toEqual(
        small === 0
          ? undefined
          : expect.objectContaining({ arrivals: { kind: 'constant', rate: expect.closeTo(small / 90, 4) as number } }),
      );
    },
  );

  it('keeps the real object count and size for planning, even if a run uses fewer and smaller objects', () => {
    const learned = learner();
    for (let i = 0; i < 900; i++) learned.add('configmaps', 'update', 200, false, 100 * i);
    const profile = profileOf(learned, { observed: observed({ configmaps: 150_000 }) });
    expect(profile.objects['configmaps']!.preload).toBe(20_000);
    expect(observeProfile(profile).kinds).toMatchObject([{ count: 150_000, valueBytes: 1000, writeBytes: 200 }]);
  });
});

describe('learnProfile', () => {
  it('stores no keys, names or values, and reports the bandwidth of a short sample watch before the main watch', async () => {
    const clock = new ManualClock();
    const told: string[] = [];
    const value = Buffer.from(`password: ${SECRET}`);
    const kvs = [SECRET, `${SECRET}-b`].map((name) => ({
      key: `/registry/secrets/${SECRET}-namespace/${name}`,
      value,
      version: 5,
      createRevision: 1,
      lease: 0n,
    }));
    const lonely = { key: `/registry/${SECRET}`, value, version: 1, createRevision: 3, lease: 0n };
    const all = [...kvs, lonely].sort((a, b) => (a.key < b.key ? -1 : 1));
    const control = {
      range: ({ key = '', rangeEnd = '', limit = 0, countOnly = false }) => {
        const found = all.filter((one) => one.key >= key && one.key < rangeEnd);
        return Promise.resolve({
          header: { revision: 100 + clock.nowMs() },
          kvs: countOnly ? [] : found.slice(0, limit),
          count: found.length,
        });
      },
      watch: () => {
        told.push('watch');
        return Promise.resolve({
          send: () => {},
          cancel: () => {},
          async *[Symbol.asyncIterator]() {
            await Promise.resolve();
            yield { events: [...kvs, lonely].map((kv) => ({ type: 0, kv })), canceled: false, cancelReason: '' };
            clock.advance(20_000);
          },
        });
      },
    } as unknown as LearnOptions['control'];
    const learning = learnProfile({
      control,
      clock,
      signal: new AbortController().signal,
      random: seededRandom(1),
      name: 'learned',
      durationS: 20,
      rangesServed: () => Promise.resolve(0),
      onCost: (bytesPerS) => told.push(bytesPerS > 0 ? 'cost' : 'no cost'),
      onWarning: (text) => told.push(text),
      onSecond: () => {},
    });
    for (let i = 0; i < 200; i++) await Promise.resolve();
    clock.advance(10_000);
    const text = JSON.stringify(await learning);
    expect(told).toEqual(['watch', 'cost', 'watch']);
    expect(text).toContain('update-secrets');
    expect(text).not.toContain(SECRET);
    expect(text).not.toContain(value.toString('base64').slice(0, 12));
  });
});

it('computes separate rates for the streamed and keys-only lists of recent Kubernetes versions', () => {
  const counted = (lists: number) =>
    new Map([
      [
        'pods',
        new Map([
          ['listStream', lists],
          ['listOnlyKeys', 2 * lists],
        ]),
      ],
    ]);
  expect(computeReadRates(counted(10), counted(70), 60)).toMatchObject([
    { name: 'pods', listsPerS: 1, keyListsPerS: 2 },
  ]);
});

const podRequests = (counts: Record<string, number>) => new Map([['pods', new Map(Object.entries(counts))]]);

it('learns the reads of Kubernetes 1.38', () => {
  const counts = podRequests({ get: 10, updateGet: 20, deleteGet: 30, getCurrentResourceVersion: 2000 });
  const observed = { source: '', sizeSpread: 1, rateSpread: 1, kinds: [{ name: 'pods', count: 10 }] };
  const reads = computeReadRates(podRequests({}), counts, 10);
  const input = { name: 'mine', durationS: 10, observed, reads, rangesPerS: 206 };
  const { sources } = new Learner(seededRandom(1)).profile(input);
  expect(sources.slice(0, -2)).toMatchObject([
    { model: 'get', arrivals: { rate: '6/s' } },
    { model: 'cached-list', arrivals: { rate: '200/s' } },
  ]);
  expect(unknownOperationWarnings(counts)).toEqual([]);
});

it('warns if a large share of the new requests has an unknown operation', () => {
  const before = podRequests({ get: 1000, peek: 1000 });
  expect(unknownOperationWarnings(podRequests({ get: 2000, peek: 1010 }), before)).toEqual([]);
  expect(unknownOperationWarnings(podRequests({ get: 1300, peek: 1100, listedObjects: 1e6 }), before)).toEqual([
    expect.stringMatching(/^25% .*: peek\.$/),
  ]);
});

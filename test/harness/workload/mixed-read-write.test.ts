/** The parameters with which mixed-read-write replaces etcd's benchmark tool. */
import { describe, expect, it } from 'vitest';
import { loadProfile, loadProfiles } from '../../../src/harness/workload/profiles/load.ts';
import { render } from '../../../src/harness/jobs/reports.ts';
import { profileValues } from '../../../src/harness/measure/runner/profile-values.ts';
import { planWrites } from '../../../src/harness/measure/runner/quota/cost.ts';
import { putBytes } from '../../../src/harness/workload/stored-bytes.ts';
import { buildKeyspace, dryRun, keySizeWarnings, planOperations } from '../../../src/harness/workload/index.ts';
import { createSimulator } from '../../../src/harness/workload/simulate.ts';
import { constant, PODS, profileOf } from './profiles.ts';

const PREFIX = '/etcdmark/registry';
const mixed = (parameters) => loadProfiles(['mixed-read-write'], { parameters })[0]!;

/** The distinct class, key length and consistency of the first requests. */
function requestsOf(parameters): string[] {
  const profile = mixed(parameters);
  const stepsOf = createSimulator(profile, buildKeyspace(profile, PREFIX, 1));
  const [loop] = planOperations(profile, 1).closed;
  const seen = new Set<string>();
  for (let i = 0; i < 50; i++) {
    for (const { call } of stepsOf(loop.next(i)))
      seen.add(`${call.class}, ${call.request.key.length} B, ${call.request.serializable}`);
  }
  return [...seen].sort();
}

it('stores the same values as the default load if the new parameters are set to their defaults', () => {
  const values = profileValues(loadProfile('mixed-read-write'));
  expect(profileValues(mixed({ serializable: 'false', watchers: '0' }))).toEqual(values);
  expect(Object.keys(values).filter((path) => /keySize|watches/.test(path))).toEqual([]);
});

it('sends serializable reads as their own class, and pads the keys of reads and puts', () => {
  expect(requestsOf({ serializable: 'true', 'key-size': '256' })).toEqual([
    'put, 256 B, undefined',
    'serializable range, 256 B, true',
  ]);
  expect(requestsOf({ 'key-size': '1KiB' })).toEqual(['put, 1024 B, undefined', 'range, 1024 B, undefined']);
});

it.each([
  ['serializable', 'maybe', /not true or false/],
  ['key-size', '5kB', /at most 4096 B/],
  ['key-size', '1.5', /--set key-size=1.5/],
  ['key-size', '0', /--set key-size=0/],
  ['watchers', 'many', /not a number/],
])('rejects %s=%s', (name, value, error) => {
  expect(() => mixed({ [name]: value })).toThrow(error);
});

describe('keySize', () => {
  const sources = [{ name: 'puts', model: 'put', object: 'pod', arrivals: constant('1/s') }];

  it('gives every key that length in any namespace, and maps it back to its object', () => {
    const profile = profileOf({ objects: { pod: { ...PODS, namespaces: 20, keySize: '80B' } }, sources });
    const space = buildKeyspace(profile, PREFIX, 1).of('pod');
    for (const object of [0, 1, 9, 10, 99, 12_345]) {
      expect([space.keyOf(object).length, space.objectOf(space.keyOf(object))]).toEqual([80, object]);
    }
  });

  it('counts in the quota guard’s estimate of a preload', () => {
    const { preloadBytes, longestKeyBytes } = planWrites(mixed({ 'key-size': '2000B' }), PREFIX, 1);
    expect([preloadBytes, longestKeyBytes]).toEqual([10_000 * putBytes(2_000, 256), 2_000]);
  });

  it.each([
    ['33B', PREFIX, []],
    ['32B', PREFIX, ['longer-keys']],
    ['32B', '/b', []],
  ])('of %s under %s has the warnings %j', (size, prefix, codes) => {
    expect(keySizeWarnings(mixed({ 'key-size': size }), prefix).map(({ code }) => code)).toEqual(codes);
  });

  it('cannot be combined with a source’s keyBytes', () => {
    const padded = [{ ...sources[0], model: 'mixed', reads: 0, keyBytes: 80 }];
    expect(() => profileOf({ objects: { pod: { ...PODS, keySize: 80 } }, sources: padded })).toThrow(/remove keyBytes/);
  });
});

describe('a dry run', () => {
  const planOf = (profile) => dryRun({ profile, seed: 1 });

  it('multiplies the puts by the watchers', async () => {
    const plan = planOf(mixed({ watchers: '100', rate: '2000', reads: '0' }));
    expect([plan.watches, plan.sources[0].watchEventsPerS]).toEqual([100, 200_000]);
    expect(await render({ schemaVersion: 1, kind: 'dry-run', ...plan }, 'text')).toMatch(
      /Watch events +about 200,000\/s/,
    );
  });

  it('gives the events per request if the clients have no rate, and none for reads', () => {
    expect(planOf(mixed({ watchers: '4' })).sources[0].watchEventsPerRequest).toBeCloseTo(1, 1);
    expect(planOf(mixed({ watchers: '4', reads: '100%' })).sources[0]).not.toHaveProperty('watchEventsPerRequest');
  });

  it('counts the watches on a whole resource and on single keys, but not those on another resource', () => {
    const profile = profileOf({
      objects: { pod: PODS, other: PODS, node: { ...PODS, resource: 'nodes' } },
      sources: [{ name: 'puts', model: 'put', object: 'pod', arrivals: constant('10/s') }],
      watches: [
        { name: 'same-resource', object: 'other', count: 3 },
        { name: 'single', object: 'pod', scope: 'one', count: 200 },
        { name: 'nodes', object: 'node', count: 50 },
      ],
    });
    const [{ requestsPerS, watchEventsPerS }] = planOf(profile).sources;
    expect(watchEventsPerS / requestsPerS).toBeCloseTo(5);
  });
});

/** The request rates that each source supplies, and the CPU use that follows from them. */
import { describe, expect, it } from 'vitest';
import { type Cluster, scaleAll, scaleJobs } from '../../../../src/harness/rules/estimate/cluster.ts';
import { mergeRequests } from '../../../../src/harness/rules/estimate/requests.ts';
import { listAssumedRequests } from '../../../../src/harness/jobs/plan/solve/estimate/burst-requests.ts';
import { computeTrend, withTrend } from '../../../../src/harness/jobs/plan/measure/from-history.ts';
import {
  deriveObjects,
  observedLoad,
  observeProfile,
} from '../../../../src/harness/measure/capacity/sources/from-profile.ts';
import { computeCpuUse } from '../../../../src/harness/jobs/plan/solve/estimate/load.ts';
import { observeMetrics } from '../../../../src/harness/jobs/plan/measure/apiserver.ts';
import { withObjects } from '../../../../src/harness/jobs/plan/measure/given-objects.ts';
import { parseMetrics } from '../../../../src/harness/measure/cluster/metrics/text.ts';
import { loadProfile } from '../../../../src/harness/workload/profiles/load.ts';
import { assumedCluster, clusterFromLoad } from '../../../../src/harness/jobs/plan/cluster-models.ts';
import { composeProfile, parseProfile, type Profile } from '../../../../src/harness/workload/index.ts';

/** 1,000 keys of 1 kB. Each source has 100 operations per second unless it says otherwise. */
function profileOf(sources: object[], fields: object = {}): Profile {
  const written = {
    schemaVersion: 1,
    name: 'requests',
    description: 'Requests',
    phases: [{ name: 'usual', kind: 'hold', duration: '30s' }],
    objects: { entry: { resource: 'entries', count: 1000, preload: 1000, size: '1kB' } },
    sources: sources.map((source, i) => ({ name: `source-${i}`, arrivals: perS(100), ...source })),
    ...fields,
  };
  return composeProfile(parseProfile(written, 'requests'), () => undefined);
}

const perS = (rate: number) => ({ kind: 'poisson', rate: `${rate}/s` });
const on = (model: string, fields: object = {}) => ({ model, object: 'entry', ...fields });
const meanRates = (profile: Profile) => mergeRequests(observeProfile(profile).kinds)!.mean;
const clusterOf = (profile: Profile): Cluster => clusterFromLoad(observeProfile(profile), undefined);
const IDLE_CPUS = computeCpuUse(clusterOf(profileOf([{ model: 'compact' }]))).usedCpus;
const addedCpus = (cluster: Cluster): number => computeCpuUse(cluster).usedCpus - IDLE_CPUS;
const LEASES = on('lease', { ttl: '10s', keepAlives: 200, keepAliveEvery: '3s' });

describe('a profile', () => {
  it.each([
    [on('get'), { readsPerS: 100, readBytesPerS: 1e5 }],
    [on('mixed', { reads: '80%' }), { readsPerS: 80 }],
    [on('apply', { unchanged: '100%' }), { readsPerS: 100 }],
    [on('replace'), { readsPerS: 100 }],
    [on('update'), { readsPerS: 0, watchEventsPerS: 0 }],
    [on('cached-list'), { readsPerS: 100, readBytesPerS: 0 }],
    [on('watch'), { readsPerS: 100 }],
    [{ model: 'health' }, { readsPerS: 100 }],
    [on('count'), { scannedKeysPerS: 1e5, listedKeysPerS: 0 }],
    [on('list-keys'), { listedKeysPerS: 1e5, readBytesPerS: 1e8 }],
    [on('list', { page: 0 }), { readsPerS: 100, scannedKeysPerS: 1e5, listedKeysPerS: 1e5, readBytesPerS: 1e8 }],
    [on('list', { page: 250 }), { readsPerS: 400, scannedKeysPerS: 2.5e5, listedKeysPerS: 1e5 }],
    [LEASES, { renewalsPerS: 20_000 }],
  ])('with %j has the rates %j', (source, rates) => {
    expect(meanRates(profileOf([source]))).toMatchObject(rates);
  });

  it.each([
    ['put', 'all', 50_000],
    ['replace', 'all', 100_000],
    ['put', 'one', 50],
  ])('with %s and 500 watches of scope %s has %i events per second', (model, scope, events) => {
    const watches = [{ name: 'clients', object: 'entry', count: 500, scope }];
    expect(meanRates(profileOf([on(model)], { watches })).watchEventsPerS).toBe(events);
  });

  it('counts the events of every object under a watched prefix', () => {
    const objects = {
      entry: { resource: 'entries/a', count: 10, size: '1kB' },
      all: { resource: 'entries', count: 10, size: '1kB' },
    };
    const watches = [{ name: 'clients', object: 'all', count: 5 }];
    expect(meanRates(profileOf([on('put')], { objects, watches })).watchEventsPerS).toBe(500);
  });

  it('is sized for a burst of reads while its writes are steady', () => {
    const phases = [
      { name: 'usual', kind: 'hold', duration: '1000s' },
      { name: 'peak', kind: 'burst', duration: '1s', level: 12 },
    ];
    const sources = [on('get', { arrivals: perS(10_000) }), on('put', { pace: 'steady', arrivals: perS(1) })];
    const ratio = addedCpus(clusterOf(profileOf(sources, { phases }))) / addedCpus(clusterOf(profileOf(sources)));
    expect(ratio).toBeCloseTo(12 / 3, 1);
  });

  it('warns about reads without a rate, which only a run supplies', () => {
    const profile = profileOf([on('list', { page: 250, arrivals: { kind: 'closed', clients: 10 } })]);
    expect(observeProfile(profile).warnings).toEqual([expect.stringContaining('source-0')]);
    const { kinds } = observedLoad(deriveObjects(profile, { reachedPerS: 400 }), 'a run');
    expect(mergeRequests(kinds)!.mean).toMatchObject({ readsPerS: 400, listedKeysPerS: 1e5 });
  });
});

describe('the CPU use', () => {
  it.each([on('list', { page: 0 }), LEASES])('grows with the load of %j', (source) => {
    const cluster = clusterOf(profileOf([source]));
    expect(addedCpus(scaleAll(cluster, 2)) / addedCpus(cluster)).toBeCloseTo(2, 1);
  });

  // The CPU times are those of etcd 3.6.16 in test/bench/plan-cpu-list.mjs.
  it.each([
    [30_000, on('list', { page: 100 }), 0.326],
    [700_000, on('list', { page: 5000 }), 14.5],
    [1_200_000, on('list', { page: 500 }), 299],
    [1_000_000, on('count'), 0.206],
  ])('of %i keys and %j is near the measured %f s', (count, source, measuredS) => {
    const objects = { entry: { resource: 'entries', count, preload: count, size: '786B' } };
    const cluster = clusterOf(profileOf([{ ...source, arrivals: perS(1) }], { objects }));
    // A burst has three times the rate, on three members.
    expect(addedCpus(cluster)).toBeGreaterThan(measuredS / 1.5);
    expect(addedCpus(cluster)).toBeLessThan(measuredS * 1.5);
  });

  const listing = (objects: object): Cluster =>
    clusterOf(profileOf([on('list', { page: 500, arrivals: perS(1) })], { objects }));
  const stored = (resource: string, count: number) => ({ resource, count, preload: count, size: '1kB' });

  it('of a list that has grown is that of a list of that size', () => {
    const grown = scaleAll(listing({ entry: stored('entries', 100_000) }), 3);
    expect(addedCpus(grown) / addedCpus(listing({ entry: stored('entries', 300_000) }))).toBeCloseTo(1, 2);
  });

  it.each(['entries', 'entries/more'])('of a list includes the other objects under %s', (resource) => {
    const split = listing({ entry: stored('entries', 1000), other: stored(resource, 399_000) });
    expect(addedCpus(split) / addedCpus(listing({ entry: stored('entries', 400_000) }))).toBeCloseTo(1, 2);
  });

  it('counts twice the events for twice the jobs', () => {
    const cluster = clusterOf(loadProfile('ci-200-jobs'));
    const eventsPerS = ({ kinds }: Cluster): number => mergeRequests(kinds)!.mean.watchEventsPerS!;
    expect(eventsPerS(scaleJobs(cluster, 2)) / eventsPerS(cluster)).toBeCloseTo(2, 1);
  });

  it('spreads reads over the members, but not lease renewals', () => {
    const ratio = (source: object): number => {
      const cluster = clusterOf(profileOf([source]));
      return addedCpus({ ...cluster, members: 1 }) / addedCpus({ ...cluster, members: 5 });
    };
    expect(ratio(on('get', { arrivals: perS(10_000) }))).toBeCloseTo(5, 1);
    expect(ratio(LEASES)).toBe(1);
  });

  it('keeps the reads of objects that --object replaces', () => {
    const cluster = clusterOf(profileOf([on('get')]));
    const replaced = withObjects(cluster, [{ name: 'entries', count: 10, valueBytes: 1000 }]);
    expect(computeCpuUse(replaced)).toEqual(computeCpuUse(cluster));
  });

  it('states the assumed rates of a typical cluster, and assumes none for a profile', () => {
    const { cluster } = assumedCluster({}, 5000);
    expect(listAssumedRequests(cluster)).toMatchObject([{ origin: 'assumed' }]);
    expect(computeCpuUse(cluster).targetCpus).toBeLessThan(2);
    expect(listAssumedRequests(clusterOf(profileOf([on('get')])))).toEqual([]);
  });
});

it('reads the rates of gets, lists and counts from kube-apiserver’s metrics', () => {
  const metrics = parseMetrics(`process_start_time_seconds 0
apiserver_storage_objects{resource="pods"} 2000
etcd_requests_total{operation="get",type="pods"} 50000
etcd_requests_total{operation="list",type="pods"} 900
etcd_requests_total{operation="listWithCount",type="pods"} 100
apiserver_storage_list_fetched_objects_total{resource="pods"} 450000
`);
  const { mean } = mergeRequests(observeMetrics(metrics, 100_000).kinds)!;
  expect(mean).toEqual({ readsPerS: 510, listedKeysPerS: 4500, scannedKeysPerS: 6500 });
});

it('takes no rates from metrics that have listed objects, but no requests', () => {
  const metrics = parseMetrics(`apiserver_storage_objects{resource="pods"} 2000
apiserver_storage_list_fetched_objects_total{resource="pods"} 450000
`);
  expect(mergeRequests(observeMetrics(metrics, 100_000).kinds)).toBeUndefined();
});

it('adds up the members’ reads from Prometheus', () => {
  const members = ['a', 'b', 'c'].map((name) => ({
    name,
    scrapes: [],
    readings: [0, 1000, 6000].map((ranges, i) => ({
      member: name,
      atMs: 10_000 * i,
      values: { dbSizeBytes: 1e8, proposalsApplied: 1 + 100 * i, keys: 1000, ranges },
    })),
  }));
  const trend = computeTrend({ fromMs: 0, toMs: 20_000, stepS: 10, warnings: [], members });
  expect(mergeRequests(withTrend(undefined, trend).kinds)).toEqual({
    mean: { readsPerS: 900 },
    peak: { readsPerS: 1500 },
  });
});

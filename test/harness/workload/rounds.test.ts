/** Jobs and rollouts: in a run of any length, in the probe, in the gate and in a plan. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { deriveObjects } from '../../../src/harness/measure/capacity/sources/from-profile.ts';
import { condenseProfile } from '../../../src/harness/jobs/gate/measure/turns.ts';
import { loadProfiles } from '../../../src/harness/workload/profiles/load.ts';
import {
  dryRun,
  fitProfile,
  buildKeyspace,
  measuredMs,
  startModel,
  newLedger,
  computePace,
  planOperations,
  type Profile,
  selectShard,
  writeChains,
} from '../../../src/harness/workload/index.ts';
import { simulateRollout } from '../../../src/harness/workload/rollout.ts';
import { countsOf, sentBy } from './sent.ts';
import { Store } from './store.ts';
import { walk } from './walk.ts';

const jobs = (parameters: Record<string, string>): Profile => loadProfiles(['ci-200-jobs'], { parameters })[0]!;
const storm = (parameters: Record<string, string>): Profile =>
  loadProfiles(['kubectl-apply-storm'], { parameters })[0]!;
const lastMs = (profile: Profile): number => sentBy(profile).reduce((last, { atMs }) => Math.max(last, atMs), 0);

/** Runs the load as two generators do, each with the preload of its own objects. Returns the writes that did not find what they expected. */
function strayWrites(profile: Profile): string[] {
  const keyspace = buildKeyspace(profile, '/registry', 1);
  const store = new Store();
  const stray: string[] = [];
  for (const shard of [0, 1]) {
    const ledger = newLedger(keyspace.objects.map(({ kind }) => kind.count));
    for (const space of keyspace.objects) {
      for (let object = shard; object < space.kind.preload; object += 2) {
        store.put(space.keyOf(object), Uint8Array.of(1));
        ledger.preloaded({ kind: 'create', space: space.number, object }, store.revision);
      }
    }
    const model = startModel(profile.sources[0]!, { keyspace, ledger, mayCompact: false });
    const plan = selectShard(planOperations(profile, 1), profile, shard, 2);
    for (let operation = plan.next(); operation !== undefined; operation = plan.next()) {
      if (operation.source !== 0) continue;
      walk(model(operation), store, ledger, ({ write, class: name }) => {
        if (write === undefined) return;
        const stored = store.keys.get(keyspace.spaces[write.space]!.keyOf(write.object))?.modRevision ?? 0;
        const isRight =
          stored === ledger.revisionOf(write.space, write.object) && (stored === 0) === (write.kind === 'create');
        if (!isRight) stray.push(`${name} ${write.object}`);
      });
    }
  }
  return stray;
}

describe('500 concurrent CI jobs of 8 minutes each', () => {
  const long = jobs({ jobs: '500', 'job-duration': '8m' });
  const PER_S = 500 / 480;

  it.each([10, 60])(
    'already exist when a %d s run begins, start and finish at a steady rate, and stop on time',
    (durationS) => {
      const profile = fitProfile(long, { durationS });
      expect([profile.objects['job-pod']!.preload, profile.objects['job']!.preload]).toEqual([500, 500]);
      const counts = countsOf(profile);
      for (const name of ['create pods', 'delete pods', 'create jobs', 'delete jobs']) {
        expect(Math.abs(counts[name]! - PER_S * durationS), name).toBeLessThan(1);
      }
      expect(counts['update pods']! / (8 * PER_S * durationS)).toBeCloseTo(1, 0.7);
      expect(lastMs(profile)).toBeLessThanOrEqual(durationS * 1_000);
    },
  );

  it('have the same write rate in a 10 s disk test as in a run against etcd', () => {
    // 22 writes for each job, and the heartbeats of 50 nodes.
    const writes = writeChains(long, 10_000, 1).flatMap(({ bytes }) => bytes).length;
    expect(writes / (10 * (22 * PER_S + 5))).toBeCloseTo(1, 1);
  });

  it('are both created and deleted within the shortened workload of a regression test', () => {
    const slice = condenseProfile(long);
    const counts = countsOf(slice);
    expect(counts['delete pods']).toBe(counts['create pods']);
    expect(counts['delete pods']).toBeGreaterThan(1);
    expect(lastMs(slice)).toBeLessThanOrEqual(measuredMs(slice));
  });

  it('count as 500 pods in a capacity plan, in addition to the cluster’s own pods', () => {
    const pods = deriveObjects(long, {}).kinds.find(({ name }) => name === 'pods')!;
    expect([pods.count, pods.createsPerS]).toEqual([500, expect.closeTo(PER_S)]);
    const [beside] = loadProfiles(['ci-200-jobs'], { nodes: 10, parameters: long.set! });
    const rows = deriveObjects(beside!, {}).kinds.filter(({ name }) => name === 'pods');
    expect(rows).toMatchObject([{ count: 800, createsPerS: pods.createsPerS }]);
  });
});

describe('simulated CI jobs', () => {
  it('keep a constant concurrency as they are replaced, also at a scaled rate', () => {
    const profile = fitProfile(jobs({ jobs: '15', 'job-duration': '10s' }), { durationS: 30, rateScale: 2 });
    const counts = countsOf(profile);
    expect([counts['create pods'], counts['delete pods']]).toEqual([90, 90]);
    expect(strayWrites(profile)).toEqual([]);
  });

  it('are throttled by the Job controller only if controller-qps is set', () => {
    expect(computePace(jobs({ jobs: '200' })).jobs).toMatchObject({ perS: 10, lifeS: 20, neededQps: 70 });
    expect(computePace(jobs({ jobs: '200', 'controller-qps': '20' })).jobs).toMatchObject({ jobS: 20, lifeS: 70 });
  });
});

describe('a simulated Deployment rollout', () => {
  const image = storm({ deployments: '15', change: 'image' });
  const wholeS = measuredMs(image) / 1_000;

  it('sends as many writes as it reports, and more with real kubelets than with kwok', () => {
    const { writes, kubeletWrites } = computePace(image).rollout!;
    const counts = countsOf(image);
    expect(counts).toMatchObject({ 'create pods': 45, 'delete pods': 45, 'create replicasets': 15 });
    expect(counts['update pods']! + 90).toBe(writes['pods']);
    expect(counts['create events']).toBe(writes['events']);
    expect(kubeletWrites).toEqual({ deployments: 0, replicasets: 0, pods: 4 * 45, events: 4 * 45 });
    const simulated = computePace(storm({ deployments: '15', change: 'image', kubelet: 'kwok' })).rollout!;
    expect(simulated.writes['pods']).toBe(writes['pods']! - kubeletWrites['pods']!);
  });

  it('is truncated, not sped up, in a shorter run, and still reports its full duration', () => {
    const short = fitProfile(image, { durationS: 5 });
    const writesOf = (profile: Profile): string[] =>
      sentBy(profile).flatMap(({ atMs, call }) =>
        call.write && atMs < 5_000 ? `${call.class} ${atMs.toFixed()}` : [],
      );
    expect(writesOf(short)).toEqual(writesOf(image));
    expect(lastMs(short)).toBeLessThanOrEqual(5_000);
    expect(computePace(short).rollout).toMatchObject({
      durationS: expect.closeTo(wholeS, 1) as number,
      sentShare: expect.closeTo(5 / wholeS) as number,
    });
  });

  it.each(['new', 'image'])('with change=%s repeats in a longer run, without conflicting writes', (change) => {
    const once = storm({ deployments: '5', change });
    const thrice = fitProfile(once, { durationS: (3 * measuredMs(once)) / 1_000 });
    expect(countsOf(thrice)['create pods']).toBe(45);
    expect(strayWrites(thrice)).toEqual([]);
  });

  it('replaces all pods for any size, controller rate limit and etcd latency', async () => {
    const upTo = (max: number): fc.Arbitrary<number> => fc.integer({ min: 1, max });
    const terms = fc.record({
      deployments: upTo(8),
      replicas: upTo(12),
      controllerQps: upTo(300),
      podStart: upTo(5_000),
    });
    await fc.assert(
      fc.property(terms, upTo(500), (some, etcdMs) => {
        const { lives, readyMs } = simulateRollout({ ...some, change: 'image', kubelet: 'real' }, etcdMs);
        const pods = lives.filter(({ resource }) => resource === 'pods');
        const [created, deleted] = [pods.filter((pod) => pod.isCreated), pods.filter((pod) => pod.isDeleted)];
        expect([created.length, deleted.length]).toEqual(Array(2).fill(some.deployments * some.replicas));
        expect(readyMs).toBeGreaterThan(Math.max(...created.map(({ writesAtMs }) => writesAtMs.at(-1)!)));
      }),
      { numRuns: 40 },
    );
  });

  it('creates twice as many pods in a run if the request rate is doubled', () => {
    expect(countsOf(fitProfile(image, { rateScale: 2 }))['create pods']).toBe(90);
  });

  it('has the same mean write rates in a disk test, a regression test and a capacity plan', () => {
    const { writes } = computePace(image).rollout!;
    const perS = Object.values(writes).reduce((sum, count) => sum + count) / wholeS;
    const probed = writeChains(image, 60_000, 1).flatMap(({ bytes }) => bytes).length / 60;
    expect(probed / perS).toBeCloseTo(1, 0.5);
    const rates = condenseProfile(image).sources.map(({ arrivals }) => ('rate' in arrivals ? arrivals.rate : 0));
    expect(rates[1]).toBeCloseTo(writes['replicasets']! / wholeS);
    expect(countsOf(condenseProfile(image))['delete pods']).toBeGreaterThan(0);
    const pods = deriveObjects(image, {}).kinds.find(({ name }) => name === 'pods')!;
    expect([pods.count, (pods.updatesPerS + 2 * pods.createsPerS) * wholeS]).toEqual([
      45,
      expect.closeTo(writes['pods']!),
    ]);
  });

  it('is extrapolated from complete rollouts in a long dry run', () => {
    const requestsIn = (durationS: number): number =>
      dryRun({ profile: image, seed: 1, durationS }).sources[0]!.requests!;
    expect(requestsIn(1_000 * wholeS) / requestsIn(wholeS) / 1_000).toBeCloseTo(1, 1);
  });

  it.each([
    ['controllers', { deployments: '50' }, 5],
    ['etcd', { deployments: '50' }, 500],
    ['etcd', { deployments: '50', 'controller-qps': '500' }, 40],
    ['neither', { deployments: '1' }, 5],
  ])(
    'reports the bottleneck "%s" with the parameters %j and a write latency of %d ms',
    (decidedBy, parameters, writeMs) => {
      const [least, measured] = [
        computePace(storm(parameters)).rollout!,
        computePace(storm(parameters), writeMs).rollout!,
      ];
      expect([least.decidedBy, measured.decidedBy]).toEqual([undefined, decidedBy]);
      expect(measured.readyS > 1.3 * least.readyS).toBe(decidedBy === 'etcd');
    },
  );
});

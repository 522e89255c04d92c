/** The measured file bounds the objects that its source has counted. */
import { describe, expect, it } from 'vitest';
import { hasCustomResources } from '../../../../src/harness/jobs/plan/solve/estimate/assumed-size.ts';
import { scaleAll } from '../../../../src/harness/rules/estimate/cluster.ts';
import { withMeasuredFile } from '../../../../src/harness/rules/estimate/file-parts.ts';
import { computeOverhead, estimateUsage } from '../../../../src/harness/rules/estimate/needs.ts';
import { observeMetrics } from '../../../../src/harness/jobs/plan/measure/apiserver.ts';
import { type GivenObjects, withObjects } from '../../../../src/harness/jobs/plan/measure/given-objects.ts';
import { observedCluster, resolveCompaction } from '../../../../src/harness/measure/capacity/sources/observed.ts';
import { parseMetrics } from '../../../../src/harness/measure/cluster/metrics/text.ts';
import { assumedCluster } from '../../../../src/harness/jobs/plan/cluster-models.ts';

const SESSIONS = 'sessions.example.org';

/** The metrics of a kube-apiserver before 1.34, which have counts but no sizes. */
function observeCounts(sessions: number, fileBytes: number) {
  const counts = { [SESSIONS]: sessions, pods: 1400, nodes: 20, secrets: 2800, configmaps: 840, events: 2800 };
  const lines = Object.entries(counts).map(([name, count]) => `apiserver_storage_objects{resource="${name}"} ${count}`);
  return observeMetrics(
    parseMetrics([...lines, `apiserver_storage_size_bytes ${fileBytes}`, ''].join('\n')),
    undefined,
  );
}

function estimate(observed: ReturnType<typeof observeCounts>, objects: GivenObjects[] = [], growth = 1) {
  const cluster = observedCluster(observed, { members: 3, ...resolveCompaction(observed) });
  const overhead = computeOverhead(cluster);
  const calibrated = withMeasuredFile(withObjects(cluster, objects), overhead);
  const { databaseBytes, kinds } = estimateUsage(scaleAll(calibrated, growth), overhead);
  const { count, valueBytes } = kinds.find(({ name }) => name === SESSIONS)!;
  // A list adds about 100 bytes to each value.
  return { databaseBytes: databaseBytes.value, listBytes: count * (valueBytes + 100), valueBytes };
}

it.each([
  [510_000, 7.1e8],
  [1_000_000, 7.1e8],
  [1_500_000, 9.5e8],
])('fits %d objects of an assumed size, and their list, into a file of %d bytes', (count, fileBytes) => {
  const { databaseBytes, listBytes } = estimate(observeCounts(count, fileBytes));
  expect(databaseBytes / fileBytes).toBeCloseTo(1);
  expect(listBytes).toBeLessThanOrEqual(fileBytes);
  expect(listBytes).toBeGreaterThan(0.9 * fileBytes);
});

it('lets a bounded list grow with the cluster', () => {
  expect(estimate(observeCounts(1e6, 7.1e8), [], 2).listBytes).toBeGreaterThan(1.8 * 7.1e8);
});

describe('--object with a measured file of 1.4 GB', () => {
  const observed = observeCounts(1e6, 1.4e9);
  const sessions = { name: SESSIONS, count: 1e6, valueBytes: 900 };

  it.each([SESSIONS, 'sessions'])('keeps the file’s size and the given size for the counted %s', (name) => {
    const { databaseBytes, valueBytes } = estimate(observed, [{ ...sessions, name }]);
    expect([databaseBytes / 1.4e9, valueBytes]).toEqual([expect.closeTo(1), 900]);
  });

  it('bounds a given size that the file rules out', () => {
    const { databaseBytes, listBytes } = estimate(observed, [{ ...sessions, valueBytes: 5_000 }]);
    expect(databaseBytes / 1.4e9).toBeCloseTo(1);
    expect(listBytes).toBeLessThanOrEqual(1.4e9);
  });

  it.each([
    ['another type', [sessions, { name: 'widgets', count: 200_000, valueBytes: 900 }]],
    ['more of a counted type', [{ ...sessions, count: 1_200_000 }]],
    ['updates that the source has not seen', [{ ...sessions, updatesPerS: 200_000 / 600 }]],
  ])('adds 180 MB of %s, in their pages', (_, objects) => {
    const addedBytes = estimate(observed, objects).databaseBytes - 1.4e9;
    expect(addedBytes).toBeGreaterThan(1.8e8);
    expect(addedBytes).toBeLessThan(2.2 * 1.8e8);
  });

  it('puts an unlisted type into unexplained space only if the source may have missed it', () => {
    const counted = observeCounts(1_000, 1.4e9);
    const sized = { ...counted, kinds: counted.kinds.map((kind) => ({ ...kind, valueBytes: 2_000 })) };
    const widgets = [{ name: 'widgets', count: 200_000, valueBytes: 900 }];
    expect(estimate(counted, widgets).databaseBytes / 1.4e9).toBeCloseTo(1);
    expect(estimate(sized, widgets).databaseBytes).toBeGreaterThan(1.4e9 + 1.8e8);
  });
});

it.each([
  ['sessions', true],
  [SESSIONS, true],
  ['pods', false],
  ['secrets', false],
])('counts --object %s as a custom resource: %s', (name, isCustom) => {
  const { cluster } = assumedCluster({}, 20);
  expect(hasCustomResources(withObjects(cluster, [{ name, count: 500_000, valueBytes: 800 }]))).toBe(isCustom);
});

import { describe, expect, it } from 'vitest';
import { countObjectsByType, sampleObjectBytes } from '../../../../src/harness/measure/cluster/resource-counts.ts';

/** Answers ranges over these keys as etcd does, and notes how many keys it had to visit. */
function store(keys: readonly string[]) {
  const sorted = [...keys].sort();
  const visited: number[] = [];
  return {
    visited,
    control: {
      range: ({ key = '', rangeEnd = '', limit = 0, countOnly = false }) => {
        const found = sorted.filter((one) => one >= key && one < rangeEnd);
        visited.push(found.length);
        const kvs = countOnly ? [] : found.slice(0, limit).map((one) => ({ key: one, value: Buffer.from('1234') }));
        return Promise.resolve({ kvs, count: found.length, more: kvs.length < found.length });
      },
    } as unknown as Parameters<typeof countObjectsByType>[0],
  };
}

const pods = Array.from({ length: 300 }, (_, i) => `/registry/pods/default/web-${i}`);
const KEYS = [
  ...pods,
  '/registry/services/specs/default/web',
  '/registry/services/endpoints/default/web',
  '/registry/cert-manager.io/certificates/default/web',
  '/registry/cert-manager.io/issuers/default/web',
  '/registry/priorityclasses/system',
  '/registry/podtemplates/a',
  '/registry/podtemplates/b',
  '/registry/health',
  '/registry/healthy/one',
  '/other',
];

describe('counting and sizing Kubernetes objects', () => {
  it('counts the objects of each resource type, largest count first', async () => {
    const { kinds, rest } = await countObjectsByType(store(KEYS).control, '/registry/');
    expect(kinds.slice(0, 2)).toEqual([
      { name: 'pods', prefix: '/registry/pods/', count: 300 },
      { name: 'podtemplates', prefix: '/registry/podtemplates/', count: 2 },
    ]);
    expect(kinds.slice(2).map(({ name, count }) => `${name} ${count}`)).toEqual([
      'cert-manager.io/certificates 1',
      'cert-manager.io/issuers 1',
      'healthy 1',
      'priorityclasses 1',
      'services/endpoints 1',
      'services/specs 1',
    ]);
    expect(rest).toMatchObject([{ key: '/registry/health', count: 1 }]);
  });

  it('does not rescan a large resource type for every other type', async () => {
    const { control, visited } = store(KEYS);
    await countObjectsByType(control, '/registry/');
    expect(visited.filter((count) => count >= pods.length)).toHaveLength(2);
  });

  it('includes resource types under the OpenShift prefix', async () => {
    const { control } = store(['/kubernetes.io/pods/default/a', '/openshift.io/images/b']);
    expect((await countObjectsByType(control, '/kubernetes.io/')).kinds.map(({ name }) => name)).toEqual([
      'pods',
      'images',
    ]);
  });

  it('returns no resource types for an empty cluster', async () => {
    expect(await countObjectsByType(store([]).control, '/registry/')).toEqual({ kinds: [], rest: [] });
  });

  it('estimates the mean object size from a sample', async () => {
    const [kind] = (await countObjectsByType(store(KEYS).control, '/registry/')).kinds;
    expect(await sampleObjectBytes(store(KEYS).control, kind!)).toBeCloseTo(34, 0);
    expect(await sampleObjectBytes(store([]).control, kind!)).toBeUndefined();
  });
});

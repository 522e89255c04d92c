import { expect, it } from 'vitest';
import { MIB } from '../../../../src/common/base/byte-units.ts';
import {
  findControlPlanes,
  findKubernetesPrefix,
  inferKubernetesPrefix,
} from '../../../../src/harness/measure/cluster/key-prefix.ts';
import { controlPlaneKeys, KEY_LAYOUTS, meteredEtcd, numbered } from '../../../support/metered-etcd.ts';

it.each([
  ['/registry/anything', '/registry/'],
  ['/kubernetes.io/anything', '/kubernetes.io/'],
  ['/openshift.io/images/a', '/kubernetes.io/'],
  ['/tenants/blue/pods/shop/web', '/tenants/blue/'],
  ['/prod.example.com/minions/one', '/prod.example.com/'],
  ['/tenants/0a1b2c3d/namespaces/kube-system', '/tenants/0a1b2c3d/'],
  ['/ranges/serviceips', '/'],
  ['/blue/acme.example.com/pods/shop/web', undefined],
  ['/etcdmark/registry/0a1b2c3d/pods/default/web', undefined],
  ['/my-load/0a1b2c3d/pods/default/web', undefined],
  ['/vault/secrets/team/password', undefined],
])('from the key %s, infers the Kubernetes prefix %s', (key, prefix) => {
  expect(inferKubernetesPrefix(key)).toBe(prefix);
});

const store = (keys: readonly string[]) => meteredEtcd(keys).control;

it('finds the Kubernetes prefix after many other keys, and prefers a given prefix that has keys', async () => {
  const others = Array.from({ length: 5_000 }, (_, i) => `/app/${10_000 + i}`);
  expect(await findKubernetesPrefix(store(others))).toEqual({ isPartial: true });
  expect(await findKubernetesPrefix(store([...others, '/z/minions/one']))).toEqual({ prefix: '/z/' });
  expect(await findKubernetesPrefix(store([...others, '/registry/a']), '/app/')).toEqual({ prefix: '/app/' });
  expect(await findKubernetesPrefix(store(['/registry/a']), '/typo/')).toEqual({ prefix: '/registry/' });
});

it.each(Object.entries(KEY_LAYOUTS))('searches 100,000 keys in %s at a bounded cost', async (_, keyOf) => {
  const keys = numbered(100_000, keyOf).sort();
  const { control, cost } = meteredEtcd(keys);
  expect(await findKubernetesPrefix(control)).toEqual({ isPartial: true });
  expect(cost.requests).toBeLessThan(1_000);
  for (const prefix of [
    '/',
    '/0/',
    '/app/k8s/',
    '/kube/',
    '/z/',
    '/zones/eu/prod/blue/',
    'k8s/',
    '/tenants/0a1b2c3d/',
  ]) {
    expect(await findKubernetesPrefix(store([...keys, ...controlPlaneKeys(prefix)]))).toEqual({ prefix });
  }
});

it.each(Object.entries(KEY_LAYOUTS))('loads at most 20 MiB to search large values in %s', async (_, keyOf) => {
  const keys = numbered(2_000, keyOf);
  const valueBytes = (key: string) => (key.startsWith('/z/') ? 100 : 1.5 * MIB);
  const { control, cost } = meteredEtcd(keys, valueBytes);
  expect(await findKubernetesPrefix(control)).toEqual({ isPartial: true });
  expect(cost.loadedBytes).toBeLessThan(20 * MIB);
  const shared = meteredEtcd([...keys, ...controlPlaneKeys('/z/')], valueBytes);
  expect(await findKubernetesPrefix(shared.control)).toEqual({ prefix: '/z/' });
});

it('does not rule out Kubernetes if it skipped keys in an etcd that kube-apiserver compacts', async () => {
  const keys = numbered(100_000, KEY_LAYOUTS['one directory']);
  expect(await findKubernetesPrefix(store([...keys, 'compact_rev_key']))).toHaveProperty('unknown');
  expect(await findKubernetesPrefix(store(['/app/a', 'compact_rev_key']))).toEqual({});
});

it('finds each of 500 control planes, the default one first', async () => {
  const prefixes = ['/registry/', ...numbered(499, (i) => `/cluster-${i}/`).sort()];
  expect(await findControlPlanes(store(prefixes.flatMap(controlPlaneKeys)))).toEqual({ prefixes, isComplete: true });
});

it('counts the two prefixes of OpenShift as one control plane', async () => {
  const keys = [...controlPlaneKeys('/kubernetes.io/'), '/openshift.io/images/a', '/openshift.io/routes/a/b'];
  expect(await findControlPlanes(store(keys))).toMatchObject({ prefixes: ['/kubernetes.io/'] });
});

import { expect, it } from 'vitest';
import { findKubernetesPrefix, inferKubernetesPrefix } from '../../../src/harness/cluster/key-prefix.ts';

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

function store(keys: readonly string[]): Parameters<typeof findKubernetesPrefix>[0] {
  const range = ({ key = '', rangeEnd = '', limit = 0 }): Promise<object> => {
    const found = keys.filter((one) => one >= key && (rangeEnd === '\0' || one < rangeEnd));
    return Promise.resolve({ kvs: found.slice(0, limit).map((one) => ({ key: one })) });
  };
  return { range } as unknown as ReturnType<typeof store>;
}

it('finds the Kubernetes prefix after many other keys, and prefers a given prefix that has keys', async () => {
  const others = Array.from({ length: 5_000 }, (_, i) => `/app/${10_000 + i}`);
  expect(await findKubernetesPrefix(store(others))).toEqual({});
  expect(await findKubernetesPrefix(store([...others, '/z/minions/one']))).toEqual({ prefix: '/z/' });
  expect(await findKubernetesPrefix(store([...others, '/registry/a']), '/app/')).toEqual({ prefix: '/app/' });
  expect(await findKubernetesPrefix(store(['/registry/a']), '/typo/')).toEqual({ prefix: '/registry/' });
});

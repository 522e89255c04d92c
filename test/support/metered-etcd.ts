/** Answers Range requests over a list of keys, and adds up what they would cost etcd 3.6. */
import { createHash } from 'node:crypto';
import type { Ranges } from '../../src/harness/measure/cluster/key-ranges.ts';

const ZEROS = new Uint8Array(2 ** 21);

export function meteredEtcd(keys: readonly string[], valueBytes: (key: string) => number = () => 100) {
  const sorted = keys.toSorted();
  const cost = { requests: 0, visitedKeys: 0, loadedBytes: 0 };
  const indexOf = (key: string): number => {
    let [low, high] = [0, sorted.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (sorted[middle]! < key) low = middle + 1;
      else high = middle;
    }
    return low;
  };
  const range = ({ key = '', rangeEnd = '', limit = 0, countOnly = false }) => {
    const from = indexOf(key);
    const count = Math.max(0, (rangeEnd === '\0' ? sorted.length : indexOf(rangeEnd || `${key}\0`)) - from);
    const loaded = countOnly ? [] : sorted.slice(from, from + Math.min(count, (limit || count) + 1));
    cost.requests++;
    cost.visitedKeys += count;
    for (const each of loaded) cost.loadedBytes += valueBytes(each);
    const kvs = loaded.slice(0, limit || count).map((key) => ({ key, value: ZEROS.subarray(0, valueBytes(key)) }));
    return Promise.resolve({ header: { revision: 1 }, kvs, count, more: kvs.length < count });
  };
  return { cost, control: { range } as unknown as Ranges };
}

export function numbered(length: number, keyOf: (i: number) => string): string[] {
  return Array.from({ length }, (_, i) => keyOf(i));
}

const hash = (i: number): string => createHash('md5').update(`${i}`).digest('hex');

/** How applications other than Kubernetes name their keys. */
export const KEY_LAYOUTS = {
  'one directory': (i: number) => `/app/segments/${String(i).padStart(8, '0')}`,
  'a directory each': (i: number) => `/app/sessions/${hash(i)}/state`,
  'a numbered series': (i: number) => `/key-${i}`,
  'numbered directories': (i: number) => `/shard-${i % 50}/${i}`,
  'no directory': (i: number) => hash(i),
};

/** As in a real cluster, the first key does not reveal the prefix. */
export function controlPlaneKeys(prefix: string): string[] {
  return [
    'acme.cert-manager.io/orders/shop/web',
    'namespaces/default',
    ...numbered(3, (i) => `minions/node-${i}`),
    ...numbered(60, (i) => `pods/default/pod-${i}`),
    ...numbered(40, (i) => `secrets/default/secret-${i}`),
  ].map((key) => prefix + key);
}

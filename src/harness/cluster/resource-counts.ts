/**
 * Counts the objects of each resource type without reading them all, by skipping from the first key of one type to the
 * first key of the next.
 */
import { prefixEnd } from '../../common/base/bytes.ts';
import type { ControlClient } from './control/index.ts';
import { inferKubernetesPrefix, objectRoots } from './key-prefix.ts';
import { hasNonSensitiveNames, resourceFromPath } from './resources.ts';
import { sum } from '../stats/index.ts';

export interface Kind {
  /** The resource type as it appears in keys, such as `pods` or `cert-manager.io/certificates`. */
  readonly name: string;
  /** The key prefix with a trailing slash, or the full key for a standalone key. */
  readonly prefix: string;
  readonly count: number;
}

type Ranges = Pick<ControlClient, 'range'>;

/**
 * Source: kube-apiserver stores services and endpoints under one name, and OpenShift's oauth-apiserver does so for all
 * its types.
 */
const GROUPED = /^(services|oauth)$|\./;

/**
 * Returns the resource types, largest first. `prefix` is --etcd-prefix with a trailing slash. Stops after more than
 * `maxTypes` types.
 */
export async function countObjectsByType(control: Ranges, prefix: string, maxTypes = Infinity): Promise<Kind[]> {
  const kinds = await Promise.all(objectRoots(prefix).map((root) => countTypesUnder(control, root, maxTypes)));
  return kinds.flat().sort((a, b) => b.count - a.count);
}

async function countTypesUnder(control: Ranges, root: string, maxTypes: number): Promise<Kind[]> {
  const kinds: Kind[] = [];
  // etcd counts all keys in a range even with limit 1, so search one initial letter at a time.
  const letters = Array.from('abcdefghijklmnopqrstuvwxyz{', (letter) => root + letter);
  for (const [i, end] of [...letters, prefixEnd(root)].entries()) {
    for (let from = i === 0 ? root : letters[i - 1]!; from < end && kinds.length <= maxTypes;) {
      const { kvs } = await control.range({ key: from, rangeEnd: end, limit: 1, keysOnly: true, serializable: true });
      const key = kvs[0]?.key;
      if (key === undefined) break;
      const prefix = resourceTypePrefix(key, root);
      if (prefix === undefined) {
        kinds.push({ name: key.slice(root.length), prefix: key, count: 1 });
        from = `${key}\0`;
        continue;
      }
      const typeScope = { key: prefix, rangeEnd: prefixEnd(prefix) };
      const { count } = await control.range({ ...typeScope, countOnly: true, serializable: true });
      kinds.push({ name: prefix.slice(root.length, -1), prefix, count });
      from = typeScope.rangeEnd;
    }
  }
  return kinds;
}

/** Returns undefined for a key directly below the root. */
export function resourceTypePrefix(key: string, root: string): string | undefined {
  const words = key.slice(root.length).split('/');
  const depth = words.length > 2 && GROUPED.test(words[0]!) ? 2 : 1;
  return words.length > depth ? `${root}${words.slice(0, depth).join('/')}/` : undefined;
}

/** Returns the resource type of a Kubernetes key, and the key with any potentially secret name redacted. */
export function describeKey(key: string): { readonly resource: string | undefined; readonly shown: string } {
  const prefix = inferKubernetesPrefix(key);
  const root = prefix && objectRoots(prefix).find((root) => key.startsWith(root));
  if (!root) return { resource: undefined, shown: `${/^\/[^/]+\//.exec(key)?.[0] ?? ''}…` };
  const typeScope = resourceTypePrefix(key, root);
  // The key is the range end of a list, or one of kube-apiserver's internal keys.
  if (typeScope === undefined) return { resource: undefined, shown: /\/[a-z_]+0?$/.test(key) ? key : `${root}…` };
  const resource = resourceFromPath(typeScope.slice(root.length, -1));
  const isKindOnly = key === typeScope || (typeScope.includes('.') && /^[a-z]+0$/.test(key.slice(typeScope.length)));
  return { resource, shown: isKindOnly || hasNonSensitiveNames(resource) ? key : `${typeScope}…` };
}

/** Mean size in bytes of a sample of objects, including their keys. The values are discarded immediately. */
export async function sampleObjectBytes(control: Ranges, { prefix }: Kind, limit = 20): Promise<number | undefined> {
  const { kvs } = await control.range({ key: prefix, rangeEnd: prefixEnd(prefix), limit, serializable: true });
  if (kvs.length === 0) return undefined;
  return sum(kvs, ({ key, value }) => key.length + value.length) / kvs.length;
}

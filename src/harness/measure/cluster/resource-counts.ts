/**
 * Counts the objects of each resource type without reading them all, by skipping from the first key of one type to the
 * first key of the next.
 */
import { MIB } from '../../../common/base/byte-units.ts';
import { prefixEnd } from '../../../common/base/bytes.ts';
import { inferKubernetesPrefix, objectRoots } from './key-prefix.ts';
import { type CountedRange, countKeys, keyValueBytes, prefixRange, type Ranges } from './key-ranges.ts';
import { sampleKeys } from './key-sample.ts';
import { hasNonSensitiveNames, resourceFromPath } from './resources.ts';
import { sum } from '../../base/stats/index.ts';

export interface Kind {
  /** The resource type as it appears in keys, such as `pods` or `cert-manager.io/certificates`. */
  readonly name: string;
  /** The key prefix with a trailing slash. */
  readonly prefix: string;
  readonly count: number;
}

export interface TypeCounts {
  /** Largest first. */
  readonly kinds: Kind[];
  /** The keys that belong to none of the types. Their names can be secrets. */
  readonly rest: CountedRange[];
}

/** Assumed: more resource types than a cluster has objects of, even with the custom resources of several cloud providers. */
const MAX_KUBERNETES_TYPES = 1_000;
/** Assumed: Kubernetes has a few keys without a type, such as `health`. More of them belong to another application. */
const MAX_STRAY_NAMES = 3;
/** Built-in resource types have no digits, and API groups have dots. */
const KUBERNETES_TYPE = /^\D+$|\./;
/** Assumed: enough for a rough mean size. */
const SIZE_SAMPLE = { positions: 3, maxBytes: 2 * MIB };

/**
 * Source: kube-apiserver stores services and endpoints under one name, and OpenShift's oauth-apiserver does so for all
 * its types.
 */
const GROUPED = /^(services|oauth)$|\./;

/**
 * Counts the keys under `prefix`, which has a trailing slash. With `maxTypes`, the keys are not those of Kubernetes: a type can have any
 * name, and the first key without a type ends the listing.
 */
export async function countObjectsByType(control: Ranges, prefix: string, maxTypes?: number): Promise<TypeCounts> {
  const kinds: Kind[] = [];
  const rest: CountedRange[] = [];
  const isDone = (): boolean =>
    maxTypes === undefined ? kinds.length >= MAX_KUBERNETES_TYPES : kinds.length >= maxTypes || rest.length > 0;
  for (const { root, key: start, rangeEnd } of objectRoots(prefix).flatMap(splitByInitial)) {
    for (let from = start; from < rangeEnd;) {
      if (isDone()) {
        rest.push({ key: from, rangeEnd, count: await countKeys(control, { key: from, rangeEnd }) });
        break;
      }
      const { kvs, count } = await control.range({ key: from, rangeEnd, limit: 1, keysOnly: true, serializable: true });
      const key = kvs[0]?.key;
      if (key === undefined) break;
      const typePrefix = resourceTypePrefix(key, root);
      const name = typePrefix?.slice(root.length, -1) ?? '';
      const isType = typePrefix !== undefined && (maxTypes !== undefined || KUBERNETES_TYPE.test(name));
      if (!isType && rest.length >= MAX_STRAY_NAMES) {
        rest.push({ key, rangeEnd, count });
        break;
      }
      const range = typePrefix === undefined ? { key, rangeEnd: `${key}\0` } : prefixRange(typePrefix);
      const counted = { ...range, count: await countKeys(control, range) };
      if (isType) kinds.push({ name, prefix: typePrefix, count: counted.count });
      else rest.push(counted);
      from = range.rangeEnd;
    }
  }
  return { kinds: kinds.sort((a, b) => b.count - a.count), rest: rest.filter(({ count }) => count > 0) };
}

/** etcd visits all keys of a range even with limit 1, so the types are listed one initial letter at a time. */
function splitByInitial(root: string): { root: string; key: string; rangeEnd: string }[] {
  const starts = [root, ...Array.from('abcdefghijklmnopqrstuvwxyz{', (letter) => root + letter)];
  return starts.map((key, i) => ({ root, key, rangeEnd: starts[i + 1] ?? prefixEnd(root) }));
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
export async function sampleObjectBytes(control: Ranges, { prefix, count }: Kind): Promise<number | undefined> {
  const { objects } = await sampleKeys(control, [{ ...prefixRange(prefix), group: prefix, count }], SIZE_SAMPLE);
  if (objects.length === 0) return undefined;
  return sum(objects, ({ kv, weight }) => weight * keyValueBytes(kv)) / sum(objects, ({ weight }) => weight);
}

/**
 * Which kinds of objects a cluster holds, and how many of each, without reading them all: from the first key of a kind to the first key
 * after it, with a count for each.
 */
import { prefixEnd } from '../../common/base/bytes.ts';
import type { ControlClient } from './control/index.ts';
import { kubernetesPrefixOf, objectRoots } from './key-prefix.ts';
import { hasHarmlessNames, resourceOfPath } from './resources.ts';
import { sum } from '../results/stats/index.ts';

export interface Kind {
  /** As in the keys of kube-apiserver: `pods`, `cert-manager.io/certificates`. */
  readonly name: string;
  /** The start of its keys, with a slash at the end; a single key has no slash. */
  readonly prefix: string;
  readonly count: number;
}

type Ranges = Pick<ControlClient, 'range'>;

/** Source: kube-apiserver keeps services and their endpoints under one name, and OpenShift's oauth-apiserver all its kinds. */
const GROUPED = /^(services|oauth)$|\./;

/** The most numerous first. `prefix` is kube-apiserver's --etcd-prefix with a slash at the end. The search ends after more than `most`. */
export async function countKinds(control: Ranges, prefix: string, most = Infinity): Promise<Kind[]> {
  const kinds = await Promise.all(objectRoots(prefix).map((root) => kindsBelow(control, root, most)));
  return kinds.flat().sort((a, b) => b.count - a.count);
}

async function kindsBelow(control: Ranges, root: string, most: number): Promise<Kind[]> {
  const kinds: Kind[] = [];
  // etcd counts all keys of a range even if it returns only the first. So one letter at a time.
  const letters = Array.from('abcdefghijklmnopqrstuvwxyz{', (letter) => root + letter);
  for (const [i, end] of [...letters, prefixEnd(root)].entries()) {
    for (let from = i === 0 ? root : letters[i - 1]!; from < end && kinds.length <= most;) {
      const { kvs } = await control.range({ key: from, rangeEnd: end, limit: 1, keysOnly: true, serializable: true });
      const key = kvs[0]?.key;
      if (key === undefined) break;
      const prefix = kindPrefix(key, root);
      if (prefix === undefined) {
        kinds.push({ name: key.slice(root.length), prefix: key, count: 1 });
        from = `${key}\0`;
        continue;
      }
      const ofKind = { key: prefix, rangeEnd: prefixEnd(prefix) };
      const { count } = await control.range({ ...ofKind, countOnly: true, serializable: true });
      kinds.push({ name: prefix.slice(root.length, -1), prefix, count });
      from = ofKind.rangeEnd;
    }
  }
  return kinds;
}

/** Undefined for a key that is directly below the root. */
export function kindPrefix(key: string, root: string): string | undefined {
  const words = key.slice(root.length).split('/');
  const depth = words.length > 2 && GROUPED.test(words[0]!) ? 2 : 1;
  return words.length > depth ? `${root}${words.slice(0, depth).join('/')}/` : undefined;
}

/** The resource of a key of Kubernetes, and the key without a name that may be a secret. */
export function describeKey(key: string): { readonly resource: string | undefined; readonly shown: string } {
  const prefix = kubernetesPrefixOf(key);
  const root = prefix && objectRoots(prefix).find((one) => key.startsWith(one));
  if (!root) return { resource: undefined, shown: `${/^\/[^/]+\//.exec(key)?.[0] ?? ''}…` };
  const ofKind = kindPrefix(key, root);
  // The end of a list, or one of kube-apiserver's own keys.
  if (ofKind === undefined) return { resource: undefined, shown: /\/[a-z_]+0?$/.test(key) ? key : `${root}…` };
  const resource = resourceOfPath(ofKind.slice(root.length, -1));
  const isKindOnly = key === ofKind || (ofKind.includes('.') && /^[a-z]+0$/.test(key.slice(ofKind.length)));
  return { resource, shown: isKindOnly || hasHarmlessNames(resource) ? key : `${ofKind}…` };
}

/** The mean size of some objects of a kind in bytes, keys included. The values are dropped at once. */
export async function sampleObjectBytes(control: Ranges, { prefix }: Kind, limit = 20): Promise<number | undefined> {
  const { kvs } = await control.range({ key: prefix, rangeEnd: prefixEnd(prefix), limit, serializable: true });
  if (kvs.length === 0) return undefined;
  return sum(kvs, ({ key, value }) => key.length + value.length) / kvs.length;
}

/** Detects whether an etcd holds Kubernetes data or that of another application, such as Patroni or APISIX, which may never compact it. */
import { ApiError } from '../../../common/api/index.ts';
import { type ByteString, prefixEnd } from '../../../common/base/bytes.ts';
import { OperationError } from '../../../common/base/errors.ts';
import type { ControlClient } from '../../cluster/control/index.ts';
import { findKubernetesPrefix, objectRoots } from '../../cluster/key-prefix.ts';
import { countObjectsByType, type Kind, resourceTypePrefix } from '../../cluster/resource-counts.ts';
import { formatSeconds } from '../../format/figures.ts';
import type { Observed } from './observed.ts';
import { areKubernetesPaths, resourceFromPath, decodeKey } from '../../cluster/resources.ts';
import { RETENTIONS_S } from '../../judge/plan/compaction.ts';

type Ranges = Pick<ControlClient, 'range'>;

export interface Store {
  /** The common key prefix. An empty root matches all keys. */
  readonly root: ByteString;
  readonly isKubernetes: boolean;
  readonly kinds: readonly Kind[];
}

/** The resource type of keys that cannot be classified. */
export const OTHER_KIND = 'other';
/** Assumed: with more directories than this, they are object names rather than resource types. */
export const MAX_KINDS = 30;
export const NO_KEYS =
  'this etcd has no keys, so its workload cannot be estimated: use etcdmark plan with --nodes N or --profile';

/** The resource type of a key. Reveals no other part of the key. */
export function resourceTypeFromKey(key: ByteString, keyPrefix: string): string {
  return parseKey(key, { root: keyPrefix, isKubernetes: false }).kind;
}

export interface KeyParts {
  readonly kind: string;
  readonly namespace?: string;
  readonly name?: string;
}

/** Splits a key into type, namespace and name. Only Kubernetes objects get a name, because other applications' keys can be secrets. */
export function parseKey(key: ByteString, store: Pick<Store, 'root' | 'isKubernetes'>): KeyParts {
  const root = objectRoots(store.root).find((root) => key.startsWith(root));
  const path = root && resourceTypePrefix(key, root)?.slice(root.length, -1);
  if (!path) return { kind: OTHER_KIND };
  const kind = resourceFromPath(path);
  if (!store.isKubernetes) return { kind };
  const rest = decodeKey(key.slice(root.length + path.length + 1));
  const slash = rest.indexOf('/');
  return slash === -1 ? { kind, name: rest } : { kind, namespace: rest.slice(0, slash), name: rest.slice(slash + 1) };
}

/**
 * The default prefixes of APISIX, Calico, Cilium, CoreDNS, Patroni and Vitess. Other applications may name directories after sessions or
 * tokens, so their directories count as resource types only if the user specifies the prefix.
 */
const ROOTS_WITH_KINDS = ['/apisix/', '/calico/', 'cilium/', '/skydns/', '/service/', '/vitess/'];

export function hasKnownKinds(root: ByteString): boolean {
  return ROOTS_WITH_KINDS.includes(root);
}

/** Returns `/service/` for `/service/pg/leader`, or an empty string if the key has no directory. */
export function firstDirectory(key: ByteString): ByteString {
  return /^\/?[^/]+\//.exec(key)?.[0] ?? '';
}

/** The range of all keys under `root`. etcd rejects an empty key, so an empty root starts at `\0`. */
export function prefixRange(root: ByteString): { key: ByteString; rangeEnd: ByteString } {
  return { key: root || '\0', rangeEnd: prefixEnd(root) };
}

/** Throws OperationError if there are no keys, or if not all can be searched. */
export async function findStore(control: Ranges, given?: string): Promise<Store> {
  const below = (root: string): ReturnType<Ranges['range']> =>
    control.range({ ...prefixRange(root), limit: 1, keysOnly: true, serializable: true });
  const { prefix, unknown } = await findKubernetesPrefix(control, given);
  const search = prefix !== undefined && prefix === given ? await findKubernetesPrefix(control) : { prefix, unknown };
  if (prefix !== undefined && (search.prefix ?? search.unknown) !== undefined) {
    // A single key directly under the root is not a resource type.
    const kinds = (await countObjectsByType(control, prefix)).filter((kind) => kind.prefix.endsWith('/'));
    if (areKubernetesPaths(kinds.map(({ name }) => name))) return { root: prefix, isKubernetes: true, kinds };
  }
  if (unknown !== undefined) {
    throw new OperationError(`found no Kubernetes data in this etcd, but ${unknown}: add --etcd-prefix PREFIX`);
  }
  const { count, kvs } = await below(given ?? '');
  if (count === 0) {
    throw new OperationError(
      given === undefined ? NO_KEYS : `this etcd has no keys under ${given}: check --etcd-prefix`,
    );
  }
  const directory = firstDirectory(kvs[0]!.key);
  const root = given ?? ((await below(directory)).count === count ? directory : '');
  const kinds = root === given || hasKnownKinds(root) ? await countObjectsByType(control, root, MAX_KINDS) : [];
  const hasKinds = kinds.length > 0 && kinds.length <= MAX_KINDS && kinds.every((kind) => kind.prefix.endsWith('/'));
  return { root, isKubernetes: false, kinds: hasKinds ? kinds : [{ name: OTHER_KIND, prefix: root, count }] };
}

/** The directory whose subdirectories are the resource types; empty if there are none. */
export function resourceRoot({ root, kinds }: Store): ByteString {
  return kinds[0]!.prefix === root ? '' : root;
}

/** The last compacted revision, or 0 if etcd was never compacted. */
export async function compactedRevision(control: Ranges, root: ByteString, newest: number): Promise<number> {
  let [lastCompacted, kept] = [0, newest];
  while (kept - lastCompacted > 1) {
    const revision = lastCompacted === 0 ? 1 : Math.floor((lastCompacted + kept) / 2);
    try {
      await control.range({ key: prefixRange(root).key, revision, countOnly: true, serializable: true });
      kept = revision;
    } catch (error) {
      if (!(error instanceof ApiError && error.name === 'compacted')) throw error;
      lastCompacted = revision;
    }
  }
  return lastCompacted === 0 ? 0 : kept;
}

/** The retention of an etcd without Kubernetes in which no compaction was observed. */
export const UNSEEN_RETENTION = { everyS: RETENTIONS_S[0], isSeen: false };
/** Assumed: a history older than this was compacted manually, not periodically. */
const MAX_RETENTION_S = 7 * 86_400;
const MIN_RETENTION_S = 60;

/**
 * Infers the retention of an etcd without Kubernetes. `historyS` is the age of its history: undefined if never compacted, Infinity without
 * writes.
 */
export function inferRetention(
  historyS: number | undefined,
): Required<Pick<Observed, 'retention'>> & { warnings: string[] } {
  if (historyS !== undefined && historyS <= MAX_RETENTION_S) {
    const everyS = Math.max(MIN_RETENTION_S, Math.round(historyS));
    const text = `This etcd retains about ${formatSeconds(everyS)} of history. Check that it is compacted at that interval, for example by --auto-compaction-retention.`;
    return { retention: { everyS, isSeen: true }, warnings: [text] };
  }
  return { retention: UNSEEN_RETENTION, warnings: [] };
}

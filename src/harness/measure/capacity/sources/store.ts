/** Detects whether an etcd holds Kubernetes data or that of another application, such as Patroni or APISIX, which may never compact it. */
import { ApiError } from '../../../../common/api/index.ts';
import { MIB } from '../../../../common/base/byte-units.ts';
import type { ByteString } from '../../../../common/base/bytes.ts';
import { OperationError } from '../../../../common/base/errors.ts';
import { COMPACTION_KEY, findControlPlanes, objectRoots } from '../../cluster/key-prefix.ts';
import {
  type CountedRange,
  countKeys,
  ifPermitted,
  prefixRange,
  type Ranges,
  rangesOutside,
  readFirstKeys,
} from '../../cluster/key-ranges.ts';
import { countObjectsByType, type Kind, resourceTypePrefix } from '../../cluster/resource-counts.ts';
import { formatSeconds } from '../../../base/format/figures.ts';
import type { Observed } from './observed.ts';
import { areKubernetesPaths, resourceFromPath, decodeKey } from '../../cluster/resources.ts';
import { RETENTIONS_S } from '../../../rules/planning/compaction.ts';

export interface Store {
  /** The common key prefix. An empty root matches all keys. */
  readonly root: ByteString;
  readonly isKubernetes: boolean;
  readonly kinds: readonly Kind[];
  /** The Kubernetes control planes outside `root`, with the number of their keys. */
  readonly otherControlPlanes: readonly Kind[];
  /** False if `otherRanges` can have more control planes. */
  readonly isSearchComplete: boolean;
  /** All remaining keys that the user may read. */
  readonly otherRanges: readonly CountedRange[];
}

/** The resource type of keys that cannot be classified. */
export const OTHER_KIND = 'other';
/** Assumed: with more directories than this, they are object names rather than resource types. */
export const MAX_KINDS = 30;
/** Assumed: the values that etcd may load to list the directories of another application. */
const MAX_LISTING_BYTES = 4 * MIB;
/** Both default prefixes, which other applications also use, and one more. */
const MAX_TRIED_PREFIXES = 3;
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

/** The keys that a plan describes by resource type, and those under the same root that have none. */
type Described = Pick<Store, 'root' | 'isKubernetes' | 'kinds' | 'otherRanges'>;

/** Accounts for every key. Throws OperationError if there are no keys, or if Kubernetes can be neither found nor ruled out. */
export async function findStore(control: Ranges, given?: string): Promise<Store> {
  const { prefixes, unknown, isComplete } = await findControlPlanes(control);
  const hasGivenKeys = given !== undefined && Boolean(await ifPermitted(countKeys(control, prefixRange(given))));
  // An application's directories can have the names of resource types, so a given prefix alone does not indicate Kubernetes.
  const candidates = !hasGivenKeys ? prefixes : prefixes.length > 0 || unknown !== undefined ? [given] : [];
  const kubernetes = await describeKubernetes(control, candidates.slice(0, MAX_TRIED_PREFIXES));
  if (kubernetes === undefined && unknown !== undefined && !hasGivenKeys && prefixes.length === 0) {
    throw new OperationError(`found no Kubernetes data in this etcd, but ${unknown}: add --etcd-prefix PREFIX`);
  }
  const described = kubernetes ?? (await describeApplication(control, given));
  const rejected = candidates.slice(0, candidates.indexOf(described.root) + 1);
  const others = described.isKubernetes ? prefixes.filter((prefix) => !rejected.includes(prefix)) : [];
  return { ...described, ...(await countOtherKeys(control, described, others)), isSearchComplete: isComplete };
}

/** Describes the first of the prefixes that has Kubernetes resource types. */
async function describeKubernetes(control: Ranges, prefixes: readonly ByteString[]): Promise<Described | undefined> {
  for (const root of prefixes) {
    const { kinds, rest } = await countObjectsByType(control, root);
    if (!areKubernetesPaths(kinds.map(({ name }) => name))) continue;
    return { root, isKubernetes: true, kinds, otherRanges: rest.filter(({ key }) => key !== `${root}health`) };
  }
  return undefined;
}

async function describeApplication(control: Ranges, given: ByteString | undefined): Promise<Described> {
  const { count, kvs, loadedBytes } = await readFirstKeys(control, prefixRange(given ?? ''), 1);
  if (count === 0) {
    throw new OperationError(
      given === undefined ? NO_KEYS : `this etcd has no keys under ${given}: check --etcd-prefix`,
    );
  }
  const root = given ?? (await findCommonDirectory(control, kvs[0]!.key));
  const undivided = { root, isKubernetes: false, kinds: [{ name: OTHER_KIND, prefix: root, count }], otherRanges: [] };
  if (root !== given && !hasKnownKinds(root)) return undivided;
  const maxKinds = Math.min(MAX_KINDS, Math.floor(MAX_LISTING_BYTES / loadedBytes));
  const { kinds, rest } = await countObjectsByType(control, root, maxKinds);
  return kinds.length > 0 && rest.length === 0 ? { ...undivided, kinds } : undivided;
}

/** The first directory of the first key if it has all keys, or else an empty string. */
async function findCommonDirectory(control: Ranges, firstKey: ByteString): Promise<ByteString> {
  const directory = firstDirectory(firstKey);
  if (directory === '') return '';
  return (await countKeys(control, rangesOutside([directory]).at(-1)!)) === 0 ? directory : '';
}

/** Counts the keys outside the described root. `prefixes` are those of the other control planes. */
async function countOtherKeys(
  control: Ranges,
  described: Described,
  prefixes: readonly ByteString[],
): Promise<Pick<Store, 'otherControlPlanes' | 'otherRanges'>> {
  const { root } = described;
  if (root === '') return { otherControlPlanes: [], otherRanges: [] };
  const otherControlPlanes: Kind[] = [];
  for (const prefix of prefixes.filter((prefix) => !prefix.startsWith(root) && !root.startsWith(prefix))) {
    // One key can resemble a Kubernetes object by chance, but every control plane has namespaces.
    if ((await countKeys(control, prefixRange(`${prefix}namespaces/`))) === 0) continue;
    otherControlPlanes.push({ name: OTHER_KIND, prefix, count: await countKeys(control, prefixRange(prefix)) });
  }
  const counted = [...objectRoots(root), ...otherControlPlanes.map(({ prefix }) => prefix), COMPACTION_KEY];
  const otherRanges = [...described.otherRanges];
  for (const range of rangesOutside(counted)) {
    const count = await ifPermitted(countKeys(control, range));
    if (count) otherRanges.push({ ...range, count });
  }
  return { otherControlPlanes, otherRanges };
}

/** The directory whose subdirectories are the resource types; empty if there are none. */
export function resourceRoot({ root, kinds }: Store): ByteString {
  return kinds[0]!.prefix === root ? '' : root;
}

/** The last compacted revision, or 0 if etcd was never compacted. */
export async function compactedRevision(control: Ranges, root: ByteString, newest: number): Promise<number> {
  let lastCompacted = 0;
  let kept = newest;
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

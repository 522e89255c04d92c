/** Finds the prefix under which Kubernetes stores its objects. kube-apiserver's --etcd-prefix can have any value. */
import { definedOf } from '../../../common/base/defined.ts';
import { countKeys, ifPermitted, prefixRange, type Ranges } from './key-ranges.ts';
import { searchDirectories } from './key-search.ts';

/** Source: kube-apiserver's default, and cluster-etcd-operator pkg/cmd/monitor/health/health.go. */
export const DEFAULT_KEY_PREFIXES = { kubernetes: '/registry/', openshift: '/kubernetes.io/' };

const OPENSHIFT_RESOURCE_PREFIX = '/openshift.io/';

/**
 * All object prefixes of a cluster. OpenShift stores its own resource types, such as images and routes, under a second
 * prefix.
 */
export function objectRoots(prefix: string): string[] {
  return prefix === DEFAULT_KEY_PREFIXES.openshift ? [prefix, OPENSHIFT_RESOURCE_PREFIX] : [prefix];
}

/** Keys that every kube-apiserver writes at startup, and that no etcdmark workload writes. */
const APISERVER_BOOTSTRAP_KEY =
  /^(.*?\/)(namespaces\/(default|kube-system)$|ranges\/serviceips$|apiregistration\.k8s\.io\/apiservices\/)/s;
/** Other applications also use "secrets" and "leases", so these match only in a built-in Kubernetes namespace. */
const OBJECT =
  /^(.*?\/)((pods|configmaps|serviceaccounts|replicasets|services\/specs)\/[^/]+|minions|masterleases|(secrets|leases|deployments)\/(default|kube-[a-z-]+))\/[^/]+$/s;
/** Workloads write simulated objects under /etcdmark or a random prefix. */
const WORKLOAD_PREFIX = /^\/etcdmark\/|\/[0-9a-f]{8}\/$/;
/** A custom resource can have the same name as a built-in one. */
const API_GROUP = /.\/[^/]+\.[^/]+\/$/;

/** Infers the prefix, with a trailing slash, from a key. A custom prefix can be inferred only from some resource types. */
export function inferKubernetesPrefix(key: string): string | undefined {
  const certain =
    Object.values(DEFAULT_KEY_PREFIXES).find((usual) => objectRoots(usual).some((root) => key.startsWith(root))) ??
    APISERVER_BOOTSTRAP_KEY.exec(key)?.[1];
  if (certain !== undefined) return certain;
  const likely = OBJECT.exec(key)?.[1];
  return likely === undefined || WORKLOAD_PREFIX.test(likely) || API_GROUP.test(likely) ? undefined : likely;
}

/**
 * kube-apiserver writes this key at each compaction, outside its prefix. The value is the revision to compact to, which is that of the
 * previous write. Source: pkg/storage/etcd3/compact.go of kubernetes/apiserver.
 */
export const COMPACTION_KEY = 'compact_rev_key';

/** Assumed: ten times as many as in Kamaji's benchmark. */
const MAX_CONTROL_PLANES = 1_000;

/** Without `prefix` and `unknown`, there is no sign of Kubernetes. */
export interface PrefixSearch {
  readonly prefix?: string;
  /** Why Kubernetes cannot be ruled out, as a clause. */
  readonly unknown?: string;
  /** Nothing points to Kubernetes, but the search skipped keys. */
  readonly isPartial?: true;
}

/** Tries the `given` prefix and the default prefixes, then searches the directories. Works without a leader. */
export async function findKubernetesPrefix(control: Ranges, given?: string): Promise<PrefixSearch> {
  const [usual] = await filterUsed(control, [given ?? [], Object.values(DEFAULT_KEY_PREFIXES)].flat());
  if (usual !== undefined) return { prefix: usual };
  const { prefixes, unknown, isComplete } = await searchPrefixes(control, 1);
  if (prefixes.length === 0 && unknown === undefined && !isComplete) return { isPartial: true };
  return definedOf({ prefix: prefixes[0], unknown });
}

export interface ControlPlanes extends Pick<PrefixSearch, 'unknown'> {
  readonly prefixes: readonly string[];
  /** False if the search skipped keys, among which there can be more control planes. */
  readonly isComplete: boolean;
}

/** Finds the prefixes of all control planes: first the default ones, and then the others in key order. */
export async function findControlPlanes(control: Ranges): Promise<ControlPlanes> {
  const usual = await filterUsed(control, Object.values(DEFAULT_KEY_PREFIXES));
  const search = await searchPrefixes(control, MAX_CONTROL_PLANES);
  return { ...search, prefixes: [...new Set([...usual, ...search.prefixes.toSorted()])] };
}

/** The prefixes that have keys which the user may read. */
async function filterUsed(control: Ranges, prefixes: readonly string[]): Promise<string[]> {
  const used: string[] = [];
  for (const prefix of new Set(prefixes)) {
    if (await ifPermitted(countKeys(control, prefixRange(prefix)))) used.push(prefix);
  }
  return used;
}

async function searchPrefixes(control: Ranges, maxPrefixes: number): Promise<ControlPlanes> {
  const exists = async (key: string): Promise<boolean> => (await countKeys(control, { key, rangeEnd: `${key}\0` })) > 0;
  const match = async (key: string, directories: readonly string[]): Promise<string | undefined> => {
    const inferred = inferKubernetesPrefix(key);
    if (inferred !== undefined) return objectRoots(inferred).find((root) => key.startsWith(root));
    // The first key of a control plane is often a custom resource, which does not reveal the prefix.
    const hasNamespace = await Promise.all(directories.map((directory) => exists(`${directory}namespaces/default`)));
    return directories[hasNamespace.indexOf(true)];
  };
  const search = await ifPermitted(searchDirectories(control, match, maxPrefixes));
  if (search === undefined)
    return { prefixes: [], isComplete: false, unknown: 'the user does not have permission to read all keys' };
  const prefixes = search.matches.map((root) =>
    root === OPENSHIFT_RESOURCE_PREFIX ? DEFAULT_KEY_PREFIXES.openshift : root,
  );
  const { isComplete } = search;
  if (prefixes.length > 0 || isComplete || !(await exists(COMPACTION_KEY))) return { prefixes, isComplete };
  return {
    prefixes,
    isComplete,
    unknown: `kube-apiserver has written its ${COMPACTION_KEY}, and there are too many keys to search all`,
  };
}

/** Where Kubernetes keeps its objects: below the --etcd-prefix of kube-apiserver, which can be anything. */
import { ApiError } from '../../common/api/index.ts';
import { prefixEnd } from '../../common/base/bytes.ts';
import type { ControlClient } from './control/index.ts';

/** Source: kube-apiserver's default, and cluster-etcd-operator pkg/cmd/monitor/health/health.go. */
export const USUAL_PREFIXES = { kubernetes: '/registry/', openshift: '/kubernetes.io/' };

const OPENSHIFT_OWN = '/openshift.io/';

/** All prefixes with objects of a cluster. OpenShift keeps its own kinds, such as images and routes, beside those of Kubernetes. */
export function objectRoots(prefix: string): string[] {
  return prefix === USUAL_PREFIXES.openshift ? [prefix, OPENSHIFT_OWN] : [prefix];
}

/** What every kube-apiserver writes when it starts, and no load of etcdmark does. */
const OWN_RECORD =
  /^(.*?\/)(namespaces\/(default|kube-system)$|ranges\/serviceips$|apiregistration\.k8s\.io\/apiservices\/)/s;
/** Other programs have "secrets" and "leases" too, so these count only in a namespace that Kubernetes creates. */
const OBJECT =
  /^(.*?\/)((pods|configmaps|serviceaccounts|replicasets|services\/specs)\/[^/]+|minions|masterleases|(secrets|leases|deployments)\/(default|kube-[a-z-]+))\/[^/]+$/s;
/** A load imitates objects, below /etcdmark or below a random name. */
const OF_A_LOAD = /^\/etcdmark\/|\/[0-9a-f]{8}\/$/;
/** A custom resource can be named like a built-in one. */
const API_GROUP = /.\/[^/]+\.[^/]+\/$/;

/** The prefix that a key gives away, with a slash at the end. Below an unusual prefix, only some kinds of objects do. */
export function kubernetesPrefixOf(key: string): string | undefined {
  const sure =
    Object.values(USUAL_PREFIXES).find((usual) => objectRoots(usual).some((root) => key.startsWith(root))) ??
    OWN_RECORD.exec(key)?.[1];
  if (sure !== undefined) return sure;
  const likely = OBJECT.exec(key)?.[1];
  return likely === undefined || OF_A_LOAD.test(likely) || API_GROUP.test(likely) ? undefined : likely;
}

/** With neither field, all keys were seen and none is of Kubernetes. */
export interface PrefixSearch {
  readonly prefix?: string;
  /** Why not all keys were seen, as a clause. */
  readonly unknown?: string;
}

/** etcd loads the values of a page even if it sends only keys. Source: assumed, so that a search takes seconds at most. */
const PAGE_KEYS = 2_000;
const MOST_PAGES = 250;

/** Tries the `given` prefix and the usual ones, and then reads the names of all keys. Needs no leader. */
export async function findKubernetesPrefix(
  control: Pick<ControlClient, 'range'>,
  given?: string,
): Promise<PrefixSearch> {
  /** Undefined without permission. */
  const keysIn = async (key: string, rangeEnd: string, limit: number): Promise<string[] | undefined> => {
    try {
      const { kvs } = await control.range({ key, rangeEnd, limit, keysOnly: true, serializable: true });
      return kvs.map((one) => one.key);
    } catch (error) {
      if (error instanceof ApiError && error.name === 'permissionDenied') return undefined;
      throw error;
    }
  };
  for (const prefix of [given ?? [], Object.values(USUAL_PREFIXES)].flat()) {
    if ((await keysIn(prefix, prefixEnd(prefix), 1))?.length === 1) return { prefix };
  }
  for (let page = 0, from = '\0'; page < MOST_PAGES; page++) {
    const keys = await keysIn(from, '\0', PAGE_KEYS);
    if (keys === undefined) return { unknown: 'the user does not have permission to read all keys' };
    const prefix = keys.map(kubernetesPrefixOf).find((one) => one !== undefined);
    if (prefix !== undefined) return { prefix };
    if (keys.length < PAGE_KEYS) return {};
    from = `${keys.at(-1)}\0`;
  }
  return { unknown: `only the first ${(PAGE_KEYS * MOST_PAGES).toLocaleString('en')} keys were searched` };
}

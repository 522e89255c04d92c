/** Normalizes resource type names from keys, profiles and kube-apiserver labels. */
import { type ByteString, bytesFrom } from '../../../common/base/bytes.ts';

/** Built-in Kubernetes API groups. Source: the directories of k8s.io/api, and the groups of the two extension servers. */
const BUILT_IN =
  /^([a-z]*|(admissionregistration|apiextensions|apiregistration|certificates|coordination|discovery|events|(flowcontrol|internal)\.apiserver|networking|node|rbac\.authorization|resource|scheduling|storage|storagemigration)\.k8s\.io)$/;

/** A custom resource keeps its group, because `nodes.longhorn.io` are not nodes. */
export function resourceName(resource: string, group: string): string {
  return BUILT_IN.test(group) ? resource : `${resource}.${group}`;
}

/** `name` is a result of `resourceName`. */
export function isCustomResource(name: string): boolean {
  return name.includes('.');
}

const STORED_AS = new Map([
  ['minions', 'nodes'],
  ['services/specs', 'services'],
]);

/** `path` is the resource part of a key, such as `minions` or `longhorn.io/nodes`. */
export function resourceFromPath(path: string): string {
  const words = decodeKey(path).split('/');
  if (words[0] === 'oauth') return words.join('');
  return STORED_AS.get(path) ?? resourceName(words.at(-1)!, words.at(-2) ?? '');
}

/** Keys are UTF-8. */
export function decodeKey(key: ByteString): string {
  return /[\x80-\xff]/.test(key) ? new TextDecoder().decode(bytesFrom(key)) : key;
}

/** Built-in resource types whose object names are not sensitive. */
const BUILT_IN_RESOURCES = new Set(
  `apiservices clusterrolebindings clusterroles configmaps controllerrevisions cronjobs csinodes csistoragecapacities
  customresourcedefinitions daemonsets deployments endpoints endpointslices events flowschemas horizontalpodautoscalers ingress
  ingresses jobs leases masterleases mutatingwebhookconfigurations namespaces networkpolicies nodes persistentvolumeclaims
  persistentvolumes poddisruptionbudgets pods replicasets resourcequotas rolebindings roles serviceaccounts services statefulsets
  validatingwebhookconfigurations volumeattachments`.split(/\s+/),
);

/** API groups of operators that create many objects and name them after workloads or hosts. */
const NON_SENSITIVE_GROUP =
  /\.(?:tekton\.dev|argoproj\.io|fluxcd\.io|cert-manager\.io|cilium\.io|projectcalico\.org|istio\.io|longhorn\.io|karpenter\.sh|keda\.sh|kyverno\.io|wgpolicyk8s\.io|aquasecurity\.github\.io|monitoring\.coreos\.com|operators\.coreos\.com|cluster\.x-k8s\.io|velero\.io|kubevirt\.io)$/;

export function isBuiltInResource(resource: string): boolean {
  return BUILT_IN_RESOURCES.has(resource);
}

/** Other applications also use the /registry prefix. `paths` are the directories below it. */
export function areKubernetesPaths(paths: readonly string[]): boolean {
  return paths.some(
    (path) =>
      /^[a-z][^/]*\.[a-z]+\/[a-z]+$/.test(path) || path === 'secrets' || isBuiltInResource(resourceFromPath(path)),
  );
}

/**
 * Other object names can be credentials: OpenShift before 4.6 uses the token as its name, and Dex the authorization
 * code.
 */
export function hasNonSensitiveNames(resource: string): boolean {
  return isBuiltInResource(resource) || NON_SENSITIVE_GROUP.test(resource);
}

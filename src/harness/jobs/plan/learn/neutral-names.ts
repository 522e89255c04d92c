/**
 * Anonymizes resource types, which can contain private names: a database in Patroni's keys, or a company in a custom
 * resource.
 */

/** Resource types that kube-apiserver stores, as named in its keys. `other` covers keys without a resource type. */
const BUILT_IN_RESOURCES =
  `apiservices certificatesigningrequests clusterrolebindings clusterroles configmaps controllerrevisions
  controllers cronjobs csidrivers csinodes csistoragecapacities customresourcedefinitions daemonsets deployments endpoints
  endpointslices events flowschemas horizontalpodautoscalers ingress ingressclasses ipaddresses jobs leases limitranges
  masterleases mutatingwebhookconfigurations namespaces networkpolicies nodes other persistentvolumeclaims
  persistentvolumes poddisruptionbudgets pods podtemplates priorityclasses prioritylevelconfigurations ranges replicasets
  resourceclaims resourcequotas resourceslices rolebindings roles runtimeclasses secrets serviceaccounts servicecidrs
  services statefulsets storageclasses validatingwebhookconfigurations volumeattachments`.split(/\s+/);

/** Built-in resource types keep their names. Others become `custom-a`, `custom-b` and so on. */
export function anonymizeResourceTypes(kinds: Iterable<string>): Map<string, string> {
  let count = 0;
  return new Map(
    [...new Set(kinds)].map((kind) => [
      kind,
      BUILT_IN_RESOURCES.includes(kind) ? kind : `custom-${toLetters(count++)}`,
    ]),
  );
}

function toLetters(number: number): string {
  return (number < 26 ? '' : toLetters(Math.floor(number / 26) - 1)) + String.fromCharCode(97 + (number % 26));
}

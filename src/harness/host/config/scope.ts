/** The sections of each format that configure another program, and the entries in them that still concern etcd. */
import type { Detail } from './config.ts';
import { namePattern } from './details.ts';

/** A component's CPU and memory come from the host that etcd runs on. */
const COMPONENT = /etcd|^\.resources\b/i;
/** Source: kube-apiserver's "Etcd flags", --event-ttl, and the feature gates of its storage layer and watch cache. */
const API_SERVER =
  /etcd|^\.resources\b|storage|compact|encryption|kms|event-ttl|lease-reuse|delete-collection|garbage-collector|watch-?(cache|list)|FromCache|Cache(Watch|Inconsistency)|List(Chunking|Cost)|WatchObjectDecode/i;
/** Source: the kubelet's flags and KubeletConfiguration. It divides the host's CPU and memory, and can run etcd as a static pod. */
const KUBELET =
  /etcd|reserved|allocatable|eviction-?(hard|soft)|cpu|memory|swap|topology-?manager|cgroup(?!-?driver)|staticPod|ManifestsDirectory|pod-manifest|root-dir|[.[]config(-dir)?(\]|$)/i;
const ADD_ON = /etcd/i;

/** Sections without an exception may name etcd, as its Service does. */
type Row = readonly [sections: string, exception?: RegExp];

const rancherComponents = (names: string): string =>
  names.replace(/\S+/g, '$&-arg $&-image $&-extra-env $&-extra-mount');

const nodeFields = (names: string): string => names.replace(/\S+/g, 'InitConfiguration.$& JoinConfiguration.$&');

/** Source: the configuration references of Talos, kubeadm, k3s and RKE2. A section that is not listed may concern etcd. */
const OTHER_PROGRAMS = {
  talos: [
    ['cluster.apiServer KubeAPIServerConfig', API_SERVER],
    ['machine.kubelet KubeletConfig', KUBELET],
    [
      `cluster.scheduler cluster.controllerManager cluster.proxy cluster.coreDNS machine.controlPlane
      KubeSchedulerConfig KubeControllerManagerConfig KubeProxyConfig KubeCoreDNSConfig`,
      COMPONENT,
    ],
    [
      `cluster.network cluster.inlineManifests cluster.extraManifests cluster.extraManifestHeaders cluster.externalCloudProvider
      cluster.adminKubeconfig cluster.aggregatorCA cluster.serviceAccount machine.features.kubePrism machine.features.hostDNS
      machine.features.kubernetesTalosAPIAccess KubeNetworkConfig KubeFlannel*Config KubeInlineManifestConfig
      KubeExternalManifestConfig KubePrismConfig KubeTalosAPIAccessConfig KubeCredentialProviderConfig
      KubeAdmissionControlConfig KubeAuditPolicyConfig KubeAuthenticationConfig KubeAuthorizerConfig`,
      ADD_ON,
    ],
  ],
  kubeadm: [
    ['apiServer apiServerExtraArgs apiServerExtraVolumes', API_SERVER],
    [`KubeletConfiguration ${nodeFields('nodeRegistration.kubeletExtraArgs nodeRegistration.criSocket')}`, KUBELET],
    [
      `scheduler schedulerExtra* controllerManager controllerManagerExtra* proxy dns KubeProxyConfiguration
      KubeSchedulerConfiguration`,
      COMPONENT,
    ],
    ['networking InitConfiguration.skipPhases', ADD_ON],
    // kubeadm itself. Its binary selects etcd's version, and its schema does not.
    [
      `apiVersion.schema certificateValidityPeriod caCertificateValidityPeriod InitConfiguration.certificateKey
      JoinConfiguration.discovery ${nodeFields('apiVersion timeouts nodeRegistration.ignorePreflightErrors')}`,
    ],
  ],
  rancher: [
    [rancherComponents('kube-apiserver'), API_SERVER],
    ['kubelet-arg', KUBELET],
    [rancherComponents('kube-scheduler kube-controller-manager kube-proxy cloud-controller-manager'), COMPONENT],
    [
      `disable disable-scheduler disable-kube-proxy disable-cloud-controller disable-helm-controller disable-network-policy
      kube-controller-arg kube-cloud-controller-arg kube-cloud-controller-manager-arg cloud-provider-name cloud-provider-config
      cni flannel-* cluster-cidr service-cidr service-node-port-range cluster-dns cluster-domain resolv-conf egress-selector-mode
      ingress-controller enable-servicelb servicelb-namespace helm-job-image default-local-storage-path embedded-registry
      supervisor-metrics audit-policy-file pod-security-admission-config-file`,
      ADD_ON,
    ],
  ],
  manifest: [
    [
      `Service Ingress ServiceMonitor PodMonitor PrometheusRule PodDisruptionBudget Namespace
      ServiceAccount Role RoleBinding ClusterRole ClusterRoleBinding`,
    ],
  ],
} satisfies Record<string, readonly Row[]>;

export type Format = keyof typeof OTHER_PROGRAMS;

/** As in a mount of etcd's directory, or an add-on that defragments it. */
const ETCD_VALUE = /etcd|encryption-?(config|provider)/i;

export function markOutOfScope(details: readonly Detail[], format: Format): Detail[] {
  const rows = OTHER_PROGRAMS[format].map(([names, exception]: Row) => ({ section: namePattern([names]), exception }));
  // The members of a StatefulSet find each other through this Service, whatever ports it lists.
  const peerService = `Service[${details.find(({ name }) => name === 'StatefulSet.spec.serviceName')?.value}].spec.`;
  const isOutOfScope = ({ name, value }: Detail): boolean => {
    const row = rows.find(({ section }) => section.test(name));
    if (row === undefined) return false;
    if (row.exception === undefined) return !name.startsWith(peerService) || name.startsWith(`${peerService}ports`);
    return !row.exception.test(name.replace(row.section, '')) && !ETCD_VALUE.test(value);
  };
  return details.map((detail) => (isOutOfScope(detail) ? { ...detail, isOutOfScope: true } : detail));
}

/** The sections of each format that configure another program, and the entries in them that still concern etcd. */
import type { Detail } from './config.ts';
import { namePattern } from './details.ts';

const anyOf = (...patterns: RegExp[]): RegExp => new RegExp(patterns.map(({ source }) => source).join('|'), 'i');

/** A component's CPU and memory come from etcd's host, and its request limits and its lease set how often it writes. */
const COMPONENT = /etcd|^\.resources\b|(api|event|record|connection\.)-?(qps|burst)|leader-?elect/i;
/** Source: kube-controller-manager's flags. Its controllers delete objects, and their workers and periods set the rate of writes. */
const CONTROLLERS = anyOf(
  COMPONENT,
  /garbage-collector|gc-threshold|[.[]controllers\b|concurrent-|sync-period|(batch|monitor)-period|per-slice/,
);
/** Source: kube-apiserver's "Etcd flags", its limits on requests, and the feature gates of its storage layer and watch cache. */
const API_SERVER = anyOf(
  COMPONENT,
  /storage|compact|encryption|kms|event-ttl|lease-reuse|delete-collection|garbage-collector|inflight|priority-?and-?fairness|request-timeout/,
  /watch-?(cache|list)|FromCache|Cache(Watch|Inconsistency)|List(Chunking|Cost)|WatchObjectDecode|All(Alpha|Beta)|emulated-version/,
);
/** Source: the kubelet's flags and KubeletConfiguration. It reports its node, divides the host, and can run etcd as a static pod. */
const KUBELET = anyOf(
  COMPONENT,
  /node-?(status|lease)|reserved|allocatable|eviction-?(hard|soft)|cpu|memory|swap|topology-?manager|cgroup(?!-?driver)/,
  /staticPod|ManifestsDirectory|pod-manifest|manifest-url|root-dir|[.[]config(-dir)?(\]|$)/,
);
const ADD_ON = /etcd/i;

/** Sections without an exception may name etcd. */
type Row = readonly [sections: string, exception?: RegExp];

const rancherComponents = (names: string): string =>
  names.replace(/\S+/g, '$&-arg $&-image $&-extra-env $&-extra-mount');

const nodeFields = (names: string): string => names.replace(/\S+/g, 'InitConfiguration.$& JoinConfiguration.$&');

/** Source: the configuration references of Talos, kubeadm, k3s and RKE2. A section that is not listed may concern etcd. */
const OTHER_PROGRAMS = {
  talos: [
    ['cluster.apiServer KubeAPIServerConfig', API_SERVER],
    ['machine.kubelet KubeletConfig', KUBELET],
    ['cluster.controllerManager KubeControllerManagerConfig', CONTROLLERS],
    [
      'cluster.scheduler cluster.proxy cluster.coreDNS machine.controlPlane KubeSchedulerConfig KubeProxyConfig KubeCoreDNSConfig',
      COMPONENT,
    ],
    [
      `cluster.network cluster.inlineManifests cluster.extraManifests cluster.extraManifestHeaders cluster.externalCloudProvider
      cluster.discovery machine.logging cluster.adminKubeconfig cluster.aggregatorCA cluster.serviceAccount machine.features.kubePrism machine.features.hostDNS
      machine.features.kubernetesTalosAPIAccess KubeNetworkConfig KubeFlannel*Config KubeInlineManifestConfig
      KubeExternalManifestConfig KubePrismConfig KubeTalosAPIAccessConfig KubeCredentialProviderConfig
      KubeAdmissionControlConfig KubeAuditPolicyConfig KubeAuthenticationConfig KubeAuthorizerConfig`,
      ADD_ON,
    ],
    // The host's name servers, time servers and trusted roots, and where Talos sends its own logs and events.
    ['ResolverConfig TrustedRootsConfig KmsgLogConfig EventSinkConfig'],
    ['StaticHostConfig', ADD_ON],
    ['TimeSyncConfig', /^\.enabled$/],
  ],
  kubeadm: [
    ['apiServer apiServerExtraArgs apiServerExtraVolumes', API_SERVER],
    [`KubeletConfiguration ${nodeFields('nodeRegistration.kubeletExtraArgs nodeRegistration.criSocket')}`, KUBELET],
    ['controllerManager controllerManagerExtra*', CONTROLLERS],
    ['scheduler schedulerExtra* proxy dns KubeProxyConfiguration KubeSchedulerConfiguration', COMPONENT],
    [`networking ${nodeFields('skipPhases')}`, ADD_ON],
    // kubeadm itself. Its binary selects etcd's version, and its schema does not.
    [
      `apiVersion.schema certificateValidityPeriod caCertificateValidityPeriod InitConfiguration.certificateKey
      JoinConfiguration.discovery JoinConfiguration.controlPlane.certificateKey
      ${nodeFields('apiVersion timeouts nodeRegistration.ignorePreflightErrors')}`,
    ],
  ],
  rancher: [
    [rancherComponents('kube-apiserver'), API_SERVER],
    ['kubelet-arg', KUBELET],
    [rancherComponents('kube-controller-manager kube-controller'), CONTROLLERS],
    [
      rancherComponents(
        'kube-scheduler kube-proxy cloud-controller-manager kube-cloud-controller kube-cloud-controller-manager',
      ),
      COMPONENT,
    ],
    [
      `disable disable-scheduler disable-kube-proxy disable-cloud-controller disable-helm-controller disable-network-policy
      cloud-provider-* cni flannel-* cluster-cidr service-cidr service-node-port-range cluster-dns cluster-domain resolv-conf egress-selector-mode
      ingress-controller enable-servicelb servicelb-namespace helm-job-image default-local-storage-path embedded-registry
      supervisor-metrics audit-policy-file pod-security-admission-config-file https-listen-port tls-san-security pause-image
      image-credential-provider-* disable-default-registry-endpoint disable-controller-manager enable-pprof`,
      ADD_ON,
    ],
  ],
} satisfies Record<string, readonly Row[]>;

export type Distribution = keyof typeof OTHER_PROGRAMS;

/** As in a mount of etcd's directory, or an add-on that defragments it. */
const ETCD_VALUE = /etcd|encryption-?(config|provider)|EventRateLimit/i;
/** A whole manifest can mention another etcd, as Cilium's does. */
const ETCD_IN_MANIFEST =
  /\/etcd\b|etcd(ctl|utl)|etcd[\W_]{1,40}(defrag|snapshot|backup)|:2379|encryption-?(config|provider)/i;
/** The flags of these lists are in the value, because they could not be split. */
const UNSPLIT_FLAGS = /(-arg\+?|extraArgs|\[other arguments\])$/i;

export function markOutOfScope(details: readonly Detail[], format: Distribution): Detail[] {
  const rows = OTHER_PROGRAMS[format].map(([names, exception]: Row) => ({ section: namePattern([names]), exception }));
  const required = listEtcdVolumes(details);
  const isOutOfScope = ({ name, value }: Detail): boolean => {
    const row = rows.find(({ section }) => section.test(name));
    if (row === undefined || required.some((field) => name.startsWith(field))) return false;
    // Kubernetes reads an underscore in a flag as a dash.
    const entry = (name.replace(row.section, '') + (UNSPLIT_FLAGS.test(name) ? value : '')).replaceAll('_', '-');
    const mention = /manifest/i.test(name) && value.includes('\n') ? ETCD_IN_MANIFEST : ETCD_VALUE;
    return row.exception === undefined || !(row.exception.test(entry) || mention.test(value));
  };
  return details.map((detail) => (isOutOfScope(detail) ? { ...detail, isOutOfScope: true } : detail));
}

/** The API server's volumes that hold its encryption configuration or its etcd certificates. */
function listEtcdVolumes(details: readonly Detail[]): string[] {
  const paths = details.filter(({ name }) => /encryption-provider-config|etcd-(ca|cert|key)file/.test(name));
  return details
    .filter(({ name, value }) => name.endsWith('].mountPath') && paths.some((path) => path.value.startsWith(value)))
    .map(({ name }) => name.replace(/mountPath$/, ''));
}

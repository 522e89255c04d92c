/** The differences that the gate passes without a test. In a name, `*` stands for any text, and a field includes all its parts. */
import { namePattern } from '../host/config/details.ts';

const METADATA = `labels creationTimestamp resourceVersion uid generation managedFields
  annotations.*description annotations.kubernetes.io/change-cause annotations.kubernetes.io/config
  annotations.prometheus.io/* annotations.kubeadm.kubernetes.io/* annotations.kubectl.kubernetes.io/*`;

/** These may be edited, added and removed. */
const OPTIONAL = [
  // Labels, descriptions and the records of Kubernetes.
  METADATA.replace(/\S+/g, '*.metadata.$&'),
  'Pod.status StatefulSet.status Deployment.status StatefulSet.spec.selector Deployment.spec.selector Service[*].spec.selector',
  'Unit.Description Unit.Documentation SyslogIdentifier node-label machine.nodeLabels machine.nodeAnnotations KubeNodeConfig.labels',
  // Health probes.
  'container.livenessProbe container.readinessProbe container.startupProbe ETCDCTL_*',
  // Names and addresses. The number of members and the use of TLS are compared separately.
  'name initial-cluster initial-cluster-state initial-cluster-token initial-advertise-peer-urls advertise-client-urls',
  'listen-client-urls listen-peer-urls listen-metrics-urls container.ports etcd-expose-metrics',
  'clusterName controlPlaneEndpoint InitConfiguration.localAPIEndpoint InitConfiguration.nodeRegistration.name',
  'JoinConfiguration.nodeRegistration.name JoinConfiguration.controlPlane.localAPIEndpoint KubeClusterConfig.clusterName',
  'node-name node-ip node-external-ip advertise-address write-kubeconfig*',
  'cluster.clusterName cluster.controlPlane.endpoint machine.network.hostname HostnameConfig',
  'machine.network.nameservers machine.time.servers',
  // Where images come from.
  'image.registry imageRepository etcd.local.imageRepository system-default-registry private-registry machine.registries',
  '*.imagePullPolicy *.spec.imagePullSecrets RegistryMirrorConfig RegistryAuthConfig',
  // Privileges that etcd does not use, and the history of a rollout.
  '*.securityContext.allowPrivilegeEscalation *.spec.revisionHistoryLimit *.terminationMessagePolicy',
  // Where backups are uploaded, and how many are kept. Their schedule, compression and directory affect the disk.
  'etcd-s3-bucket etcd-s3-folder etcd-s3-region etcd-s3-endpoint* etcd-s3-retention etcd-snapshot-retention etcd-snapshot-name',
  'etcd-s3-timeout etcd-s3-skip-ssl-verify etcd-s3-config-secret',
  // The names in certificates, and tokens.
  'etcd.local.serverCertSANs etcd.local.peerCertSANs apiServer.certSANs tls-san machine.certSANs cluster.apiServer.certSANs',
  'token token-file agent-token agent-token-file machine.token cluster.token InitConfiguration.bootstrapTokens',
];

/** These may only be edited, because etcd works differently without them. */
const EDITABLE = [
  'Pod.metadata.name container.name listen-client-http-urls server discovery discovery-srv discovery-token',
  'cert-file key-file trusted-ca-file client-cert-file client-key-file'.replace(/\S+/g, '$& peer-$&'),
  'client-cert-allowed-hostname peer-cert-allowed-cn peer-cert-allowed-hostname machine.ca cluster.ca cluster.etcd.ca',
  'ETCD_ROOT_PASSWORD etcd-s3-access-key etcd-s3-secret-key cluster.secret',
  'certificates[*].mountPath certificates[*].hostPath.path certificates[*].secret.secretName',
];

const [OPTIONAL_NAME, EDITABLE_NAME] = [namePattern(OPTIONAL), namePattern(EDITABLE)];
/** What remains of a field whose harmless parts were removed. */
const EMPTY_FIELD = /\.(metadata(\.annotations)?|securityContext)$/;

export function isHarmless(name: string, isOnBothSides: boolean): boolean {
  return OPTIONAL_NAME.test(name) || EMPTY_FIELD.test(name) || (isOnBothSides && EDITABLE_NAME.test(name));
}

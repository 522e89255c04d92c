/** The settings that cannot affect etcd's performance. In a name, `*` stands for any text, and a field includes all its parts. */
import { namePattern } from '../../../measure/host/config/details.ts';

/** These may be edited, added and removed. */
const OPTIONAL = [
  // Labels and descriptions.
  'Unit.Description Unit.Documentation SyslogIdentifier node-label machine.nodeLabels machine.nodeAnnotations KubeNodeConfig.labels',
  // Names and addresses. The number of members and the use of TLS are compared separately.
  'name initial-cluster initial-cluster-state initial-cluster-token initial-advertise-peer-urls advertise-client-urls discovery-*',
  'listen-client-urls listen-peer-urls listen-metrics-urls socket-reuse-* etcd-expose-metrics ETCDCTL_*',
  'clusterName controlPlaneEndpoint InitConfiguration.localAPIEndpoint InitConfiguration.nodeRegistration.name',
  'JoinConfiguration.nodeRegistration.name JoinConfiguration.controlPlane.localAPIEndpoint KubeClusterConfig.clusterName',
  'node-name node-ip node-external-ip advertise-address write-kubeconfig*',
  'cluster.clusterName cluster.controlPlane.endpoint machine.network.hostname HostnameConfig',
  'machine.network.nameservers machine.time.servers',
  // The headers of Talos documents that are listed only in part.
  'KubeNodeConfig.apiVersion KubeClusterConfig.apiVersion',
  // Whether etcd may start on an architecture that it does not support.
  'ETCD_UNSUPPORTED_ARCH',
  // Where images come from.
  'image.registry imageRepository etcd.local.imageRepository system-default-registry private-registry machine.registries',
  'RegistryMirrorConfig RegistryAuthConfig RegistryTLSConfig',
  // When systemd starts etcd, and with which permissions.
  'Unit.After Unit.Before Unit.Conflicts Unit.*MountsFor Unit.StartLimit* Install.* Type Restart* StartLimit* Timeout*Sec KillMode',
  'User Group UMask PermissionsStartOnly NoNewPrivileges Protect* PrivateTmp PrivateDevices Read*Paths CapabilityBoundingSet',
  // Where backups are uploaded, and how many are kept. Their schedule, compression and directory affect the disk.
  'etcd-s3-bucket etcd-s3-folder etcd-s3-region etcd-s3-endpoint* etcd-s3-retention etcd-snapshot-retention etcd-snapshot-name',
  'etcd-s3-timeout etcd-s3-skip-ssl-verify etcd-s3-config-secret',
  // Who may connect, the names in certificates, and tokens.
  'cors host-whitelist client-cert-allowed-hostname peer-cert-allowed-* peer-skip-client-san-verification self-signed-cert-validity',
  'etcd.local.serverCertSANs etcd.local.peerCertSANs apiServer.certSANs tls-san machine.certSANs cluster.apiServer.certSANs',
  'token token-file agent-token agent-token-file machine.token cluster.token InitConfiguration.bootstrapTokens',
];

/** These may only be edited, because etcd works differently without them. */
const EDITABLE = [
  'listen-client-http-urls server discovery client-crl-file peer-crl-file',
  'cert-file key-file trusted-ca-file client-cert-file client-key-file'.replace(/\S+/g, '$& peer-$&'),
  'machine.ca cluster.ca cluster.etcd.ca *_PASSWORD etcd-s3-access-key etcd-s3-secret-key cluster.secret',
];

const [OPTIONAL_NAME, EDITABLE_NAME] = [namePattern(OPTIONAL), namePattern(EDITABLE)];

export function isUncheckedSetting(name: string, isOnBothSides: boolean): boolean {
  return OPTIONAL_NAME.test(name) || (isOnBothSides && EDITABLE_NAME.test(name));
}

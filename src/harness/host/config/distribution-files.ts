/** Reads the etcd settings in the configurations of kubeadm, k3s, RKE2 and Talos. */
import { UsageError } from '../../../common/base/errors.ts';
import {
  asEntries,
  asList,
  asMapping,
  assertSpelling,
  asText,
  type Detail,
  type Entry,
  type EtcdConfig,
  listDetails,
  type Mapping,
} from './config.ts';
import { keyAsFlag } from './etcd-yaml.ts';

type Defaults = NonNullable<EtcdConfig['defaults']>;

/** Source: talos internal/app/machined/pkg/system/services/etcd.go. kubeadm and k3s set these too. */
const COMMON_DEFAULTS: Defaults = [
  [
    ['watch-progress-notify-interval', '5s'],
    ['experimental-watch-progress-notify-interval', '5s'],
  ],
  [
    ['feature-gates', 'InitialCorruptCheck=true'],
    ['experimental-initial-corrupt-check', 'true'],
  ],
];
/** Source: kubernetes cmd/kubeadm/app/phases/etcd/local.go. */
const KUBEADM_DEFAULTS: Defaults = [...COMMON_DEFAULTS, [['snapshot-count', '10000']]];
/** Source: k3s pkg/etcd/etcd.go, which RKE2 uses too. */
const RANCHER_DEFAULTS: Defaults = [
  ...KUBEADM_DEFAULTS,
  [['heartbeat-interval', '500']],
  [['election-timeout', '5000']],
];

/** A k3s or RKE2 configuration has no header, and need not mention etcd. */
const RANCHER_KEY =
  /^(cluster-(init|cidr|dns|domain)|service-cidr|(agent-)?token(-file)?|tls-san|disable|cni|selinux|secrets-encryption|datastore-endpoint|(etcd|kube|kubelet|node|flannel|disable|write-kubeconfig|control-plane)-[a-z\d-]+)\+?$/;
const RELEVANT_RANCHER_FIELD =
  /^(data-dir|control-plane-resource-\w+|etcd-(snapshot-schedule-cron|disable-snapshots|extra-mount))\+?=/;
/** The flags of kube-apiserver that change etcd's workload. */
const WORKLOAD_FLAG = /etcd-(compaction-interval|servers-overrides)|watch-cache|event-ttl/;

export function readKubeadm(document: Mapping): EtcdConfig | undefined {
  const { kind, apiVersion: _apiVersion, etcd, ...others } = document;
  const { local, external } = asMapping(etcd);
  if (kind !== 'ClusterConfiguration' && (kind !== undefined || local === undefined)) return undefined;
  if (external) throw new UsageError('this cluster uses an external etcd: pass the configuration of that etcd');
  const misplaced = Object.keys(asMapping(etcd)).find((name) => name !== 'local' && name !== 'external');
  if (misplaced !== undefined) throw new UsageError(`unknown setting 'etcd.${misplaced}': use etcd.local.extraArgs`);
  const { extraArgs, extraEnvs, imageTag, ...fields } = asMapping(local);
  assertSpelling([...Object.keys(others), ...Object.keys(fields)], ['etcd', 'extraArgs', 'extraEnvs', 'imageTag']);
  return {
    flags: asEntries(extraArgs, 'extraArgs'),
    variables: asEntries(extraEnvs, 'extraEnvs'),
    defaults: KUBEADM_DEFAULTS,
    image: imageTag ? `etcd:${asText(imageTag)}` : undefined,
    details: [
      ...listDetails({ dataDir: '/var/lib/etcd', ...fields }, /^dataDir=/, 'etcd.local.'),
      // Without a tag, the Kubernetes version selects the etcd version.
      ...listDetails(others, imageTag ? undefined : /^kubernetesVersion=/),
      ...workloadDetails(asEntries(asMapping(others['apiServer'])['extraArgs'], 'extraArgs')),
    ],
  };
}

export function readRancher(document: Mapping): EtcdConfig | undefined {
  const names = Object.keys(document);
  if (!names.some((name) => RANCHER_KEY.test(name))) return undefined;
  if (document['datastore-endpoint'] || document['disable-etcd'] === 'true') {
    const setting = document['datastore-endpoint'] ? 'datastore-endpoint' : 'disable-etcd';
    throw new UsageError(
      `${setting} is set, so this server does not run etcd: pass the configuration of a server that does`,
    );
  }
  assertSpelling(names, ['etcd-arg', 'etcd-arg+']);
  const entries = (key: string): Entry[] =>
    [document[key], document[`${key}+`]].flatMap(asList).map((item) => {
      const [name = '', ...value] = asText(item).replace(/^-+/, '').split('=');
      return [name, value.length === 0 ? 'true' : value.join('=')];
    });
  const others = Object.entries(document).filter(([name]) => !/^etcd-(arg|extra-env|image)\+?$/.test(name));
  return {
    // k3s writes these arguments to a file for etcd's --config-file.
    keys: entries('etcd-arg').map(keyAsFlag),
    variables: entries('etcd-extra-env'),
    defaults: RANCHER_DEFAULTS,
    image: asText(document['etcd-image']),
    details: [
      ...listDetails(Object.fromEntries(others), RELEVANT_RANCHER_FIELD),
      ...workloadDetails(entries('kube-apiserver-arg')),
    ],
  };
}

export function readTalos(document: Mapping): EtcdConfig | undefined {
  const machine = asMapping(document['machine']);
  const { etcd, ...cluster } = asMapping(document['cluster']);
  const isControlPlane = /^(controlplane|init)$/.test(asText(machine['type'])) || 'apiServer' in cluster;
  if (machine['type'] === 'worker' || (etcd === undefined && !isControlPlane)) return undefined;
  const { extraArgs, image, ...fields } = asMapping(etcd);
  assertSpelling([...Object.keys(cluster), ...Object.keys(fields)], ['etcd', 'extraArgs', 'image']);
  return {
    flags: asEntries(extraArgs, 'extraArgs'),
    defaults: COMMON_DEFAULTS,
    image: asText(image),
    details: [
      ...listDetails(fields, undefined, 'cluster.etcd.'),
      ...listDetails(cluster, undefined, 'cluster.'),
      ...listDetails(machine, /^(install|disks|systemDiskEncryption|sysctls|sysfs|env)=/, 'machine.'),
      ...workloadDetails(asEntries(asMapping(cluster['apiServer'])['extraArgs'], 'extraArgs')),
    ],
  };
}

function workloadDetails(apiServerFlags: readonly Entry[]): Detail[] {
  return apiServerFlags
    .filter(([name]) => WORKLOAD_FLAG.test(name))
    .map(([name, value]) => ({ name: `kube-apiserver --${name}`, value, affectsPerformance: true }));
}

/** Names the files from which another tool generates etcd's configuration, and says what to pass instead. */
import { asList, asMapping, asText, type Mapping } from './config.ts';

export const GENERATED_FILE_TEXT =
  "If the file generates etcd's configuration, pass the result instead: a systemd unit, an environment file, etcd's YAML or a pod manifest";
const FLAG_LIST = 'pass a file with its etcd flags or ETCD_ variables, one per line';
const KUBEADM = 'pass the output of kubectl -n kube-system get configmap kubeadm-config -o yaml';
/** Source: the Talos configuration reference, EtcdConfig. */
const TALOS_ETCD_FIELD = /^(image|ca|extraArgs|subnet|(advertised|listen)Subnets|\$patch)$/;
const HELM_KEY = /^(replicaCount|replicas|image|global|persistence|resources|extraEnvVars|(full)?nameOverride)$/;

const hasGroup = (group: string) => (document: Mapping) => asText(document['apiVersion']).includes(group);
const hasKey = (key: RegExp) => (document: Mapping) => Object.keys(document).some((name) => key.test(name));

const FORMATS: readonly (readonly [matches: (document: Mapping) => boolean, name: string, advice: string])[] = [
  [
    hasGroup('cluster.x-k8s.io'),
    'a Cluster API resource',
    'pass its clusterConfiguration as a file of its own, or the kubeadm-config ConfigMap',
  ],
  [hasGroup('kind.x-k8s.io'), 'a kind configuration', KUBEADM],
  [hasGroup('kops'), 'a kOps cluster spec', FLAG_LIST],
  [hasGroup('k0sproject.io'), 'a k0s configuration', FLAG_LIST],
  [hasGroup('kustomize.config.k8s.io'), 'a Kustomization', 'pass the output of kubectl kustomize'],
  [hasKey(/^etcdClusters$/), 'a kOps cluster spec', FLAG_LIST],
  [
    hasKey(/^(talosVersion|talosImageURL)$/),
    'a talhelper configuration',
    'pass the patch with EtcdMemberConfig or cluster.etcd, or a control plane file from talhelper genconfig',
  ],
  [
    ({ op, path }) => Boolean(op && path),
    'a JSON patch',
    'pass the patched file, such as the output of talosctl machineconfig patch',
  ],
  [({ services, nodes }) => Boolean(services && nodes), 'an RKE configuration', FLAG_LIST],
  [hasKey(/^services$/), 'a Compose file', "move etcd's settings to an env_file, and pass that file"],
  [hasKey(/^etcd_/), 'Kubespray or Ansible variables', 'pass the generated environment file, such as /etc/etcd.env'],
  [isHelmValues, 'Helm values', 'pass the output of helm template'],
];

/** Helm values have no header. They nest their settings in ways that kubeadm, k3s and Talos do not. */
function isHelmValues(document: Mapping): boolean {
  if ('kind' in document || 'machine' in document) return false;
  const { etcd, cluster } = document;
  const fields = Object.keys(asMapping(asMapping(cluster)['etcd']));
  const hasSubchart = Object.values(document).some((value) => 'enabled' in asMapping(value));
  return (
    hasKey(HELM_KEY)(document) ||
    hasSubchart ||
    asList(etcd).some((own) => !hasKey(/^(local|external)$/)(asMapping(own))) ||
    fields.some((name) => !TALOS_ETCD_FIELD.test(name))
  );
}

/** Whether a file that does not parse starts like YAML or JSON, or at least half of its lines do. */
export function resemblesYaml(text: string): boolean {
  const lines = text.split('\n').filter((line) => !/^\s*(#|[[{]?\s*$)/.test(line));
  const isYaml = (line: string): boolean => /^[\s[{]*(---|%YAML|- |["']?[\w./<+-]+["']?\s*:(?![:=]))/.test(line);
  return (
    isYaml(lines[0] ?? '---') ||
    lines.filter((line) => isYaml(line) && !/[,;{]\s*$/.test(line)).length >= lines.length / 2
  );
}

/** Returns undefined if no document has one of these formats. */
export function describeOtherFormat(documents: readonly Mapping[]): string | undefined {
  const [, name, advice] = FORMATS.find(([matches]) => documents.some(matches)) ?? [];
  return name && `this looks like ${name}, which etcdmark does not read: ${advice}`;
}

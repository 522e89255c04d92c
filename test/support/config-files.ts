/** The same etcd settings in every supported format. */
type Settings = Readonly<Record<string, string>>;

const lines = (settings: Settings, line: (name: string, value: string) => string): string =>
  Object.entries(settings)
    .map(([name, value]) => `${line(name, value)}\n`)
    .join('');

export const variableName = (name: string): string => `ETCD_${name.toUpperCase().replaceAll('-', '_')}`;

const POD = `apiVersion: v1
kind: Pod
metadata:
  name: etcd
spec:
  containers:
  - name: etcd
    image: registry.k8s.io/etcd:3.6.16-0
`;
const kubeadm = (version: string): string =>
  `kind: InitConfiguration\n---\napiVersion: kubeadm.k8s.io/${version}\nkind: ClusterConfiguration\netcd:\n  local:\n    extraArgs:\n`;

const format =
  (head: string, line: (name: string, value: string) => string) =>
  (settings: Settings): string =>
    head + lines(settings, line);

export const CONFIG_FORMATS = {
  yaml: format('', (name, value) => `${name}: ${value}`),
  quotedYaml: format('---\n', (name, value) => `${name}: '${value}' # why`),
  environment: format('', (name, value) => `${variableName(name)}=${value}`),
  exports: format('#!/bin/sh\n', (name, value) => `export ${variableName(name)}="${value}" # it's needed`),
  unit: format('[Service]\nType=notify\nExecStart=/usr/bin/etcd \\\n', (name, value) => `  --${name} ${value} \\`),
  manifest: format(`${POD}    command:\n    - etcd\n`, (name, value) => `    - --${name}=${value}`),
  splitArguments: format(`${POD}    args:\n`, (name, value) => `    - -${name}\n    - ${value}`),
  podVariables: format(`${POD}    env:\n`, (name, value) => `    - { name: ${variableName(name)}, value: "${value}" }`),
  script: format(
    `${POD}    command:\n    - /bin/sh\n    - -ec\n    - |\n      mkdir -p /var/lib/etcd # don't fail\n      exec /usr/local/bin/etcd 2>&1 \\\n`,
    (name, value) => `        --${name} "${value}" \\`,
  ),
  kubeadmV1beta3: format(kubeadm('v1beta3'), (name, value) => `      ${name}: "${value}"`),
  kubeadmV1beta4: format(kubeadm('v1beta4'), (name, value) => `    - name: ${name}\n      value: "${value}"`),
  k3s: format('token: s3cret\netcd-arg:\n', (name, value) => `- "--${name}=${value}"`),
  talosMember: format(
    'machine:\n  type: controlplane\n  token: s3cret\n---\napiVersion: v1alpha1\nkind: EtcdMemberConfig\nextraArgs:\n',
    (name, value) => `  ${name}: ${value}`,
  ),
  talos: format(
    'kind: HostnameConfig\n---\nmachine:\n  token: s3cret\ncluster:\n  inlineManifests:\n  - contents: |\n      {{ .Labels }}\n  etcd:\n    extraArgs:\n',
    (name, value) => `      ${name}: ${value}`,
  ),
};

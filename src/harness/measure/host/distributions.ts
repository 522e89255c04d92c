/** The supported etcd distributions and their file locations. Their procedures are in runbook/vendors.ts. */

export const DISTRIBUTION_IDS = ['kubeadm', 'k3s', 'rke2', 'openshift', 'talos', 'kubespray', 'systemd'] as const;
export type DistributionId = (typeof DISTRIBUTION_IDS)[number];

export interface Distribution {
  readonly name: string;
  /** The default data directory. A running member may use a different one. */
  readonly dataDirectory: string;
  /** etcd nodes have the label node-role.kubernetes.io/ROLE. Absent if members need not be nodes. */
  readonly nodeRole?: string;
  /** The `--format` for this distribution's settings. Absent if an operator manages them. */
  readonly settingsFormat?: string;
  /** The file with a stopped member's settings: a static pod manifest, configuration file or environment file. */
  readonly settingsFile?: string;
  readonly certificates?: {
    /** Matches the path of etcd's CA certificate, prefixed with the process name if known. */
    readonly mark: RegExp;
    readonly dir: string;
    readonly caCert: RegExp;
    /** Client certificates, in order of preference. */
    readonly cert: readonly RegExp[];
  };
}

/** Source: k3s pkg/etcd/etcd.go and pkg/daemons/control/deps/deps.go, which RKE2 uses too. */
function rancher(name: string, mark: RegExp): Distribution {
  const server = `/var/lib/rancher/${name.toLowerCase()}/server`;
  return {
    name,
    dataDirectory: `${server}/db/etcd`,
    nodeRole: 'etcd',
    settingsFormat: name.toLowerCase(),
    settingsFile: `${server}/db/etcd/config`,
    certificates: {
      mark,
      dir: `${server}/tls/etcd`,
      caCert: /^server-ca\.crt$/,
      cert: [/^client\.crt$/, /^server-client\.crt$/],
    },
  };
}

export const DISTRIBUTIONS: Readonly<Record<DistributionId, Distribution>> = {
  // Source: kubernetes cmd/kubeadm/app/phases/etcd/local.go.
  kubeadm: {
    name: 'kubeadm',
    dataDirectory: '/var/lib/etcd',
    nodeRole: 'control-plane',
    settingsFormat: 'kubeadm-v1beta4',
    settingsFile: '/etc/kubernetes/manifests/etcd.yaml',
    certificates: {
      // Kubespray configures kubeadm to store the certificates in ssl/.
      mark: /\/kubernetes\/(pki|ssl)\/etcd\//,
      dir: '/etc/kubernetes/pki/etcd',
      caCert: /^ca\.crt$/,
      cert: [/^healthcheck-client\.crt$/, /^server\.crt$/],
    },
  },
  k3s: rancher('k3s', /(^k3s.*|\/k3s)\/server\/tls\/etcd\//),
  rke2: rancher('RKE2', /(^etcd .*|\/rke2)\/server\/tls\/etcd\//),
  // Source: cluster-etcd-operator bindata/etcd/.
  openshift: {
    name: 'OpenShift',
    dataDirectory: '/var/lib/etcd',
    nodeRole: 'master',
    certificates: {
      mark: /\/kubernetes\/static-pod-(certs|resources)\//,
      dir: '/etc/kubernetes/static-pod-resources/etcd-certs',
      caCert: /^configmaps\/(etcd-all-bundles\/server-ca-bundle|etcd-serving-ca\/ca-bundle)\.crt$/,
      cert: [/^secrets\/etcd-all-certs\/etcd-peer-.*\.crt$/],
    },
  },
  // Source: talos pkg/machinery/constants/constants.go.
  talos: {
    name: 'Talos',
    dataDirectory: '/var/lib/etcd',
    nodeRole: 'control-plane',
    settingsFormat: 'talos',
    certificates: {
      mark: /\/system\/secrets\/etcd\//,
      dir: '/system/secrets/etcd',
      caCert: /^ca\.crt$/,
      cert: [/^admin\.crt$/, /^server\.crt$/],
    },
  },
  // Source: kubespray roles/etcd/templates/etcd.env.j2.
  kubespray: {
    name: 'Kubespray',
    dataDirectory: '/var/lib/etcd',
    settingsFormat: 'kubespray',
    settingsFile: '/etc/etcd.env',
    certificates: {
      mark: /\/ssl\/etcd\/ssl\//,
      dir: '/etc/ssl/etcd/ssl',
      caCert: /^ca\.pem$/,
      cert: [/^admin-.*(?<!-key)\.pem$/, /^member-.*(?<!-key)\.pem$/],
    },
  },
  // Source: etcd contrib/systemd/etcd.service.
  systemd: { name: 'plain etcd', dataDirectory: '/var/lib/etcd', settingsFormat: 'systemd' },
};

/** Each distribution stores etcd's CA at a distinct path. Returns undefined for an unknown path. */
export function detectDistribution(caPath: string | undefined, program = ''): DistributionId | undefined {
  return DISTRIBUTION_IDS.find((id) => DISTRIBUTIONS[id].certificates?.mark.test(`${program} ${caPath ?? ''}`));
}

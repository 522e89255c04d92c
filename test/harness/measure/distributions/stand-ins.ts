/** A real etcd that is set up as a distribution does it, below a temporary folder and on free ports. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { execa } from 'execa';
import { stringify } from 'yaml';
import { freePorts } from '../../../../src/harness/measure/cluster/ports.ts';
import { peerPath } from '../../../support/peers.ts';

export interface Shape {
  readonly name: string;
  readonly program?: string;
  readonly settingsIn: 'flags' | 'environment' | 'file';
  readonly data: string;
  readonly wal?: string;
  readonly ca: string;
  /** The server's certificate, then that for clients. */
  readonly certs: readonly string[];
  readonly metrics?: 'http' | 'https';
  readonly isGrpcOnly?: boolean;
  readonly prefix: string;
  /** What its runbooks must say. */
  readonly restore: string;
  readonly grow: string;
}

function rancher(name: string, program: string): Shape {
  const id = name.toLowerCase();
  const tls = `/var/lib/rancher/${id}/server/tls/etcd`;
  return {
    name,
    program,
    settingsIn: 'file',
    data: `/var/lib/rancher/${id}/server/db/etcd`,
    ca: `${tls}/server-ca.crt`,
    certs: [`${tls}/server-client.crt`, `${tls}/client.crt`],
    metrics: 'http',
    isGrpcOnly: true,
    prefix: '/registry/',
    restore: '--etcd-s3=false',
    grow: `https://docs.${id}.io/`,
  };
}

const USUAL = { settingsIn: 'flags', data: '/var/lib/etcd', prefix: '/registry/' } as const;

export const SHAPES: readonly Shape[] = [
  {
    ...USUAL,
    name: 'kubeadm',
    ca: '/etc/kubernetes/pki/etcd/ca.crt',
    certs: ['/etc/kubernetes/pki/etcd/server.crt', '/etc/kubernetes/pki/etcd/healthcheck-client.crt'],
    metrics: 'http',
    restore: 'mv /etc/kubernetes/manifests/etcd.yaml',
    grow: 'kubeadm/high-availability',
  },
  rancher('k3s', 'k3s-server'),
  rancher('RKE2', 'etcd'),
  {
    ...USUAL,
    name: 'OpenShift',
    ca: '/etc/kubernetes/static-pod-certs/configmaps/etcd-all-bundles/server-ca-bundle.crt',
    certs: ['/etc/kubernetes/static-pod-certs/secrets/etcd-all-certs/etcd-serving-one.crt'],
    metrics: 'https',
    isGrpcOnly: true,
    prefix: '/kubernetes.io/',
    restore: 'etcdmark-watch',
    grow: 'docs.redhat.com',
  },
  {
    ...USUAL,
    name: 'Talos',
    ca: '/system/secrets/etcd/ca.crt',
    certs: ['/system/secrets/etcd/server.crt', '/system/secrets/etcd/admin.crt'],
    isGrpcOnly: true,
    restore: 'disaster-recovery',
    grow: 'scaling-up',
  },
  {
    ...USUAL,
    name: 'Kubespray',
    settingsIn: 'environment',
    ca: '/etc/ssl/etcd/ssl/ca.pem',
    certs: ['/etc/ssl/etcd/ssl/member-one.pem', '/etc/ssl/etcd/ssl/admin-one.pem'],
    restore: 'recover-control-plane',
    grow: 'nodes.md',
  },
  {
    name: 'plain etcd',
    settingsIn: 'file',
    data: '/srv/etcd',
    wal: '/fast/log',
    ca: '/etc/etcd/ca.crt',
    certs: ['/etc/etcd/server.crt'],
    prefix: '/tenants/blue/',
    restore: '/fast/log-before-',
    grow: '--peer-client-cert-auth=true',
  },
];

export interface StandIn {
  readonly root: string;
  readonly metricsUrl: string;
  /** The flags with which etcdctl and etcdmark connect. */
  readonly access: readonly string[];
  readonly pid: () => number;
  readonly start: () => void;
  readonly stop: () => Promise<void>;
}

export async function standIn(
  shape: Shape,
  root: string,
  pem: Readonly<Record<'cert' | 'key', Buffer>>,
): Promise<StandIn> {
  const file = (path: string, content: Buffer | string): string => {
    mkdirSync(dirname(root + path), { recursive: true });
    writeFileSync(root + path, content);
    return root + path;
  };
  const [server] = shape.certs.map((path) => ({
    'cert-file': file(path, pem.cert),
    'key-file': file(path.replace('.crt', '.key').replace('.pem', '-key.pem'), pem.key),
  }));
  const tls = { ...server!, 'trusted-ca-file': file(shape.ca, pem.cert), 'client-cert-auth': true };
  const [client, peer, http, metrics] = (await freePorts(4)).map((port) => `https://127.0.0.1:${port}`);
  const metricsUrl = shape.metrics === undefined ? client! : metrics!.replace('https', shape.metrics);
  const settings = {
    name: 'one',
    'data-dir': root + shape.data,
    ...(shape.wal && { 'wal-dir': root + shape.wal }),
    'listen-client-urls': client,
    'advertise-client-urls': client,
    ...(shape.isGrpcOnly && { 'listen-client-http-urls': http }),
    ...(shape.metrics && { 'listen-metrics-urls': metricsUrl }),
    'listen-peer-urls': peer,
    'initial-advertise-peer-urls': peer,
    'initial-cluster': `one=${peer}`,
    'heartbeat-interval': 250,
    'election-timeout': 2500,
  };
  const flat = [
    ...Object.entries({ ...settings, ...tls }),
    ...Object.entries(tls).map(([name, value]) => [`peer-${name}`, value] as const),
  ];
  const config = stringify({ ...settings, 'client-transport-security': tls, 'peer-transport-security': { ...tls } });
  const args = {
    flags: () => flat.map(([name, value]) => `--${name}=${value}`),
    file: () => [`--config-file=${file(`${shape.data}/config`, config)}`],
    environment: () => [],
  }[shape.settingsIn]();
  const variables = flat.map(
    ([name, value]) => [`ETCD_${name.toUpperCase().replaceAll('-', '_')}`, String(value)] as const,
  );
  const env = Object.fromEntries(shape.settingsIn === 'environment' ? variables : []);
  const program = `${root}/${shape.program ?? 'etcd'}`;
  symlinkSync(resolve(peerPath('etcd')), program);
  const options = { env, extendEnv: false, stdio: 'ignore', reject: false } as const;
  let child = execa(program, args, options);
  return {
    root,
    metricsUrl,
    access: [
      `--endpoints=${client}`,
      `--cacert=${tls['trusted-ca-file']}`,
      `--cert=${tls['cert-file']}`,
      `--key=${tls['key-file']}`,
    ],
    pid: () => child.pid!,
    start: () => {
      child = execa(program, args, options);
    },
    stop: async () => {
      child.kill('SIGKILL');
      await child;
    },
  };
}

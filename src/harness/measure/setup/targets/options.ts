/** The options that select a cluster, or describe the members to start. */
import { grouped, listOption, option, secret, toggle, withRules, type Option, type Rule } from '../options/options.ts';
import {
  keyPrefix,
  bytesSuchAs,
  existingDirectory,
  milliseconds,
  text,
  wholeNumber,
  inputFile,
  etcdBinary,
  diskModelName,
  commaSeparated,
} from '../options/value-kinds.ts';
import { RELEASES_URL } from '../../cluster/index.ts';

export const RELEASES_OPTION = {
  ...option('--releases', text('URL'), 'Base URL for etcd release downloads, such as a mirror', RELEASES_URL),
  rules: [{ usedWith: ['--etcd', '--baseline', '--config-file'] }],
};

/** Three members tolerate one failure, and are the usual size of a Kubernetes control plane. */
export const DEFAULT_MEMBERS = 3;
/** etcd recommends at most seven members. Up to nine are allowed, so that users can measure why. */
export const memberCount = wholeNumber(1, 9);

/** Connection options for a running cluster. The names match etcdctl's. */
export const CONNECTION_OPTIONS = {
  endpoints: option('--endpoints', commaSeparated('HOST:PORT'), 'Client endpoints of a running cluster'),
  cacert: option('--cacert', inputFile, 'CA certificate to verify the endpoints'),
  cert: option('--cert', inputFile, 'TLS client certificate'),
  key: option('--key', inputFile, 'TLS client key'),
  insecureSkipTlsVerify: toggle('--insecure-skip-tls-verify', 'Skip server certificate verification'),
  user: secret(option('--user', text('NAME:PASSWORD'), 'User name and password for authentication')),
  metricsEndpoints: option(
    '--metrics-endpoints',
    commaSeparated('URL'),
    'Metrics URLs of the members (default: the client endpoints)',
  ),
  etcdPrefix: option('--etcd-prefix', keyPrefix, 'Kubernetes key prefix (default: detected)'),
};

/** For commands that write to a running cluster. */
export const QUOTA_OPTION = option(
  '--quota',
  bytesSuchAs('2GiB'),
  'Smallest quota of any member; required if a member cannot be read',
);

/** `CONNECTION_OPTIONS` for commands that default to the local etcd; see `clusterSettings`. */
export const CLUSTER_OPTIONS = {
  ...CONNECTION_OPTIONS,
  endpoints: option(
    '--endpoints',
    commaSeparated('HOST:PORT'),
    'Client endpoints of the cluster (default: the etcd on this host)',
  ),
};

/** Options that make started members resemble production. They also apply to a gate's baseline and candidate. */
export const MEMBER_OPTIONS = {
  snapshot: withRules(
    option(
      '--snapshot',
      inputFile,
      'Start the members, with TLS, from a private copy of this etcd backup; list requests read its objects',
    ),
    {
      overrides: ['--database-size'],
      error: (flag) =>
        `${flag} and --snapshot cannot be combined: remove ${flag}, because the backup sets the database size`,
    },
  ),
  tls: toggle('--tls', 'Start the members with client and peer TLS, using generated certificates'),
  linkRttMs: withRules(option('--link-rtt-ms', milliseconds, 'Simulate this RTT between the started members, in ms'), {
    overrides: ['--peer-rtt-ms'],
    when: ({ linkRttMs, peerRttMs }) => linkRttMs !== 0 && linkRttMs !== peerRttMs,
    error: (flag) => `${flag} and --link-rtt-ms differ: remove ${flag}, because --link-rtt-ms sets the peer RTT`,
  }),
};

/** `CONNECTION_OPTIONS` with a rule added to each. */
export function connectionOptions(rule: Rule): typeof CONNECTION_OPTIONS {
  const entries = Object.entries<Option>(CONNECTION_OPTIONS).map(([name, base]) => [name, withRules(base, rule)]);
  return Object.fromEntries(entries) as typeof CONNECTION_OPTIONS;
}

function startedOnlyText(flag: string): string {
  const instead =
    flag === '--tls' ? 'use --cacert, --cert and --key for a running cluster' : `remove ${flag} or --endpoints`;
  return `${flag} applies only to members that etcdmark starts: ${instead}`;
}

export const TARGET_OPTIONS = grouped('Target (default: a temporary cluster of the bundled server)', {
  members: option('--members', memberCount, `Number of members to start (default: ${DEFAULT_MEMBERS})`),
  etcd: {
    ...option('--etcd', etcdBinary, 'Start a real etcd: a path, a name in PATH, or a version such as 3.6.18'),
    rules: [{ excludes: ['--endpoints'] }],
  },
  releases: RELEASES_OPTION,
  ...connectionOptions({ requires: ['--endpoints'], error: (flag) => `${flag} needs --endpoints` }),
  endpoints: withRules(
    CONNECTION_OPTIONS.endpoints,
    { overrides: ['--snapshot', '--tls', '--link-rtt-ms'], error: startedOnlyText },
    { overrides: ['--database-size'], when: ({ databaseBytes }) => databaseBytes !== 0, error: startedOnlyText },
    {
      excludes: ['--members', '--data-root', '--etcd-flag', '--config-file'],
      error: (flag) => `${flag} and --endpoints cannot be combined: remove ${flag}`,
    },
  ),
  quota: withRules(QUOTA_OPTION, { usedWith: ['--endpoints'] }),
  dataRoot: option(
    '--data-root',
    existingDirectory,
    'Directory for the members’ data (default: the temporary directory)',
  ),
  diskModel: withRules(
    option(
      '--disk-model',
      diskModelName,
      'Simulate a disk: gp3, io2:5000iops (see etcdmark disks), or a file from probe --save-model',
    ),
    { excludes: ['--endpoints'], error: () => startedOnlyText('--disk-model') },
  ),
  etcdFlag: listOption(
    '--etcd-flag',
    text('FLAG'),
    'Pass a flag to every started member, such as --etcd-flag=--heartbeat-interval=250',
  ),
  configFile: option(
    '--config-file',
    inputFile,
    'Apply the tuning settings of an etcd, kubeadm, k3s, RKE2 or Talos configuration, or of a pod manifest',
  ),
  ...MEMBER_OPTIONS,
});

const peer = listOption('--peer', text('HOST:PORT'), 'Measure the RTT to this peer, to recommend timeouts');

export const PEER_OPTIONS = {
  peerRttMs: option('--peer-rtt-ms', milliseconds, 'Peer RTT in ms, used to recommend timeouts'),
  peer,
};

export const LIVE_ETCD_OPTION = toggle('--live-etcd-at-risk', 'Allow load on a disk that a running etcd uses');

export const LOCAL_CLUSTER_OPTIONS = {
  members: option('--members', memberCount, 'Number of members', String(DEFAULT_MEMBERS)),
  port: option(
    '--port',
    wholeNumber(1, 65_535),
    'Client port of the first member; each member uses two consecutive ports (default: free ports)',
  ),
  dataDir: option(
    '--data-dir',
    existingDirectory,
    'Parent directory for temporary member data (default: the system temporary directory)',
  ),
  etcdFlag: listOption(
    '--etcd-flag',
    text('FLAG'),
    'Pass an etcd flag to every member; --data-dir=DIRECTORY keeps the data',
  ),
};

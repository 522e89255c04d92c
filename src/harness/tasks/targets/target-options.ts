/** Options that select the target etcd and describe the network between its members. */
import { posix } from 'node:path';
import { UsageError } from '../../../common/base/errors.ts';
import { splitAddresses } from '../../../common/base/units.ts';
import { controlOptions, settingsFromEnvironment, type ConnectionSettings } from '../../cluster/control/index.ts';
import type { StartedSpec, TargetSpec } from '../../cluster/index.ts';
import { findLocalCluster } from '../../diagnose/local-cluster.ts';
import { farthestPeer } from '../../judge/timeouts.ts';
import { hostTree, probePeers } from '../../probe/index.ts';
import type { Facts } from '../../results/run/index.ts';
import type { TaskContext } from '../context.ts';
import {
  grouped,
  listOption,
  option,
  secret,
  toggle,
  type Values,
  withRules,
  type Option,
  type Rule,
} from '../options/options.ts';
import {
  existingDirectory,
  milliseconds,
  text,
  wholeNumber,
  inputFile,
  etcdBinary,
  diskModelName,
  commaSeparated,
} from '../options/value-kinds.ts';
import { RELEASES_OPTION } from './released-etcd.ts';
import { definedOf } from '../../../common/base/defined.ts';
import { commandTarget } from '../../cluster/command-target.ts';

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
  etcdPrefix: option('--etcd-prefix', text('PREFIX'), 'Kubernetes key prefix (default: detected)'),
};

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

/** The target settings that follow from `MEMBER_OPTIONS`. */
export function memberSpec({
  snapshot,
  tls,
  linkRttMs,
}: Values<typeof MEMBER_OPTIONS>): Pick<StartedSpec, 'tls' | 'linkRttMs'> {
  return definedOf({ tls: tls || snapshot !== undefined || undefined, linkRttMs: linkRttMs || undefined });
}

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
    ...option('--etcd', etcdBinary, 'Start a real etcd: a path, a name in PATH, or a version such as 3.6.16'),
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
  dataRoot: option(
    '--data-root',
    existingDirectory,
    'Directory for the members’ data (default: the temporary directory)',
  ),
  diskModel: withRules(
    option(
      '--disk-model',
      diskModelName,
      'Simulate a disk for the bundled server: gp3, io2:5000iops (see etcdmark disks), or a file from probe --save-model',
    ),
    {
      excludes: ['--etcd', '--endpoints'],
      error: () => '--disk-model needs the bundled cluster: remove --etcd and --endpoints',
    },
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

/** The variables that --config-file sets for the members. */
export interface WithMemberEnv {
  readonly memberEnv?: StartedSpec['env'];
}

/** Builds the target from the options and the ETCDCTL_* variables. */
export function targetSpec(args: Values<typeof TARGET_OPTIONS> & WithMemberEnv, context: TaskContext): TargetSpec {
  const { etcd, endpoints, members, dataRoot, diskModel, etcdFlag, configFile, memberEnv } = args;
  if (endpoints !== undefined) {
    const settings = connectionSettings(args, context.env);
    const connection = { ...controlOptions(settings, context.signal), commandTarget: commandTarget(settings, context) };
    return { kind: 'endpoints', connection };
  }
  const shared = {
    members: members ?? DEFAULT_MEMBERS,
    flags: configFile === undefined ? etcdFlag : [...etcdFlag, `--config-file=${configFile}`],
    ...definedOf({ dataRoot, env: memberEnv }),
    ...memberSpec(args),
  };
  if (etcd !== undefined) return { kind: 'etcd', binary: etcd, ...shared };
  return { kind: 'bundled', ...shared, ...definedOf({ diskModel }) };
}

/** Connection settings from the options, falling back to the ETCDCTL_* variables. */
export function connectionSettings(
  args: Values<typeof CONNECTION_OPTIONS>,
  env: TaskContext['env'],
): ConnectionSettings {
  const typed = definedOf({
    endpoints: args.endpoints === undefined ? undefined : splitAddresses(args.endpoints),
    caCert: args.cacert,
    cert: args.cert,
    key: args.key,
    insecureSkipTlsVerify: args.insecureSkipTlsVerify || undefined,
    user: args.user,
    metricsEndpoints:
      args.metricsEndpoints === undefined ? undefined : splitAddresses(args.metricsEndpoints).map(metricsUrl),
    keyPrefix: args.etcdPrefix === undefined ? undefined : posix.join('/', args.etcdPrefix, '/'),
  });
  return { ...settingsFromEnvironment(env), ...typed };
}

/** Defaults to plain HTTP, because metrics ports rarely use TLS even if the client port does. */
function metricsUrl(address: string): string {
  const url = (address.includes('://') ? address : `http://${address}`).replace(/(:\d+)(\/metrics)?\/?$/, '$1');
  if (/^https?:\/\/[^/@]+:\d+$/.test(url) && URL.canParse(url)) return url;
  throw new UsageError('--metrics-endpoints needs a host and a port for each member: write http://10.0.0.1:2381');
}

/**
 * Like `connectionSettings`, but without endpoints it uses the etcd on this host, with the client certificates from its
 * installation.
 */
export function clusterSettings(
  args: Values<typeof CLUSTER_OPTIONS>,
  { env, progress }: Pick<TaskContext, 'env' | 'progress'>,
): ConnectionSettings {
  const typed = connectionSettings(args, env);
  const found = typed.endpoints === undefined ? findLocalCluster(hostTree()) : undefined;
  if (found === undefined) return typed;
  progress.note(`using the etcd on this host (${found.name}) at ${found.settings.endpoints?.join(', ')}`);
  return { ...found.settings, ...definedOf(typed) };
}

const peer = listOption('--peer', text('HOST:PORT'), 'Measure the RTT to this peer, to recommend timeouts');

export const PEER_OPTIONS = {
  peerRttMs: option('--peer-rtt-ms', milliseconds, 'Peer RTT in ms, used to recommend timeouts'),
  peer,
};

/** The highest peer RTT, from a flag or measured from this host. Empty if no such option is set. */
export async function peerFacts(
  { peerRttMs, peer: addresses, linkRttMs }: Values<typeof PEER_OPTIONS> & Partial<Values<typeof MEMBER_OPTIONS>>,
  { clock, signal }: TaskContext,
): Promise<Facts> {
  if (peerRttMs !== undefined && addresses.length > 0) {
    throw new UsageError('--peer-rtt-ms and --peer cannot be combined: remove one of them');
  }
  if (linkRttMs && addresses.length > 0)
    throw new UsageError('--link-rtt-ms and --peer cannot be combined: remove one of them');
  if (linkRttMs) return { peerRtt: { meanMs: linkRttMs, source: 'flag' } };
  if (peerRttMs !== undefined) return { peerRtt: { meanMs: peerRttMs, source: 'flag' } };
  if (addresses.length === 0) return {};
  const farthest = farthestPeer(await probePeers(addresses, clock, signal));
  if (farthest === undefined) {
    throw new UsageError(`--peer ${addresses.join(' ')} is this host: use a member on another host`);
  }
  return { peerRtt: farthest.rtt };
}

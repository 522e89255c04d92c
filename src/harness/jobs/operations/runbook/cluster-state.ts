/** Reads the cluster state that runbooks need: members, addresses, database sizes and roles. */
import type { Message } from '../../../../common/api/index.ts';
import { definedOf } from '../../../../common/base/defined.ts';
import {
  withControl,
  type ConnectionSettings,
  type ControlClient,
  type ControlOptions,
} from '../../../measure/cluster/control/index.ts';
import { DEFAULT_KEY_PREFIXES } from '../../../measure/cluster/key-prefix.ts';
import { NonMemberError } from '../../../measure/cluster/non-members.ts';
import { leaderlessMembers } from '../../../measure/cluster/leaderless.ts';
import { alarmedMembers, parseAlarms } from '../../../measure/cluster/running/alarms.ts';
import { assertNoProxy, readCluster, type RunningCluster } from '../../../measure/cluster/running/read-cluster.ts';
import { byName, type RunningMember } from '../../../measure/cluster/running/read-members.ts';
import { endpointToUrl } from '../../../measure/cluster/running/urls.ts';
import { parseMetrics, sumMetric } from '../../../measure/cluster/metrics/text.ts';
import { membersInDirectory, type StoredMember } from '../../../measure/cluster/stored-members.ts';
import { DISTRIBUTIONS, detectDistribution, type DistributionId } from '../../../measure/host/distributions.ts';
import { hostTree } from '../../../measure/host/index.ts';
import { installationAt, localInstallations, type Installation } from '../../../measure/host/installation.ts';
import { READ_TIMEOUT_MS } from '../../../results/diagnosis/timeline.ts';
import type { CommandTarget } from '../../../results/commands.ts';

export interface Directories {
  readonly dataDirectory: string;
  /** Set only with --wal-dir. */
  readonly walDirectory?: string | undefined;
}

/** Values from options, which override detected values. `{name}` in a directory expands to the member name. */
export interface Overrides extends Partial<Directories> {
  readonly distribution?: DistributionId;
}

export interface ClusterMember extends StoredMember {
  /** Empty for a member that has never started. */
  readonly endpoint: string;
  /** Set only if the member was found on this host. */
  readonly directories?: Directories;
  /** The member's status. Undefined if it is unreachable. */
  readonly status?: {
    readonly version: string;
    readonly isLeader: boolean;
    readonly revision: number;
    readonly appliedIndex: number;
    readonly databaseBytes: number;
    readonly inUseBytes: number;
    readonly alarms: readonly string[];
    readonly corruptIds?: readonly string[];
  };
}

/** The directories are those of a local member, or the distribution's defaults. */
export interface ClusterState extends Directories {
  readonly members: readonly ClusterMember[];
  /** Certificate paths and user name for the printed commands. Never includes a password. */
  readonly access: Pick<ConnectionSettings, 'caCert' | 'cert' | 'key' | 'insecureSkipTlsVerify'> & {
    readonly user?: string;
  };
  /** The target of suggested commands. Undefined if it is unknown, as with a backup. */
  readonly target?: CommandTarget | undefined;
  /** Flags from a local member that a new member also needs, such as the TLS flags. */
  readonly sharedFlags: readonly string[];
  readonly experimentalFlags?: readonly string[];
  /** The names in --initial-cluster, by peer URL. */
  readonly firstNames?: Readonly<Record<string, string>>;
  readonly version?: string | undefined;
  readonly distribution?: DistributionId | undefined;
  readonly isDistributionGuessed?: boolean;
  /** A linearizable read succeeded, even if some members are unreachable from this host. */
  readonly hasQuorum?: boolean;
  /** The number of keys. Undefined if this client may not count them. */
  readonly keys?: number | undefined;
  readonly given?: Overrides;
}

/** k3s and RKE2 name a member after its node, plus a random suffix. Source: k3s pkg/etcd/etcd.go. */
const RANCHER_SUFFIX = /-[0-9a-f]{8}$/;
/** Long enough that a slow member is not mistaken for a lost one. */
const STATUS_TIMEOUT_MS = 10_000;
export const LONG_TIMEOUTS = { dialTimeoutMs: STATUS_TIMEOUT_MS, timeoutMs: STATUS_TIMEOUT_MS };

/** Flags that are not member-specific, which a new member must share. Source: etcd's flags. */
const SHARED_FLAGS = [
  'cert-file',
  'key-file',
  'trusted-ca-file',
  'client-cert-auth',
  'peer-cert-file',
  'peer-key-file',
  'peer-trusted-ca-file',
  'peer-client-cert-auth',
  'heartbeat-interval',
  'election-timeout',
  'quota-backend-bytes',
  'snapshot-count',
  'auto-tls',
  'peer-auto-tls',
  'auto-compaction-mode',
  'auto-compaction-retention',
  'max-request-bytes',
];

/** `onRead` gets the cluster before anything else is asked of it, and may throw to refuse it. */
export async function readClusterState(
  connection: ControlOptions,
  settings: ConnectionSettings,
  given: Overrides = {},
  onRead?: (cluster: RunningCluster) => void,
): Promise<ClusterState> {
  let cluster: RunningCluster;
  try {
    cluster = await readCluster({ ...connection, ...LONG_TIMEOUTS });
  } catch (error) {
    const stored =
      error instanceof NonMemberError
        ? undefined
        : await leaderlessMembers(connection, hostTree(), given.dataDirectory);
    if (stored === undefined) throw error;
    const states = stored.map(({ metrics, ...member }) =>
      metrics === undefined ? member : { ...member, status: statusFromMetrics(metrics.text) },
    );
    return buildClusterState(states, settings, given);
  }
  assertNoProxy(cluster);
  onRead?.(cluster);
  const members = cluster.members.map((member) => toClusterMember(member, connection.tls !== undefined));
  const { hint, ...found } = await queryKeys(cluster.connection);
  return { ...buildClusterState(members, settings, given, hint), ...found };
}

/** A step must reach the member that it names, so a load balancer's address does not count. */
function toClusterMember(member: RunningMember, isSecure: boolean): ClusterMember {
  const { id, name, clientUrls, peerUrls, isLearner, route } = member;
  const own = route?.via === 'balancer' ? undefined : route;
  const address = own?.endpoint.text ?? clientUrls[0];
  return {
    id,
    name: name === id ? '' : name,
    clientUrls,
    peerUrls,
    isLearner,
    endpoint: address === undefined ? '' : endpointToUrl(address, isSecure),
    ...definedOf({ status: own?.status && toStatus(own.status) }),
  };
}

function queryKeys(connection: ControlOptions): Promise<{
  hint: DistributionId | undefined;
  hasQuorum: boolean;
  keys: number | undefined;
}> {
  return withControl(connection, async (control) => {
    const key = DEFAULT_KEY_PREFIXES.openshift;
    const countKeys = (from: string, rangeEnd: string): Promise<number | undefined> =>
      control.range({ key: from, rangeEnd, countOnly: true, serializable: true }).then(
        ({ count }) => count,
        () => undefined,
      );
    const [openshiftKeys, keys] = await Promise.all([countKeys(key, `${key}\xff`), countKeys('\0', '\0')]);
    const hasQuorum = await control.range({ key, countOnly: true }, { timeoutMs: READ_TIMEOUT_MS }).then(
      () => true,
      () => false,
    );
    return { hasQuorum, keys, hint: openshiftKeys ? 'openshift' : undefined };
  });
}

function statusFromMetrics(text: string): NonNullable<ClusterMember['status']> {
  const metrics = parseMetrics(text);
  const value = (name: string): number => sumMetric(metrics, name) ?? 0;
  return {
    version: metrics.get('etcd_server_version')?.[0]?.labels['server_version'] ?? '',
    isLeader: false,
    revision: value('etcd_debugging_mvcc_current_revision'),
    appliedIndex: value('etcd_server_proposals_applied_total'),
    databaseBytes: value('etcd_mvcc_db_total_size_in_bytes'),
    inUseBytes: value('etcd_mvcc_db_total_size_in_use_in_bytes'),
    alarms: [],
  };
}

/** Reconstructs the state of an unreachable cluster from a backup, or else from the data of a stopped local member. */
export function stoppedCluster(
  settings: ConnectionSettings,
  given: Overrides,
  backedUp?: readonly StoredMember[],
): ClusterState {
  const stopped = localInstallations(hostTree()).find(
    ({ pid, certificates }) => pid === undefined && certificates.caCert === settings.caCert,
  );
  const directory = given.dataDirectory ?? stopped?.dataDirectory;
  const stored = backedUp ?? (directory === undefined ? [] : membersInDirectory(directory));
  return buildClusterState(
    stored.map((member) => ({ ...member, endpoint: member.clientUrls[0] ?? '' })),
    settings,
    given,
  );
}

/** Adds information from local installations. `hint` is the distribution that the cluster's keys suggest. */
function buildClusterState(
  members: readonly ClusterMember[],
  access: ConnectionSettings,
  given: Overrides,
  hint?: DistributionId,
): ClusterState {
  const tree = hostTree();
  const stopped = localInstallations(tree).filter(({ pid }) => pid === undefined);
  const installations = members.map(
    ({ name, endpoint }) =>
      installationAt(tree, endpoint) ?? stopped.find(({ settings }) => settings.get('name') === name),
  );
  const local = installations.find((installation) => installation !== undefined);
  const settings = [...(local?.settings ?? [])];
  const knownDistribution = given.distribution ?? local?.distribution;
  const byNames = members.length > 0 && members.every(({ name }) => RANCHER_SUFFIX.test(name)) ? 'k3s' : undefined;
  const distribution = knownDistribution ?? detectDistribution(access.caCert) ?? hint ?? byNames;
  const initial = local?.settings.get('initial-cluster') ?? '';
  return {
    members: members
      .map((member, i) => ({ ...member, ...definedOf({ directories: directoriesIn(installations[i]) }) }))
      .sort(byName),
    access: publicCredentials(access),
    sharedFlags: settings.filter(([name]) => SHARED_FLAGS.includes(name)).map(([name, value]) => `--${name}=${value}`),
    experimentalFlags: settings.map(([name]) => `--${name}`).filter((flag) => flag.startsWith('--experimental-')),
    firstNames: Object.fromEntries([...initial.matchAll(/([^,=]+)=([^,]+)/g)].map(([, name, url]) => [url!, name!])),
    version: members.find(({ status }) => status !== undefined)?.status?.version,
    distribution,
    isDistributionGuessed: knownDistribution === undefined,
    ...(directoriesIn(local) ?? { dataDirectory: DISTRIBUTIONS[distribution ?? 'systemd'].dataDirectory }),
    given,
  };
}

function directoriesIn(installation: Installation | undefined): Directories | undefined {
  const { dataDirectory, walDirectory } = installation ?? {};
  return dataDirectory?.startsWith('/') === true ? { dataDirectory, walDirectory } : undefined;
}

function publicCredentials({
  caCert,
  cert,
  key,
  insecureSkipTlsVerify,
  user,
}: ConnectionSettings): ClusterState['access'] {
  return { caCert, cert, key, insecureSkipTlsVerify, ...(user === undefined ? {} : { user: user.split(':')[0]! }) };
}

/** Returns undefined if the member is unreachable. */
export async function fetchStatus(control: ControlClient, endpoint: string): Promise<ClusterMember['status']> {
  try {
    return toStatus(await control.at(endpoint).status({}, { timeoutMs: STATUS_TIMEOUT_MS }));
  } catch {
    return undefined;
  }
}

function toStatus(status: Message<'StatusResponse'>): ClusterMember['status'] {
  return {
    version: status.version,
    isLeader: status.leader !== 0n && status.leader === status.header?.memberId,
    revision: status.header?.revision ?? 0,
    appliedIndex: status.raftAppliedIndex,
    databaseBytes: status.dbSize,
    inUseBytes: status.dbSizeInUse,
    alarms: parseAlarms(status.errors).alarms,
    corruptIds: alarmedMembers(status.errors, 'CORRUPT'),
  };
}

export function latestRevision({ members }: ClusterState): number {
  return Math.max(0, ...members.map(({ status }) => status?.revision ?? 0));
}

/** Orders followers first, because a busy leader delays all requests. */
export function leaderLast(members: readonly ClusterMember[]): ClusterMember[] {
  return [...members].sort((a, b) => Number(a.status?.isLeader === true) - Number(b.status?.isLeader === true));
}

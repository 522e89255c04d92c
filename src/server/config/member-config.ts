/**
 * The configuration of a member, read from its flags and checked as etcd checks it.
 *
 * Source: etcd v3.7.1 server/embed/config.go (Validate, ParseBootstrap).
 */
import { errorMessage, OperationError, UsageError } from '../../common/base/errors.ts';
import type { ServerTlsFiles } from '../../common/wire/transport/tls.ts';
import { LOG_LEVELS, type LogLevel, type LogFields } from '../../common/platform/log.ts';
import { readFeatures, type Features } from './feature-gates.ts';
import type { FlagName } from './flags.ts';
import { readFlags, type FlagSources } from './read-flags.ts';
import {
  allowedPeers,
  dialCertificate,
  tlsFiles,
  tlsLimits,
  type AllowedPeers,
  type DialCertificate,
  type TlsLimits,
} from './tls-settings.ts';
import { parseDurationMs, parseFlag, parseInitialCluster, parseUrls, parseWhole, type MemberUrl } from './values.ts';
import { ETCD_VERSION } from './version.ts';

export interface MemberConfig {
  readonly name: string;
  readonly dataDir: string;
  readonly walDir: string | undefined;
  readonly listenPeerUrls: readonly MemberUrl[];
  readonly listenClientUrls: readonly MemberUrl[];
  /** Where HTTP/1.1 is served. If empty, the client URLs serve it together with gRPC. */
  readonly listenClientHttpUrls: readonly MemberUrl[];
  readonly listenMetricsUrls: readonly MemberUrl[];
  readonly advertisePeerUrls: readonly string[];
  readonly advertiseClientUrls: readonly string[];
  /** The names of the first members with their peer URLs. This member is one of them. */
  readonly initialCluster: ReadonlyMap<string, readonly string[]>;
  readonly initialClusterState: 'new' | 'existing';
  readonly initialClusterToken: string;
  readonly forceNewCluster: boolean;
  readonly heartbeatMs: number;
  readonly electionMs: number;
  readonly initialElectionTickAdvance: boolean;
  readonly preVote: boolean;
  readonly snapshotCount: number;
  readonly snapshotCatchupEntries: number;
  readonly maxSnapshots: number;
  readonly maxWals: number;
  /** 0 is etcd's default. A negative number means no quota. */
  readonly quotaBytes: number;
  readonly backendBatchIntervalMs: number;
  readonly backendBatchOperations: number;
  /** The database is defragmented at the start if this much of the file is free. 0 means never. */
  readonly bootstrapDefragBytes: number;
  readonly maxTxnOperations: number;
  readonly maxRequestBytes: number;
  readonly maxConcurrentStreams: number;
  readonly keepaliveMinTimeMs: number;
  readonly keepaliveIntervalMs: number;
  readonly keepaliveTimeoutMs: number;
  /** Undefined if auto-compaction is off. */
  readonly autoCompaction:
    | { readonly mode: 'periodic'; readonly retentionMs: number }
    | { readonly mode: 'revision'; readonly revisions: number }
    | undefined;
  readonly strictReconfigCheck: boolean;
  readonly maxLearners: number;
  readonly clientTls: ServerTlsFiles | undefined;
  readonly peerTls: ServerTlsFiles | undefined;
  readonly peerDialCertificate: DialCertificate | undefined;
  /** Whether to generate a self-signed certificate if none is configured. */
  readonly clientAutoTls: boolean;
  readonly peerAutoTls: boolean;
  readonly selfSignedValidityYears: number;
  readonly tlsLimits: TlsLimits;
  readonly allowedPeers: AllowedPeers;
  /** Whether a client without a token is authenticated by the common name in its certificate. */
  readonly clientCertAuth: boolean;
  /** The type of the tokens, with its options. */
  readonly authToken: string;
  readonly authTokenTtlS: number;
  readonly bcryptCost: number;
  readonly enableGateway: boolean;
  readonly logLevel: LogLevel;
  readonly logOutputs: readonly string[];
  readonly extensiveMetrics: boolean;
  readonly progressNotifyIntervalMs: number;
  readonly warningApplyMs: number;
  readonly warningUnaryMs: number;
  readonly corruptCheckMs: number;
  readonly features: Features;
  readonly compactionBatchRevisions: number;
  readonly compactionSleepMs: number;
  readonly cors: readonly string[];
  readonly hostWhitelist: readonly string[];
}

/**
 * Reads and checks the configuration. Like etcd, the process exits with code 2 if a value cannot be parsed (UsageError), and
 * with code 1 if a setting is refused (OperationError).
 */
export function memberConfig(source: FlagSources): MemberConfig {
  const { text, given } = readFlags(source);
  const whole = (name: FlagName): number => parseWhole(name, text[name]);
  const flag = (name: FlagName): boolean => parseFlag(name, text[name]);
  const durationMs = (name: FlagName): number => parseDurationMs(name, text[name]);
  const urls = (name: FlagName): MemberUrl[] => parseUrls(name, text[name]);

  const name = text.name;
  const advertisePeerUrls = urls('initial-advertise-peer-urls').map((url) => url.href);
  if (given.has('listen-client-urls') && !given.has('advertise-client-urls')) {
    throw new OperationError('--advertise-client-urls is required when --listen-client-urls is set explicitly');
  }
  const initialCluster = given.has('initial-cluster')
    ? checked(() => parseInitialCluster(text['initial-cluster']))
    : new Map([[name, advertisePeerUrls]]);
  checkInitialCluster(name, initialCluster, advertisePeerUrls);

  const defragFlag = 'bootstrap-defrag-threshold-megabytes';
  const limits = tlsLimits(text['cipher-suites'], text['tls-min-version'], text['tls-max-version']);
  const read = (flagName: FlagName): string => text[flagName];
  const tlsOf = (prefix: '' | 'peer-'): ServerTlsFiles | undefined =>
    tlsFiles(
      prefix,
      {
        certFile: read(`${prefix}cert-file`),
        keyFile: read(`${prefix}key-file`),
        trustedCaFile: read(`${prefix}trusted-ca-file`),
        crlFile: read(prefix === '' ? 'client-crl-file' : 'peer-crl-file'),
        clientCertAuth: flag(`${prefix}client-cert-auth`),
        isAuto: flag(`${prefix}auto-tls`),
      },
      limits,
    );

  const config: MemberConfig = {
    name,
    dataDir: text['data-dir'] === '' ? `${name}.etcd` : text['data-dir'],
    walDir: text['wal-dir'] === '' ? undefined : text['wal-dir'],
    listenPeerUrls: listenUrls('listen-peer-urls', urls('listen-peer-urls')),
    listenClientUrls: listenUrls('listen-client-urls', urls('listen-client-urls')),
    listenClientHttpUrls: urls('listen-client-http-urls'),
    listenMetricsUrls: urls('listen-metrics-urls'),
    advertisePeerUrls,
    advertiseClientUrls: urls('advertise-client-urls').map((url) => url.href),
    initialCluster,
    initialClusterState: oneOf('initial-cluster-state', text['initial-cluster-state'], ['new', 'existing']),
    initialClusterToken: text['initial-cluster-token'],
    forceNewCluster: flag('force-new-cluster'),
    heartbeatMs: whole('heartbeat-interval'),
    electionMs: whole('election-timeout'),
    initialElectionTickAdvance: flag('initial-election-tick-advance'),
    preVote: flag('pre-vote'),
    snapshotCount: atLeast('snapshot-count', whole('snapshot-count'), 1),
    snapshotCatchupEntries: atLeast('snapshot-catchup-entries', whole('snapshot-catchup-entries'), 0),
    maxSnapshots: atLeast('max-snapshots', whole('max-snapshots'), 0),
    maxWals: atLeast('max-wals', whole('max-wals'), 0),
    quotaBytes: whole('quota-backend-bytes'),
    backendBatchIntervalMs: durationMs('backend-batch-interval') || 100,
    backendBatchOperations: whole('backend-batch-limit') || 10_000,
    bootstrapDefragBytes: 1024 * 1024 * atLeast(defragFlag, whole(defragFlag), 0),
    maxTxnOperations: atLeast('max-txn-ops', whole('max-txn-ops'), 1),
    maxRequestBytes: atLeast('max-request-bytes', whole('max-request-bytes'), 1),
    maxConcurrentStreams: atLeast('max-concurrent-streams', whole('max-concurrent-streams'), 1),
    keepaliveMinTimeMs: durationMs('grpc-keepalive-min-time'),
    keepaliveIntervalMs: durationMs('grpc-keepalive-interval'),
    keepaliveTimeoutMs: durationMs('grpc-keepalive-timeout'),
    autoCompaction: checked(() => autoCompaction(text['auto-compaction-mode'], text['auto-compaction-retention'])),
    strictReconfigCheck: flag('strict-reconfig-check'),
    maxLearners: atLeast('max-learners', whole('max-learners'), 1),
    clientTls: tlsOf(''),
    peerTls: tlsOf('peer-'),
    peerDialCertificate: dialCertificate(text['peer-client-cert-file'], text['peer-client-key-file']),
    clientAutoTls: flag('auto-tls'),
    peerAutoTls: flag('peer-auto-tls'),
    selfSignedValidityYears: atLeast('self-signed-cert-validity', whole('self-signed-cert-validity'), 1),
    tlsLimits: limits,
    allowedPeers: allowedPeers(text['peer-cert-allowed-cn'], text['peer-cert-allowed-hostname']),
    clientCertAuth: flag('client-cert-auth'),
    authToken: text['auth-token'],
    // As in etcd, 0 means the default.
    authTokenTtlS: atLeast('auth-token-ttl', whole('auth-token-ttl'), 0) || 300,
    bcryptCost: bcryptCost(whole('bcrypt-cost')),
    enableGateway: flag('enable-grpc-gateway'),
    logLevel: oneOf('log-level', text['log-level'], LOG_LEVELS),
    logOutputs: text['log-outputs'].split(','),
    extensiveMetrics: oneOf('metrics', text.metrics, ['basic', 'extensive']) === 'extensive',
    progressNotifyIntervalMs: durationMs('watch-progress-notify-interval'),
    warningApplyMs: durationMs('warning-apply-duration'),
    warningUnaryMs: durationMs('warning-unary-request-duration'),
    corruptCheckMs: durationMs('corrupt-check-time'),
    features: readFeatures(text['feature-gates'], {
      initialCorruptCheck: flag('experimental-initial-corrupt-check'),
      leaseCheckpoints: flag('experimental-enable-lease-checkpoint'),
      leaseCheckpointPersist: flag('experimental-enable-lease-checkpoint-persist'),
    }),
    compactionBatchRevisions: atLeast('compaction-batch-limit', whole('compaction-batch-limit'), 1),
    compactionSleepMs: durationMs('compaction-sleep-interval'),
    cors: text.cors.split(','),
    hostWhitelist: text['host-whitelist'].split(','),
  };
  oneOf('logger', text.logger, ['zap']);
  oneOf('v2-deprecation', text['v2-deprecation'], ['write-only', 'write-only-drop-data', 'gone']);
  checkTimeouts(config);
  checkSchemes(config);
  return config;
}

function checkInitialCluster(
  name: string,
  members: ReadonlyMap<string, readonly string[]>,
  advertised: readonly string[],
): void {
  const own = members.get(name);
  if (own === undefined) {
    throw new OperationError(`couldn't find local name "${name}" in the initial cluster configuration`);
  }
  if ([...own].sort().join() !== [...advertised].sort().join()) {
    throw new OperationError(
      `--initial-cluster has ${name}=${own.join()}, but --initial-advertise-peer-urls is ${advertised.join()}; use the same URLs in both`,
    );
  }
}

function checkTimeouts(config: MemberConfig): void {
  atLeast('heartbeat-interval', config.heartbeatMs, 1);
  if (config.electionMs < 5 * config.heartbeatMs) {
    throw new OperationError(
      `--election-timeout[${config.electionMs}ms] should be at least as 5 times as --heartbeat-interval[${config.heartbeatMs}ms]`,
    );
  }
  if (config.electionMs > 50_000) {
    throw new OperationError(
      `--election-timeout[${config.electionMs}ms] is too long, and should be set less than 50000ms`,
    );
  }
}

function checkSchemes(config: MemberConfig): void {
  const hasClientTls = config.clientTls !== undefined || config.clientAutoTls;
  const hasPeerTls = config.peerTls !== undefined || config.peerAutoTls;
  const needs: [FlagName, readonly MemberUrl[], boolean, FlagName][] = [
    ['listen-client-urls', config.listenClientUrls, hasClientTls, 'cert-file'],
    ['listen-client-http-urls', config.listenClientHttpUrls, hasClientTls, 'cert-file'],
    ['listen-metrics-urls', config.listenMetricsUrls, hasClientTls, 'cert-file'],
    ['listen-peer-urls', config.listenPeerUrls, hasPeerTls, 'peer-cert-file'],
  ];
  for (const [name, listed, hasTls, certificate] of needs) {
    const secure = listed.find((url) => url.secure);
    if (secure !== undefined && !hasTls) {
      throw new OperationError(`--${name}: ${secure.href} needs a certificate; set --${certificate} and its key file`);
    }
  }
}

function listenUrls(name: FlagName, listed: MemberUrl[]): MemberUrl[] {
  if (listed.length === 0) throw new OperationError(`--${name} is empty; set at least one URL`);
  for (const url of listed) {
    if (url.port === undefined) continue;
    const isAddress = url.host === 'localhost' || /^[\d.]+$/.test(url.host) || url.host.includes(':');
    if (!isAddress) throw new OperationError(`--${name}: expected IP in URL for binding (${url.href})`);
  }
  return listed;
}

function autoCompaction(mode: string, retention: string): MemberConfig['autoCompaction'] {
  const chosen = oneOf('auto-compaction-mode', mode, ['periodic', 'revision']);
  if (retention === '0' || retention === '') return undefined;
  if (chosen === 'revision') return { mode: 'revision', revisions: parseWhole('auto-compaction-retention', retention) };
  // A number without a unit means hours.
  const retentionMs = /^\d+$/.test(retention)
    ? Number(retention) * 3_600_000
    : parseDurationMs('auto-compaction-retention', retention);
  return retentionMs === 0 ? undefined : { mode: 'periodic', retentionMs };
}

function oneOf<const T extends string>(name: FlagName, value: string, allowed: readonly T[]): T {
  const found = allowed.find((choice) => choice === value);
  if (found === undefined) throw new UsageError(`--${name}: '${value}' is not one of ${allowed.join(', ')}`);
  return found;
}

function atLeast(name: FlagName, value: number, least: number): number {
  if (value >= least) return value;
  const message = `--${name}: ${value} is less than the minimum of ${least}`;
  throw value < 0 ? new UsageError(message) : new OperationError(message);
}

function bcryptCost(cost: number): number {
  // bcrypt only allows costs from 4 to 31. Each step doubles the hashing time, so 31 would take days.
  if (cost >= 4 && cost <= 31) return cost;
  throw new OperationError(`--bcrypt-cost: ${cost} is not between 4 and 31`);
}

/**
 * Rethrows errors as OperationError (exit code 1 instead of 2), for values that etcd rejects only after flag parsing.
 */
function checked<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new OperationError(errorMessage(error));
  }
}

/** The configuration for the first line of the log, under etcd's names. */
export function configLogFields(config: MemberConfig, ownVersion: string): LogFields {
  const hrefs = (urls: MemberConfig['listenPeerUrls']): string[] => urls.map(({ href }) => href);
  const cluster = [...config.initialCluster].flatMap(([name, urls]) => urls.map((url) => `${name}=${url}`));
  return {
    'etcd-version': ETCD_VERSION,
    'etcdmark-version': ownVersion,
    name: config.name,
    'data-dir': config.dataDir,
    'wal-dir': config.walDir,
    'heartbeat-interval': `${config.heartbeatMs}ms`,
    'election-timeout': `${config.electionMs}ms`,
    'initial-election-tick-advance': config.initialElectionTickAdvance,
    'pre-vote': config.preVote,
    'snapshot-count': config.snapshotCount,
    'snapshot-catchup-entries': config.snapshotCatchupEntries,
    'max-snapshots': config.maxSnapshots,
    'max-wals': config.maxWals,
    'initial-advertise-peer-urls': config.advertisePeerUrls,
    'listen-peer-urls': hrefs(config.listenPeerUrls),
    'advertise-client-urls': config.advertiseClientUrls,
    'listen-client-urls': hrefs(config.listenClientUrls),
    'listen-client-http-urls': hrefs(config.listenClientHttpUrls),
    'listen-metrics-urls': hrefs(config.listenMetricsUrls),
    'initial-cluster': cluster.join(),
    'initial-cluster-state': config.initialClusterState,
    'initial-cluster-token': config.initialClusterToken,
    'force-new-cluster': config.forceNewCluster,
    'quota-backend-bytes': Number.isFinite(config.quotaBytes) ? config.quotaBytes : -1,
    'max-request-bytes': config.maxRequestBytes,
    'strict-reconfig-check': config.strictReconfigCheck,
    'auto-compaction': config.autoCompaction,
    'corrupt-check-time-interval': `${config.corruptCheckMs}ms`,
    'initial-corrupt-check': config.features.initialCorruptCheck,
  };
}

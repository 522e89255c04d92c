/**
 * etcd's flags: what each takes, its default, what it sets, and whether this server supports it.
 *
 * Source: `etcd --help` of 3.4.23, 3.5.35, 3.6.16 and 3.7.3. A flag that is missing here is refused by name.
 */
import { DEFAULT_MAX_REQUEST_BYTES } from '../../common/api/index.ts';
import { EXPERIMENT_FLAGS } from './experiments.ts';

interface FlagSpec {
  /** How the text is read. A duration is a Go duration (`100ms`), except where etcd itself takes milliseconds. */
  readonly kind: 'text' | 'flag' | 'whole' | 'duration' | 'urls' | 'list';
  /** The default, as `etcd --help` shows it. */
  readonly initial: string;
  /** What the flag sets, for --help. */
  readonly about?: string;
  /** Why only the default is accepted; absent where the flag is supported. */
  readonly refused?: string;
}

const text = (initial = '', about = ''): FlagSpec => ({ kind: 'text', initial, about });
const flag = (initial: boolean, about = ''): FlagSpec => ({ kind: 'flag', initial: String(initial), about });
const whole = (initial: number, about = ''): FlagSpec => ({ kind: 'whole', initial: String(initial), about });
const duration = (initial: string, about = ''): FlagSpec => ({ kind: 'duration', initial, about });
const urls = (initial: string, about = ''): FlagSpec => ({ kind: 'urls', initial, about });
const list = (initial: string, about = ''): FlagSpec => ({ kind: 'list', initial, about });

function refuse<N extends string>(reason: string, specs: Record<N, FlagSpec>): Record<N, FlagSpec> {
  for (const [name, spec] of Object.entries<FlagSpec>(specs)) specs[name as N] = { ...spec, refused: reason };
  return specs;
}

export const FLAGS = {
  name: text('default', 'name of this member'),
  'data-dir': text('', 'directory of the data; by default NAME.etcd'),
  'wal-dir': text('', 'directory of the write-ahead log, if it is not in the data directory'),
  'listen-peer-urls': urls('http://localhost:2380', 'where to listen for other members'),
  'listen-client-urls': urls('http://localhost:2379', 'where to listen for clients'),
  'listen-client-http-urls': urls('', 'where to serve HTTP/1.1, if not on the client URLs'),
  'listen-metrics-urls': urls('', 'where else to serve /metrics and /health'),
  'initial-advertise-peer-urls': urls('http://localhost:2380', 'where other members reach this one'),
  'advertise-client-urls': urls('http://localhost:2379', 'where clients reach this member'),
  'initial-cluster': text('', 'all first members as NAME=URL,...; by default this member alone'),
  'initial-cluster-state': text('new', "'new' to start a cluster, 'existing' to join one"),
  'initial-cluster-token': text('etcd-cluster', 'keeps clusters with equal URLs apart'),
  'force-new-cluster': flag(false, 'remove all other members and continue as a cluster of one'),
  'heartbeat-interval': whole(100, 'milliseconds between heartbeats'),
  'election-timeout': whole(1000, 'milliseconds without a heartbeat before an election'),
  'initial-election-tick-advance': flag(true, 'shorten the first election timeout after a start'),
  'pre-vote': flag(true, 'ask whether an election can be won before starting it'),
  'snapshot-count': whole(10_000, 'applied entries between two snapshots'),
  'snapshot-catchup-entries': whole(5000, 'log entries to keep for slow followers after a snapshot'),
  'max-snapshots': whole(5, 'snapshot files to keep; 0 keeps all'),
  'max-wals': whole(5, 'write-ahead log files to keep; 0 keeps all'),
  'quota-backend-bytes': whole(0, 'largest size of the database; 0 is 2 GiB'),
  'backend-batch-interval': duration('0s', 'longest time between two commits of the database; 0 is 100ms'),
  'backend-batch-limit': whole(0, 'most operations between two commits of the database; 0 is 10000'),
  'bootstrap-defrag-threshold-megabytes': whole(0, 'defragment at the start if this much can be freed; 0 is never'),
  'max-txn-ops': whole(128, 'most operations in a transaction'),
  'max-request-bytes': whole(DEFAULT_MAX_REQUEST_BYTES, 'largest request'),
  'max-concurrent-streams': whole(4_294_967_295, 'most open requests on one connection'),
  'grpc-keepalive-min-time': duration('5s', 'shortest time a client must wait between pings'),
  'grpc-keepalive-interval': duration('2h0m0s', 'time between pings to idle clients'),
  'grpc-keepalive-timeout': duration('20s', 'close a connection that does not answer a ping in this time'),
  'auto-compaction-mode': text('periodic', "'periodic' or 'revision'"),
  'auto-compaction-retention': text('0', 'history to keep: hours or a duration, or a number of revisions; 0 is all'),
  'strict-reconfig-check': flag(true, 'refuse membership changes that could lose the quorum'),
  'max-learners': whole(1, 'most learners in the cluster'),
  'cert-file': text('', 'certificate of the client port'),
  'key-file': text('', 'key of the client port'),
  'client-cert-auth': flag(false, 'clients must show a certificate'),
  'trusted-ca-file': text('', 'CA that signs the certificates of clients'),
  'client-crl-file': text('', 'revoked certificates of clients'),
  'peer-cert-file': text('', 'certificate of the peer port'),
  'peer-key-file': text('', 'key of the peer port'),
  'peer-client-cert-file': text('', 'certificate to show to other members; by default that of the peer port'),
  'peer-client-key-file': text('', 'its key'),
  'peer-client-cert-auth': flag(false, 'other members must show a certificate'),
  'peer-trusted-ca-file': text('', 'CA that signs the certificates of members'),
  'peer-crl-file': text('', 'revoked certificates of members'),
  'peer-cert-allowed-cn': list('', 'accept only members whose certificate has one of these common names'),
  'peer-cert-allowed-hostname': list('', 'accept only members whose certificate is for one of these hosts'),
  'auto-tls': flag(false, 'make a certificate for the client port'),
  'peer-auto-tls': flag(false, 'make a certificate for the peer port'),
  'self-signed-cert-validity': whole(1, 'years that such certificates are valid'),
  'cipher-suites': list('', "allowed cipher suites, by Go's names"),
  'tls-min-version': text('TLS1.2', 'TLS1.2 or TLS1.3'),
  'tls-max-version': text('', 'TLS1.2 or TLS1.3'),
  'enable-grpc-gateway': flag(true, 'serve the JSON API below /v3/'),
  'log-level': text('info', 'debug, info, warn, error, panic or fatal'),
  logger: text('zap', "only 'zap' is accepted"),
  'log-outputs': list('default', 'stderr, stdout or files'),
  metrics: text('basic', "'basic', or 'extensive' to time every request"),
  'watch-progress-notify-interval': duration('10m0s', 'time between progress messages to idle watches'),
  'warning-apply-duration': duration('100ms', 'warn about log entries that take longer to apply'),
  'warning-unary-request-duration': duration('300ms', 'warn about requests that take longer'),
  'corrupt-check-time': duration('0s', 'time between comparisons of the data of all members; 0 is never'),
  'experimental-initial-corrupt-check': flag(false, 'compare the data with other members before serving'),
  'experimental-enable-lease-checkpoint': flag(false, 'keep the remaining time of leases when the leader changes'),
  'experimental-enable-lease-checkpoint-persist': flag(false, 'keep it after a restart too'),
  'feature-gates': list('', "etcd's feature gates as NAME=true,..."),
  'compaction-batch-limit': whole(1000, 'revisions that a compaction deletes in one step'),
  'compaction-sleep-interval': duration('10ms', 'pause between these steps'),
  'auth-token': text('simple', "'simple', or 'jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=10m'"),
  'auth-token-ttl': whole(300, 'seconds that a simple token lasts after its last use'),
  'bcrypt-cost': whole(10, 'strength of the hashes of passwords; each step doubles the time of a login'),
  'discovery-fallback': text('exit', 'has no effect, because there is no discovery service'),
  'v2-deprecation': text('write-only', 'has no effect, as in etcd 3.6'),
  cors: list('*', 'origins that browsers may send requests from'),
  'host-whitelist': list('*', 'host names that HTTP requests without TLS may use'),

  ...refuse('there is no discovery service; name the members with --initial-cluster', {
    discovery: text(),
    'discovery-srv': text(),
    'discovery-srv-name': text(),
    'discovery-proxy': text(),
    'discovery-token': text(),
    'discovery-endpoints': list(''),
    'discovery-dial-timeout': duration('2s'),
    'discovery-request-timeout': duration('5s'),
    'discovery-keepalive-time': duration('2s'),
    'discovery-keepalive-timeout': duration('6s'),
    'discovery-insecure-transport': flag(true),
    'discovery-insecure-skip-tls-verify': flag(false),
    'discovery-cert': text(),
    'discovery-key': text(),
    'discovery-cacert': text(),
    'discovery-user': text(),
    'discovery-password': text(),
  }),
  ...refuse('there is no v2 API', {
    'enable-v2': flag(false),
    'experimental-enable-v2v3': text(),
  }),
  ...refuse('there is no proxy mode', {
    proxy: text('off'),
    'proxy-failure-wait': whole(5000),
    'proxy-refresh-interval': whole(30_000),
    'proxy-dial-timeout': whole(1000),
    'proxy-write-timeout': whole(5000),
    'proxy-read-timeout': whole(0),
  }),
  ...refuse('the server does not connect to its own client port', {
    'client-cert-file': text(),
    'client-key-file': text(),
  }),
  ...refuse('names in the certificates of clients are not checked', {
    'client-cert-allowed-hostname': text(),
    'peer-skip-client-san-verification': flag(false),
  }),
  ...refuse('the log is always JSON and is not rotated', {
    'log-format': text('json'),
    'log-package-levels': text(),
    'enable-log-rotation': flag(false),
    'log-rotation-config-json': text(
      '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}',
    ),
  }),
  ...refuse('there is no tracing', {
    'enable-distributed-tracing': flag(false),
    'distributed-tracing-address': text('localhost:4317'),
    'distributed-tracing-service-name': text('etcd'),
    'distributed-tracing-instance-id': text(),
    'distributed-tracing-sampling-rate': whole(0),
  }),
  ...refuse('the database is LMDB, not bbolt', {
    'backend-bbolt-freelist-type': text('map'),
    'memory-mlock': flag(false),
    'experimental-txn-mode-write-with-shared-buffer': flag(true),
  }),
  ...refuse('the server does not have this feature', {
    'experimental-compact-hash-check-enabled': flag(false),
    'compact-hash-check-time': duration('1m'),
    'experimental-stop-grpc-service-on-defrag': flag(false),
    'downgrade-check-time': duration('5s'),
  }),
  ...refuse('socket options cannot be changed', {
    'socket-reuse-port': flag(false),
    'socket-reuse-address': flag(false),
    'raft-read-timeout': duration('5s'),
    'raft-write-timeout': duration('5s'),
  }),
  ...refuse('use --log-level=debug', { debug: flag(false) }),
  ...refuse('there are no Go profiles', { 'enable-pprof': flag(false) }),
  ...refuse('every write is synced before it is acknowledged', { 'unsafe-no-fsync': flag(false) }),
} satisfies Record<string, FlagSpec>;

export type FlagName = keyof typeof FLAGS;

/** Names that older or newer versions of etcd use for the same flag. */
export const ALIASES: Readonly<Record<string, FlagName>> = {
  'experimental-backend-bbolt-freelist-type': 'backend-bbolt-freelist-type',
  'experimental-bootstrap-defrag-threshold-megabytes': 'bootstrap-defrag-threshold-megabytes',
  'experimental-compact-hash-check-time': 'compact-hash-check-time',
  'experimental-distributed-tracing-address': 'distributed-tracing-address',
  'experimental-distributed-tracing-instance-id': 'distributed-tracing-instance-id',
  'experimental-distributed-tracing-sampling-rate': 'distributed-tracing-sampling-rate',
  'experimental-distributed-tracing-service-name': 'distributed-tracing-service-name',
  'experimental-downgrade-check-time': 'downgrade-check-time',
  'experimental-enable-distributed-tracing': 'enable-distributed-tracing',
  'experimental-memory-mlock': 'memory-mlock',
  'experimental-peer-skip-client-san-verification': 'peer-skip-client-san-verification',
  'experimental-warning-unary-request-duration': 'warning-unary-request-duration',
  'experimental-snapshot-catchup-entries': 'snapshot-catchup-entries',
  'experimental-watch-progress-notify-interval': 'watch-progress-notify-interval',
  'experimental-warning-apply-duration': 'warning-apply-duration',
  'experimental-corrupt-check-time': 'corrupt-check-time',
  'experimental-compaction-batch-limit': 'compaction-batch-limit',
  'experimental-compaction-sleep-interval': 'compaction-sleep-interval',
};

/** The flag with this name or alias. */
export function findFlag(name: string): FlagName | undefined {
  if (Object.hasOwn(FLAGS, name)) return name as FlagName;
  return Object.hasOwn(ALIASES, name) ? ALIASES[name] : undefined;
}

const USAGE = `Usage: etcdmark serve [flags]

Runs one member of the bundled server in place of the etcd binary. Settings come from etcd's flags, from ETCD_* variables,
or from a configuration file.`;

const USUAL_FLAGS: readonly FlagName[] = [
  'name',
  'data-dir',
  'listen-client-urls',
  'advertise-client-urls',
  'listen-peer-urls',
  'initial-advertise-peer-urls',
  'initial-cluster',
  'quota-backend-bytes',
];

/** The text of `etcdmark serve -h`. */
export function shortServeHelp(): string {
  const rows = USUAL_FLAGS.map((name) => {
    const { initial, about = '' }: FlagSpec = FLAGS[name];
    return helpRow([`--${name} '${initial}'`, about]);
  });
  return `${USAGE}

Flags and their defaults:
${rows.join('')}
Examples:
  # Start a single-member cluster
  etcdmark serve --name m1 --data-dir /tmp/m1

  # Use an etcd configuration file
  etcdmark serve --config-file etcd.conf.yml

Use "etcdmark serve --help" for all flags.
`;
}

/** The text of `etcdmark serve --help`. */
export function serveHelp(): string {
  const supported: HelpRow[] = [["--config-file ''", 'read all settings from this YAML file, and ignore other flags']];
  const refused = new Map<string, string[]>();
  for (const [name, { initial, about = '', refused: reason }] of Object.entries<FlagSpec>(FLAGS)) {
    if (reason === undefined) supported.push([`--${name} '${initial}'`, about]);
    else refused.set(reason, [...(refused.get(reason) ?? []), `--${name}`]);
  }
  const experiments = Object.entries(EXPERIMENT_FLAGS).map(([name, [initial, about]]): HelpRow => [
    `--${name} '${initial}'`,
    about,
  ]);
  return `${USAGE}

Flags and their defaults:
${supported.map(helpRow).join('')}
For experiments. The log names those in use:
${experiments.map(helpRow).join('')}
Flags of etcd that are not supported. Only their defaults are accepted:
${[...refused].map(([reason, names]) => `  ${reason}:\n${wrapped(names)}`).join('')}`;
}

type HelpRow = readonly [flag: string, about: string];

const FLAG_COLUMNS = 44;
const LINE_COLUMNS = 120;

function helpRow([flag, about]: HelpRow): string {
  const gap = flag.length > FLAG_COLUMNS ? `\n${' '.repeat(FLAG_COLUMNS + 2)}` : ' '.repeat(FLAG_COLUMNS - flag.length);
  return `  ${flag}${gap}  ${about}\n`;
}

function wrapped(names: readonly string[]): string {
  let lines = '';
  let line = '   ';
  for (const name of names) {
    if (line.length + 1 + name.length > LINE_COLUMNS) {
      lines += `${line}\n`;
      line = '   ';
    }
    line += ` ${name}`;
  }
  return `${lines}${line}\n`;
}

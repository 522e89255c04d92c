/** etcd's settings, by what they control. Source: etcd server/embed/config.go of 3.5 to 3.7, and `etcd --help` of 3.4. */

const words = (text: string): string[] => text.trim().split(/\s+/);

const withPeer = (text: string): string[] => words(text).flatMap((name) => [name, `peer-${name}`]);

/** A member's identity, addresses, peers and certificates, and the paths that it writes. */
const LOCATIONS = [
  ...words(`name config-file data-dir wal-dir log-output log-outputs
    listen-client-urls listen-client-http-urls listen-metrics-urls listen-peer-urls advertise-client-urls
    initial-advertise-peer-urls initial-cluster initial-cluster-token
    discovery discovery-cacert discovery-cert discovery-config discovery-endpoints discovery-key discovery-password
    discovery-proxy discovery-srv discovery-srv-name discovery-token discovery-user
    client-crl-file client-cert-allowed-hostname peer-crl-file peer-cert-allowed-cn peer-cert-allowed-hostname`),
  ...withPeer('cert-file key-file ca-file trusted-ca-file client-cert-file client-key-file'),
];

/** The locations, and how a member uses them. */
const DEPLOYMENT = [
  ...LOCATIONS,
  ...words(`enable-log-rotation log-rotation-config-json initial-cluster-state force-new-cluster
    discovery-dial-timeout discovery-fallback discovery-insecure-skip-tls-verify discovery-insecure-transport
    discovery-keepalive-time discovery-keepalive-timeout discovery-request-timeout
    proxy proxy-dial-timeout proxy-failure-wait proxy-read-timeout proxy-refresh-interval proxy-write-timeout
    peer-skip-client-san-verification self-signed-cert-validity`),
  ...withPeer('auto-tls client-cert-auth'),
];

const DURATIONS = words(`backend-batch-interval compact-hash-check-time compaction-sleep-interval corrupt-check-time
  downgrade-check-time grpc-keepalive-interval grpc-keepalive-min-time grpc-keepalive-timeout raft-read-timeout
  raft-write-timeout warning-apply-duration warning-unary-request-duration watch-progress-notify-interval`);

const TUNING = [
  ...DURATIONS,
  ...words(`auth-token-ttl auto-compaction-mode auto-compaction-retention backend-batch-limit backend-bbolt-freelist-type
    bcrypt-cost bootstrap-defrag-threshold-megabytes cipher-suites compact-hash-check-enabled compaction-batch-limit debug
    election-timeout enable-grpc-gateway enable-lease-checkpoint enable-lease-checkpoint-persist feature-gates
    heartbeat-interval initial-corrupt-check initial-election-tick-advance log-format log-level log-package-levels logger
    max-concurrent-streams max-learners max-request-bytes max-snapshots max-txn-ops max-wals memory-mlock metrics pre-vote
    next-cluster-version-compatible quota-backend-bytes snapshot-catchup-entries snapshot-count stop-grpc-service-on-defrag
    strict-reconfig-check tls-max-version tls-min-version txn-mode-write-with-shared-buffer unsafe-no-fsync v2-deprecation`),
];

/** Settings that depend on a member's surroundings, such as key files, host names or a trace collector. */
const INTEGRATIONS = words(`auth-token cors host-whitelist enable-pprof enable-v2 enable-v2v3 socket-reuse-address
  socket-reuse-port enable-distributed-tracing distributed-tracing-address distributed-tracing-instance-id
  distributed-tracing-sampling-rate distributed-tracing-service-name`);

/** The defaults that 3.4 to 3.7 share, whether etcd reads flags or YAML. For some settings, 0 selects the default. */
const DEFAULTS = [
  ...words(`heartbeat-interval=100 election-timeout=1000 max-snapshots=5 max-wals=5 max-txn-ops=128 max-request-bytes=1572864
    quota-backend-bytes=0 quota-backend-bytes=2147483648 backend-batch-limit=0 backend-batch-limit=10000 backend-batch-interval=0
    backend-batch-interval=100ms auto-compaction-retention=0 auto-compaction-mode=periodic compaction-batch-limit=1000
    grpc-keepalive-min-time=5s grpc-keepalive-interval=2h grpc-keepalive-timeout=20s watch-progress-notify-interval=10m
    warning-apply-duration=100ms corrupt-check-time=0 auth-token=simple auth-token-ttl=300 bcrypt-cost=10 metrics=basic log-level=info
    log-format=json log-outputs=default tls-min-version=TLS1.2 tls-max-version=TLS1.3 self-signed-cert-validity=1 proxy=off proxy=false
    cors=* host-whitelist=* initial-cluster-state=new initial-election-tick-advance=true strict-reconfig-check=true`),
  ...[
    ...withPeer('auto-tls client-cert-auth'),
    ...words(`debug force-new-cluster unsafe-no-fsync memory-mlock initial-corrupt-check compact-hash-check-enabled enable-v2
      enable-pprof enable-log-rotation enable-distributed-tracing enable-lease-checkpoint enable-lease-checkpoint-persist
      stop-grpc-service-on-defrag socket-reuse-address socket-reuse-port peer-skip-client-san-verification`),
  ].map((name) => `${name}=false`),
];
const DEFAULTS_SINCE_3_6 = words('snapshot-count=10000 pre-vote=true logger=zap backend-bbolt-freelist-type=map');

export const SETTING_NAMES: readonly string[] = [...TUNING, ...INTEGRATIONS, ...DEPLOYMENT];

/** etcd 3.6 dropped the prefix of most experimental flags. */
export function stableName(name: string): string {
  return name.replace(/^experimental-/, '');
}

export const isSetting = (name: string): boolean => SETTING_NAMES.includes(stableName(name));
export const isTuning = (name: string): boolean => TUNING.includes(stableName(name));
export const isDeployment = (name: string): boolean => DEPLOYMENT.includes(stableName(name));
export const isLocation = (name: string): boolean => LOCATIONS.includes(stableName(name));
export const isDuration = (name: string): boolean => DURATIONS.includes(stableName(name));
export const isBoolean = (name: string): boolean =>
  name === 'enable-grpc-gateway' || /^(true|false)$/.test(listDefaults(name, true).join());

/** The spellings of a setting's default, if that is known. */
export function listDefaults(name: string, isSince36: boolean): string[] {
  const all = [...DEFAULTS, ...(isSince36 ? DEFAULTS_SINCE_3_6 : [])].map((entry) => entry.split('='));
  return all.flatMap(([other, value]) => (other === stableName(name) ? value! : []));
}

/** Whether etcd 3.`minor` has another default than 3.6. In 3.5, only snapshot-count does, with 100,000. */
export function hasOlderDefault(name: string, minor: number): boolean {
  if (minor === 5) return name === 'snapshot-count';
  return minor < 5 && listDefaults(name, true).length > listDefaults(name, false).length;
}

/** `ETCD_DATA_DIR` sets `data-dir`. Returns an empty string for a variable without the prefix. */
export function variableSetting(variable: string): string {
  return (/^ETCD_(\w+)$/.exec(variable)?.[1] ?? '').toLowerCase().replaceAll('_', '-');
}

/** The only other variables that a file may pass on. Others, such as LD_PRELOAD, could run code. Source: Go's package runtime. */
export function isRuntimeVariable(name: string): boolean {
  return /^GO(MAXPROCS|GC|MEMLIMIT|DEBUG)$/.test(name);
}

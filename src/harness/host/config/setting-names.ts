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

/** `ETCD_DATA_DIR` sets `data-dir`. Returns an empty string for a variable without the prefix. */
export function variableSetting(variable: string): string {
  return (/^ETCD_(\w+)$/.exec(variable)?.[1] ?? '').toLowerCase().replaceAll('_', '-');
}

/** The only other variables that a file may pass on. Others, such as LD_PRELOAD, could run code. Source: Go's package runtime. */
export function isRuntimeVariable(name: string): boolean {
  return /^GO(MAXPROCS|GC|MEMLIMIT|DEBUG)$/.test(name);
}

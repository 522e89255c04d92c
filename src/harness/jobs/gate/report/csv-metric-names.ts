/**
 * The names of metrics in CSV headers. Programs select columns by name, so these do not follow the wording of a report.
 */
import type { METRICS } from '../rules/metrics.ts';

const GATE_METRICS: Readonly<Record<keyof typeof METRICS, string>> = {
  syncsPerWrite: 'WAL fsyncs per write',
  commitsPerS: 'Backend commit rate',
  diskBytesPerWrite: 'Disk bytes per write',
  writeCallsPerWrite: 'Syscalls per write',
  peerBytesPerWrite: 'Peer bytes per write',
  allocationsPerWrite: 'Allocations per write',
  allocatedBytesPerWrite: 'Alloc bytes per write',
  allocationsPerRead: 'Allocations per read',
  allocatedBytesPerRead: 'Alloc bytes per read',
  allocationsPerPage: 'Allocations per page',
  allocatedBytesPerPage: 'Alloc bytes per page',
  allocationsPerChange: 'Allocations per change',
  allocatedBytesPerChange: 'Alloc bytes per change',
  cpuMsPerWrite: 'CPU time per write',
  writeP50Ms: 'Write latency p50',
  writeP99Ms: 'Write latency p99',
  slowWriteShare: 'Slow writes (tail)',
  maxRatePerS: 'Max write throughput',
  failoverMs: 'Failover time',
  startMs: 'Start time',
  readP50Ms: 'Read latency p50',
  slowReadShare: 'Slow reads (tail)',
  serializableReadP50Ms: 'Serializable read p50',
  listP50Ms: 'List page p50',
  streamedListP50Ms: 'Streamed list p50',
  keysOnlyP50Ms: 'Keys-only list p50',
  countP50Ms: 'Count-only list p50',
  cpuMsPerPage: 'CPU time per list page',
  memoryBytes: 'Memory',
  watchP50Ms: 'Watch latency p50',
  slowWatchShare: 'Late watch events (tail)',
  watchProgressMs: 'Watch progress p50',
  cpuMsPerChange: 'CPU per watched write',
  updateP50Ms: 'Watched update p50',
  deleteP50Ms: 'Delete latency p50',
  leasedWriteP50Ms: 'Leased write p50',
  leaseGrantP50Ms: 'Lease grant p50',
  leaseRenewalP50Ms: 'Lease renewal p50',
  compactionMeanMs: 'Mean during compaction',
  compactionP99Ms: 'p99 during compaction',
  compactionMs: 'Compaction duration',
  dbInUseBytes: 'Database size in use',
  dbSizeBytes: 'Database file size',
  defragStallMs: 'Defragmentation stall',
  defragMs: 'Defragmentation time',
  crowdedReadP50Ms: 'Read p50, 1,000 clients',
  cpuMsPerRead: 'CPU time per read',
  peakMemoryBytes: 'Peak memory',
  laggingWriteMeanMs: 'Write with slow watches',
  leaderWriteP50Ms: 'Write via leader p50',
  followerWriteP50Ms: 'Write via follower p50',
  followerReadP50Ms: 'Read via follower p50',
  concurrentWriteP50Ms: 'Write p50, 16 clients',
  concurrentReadP50Ms: 'Read p50, 16 clients',
  clusterPeerBytesPerWrite: 'Peer bytes under load',
  clusterRatePerS: 'Cluster max throughput',
  walFsyncP99Ms: 'WAL fsync p99',
  backendCommitP99Ms: 'Backend commit p99',
  replicatedWriteP50Ms: 'Cluster write p50',
  watchOpenP50Ms: 'Watch creation p50',
  largeWriteP50Ms: '300 KiB write p50',
  expiryWaitMs: 'Lease expiry stall',
  stalledMsPerMin: 'Stall time per minute',
  followerLagMs: 'Follower lag',
  replicatedWatchP50Ms: 'Cluster watch p50',
  clusterP99Ms: 'Cluster latency p99',
  replicatedWatchP99Ms: 'Cluster watch p99',
  keptBytesPerWrite: 'Retained heap per write',
};

/** By the path of the value in a run. */
const RUN_METRICS = {
  'total.responseMs.p50': 'Latency p50',
  'total.responseMs.p99': 'Latency p99',
  'total.ratePerS': 'Throughput',
  'total.errorShare': 'Error rate',
  'server.walFsyncMs.p99': 'WAL fsync p99',
  'server.walFsyncs': 'WAL fsyncs',
  'server.cpuUsPerOp': 'CPU time per request',
  'server.rssBytes': 'Memory',
  'server.dbSizeBytes': 'Database size',
  'cpuSuite.p50Ms': 'Host CPU benchmark',
  'watch.deliveryMs.p50': 'Watch latency p50',
  'watch.deliveryMs.p99': 'Watch latency p99',
  'actions.defrag.longestMs': 'Defragmentation (longest)',
  'actions.compaction.longestMs': 'Compaction (longest)',
  'actions.downtime.longestMs': 'Member downtime (longest)',
};

/** The metrics that a gate has for each profile, by the part of the key after the profile's name. */
const PROFILE_METRICS = new Map([
  ['cpuMsPerRequest', 'CPU time per request'],
  ['allocationsPerRequest', 'Allocations per request'],
  ['allocatedBytesPerRequest', 'Alloc bytes per request'],
  ['memoryBytes', 'Memory'],
  ['watchP50Ms', 'Watch latency p50'],
  ['p99Ms', 'Latency p99'],
  ['ratePerS', 'Throughput'],
]);

const NAMES = new Map(Object.entries({ ...GATE_METRICS, ...RUN_METRICS }));

/** The name of a metric's column, without the unit. An unknown metric is named by its key. */
export function metricColumnName(key: string): string {
  return NAMES.get(key) ?? profileMetricName(key) ?? key;
}

function profileMetricName(key: string): string | undefined {
  const [, profile, figure = ''] = /^([a-z0-9-]+)\.(.+)$/.exec(key) ?? [];
  const request = /^(.+)\.p50Ms$/.exec(figure)?.[1];
  const name = request === undefined ? PROFILE_METRICS.get(figure) : `${request}, p50`;
  return name && `${name} (${profile})`;
}

/** The limits that several rules share or that reports cite, each with its unit and source. */

export interface Limit {
  readonly value: number;
  readonly unit: string;
  readonly source: string;
}

const ETCD_TUNING = 'etcd documentation, "Tuning"';
const ETCD_HARDWARE = 'etcd documentation, "Hardware recommendations" and FAQ';
export const ETCD_MIXIN = 'etcd’s published Prometheus alerts';
const FIELD_BANDS = 'field practice for etcd operators (bands at 10, 50 and 100 ms)';

const GIB = 1_073_741_824;

/** Defaults and rules of etcd and Kubernetes. */
const FACTS = {
  heartbeatPerRttMin: { value: 0.5, unit: '× round trip', source: ETCD_TUNING },
  heartbeatDefault: { value: 100, unit: 'ms', source: ETCD_TUNING },
  electionPerRtt: { value: 10, unit: '× round trip', source: ETCD_TUNING },
  electionPerHeartbeat: { value: 5, unit: '× heartbeat', source: 'etcd documentation, FAQ' },
  electionDefault: { value: 1000, unit: 'ms', source: ETCD_TUNING },
  electionMax: { value: 50_000, unit: 'ms', source: ETCD_TUNING },
  quotaDefault: { value: 2 * GIB, unit: 'bytes', source: 'etcd documentation, "System limits"' },
  quotaMax: { value: 8 * GIB, unit: 'bytes', source: 'etcd documentation, "System limits"' },
  apiserverCompaction: { value: 300, unit: 's', source: 'kube-apiserver, --etcd-compaction-interval' },
  alertWindow: { value: 300, unit: 's', source: ETCD_MIXIN },
  retentionDefault: { value: 3600, unit: 's', source: 'etcd documentation, "Maintenance"' },
  snapshotCount: { value: 10_000, unit: 'entries', source: 'etcd 3.6 changelog (100,000 before)' },
};

/** The limits that --limit replaces in `diagnose` and `alerts`. */
const ADJUSTABLE = {
  walFsyncHealthyP99: { value: 10, unit: 'ms', source: ETCD_HARDWARE },
  walFsyncDegradedP99: { value: 50, unit: 'ms', source: FIELD_BANDS },
  walFsyncCriticalP99: { value: 100, unit: 'ms', source: FIELD_BANDS },
  backendCommitP99: { value: 25, unit: 'ms', source: ETCD_HARDWARE },
  slowApply: { value: 100, unit: 'ms', source: 'etcd, --warning-apply-duration: a commit holds up every apply' },
  peerRttP99: { value: 50, unit: 'ms', source: 'OpenShift 4.20 documentation, "etcd practices"' },
  leaderChangesPerHour: { value: 3, unit: 'an hour', source: ETCD_MIXIN },
  followerLag: {
    value: 5_000,
    unit: 'entries',
    source: 'etcd, --snapshot-catchup-entries: a follower further behind needs the whole database',
  },
  quotaFullShare: { value: 0.8, unit: 'of the quota', source: 'field practice: alert at 80 % of the quota' },
  fragmentedShare: { value: 0.5, unit: 'in use', source: ETCD_MIXIN },
  fragmentedAbove: { value: 104_857_600, unit: 'bytes', source: ETCD_MIXIN },
  compactionAge: { value: 900, unit: 's', source: 'kube-apiserver compacts every five minutes' },
  slowRange: { value: 100, unit: 'ms', source: 'etcd logs a slower request as "took too long"' },
  clientBytesPerS: {
    value: 20 * 1_048_576,
    unit: 'bytes/s',
    source: 'assumed: a control plane of 1,000 nodes reads less',
  },
  pendingEvents: { value: 10_000, unit: 'events', source: 'assumed: a watch that keeps up has none' },
  neighbourBytesPerS: {
    value: 4 * 1_048_576,
    unit: 'bytes/s',
    source: 'assumed: less than that does not disturb any disk',
  },
  cpuDenied: {
    value: 30,
    unit: '% of the time',
    source: 'assumed: above this, waits for a CPU dominate the p99',
  },
  cpuPressure: { value: 0.5, unit: 'of the time', source: 'assumed: below this, requests seldom wait' },
  processorWait: { value: 3, unit: 'ms', source: 'assumed: a sync needs several turns, and should end within 10 ms' },
  certificateDays: { value: 30, unit: 'days', source: 'field practice: renew a certificate a month before it expires' },
  clockSkew: { value: 1, unit: 's', source: 'etcd warns of a larger difference between members' },
};

/** The limits by which a run is judged and explained. */
const OF_RUNS = {
  leastCompletedShare: { value: 0.9, unit: 'of the scheduled requests', source: 'etcdctl check perf' },
  mostErrorShare: {
    value: 0.01,
    unit: 'of the scheduled requests',
    source: 'assumed: kube-apiserver retries, but one failure in a hundred shows in its own error rate',
  },
  electionPerStall: {
    value: 2,
    unit: '× the longest time without a heartbeat',
    source: 'assumed: the next stall can be longer than the one that was seen',
  },
  keptElectionPerStall: {
    value: 1.5,
    unit: '× the longest time without a heartbeat',
    source: 'assumed: half of that margin is no reason to restart all members',
  },
  slowerSyncs: { value: 2, unit: '× before', source: 'assumed: less is the usual variation of a shared disk' },
  slowerForS: { value: 30, unit: 's', source: 'assumed: a disturbance by other work is shorter' },
  sameLoad: { value: 1.2, unit: '× before', source: 'assumed: a load that grows more can itself slow down the disk' },
  rttInOneZone: { value: 1, unit: 'ms', source: 'assumed: members in one zone answer within 1 ms' },
  rttAcrossZones: { value: 15, unit: 'ms', source: 'assumed: members in zones of one region answer within 15 ms' },
  rttAcrossRegions: { value: 130, unit: 'ms', source: `${ETCD_TUNING}: across the continental United States` },
  snapshotIntervalMin: {
    value: 10,
    unit: 's',
    source: 'assumed: more frequent snapshots cost work and save nothing',
  },
  dominantShare: {
    value: 0.5,
    unit: 'of the response p99',
    source: 'assumed: whatever takes half of the time is the bottleneck',
  },
  slowGenerator: {
    value: 2,
    unit: '× the other load generators',
    source: 'assumed: less is the usual difference between machines',
  },
  slowGeneratorMs: {
    value: 5,
    unit: 'ms more than the other load generators',
    source: 'assumed: zones of one region differ by less',
  },
  generatorLag: { value: 5, unit: 'ms', source: 'assumed: timers are late by less on an idle machine' },
  generatorLagShare: { value: 0.1, unit: 'of the response p99', source: 'assumed: more distorts the percentiles' },
  generatorCpu: { value: 0.9, unit: 'of one CPU', source: 'assumed: a generator process works in one thread' },
  cpuBusy: { value: 90, unit: '% of its CPUs', source: 'assumed: above this, requests queue up' },
  timeSlice: { value: 0.75, unit: 'ms', source: 'Linux, sched_base_slice: the least that a competing program runs' },
  freeCpus: { value: 0.25, unit: 'CPUs', source: 'assumed: with more idle time, a waiting thread soon finds a CPU' },
  cpuStopped: { value: 0.01, unit: 'of the time', source: 'stops for less than 1 % of the time cannot decide a p99' },
};

/** Beyond these limits, a probe blames the disk or doubts what it measured. */
const OF_PROBES = {
  writeWait: { value: 150, unit: 'ms', source: `${ETCD_MIXIN}, etcdGRPCRequestsSlow` },
  throughputHeadroom: {
    value: 30,
    unit: '× the mean bytes/s of the load',
    source: 'assumed: 100 ms of a threefold burst must be committed within the 10 ms of a sync',
  },
  implausibleSync: { value: 10, unit: 'µs', source: 'fio and similar tools: no flash is that fast' },
  cachedSync: { value: 100, unit: 'µs', source: 'drives with power-loss protection sync in 12 to 58 µs' },
  networkSync: { value: 150, unit: 'µs', source: 'half of the fastest sync measured on gp3, 327 µs' },
  rotationalSync: { value: 4000, unit: 'µs', source: 'half a turn of a disk with 7,200 rpm' },
  flushesPerSync: { value: 0.1, unit: 'flushes', source: 'assumed: a few syncs can share a flush' },
  deviceBusy: { value: 0.1, unit: 'of the time', source: 'assumed: less does not delay syncs' },
  deviceWrites: { value: 50, unit: 'writes/s', source: 'assumed: an idle machine writes less' },
  probeCpuWait: { value: 0.05, unit: 'of the time', source: 'assumed: above this, the waits decide the p99' },
  clockStep: { value: 0.1, unit: 'of the median sync', source: 'assumed: coarser steps distort the percentiles' },
};

export const DEFAULT_THRESHOLDS = { ...FACTS, ...ADJUSTABLE, ...OF_RUNS, ...OF_PROBES } satisfies Record<string, Limit>;

export const LIMIT_NAMES = Object.keys(ADJUSTABLE) as readonly (keyof typeof ADJUSTABLE)[];

export type Thresholds = { readonly [Name in keyof typeof DEFAULT_THRESHOLDS]: Limit };

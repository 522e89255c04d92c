/** The limits that several rules share or that reports cite, each with its unit and source. */
import { GIB, MIB } from '../../common/base/byte-units.ts';
import { MIN_COMPLETED_SHARE } from '../workload/slo.ts';

export interface Limit {
  readonly value: number;
  readonly unit: string;
  readonly source: string;
}

const ETCD_TUNING = 'etcd documentation, "Tuning"';
const ETCD_HARDWARE = 'etcd documentation, "Hardware recommendations" and FAQ';
export const ETCD_MIXIN = 'etcd’s published Prometheus alerts';
const OPERATIONAL_BANDS = 'common operational practice (10, 50 and 100 ms bands)';

/** Defaults and rules of etcd and Kubernetes. */
const UPSTREAM_DEFAULTS = {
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

type ShareUnit = '% of the time' | 'of the time' | 'of the quota' | 'in use';
export type AdjustableUnit = 'ms' | 's' | 'days' | 'bytes' | 'bytes/s' | 'per hour' | 'entries' | 'events' | ShareUnit;

/** The limits that --limit replaces in `diagnose` and `alerts`. */
const ADJUSTABLE = {
  walFsyncHealthyP99: { value: 10, unit: 'ms', source: ETCD_HARDWARE },
  walFsyncDegradedP99: { value: 50, unit: 'ms', source: OPERATIONAL_BANDS },
  walFsyncCriticalP99: { value: 100, unit: 'ms', source: OPERATIONAL_BANDS },
  backendCommitP99: { value: 25, unit: 'ms', source: ETCD_HARDWARE },
  slowApply: { value: 100, unit: 'ms', source: 'etcd, --warning-apply-duration: a commit blocks all applies' },
  peerRttP99: { value: 50, unit: 'ms', source: 'OpenShift 4.20 documentation, "etcd practices"' },
  leaderChangesPerHour: { value: 3, unit: 'per hour', source: ETCD_MIXIN },
  followerLag: {
    value: 5_000,
    unit: 'entries',
    source: 'etcd, --snapshot-catchup-entries: a follower that lags further needs a full snapshot',
  },
  quotaFullShare: { value: 0.8, unit: 'of the quota', source: 'common practice: alert at 80% of the quota' },
  fragmentedShare: { value: 0.5, unit: 'in use', source: ETCD_MIXIN },
  fragmentedAbove: { value: 104_857_600, unit: 'bytes', source: ETCD_MIXIN },
  compactionAge: { value: 900, unit: 's', source: 'kube-apiserver compacts every five minutes' },
  slowRange: { value: 100, unit: 'ms', source: 'etcd logs a slower request as "took too long"' },
  clientBytesPerS: {
    value: 20 * MIB,
    unit: 'bytes/s',
    source: 'assumed: a 1,000-node control plane reads less',
  },
  pendingEvents: { value: 10_000, unit: 'events', source: 'assumed: a watcher that keeps up has no pending events' },
  neighbourBytesPerS: {
    value: 4 * MIB,
    unit: 'bytes/s',
    source: 'assumed: lower write rates do not affect any disk',
  },
  cpuDenied: {
    value: 30,
    unit: '% of the time',
    source: 'assumed: above this, CPU contention dominates the p99',
  },
  cpuPressure: { value: 0.5, unit: 'of the time', source: 'assumed: below this, requests rarely wait for CPU' },
  processorWait: {
    value: 3,
    unit: 'ms',
    source: 'assumed: an fsync is scheduled several times and should finish within 10 ms',
  },
  certificateDays: {
    value: 30,
    unit: 'days',
    source: 'common practice: renew a certificate a month before it expires',
  },
  clockSkew: { value: 1, unit: 's', source: 'etcd warns about larger clock skew between members' },
} satisfies Record<string, Limit & { unit: AdjustableUnit }>;

/** Thresholds for judging and explaining a run. */
const RUN_THRESHOLDS = {
  minCompletedShare: { value: MIN_COMPLETED_SHARE, unit: 'of the scheduled requests', source: 'etcdctl check perf' },
  maxErrorShare: {
    value: 0.01,
    unit: 'of the scheduled requests',
    source: 'assumed: kube-apiserver retries, but 1% of failures shows in its own error rate',
  },
  electionPerStall: {
    value: 1.5,
    unit: '× the longest time without a heartbeat',
    source: 'assumed: the next stall can be longer than the observed one',
  },
  keptElectionPerStall: {
    value: 1.25,
    unit: '× the longest time without a heartbeat',
    source: 'assumed: half the usual margin does not justify restarting all members',
  },
  slowerSyncs: { value: 2, unit: '× before', source: 'assumed: a smaller change is normal variation on a shared disk' },
  slowerForS: { value: 30, unit: 's', source: 'assumed: interference from other processes is shorter' },
  sameLoad: { value: 1.2, unit: '× before', source: 'assumed: a larger load increase can itself slow down the disk' },
  rttInOneZone: { value: 1, unit: 'ms', source: 'assumed: peer RTT within a zone is up to 1 ms' },
  rttAcrossZones: { value: 15, unit: 'ms', source: 'assumed: peer RTT between zones of a region is up to 15 ms' },
  rttAcrossRegions: { value: 130, unit: 'ms', source: `${ETCD_TUNING}: across the continental United States` },
  snapshotIntervalMin: {
    value: 10,
    unit: 's',
    source: 'assumed: more frequent snapshots add overhead without benefit',
  },
  dominantShare: {
    value: 0.5,
    unit: 'of the p99 latency',
    source: 'assumed: a component that accounts for half of the latency is the bottleneck',
  },
  slowGenerator: {
    value: 2,
    unit: '× the other load generators',
    source: 'assumed: a smaller difference is normal between hosts',
  },
  slowGeneratorMs: {
    value: 5,
    unit: 'ms more than the other load generators',
    source: 'assumed: latency between zones of a region differs by less',
  },
  generatorLag: { value: 5, unit: 'ms', source: 'assumed: timer delay on an idle host is lower' },
  generatorLagShare: {
    value: 0.1,
    unit: 'of the p99 latency',
    source: 'assumed: a larger lag distorts the percentiles',
  },
  generatorCpu: { value: 0.9, unit: 'of one CPU', source: 'assumed: a load generator process is single-threaded' },
  cpuBusy: { value: 90, unit: '% of its CPUs', source: 'assumed: above this, requests queue up' },
  timeSlice: {
    value: 0.75,
    unit: 'ms',
    source: 'Linux, sched_base_slice: the minimum time slice of a competing process',
  },
  freeCpus: {
    value: 0.25,
    unit: 'CPUs',
    source: 'assumed: with more idle time, a runnable thread is scheduled quickly',
  },
  wakeUpsPerSync: {
    value: 3,
    unit: 'wake-ups',
    source: 'assumed: an fsync can wait for CPU after its data, the journal and the flush',
  },
  cpuStopped: {
    value: 0.01,
    unit: 'of the time',
    source: 'pauses for less than 1% of the time cannot determine a p99',
  },
};

/** Thresholds at which a probe fails the disk or distrusts its own measurement. */
const PROBE_THRESHOLDS = {
  writeWait: { value: 150, unit: 'ms', source: `${ETCD_MIXIN}, etcdGRPCRequestsSlow` },
  lateWakeUp: { value: 1, unit: 'ms', source: 'assumed: an idle host wakes a thread within a few tenths of that' },
  quietHost: { value: 0.1, unit: 'of the time', source: 'assumed: less delay rarely takes a call over its limit' },
  delaysDuringIo: {
    value: 2,
    unit: '× as frequent as without I/O',
    source: 'assumed: I/O wakes more threads, and the host can delay each wake-up',
  },
  stealDelay: {
    value: 50,
    unit: 'ms × the steal time',
    source: 'measured: at 5 to 39% steal time, the p99 of the control’s delays was 30 to 70 ms × that share',
  },
  queuedThreadDelay: {
    value: 4,
    unit: 'ms per competing thread',
    source: 'Linux: one scheduler tick at CONFIG_HZ=250',
  },
  maxUnseenCalls: {
    value: 0.5,
    unit: 'of the calls',
    source: 'assumed: the control notices a host that delays most calls',
  },
  thinMargin: {
    value: 0.8,
    unit: 'of the WAL fsync limit',
    source: 'benchmark fio-parity: two tests of one disk differ by up to 1.25',
  },
  slowFsyncTime: {
    value: 0.02,
    unit: 'of the time',
    source: 'derived: the default probe stops passing at about 127 fsyncs of 10 ms per minute',
  },
  bulkStall: {
    value: 6000,
    unit: 'ms',
    source: `${ETCD_HARDWARE}: 256 writes at the minimum of 50 IOPS, plus a stall that triggers an election`,
  },
  bulkOutlier: { value: 10, unit: '× the median', source: 'assumed: equal writes at a rate limit differ by less' },
  stallEpisode: { value: 2, unit: 's', source: 'assumed: a disk clears the backlog of a stall within this time' },
  slowIdleSync: {
    value: 0.2,
    unit: 'of the p99 limit',
    source: 'assumed: under load, the p99 is up to five times that',
  },
  throttledSpread: {
    value: 0.03,
    unit: 'of the median',
    source: 'measured: under 1% with QEMU’s throttle, and over 10% on nbdkit and Ceph without one',
  },
  throttledSyncs: {
    value: 1.5,
    unit: '× the fsync latency after a rest',
    source: 'measured: 1.5 to 4 with QEMU’s and the kernel’s throttles, and at most 1 without one',
  },
  burstCredits: { value: 2, unit: 's at the baseline rate', source: 'assumed: twice the burst allowance of gp3' },
  neighbourContrast: {
    value: 3,
    unit: '× as many slow seconds as without other I/O',
    source: 'assumed: a smaller difference can be a coincidence',
  },
  diskMedianNoise: {
    value: 1.5,
    unit: '× the other disk’s p50',
    source: 'benchmark fio-parity: two tests of one disk differ by up to 1.25',
  },
  diskTailNoise: {
    value: 2,
    unit: '× the other disk’s p99',
    source: 'benchmark fio-parity: two tests of one disk differ by up to about 2',
  },
  implausibleSync: { value: 10, unit: 'µs', source: 'fio and similar tools: no flash device is this fast' },
  cachedSync: { value: 100, unit: 'µs', source: 'fsync takes 12 to 58 µs on drives with power-loss protection' },
  networkSync: { value: 150, unit: 'µs', source: 'half of the fastest fsync measured on gp3 (327 µs)' },
  rotationalSync: { value: 4000, unit: 'µs', source: 'half a rotation of a 7,200 rpm disk' },
  flushesPerSync: { value: 0.1, unit: 'flushes', source: 'assumed: a few fsyncs can share a flush' },
  deviceBusy: { value: 0.1, unit: 'of the time', source: 'assumed: lower utilization does not delay fsyncs' },
  deviceWrites: { value: 50, unit: 'writes/s', source: 'assumed: an idle host writes less' },
  probeCpuWait: { value: 0.05, unit: 'of the time', source: 'assumed: above this, CPU contention determines the p99' },
  clockStep: { value: 0.1, unit: 'of the median fsync', source: 'assumed: a coarser clock distorts the percentiles' },
};

export const DEFAULT_THRESHOLDS = {
  ...UPSTREAM_DEFAULTS,
  ...ADJUSTABLE,
  ...RUN_THRESHOLDS,
  ...PROBE_THRESHOLDS,
} satisfies Record<string, Limit>;

export const LIMIT_NAMES = Object.keys(ADJUSTABLE) as readonly (keyof typeof ADJUSTABLE)[];

export type Thresholds = { readonly [Name in keyof typeof DEFAULT_THRESHOLDS]: Limit };

/** Assumed: a workload of this duration yields enough samples for a p99. */
export const LONG_WORKLOAD_S = 60;

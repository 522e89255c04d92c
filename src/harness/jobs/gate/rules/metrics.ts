/** The metrics that a gate compares, with their default thresholds and margins. */
import { DEFAULT_THRESHOLDS, type Limit } from '../../../rules/thresholds.ts';
import type { Limits, PairedMetric } from './regression-test.ts';

export type Unit = 'ms' | 'us' | 'bytes' | 'perS' | 'share' | 'count';

export interface Metric extends Omit<PairedMetric, 'pairs'> {
  /** `warn`: the metric is reported, but never affects the verdict. `off`: the metric is only measured if the rules enable it. */
  readonly action: 'fail' | 'warn' | 'off';
  /** Whether the metric depends on disk latency. */
  readonly dependsOnDisk: boolean;
  readonly unit: Unit;
}

/**
 * The metrics of the cluster stage. A regression in an earlier metric also affects later ones, so the first failure is reported
 * as the cause. The thresholds are assumed from what users would notice, and must be wide because a gate has only three rounds
 * (rounds.ts).
 */
export const CLUSTER_METRICS = {
  replicatedWriteP50Ms: cost('Cluster write p50', 0.3),
  watchOpenP50Ms: cost('Watch creation p50', 0.5),
  largeWriteP50Ms: cost('300 KiB write p50', 0.5),
  expiryWaitMs: cost('Lease expiry stall', 1, { floor: 25 }),
  stalledMsPerMin: cost('Stall time per minute', 1, { floor: 75 }),
  followerLagMs: cost('Follower lag', 1, { floor: 50 }),
  replicatedWatchP50Ms: cost('Cluster watch p50', 0.3),
  clusterP99Ms: cost('Cluster latency p99', 1, { floor: 10 }),
  replicatedWatchP99Ms: cost('Cluster watch p99', 1, { floor: 10 }),
  keptBytesPerWrite: cost('Retained heap per write', 0.05, { unit: 'bytes', floor: 1_000 }),
} as const satisfies Readonly<Record<string, Metric>>;

/**
 * All built-in metrics. Counters come first, because a busy host hardly affects them. The thresholds are assumed from what
 * matters to an operator, and checked by test/harness/jobs/gate/error-rates.long.test.ts.
 */
export const METRICS = {
  syncsPerWrite: cost('WAL fsyncs per write', 0.02, { unit: 'count' }),
  // A slice has about 14 commits, so one extra commit is already 7%.
  commitsPerS: cost('Backend commit rate', 0.1, { margin: 0.3, unit: 'perS' }),
  diskBytesPerWrite: cost('Disk bytes per write', 0.05, { unit: 'bytes' }),
  writeCallsPerWrite: cost('Syscalls per write', 0.05, { unit: 'count' }),
  peerBytesPerWrite: cost('Peer bytes per write', 0.02, { unit: 'bytes' }),
  allocationsPerWrite: allocations('write'),
  allocatedBytesPerWrite: allocatedBytes('write'),
  allocationsPerRead: allocations('read'),
  allocatedBytesPerRead: allocatedBytes('read'),
  allocationsPerPage: allocations('page'),
  allocatedBytesPerPage: allocatedBytes('page'),
  allocationsPerChange: allocations('change', 0.1),
  allocatedBytesPerChange: allocatedBytes('change'),
  cpuMsPerWrite: cost('CPU time per write', 0.02, { margin: 0.1 }),
  writeP50Ms: cost('Write latency p50', 0.05, { margin: 0.2, dependsOnDisk: true }),
  writeP99Ms: cost('Write latency p99', 0.1, { dependsOnDisk: true, action: 'warn' }),
  slowWriteShare: tail('Slow writes', { dependsOnDisk: true }),
  maxRatePerS: cost('Max write throughput', 0.05, { margin: 0.2, better: 'higher', dependsOnDisk: true, unit: 'perS' }),
  failoverMs: cost('Failover time', 0.25, { dependsOnDisk: true, action: 'off' }),
  // A starting member is polled every 50 ms.
  startMs: cost('Start time', 0.5, { dependsOnDisk: true, floor: 250 }),
  readP50Ms: cost('Read latency p50', 0.25),
  slowReadShare: tail('Slow reads'),
  serializableReadP50Ms: cost('Serializable read p50', 0.25),
  listP50Ms: cost('List page p50', 0.25),
  streamedListP50Ms: cost('Streamed list p50', 0.25),
  keysOnlyP50Ms: cost('Keys-only list p50', 0.25),
  countP50Ms: cost('Count-only list p50', 0.25),
  cpuMsPerPage: cost('CPU time per list page', 0.3),
  memoryBytes: cost('Memory', 0.15, { unit: 'bytes' }),
  watchP50Ms: cost('Watch latency p50', 0.25, { dependsOnDisk: true }),
  slowWatchShare: tail('Late watch events', { dependsOnDisk: true }),
  watchProgressMs: cost('Watch progress p50', 1, { floor: 5 }),
  cpuMsPerChange: cost('CPU per watched write', 0.2),
  updateP50Ms: cost('Watched update p50', 0.25, { dependsOnDisk: true }),
  deleteP50Ms: cost('Delete latency p50', 0.25, { dependsOnDisk: true }),
  leasedWriteP50Ms: cost('Leased write p50', 0.25, { dependsOnDisk: true }),
  leaseGrantP50Ms: cost('Lease grant p50', 0.25, { dependsOnDisk: true }),
  leaseRenewalP50Ms: cost('Lease renewal p50', 0.25),
  compactionMeanMs: cost('Mean during compaction', 0.3, { dependsOnDisk: true }),
  compactionP99Ms: cost('p99 during compaction', 0.5, { dependsOnDisk: true }),
  // Warn only, because a compaction that yields more to requests takes longer.
  compactionMs: cost('Compaction duration', 0.5, { dependsOnDisk: true, action: 'warn' }),
  dbInUseBytes: cost('Database size in use', 0.2, { unit: 'bytes' }),
  dbSizeBytes: cost('Database file size', 0.2, { unit: 'bytes' }),
  defragStallMs: cost('Defragmentation stall', 0.5, { dependsOnDisk: true, floor: 25 }),
  defragMs: cost('Defragmentation time', 0.5, { dependsOnDisk: true, floor: 25 }),
  crowdedReadP50Ms: cost('Read p50, 1,000 clients', 0.5),
  cpuMsPerRead: cost('CPU time per read', 0.25),
  peakMemoryBytes: cost('Peak memory', 0.2, { unit: 'bytes' }),
  laggingWriteMeanMs: cost('Write with slow watches', 1, { dependsOnDisk: true }),
  // With the delays of gate/production, one more fsync or round trip adds about 20% or more to a single client's request.
  // The margins are wide, because each hop between members also waits for a CPU on a busy host.
  leaderWriteP50Ms: cost('Write via leader p50', 0.1, { margin: 0.3, dependsOnDisk: true }),
  followerWriteP50Ms: cost('Write via follower p50', 0.1, { margin: 0.3, dependsOnDisk: true }),
  followerReadP50Ms: cost('Read via follower p50', 0.1, { margin: 0.3 }),
  concurrentWriteP50Ms: cost('Write p50, 16 clients', 0.1, { margin: 0.3, dependsOnDisk: true }),
  concurrentReadP50Ms: cost('Read p50, 16 clients', 0.25, { dependsOnDisk: true }),
  // Batching varies under saturation, and six members share the host, so these two are wider than those of one member.
  clusterPeerBytesPerWrite: cost('Peer bytes per write under load', 0.2, { unit: 'bytes' }),
  clusterRatePerS: cost('Cluster max throughput', 0.2, { better: 'higher', dependsOnDisk: true, unit: 'perS' }),
  // A slow follower does not delay responses and performs fewer fsyncs, so only these metrics reveal it.
  walFsyncP99Ms: diskCost('WAL fsync p99', DEFAULT_THRESHOLDS.walFsyncHealthyP99),
  backendCommitP99Ms: diskCost('Backend commit p99', DEFAULT_THRESHOLDS.backendCommitP99),
  ...CLUSTER_METRICS,
} as const satisfies Readonly<Record<string, Metric>>;

/** A key of METRICS, or a profile name followed by a dot and a metric: `mine.memoryBytes`, `mine.update pods.p50Ms`. */
export type MetricName = string;
export const METRIC_NAMES = Object.keys(METRICS) as (keyof typeof METRICS)[];

/** The built-in metrics that a summary always shows, if they were measured. */
export const KEY_METRICS: readonly MetricName[] = ['writeP50Ms', 'writeP99Ms', 'maxRatePerS', 'readP50Ms'];

const PROFILE_METRICS: ReadonlyMap<string, Metric> = new Map([
  ['cpuMsPerRequest', cost('CPU time per request', 0.1)],
  ['allocationsPerRequest', allocations('request', 0.1)],
  ['allocatedBytesPerRequest', allocatedBytes('request')],
  ['memoryBytes', cost('Memory', 0.2, { unit: 'bytes' })],
  ['watchP50Ms', cost('Watch latency p50', 0.25, { dependsOnDisk: true })],
  ['p99Ms', cost('Latency p99', 0.5, { dependsOnDisk: true, action: 'warn' })],
  ['ratePerS', cost('Throughput', 0.1, { better: 'higher', dependsOnDisk: true, unit: 'perS', action: 'warn' })],
]);

/** Short requests that can be the first step of a rare operation, so a slice may contain only one. */
const RARE_REQUEST = /^(revision |grant lease)/;

/** Defines a metric where lower is better. Assumed: the margin is twice the threshold. Noisier metrics override it. */
function cost(name: string, smallestEffect: number, rest: Partial<Metric> = {}): Metric {
  const margin = 2 * smallestEffect;
  return { name, better: 'lower', smallestEffect, margin, action: 'fail', dependsOnDisk: false, unit: 'ms', ...rest };
}

/**
 * The thresholds are above the differences between etcd patch releases (docs/internals/validation.md). They are doubled for workloads of
 * only a few hundred requests, because scraping /metrics allocates too.
 */
function allocations(per: string, smallestEffect = 0.05): Metric {
  return cost(`Allocations per ${per}`, smallestEffect, { unit: 'count' });
}

function allocatedBytes(per: string): Metric {
  return cost(`Alloc bytes per ${per}`, 0.1, { unit: 'bytes' });
}

/**
 * Defines a tail latency metric. The threshold is twice the floor, or 1% of requests, which is where slow requests start to set
 * the p99.
 */
function tail(name: string, rest: Partial<Metric> = {}): Metric {
  return cost(`${name} (tail)`, 1, { unit: 'share', floor: 0.005, ...rest });
}

function diskCost(name: string, limit: Limit): Metric {
  const smallestEffect = DEFAULT_THRESHOLDS.slowerSyncs.value - 1;
  return cost(name, smallestEffect, { dependsOnDisk: true, limitMs: limit.value });
}

export function knownMetric(key: MetricName): Metric | undefined {
  if (Object.hasOwn(METRICS, key)) return METRICS[key as keyof typeof METRICS];
  const [, profile, figure = ''] = /^([a-z0-9-]+)\.(.+)$/.exec(key) ?? [];
  const request = /^(.+)\.p50Ms$/.exec(figure)?.[1];
  const metric =
    request === undefined
      ? PROFILE_METRICS.get(figure)
      : cost(`${request}, p50`, RARE_REQUEST.test(request) ? 1 : 0.25);
  return metric && { ...metric, name: `${metric.name} (${profile})` };
}

/** Looks up a metric. An unknown metric in a stored result is shown by its key. */
export function metricOf(key: MetricName): Metric {
  return knownMetric(key) ?? cost(key, 0.25, { unit: 'count' });
}

export function isKeyMetric(key: MetricName): boolean {
  return KEY_METRICS.includes(key) || key.endsWith('.ratePerS');
}

/** The name under which a pair stores the load generator's CPU use during a throughput metric. Undefined for other metrics. */
export function generatorFigure(key: MetricName): string | undefined {
  if (key === 'maxRatePerS') return 'generatorCpuShare';
  if (key === 'clusterRatePerS') return 'clusterGeneratorCpuShare';
  return key.endsWith('.ratePerS') ? `generatorCpuShare:${key.split('.')[0]}` : undefined;
}

/** Counters of etcd's internal work. */
const WORK_COUNTS = ['syncsPerWrite', 'commitsPerS', 'diskBytesPerWrite', 'writeCallsPerWrite'];

/** True for latency, throughput, stalls, start time, memory and storage. The other metrics affect users only through these. */
export function isUserVisible(key: MetricName): boolean {
  return !isAllocation(key) && !isCpuTime(key) && !isPeerTraffic(key) && !WORK_COUNTS.includes(key);
}

/** The metrics by which candidates are compared with each other: latency, throughput, CPU time and memory. */
export function isHeadlineMetric(key: MetricName): boolean {
  return isKeyMetric(key) || /(^|\.)(p99Ms|watchP50Ms|cpuMsPerWrite|cpuMsPerRequest|memoryBytes)$/.test(key);
}

export function isMemory(key: MetricName): boolean {
  return /memoryBytes$/i.test(key) || key === 'keptBytesPerWrite';
}

export function isAllocation(key: MetricName): boolean {
  return /(^|\.)(allocations|allocatedBytes)Per\w+$/.test(key);
}

export function isPeerTraffic(key: MetricName): boolean {
  return /peerBytesPerWrite$/i.test(key);
}

export function isCpuTime(key: MetricName): boolean {
  return /(^|\.)cpuMsPer\w+$/.test(key);
}

export function isClusterMetric(key: MetricName): boolean {
  return Object.hasOwn(CLUSTER_METRICS, key);
}

/** How one metric is gated. */
export interface Rule extends Limits {
  readonly metric: MetricName;
  readonly action: 'fail' | 'warn';
  /** The expiry date of an accepted regression that raised the threshold. */
  readonly acceptedUntil?: string | undefined;
  readonly acceptedMax?: number | undefined;
}

/**
 * Restoring the backup for each pair leaves too few pairs to detect a timing change of a few percent. Source: with 22 pairs in
 * five minutes, the confidence intervals of these three metrics were 3% to 6% wide.
 */
const BACKUP_THRESHOLDS = { metrics: ['cpuMsPerWrite', 'writeP50Ms', 'maxRatePerS'], smallestEffect: 0.1 };

export function defaultLimits(metric: MetricName, hasBackup = false): Limits {
  const { smallestEffect, margin } = metricOf(metric);
  const isRaised = hasBackup && BACKUP_THRESHOLDS.metrics.includes(metric);
  return { smallestEffect: isRaised ? BACKUP_THRESHOLDS.smallestEffect : smallestEffect, margin };
}

export function defaultRules(metrics: readonly MetricName[] = METRIC_NAMES, hasBackup = false): Rule[] {
  return metrics.flatMap((metric) => {
    const { action } = metricOf(metric);
    return action === 'off' ? [] : [{ metric, ...defaultLimits(metric, hasBackup), action }];
  });
}

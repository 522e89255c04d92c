/** Extracts the gate's metrics from a slice: one short run of a scenario on one side. */
import type { Clock } from '../../../../common/base/clock.ts';
import { addBuckets, latencyFromBuckets } from '../../../results/run/buckets.ts';
import { shareOfTime, sum, nearestRank } from '../../../base/stats/index.ts';
import type { Syncs } from '../rules/faults.ts';
import { generatorFigure, type METRICS, type MetricName } from '../rules/metrics.ts';
import type { Slice, SliceTarget } from '../../../measure/runner/index.ts';
import type { Profile } from '../../../workload/index.ts';
import { DUTY_CYCLE, takesTurns } from './turns.ts';

type MetricValue = number | undefined;
export type MetricValues<Name extends MetricName = MetricName> = Partial<Record<Name, MetricValue>>;
/** Extracts metrics from a slice. `other` is the matching slice from the other side. */
export type MetricExtractor<Name extends MetricName = MetricName> = (slice: Slice, other: Slice) => MetricValues<Name>;

/**
 * The default scenarios in run order, with their metrics. The write scenarios come late, because they leave the faster side with
 * more history and higher memory use.
 */
export const DEFAULT_EXTRACTORS: ReadonlyMap<string, MetricExtractor> = new Map<
  string,
  MetricExtractor<keyof typeof METRICS | 'generatorCpuShare'>
>([
  [
    'gate/reads',
    (slice, other) => ({
      readP50Ms: p50(slice, 'get pods'),
      slowReadShare: slowRequestShare(slice, other, 'get pods'),
      serializableReadP50Ms: p50(slice, 'serializable get pods'),
      listP50Ms: p50(slice, 'list-page pods'),
      keysOnlyP50Ms: p50(slice, 'list-keys pods'),
      countP50Ms: p50(slice, 'count pods'),
      ...('list-page pods' in slice.operations
        ? {
            cpuMsPerPage: per(slice.use.cpuMs, slice.total.completed),
            memoryBytes: slice.use.rssBytes,
            ...allocationMetrics(slice, 'Page'),
          }
        : {}),
    }),
  ],
  [
    'gate/watches',
    (slice) => ({
      watchP50Ms: slice.deliveryMs.p50,
      cpuMsPerChange: per(slice.use.cpuMs, slice.total.completed),
      ...allocationMetrics(slice, 'Change'),
      updateP50Ms: p50(slice, 'update pods'),
      deleteP50Ms: p50(slice, 'delete jobs'),
      leasedWriteP50Ms: p50(slice, 'create events'),
      leaseGrantP50Ms: p50(slice, 'grant lease'),
      leaseRenewalP50Ms: p50(slice, 'keep lease'),
    }),
  ],
  [
    'gate/compaction',
    ({ total, compactionMs }) => ({
      compactionMeanMs: total.responseMs.mean,
      compactionP99Ms: total.responseMs.p99,
      compactionMs,
    }),
  ],
  [
    'gate/one-writer',
    (slice, other) => {
      const { use, operations, tookMs } = slice;
      const { completed = 0, responseMs } = operations['update pods'] ?? {};
      return {
        syncsPerWrite: per(use.walSyncs, completed),
        commitsPerS: per(use.backendCommits, tookMs / 1_000),
        diskBytesPerWrite: per(use.writtenBytes, completed),
        writeCallsPerWrite: per(use.writeCalls, completed),
        peerBytesPerWrite: per(use.peerBytes, completed),
        writeP50Ms: responseMs?.p50,
        writeP99Ms: responseMs?.p99,
        slowWriteShare: slowRequestShare(slice, other, 'update pods'),
      };
    },
  ],
  ['gate/many-writers', (slice) => ({ ...writeCosts(slice), ...writeRate(slice) })],
  [
    'gate/many-readers',
    (slice) => ({
      crowdedReadP50Ms: p50(slice, 'range'),
      ...allocationMetrics(slice, 'Read'),
      cpuMsPerRead: per(slice.use.cpuMs, slice.total.completed),
    }),
  ],
  [
    'gate/lagging-watches',
    ({ use, operations }) => ({
      peakMemoryBytes: use.peakRssBytes,
      laggingWriteMeanMs: operations['update pods']?.responseMs.mean,
    }),
  ],
  [
    'gate/production',
    (slice) => ({
      leaderWriteP50Ms: p50(slice, 'update pods'),
      followerWriteP50Ms: p50(slice, 'update nodes'),
      followerReadP50Ms: p50(slice, 'get pods'),
      concurrentWriteP50Ms: p50(slice, 'put'),
      concurrentReadP50Ms: p50(slice, 'range'),
    }),
  ],
  [
    'gate/replication',
    (slice) => ({
      clusterPeerBytesPerWrite: per(slice.use.peerBytes, slice.total.completed),
      ...throughput('clusterRatePerS', slice, DUTY_CYCLE),
    }),
  ],
]);

export type Probe = (
  side: SliceTarget,
  clock: Clock,
  hasRunningSide: boolean,
) => Promise<MetricValues<keyof typeof METRICS>>;

/** Extra measurements taken on each side after a scenario's workload. */
export const PROBES: ReadonlyMap<string, Probe> = new Map<string, Probe>([
  ['gate/watches', async (side, clock) => ({ watchProgressMs: await side.timeWatchProgress(clock) })],
  // A running cluster's database also holds other clients' data, and a defragmentation would block those clients.
  [
    'gate/compaction',
    async (side, clock, hasRunningSide) =>
      hasRunningSide ? {} : { ...(await side.compactedSizes()), ...(await side.timeDefragmentation(clock)) },
  ],
]);

/** An event's latency includes its write, so the cutoff allows for that. Otherwise the metric would mostly count backend commits. */
export function watchTailMetrics(slice: Slice, other: Slice): MetricValues<keyof typeof METRICS> {
  return { slowWatchShare: slowShare(slice.deliveryMs.sorted, other.deliveryMs.sorted, slice.total.serviceMs.p99) };
}

function slowRequestShare(slice: Slice, other: Slice, kind: string): MetricValue {
  return slowShare(slice.operations[kind]?.serviceMs.sorted, other.operations[kind]?.serviceMs.sorted);
}

export function streamedListMetrics(slice: Slice): MetricValues<keyof typeof METRICS> {
  return { streamedListP50Ms: p50(slice, 'list pods') };
}

export function writeCosts(slice: Slice): Record<string, MetricValue> {
  return { cpuMsPerWrite: per(slice.use.cpuMs, slice.total.completed), ...allocationMetrics(slice, 'Write') };
}

export function writeRate(slice: Slice): Record<string, MetricValue> {
  return throughput('maxRatePerS', slice, DUTY_CYCLE);
}

/** `dutyCycle` is the share of the slice in which the side was loaded. */
function throughput(
  metric: MetricName,
  { durationMs, total, generatorCpuShare }: Slice,
  dutyCycle: number,
): Record<string, MetricValue> {
  return {
    [metric]: per(total.completed, (dutyCycle * durationMs) / 1_000),
    [generatorFigure(metric)!]: shareOfTime(generatorCpuShare, dutyCycle),
  };
}

/**
 * Roughly the request count of gate/watches. With fewer requests, the allocations from scraping /metrics drown out those of the
 * workload.
 */
const MIN_REQUESTS_FOR_HEAP = 400;

export function customProfileExtractor(profile: Profile, withMemory: boolean): MetricExtractor {
  const { name, sources } = profile;
  // In an open loop, the profile sets the throughput.
  const isClosedLoop = sources.some(({ arrivals }) => arrivals.kind === 'closed');
  return (slice) => ({
    ...(isClosedLoop && throughput(`${name}.ratePerS`, slice, takesTurns(profile) ? DUTY_CYCLE : 1)),
    ...Object.fromEntries(Object.keys(slice.operations).map((kind) => [`${name}.${kind}.p50Ms`, p50(slice, kind)])),
    [`${name}.p99Ms`]: slice.total.responseMs.p99,
    [`${name}.watchP50Ms`]: slice.deliveryMs.p50,
    [`${name}.cpuMsPerRequest`]: per(slice.use.cpuMs, slice.total.completed),
    ...(slice.total.scheduled >= MIN_REQUESTS_FOR_HEAP && allocationMetrics(slice, 'Request', `${name}.`)),
    [`${name}.memoryBytes`]: withMemory ? slice.use.rssBytes : undefined,
  });
}

function allocationMetrics({ use, total }: Slice, request: string, prefix = ''): Record<string, MetricValue> {
  return {
    [`${prefix}allocationsPer${request}`]: per(use.allocations, total.completed),
    [`${prefix}allocatedBytesPer${request}`]: per(use.allocatedBytes, total.completed),
  };
}

/**
 * Drops the values that cannot be compared. For a running cluster, kernel counters are unavailable, memory depends on earlier
 * activity, and other clients cause allocations too. A server that is not written in Go reports no allocations.
 */
export function dropIncomparable(slice: Slice, other: Slice, hasRunningSide: boolean): Slice {
  const lacksAllocations = hasRunningSide || other.use.allocations === undefined;
  const use = {
    ...slice.use,
    ...(hasRunningSide && { writtenBytes: undefined, writeCalls: undefined, rssBytes: undefined }),
    ...(lacksAllocations && { allocations: undefined, allocatedBytes: undefined }),
  };
  return { ...slice, use };
}

export const DISK_HISTOGRAMS = [
  ['walFsyncP99Ms', 'walFsync'],
  ['backendCommitP99Ms', 'backendCommit'],
] as const;

/** Finds the member with the highest p99 across the slices. A member that completed no fsync counts as the slowest, and has no p99. */
export function slowestMember(
  slices: readonly Slice[],
  histogram: 'walFsync' | 'backendCommit',
): { name: string; p99Ms: MetricValue } | undefined {
  const changes = slices.flatMap(({ use }) => use.members).filter((change) => change[histogram] !== undefined);
  const members = [...Map.groupBy(changes, ({ name }) => name)].map(([name, group]) => {
    const own = group.map((change) => change[histogram]!);
    return { name, p99Ms: latencyFromBuckets(addBuckets(own)).p99 ?? undefined };
  });
  return members.sort((a, b) => (b.p99Ms ?? Infinity) - (a.p99Ms ?? Infinity))[0];
}

/**
 * Returns the p50 service time, measured from the actual send. The generator can send up to 1 ms late, which would mask a change
 * in a fast request.
 */
export function p50({ operations }: Slice, kind: string): MetricValue {
  return operations[kind]?.serviceMs.p50;
}

export function countWrites({ operations }: Slice): number {
  const writing = Object.entries(operations).filter(([kind]) => /^(create|update|delete|put)\b/.test(kind));
  return sum(writing, ([, { completed }]) => completed);
}

export function countWalFsyncs(slice: Slice, { sources }: Profile): Syncs {
  const isSerial = sum(sources, ({ arrivals }) => (arrivals.kind === 'closed' ? arrivals.clients : Infinity)) === 1;
  return { writes: countWrites(slice), syncs: slice.use.walSyncs, isSerial };
}

function per(amount: number | undefined, count: number): MetricValue {
  return amount === undefined || count === 0 ? undefined : amount / count;
}

/**
 * With this factor, a share over 1% means that the p99 is 25% higher. A factor of 1.5 missed an injected 15 ms delay on a host
 * with a p99 of 12 ms.
 */
const P99_FACTOR = 1.25;
/** Assumed: on a busy host, the kernel scheduler alone can delay a request by a time slice of up to 4 ms. */
const MIN_CUT_OFF_MS = 5;

/**
 * Measures tail latency as the share of slow requests. The p99 of a few hundred requests is one of the slowest samples, and can
 * double by chance. The share above a common cutoff is more stable, because one latency spike adds only one to the count.
 * Both lists are sorted latencies, and `extraMs` raises the cutoff.
 */
export function slowShare(
  ownMs: Float64Array | undefined,
  otherMs: Float64Array | undefined,
  extraMs = 0,
): number | undefined {
  if (ownMs === undefined || otherMs === undefined) return undefined;
  const p99Ms = Math.min(nearestRank(ownMs, 0.99), nearestRank(otherMs, 0.99));
  const cutOffMs = Math.max(MIN_CUT_OFF_MS, P99_FACTOR * p99Ms) + extraMs;
  // Ignore the slowest request, because in a short slice a single spike is already 1%.
  return ownMs.subarray(0, -1).filter((ms) => ms > cutOffMs).length / ownMs.length;
}

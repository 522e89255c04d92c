/** Sizes the cluster under one of a plan's workloads, and forecasts its database. */
import type { PriceList, ProviderName } from '../../common/disk-models/index.ts';
import { DEFAULT_THRESHOLDS } from '../judge/thresholds.ts';
import type { ComputedPlan } from '../judge/plan/computed.ts';
import type { SizeLimit } from '../judge/plan/limits.ts';
import { isNearQuota } from '../judge/sizing.ts';
import { formatBytes, formatMs, formatNumber, formatSeconds, pluralize } from '../format/figures.ts';
import type { Headroom, Sizing } from '../results/run/index.ts';
import { assertPlannable } from './estimate/bounds.ts';
import { scaleAll, resizeCluster, type Cluster, type Size } from './estimate/cluster.ts';
import type { Candidate } from './order/disks.ts';
import { estimate, type Figure, type Input } from './estimate/estimate.ts';
import { withObjects, type GivenObjects } from './sources/given-objects.ts';
import { hasAssumedSizes } from './estimate/job-objects.ts';
import { modelDatabaseSize, databaseSize, type Overhead, computeOverhead } from './estimate/needs.ts';
import { nearestSizeLimit } from './order/order.ts';
import { listAssumedRequests } from './estimate/burst-requests.ts';
import { currentBytes, MIN_BURST_FACTOR, type SizedWorkload, sizeWorkload } from './order/sized-workload.ts';
import { sizeCluster, DEFAULT_GROWTH_FACTOR, withRetention, retentionOf } from './order/sizing.ts';
import type { ManagedProvider } from '../results/plan.ts';
import { currentState } from './estimate/current-state.ts';
import { collectQuotaEvidence, describeOutlook } from './limits/quota-outlook.ts';
import type { QuotaEvidence } from '../judge/plan/quota.ts';
import { withMeasuredFile } from './estimate/file-parts.ts';
import { withSlowLists } from './estimate/lists.ts';
import { withPagedKinds, withUnexplainedHeap } from './estimate/memory.ts';
import { MONTH_S, Forecast } from './limits/forecast.ts';
import type { HostOptions } from './limits/host.ts';
import { TRANSFER_BYTES_PER_S } from '../judge/maintenance.ts';

export interface PlanOptions {
  readonly cluster: Cluster;
  /** The same cluster under other workloads. The plan covers each of them, but not their sum. */
  readonly otherWorkloads?: readonly Cluster[];
  /** A description of the input source, for the report. */
  readonly source: string;
  readonly objects?: readonly GivenObjects[];
  readonly disks: readonly Candidate[];
  /** The user named no disk, provider or prices, so `disks` only shows what is typical. */
  readonly areDisksAssumed?: boolean;
  readonly host?: HostOptions;
  readonly provider?: ProviderName | undefined;
  /** The service that runs this etcd. `cluster.present` then has its quota. */
  readonly managed?: ManagedProvider | undefined;
  /** Defaults to the list prices of the disks' provider, or else of AWS. */
  readonly prices?: PriceList | undefined;
  /** The planning horizon. */
  readonly months?: number;
  readonly peerRttMs?: number | undefined;
  readonly isStrict?: boolean | undefined;
  /** The monthly growth rate: 0.05 is 5%. */
  readonly growthPerMonth: number;
  readonly nowMs: number;
  readonly target?: Size | undefined;
  /** The names of the profile parameters that the user gave. */
  readonly givenParameters?: readonly string[];
  readonly arePodsGiven?: boolean;
  readonly isGrowthAssumed?: boolean;
  /** The same options with longer jobs. Set only if the job duration is a default. */
  readonly withLongJobs?: (() => PlanOptions) | undefined;
  /** The same options with `--set jobs`. Set only if that switches a profile to another workload. */
  readonly withJobsSet?: (() => PlanOptions) | undefined;
  /** The result of a run's knee search for this cluster. */
  readonly headroom?: Headroom | undefined;
}

const { rttAcrossZones } = DEFAULT_THRESHOLDS;

/** The cluster under one workload, and the forecast for it. */
export interface WorkloadPlan {
  readonly now: SizedWorkload;
  /** All forecasts apply to the --what-if cluster, which may have more pods per node. */
  readonly planned: SizedWorkload;
  readonly forecast: Forecast;
  /** The one of `now` and `planned` that `quota` and `outlook` describe. */
  readonly subject: SizedWorkload;
  readonly quota: QuotaEvidence;
  readonly outlook: Omit<ComputedPlan['outlook'], 'verdict'>;
  readonly assumptions: readonly string[];
  readonly inputs: readonly Input[];
}

/** Returns undefined for a workload that stores nothing. */
export function planWorkload(options: PlanOptions, months: number, growth: number): WorkloadPlan | undefined {
  assertPlannable(options);
  const { growthPerMonth, nowMs, target, objects = [] } = options;
  const compacted = withRetention(options.cluster, growth);
  const overheadNow = computeOverhead(compacted);
  const calibrated = withUnexplainedHeap(calibrateCluster(compacted, objects, overheadNow), overheadNow);
  const cluster = withPagedKinds(calibrated, overheadNow);
  if (cluster.kinds.length === 0 || !(databaseSize(cluster, overheadNow).value > 0)) return undefined;

  const size = (given: Cluster, overhead = computeOverhead(given)): SizedWorkload =>
    sizeWorkload(withSlowLists(given, growth), overhead, growth, months * MONTH_S);
  const now = size(cluster, overheadNow);
  const planned = target ? size(withPagedKinds(resizeCluster(cluster, target), overheadNow)) : now;
  const forecast = new Forecast(planned.cluster, planned.overhead, { growthPerMonth, nowMs, months });
  const assumptions = listAssumptions(
    planned.cluster,
    planned.overhead,
    options.givenParameters?.includes('job-duration'),
  );
  // A smaller --what-if cluster does not help one that is full today.
  const subject = planned.space.due === undefined && hasFullQuota(now) ? now : planned;
  const isResized = (target?.nodes ?? target?.pods) !== undefined;
  const quota = collectQuotaEvidence(subject, forecast, currentBytes(now), isResized ? growth : 1);
  const outlook = describeOutlook(subject, forecast, quota, assumptions.slice(0, 2).join(' and the ') || 'write rate');
  const inputs = listInputs({ ...options, cluster: compacted });
  return { now, planned, forecast, subject, quota, outlook, assumptions, inputs };
}

export function hasFullQuota(workload: SizedWorkload): boolean {
  const { cluster, sizing } = workload;
  return (
    currentState(cluster).alarms.value.includes('NOSPACE') ||
    isNearQuota(currentBytes(workload), sizing.currentQuotaBytes ?? 0)
  );
}

/** The Kubernetes or etcd limit that the cluster reaches first, and its growth factor by then. */
export function untilSizeLimit(
  { planned: { cluster, overhead }, forecast }: WorkloadPlan,
  sizing: Sizing,
  growth: number,
): { limit: SizeLimit; factor: number } {
  const limit = nearestSizeLimit(scaleAll(cluster, growth), overhead, sizing);
  const { id, needed } = limit;
  return { limit, factor: id === 'databaseBytes' ? forecast.growthTo(needed).value : needed / cluster[id] };
}

/** Sizes the cluster for the default horizon and growth rate. */
export function defaultSizing(given: Cluster): Sizing {
  const cluster = withRetention(given, DEFAULT_GROWTH_FACTOR);
  const overhead = computeOverhead(cluster);
  return sizeCluster(calibrateCluster(cluster, [], overhead), overhead, DEFAULT_GROWTH_FACTOR);
}

/**
 * The assumed inputs, largest effect first. The job duration is a special case: it determines the job rate, and can be a hundred times
 * the default.
 */
function listAssumptions(cluster: Cluster, overhead: Overhead, isDurationGiven = false): string[] {
  const inputs: Figure[] = [];
  const { value } = estimate(modelDatabaseSize(cluster, overhead), (figure) => inputs.push(figure));
  const names = inputs.flatMap(({ name, origin }) => (origin === 'assumed' ? name : []));
  const { durationS } = cluster.jobs ?? {};
  const isMostlyJobs = databaseSize(resizeCluster(cluster, { jobs: 0 }), overhead).value < value / 2;
  return durationS && isMostlyJobs && !isDurationGiven && !hasAssumedSizes(cluster)
    ? [`job duration of ${formatSeconds(durationS)}`, ...names.filter((name) => name !== 'job duration')]
    : names;
}

/** Adds the --object types, and calibrates against the measured file size. */
export function calibrateCluster(cluster: Cluster, objects: readonly GivenObjects[], overhead: Overhead): Cluster {
  return withMeasuredFile(withObjects(cluster, objects), overhead);
}

function listInputs({ cluster, objects = [], peerRttMs, isStrict, managed }: PlanOptions): Input[] {
  const { inputs = [], measured, burstFactor = 0, ratesOrigin = 'assumed' } = cluster;
  // Only a profile or Prometheus data can show larger bursts than the default, so such bursts have the same origin as the rates.
  const burstOrigin = burstFactor < MIN_BURST_FACTOR ? 'assumed' : ratesOrigin;
  const origin: Input['origin'] = measured?.isGiven ? 'given' : 'measured';
  return [
    ...(measured ? [{ name: `a database file of ${formatBytes(measured.fileBytes)}`, origin }] : []),
    ...inputs,
    ...(managed ? [] : listAssumedRequests(cluster)),
    ...(isStrict && !managed ? [{ name: 'the strict limit for backend commits', origin: 'given' } as const] : []),
    {
      name: compactionName(cluster),
      origin: cluster.replacedCompaction ? 'assumed' : (cluster.compactionOrigin ?? 'assumed'),
    },
    ...objects.map(({ name }): Input => ({ name: `number and size of ${name}`, origin: 'given' })),
    {
      name: `bursts of at least ${formatNumber(Math.max(burstFactor, MIN_BURST_FACTOR))} times the usual rate`,
      origin: burstOrigin,
    },
    {
      name: `a round trip of up to ${formatMs(peerRttMs ?? rttAcrossZones.value)}`,
      origin: peerRttMs === undefined ? 'assumed' : 'given',
      id: 'round-trip',
    },
    {
      name: `a network of ${Math.round((8 * TRANSFER_BYTES_PER_S) / 1e9)} Gbit/s between members`,
      origin: 'assumed',
      id: 'network',
    },
  ];
}

function compactionName(cluster: Cluster): string {
  const { compaction } = cluster;
  if (compaction.mode === 'interval') return `a compaction every ${formatSeconds(compaction.everyS)}`;
  return `a retention of ${compaction.mode === 'revision' ? pluralize(compaction.revisions, 'revision') : formatSeconds(retentionOf(cluster))}`;
}

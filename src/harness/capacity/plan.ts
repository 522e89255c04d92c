/** Computes a plan: resource requirements, suitable disks, scaling limits, and ways to free space. */
import { UsageError } from '../../common/base/errors.ts';
import { findProvider, PROVIDERS, type PriceList, type ProviderName } from '../../common/disk-models/index.ts';
import { retentionValue } from '../judge/capacity.ts';
import { DEFAULT_THRESHOLDS, isNearQuota, plannedTimeouts } from '../judge/index.ts';
import type { ComputedNeeds, ComputedPlan } from '../judge/plan/computed.ts';
import { type DiskLoad, exceedsLimit, remediesForManaged } from '../judge/plan/index.ts';
import { alertThresholdBytes, MAX_DATABASE_BYTES } from '../judge/sizing.ts';
import {
  formatBytes,
  formatMs,
  formatNumber,
  formatSeconds,
  type Headroom,
  type Sizing,
} from '../results/run/index.ts';
import { largestKind } from './assumed-size.ts';
import { assertPlannable } from './bounds.ts';
import { recommendedDisk, currentVolume, overallPlanVerdict } from '../judge/plan/chosen.ts';
import { scaleAll, resizeCluster, type Cluster, type Size } from './cluster.ts';
import type { Candidate } from './disks.ts';
import { estimate, type Figure, type Input } from './estimate.ts';
import { withObjects, type GivenObjects } from './given-objects.ts';
import { maxClusterSize, computeSizeCurve, growthUntil, sizeAt } from './scaling.ts';
import { hasAssumedSizes, jobsFit } from './jobs-fit.ts';
import { withMeasuredSize } from './measured-size.ts';
import { modelDatabaseSize, databaseSize, NETWORK_BYTES_PER_S, type Overhead, computeOverhead } from './needs.ts';
import { computeDiskLoad, nearestSizeLimit, recommendResources, MIN_BURST_FACTOR } from './order.ts';
import { remediesFor } from './remedies.ts';
import { sizeCluster, DEFAULT_GROWTH_FACTOR, DEFAULT_HORIZON, withRetention } from './sizing.ts';
import type { Estimate, ManagedProvider, Plan } from '../results/plan.ts';

export interface PlanOptions {
  readonly cluster: Cluster;
  /** A description of the input source, for the report. */
  readonly source: string;
  readonly objects?: readonly GivenObjects[];
  readonly disks: readonly Candidate[];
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
  readonly isJobDurationGiven?: boolean;
  readonly isCompactionGiven?: boolean;
  /** The quota of the members that a run started; null if etcdmark chose it. It is stored, but does not count as the current quota. */
  readonly testedQuotaBytes?: number | null | undefined;
  /** The result of a run's knee search for this cluster. */
  readonly headroom?: Headroom | undefined;
}

type Dates = Plan['quotaReached'];

const { quotaFullShare, rttAcrossZones } = DEFAULT_THRESHOLDS;

export function computePlan(options: PlanOptions): ComputedPlan {
  assertPlannable(options);
  const { source, disks, growthPerMonth, nowMs, target, headroom, managed, objects = [] } = options;
  const named = disks.flatMap(({ name, confidence }) => (confidence === 'measured' ? [] : name));
  const { months = DEFAULT_HORIZON.months, provider = findProvider(named) } = options;
  const listed = PROVIDERS[provider ?? 'aws'].prices;
  // For compatibility, a plan for named disks always has a price list's region and date, even if none of the disks is on that list.
  const { prices = (listed.region ?? options.provider) ? listed : PROVIDERS.aws.prices } = options;
  const growthAfter = (month: number): number => (1 + growthPerMonth) ** month;
  const compacted = withRetention(options.cluster, growthAfter(months));
  const overheadNow = computeOverhead(compacted);
  const cluster = calibrateCluster(compacted, objects, overheadNow);
  const nothing = `${source}: no objects or writes to plan for`;
  if (cluster.kinds.length === 0) throw new UsageError(nothing);
  const ordering = {
    growth: growthAfter(months),
    disks,
    prices,
    provider,
    isStrict: options.isStrict,
    tested: headroom && { cluster, headroom },
  };
  const now = recommendResources(cluster, overheadNow, ordering);
  if (!(now.databaseBytes.value > 0)) throw new UsageError(nothing);
  // All forecasts apply to the --what-if cluster, which may have more pods per node.
  const planned = target === undefined ? cluster : resizeCluster(cluster, target);
  const overhead = target === undefined ? overheadNow : computeOverhead(planned);
  const plannedNeeds = target === undefined ? now : recommendResources(planned, overhead, ordering);
  const { currency, region, asOf, sources } = prices;
  const forecastDay = (factor: number): string | null =>
    dayOfGrowth(factor, growthPerMonth, nowMs, MAX_FORECAST_MONTHS);
  const distantForecastDay = (factor: number): string | null =>
    dayOfGrowth(factor, growthPerMonth, nowMs, MAX_PRINTABLE_MONTHS);
  const growthTo = (bytes: number): Estimate => growthUntil(planned, overhead, bytes, scaleAll);
  const reaches = (bytes: number): Dates => {
    const { value, low, high } = growthTo(bytes);
    const expected = forecastDay(value);
    // An expected date comes with both ends of its range, however far away the best case is.
    return { value: expected, low: forecastDay(low), high: expected && distantForecastDay(high) };
  };
  const { sizing } = plannedNeeds.order;
  const limit = nearestSizeLimit(scaleAll(planned, ordering.growth), sizing);
  const untilLimit = limit.id === 'databaseBytes' ? growthTo(limit.needed).value : limit.needed / planned[limit.id];
  const alertBytes = alertThresholdBytes(sizing);
  // A quota below the maximum is sufficient only while the high estimate stays under its alert threshold.
  const untilQuota = alertBytes < MAX_DATABASE_BYTES ? growthTo(alertBytes).low : Infinity;
  const fit = jobsFit(planned, overhead, ordering.growth, [plannedNeeds.quotaBytes.value, sizing.quotaBytes]);
  const { currentQuotaBytes } = sizing;
  const presentQuotaBytes = currentQuotaBytes === undefined ? options.testedQuotaBytes : currentQuotaBytes;
  const isQuotaFull = isNearQuota(now.databaseBytes.value, currentQuotaBytes ?? 0) || undefined;
  const beyond = exceedsLimit(limit, 1)
    ? {
        figure: limit.id,
        most: limit.needed,
        day: forecastDay(Math.min(untilLimit, ordering.growth)) ?? dayAfter(nowMs, months),
      }
    : undefined;
  const largest = largestKind(plannedNeeds);
  return {
    schemaVersion: 1,
    kind: 'plan',
    verdict: overallPlanVerdict({ ...plannedNeeds, isQuotaFull, managed, beyond }),
    source,
    ...(managed && { managed }),
    members: cluster.members,
    ...(presentQuotaBytes !== undefined && { presentQuotaBytes }),
    ...(currentQuotaBytes && { presentQuotaLasts: reaches(quotaFullShare.value * currentQuotaBytes) }),
    ...(isQuotaFull && { isQuotaFull }),
    mainAssumption: mainAssumption(planned, overhead, options.isJobDurationGiven),
    ...now,
    horizon: { from: dayAfter(nowMs, 0), until: dayAfter(nowMs, months), months },
    byMonth: Array.from({ length: months + 1 }, (_, month) => {
      const { low, value, high } = databaseSize(scaleAll(planned, growthAfter(month)), overhead);
      return { month: dayAfter(nowMs, month).slice(0, 7), lowBytes: low, bytes: value, highBytes: high };
    }),
    quotaReached: reaches(plannedNeeds.quotaBytes.value),
    alertReached: reaches(quotaFullShare.value * plannedNeeds.quotaBytes.value),
    forecast: { alert: reaches(alertBytes), full: reaches(sizing.quotaBytes) },
    ...(plannedNeeds.order.present && {
      enoughUntil: distantForecastDay(
        isQuotaFull ? 1 : Math.min(plannedNeeds.order.present.growthFactor ?? Infinity, untilQuota, untilLimit),
      ),
    }),
    ...(beyond && { beyond }),
    ...(cluster.leftOut && { leftOut: cluster.leftOut }),
    ...(cluster.contents && { contents: cluster.contents }),
    ...(fit && { jobsFit: fit }),
    settings: managed ? [] : recommendSettings(cluster, plannedNeeds, options.peerRttMs ?? rttAcrossZones.value),
    prices: { currency, region, asOf, sources },
    inputs: listInputs({ ...options, cluster: compacted }),
    warnings: cluster.warnings ?? [],
    growthPerMonth,
    carries: maxClusterSize(planned, overhead, plannedNeeds),
    largest,
    remedies: managed
      ? remediesForManaged(plannedNeeds.kinds, plannedNeeds.databaseBytes.value, planned.otherBytes ?? 0)
      : remediesFor(planned, overhead, largest.name),
    curve: computeSizeCurve(planned, overhead, cluster.nodes / Math.max(1, planned.nodes)),
    ...(target === undefined ? {} : { target: plannedNeeds }),
  };
}

/** The disk load of the cluster at its current size. */
export function currentDiskLoad(given: Cluster): DiskLoad {
  assertPlannable({ cluster: given, disks: [], growthPerMonth: 0 });
  const overhead = computeOverhead(given);
  return computeDiskLoad(calibrateCluster(given, [], overhead), overhead);
}

/** Sizes the cluster for the default horizon and growth rate. */
export function defaultSizing(given: Cluster): Sizing {
  const cluster = withRetention(given, DEFAULT_GROWTH_FACTOR);
  const overhead = computeOverhead(cluster);
  return sizeCluster(calibrateCluster(cluster, [], overhead), overhead, DEFAULT_GROWTH_FACTOR);
}

/**
 * The assumed input with the largest effect. The job duration is a special case: it has no range, but determines the job rate and can be a
 * hundred times the default.
 */
function mainAssumption(cluster: Cluster, overhead: Overhead, isDurationGiven = false): string | undefined {
  const inputs: Figure[] = [];
  const { value } = estimate(modelDatabaseSize(cluster, overhead), (figure) => inputs.push(figure));
  const { durationS } = cluster.jobs ?? {};
  const isMostlyJobs = databaseSize(resizeCluster(cluster, { jobs: 0 }), overhead).value < value / 2;
  if (durationS && isMostlyJobs && !isDurationGiven && !hasAssumedSizes(cluster))
    return `job duration of ${formatSeconds(durationS)}`;
  return inputs.find(({ origin }) => origin === 'assumed')?.name;
}

/**
 * Adds the --object types, and calibrates against the measured file size. Objects that exceed the file are yet to be created, so they are
 * not scaled down.
 */
function calibrateCluster(cluster: Cluster, objects: readonly GivenObjects[], overhead: Overhead): Cluster {
  const whole = withObjects(cluster, objects);
  const exceedsFile = objects.length > 0 && sizeAt(whole, overhead, 1).value > (cluster.measured?.fileBytes ?? 0);
  return exceedsFile ? whole : withMeasuredSize(whole, overhead);
}

function listInputs({ cluster, objects = [], peerRttMs, isCompactionGiven }: PlanOptions): Input[] {
  const { inputs = [], measured, burstFactor = 0, ratesOrigin = 'assumed' } = cluster;
  // Only a profile or Prometheus data can show larger bursts than the default, so such bursts have the same origin as the rates.
  const burstOrigin = burstFactor < MIN_BURST_FACTOR ? 'assumed' : ratesOrigin;
  return [
    ...(measured
      ? [
          {
            name: `a database file of ${formatBytes(measured.fileBytes)}`,
            origin: measured.isGiven ? 'given' : 'measured',
          } as const,
        ]
      : []),
    ...inputs,
    {
      name: `a compaction every ${formatSeconds(cluster.compactEveryS)}`,
      origin: isCompactionGiven ? 'given' : cluster.isCompactionMeasured ? 'measured' : 'assumed',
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
      name: `a network of ${Math.round((8 * NETWORK_BYTES_PER_S.value) / 1e9)} Gbit/s between members`,
      origin: 'assumed',
      id: 'network',
    },
  ];
}

/** For an existing cluster, a snippet sets a value only if the current value is known. */
function recommendSettings({ present, settings = {} }: Cluster, needs: ComputedNeeds, rttMs: number): Plan['settings'] {
  const onlyDisk = needs.disks.length === 1 ? needs.disks[0] : undefined;
  const { heartbeatMs, electionMs } = plannedTimeouts(
    rttMs,
    (currentVolume(needs) ?? recommendedDisk(needs) ?? onlyDisk)?.longestSyncMs ?? 0,
    settings,
  );
  const { quotaBytes, snapshotCount, replacedSnapshotCount, autoCompaction } = needs.order.sizing;
  const raised = [
    ['heartbeat-interval', heartbeatMs, settings.heartbeatIntervalMs],
    ['election-timeout', electionMs, settings.electionTimeoutMs],
    ['quota-backend-bytes', quotaBytes, present?.quotaBytes],
  ] as const;
  const others = [
    autoCompaction && { setting: 'auto-compaction-retention', recommended: retentionValue(autoCompaction.retentionS) },
    replacedSnapshotCount && { setting: 'snapshot-count', recommended: snapshotCount },
  ];
  return [
    ...raised.map(([setting, recommended, current]) => {
      const answer = present !== undefined && current === undefined ? 'set' : 'change';
      return { setting, recommended, answer } as const;
    }),
    ...others.flatMap((other) => (other ? ({ ...other, answer: 'change' } as const) : [])),
  ];
}

const MONTH_MS = (365.25 / 12) * 86_400_000;
/** Twice the longest plan. */
const MAX_FORECAST_MONTHS = 240;
/** 1,000 years, which keeps a date's year at four digits. */
const MAX_PRINTABLE_MONTHS = 12_000;

/** The date `months` from now. Whole months are calendar months. */
function dayAfter(nowMs: number, months: number): string {
  const now = new Date(nowMs);
  const [year, month] = [now.getUTCFullYear(), now.getUTCMonth() + Math.floor(months)];
  const dayMs = Math.min(Date.UTC(year, month, now.getUTCDate()), Date.UTC(year, month + 1, 0));
  return new Date(dayMs + (months % 1) * MONTH_MS).toISOString().slice(0, 10);
}

/** The date on which the cluster has grown by `factor`. */
function dayOfGrowth(factor: number, growthPerMonth: number, nowMs: number, maxMonths: number): string | null {
  if (factor <= 1) return dayAfter(nowMs, 0);
  const months = Math.log(factor) / Math.log(1 + growthPerMonth);
  return months > 0 && months <= maxMonths ? dayAfter(nowMs, months) : null;
}

/** Computes a plan: resource requirements, suitable disks, scaling limits, and ways to free space. */
import { UsageError } from '../../common/base/errors.ts';
import { findProvider, PROVIDERS, type PriceList, type ProviderName } from '../../common/disk-models/index.ts';
import { DEFAULT_THRESHOLDS } from '../judge/thresholds.ts';
import { plannedTimeouts } from '../judge/timeouts.ts';
import type { ComputedNeeds, ComputedPlan } from '../judge/plan/computed.ts';
import { exceedsLimit } from '../judge/plan/limits.ts';
import { alertThresholdBytes, MAX_DATABASE_BYTES, isNearQuota } from '../judge/sizing.ts';
import {
  formatBytes,
  formatMs,
  formatNumber,
  formatRetention,
  formatSeconds,
  pluralize,
  type Headroom,
  type Sizing,
  worstFirst,
} from '../results/run/index.ts';
import { largestKind } from './estimate/assumed-size.ts';
import { assertPlannable } from './estimate/bounds.ts';
import { longestPlannedSyncMs, overallPlanVerdict } from '../judge/plan/chosen.ts';
import { scaleAll, resizeCluster, type Cluster, type Size } from './estimate/cluster.ts';
import type { Candidate } from './order/disks.ts';
import { estimate, type Figure, type Input } from './estimate/estimate.ts';
import { withObjects, type GivenObjects } from './sources/given-objects.ts';
import { computeSizeCurve, sizeAt } from './limits/scaling.ts';
import { hasAssumedSizes } from './estimate/job-objects.ts';
import { jobsFit } from './limits/jobs-fit.ts';
import { modelDatabaseSize, databaseSize, type Overhead, computeOverhead } from './estimate/needs.ts';
import { nearestSizeLimit, recommendResources } from './order/order.ts';
import { maxBy } from './order/covering.ts';
import {
  computeWriteLoad,
  currentBytes,
  MIN_BURST_FACTOR,
  type SizedWorkload,
  sizeWorkload,
} from './order/sized-workload.ts';
import { sizeCluster, DEFAULT_GROWTH_FACTOR, DEFAULT_HORIZON, withRetention, retentionOf } from './order/sizing.ts';
import type { ManagedProvider, Plan } from '../results/plan.ts';
import { assumedQuotaWarnings, currentState } from './estimate/current-state.ts';
import { judgeNetwork } from '../judge/plan/network.ts';
import {
  legacyAllowedJobs,
  legacyClusterSize,
  legacyMeasuredLimit,
  legacyVolumeLimit,
} from './limits/legacy-limits.ts';
import { computeOutlook } from './limits/outlook.ts';
import { splitFile, withMeasuredFile } from './estimate/file-parts.ts';
import { MONTH_S, Forecast } from './limits/forecast.ts';
import { limitedDisk } from './limits/hardware.ts';
import { computeLimits, listResources } from './limits/limits.ts';
import { assessHost, type HostOptions, resolveHost } from './limits/host.ts';
import { listRequirements } from './limits/requirements.ts';
import { listRemedies } from './order/remedies.ts';
import { definedOf } from '../../common/base/defined.ts';
import { legacyQuotaDates } from './order/legacy-quota.ts';
import { TRANSFER_BYTES_PER_S } from '../judge/maintenance.ts';

export interface PlanOptions {
  readonly cluster: Cluster;
  /** The same cluster under other workloads. The plan covers each of them, but not their sum. */
  readonly otherWorkloads?: readonly Cluster[];
  /** A description of the input source, for the report. */
  readonly source: string;
  readonly objects?: readonly GivenObjects[];
  readonly disks: readonly Candidate[];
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
  readonly isJobDurationGiven?: boolean;
  /** The result of a run's knee search for this cluster. */
  readonly headroom?: Headroom | undefined;
}

const { rttAcrossZones } = DEFAULT_THRESHOLDS;

/** The cluster under one workload, and the forecast for it. */
interface WorkloadPlan {
  readonly now: SizedWorkload;
  /** All forecasts apply to the --what-if cluster, which may have more pods per node. */
  readonly planned: SizedWorkload;
  readonly forecast: Forecast;
  readonly outlook: ComputedPlan['outlook'];
  readonly assumptions: readonly string[];
  readonly inputs: readonly Input[];
}

/** Returns undefined for a workload that stores nothing. */
function planWorkload(options: PlanOptions, months: number, growth: number): WorkloadPlan | undefined {
  assertPlannable(options);
  const { growthPerMonth, nowMs, target, objects = [] } = options;
  const compacted = withRetention(options.cluster, growth);
  const overheadNow = computeOverhead(compacted);
  const cluster = calibrateCluster(compacted, objects, overheadNow);
  if (cluster.kinds.length === 0 || !(databaseSize(cluster, overheadNow).value > 0)) return undefined;

  const size = (given: Cluster, overhead = computeOverhead(given)): SizedWorkload =>
    sizeWorkload(given, overhead, growth, months * MONTH_S);
  const now = size(cluster, overheadNow);
  const planned = target ? size(resizeCluster(cluster, target)) : now;
  const forecast = new Forecast(planned.cluster, planned.overhead, { growthPerMonth, nowMs, months });
  const assumptions = listAssumptions(planned.cluster, planned.overhead, options.isJobDurationGiven);
  // A smaller --what-if cluster does not help one that is full today.
  const subject = planned.space.due === undefined && hasFullQuota(now) ? now : planned;
  const outlook = computeOutlook(subject, forecast, currentBytes(now), assumptions);
  return { now, planned, forecast, outlook, assumptions, inputs: listInputs({ ...options, cluster: compacted }) };
}

export function computePlan(options: PlanOptions): ComputedPlan {
  const { source, growthPerMonth, target, headroom, managed, otherWorkloads = [] } = options;
  const { months = DEFAULT_HORIZON.months, peerRttMs = rttAcrossZones.value } = options;
  const growth = (1 + growthPerMonth) ** months;
  const bytesAtHorizon = ({ planned }: WorkloadPlan): number =>
    currentBytes({ ...planned, cluster: scaleAll(planned.cluster, growth) });
  const workloads = [options.cluster, ...otherWorkloads]
    .flatMap((cluster) => planWorkload({ ...options, cluster }, months, growth) ?? [])
    .sort((a, b) => bytesAtHorizon(b) - bytesAtHorizon(a));
  if (workloads.length === 0) throw new UsageError(`${source}: no objects or writes to plan for`);

  const { planned, forecast, assumptions } = workloads[0]!;
  const { overhead } = planned;
  const allNow = workloads.map(({ now }) => now);
  const allPlanned = workloads.map((workload) => workload.planned);
  const { cluster } = maxBy(allNow, currentBytes);
  const ordering = { ...options, ...selectPrices(options), growth, tested: headroom && { cluster, headroom } };
  const hardwareNow = recommendResources(allNow, ordering);
  const hardware = target ? recommendResources(allPlanned, ordering) : hardwareNow;
  const [{ needs: needsNow }, { needs, axes }] = [hardwareNow, hardware];
  const { quotaBytes, currentQuotaBytes } = needs.order.sizing;
  const outlook = worstFirst(workloads.map((workload) => workload.outlook))[0]!;
  const plannedHost = resolveHost(hardware, needsNow, options.host);
  const host = needs.disks[0] && assessHost(hardware, plannedHost, allPlanned, forecast);
  const resources = listResources(hardware, {
    host: plannedHost,
    outlook,
    workloads,
    tested: headroom && { headroom, writesPerS: computeWriteLoad(cluster).writesPerS },
  });
  const limits = computeLimits(resources, axes, forecast);
  const disk = limitedDisk(hardware);
  const volumeLimit = disk && legacyVolumeLimit(disk.gauge, axes, needs.nodes);
  const network = managed ? undefined : judgeNetwork(options.peerRttMs, cluster.members);
  // Without --nodes, each profile has its own node count, and limits in nodes are not comparable.
  const maxSizes = allPlanned
    .filter((each) => each.cluster.nodes === needs.nodes)
    .map((each) => legacyClusterSize(each.cluster, each.overhead, needs, volumeLimit));
  const [fewestJobs] = allPlanned
    .flatMap((each) => jobsFit(each.cluster, each.overhead, growth, [needs.quotaBytes.value, quotaBytes]) ?? [])
    .sort((a, b) => a.quotas.at(-1)!.jobs - b.quotas.at(-1)!.jobs);
  const { currency, region, asOf, sources } = ordering.prices;
  return {
    schemaVersion: 1,
    kind: 'plan',
    verdict: overallPlanVerdict({ ...needs, managed, network, host }, outlook),
    limits,
    requirements: listRequirements(hardware, plannedHost, limits, forecast),
    outlook,
    current: currentState(cluster),
    file: splitFile(cluster, needsNow),
    source,
    members: cluster.members,
    mainAssumption: assumptions[0],
    ...needsNow,
    horizon: { from: forecast.today, until: forecast.horizonDay, months },
    byMonth: forecast.byMonth(planned.cluster),
    ...earliestLimits(workloads.map((workload) => forecastLimits(workload, needs, growth))),
    ...legacyQuotaDates(needs, forecast),
    settings: managed ? [] : recommendSettings(cluster, needs, peerRttMs),
    prices: { currency, region, asOf, sources },
    inputs: mergeInputs(workloads),
    warnings: [...assumedQuotaWarnings(cluster), ...listWarnings(workloads, outlook)],
    growthPerMonth,
    carries: maxBy(maxSizes, ({ nodes }) => -nodes.value),
    largest: largestKind(needs)!,
    remedies: listRemedies(planned.cluster, overhead, growth),
    curve: computeSizeCurve(planned.cluster, overhead, cluster.nodes / Math.max(1, planned.cluster.nodes)),
    ...definedOf({
      managed,
      presentQuotaBytes: currentQuotaBytes === undefined ? cluster.testedQuotaBytes : currentQuotaBytes,
      network,
      host,
      measuredLimit: legacyMeasuredLimit(options, axes, forecast),
      leftOut: cluster.leftOut,
      contents: cluster.contents,
      jobsFit: fewestJobs && {
        ...fewestJobs,
        burstFactor: computeWriteLoad(allPlanned.find((each) => each.cluster.jobs)!.cluster).burstFactor,
        ...(!managed && {
          allowed: legacyAllowedJobs(resources, plannedHost.gauges.disk, axes, {
            growth,
            givenJobs: Math.round(fewestJobs.atOnce!),
            quotaJobs: fewestJobs.quotas.findLast((fit) => fit.quotaBytes <= quotaBytes)!.jobs,
          }),
        }),
      },
      target: target && needs,
    }),
  };
}

/** An input that only some workloads have is marked with their names. */
function mergeInputs(workloads: readonly WorkloadPlan[]): Input[] {
  const key = ({ name, origin }: Input): string => `${origin} ${name}`;
  const distinct = new Map(workloads.flatMap(({ inputs }) => inputs).map((input) => [key(input), input]));
  return [...distinct].map(([id, input]) => {
    const users = workloads.filter(({ inputs }) => inputs.map(key).includes(id)).map(({ now }) => now.cluster.workload);
    return users.length === workloads.length ? input : { ...input, name: `${input.name} (${users.join(', ')})` };
  });
}

function listWarnings(workloads: readonly WorkloadPlan[], shown: ComputedPlan['outlook']): string[] {
  return workloads.flatMap(({ now: { cluster }, outlook }) => {
    const warnings = [...(cluster.warnings ?? [])];
    if (outlook !== shown && outlook.steps.some(({ savesBytes }) => savesBytes > 0))
      warnings.push('This workload needs its own steps to stay within the quota. Plan it alone to see them.');
    return workloads.length > 1 ? warnings.map((text) => `${cluster.workload}: ${text}`) : warnings;
  });
}

function selectPrices(options: PlanOptions): { provider: ProviderName | undefined; prices: PriceList } {
  const named = options.disks.flatMap(({ name, confidence }) => (confidence === 'measured' ? [] : name));
  const provider = options.provider ?? findProvider(named);
  if (options.prices !== undefined) return { provider, prices: options.prices };
  const { prices } = PROVIDERS[provider ?? 'aws'];
  // For compatibility, a plan for named disks always has a price list's region and date, even if none of the disks is on that list.
  const lacksRegion = !prices.region && options.provider === undefined;
  return { provider, prices: lacksRegion ? PROVIDERS.aws.prices : prices };
}

function hasFullQuota(workload: SizedWorkload): boolean {
  const { cluster, sizing } = workload;
  return (
    currentState(cluster).alarms.value.includes('NOSPACE') ||
    isNearQuota(currentBytes(workload), sizing.currentQuotaBytes ?? 0)
  );
}

type Limits = Pick<Plan, 'beyond' | 'isQuotaFull' | 'enoughUntil'>;

function earliestLimits(limits: readonly Limits[]): Limits {
  const urgency = (day: string | null | undefined): number => (day ? -Date.parse(day) : -Infinity);
  return definedOf({
    beyond: maxBy(limits, ({ beyond }) => urgency(beyond?.day)).beyond,
    isQuotaFull: limits.some(({ isQuotaFull }) => isQuotaFull) || undefined,
    enoughUntil: maxBy(limits, ({ enoughUntil }) => urgency(enoughUntil)).enoughUntil,
  });
}

/** When the cluster outgrows the nearest size limit, and until when its current volume is sufficient. */
function forecastLimits(
  { now, planned: { cluster, overhead }, forecast }: WorkloadPlan,
  needs: ComputedNeeds,
  growth: number,
): Limits {
  const { sizing, present } = needs.order;
  const limit = nearestSizeLimit(scaleAll(cluster, growth), overhead, sizing);
  const { id: figure, needed: most } = limit;
  const untilLimit = figure === 'databaseBytes' ? forecast.growthTo(most).value : most / cluster[figure];
  const beyond = exceedsLimit(limit, 1) ? { figure, most, day: forecast.dueDay(untilLimit) } : undefined;
  const isQuotaFull = hasFullQuota(now) || undefined;
  if (present === undefined) return definedOf({ beyond, isQuotaFull });

  const alertBytes = alertThresholdBytes(sizing);
  // A quota below the maximum is sufficient only while the high estimate stays under its alert threshold.
  const untilQuota = alertBytes < MAX_DATABASE_BYTES ? forecast.growthTo(alertBytes).low : Infinity;
  const untilFirst = isQuotaFull ? 1 : Math.min(present.growthFactor ?? Infinity, untilQuota, untilLimit);
  // Programs read null as no limit, so a disk in doubt is not enough beyond today.
  return definedOf({ beyond, isQuotaFull, enoughUntil: forecast.distantDay(untilFirst) });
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

/**
 * Adds the --object types, and calibrates against the measured file size. Objects that exceed the file are yet to be created, so they are
 * not scaled down.
 */
export function calibrateCluster(cluster: Cluster, objects: readonly GivenObjects[], overhead: Overhead): Cluster {
  const whole = withObjects(cluster, objects);
  const exceedsFile = objects.length > 0 && sizeAt(whole, overhead, 1).value > (cluster.measured?.fileBytes ?? 0);
  return exceedsFile ? whole : withMeasuredFile(whole, overhead);
}

function listInputs({ cluster, objects = [], peerRttMs, isStrict, managed }: PlanOptions): Input[] {
  const { inputs = [], measured, burstFactor = 0, ratesOrigin = 'assumed' } = cluster;
  // Only a profile or Prometheus data can show larger bursts than the default, so such bursts have the same origin as the rates.
  const burstOrigin = burstFactor < MIN_BURST_FACTOR ? 'assumed' : ratesOrigin;
  const origin: Input['origin'] = measured?.isGiven ? 'given' : 'measured';
  return [
    ...(measured ? [{ name: `a database file of ${formatBytes(measured.fileBytes)}`, origin }] : []),
    ...inputs,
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

/** For an existing cluster, a snippet sets a value only if the current value is known. */
function recommendSettings({ present, settings = {} }: Cluster, needs: ComputedNeeds, rttMs: number): Plan['settings'] {
  const { heartbeatMs, electionMs } = plannedTimeouts(rttMs, longestPlannedSyncMs(needs), settings);
  const { quotaBytes, snapshotCount, replacedSnapshotCount, autoCompaction } = needs.order.sizing;
  const raised = [
    ['heartbeat-interval', heartbeatMs, settings.heartbeatIntervalMs],
    ['election-timeout', electionMs, settings.electionTimeoutMs],
    ['quota-backend-bytes', quotaBytes, present?.quotaBytes],
  ] as const;
  const others = [
    autoCompaction && { setting: 'auto-compaction-retention', recommended: formatRetention(autoCompaction.retentionS) },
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

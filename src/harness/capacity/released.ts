/** Adds the fields that the answer has replaced, and the IOPS steps. They are slow to compute, so `plan` skips them if it prints only its summary. */
import { definedOf } from '../../common/base/defined.ts';
import { currentVolume, recommendedDisk } from '../judge/plan/chosen.ts';
import type { Remedy } from '../judge/plan/remedies.ts';
import { alertThresholdBytes, MAX_DATABASE_BYTES } from '../judge/sizing.ts';
import type { ClusterNeeds, Plan, StoredNeeds, StoredPlan } from '../results/plan.ts';
import { largestKind } from './estimate/assumed-size.ts';
import { findReach } from './limits/capacity.ts';
import { capacityGauges } from '../judge/plan/volume.ts';
import { type Hardware, listDisks, plannedDisk, type PlannedDisk } from './limits/hardware.ts';
import { jobsFit } from './limits/jobs-fit.ts';
import { legacyAllowedJobs, legacyClusterSize, legacyDiskGrowth, legacyVolumeLimit } from './limits/legacy-limits.ts';
import { computeLimits, listResources, type Resource } from './limits/limits.ts';
import { findGrowth } from './limits/reach.ts';
import type { SizedDisk } from './order/disks.ts';
import { diskSpeed } from '../judge/plan/fit.ts';
import type { Gauge } from '../judge/plan/gauges.ts';
import { copyMiBPerS } from '../judge/plan/need.ts';
import { listRequirements } from './limits/requirements.ts';
import { computeSizeCurve } from './limits/scaling.ts';
import { maxBy, maxOfEach } from './order/covering.ts';
import { legacyOrderQuota, legacyQuotaDates, legacyQuotaEstimate } from './order/legacy-quota.ts';
import { listRemedies } from './order/remedies.ts';
import { computeWriteLoad, currentBytes, type SizedWorkload } from './order/sized-workload.ts';
import type { PlanParts } from './parts.ts';
import { hasFullQuota, untilSizeLimit, type WorkloadPlan } from './workload-plan.ts';
import { GIB } from '../../common/base/byte-units.ts';

export function withReleasedFields(
  { target, ...plan }: Plan,
  parts: PlanParts,
  describeRemedy: (remedy: Remedy) => StoredPlan['remedies'][number],
): StoredPlan {
  const { cluster, workloads, forecast, hardware, hardwareNow } = parts;
  const { planned } = workloads[0]!;
  const allNow = workloads.map((workload) => workload.now);
  const allPlanned = workloads.map((workload) => workload.planned);
  const now = releasedNeeds(plan, hardwareNow, allNow);
  const needs = target ? releasedNeeds(target, hardware, allPlanned) : now;
  const resources = listResources(parts);
  const limits = computeLimits(resources, hardware.axes, forecast);
  const days = workloads.map((workload) => enoughUntil(workload, target ?? plan, hardware.axes.horizon));
  return {
    ...plan,
    ...now,
    ...(target && { target: needs }),
    limits,
    requirements: listRequirements(parts, limits),
    ...legacyQuotaDates(needs, forecast),
    carries: largestCluster(needs, hardware, allPlanned),
    largest: largestKind(needs)!,
    remedies: listRemedies(planned.cluster, planned.overhead, hardware.axes.horizon).map(describeRemedy),
    curve: computeSizeCurve(planned.cluster, planned.overhead, cluster.nodes / Math.max(1, planned.cluster.nodes)),
    ...definedOf({
      enoughUntil: maxBy(days, (day) => (day ? -Date.parse(day) : -Infinity)),
      jobsFit: releasedJobsFit(needs, parts, plan.managed ? undefined : resources),
    }),
  };
}

function releasedNeeds(needs: ClusterNeeds, hardware: Hardware, workloads: readonly SizedWorkload[]): StoredNeeds {
  const { volumes, axes } = hardware;
  const { order, nodes } = needs;
  const { cluster } = maxBy(workloads, currentBytes);
  const disks = listDisks(hardware);
  const { memoryLimitBytes, newerMemoryLimitBytes } = maxOfEach(workloads.map(({ memory }) => memory.limits));
  const addMemoryAt = (limitBytes = Infinity, version?: string): number | undefined => {
    const bytes = Math.min(...workloads.map(({ memory }) => memory.maxDatabaseBytesWith(limitBytes, version)));
    return Number.isFinite(bytes) ? bytes : undefined;
  };
  const disk = currentVolume({ ...needs, target: undefined }) ?? recommendedDisk({ ...needs, target: undefined });
  return {
    ...needs,
    quotaBytes: legacyQuotaEstimate(order.sizing, order.databaseBytes, cluster),
    disks: needs.disks.map((offer, i) => ({
      ...offer,
      growthFactor: legacyDiskGrowth(volumes[i]!, axes, nodes),
      carries: findReach(axes, capacityGauges(volumes[i]!, disks[i]!.gauges), volumes[i]).reach,
    })),
    order: {
      ...order,
      ...hardware.iopsSteps(),
      quota: legacyOrderQuota(order.sizing, cluster, disk && disk.sizeGiB * GIB),
      ...definedOf({
        present: order.present && {
          ...order.present,
          growthFactor: earlierLimit(
            order.present.growthFactor,
            findGrowth(axes, (use) => copyGauge(volumes[0]!).state(use) !== 'fits').size,
          ),
          lacks: [...order.present.lacks, ...copyShortfall(needs)],
        },
        volumeLimit: (order.present ?? volumes.length === 1) ? recommendationLimit(disks[0]!, hardware) : undefined,
        memoryLimitBytes,
        newerMemoryLimitBytes,
        addMemoryAtBytes: addMemoryAt(memoryLimitBytes),
        newerAddMemoryAtBytes: addMemoryAt(newerMemoryLimitBytes, '3.6'),
      }),
    },
  };
}

/** These fields compare a volume with the recommendation for a new one, which includes the throughput to copy the database. */
function recommendationLimit(
  { volume, gauges }: PlannedDisk,
  { axes, needs }: Hardware,
): StoredNeeds['order']['volumeLimit'] {
  return legacyVolumeLimit(capacityGauges(volume, gauges), copyGauge(volume), volume, axes, needs.nodes);
}

function copyGauge(volume: SizedDisk): Gauge {
  const has = volume.confidence === 'measured' ? Infinity : diskSpeed(volume).mibPerS;
  return { resource: 'mibPerS', has, state: (use) => (has < copyMiBPerS(use.disk()) ? 'tight' : 'fits') };
}

/** Null means no limit. */
function earlierLimit(one: number | null, other: number | null): number | null {
  return one === null || other === null ? (one ?? other) : Math.min(one, other);
}

function copyShortfall({ order, disks }: ClusterNeeds): NonNullable<ClusterNeeds['order']['present']>['lacks'] {
  const { mibPerS: has, confidence, recommended = order } = disks[0]!;
  const isListed = order.present!.lacks.some(({ resource }) => resource === 'mibPerS');
  return has === null || has >= recommended.mibPerS || isListed || confidence === 'measured'
    ? []
    : [{ resource: 'mibPerS', has, needs: recommended.mibPerS, isAssumed: false }];
}

function largestCluster(
  needs: StoredNeeds,
  hardware: Hardware,
  workloads: readonly SizedWorkload[],
): StoredPlan['carries'] {
  const disk = plannedDisk(hardware);
  const volumeLimit = disk && recommendationLimit(disk, hardware);
  // Without --nodes, each profile has its own node count, and limits in nodes are not comparable.
  const sizes = workloads
    .filter(({ cluster }) => cluster.nodes === needs.nodes)
    .map(({ cluster, overhead }) => legacyClusterSize(cluster, overhead, needs, volumeLimit));
  const largest = maxBy(sizes, ({ nodes }) => -nodes.value);
  if (largest.limit !== 'disk') return largest;
  const plain = { ...needs, target: undefined };
  const because = [(currentVolume(plain) ?? recommendedDisk(plain) ?? needs.disks[0]!).text];
  return { ...largest, nodes: { ...largest.nodes, because }, pods: { ...largest.pods, because } };
}

/** `resources` is undefined for a managed cluster. */
function releasedJobsFit(
  needs: StoredNeeds,
  { workloads, hardware: { axes }, host }: PlanParts,
  resources: readonly Resource[] | undefined,
): StoredPlan['jobsFit'] {
  const { quotaBytes } = needs.order.sizing;
  const planned = workloads.map((workload) => workload.planned);
  const [fewest] = planned
    .flatMap(
      ({ cluster, overhead }) => jobsFit(cluster, overhead, axes.horizon, [needs.quotaBytes.value, quotaBytes]) ?? [],
    )
    .sort((a, b) => a.quotas.at(-1)!.jobs - b.quotas.at(-1)!.jobs);
  if (fewest === undefined) return undefined;
  const counts = {
    growth: axes.horizon,
    givenJobs: Math.round(fewest.atOnce!),
    quotaJobs: fewest.quotas.findLast((fit) => fit.quotaBytes <= quotaBytes)!.jobs,
  };
  return {
    ...fewest,
    burstFactor: computeWriteLoad(planned.find(({ cluster }) => cluster.jobs)!.cluster).burstFactor,
    ...(resources && { allowed: legacyAllowedJobs(resources, host.gauges.disk, axes, counts) }),
  };
}

/** Until when the current volume is sufficient. Undefined without one. */
function enoughUntil(workload: WorkloadPlan, needs: ClusterNeeds, growth: number): string | null | undefined {
  const { sizing, present } = needs.order;
  if (present === undefined) return undefined;
  const { now, forecast } = workload;
  const alertBytes = alertThresholdBytes(sizing);
  // A quota below the maximum is sufficient only while the high estimate stays under its alert threshold.
  const untilQuota = alertBytes < MAX_DATABASE_BYTES ? forecast.growthTo(alertBytes).low : Infinity;
  const { factor: untilLimit } = untilSizeLimit(workload, sizing, growth);
  // Programs read null as no limit, so a disk in doubt is not enough beyond today.
  return forecast.distantDay(
    hasFullQuota(now) ? 1 : Math.min(present.growthFactor ?? Infinity, untilQuota, untilLimit),
  );
}

/** The deprecated table of limits: how large a cluster each resource carries, and when it runs out. */
import type { DiskModel } from '../../../common/disk-models/index.ts';
import { type Gauge, readState, type Use } from '../../judge/plan/gauges.ts';
import { MIN_RECOMMENDED_CPUS } from '../../judge/plan/instance.ts';
import { quotaGauge } from '../../judge/plan/quota.ts';
import { capacityGauges } from '../../judge/plan/volume.ts';
import { alertThresholdBytes } from '../../judge/sizing.ts';
import type { Limit, NextStep, Reach } from '../../results/plan-limits.ts';
import { isUnknownToday, MAX_MONTHS_PAST_HORIZON, type State } from '../../results/plan-terms.ts';
import type { Headroom } from '../../results/run/index.ts';
import { computeWriteLoad } from '../order/sized-workload.ts';
import type { PlanParts } from '../parts.ts';
import { findReach } from './capacity.ts';
import type { Forecast } from './forecast.ts';
import { carriedGrowth, plannedDisk, type PlannedDisk } from './hardware.ts';
import { nextDiskStep, nextGivenHostStep, nextHostStep, nextQuotaStep } from './next-step.ts';
import { type Axes, findSize } from './reach.ts';

/** The gauges that one row of the table covers. */
export interface Resource {
  readonly fields: Pick<Limit, 'resource' | 'hardware' | 'disk' | 'quotaBytes' | 'memoryBytes' | 'cpus'>;
  readonly gauges: readonly Gauge[];
  readonly disk?: DiskModel;
  /** The use as a share of the limit. Absent if no single figure describes it. */
  readonly share?: ((use: Use) => number) | undefined;
  /** `share` is today's use. */
  readonly nextStep: (reach: Reach, share?: number) => NextStep;
  /** Replaces the date that growth alone gives. */
  readonly day?: string | null;
}

/** A managed cluster has only its quota. */
export function listResources(parts: PlanParts): Resource[] {
  const { headroom } = parts.options;
  const quota = quotaResource(parts);
  const disk = plannedDisk(parts.hardware);
  if (disk === undefined) return [quota];
  // A run that was limited by something else, such as its network, says nothing about these resources.
  return [quota, diskResource(parts, disk), ...hostResources(parts)].map((resource) =>
    resource.fields.resource === headroom?.limit
      ? withTestedLimit(resource, headroom, computeWriteLoad(parts.cluster).writesPerS)
      : resource,
  );
}

/** An alarm, or history that nothing compacts, can end a quota sooner than growth does. */
function quotaResource({ hardware, workloads, fullest }: PlanParts): Resource {
  const { sizing } = hardware.needs.order;
  const quotaBytes = Math.max(...workloads.map(({ outlook }) => outlook.quotaBytes));
  const alertBytes = alertThresholdBytes({ ...sizing, quotaBytes });
  const days = workloads.flatMap(({ forecast, outlook }) =>
    outlook.state === 'full' && outlook.steps[0]!.id !== 'repair'
      ? forecast.today
      : (forecast.reachesUnchanged(alertBytes).value ?? []),
  );
  const gauge = quotaGauge(quotaBytes, alertBytes);
  return {
    fields: { resource: 'quota', hardware: sizing.currentQuotaBytes ? 'current' : 'recommended', quotaBytes },
    // This limit is that of the expected size.
    gauges: [{ ...gauge, state: (use) => gauge.state({ ...use, mayFill: () => false }) }],
    share: (use) => use.databaseBytes() / alertBytes,
    nextStep: () => nextQuotaStep(hardware, quotaBytes, fullest.outlook.steps),
    day: days.sort()[0] ?? null,
  };
}

function diskResource({ hardware, host }: PlanParts, disk: PlannedDisk): Resource {
  const { order } = hardware.needs;
  // A recommended instance grows with the cluster, so it does not limit the volume.
  const caps = host.isGiven ? host.gauges.disk : [];
  const isCapped = ({ growthFactor }: Reach): boolean =>
    caps.length > 0 && (growthFactor ?? Infinity) < (carriedGrowth(hardware, disk) ?? Infinity);
  const isCurrent = order.present !== undefined || order.disk === null;
  return {
    fields: { resource: 'disk', hardware: isCurrent ? 'current' : 'recommended', disk: disk.offer.name },
    gauges: [...capacityGauges(disk.volume, disk.gauges), ...caps],
    disk: disk.volume,
    nextStep: (reach) => (isCapped(reach) ? nextGivenHostStep(hardware, host, reach) : nextDiskStep(hardware, reach)),
  };
}

function hostResources({ hardware, host }: PlanParts): Resource[] {
  const { cpus, memoryBytes, gauges, isGiven } = host;
  const owner = isGiven ? 'current' : 'recommended';
  const stepFor =
    (key: 'cpus' | 'memoryBytes'): Resource['nextStep'] =>
    (reach, share) =>
      isGiven ? nextGivenHostStep(hardware, host, reach) : nextHostStep(hardware, key, share);
  const cpuShare = (use: Use): number => {
    const needed = gauges.cpu.need!(use);
    return (needed > Math.min(cpus, MIN_RECOMMENDED_CPUS) ? needed : use.cpu().targetCpus) / cpus;
  };
  return [
    {
      fields: { resource: 'memory', hardware: owner, memoryBytes },
      gauges: [gauges.memory],
      share: (use) => gauges.memory.need!(use) / memoryBytes,
      nextStep: stepFor('memoryBytes'),
    },
    {
      fields: { resource: 'cpu', hardware: owner, cpus },
      gauges: [gauges.cpu],
      share: cpuShare,
      nextStep: stepFor('cpus'),
    },
  ];
}

/** Adds the limit that a run's search found. Its factors apply to `writesPerS`. */
function withTestedLimit(resource: Resource, headroom: Headroom, writesPerS: number): Resource {
  const { factor, failedFactor = Infinity, isLowerBound } = headroom;
  if (isLowerBound && failedFactor === Infinity) return resource;
  const state = (use: Use): State => {
    if (use.disk().writesPerS >= failedFactor * writesPerS) return 'short';
    if (use.disk().writesPerS <= factor * writesPerS) return 'fits';
    return isLowerBound ? 'unknown' : 'tight';
  };
  return { ...resource, gauges: [{ resource: 'runLoad', has: factor, state }, ...resource.gauges], share: undefined };
}

export function computeLimits(resources: readonly Resource[], axes: Axes, forecast: Forecast): Limit[] {
  const limits = resources.map((resource): Limit => {
    const { fields, gauges, disk, nextStep, day } = resource;
    const { reach, workload } = findReach(axes, gauges, disk);
    const failsAbove =
      reach.isLowerBound || !knowsFailure(resource)
        ? undefined
        : findSize(axes, (use) => readState(gauges, [use]) === 'short').size;
    const shareByMonth = forecastShares(resource, reach, axes, forecast);
    return {
      ...fields,
      ...reach,
      day: isUnknownToday(reach) ? null : (day ?? forecast.distantDay(reach.growthFactor ?? Infinity)),
      ...(axes.growth(1).length > 1 && { workload }),
      ...(typeof failsAbove?.growthFactor === 'number' && { failsAbove }),
      shareByMonth,
      next: nextStep(reach, shareByMonth[0]),
    };
  });
  const month = (limit: Limit): number => {
    const day = isUnknownToday(limit) ? forecast.today : limit.day;
    return day === null ? Infinity : Date.parse(day.slice(0, 7));
  };
  const factor = ({ growthFactor }: Limit): number => growthFactor ?? Infinity;
  // Equal limits can round into different months.
  return limits.sort((a, b) => (factor(a) === factor(b) ? 0 : month(a) - month(b) || factor(a) - factor(b)));
}

/** A search can find a disk's limit without a load under which it clearly fails. */
function knowsFailure({ disk }: Resource): boolean {
  const limit = disk?.volume?.limit;
  return limit === undefined || limit.isLowerBound || limit.failedFactor !== undefined;
}

/** Without a figure of its own, a resource's use is the cluster's size as a share of the largest one. */
function forecastShares({ share }: Resource, { growthFactor }: Reach, axes: Axes, { horizon }: Forecast): number[] {
  if (share === undefined && growthFactor === 0) return [];
  const lastMonth = horizon.growthPerMonth > 0 ? horizon.months + MAX_MONTHS_PAST_HORIZON : 0;
  const shares: number[] = [];
  while (shares.length <= lastMonth && (shares.at(-1) ?? 0) <= 1) {
    const factor = (1 + horizon.growthPerMonth) ** shares.length;
    const value = share ? Math.max(...axes.growth(factor).map(share)) : factor / (growthFactor ?? Infinity);
    shares.push(Number(value.toPrecision(3)));
  }
  return shares;
}

/** A plan's table of limits: how large a cluster each resource carries, and when it runs out. */
import type { ComputedPlan } from '../../judge/plan/computed.ts';
import { cappedGauge, type Gauge, quotaGauge, withTestedLimit } from '../../judge/plan/gauges.ts';
import { alertThresholdBytes } from '../../judge/sizing.ts';
import type { Limit, Reach } from '../../results/plan-limits.ts';
import { isUnknownToday, MAX_MONTHS_PAST_HORIZON } from '../../results/plan-terms.ts';
import type { Headroom } from '../../results/run/index.ts';
import type { Forecast } from './forecast.ts';
import { carriedGrowth, type Hardware, limitedDisk, type Resource } from './hardware.ts';
import type { PlannedHost } from './host.ts';
import { nextDiskStep, nextGivenHostStep, nextHostStep, nextQuotaStep } from './next-step.ts';
import { type Axes, findReach, findSize } from './reach.ts';

interface LimitInput {
  readonly host: PlannedHost;
  /** The worst outlook of the workloads. */
  readonly outlook: ComputedPlan['outlook'];
  readonly workloads: readonly { readonly forecast: Forecast; readonly outlook: ComputedPlan['outlook'] }[];
  /** The result of a run's search, and the write rate that it refers to. */
  readonly tested: { readonly headroom: Headroom; readonly writesPerS: number } | undefined;
}

/** A managed cluster has only its quota. */
export function listResources(hardware: Hardware, input: LimitInput): Resource[] {
  const [{ needs }, { tested, host }] = [hardware, input];
  const [quota, disk] = [quotaResource(hardware, input), limitedDisk(hardware)];
  if (disk === undefined) return [quota];
  const { cpus, memoryBytes, gauges, isGiven } = host;
  const owner = isGiven ? 'current' : 'recommended';
  const hostStep =
    (key: 'cpus' | 'memoryBytes'): Resource['nextStep'] =>
    (reach, share) =>
      isGiven ? nextGivenHostStep(hardware, host, reach) : nextHostStep(hardware, key, share);
  const isCapped = ({ growthFactor }: Reach): boolean =>
    host.speed.iops !== undefined && (growthFactor ?? Infinity) < (carriedGrowth(hardware, disk.offer) ?? Infinity);
  const isCurrent = needs.order.present !== undefined || needs.order.disk === null;
  const resources: Resource[] = [
    quota,
    {
      fields: { resource: 'disk', hardware: isCurrent ? 'current' : 'recommended', disk: disk.offer.name },
      // A recommended instance grows with the cluster, so it does not limit the volume.
      gauge: isGiven ? cappedGauge(disk.gauge, gauges.disk) : disk.gauge,
      nextStep: (reach) => (isCapped(reach) ? nextGivenHostStep(hardware, host, reach) : nextDiskStep(hardware, reach)),
    },
    {
      fields: { resource: 'memory', hardware: owner, memoryBytes },
      gauge: gauges.memory,
      nextStep: hostStep('memoryBytes'),
    },
    {
      fields: { resource: 'cpu', hardware: owner, cpus },
      gauge: gauges.cpu,
      nextStep: hostStep('cpus'),
    },
  ];
  // A run that was limited by something else, such as its network, says nothing about these resources.
  return resources.map((each) =>
    each.fields.resource === tested?.headroom.limit
      ? { ...each, gauge: withTestedLimit(each.gauge, tested.headroom, tested.writesPerS) }
      : each,
  );
}

/** An alarm, or history that nothing compacts, can end a quota sooner than growth does. */
function quotaResource(hardware: Hardware, { workloads, outlook: worst }: LimitInput): Resource {
  const { sizing } = hardware.needs.order;
  const quotaBytes = Math.max(...workloads.map(({ outlook }) => outlook.quotaBytes));
  const alertBytes = alertThresholdBytes({ ...sizing, quotaBytes });
  const days = workloads.flatMap(({ forecast, outlook }) =>
    outlook.state === 'full' && outlook.steps[0].id !== 'repair'
      ? forecast.today
      : (forecast.reachesUnchanged(alertBytes).value ?? []),
  );
  return {
    fields: { resource: 'quota', hardware: sizing.currentQuotaBytes ? 'current' : 'recommended', quotaBytes },
    gauge: quotaGauge(quotaBytes, alertBytes),
    nextStep: () => nextQuotaStep(hardware, quotaBytes, worst),
    day: days.sort()[0] ?? null,
  };
}

export function computeLimits(resources: readonly Resource[], axes: Axes, forecast: Forecast): Limit[] {
  const limits = resources.map(({ fields, gauge, nextStep, day }): Limit => {
    const { reach, workload } = findReach(axes, gauge);
    const failsAbove = gauge.fails && !reach.isLowerBound ? findSize(axes, gauge.fails).size : undefined;
    const shareByMonth = forecastShares(gauge, reach, axes, forecast);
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

/** Without a figure of its own, a resource's use is the cluster's size as a share of the largest one. */
function forecastShares({ share }: Gauge, { growthFactor }: Reach, axes: Axes, { horizon }: Forecast): number[] {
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

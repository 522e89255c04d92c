/** The deprecated `requirements`: what each member has, what it needs today and at the horizon, and when that runs out. */
import { diskState } from '../../judge/plan/disk-state.ts';
import { type Gauge, readState, type Use } from '../../judge/plan/gauges.ts';
import { memoryNeed } from '../../judge/plan/host.ts';
import { quotaGauge } from '../../judge/plan/quota.ts';
import type { Limit, Requirement } from '../../results/plan-limits.ts';
import { coveringNeed } from '../order/covering.ts';
import type { PlanParts } from '../parts.ts';
import { plannedDisk } from './hardware.ts';
import { type Axes, findFirstDay, findGrowth } from './reach.ts';

function runsOutOn(gauges: readonly Gauge[], { hardware, forecast }: PlanParts): string | null {
  return findFirstDay((use) => readState(gauges, [use]) !== 'fits', hardware.axes, forecast);
}

function needed({ growth, horizon }: Axes, figure: (use: Use) => number): Pick<Requirement, 'today' | 'atHorizon'> {
  return { today: Math.max(...growth(1).map(figure)), atHorizon: Math.max(...growth(horizon).map(figure)) };
}

export function listRequirements(parts: PlanParts, limits: readonly Limit[]): Requirement[] {
  const { hardware, host, forecast } = parts;
  const { axes, needs } = hardware;
  const limit = limits.find(({ resource }) => resource === 'quota')!;
  const day = limit.day !== null && limit.day <= forecast.horizonDay ? limit.day : null;
  const quota: Requirement = {
    resource: 'quotaBytes',
    has: day || limit.hardware === 'current' ? limit.quotaBytes! : needs.order.sizing.quotaBytes,
    basis: limit.hardware,
    ...needed(axes, quotaGauge(limit.quotaBytes!).need!),
    day,
  };
  if (needs.disks.length === 0) return [quota];
  const memory: Requirement = {
    resource: 'memoryBytes',
    has: host.memoryBytes,
    basis: host.isGiven ? 'current' : 'recommended',
    ...needed(axes, (use) => memoryNeed(use, host.sharing)),
    day: runsOutOn([host.gauges.memory], parts),
  };
  const cpus: Requirement = {
    resource: 'cpus',
    has: host.cpus,
    basis: 'current',
    ...needed(axes, host.gauges.cpu.need!),
    day: runsOutOn([host.gauges.cpu], parts),
  };
  return [quota, ...diskRequirements(parts), memory, ...(host.isGiven && cpus.day ? [cpus] : [])];
}

function diskRequirements(parts: PlanParts): Requirement[] {
  const { hardware, host, forecast } = parts;
  const { axes, needs } = hardware;
  const { offer, volume, gauges } = plannedDisk(hardware)!;
  const isProbed = volume.confidence === 'measured';
  const basis = needs.order.present || isProbed || needs.order.disk === null ? 'current' : 'recommended';
  const size: Requirement = {
    resource: 'sizeBytes',
    has: Number.isFinite(gauges.size.has) ? gauges.size.has : null,
    basis,
    // The quota in this table can be the recommended one, so the volume is for that.
    ...needed(axes, (use) =>
      gauges.size.need!({ ...use, disk: () => ({ ...use.disk(), sizing: needs.order.sizing }) }),
    ),
    day: runsOutOn([gauges.size], parts),
  };
  // A drive class stands for many products.
  const isUnknown = offer.iops === null && !isProbed;
  const speeds = (['iops', 'mibPerS'] as const).map((key): Requirement => {
    const own = offer.withCredits?.[key] ?? offer[key];
    const caps = host.gauges.disk.filter(({ resource }) => host.isGiven && resource === key);
    const cap = caps[0]?.has ?? Infinity;
    return {
      resource: key,
      ...(cap < (own ?? Infinity)
        ? { has: cap, basis: 'instance' }
        : { has: isUnknown ? null : own, basis: own === offer[key] ? basis : 'burst' }),
      ...needed(axes, (use) => coveringNeed([use.disk()], volume.savedS)[key]),
      day: runsOutOn([gauges[key], ...caps], parts),
    };
  });
  if (offer.ruling.id !== 'measured-limit') return [size, ...speeds];
  // A measured limit replaces the estimates of the volume's speed.
  const isBeyond = (use: Use): boolean => {
    const state = diskState(volume, use.disk());
    return state.basis !== 'measured' || state.ruling.verdict !== 'pass';
  };
  const factor = findGrowth(axes, isBeyond).size;
  const writes: Requirement = {
    resource: 'writesPerS',
    has: factor ? Math.max(...axes.growth(factor).map((use) => use.disk().writesPerS)) : null,
    basis: 'measured',
    ...needed(axes, (use) => use.disk().writesPerS),
    day: findFirstDay(isBeyond, axes, forecast),
  };
  return [size, writes, ...speeds.filter((row) => row.basis === 'instance')];
}

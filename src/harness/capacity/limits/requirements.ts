/** A plan's main table: what each member has, what it needs today and at the horizon, and when that runs out. */
import { diskState } from '../../judge/plan/disk-state.ts';
import { shortfalls } from '../../judge/plan/fit.ts';
import type { Use } from '../../judge/plan/gauges.ts';
import { hostNeed, instanceDiskGauge } from '../../judge/plan/host.ts';
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import type { Limit, Requirement } from '../../results/plan-limits.ts';
import { coveringNeed } from '../order/covering.ts';
import type { Forecast } from './forecast.ts';
import { type Hardware, limitedDisk, volumeBytes } from './hardware.ts';
import { type PlannedHost, runsOutOn } from './host.ts';
import { type Axes, findGrowth } from './reach.ts';

function needed({ growth, horizon }: Axes, figure: (use: Use) => number): Pick<Requirement, 'today' | 'atHorizon'> {
  return { today: Math.max(...growth(1).map(figure)), atHorizon: Math.max(...growth(horizon).map(figure)) };
}

export function listRequirements(
  hardware: Hardware,
  host: PlannedHost,
  limits: readonly Limit[],
  forecast: Forecast,
): Requirement[] {
  const { axes, needs } = hardware;
  const limit = limits.find(({ resource }) => resource === 'quota')!;
  const day = limit.day !== null && limit.day <= forecast.horizonDay ? limit.day : null;
  const quota: Requirement = {
    resource: 'quotaBytes',
    has: day || limit.hardware === 'current' ? limit.quotaBytes! : needs.order.sizing.quotaBytes,
    basis: limit.hardware,
    ...needed(axes, (use) => use.databaseBytes() / DEFAULT_THRESHOLDS.quotaFullShare.value),
    day,
  };
  if (needs.disks.length === 0) return [quota];
  const memory: Requirement = {
    resource: 'memoryBytes',
    has: host.memoryBytes,
    basis: host.isGiven ? 'current' : 'recommended',
    ...needed(axes, (use) => hostNeed(use, host.sharing).memoryBytes),
    day: runsOutOn(host.gauges.memory.findLack, axes, forecast),
  };
  const cpus: Requirement = {
    resource: 'cpus',
    has: host.cpus,
    basis: 'current',
    ...needed(axes, (use) => hostNeed(use, host.sharing).cpus),
    day: runsOutOn(host.gauges.cpu.findLack, axes, forecast),
  };
  return [quota, ...diskRequirements(hardware, host, forecast), memory, ...(host.isGiven && cpus.day ? [cpus] : [])];
}

function diskRequirements(hardware: Hardware, { speed }: PlannedHost, forecast: Forecast): Requirement[] {
  const { axes, needs } = hardware;
  const { offer, volume } = limitedDisk(hardware)!;
  const isCurrent = needs.order.present !== undefined;
  const isProbed = volume.confidence === 'measured';
  const basis = isCurrent || isProbed || needs.order.disk === null ? 'current' : 'recommended';
  const sizeBytes = volumeBytes(volume, isCurrent);
  const isShort = (key: string, use: Use): boolean =>
    shortfalls(volume, use.disk(), sizeBytes).some(({ resource }) => resource === key);
  const size: Requirement = {
    resource: 'sizeBytes',
    has: Number.isFinite(sizeBytes) ? sizeBytes : null,
    basis,
    // A probe measures free space, which needs no allowance for the filesystem.
    ...needed(axes, (use) => use.disk().sizing[isProbed ? 'minVolumeBytes' : 'volumeBytes']),
    day: runsOutOn((use) => isShort('sizeBytes', use), axes, forecast),
  };
  // A drive class stands for many products.
  const isUnknown = offer.iops === null && !isProbed;
  const speeds = (['iops', 'mibPerS'] as const).map((key): Requirement => {
    const [own, cap = Infinity] = [offer.withCredits?.[key] ?? offer[key], speed[key]];
    const { findLack } = instanceDiskGauge({ [key]: cap });
    return {
      resource: key,
      ...(cap < (own ?? Infinity)
        ? { has: cap, basis: 'instance' }
        : { has: isUnknown ? null : own, basis: own === offer[key] ? basis : 'burst' }),
      ...needed(axes, (use) => coveringNeed([use.disk()], volume.savedS)[key]),
      day: runsOutOn((use) => isShort(key, use) || findLack(use), axes, forecast),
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
    day: runsOutOn(isBeyond, axes, forecast),
  };
  return [size, writes, ...speeds.filter((row) => row.basis === 'instance')];
}

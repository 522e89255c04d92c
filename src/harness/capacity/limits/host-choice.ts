/** Chooses the host to order or to move to, and a smaller one that lasts for a while. */
import { definedOf } from '../../../common/base/defined.ts';
import { findInstanceTypes, instancePricePerMonth, type InstanceResources } from '../../../common/disk-models/index.ts';
import { INSTANCE_FAMILIES, instanceTypesOf } from '../../../common/disk-models/instance-types.ts';
import { isAtLeast } from '../../judge/plan/answer.ts';
import { type Gauge, readState } from '../../judge/plan/gauges.ts';
import { cpuGauge, instanceDiskGauges, memoryGauge, type Sharing } from '../../judge/plan/host.ts';
import { instanceSize } from '../../judge/plan/instance.ts';
import { MAX_BURST_BUCKET_S, speedNeed } from '../../judge/plan/need.ts';
import type { Answer, HostChoice } from '../../results/plan-answer.ts';
import type { HostSize } from '../../results/plan-limits.ts';
import { maxOfEach } from '../order/covering.ts';
import type { Forecast } from './forecast.ts';
import { type Hardware, plannedDisk } from './hardware.ts';
import { instanceSpeed, neededHost, type PlannedHost } from './host.ts';
import { findFirstDay } from './reach.ts';

/** Assumed: a smaller host is worth naming if it lasts this long, at no more than this share of the price. */
const INTERIM = { months: 12, priceShare: 0.5 };

/** The smallest host for the cluster at `factor` times its size. It is no smaller than the current one, and of its family unless that has too little memory. */
export function largerHost(hardware: Hardware, host: PlannedHost, factor: number): Omit<HostChoice, 'pricePerMonth'> {
  const uses = hardware.axes.growth(factor);
  const need = neededHost(uses, host.sharing);
  const raise = (key: keyof HostSize, gauge: Gauge): number =>
    isAtLeast(readState([gauge], uses), 'tight') ? instanceSize(need[key]) : host[key];
  const size = { cpus: raise('cpus', host.gauges.cpu), memoryBytes: raise('memoryBytes', host.gauges.memory) };
  if (host.type === undefined) return size;
  const { name } = plannedDisk(hardware)!.volume;
  const wanted = { ...maxOfEach(uses.map((use) => speedNeed(use.disk(), MAX_BURST_BUCKET_S))), ...size };
  const family = INSTANCE_FAMILIES.map((each) => instanceTypesOf(each, name)).find((types) =>
    types.some(({ type }) => type === host.type),
  )!;
  const others = findInstanceTypes(family[0]!.provider, wanted, name).map((each) => ({ ...each, type: each.name }));
  const suffices = (each: InstanceResources): boolean =>
    (['cpus', 'memoryBytes', 'iops', 'mibPerS'] as const).every((key) => each[key] >= wanted[key]);
  const own = family.find(suffices);
  const other = others.find(suffices);
  const found = own === undefined || (other && buysCpusForMemory(own, other)) ? other : own;
  return found ? { type: found.type, cpus: found.cpus, memoryBytes: found.memoryBytes } : size;
}

/** The price of an instance follows its vCPUs, so a family with little memory per vCPU is an expensive way to more memory. */
function buysCpusForMemory(one: HostSize, other: HostSize): boolean {
  return one.cpus > other.cpus && one.memoryBytes / one.cpus < other.memoryBytes / other.cpus;
}

/** The smallest host to order for the cluster at `factor` times its size, and at least of `minSize`. */
export function newHost(hardware: Hardware, host: PlannedHost, factor: number, minSize?: HostSize): HostChoice {
  const { machine, sustained } = hardware.needs.order;
  const needed = neededHost(hardware.axes.growth(factor), host.controlPlane);
  const size = {
    cpus: Math.max(minSize?.cpus ?? 0, instanceSize(needed.cpus)),
    memoryBytes: Math.max(minSize?.memoryBytes ?? 0, instanceSize(needed.memoryBytes)),
  };
  const { name } = plannedDisk(hardware)!.volume;
  const [found] = machine?.instance ? findInstanceTypes(machine.provider, { ...sustained!, ...size }, name) : [];
  return found ? withPrice({ cpus: found.cpus, memoryBytes: found.memoryBytes, type: found.name }, hardware) : size;
}

/** An order's instance also sustains the throughput for fast maintenance. Undefined unless one without that costs less. */
export function findCheaperHost(
  hardware: Hardware,
  sharing: Sharing | undefined,
  chosen: HostChoice,
): HostChoice | undefined {
  const { order, machineMemoryBytes } = hardware.needs;
  if (order.machine === undefined) return undefined;
  const uses = hardware.axes.growth(hardware.axes.horizon);
  const size = maxOfEach([neededHost(uses, sharing), { cpus: order.cpus, memoryBytes: machineMemoryBytes }]);
  const { name } = plannedDisk(hardware)!.volume;
  return findInstanceTypes(order.machine.provider, { ...size, iops: 0, mibPerS: 0 }, name)
    .map(({ name: type, cpus, memoryBytes }) => withPrice({ type, cpus, memoryBytes }, hardware))
    .filter(({ pricePerMonth = Infinity }) => pricePerMonth < (chosen.pricePerMonth ?? 0))
    .find(({ type }) => readState(instanceDiskGauges(instanceSpeed(type, name)), uses) === 'fits');
}

/** Adds the price for all members, if it is known. */
export function withPrice({ cpus, memoryBytes, type }: HostChoice, { prices, members }: Hardware): HostChoice {
  const price = instancePricePerMonth({ name: type ?? '', cpus }, prices);
  return { cpus, memoryBytes, ...definedOf({ type, pricePerMonth: price === null ? undefined : members * price }) };
}

/** A much cheaper alternative to `chosen`. Undefined if none lasts for a year, or if the user's own host does. */
export function findInterimHost(
  { hardware, host, forecast }: { hardware: Hardware; host: PlannedHost; forecast: Forecast },
  chosen: HostChoice,
): Answer['interimHost'] {
  const { months, growthPerMonth } = forecast.horizon;
  if (months <= INTERIM.months) return undefined;
  const factor = (1 + growthPerMonth) ** INTERIM.months;
  const smaller = host.isGiven
    ? withPrice(largerHost(hardware, host, factor), hardware)
    : newHost(hardware, host, factor);
  const isOwn = host.isGiven && smaller.type === host.type && sizeShare(smaller, host) === 1;
  if (isOwn || priceShare(smaller, chosen) > INTERIM.priceShare) return undefined;
  const gauges = [
    memoryGauge(smaller.memoryBytes, host.controlPlane),
    cpuGauge(smaller.cpus, host.controlPlane),
    ...instanceDiskGauges(instanceSpeed(smaller.type, plannedDisk(hardware)!.volume.name)),
  ];
  const lastsUntil = findFirstDay((use) => readState(gauges, [use]) !== 'fits', hardware.axes, forecast);
  const lastsYear = readState(gauges, hardware.axes.growth(factor)) === 'fits';
  return lastsUntil !== null && lastsYear ? { ...smaller, lastsUntil } : undefined;
}

/** Without prices, the size stands in for the price. */
function priceShare(one: HostChoice, other: HostChoice): number {
  return one.pricePerMonth && other.pricePerMonth ? one.pricePerMonth / other.pricePerMonth : sizeShare(one, other);
}

function sizeShare(one: HostSize, other: HostSize): number {
  return Math.max(one.cpus / other.cpus, one.memoryBytes / other.memoryBytes);
}

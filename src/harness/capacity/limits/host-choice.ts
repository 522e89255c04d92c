/** Chooses the host to order or to move to, and a smaller one that lasts for a while. */
import { definedOf } from '../../../common/base/defined.ts';
import { findInstanceTypes, instancePricePerMonth, type InstanceResources } from '../../../common/disk-models/index.ts';
import { INSTANCE_FAMILIES, instanceTypesOf } from '../../../common/disk-models/instance-types.ts';
import { isAtLeast } from '../../judge/plan/answer.ts';
import { type Gauge, readState } from '../../judge/plan/gauges.ts';
import { instanceSize } from '../../judge/plan/instance.ts';
import { MAX_BURST_BUCKET_S, speedNeed } from '../../judge/plan/need.ts';
import type { HostChoice } from '../../results/plan-answer.ts';
import type { HostSize } from '../../results/plan-limits.ts';
import { maxOfEach } from '../order/covering.ts';
import { type Hardware, plannedDisk } from './hardware.ts';
import { neededHost, type PlannedHost } from './host.ts';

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

/** Adds the price for all members, if it is known. */
export function withPrice({ cpus, memoryBytes, type }: HostChoice, { prices, members }: Hardware): HostChoice {
  const price = instancePricePerMonth({ name: type ?? '', cpus }, prices);
  return { cpus, memoryBytes, ...definedOf({ type, pricePerMonth: price === null ? undefined : members * price }) };
}

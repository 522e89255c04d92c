/** Chooses the host to order or to move to. */
import { definedOf } from '../../../../common/base/defined.ts';
import {
  findInstanceTypes,
  findProvider,
  instancePricePerMonth,
  type InstanceResources,
  type ProviderName,
} from '../../../../common/disk-models/index.ts';
import { INSTANCE_FAMILIES, instanceTypesOf } from '../../../../common/disk-models/instance-types.ts';
import { type Demand, type Host, lacksMargin, type Rule, type Setup, type Sharing } from '../rules/check.ts';
import { cpuNeed, cpuRule, HOST_RULES, memoryNeed, memoryRule } from '../rules/host.ts';
import { cpusFor, instanceSize } from '../../../rules/planning/instance.ts';
import { MAX_BURST_BUCKET_S, speedNeed } from '../../../rules/planning/need.ts';
import { publishedSizing } from '../rules/published-sizings.ts';
import type { HostChoice } from '../../../results/plan-answer.ts';
import type { HostSize } from '../../../results/plan-limits.ts';
import { describeSharing } from './current-setup.ts';
import type { Timeline } from './demand.ts';
import type { DiskChoice } from './disks/choose-volume.ts';
import { maxOfEach } from './disks/covering.ts';
import type { Subject } from './subject.ts';

export interface HostOffer {
  readonly provider: ProviderName | undefined;
  /** What an instance must have, with the throughput for fast maintenance. */
  readonly need: InstanceResources;
  readonly host: Host;
}

/** The smallest size that has the recommended margin under each of the demands. */
export function neededHost(demands: readonly Demand[], sharing: Sharing | undefined): HostSize {
  return maxOfEach(demands.map((each) => ({ cpus: cpuNeed(each, sharing), memoryBytes: memoryNeed(each, sharing) })));
}

export function chooseHost(
  timeline: Timeline,
  setup: Setup,
  disks: DiskChoice,
): { host: Host | undefined; dedicated: HostOffer } {
  const { subject } = timeline;
  const demands = timeline.peaks(setup);
  const { chosen, tied, need, diskName } = disks;
  const isProduct = chosen !== undefined && chosen.confidence !== 'measured';
  const provider =
    subject.provider ?? (isProduct ? findProvider([chosen, ...tied].map(({ name }) => name)) : undefined);
  const offer = (size: HostSize, sharing: Sharing | undefined): HostOffer => {
    const wanted = { iops: need.iops, mibPerS: need.mibPerS, ...size };
    return { provider, need: wanted, host: { ...findHost(provider, wanted, diskName), basis: 'recommended', sharing } };
  };
  const memoryBytes = instanceSize(neededHost(demands, undefined).memoryBytes);
  const cpus = Math.max(...demands.map((demand) => cpusFor(demand.cpu(), memoryBytes).recommended));
  const dedicated = offer({ cpus, memoryBytes }, undefined);
  if (setup.host) return { host: enlargeHost(timeline, setup, setup.host, diskName), dedicated };
  if (!subject.isOrder || chosen === undefined) return { host: undefined, dedicated };
  const sharing = orderedSharing(subject);
  return {
    host: sharing ? offer(sharedSize(demands, sharing, dedicated.host), sharing).host : dedicated.host,
    dedicated,
  };
}

/** Without the number of nodes, a host to order is for etcd alone. */
export function orderedSharing(subject: Subject): Sharing | undefined {
  return subject.question.nodes === undefined ? undefined : describeSharing(subject);
}

/** The model has no operators, so a vendor's table is a floor for the vCPUs of any order. */
function sharedSize(demands: readonly Demand[], sharing: Sharing, floor: HostSize): HostSize {
  const need = neededHost(demands, sharing);
  const published = publishedSizing(Math.max(...demands.map(({ nodes }) => nodes)), sharing.distribution);
  return {
    cpus: Math.max(floor.cpus, instanceSize(Math.max(need.cpus, published.cpus))),
    memoryBytes: Math.max(floor.memoryBytes, instanceSize(need.memoryBytes)),
  };
}

const ANY_HOST = { cpus: 0, memoryBytes: 0, iops: 0, mibPerS: 0 };

/** The provider's smallest sufficient instance type. Only the size, if the provider lists no types for this disk. */
function findHost(
  provider: ProviderName | undefined,
  wanted: InstanceResources,
  diskName: string | undefined,
): Omit<Host, 'basis' | 'sharing'> {
  const size = { cpus: wanted.cpus, memoryBytes: wanted.memoryBytes };
  if (provider === undefined) return size;
  const [found] = findInstanceTypes(provider, wanted, diskName);
  if (found) return { cpus: found.cpus, memoryBytes: found.memoryBytes, type: found.name };
  return { ...size, isUnlisted: findInstanceTypes(provider, ANY_HOST, diskName).length > 0 };
}

/** Returns `host` if it lasts. A larger one is no smaller in any way, and of the same family unless that has too little memory. */
function enlargeHost(timeline: Timeline, setup: Setup, host: Host, diskName: string | undefined): Host {
  const lacks = (...rules: Rule[]): boolean => timeline.checks(rules, setup).some(lacksMargin);
  if (!lacks(...HOST_RULES)) return host;
  const demands = timeline.peaks(setup);
  const need = neededHost(demands, host.sharing);
  const size = {
    cpus: lacks(cpuRule) ? instanceSize(need.cpus) : host.cpus,
    memoryBytes: lacks(memoryRule) ? instanceSize(need.memoryBytes) : host.memoryBytes,
  };
  if (host.type === undefined) return { ...host, ...size };
  const wanted = { ...maxOfEach(demands.map((demand) => speedNeed(demand.disk(), MAX_BURST_BUCKET_S))), ...size };
  const family = INSTANCE_FAMILIES.map((each) => instanceTypesOf(each, diskName)).find((types) =>
    types.some(({ type }) => type === host.type),
  )!;
  const own = family.find((each) =>
    (['cpus', 'memoryBytes', 'iops', 'mibPerS'] as const).every((key) => each[key] >= wanted[key]),
  );
  const other = findHost(family[0]!.provider, wanted, diskName);
  if (own === undefined || (other.type && buysCpusForMemory(own, other))) return { ...host, type: undefined, ...other };
  return { ...host, cpus: own.cpus, memoryBytes: own.memoryBytes, type: own.type };
}

/** The price of an instance follows its vCPUs, so a family with little memory per vCPU is an expensive way to more memory. */
function buysCpusForMemory(one: HostSize, other: HostSize): boolean {
  return one.cpus > other.cpus && one.memoryBytes / one.cpus < other.memoryBytes / other.cpus;
}

/** Adds the price for all members, if it is known. */
export function withPrice({ cpus, memoryBytes, type }: Host, { prices, today }: Subject): HostChoice {
  const price = instancePricePerMonth({ name: type ?? '', cpus }, prices);
  const pricePerMonth = price === null ? undefined : today.cluster.members * price;
  return { cpus, memoryBytes, ...definedOf({ type, pricePerMonth }) };
}

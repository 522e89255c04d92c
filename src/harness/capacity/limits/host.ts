/** Judges the user's host through the horizon, and finds the one to move to. */
import { definedOf } from '../../../common/base/defined.ts';
import { findInstanceTypes, type Speed } from '../../../common/disk-models/index.ts';
import { findInstanceType, INSTANCE_FAMILIES, instanceTypesOf } from '../../../common/disk-models/instance-types.ts';
import type { ComputedNeeds } from '../../judge/plan/computed.ts';
import type { Gauge, Use } from '../../judge/plan/gauges.ts';
import {
  cpuGauge,
  hostNeed,
  instanceDiskGauge,
  lacksEvidence,
  memoryGauge,
  memoryNeed,
  type Sharing,
} from '../../judge/plan/host.ts';
import { instanceSize, memoryToReserve } from '../../judge/plan/instance.ts';
import { MAX_BURST_BUCKET_S, speedNeed } from '../../judge/plan/need.ts';
import { findMemoryLimit } from './memory-limit.ts';
import { publishedSizing } from '../../judge/plan/published-sizings.ts';
import type { Host, HostSize } from '../../results/plan-limits.ts';
import { worstVerdict } from '../../results/run/index.ts';
import { MAX_DATABASE_BYTES } from '../../judge/sizing.ts';
import { maxBy, maxOfEach } from '../order/covering.ts';
import type { Forecast } from './forecast.ts';
import { type Hardware, hostResources, limitedDisk } from './hardware.ts';
import { memoryUsage } from '../estimate/memory.ts';
import { type Axes, findGrowth, type WorkloadUse } from './reach.ts';
import type { SizedWorkload } from '../order/sized-workload.ts';

export interface HostOptions extends Pick<Sharing, 'distribution'> {
  /** kube-apiserver's resident memory in today's cluster. */
  readonly apiserverBytes?: number | undefined;
  readonly given?: (HostSize & { readonly type?: string }) | undefined;
  readonly isDedicated?: boolean;
}

export interface PlannedHost extends Pick<Host, 'cpus' | 'memoryBytes' | 'type' | 'isGiven'> {
  /** Undefined if etcd is known to run alone. */
  readonly controlPlane: Sharing | undefined;
  /** The same, if it runs on this host. */
  readonly sharing: Sharing | undefined;
  /** The sustained disk limits of a given instance. */
  readonly speed: Partial<Speed>;
  readonly gauges: Readonly<Record<'memory' | 'cpu' | 'disk', Gauge>>;
}

/** An instance's sustained disk limits, which apply only to network volumes. */
export function instanceSpeed(type: string | undefined, diskName: string | undefined): Partial<Speed> {
  const instance = type && !diskName?.startsWith('instance-nvme') && findInstanceType(type, diskName);
  return instance ? { iops: instance.iops, mibPerS: instance.mibPerS } : {};
}

export function resolveHost(
  hardware: Hardware,
  today: ComputedNeeds,
  { given, isDedicated, distribution, apiserverBytes }: HostOptions = {},
): PlannedHost {
  const { needs } = hardware;
  const { name } = limitedDisk(hardware)?.volume ?? {};
  const { cpus, memoryBytes, type } = given ?? { ...hostResources(needs), type: needs.order.machine?.instance?.type };
  const apiserver = apiserverBytes
    ? { bytes: apiserverBytes, nodes: today.nodes, liveBytes: today.liveBytes.value }
    : undefined;
  const controlPlane = needs.order.sizing.isKubernetes && !isDedicated ? { distribution, apiserver } : undefined;
  const sharing = given && controlPlane;
  const speed = instanceSpeed(type, name);
  const gauges = {
    memory: memoryGauge(memoryBytes, sharing),
    cpu: cpuGauge(cpus, sharing),
    disk: instanceDiskGauge(speed),
  };
  return {
    cpus,
    memoryBytes,
    type,
    isGiven: given !== undefined,
    controlPlane,
    sharing,
    speed: given ? speed : {},
    gauges,
  };
}

/** The day on which the cluster first has a lack. Null if it has none through the horizon. */
export function runsOutOn(findLack: (use: WorkloadUse) => unknown, axes: Axes, forecast: Forecast): string | null {
  if (axes.growth(1).some(findLack)) return forecast.today;
  if (!axes.growth(axes.horizon).some(findLack)) return null;
  return forecast.laterDay(findGrowth(axes, findLack).size ?? Infinity);
}

/** The smallest host for the cluster at `factor` times its size. It is no smaller than the current one, and of its family if possible. */
export function largerHost(hardware: Hardware, host: PlannedHost, factor: number): NonNullable<Host['next']> {
  const uses = hardware.axes.growth(factor);
  const need = maxOfEach(uses.map((use) => hostNeed(use, host.sharing)));
  const raise = (key: keyof HostSize, gauge: Gauge): number =>
    uses.some(isShortOf(gauge)) ? instanceSize(need[key]) : host[key];
  const size = { cpus: raise('cpus', host.gauges.cpu), memoryBytes: raise('memoryBytes', host.gauges.memory) };
  if (host.type === undefined) return size;
  const { name } = limitedDisk(hardware)!.volume;
  const wanted = { ...maxOfEach(uses.map((use) => speedNeed(use.disk(), MAX_BURST_BUCKET_S))), ...size };
  const family = INSTANCE_FAMILIES.map((each) => instanceTypesOf(each, name)).find((types) =>
    types.some(({ type }) => type === host.type),
  )!;
  const others = findInstanceTypes(family[0]!.provider, wanted, name).map((each) => ({ ...each, type: each.name }));
  const found = [...family, ...others].find((each) =>
    (['cpus', 'memoryBytes', 'iops', 'mibPerS'] as const).every((key) => each[key] >= wanted[key]),
  );
  return found ? { type: found.type, cpus: found.cpus, memoryBytes: found.memoryBytes } : size;
}

export function assessHost(
  hardware: Hardware,
  host: PlannedHost,
  workloads: readonly SizedWorkload[],
  forecast: Forecast,
): Host {
  const { axes } = hardware;
  const { cpus, memoryBytes, type, isGiven, sharing, controlPlane } = host;
  const uses = axes.growth(axes.horizon);
  const shortfalls = (isGiven ? (['memory', 'cpu', 'disk'] as const) : [])
    .flatMap((resource): Host['shortfalls'] => {
      const gauge = host.gauges[resource];
      const day = runsOutOn(isShortOf(gauge), axes, forecast);
      return day === null ? [] : [{ resource, day, verdict: uses.some(gauge.fails!) ? 'fail' : 'inconclusive' }];
    })
    .sort((a, b) => a.day.localeCompare(b.day));
  const reserveWith = (version: 'tuned' | 'cluster'): number =>
    Math.max(
      ...workloads.map((each) =>
        memoryToReserve(
          memoryUsage({ ...each.storedAtHorizon, settings: each[version].settings ?? {} }, each.overhead),
        ),
      ),
    );
  const covered = (bytes: number): number =>
    Math.max(0, Math.min(...workloads.map(({ memory }) => memory.maxDatabaseBytesWith(bytes))));
  const isUnverified = sharing !== undefined && uses.some((use) => lacksEvidence(use, sharing));
  const fitsDefragmented =
    shortfalls.length > 0 &&
    !shortfalls.some(({ resource }) => axes.defragmented(axes.horizon).some(host.gauges[resource].findLack));
  const reserveBytes = reserveWith('tuned');
  const unsetBytes = reserveWith('cluster') - reserveBytes;
  const isTooSmallUnset = (use: Use): boolean =>
    memoryNeed(use, sharing, memoryBytes, unsetBytes) > Math.max(memoryBytes, memoryNeed(use, sharing, memoryBytes));
  const hostCoversBytes = findMemoryLimit(workloads, axes, host.gauges.memory);
  return {
    cpus,
    memoryBytes,
    isGiven,
    isShared: sharing !== undefined,
    verdict: worstVerdict([isUnverified ? 'inconclusive' : 'pass', ...shortfalls.map(({ verdict }) => verdict)]),
    reserveBytes,
    reserveCoversBytes: covered(reserveBytes),
    hostCoversBytes: Number.isFinite(hostCoversBytes)
      ? hostCoversBytes
      : Math.max(hardware.needs.order.sizing.quotaBytes, MAX_DATABASE_BYTES),
    needsSnapshotCount: unsetBytes > 0 && (!isGiven || uses.some(isTooSmallUnset)),
    shortfalls,
    ...(isUnverified ? { isUnverified } : fitsDefragmented && { fitsDefragmented }),
    ...definedOf({
      type,
      next: shortfalls[0] && largerHost(hardware, host, axes.horizon),
      controlPlane: controlPlane && sizeControlPlane(uses, controlPlane),
    }),
  };
}

/** Missing evidence is no shortfall. */
function isShortOf({ findLack }: Gauge): (use: Use) => boolean {
  return (use) => {
    const lack = findLack(use);
    return lack !== undefined && !lack.isUnknown;
  };
}

function sizeControlPlane(uses: readonly Use[], sharing: Sharing): Host['controlPlane'] {
  const { nodes } = maxBy(uses, (use) => use.nodes);
  return {
    ...maxOfEach(uses.map((use) => hostNeed(use, sharing))),
    nodes,
    apiserverBytes: sharing.apiserver?.bytes,
    published: [publishedSizing(nodes, sharing.distribution)],
  };
}

/** The host that the user has, or else the one for etcd alone, and what it must provide. */
import type { Speed } from '../../../common/disk-models/index.ts';
import { findInstanceType } from '../../../common/disk-models/instance-types.ts';
import type { ComputedNeeds } from '../../judge/plan/computed.ts';
import type { Gauge, Use } from '../../judge/plan/gauges.ts';
import {
  cpuGauge,
  cpuNeed,
  instanceDiskGauges,
  memoryGauge,
  memoryNeed,
  type Sharing,
  untunedMemoryNeed,
} from '../../judge/plan/host.ts';
import { instanceMemoryBytes, memoryToReserve } from '../../judge/plan/instance.ts';
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import type { Host, HostSize } from '../../results/plan-limits.ts';
import { memoryUsage } from '../estimate/memory.ts';
import { maxOfEach } from '../order/covering.ts';
import type { SizedWorkload } from '../order/sized-workload.ts';
import { type Hardware, hostResources, plannedDisk } from './hardware.ts';
import type { WorkloadUse } from './reach.ts';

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
  /** `disk` has an instance's sustained limits. */
  readonly gauges: { readonly memory: Gauge; readonly cpu: Gauge; readonly disk: readonly Gauge[] };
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
  const { name } = plannedDisk(hardware)?.volume ?? {};
  const { cpus, memoryBytes, type } = given ?? { ...hostResources(needs), type: needs.order.machine?.instance?.type };
  const apiserver = apiserverBytes
    ? { bytes: apiserverBytes, nodes: today.nodes, liveBytes: today.liveBytes.value }
    : undefined;
  const controlPlane = needs.order.sizing.isKubernetes && !isDedicated ? { distribution, apiserver } : undefined;
  const sharing = given && controlPlane;
  const gauges = {
    memory: memoryGauge(memoryBytes, sharing),
    cpu: cpuGauge(cpus, sharing),
    disk: instanceDiskGauges(instanceSpeed(type, name)),
  };
  return { cpus, memoryBytes, type, isGiven: given !== undefined, controlPlane, sharing, gauges };
}

/** The smallest size that has the recommended margin under each of the loads. */
export function neededHost(uses: readonly Use[], sharing: Sharing | undefined): HostSize {
  return maxOfEach(uses.map((use) => ({ cpus: cpuNeed(use, sharing), memoryBytes: memoryNeed(use, sharing) })));
}

/** Whether etcd 3.6's snapshot count makes a smaller host enough for these loads. */
export function savesHostSize(uses: readonly WorkloadUse[], sharing: Sharing | undefined): boolean {
  const settings = { snapshotCount: DEFAULT_THRESHOLDS.snapshotCount.value };
  const withSetting = uses.map((use) => ({
    ...use,
    memory: () => memoryUsage({ ...use.cluster, settings }, use.overhead),
  }));
  return instanceMemoryBytes(neededHost(withSetting, sharing)) < instanceMemoryBytes(neededHost(uses, sharing));
}

interface HostedWorkloads {
  readonly workloads: readonly { readonly planned: SizedWorkload }[];
  readonly hardware: Hardware;
  readonly host: PlannedHost;
}

/** The memory to reserve for etcd through the horizon, with the recommended settings or with the cluster's own. */
export function reservedBytes({ workloads }: HostedWorkloads, version: 'tuned' | 'cluster'): number {
  const reservations = workloads.map(({ planned }) => {
    const cluster = { ...planned.largest, settings: planned[version].settings ?? {} };
    return memoryToReserve(memoryUsage(cluster, planned.overhead));
  });
  return Math.max(...reservations);
}

/** Whether the reservation is too small with the current snapshot count, and so is a given host. */
export function needsLowerSnapshotCount(hosted: HostedWorkloads): boolean {
  const { isGiven, memoryBytes, sharing } = hosted.host;
  if (!isGiven) return reservedBytes(hosted, 'cluster') > reservedBytes(hosted, 'tuned');
  const isTooSmall = (use: Use): boolean =>
    untunedMemoryNeed(use, sharing, memoryBytes) > Math.max(memoryBytes, memoryNeed(use, sharing, memoryBytes));
  return hosted.hardware.axes.ends().some(isTooSmall);
}

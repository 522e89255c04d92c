/** Decides whether a host is large enough for etcd, and for the control plane that shares it. */
import { MIB } from '../../../common/base/byte-units.ts';
import type { Speed } from '../../../common/disk-models/index.ts';
import type { State } from '../../results/plan-terms.ts';
import { APISERVER_SHARE, controlPlaneBytes, controlPlaneCpus } from './control-plane.ts';
import type { Gauge, Use } from './gauges.ts';
import { instanceSize, memoryToReserve, MIN_RECOMMENDED_CPUS, SYSTEM_BYTES } from './instance.ts';
import { isSufficient, MAX_BURST_BUCKET_S, speedNeed } from './need.ts';
import { hasOwnSizing, publishedSizing } from './published-sizings.ts';

/** What is known about the rest of the control plane. */
export interface Sharing {
  readonly distribution?: string | undefined;
  /** kube-apiserver's resident memory, and the size of the cluster at which it was measured. */
  readonly apiserver?: Readonly<Record<'bytes' | 'nodes' | 'liveBytes', number>> | undefined;
}

/** Assumed: the measured control plane has no operators and no real kubelets, so a cluster needs this many times its memory. */
const CONTROL_PLANE_MARGIN = 2;
const MEMORY_STEP_BYTES = 512 * MIB;

/** Assumed: the kernel's share, or GB for GiB, takes up to a tenth off the size that a host is sold as. */
const MIN_NOMINAL_SHARE = 0.9;

/** The size that a published sizing is compared with. Hosts are sold in sizes such as 8, 12, 16 and 24 GiB. */
function nominalBytes(hostBytes: number): number {
  const soldBytes = Math.min(instanceSize(hostBytes), 3 * instanceSize(hostBytes / 3));
  return hostBytes >= MIN_NOMINAL_SHARE * soldBytes ? soldBytes : hostBytes;
}

/** The memory of the rest of the control plane. */
function sharedMemory(use: Use, sharing: Sharing | undefined): Record<'minBytes' | 'neededBytes', number> {
  if (sharing?.apiserver) {
    const { bytes, nodes, liveBytes } = sharing.apiserver;
    // Assumed: it grows with the nodes or the live data, whichever grows more. An assumption alone must not fail a host.
    const growth = Math.max(1, use.nodes / (nodes || Infinity), use.memory().liveBytes / (liveBytes || Infinity));
    return { minBytes: bytes, neededBytes: (bytes * growth) / APISERVER_SHARE };
  }
  // k3s runs its components in one process, which only its own table describes.
  const minBytes = sharing === undefined || sharing.distribution === 'k3s' ? 0 : controlPlaneBytes(use.pods());
  return { minBytes, neededBytes: CONTROL_PLANE_MARGIN * minBytes };
}

/** The memory with the recommended margin. A host of `hostBytes` meets a published size that it is sold as. */
export function memoryNeed(use: Use, sharing: Sharing | undefined, hostBytes = Infinity): number {
  const sharedBytes = MEMORY_STEP_BYTES * Math.ceil(sharedMemory(use, sharing).neededBytes / MEMORY_STEP_BYTES);
  const hasTable = sharing && !sharing.apiserver && hasOwnSizing(sharing.distribution);
  const tableBytes = hasTable ? publishedSizing(use.nodes, sharing.distribution).memoryBytes : 0;
  return Math.max(
    memoryToReserve(use.memory()) + SYSTEM_BYTES + sharedBytes,
    nominalBytes(hostBytes) >= tableBytes ? Math.min(tableBytes, hostBytes) : tableBytes,
  );
}

/** The same with the cluster's own snapshot count. */
export function untunedMemoryNeed(use: Use, sharing: Sharing | undefined, hostBytes: number): number {
  return memoryNeed({ ...use, memory: use.untuned.memory }, sharing, hostBytes);
}

/** The vCPUs with the recommended margin. */
export function cpuNeed(use: Use, sharing: Sharing | undefined): number {
  const publishedCpus = sharing ? publishedSizing(use.nodes, sharing.distribution).cpus : 0;
  return Math.max(estimatedCpus(use, sharing), publishedCpus);
}

/** A published sizing follows the nodes, but CI jobs can keep a small cluster's control plane just as busy. */
function estimatedCpus(use: Use, sharing: Sharing | undefined): number {
  const sharedCpus = sharing ? controlPlaneCpus(use.writes().writesPerS) : 0;
  return Math.max(MIN_RECOMMENDED_CPUS, Math.ceil(use.cpu().targetCpus + sharedCpus));
}

/** Whether the need of a shared host is that of a published sizing, rather than one that is estimated from the load. */
export function restsOnSizing(resource: 'cpus' | 'memoryBytes', use: Use, sharing: Sharing): boolean {
  const published = publishedSizing(use.nodes, sharing.distribution);
  if (resource === 'cpus') return published.cpus > estimatedCpus(use, sharing);
  return hasOwnSizing(sharing.distribution) && !sharing.apiserver && published.memoryBytes === memoryNeed(use, sharing);
}

/** Whether the distribution's sizing ends below this cluster, and no measurement replaces it. */
export function lacksEvidence({ nodes }: Use, { apiserver, distribution }: Sharing): boolean {
  return !apiserver && hasOwnSizing(distribution) && publishedSizing(nodes, distribution).isBeyondTable;
}

export function memoryGauge(hostBytes: number, sharing: Sharing | undefined): Gauge {
  const need = (use: Use): number => memoryNeed(use, sharing, hostBytes);
  const minimum = (use: Use): number => {
    // The assumed system memory alone must not fail a host.
    const otherBytes = Math.max(sharedMemory(use, sharing).minBytes, Math.min(SYSTEM_BYTES, hostBytes / 2));
    const { usedBytes, excess } = use.memory();
    return usedBytes + (excess?.latestBytes ?? 0) + otherBytes;
  };
  const state = (use: Use): State => {
    if (hostBytes < minimum(use)) return 'short';
    if (hostBytes < need(use)) return 'tight';
    return sharing && lacksEvidence(use, sharing) ? 'unknown' : 'fits';
  };
  return { resource: 'memoryBytes', has: hostBytes, need, state };
}

export function cpuGauge(cpus: number, sharing: Sharing | undefined): Gauge {
  const need = (use: Use): number => cpuNeed(use, sharing);
  const state = (use: Use): State => {
    if (cpus < use.cpu().usedCpus) return 'short';
    return cpus < need(use) ? 'tight' : 'fits';
  };
  return { resource: 'cpus', has: cpus, need, state };
}

/** An instance's sustained disk limits. An instance can burst, so they are compared with the sustained need. */
export function instanceDiskGauges(speed: Partial<Speed>): Gauge[] {
  return (['iops', 'mibPerS'] as const).flatMap((resource) => {
    const has = speed[resource];
    if (has === undefined) return [];
    const state = (use: Use): State => {
      if (isSufficient(resource, has, use.disk(), MAX_BURST_BUCKET_S, true)) return 'fits';
      return isSufficient(resource, has, use.disk(), MAX_BURST_BUCKET_S, false) ? 'tight' : 'short';
    };
    return { resource, has, need: (use) => speedNeed(use.disk(), MAX_BURST_BUCKET_S)[resource], state };
  });
}

/** Decides whether a host is large enough for etcd, and for the control plane that shares it. */
import type { Speed } from '../../../common/disk-models/index.ts';
import type { HostSize } from '../../results/plan-limits.ts';
import type { Gauge, Use } from './gauges.ts';
import { instanceSize, memoryToReserve, MIN_RECOMMENDED_CPUS, SYSTEM_BYTES } from './instance.ts';
import { isSufficient, MAX_BURST_BUCKET_S } from './need.ts';
import { publishedSizings } from './published-sizings.ts';

/** What is known about the rest of the control plane. */
export interface Sharing {
  readonly distribution?: string | undefined;
  /** kube-apiserver's resident memory, and the size of the cluster at which it was measured. */
  readonly apiserver?: Readonly<Record<'bytes' | 'nodes' | 'liveBytes', number>> | undefined;
}

/** Assumed: kube-apiserver caches every object, so etcd cannot count on most of a shared host. */
const MAX_ETCD_SHARE = 0.5;

/** Assumed: the kernel's share, or GB for GiB, takes up to a tenth off the size that a host is sold as. */
const MIN_NOMINAL_SHARE = 0.9;

/** The size that the rules of thumb for shared hosts apply to. Hosts are sold in sizes such as 8, 12, 16 and 24 GiB. */
export function nominalBytes(hostBytes: number): number {
  const soldBytes = Math.min(instanceSize(hostBytes), 3 * instanceSize(hostBytes / 3));
  return hostBytes >= MIN_NOMINAL_SHARE * soldBytes ? soldBytes : hostBytes;
}

/** Assumed: the measured memory grows with the nodes or the live data, whichever grows more. */
function apiserverBytes(use: Use, { apiserver }: Sharing = {}): number {
  if (apiserver === undefined) return 0;
  const { bytes, nodes, liveBytes } = apiserver;
  return bytes * Math.max(1, use.nodes / (nodes || Infinity), use.memory().liveBytes / (liveBytes || Infinity));
}

/** The memory that the processes need, and the nominal size of a shared host. A measurement replaces the published memory. */
function memoryNeed(use: Use, sharing: Sharing | undefined): Record<'processBytes' | 'sharedBytes', number> {
  const etcdBytes = memoryToReserve(use.memory());
  const published = sharing && !sharing.apiserver ? publishedSizings(use.nodes, sharing.distribution)[0] : undefined;
  return {
    processBytes: etcdBytes + SYSTEM_BYTES + apiserverBytes(use, sharing),
    sharedBytes: sharing ? Math.max(etcdBytes / MAX_ETCD_SHARE, published?.memoryBytes ?? 0) : 0,
  };
}

/** The smallest host that has the recommended margin. */
export function hostNeed(use: Use, sharing: Sharing | undefined): HostSize {
  const { processBytes, sharedBytes } = memoryNeed(use, sharing);
  const published = sharing && publishedSizings(use.nodes, sharing.distribution)[0];
  return {
    cpus: Math.max(MIN_RECOMMENDED_CPUS, Math.ceil(use.cpu().targetCpus), published?.cpus ?? 0),
    memoryBytes: Math.max(processBytes, sharedBytes),
  };
}

/** Whether neither a measurement nor a published sizing covers the rest of the control plane. */
export function lacksEvidence({ nodes }: Use, { apiserver, distribution }: Sharing): boolean {
  return !apiserver && publishedSizings(nodes, distribution).every(({ isBeyondTable }) => isBeyondTable);
}

/** The part of a host's memory that etcd can count on. */
export function memoryForEtcd(hostBytes: number, use: Use, sharing: Sharing | undefined): number {
  const freeBytes = hostBytes - SYSTEM_BYTES;
  return sharing
    ? Math.min(MAX_ETCD_SHARE * nominalBytes(hostBytes), freeBytes - apiserverBytes(use, sharing))
    : freeBytes;
}

export function memoryGauge(hostBytes: number, sharing: Sharing | undefined): Gauge {
  const share = (use: Use): number => {
    const { processBytes, sharedBytes } = memoryNeed(use, sharing);
    return Math.max(processBytes / hostBytes, sharedBytes / nominalBytes(hostBytes));
  };
  return {
    share,
    findLack: (use) => (share(use) > 1 ? {} : undefined),
    // The assumed system memory alone must not fail a very small host.
    fails: (use) => use.memory().usedBytes > Math.max(hostBytes - SYSTEM_BYTES, hostBytes / 2),
  };
}

export function cpuGauge(cpus: number, sharing: Sharing | undefined): Gauge {
  return {
    share(use) {
      const needed = hostNeed(use, sharing).cpus;
      return (needed > cpus ? needed : use.cpu().targetCpus) / cpus;
    },
    findLack: (use) => (hostNeed(use, sharing).cpus > cpus ? {} : undefined),
    fails: (use) => use.cpu().usedCpus > cpus,
  };
}

/** An instance's sustained disk limits, which must meet the same requirements as its volume. */
export function instanceDiskGauge(speed: Partial<Speed>, savedS: number | undefined): Gauge {
  const findShort = (use: Use, hasMargin: boolean): keyof Speed | undefined =>
    (['iops', 'mibPerS'] as const).find(
      (key) =>
        !isSufficient(
          key,
          speed[key] ?? Infinity,
          use.disk(),
          savedS ?? (hasMargin ? 0 : MAX_BURST_BUCKET_S),
          hasMargin,
        ),
    );
  return {
    findLack(use) {
      const resource = findShort(use, true);
      return resource && { resource };
    },
    fails: (use) => findShort(use, false) !== undefined,
  };
}

/** Decides whether a host is large enough for etcd, and for the control plane that shares it. */
import type { Speed } from '../../../common/disk-models/index.ts';
import type { HostSize } from '../../results/plan-limits.ts';
import type { Gauge, Use } from './gauges.ts';
import { memoryToReserve, MIN_RECOMMENDED_CPUS, SYSTEM_BYTES } from './instance.ts';
import { isSufficient, MAX_BURST_BUCKET_S } from './need.ts';
import { publishedSizings } from './published-sizings.ts';

/** What is known about the rest of the control plane. */
export interface Sharing {
  readonly distribution?: string | undefined;
  /** kube-apiserver's resident memory, and the node count at which it was measured. */
  readonly apiserver?: Readonly<Record<'bytes' | 'nodes', number>> | undefined;
}

/** Assumed: kube-apiserver caches every object, so etcd cannot count on most of a shared host. */
const MAX_ETCD_SHARE = 0.5;

/** Assumed: the measured memory grows with the nodes. */
function apiserverBytes({ nodes }: Use, { apiserver }: Sharing): number {
  return apiserver ? apiserver.bytes * Math.max(1, nodes / (apiserver.nodes || Infinity)) : 0;
}

/** The smallest host that has the recommended margin. A measurement replaces the published sizings. */
export function hostNeed(use: Use, sharing: Sharing | undefined): HostSize {
  const etcdBytes = memoryToReserve(use.memory());
  const published = sharing && !sharing.apiserver ? publishedSizings(use.nodes, sharing.distribution)[0] : undefined;
  const sharedBytes = sharing
    ? [etcdBytes / MAX_ETCD_SHARE, etcdBytes + SYSTEM_BYTES + apiserverBytes(use, sharing)]
    : [];
  return {
    cpus: Math.max(MIN_RECOMMENDED_CPUS, Math.ceil(use.cpu().targetCpus), published?.cpus ?? 0),
    memoryBytes: Math.max(etcdBytes + SYSTEM_BYTES, ...sharedBytes, published?.memoryBytes ?? 0),
  };
}

/** The part of a host's memory that etcd can count on. */
export function memoryForEtcd(hostBytes: number, use: Use, sharing: Sharing | undefined): number {
  const freeBytes = hostBytes - SYSTEM_BYTES;
  return sharing ? Math.min(MAX_ETCD_SHARE * hostBytes, freeBytes - apiserverBytes(use, sharing)) : freeBytes;
}

export function memoryGauge(hostBytes: number, sharing: Sharing | undefined): Gauge {
  const share = (use: Use): number => hostNeed(use, sharing).memoryBytes / hostBytes;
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

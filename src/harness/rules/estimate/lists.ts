/** How long a cluster's paged lists take, and which of them cannot finish. */
import { minHistoryS } from '../planning/compaction.ts';
import { LIST_MARGIN, listDurationS } from '../planning/cpu.ts';
import type { Compaction } from '../../results/current-state.ts';
import { sum } from '../../base/stats/index.ts';
import { type Cluster, isWorkloadKind, type ObjectKind } from './cluster.ts';
import { readValue } from './estimate.ts';
import { grow, type Horizon } from './growth.ts';
import { modelWalWrites } from './needs.ts';
import { resizeRange } from './requests.ts';

/** The number of keys that a list or a count of this resource type covers. */
export function rangeKeys({ count, requests }: ObjectKind): number {
  return Math.max(count(readValue), requests?.rangeKeys ?? 0);
}

/** The cluster's resource types. A workload's lists and counts also cover the objects that the cluster has without it. */
export function kindsWithWholeRanges({ kinds }: Cluster): ObjectKind[] {
  return kinds.map((kind) => {
    if (!kind.requests?.rangeKeys || !isWorkloadKind(kind)) return kind;
    const others = kinds.filter((other) => other.name === kind.name && !isWorkloadKind(other));
    const addedKeys = sum(others, ({ count }) => count(readValue));
    return addedKeys > 0 ? { ...kind, requests: resizeRange(kind.requests, addedKeys) } : kind;
  });
}

/** Slowest first. */
export function timeLists(cluster: Cluster): { kind: string; durationS: number }[] {
  return kindsWithWholeRanges(cluster)
    .flatMap((kind) => {
      const { pageKeys } = kind.requests ?? {};
      return pageKeys ? { kind: kind.name, durationS: listDurationS(rangeKeys(kind), pageKeys) } : [];
    })
    .sort((a, b) => b.durationS - a.durationS);
}

/** The history that the slowest list needs, with the margin. Zero without paged lists. */
export function historyForListsS(cluster: Cluster): number {
  return LIST_MARGIN * (timeLists(cluster)[0]?.durationS ?? 0);
}

/** Every page is read at the revision of the first. A compaction may remove that after this time, and the list then fails. */
function maxListS(cluster: Cluster): number {
  const writesPerS = modelWalWrites(cluster).writes(readValue);
  return Math.min(...listCompactions(cluster).map((compaction) => minHistoryS(compaction, writesPerS)));
}

function listCompactions({ compaction, otherCompaction }: Cluster): Compaction[] {
  return otherCompaction ? [compaction, otherCompaction] : [compaction];
}

/** Marks the resource types whose lists take too long at the horizon. */
export function withSlowLists(cluster: Cluster, horizon: Horizon): Cluster {
  const grown = grow(cluster, horizon);
  const slow = timeLists(grown).filter(({ durationS }) => durationS > maxListS(grown));
  return { ...cluster, slowLists: slow.map(({ kind }) => kind) };
}

/** A list's time varies too much between hosts to decide a verdict. */
export function slowListWarnings(cluster: Cluster): string[] {
  if (historyForListsS(cluster) <= maxListS(cluster)) return [];
  const { kind } = timeLists(cluster)[0]!;
  const omission = cluster.slowLists?.includes(kind) ? ', and the plan has no vCPUs for them' : '';
  return [
    `A compaction may abort paged lists of all ${kind} before they finish${omission}. Store fewer ${kind}, or list one namespace at a time.`,
  ];
}

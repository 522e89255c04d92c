/** How long a cluster's paged lists take, and which of them cannot finish. */
import { minHistoryS } from '../../judge/plan/compaction.ts';
import { LIST_MARGIN, listDurationS } from '../../judge/plan/cpu.ts';
import type { Compaction } from '../../results/current-state.ts';
import { sum } from '../../stats/index.ts';
import { type Cluster, EVENTS, isWorkloadKind, type ObjectKind, scaleAll, scaleKind } from './cluster.ts';
import { readValue } from './estimate.ts';
import { inferEventTtlS, MIN_EVENT_TTL_S } from './event-ttl.ts';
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
export function maxListS(cluster: Cluster): number {
  const writesPerS = modelWalWrites(cluster).writes(readValue);
  return Math.min(...listCompactions(cluster).map((compaction) => minHistoryS(compaction, writesPerS)));
}

export function listShare(cluster: Cluster): number {
  const neededS = historyForListsS(cluster);
  return neededS && neededS / maxListS(cluster);
}

function listCompactions({ compaction, otherCompaction }: Cluster): Compaction[] {
  return otherCompaction ? [compaction, otherCompaction] : [compaction];
}

/** The retention in etcd that lets all lists finish, in whole minutes. Undefined if kube-apiserver compacts too often anyway. */
export function retentionForListsS(cluster: Cluster): number | undefined {
  const neededS = historyForListsS(cluster);
  const isEnough = listCompactions(cluster).every((each) => each.mode !== 'interval' || each.everyS >= neededS);
  return isEnough ? 60 * Math.ceil(neededS / 60) : undefined;
}

/** The shortest recommended event TTL, if lists of events then finish in time, with the margin. */
export function eventTtlForListsS(cluster: Cluster): number | undefined {
  const keptShare = MIN_EVENT_TTL_S / inferEventTtlS(cluster);
  const kinds = cluster.kinds.filter(({ name }) => name === EVENTS).map((kind) => scaleKind(kind, keptShare));
  const durationS = timeLists({ ...cluster, kinds })[0]!.durationS;
  return LIST_MARGIN * durationS <= maxListS(cluster) ? MIN_EVENT_TTL_S : undefined;
}

/** Marks the resource types whose lists take too long once the cluster has grown by `growth`. */
export function withSlowLists(cluster: Cluster, growth: number): Cluster {
  const grown = scaleAll(cluster, growth);
  const slow = timeLists(grown).filter(({ durationS }) => durationS > maxListS(grown));
  return { ...cluster, slowLists: slow.map(({ kind }) => kind) };
}

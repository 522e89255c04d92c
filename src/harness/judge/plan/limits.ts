/** Cluster size limits: those above which no plan passes, and those above which plans were not validated. */
import { GIB } from '../../../common/base/byte-units.ts';
import type { Ruling } from '../ruling.ts';

export const KUBERNETES_LIMITS = {
  nodes: 5000,
  pods: 150_000,
  source: 'Kubernetes documentation, "Considerations for large clusters"',
};

/** The largest node count, database size and average write rate that were validated on real systems. Source: docs/internals/validation.md. */
export const VALIDATED_SIZES = { nodes: 1000, databaseBytes: 3 * GIB, writesPerS: 500 };

/** `measured` is the current value, and `needed` is its limit. */
type Limit<Id extends string> = Ruling<Id, { measured: number; needed: number }>;
export type SizeLimit = Limit<'nodes' | 'pods' | 'databaseBytes'>;
export type ValidatedLimit = Limit<keyof typeof VALIDATED_SIZES>;

/** The Kubernetes or etcd limit that a growing cluster reaches first. */
export function nearestLimit(today: Readonly<Record<SizeLimit['id'], number>>, databaseBytes: number): SizeLimit {
  const { nodes, pods } = KUBERNETES_LIMITS;
  return nearest(today, { nodes, pods, databaseBytes });
}

/** The validated size that the cluster exceeds after growing by `growth`, if any. */
export function exceededValidatedLimit(
  today: Readonly<Record<ValidatedLimit['id'], number>>,
  growth: number,
): ValidatedLimit | undefined {
  const limit = nearest(today, VALIDATED_SIZES);
  return exceedsLimit(limit, growth) ? limit : undefined;
}

/** The number of nodes or jobs that a grown cluster has. Allows for rounding errors. */
export function wholeCount(count: number): number {
  return Math.floor(count + 1e-6);
}

export function exceedsLimit({ measured, needed }: Limit<string>, growth: number): boolean {
  return growth * measured > needed;
}

function nearest<Id extends string>(today: Readonly<Record<Id, number>>, limits: Record<Id, number>): Limit<Id> {
  return (Object.keys(limits) as Id[])
    .map((id) => ({ id, measured: today[id], needed: limits[id] }))
    .reduce((first, limit) => (limit.measured / limit.needed > first.measured / first.needed ? limit : first));
}

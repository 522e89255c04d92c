/** Objects specified with --object, which override all other sources. */
import { sum } from '../../../base/stats/index.ts';
import {
  isWorkloadKind,
  isWorkloadOnly,
  none,
  type Cluster,
  type ObjectKind,
} from '../../../rules/estimate/cluster.ts';
import { readValue } from '../../../rules/estimate/estimate.ts';
import { computeOverhead } from '../../../rules/estimate/needs.ts';
import { mergeRequests, resizeRange } from '../../../rules/estimate/requests.ts';

/** A resource type with a known count and size. */
export interface GivenObjects {
  readonly name: string;
  readonly count: number;
  readonly valueBytes: number;
  /** If undefined, the type keeps its typical write rate, or has no writes if it is a new type. */
  readonly updatesPerS?: number;
}

/** Replaces the cluster's resource types with the given ones, and adds those that it does not have. */
export function withObjects(cluster: Cluster, objects: readonly GivenObjects[]): Cluster {
  const given = objects.map((each) => ({ ...each, name: resolveName(each.name, cluster) }));
  const hasCounts = cluster.measured !== undefined && !cluster.measured.isGiven;
  // The given objects describe the cluster, so a workload on top of it keeps its own objects.
  const own = cluster.kinds.filter((kind) => !isWorkloadKind(kind) || isWorkloadOnly(cluster));
  const replaced = own.filter((kind) => given.some(({ name }) => name === kind.name));
  const known = new Map<string, ObjectKind>();
  for (const { name, count, valueBytes, updatesPerS } of given) {
    // A resource type can have several parts, such as running and finished pods.
    const parts = replaced.filter((kind) => kind.name === name);
    const [firstPart] = parts;
    const kind = { name, valueBytes: () => valueBytes, createsPerS: none, growsWith: firstPart?.growsWith ?? 'pods' };
    // The overhead is simulated separately at a fixed count, so that more objects never need less space.
    const alone = computeOverhead({ ...cluster, mix: [{ ...kind, count: () => 2_000, updatesPerS: () => 1 }] });
    const requests = mergeRequests(parts);
    known.set(name, {
      ...kind,
      count: () => count,
      updatesPerS:
        updatesPerS === undefined ? (read) => sum(parts, (part) => part.updatesPerS(read)) : () => updatesPerS,
      createsPerS: (read) => sum(parts, (part) => part.createsPerS(read)),
      keptShare: firstPart?.keptShare,
      revokedShare: firstPart?.revokedShare,
      requests: requests && resizeRange(requests, count - sum(parts, (part) => part.count(readValue))),
      pageFactor: alone.pages.value,
    });
  }
  const unwritten = given.filter(({ name, updatesPerS }) => {
    const kind = known.get(name)!;
    return updatesPerS === undefined && kind.updatesPerS(readValue) + kind.createsPerS(readValue) === 0;
  });
  const warning =
    unwritten.length > 0 &&
    `The plan assumes no writes to ${unwritten.map(({ name }) => name).join(', ')}, but frequent updates can fill the database. Add the total write rate, such as --object ${unwritten[0]!.name}=COUNT:SIZE:10/s`;
  const added = [...known.values()].flatMap((kind) =>
    splitAtCounted(kind, hasCounts ? replaced.filter(({ name }) => name === kind.name) : []),
  );
  return {
    ...cluster,
    kinds: [...cluster.kinds.filter((kind) => !replaced.includes(kind)), ...added],
    warnings: [...(warning ? [warning] : []), ...(cluster.warnings ?? [])],
  };
}

/** As in kubectl, `sessions` stands for `sessions.example.org`, unless it could mean another type too. */
function resolveName(name: string, { kinds }: Cluster): string {
  const matches = new Set(kinds.map((kind) => kind.name).filter((each) => `${each}.`.startsWith(`${name}.`)));
  return matches.size === 1 ? [...matches][0]! : name;
}

/** Divides a given type into the objects and updates that the source has counted, and any beyond those. */
function splitAtCounted(kind: ObjectKind, counted: readonly ObjectKind[]): ObjectKind[] {
  if (counted.length === 0) return [{ ...kind, isUncounted: true }];
  const beyond = (figure: 'count' | 'updatesPerS'): number =>
    Math.max(0, kind[figure](readValue) - sum(counted, (part) => part[figure](readValue)));
  const [count, updatesPerS] = [beyond('count'), beyond('updatesPerS')];
  if (count + updatesPerS === 0) return [kind];
  return [
    { ...kind, count: (read) => kind.count(read) - count, updatesPerS: (read) => kind.updatesPerS(read) - updatesPerS },
    {
      ...kind,
      count: () => count,
      updatesPerS: () => updatesPerS,
      createsPerS: none,
      requests: undefined,
      isUncounted: true,
    },
  ];
}

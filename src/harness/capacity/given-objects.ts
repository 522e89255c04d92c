/** Objects that the user knows better than any other source. */
import { sum } from '../results/stats/index.ts';
import { isLoad, isOnlyLoad, none, type Cluster, type ObjectKind } from './cluster.ts';
import { readValue } from './estimate.ts';
import { overheadOf } from './needs.ts';

/** Objects of one kind whose number and size are known. */
export interface GivenObjects {
  readonly name: string;
  readonly count: number;
  readonly valueBytes: number;
  /** Undefined: as often as usual for this kind, or never. */
  readonly updatesPerS?: number;
}

/** Replaces kinds by given ones, and adds those that the cluster does not have. */
export function withObjects(cluster: Cluster, given: readonly GivenObjects[]): Cluster {
  // They describe the cluster, so a load on top of it keeps its own objects.
  const own = cluster.kinds.filter((kind) => !isLoad(kind) || isOnlyLoad(cluster));
  const replaced = own.filter((kind) => given.some(({ name }) => name === kind.name));
  const known = new Map<string, ObjectKind>();
  for (const { name, count, valueBytes, updatesPerS } of given) {
    // A resource type can have several parts, such as running and finished pods.
    const parts = replaced.filter((kind) => kind.name === name);
    const [usual] = parts;
    const kind = { name, valueBytes: () => valueBytes, createsPerS: none, growsWith: usual?.growsWith ?? 'pods' };
    // Simulated alone and at a fixed number, so that more of them never need less.
    const alone = overheadOf({ ...cluster, mix: [{ ...kind, count: () => 2_000, updatesPerS: () => 1 }] });
    known.set(name, {
      ...kind,
      count: () => count,
      updatesPerS:
        updatesPerS === undefined ? (read) => sum(parts, (part) => part.updatesPerS(read)) : () => updatesPerS,
      createsPerS: (read) => sum(parts, (part) => part.createsPerS(read)),
      keptShare: usual?.keptShare,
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
  return {
    ...cluster,
    kinds: [...cluster.kinds.filter((kind) => !replaced.includes(kind)), ...known.values()],
    warnings: [...(warning ? [warning] : []), ...(cluster.warnings ?? [])],
  };
}

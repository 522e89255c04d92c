/** Whether a host can keep etcd's database in memory. This never changes a disk's verdict. */
import type { Environment, Probe } from '../results/run/index.ts';
import { roundUpMemory } from './planning/instance.ts';
import { DATABASE_COPIES } from './sizing.ts';

export type HostMemory = Pick<Environment, 'memoryBytes' | 'memoryLimitBytes'>;

export interface MemoryShortage extends Readonly<Record<'databaseBytes' | 'neededBytes' | 'availableBytes', number>> {
  /** The host has enough memory, but etcdmark's cgroup does not. */
  readonly isLimit: boolean;
}

/** Assumed: the peak memory of a lightly loaded etcd without its database. */
const MIN_HEAP_BYTES = 260e6;

/** The memory that the database's size alone calls for. */
function minMemoryFor(databaseBytes: number): number {
  return roundUpMemory(MIN_HEAP_BYTES + DATABASE_COPIES * databaseBytes);
}

/** The memory to reserve for etcd. A plan's figure also covers the cluster's lists and Raft log. */
export function reserveFor({ sizeBytes, planned }: NonNullable<Probe['database']>): number {
  return planned?.reserveBytes ?? minMemoryFor(sizeBytes);
}

export function findMemoryShortage({ database, load }: Probe, host: HostMemory): MemoryShortage | undefined {
  // The default workload's database says nothing about the user's.
  if (!database || !(database.isGiven || (load?.name !== undefined && !load.isDefault))) return undefined;
  const need = { databaseBytes: database.sizeBytes, neededBytes: reserveFor(database) };
  const minBytes = Math.min(need.neededBytes, minMemoryFor(database.sizeBytes));
  if (minBytes > host.memoryBytes) return { ...need, availableBytes: host.memoryBytes, isLimit: false };
  const limitBytes = host.memoryLimitBytes ?? Infinity;
  return minBytes > limitBytes ? { ...need, availableBytes: limitBytes, isLimit: true } : undefined;
}

/** The machine of one member: its CPUs, and the types that pass on the speed of its volume. */
import { machinesFor, type Machine, type ProviderName } from '../../common/disk-models/index.ts';
import type { ClusterNeeds } from './document.ts';

/**
 * The leader of three members with TLS, for a write with its read and its watch event. Source: test/bench/plan-cpu.mjs on etcd 3.6.16.
 * Writes share more of their work as they come faster, so the first ones cost most.
 */
const CPU = { base: 0.1, secondsPerWrite: 0.0003 };
/** Assumed: the other half is for lists, compaction and the garbage collector. */
const BUSY_SHARE = 0.5;
/** Source: etcd's hardware guide. */
const LEAST_RECOMMENDED_CPUS = 2;

/** Machines come in powers of two. */
export function cpusFor(burstWritesPerS: number): { minimum: number; recommended: number } {
  const used = CPU.base + burstWritesPerS * CPU.secondsPerWrite;
  return {
    minimum: Math.ceil(used),
    recommended: Math.max(LEAST_RECOMMENDED_CPUS, 2 ** Math.ceil(Math.log2(used / BUSY_SHARE))),
  };
}

/** Source: assumed; the usual warranty of a drive. */
export const DRIVE_YEARS = 5;

export function machineOf(
  provider: ProviderName,
  need: Machine,
  bytesPerYear: number,
): NonNullable<ClusterNeeds['order']['machine']> {
  return {
    provider,
    types: machinesFor(provider, need),
    ...(provider === 'metal' && { enduranceBytes: DRIVE_YEARS * bytesPerYear }),
  };
}

/** Decides whether a fio job writes the way etcd writes its WAL: one writer that appends a little, syncs, and waits for the sync. */
import type { Ruling } from '../ruling.ts';

/** A fio job that writes like the WAL. */
export const WAL_FIO_COMMAND =
  'fio --name=etcd-test --rw=write --ioengine=sync --fdatasync=1 --bs=2300 --size=22m --unlink=1';

/** The I/O pattern of a fio job. Any field may be missing from an excerpt. */
export interface FioWorkload {
  readonly bytesPerSync?: number | undefined;
  /** fio's option `rw`, such as `write` or `randrw`. */
  readonly pattern?: string | undefined;
  /** The share of requests that fio submitted while no other was in flight. */
  readonly unqueuedShare?: number | undefined;
  /** fio's option `numjobs`, or the number of jobs that --group_reporting merged. */
  readonly writers?: number | undefined;
}

export type WalDifference =
  | Ruling<'large-syncs', { bytesPerSync: number }>
  | Ruling<'pattern', { pattern: string }>
  | Ruling<'queued'>
  | Ruling<'writers', { writers: number }>;

/** Source: assumed; five times the 8,000 bytes of OpenShift's fio test for etcd. Much larger syncs measure throughput. */
const MAX_BYTES_PER_SYNC = 40_000;

/** Source: assumed; at an I/O depth of 1 no request is queued, and at any higher depth nearly all are. */
const MIN_UNQUEUED_SHARE = 0.5;

/** Returns undefined if the output shows no difference from the WAL. */
export function findWalDifference(workload: FioWorkload = {}): WalDifference | undefined {
  const { bytesPerSync = 0, pattern = 'write', unqueuedShare = 1, writers = 1 } = workload;
  if (bytesPerSync > MAX_BYTES_PER_SYNC) return { id: 'large-syncs', bytesPerSync };
  if (pattern !== 'write') return { id: 'pattern', pattern };
  if (unqueuedShare < MIN_UNQUEUED_SHARE) return { id: 'queued' };
  return writers > 1 ? { id: 'writers', writers } : undefined;
}

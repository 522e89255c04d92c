/** Detects members that commit writes without WAL fsyncs, as etcd does with --unsafe-no-fsync. */
import { sum } from '../../results/stats/index.ts';
import type { ObservedMember } from './context.ts';

/** A new member syncs its WAL and its directory before it applies the flag. Source: etcd's wal.Create. */
const FSYNCS_AT_START = 2;
/** One write can fall between its fsync and a scrape. */
const MIN_BATCHES = 2;
/**
 * Each batch of writes needs an fsync. Assumed: this margin covers a member that catches up, and the one fsync per WAL segment that the
 * flag leaves.
 */
const MAX_BATCHES_PER_FSYNC = 20;

/**
 * Puts alone would overcount batches, because concurrent ones share an fsync. So would backend commits, because a compaction has many.
 * The lower count is used.
 */
export function skipsFsyncs({ answered }: ObservedMember): boolean {
  const samples = answered.filter(({ syncs, puts }) => syncs !== undefined && puts !== undefined);
  const starts = samples.filter(({ source, isRestarted }) => source === 'saved' || isRestarted).length;
  const fsyncs = sum(samples, ({ syncs }) => syncs!.count) - FSYNCS_AT_START * starts;
  const commits = samples.some((sample) => sample.commits)
    ? sum(samples, (each) => each.commits?.count ?? 0)
    : MIN_BATCHES;
  const batches = Math.min(
    commits,
    sum(samples, ({ puts }) => puts!),
  );
  return batches >= MIN_BATCHES && batches > MAX_BATCHES_PER_FSYNC * fsyncs;
}

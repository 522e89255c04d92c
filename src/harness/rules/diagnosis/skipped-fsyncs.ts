/** Detects members that commit writes without WAL fsyncs, as etcd does with --unsafe-no-fsync. */
import { filterByKind, type MemberEvent } from '../../results/diagnosis/events.ts';
import { sum } from '../../base/stats/index.ts';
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
/** Assumed: etcd logs its start this soon after its arguments, because it opens no data in between. */
const START_AFTER_ARGUMENTS_S = 5;

/**
 * Puts alone would overcount batches, because concurrent ones share an fsync. So would backend commits, because a compaction has many.
 * The lower count is used.
 */
export function skipsFsyncs({ answered, events }: ObservedMember): boolean {
  const samples = answered.filter(({ syncs, puts }) => syncs !== undefined && puts !== undefined);
  const starts = samples.filter(({ source, isRestarted }) => source === 'saved' || isRestarted).length;
  const fsyncs = sum(samples, ({ syncs }) => syncs!.count) - FSYNCS_AT_START * starts;
  if (fsyncs <= 0 && lastStartedWithoutFsync(events)) return true;
  const commits = samples.some((sample) => sample.commits)
    ? sum(samples, (each) => each.commits?.count ?? 0)
    : MIN_BATCHES;
  const batches = Math.min(
    commits,
    sum(samples, ({ puts }) => puts!),
  );
  return batches >= MIN_BATCHES && batches > MAX_BATCHES_PER_FSYNC * fsyncs;
}

function lastStartedWithoutFsync(events: readonly MemberEvent[]): boolean {
  const last = filterByKind(events, 'fsync-off').at(-1);
  return (
    last !== undefined && filterByKind(events, 'start').every(({ endT }) => endT <= last.endT + START_AFTER_ARGUMENTS_S)
  );
}

/** Records the latency of backend commits and the duration of compactions. */
import { countBatchWrites } from '../../../rules/disk/writes.ts';
import { sum } from '../../../base/stats/index.ts';
import { type WeightedLatency, createWeightedLatency } from './compaction-weight.ts';
import type { Compaction, OnCall, SampleBatch } from './load.ts';
import { slowStepLog, type SlowStepLog } from './slow-steps.ts';

/** The compactions of an hour. More would hide the curve of a chart. */
const MAX_PERIODS = 12;

type Period = Record<'fromS' | 'toS', number>;

export interface CommitLog {
  add(batch: SampleBatch): void;
  readonly latency: WeightedLatency;
  compactions(): { count: number; totalMs: number };
  /** When the compactions ran. Undefined if there were too many. */
  periods(): Period[] | undefined;
  readonly slow: SlowStepLog;
  count(): number;
  bytes(weight: number): number;
}

export function commitLog(compaction: Compaction | undefined, onCommit: OnCall): CommitLog {
  const latency = createWeightedLatency();
  const usual = { commits: 0, bytes: 0 };
  const compacting = { commits: 0, bytes: 0, totalMs: 0 };
  const periods: Period[] = [];
  const slow = slowStepLog();
  let compactedAtMs: number | undefined;
  return {
    add(batch) {
      for (const { atMs: toMs, syncMs, writeMs, bytes, writes = 1, isCompacting, isForced } of batch) {
        const ms = syncMs + writeMs;
        const part = isCompacting ? compacting : usual;
        latency.add(ms, part === compacting);
        onCommit(toMs, ms, part === compacting);
        slow.add({ durationMs: ms, bytes, writes });
        part.commits += 1;
        part.bytes += bytes;
        if (part === compacting) {
          compacting.totalMs += toMs - (compactedAtMs ?? toMs - ms);
          const fromS = compactedAtMs === undefined ? Math.max(0, toMs - ms) / 1000 : periods.pop()!.fromS;
          if (periods.length <= MAX_PERIODS) periods.push({ fromS, toS: toMs / 1000 });
        }
        if (!isForced) compactedAtMs = part === compacting ? toMs : undefined;
      }
    },
    latency,
    compactions: () => ({
      count: compaction ? countCompactions(compacting.commits, compaction) : 0,
      totalMs: compacting.totalMs,
    }),
    periods: () => (periods.length > MAX_PERIODS ? undefined : [...periods]),
    slow,
    count: () => usual.commits + compacting.commits,
    bytes: (weight) => usual.bytes + weight * compacting.bytes,
  };
}

/** Counts compactions. An unfinished one counts by its share of writes, not of commits, because its large commits come first. */
function countCompactions(commits: number, compaction: Compaction): number {
  const whole = compaction.batches + compaction.rewrites;
  const writesIn = (length: number): number => sum(Array.from({ length }, (_, i) => countBatchWrites(compaction, i)));
  return Math.floor(commits / whole) + writesIn(commits % whole) / writesIn(whole);
}

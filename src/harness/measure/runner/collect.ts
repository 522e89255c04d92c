/** Aggregates the generators' counts by request class and by phase. */
import { type Histogram, latencyFrom, newHistogram } from '../../results/histogram.ts';
import type { Latency, OperationStats, Operations, Phase } from '../../results/run/index.ts';
import { oversampledClasses, type Profile, timedPhases } from '../../workload/index.ts';
import type { ClassRecord, SparseCounts } from './worker/recorder.ts';
import { sum } from '../../base/stats/index.ts';

export interface Collected {
  readonly operations: Operations;
  readonly total: OperationStats;
  readonly phases: Phase[];
  readonly warmup: { durationS: number; total: OperationStats } | undefined;
}

/**
 * Aggregates the records of a run. `measuredS` is the actual duration of the measured phases. It is shorter than
 * planned if the run stopped early, and longer if operations were still in flight at the end; the extra time and its
 * requests count toward the last phase. `scheduledS` is the duration with zero latency.
 */
export function collectClasses(
  records: readonly ClassRecord[],
  profile: Profile,
  measuredS: number,
  scheduledS = measuredS,
): Collected {
  const warmupPhases = profile.warmup > 0 ? 1 : 0;
  const measured = records.filter((record) => record.phase >= warmupPhases);
  const oversampled = oversampledClasses(profile);
  // In a short run, a few large lists would set the p99. The delays that they cause other requests still count.
  const aggregateTotal = (some: readonly ClassRecord[], durationS: number): OperationStats => {
    const typical = some.filter((record) => !oversampled.includes(record.class));
    return aggregateStats(some, durationS, typical.length > 0 ? typical : some);
  };
  const phases = timedPhases(profile).map(({ startMs, ...phase }, index): Phase => {
    const inPhase = measured.filter((record) => record.phase === index + warmupPhases);
    const startS = startMs / 1_000;
    const leftS = measuredS - (startMs - profile.warmup) / 1_000;
    const plannedS = phase.duration / 1_000;
    const isLast = index === profile.phases.length - 1;
    const actualS = isLast ? leftS : Math.min(plannedS, leftS);
    // A phase that never started keeps its planned duration.
    const durationS = actualS > 0 ? actualS : plannedS;
    const total = aggregateTotal(inPhase, durationS);
    return {
      name: phase.name,
      profile: profile.name,
      startS,
      durationS,
      ratePerS: total.scheduled / (isLast ? durationS - (measuredS - scheduledS) : durationS),
      operations: statsByClass(inPhase, durationS),
      total,
    };
  });
  const warmupS = profile.warmup / 1_000;
  const inWarmup = records.filter((record) => record.phase === 0);
  return {
    operations: statsByClass(measured, measuredS),
    total: aggregateTotal(measured, measuredS),
    phases,
    warmup: warmupPhases === 0 ? undefined : { durationS: warmupS, total: aggregateStats(inWarmup, warmupS) },
  };
}

function statsByClass(records: readonly ClassRecord[], durationS: number): Operations {
  const names = [...new Set(records.map((record) => record.class))].sort();
  const recordsForClass = (name: string): ClassRecord[] => records.filter((record) => record.class === name);
  return Object.fromEntries(names.map((name) => [name, aggregateStats(recordsForClass(name), durationS)]));
}

/** Sums the counts of `records`. Latencies come only from the `timed` records. */
function aggregateStats(records: readonly ClassRecord[], durationS: number, timed = records): OperationStats {
  const total = (field: 'scheduled' | 'completed' | 'errors' | 'skipped' | 'conflicts'): number =>
    sum(records, (record) => record[field]);
  const completed = total('completed');
  return {
    scheduled: total('scheduled'),
    completed,
    errors: total('errors'),
    skipped: total('skipped'),
    ratePerS: durationS > 0 ? completed / durationS : 0,
    responseMs: latencyFromCounts(timed.map((record) => record.response)),
    serviceMs: latencyFromCounts(timed.map((record) => record.service)),
    errorsByCode: sumByName(records.map((record) => record.errorsByCode)),
    conflicts: total('conflicts'),
  };
}

export function addCounts(histogram: Histogram, counts: SparseCounts): Histogram {
  for (let i = 0; i + 1 < counts.length; i += 2) histogram.recordValueWithCount(counts[i]!, counts[i + 1]!);
  return histogram;
}

export function latencyFromCounts(parts: Iterable<SparseCounts>): Latency {
  const histogram = newHistogram();
  for (const part of parts) addCounts(histogram, part);
  return latencyFrom(histogram);
}

export function sumByName(parts: readonly Readonly<Record<string, number>>[]): Record<string, number> {
  const sums: Record<string, number> = {};
  for (const [name, n] of parts.flatMap((part) => Object.entries(part))) sums[name] = (sums[name] ?? 0) + n;
  return sums;
}

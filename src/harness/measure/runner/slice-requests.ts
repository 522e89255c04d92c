/**
 * Aggregates the generators' counts for a slice. Skips the histograms that a run uses, because building them would take
 * as long as a short slice.
 */
import { ascending, sum, nearestRank } from '../../base/stats/index.ts';
import type { Reports } from './generators.ts';
import type { ClassRecord, SparseCounts } from './worker/recorder.ts';

/** Latency statistics. Empty if there were no requests. */
type TimesMs = Readonly<Partial<Record<'p50' | 'p99' | 'mean', number>> & { sorted?: Float64Array }>;

interface Requests {
  readonly scheduled: number;
  readonly completed: number;
  readonly errorCodes: readonly string[];
  readonly responseMs: TimesMs;
  readonly serviceMs: TimesMs;
}

export interface SliceRequests {
  /** Statistics by request class, such as `update pods`. */
  readonly operations: Readonly<Record<string, Requests>>;
  readonly total: Requests;
  /** Time from a write to the delivery of its watch events. */
  readonly deliveryMs: TimesMs;
}

export function aggregateSliceRequests({ loads, watches }: Reports, hasWarmup: boolean): SliceRequests {
  const isMeasured = ({ phase }: ClassRecord): boolean => !hasWarmup || phase > 0;
  const records = loads.flatMap(({ classes }) => classes).filter(isMeasured);
  // The end of a slice can cut a paged list short, which is no fault.
  const lists = loads.flatMap(({ lists = [] }) => lists).filter((record) => isMeasured(record) && record.completed > 0);
  const all = [...records, ...lists];
  const kinds = [...new Set(all.map((record) => record.class))].sort();
  return {
    operations: Object.fromEntries(
      kinds.map((kind) => [kind, aggregateRecords(all.filter((each) => each.class === kind))]),
    ),
    total: aggregateRecords(records),
    deliveryMs: summarizeLatencies(watches === undefined ? [] : [watches.delivery]),
  };
}

function aggregateRecords(records: readonly ClassRecord[]): Requests {
  return {
    scheduled: sum(records, ({ scheduled }) => scheduled),
    completed: sum(records, ({ completed }) => completed),
    errorCodes: [...new Set(records.flatMap(({ errorsByCode }) => Object.keys(errorsByCode)))],
    responseMs: summarizeLatencies(records.map(({ response }) => response)),
    serviceMs: summarizeLatencies(records.map(({ service }) => service)),
  };
}

function summarizeLatencies(parts: readonly SparseCounts[]): TimesMs {
  const timesMs: number[] = [];
  for (const counts of parts) {
    for (let i = 0; i < counts.length; i += 2)
      for (let n = 0; n < counts[i + 1]!; n++) timesMs.push(counts[i]! / 1_000);
  }
  if (timesMs.length === 0) return {};
  const sorted = ascending(timesMs);
  return { p50: nearestRank(sorted, 0.5), p99: nearestRank(sorted, 0.99), mean: sum(timesMs) / timesMs.length, sorted };
}

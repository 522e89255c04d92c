/** Computes the metrics of one cluster round from the per-second data of the load generators and members. */
import { definedOf } from '../../../../common/base/defined.ts';
import type { Reading } from '../../../measure/cluster/metrics/readings.ts';
import type { CLUSTER_METRICS } from '../rules/metrics.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import type { Round, Side } from '../../../results/gate.ts';
import { largest, median, smallest, sum } from '../../../base/stats/index.ts';
import type { SecondRecord, Slice } from '../../../measure/runner/index.ts';
import { measuredMs, type Profile } from '../../../workload/index.ts';
import { p50, countWrites } from './figures.ts';

/** The raw measurements of one side in one round. */
export interface RoundRecording {
  readonly slice: Slice;
  /** When the warm-up began. */
  readonly startMs: number;
  readonly seconds: readonly SecondRecord[];
  readonly readings: readonly Reading[];
  /** Heap size per member after garbage collection. Empty if unknown. */
  readonly heapsBefore: readonly { readonly bytes: number }[];
  readonly heapsAfter: readonly { readonly bytes: number }[];
}

/** One second of the round, after the warm-up. */
interface Second {
  readonly longestMs: number;
  /** Stalled and failed requests, expressed as the time that the workload takes to send that many. */
  readonly stalledMs: number;
  /** Readings from the end of the second, one per member that responded. */
  readonly readings: readonly Reading[];
}

/** Assumed: more keys than all jobs delete in a second, and far fewer than one lease holds. */
const MIN_EXPIRED_KEYS = 50;
/** Assumed: a delay of up to this multiple of what both sides see is caused by the host. */
const SHARED_STALL_FACTOR = 2;

export function summarizeRound(watched: Readonly<Record<Side, RoundRecording>>, profile: Profile): Round {
  const baseTailMs = smallest(Object.values(watched).map(({ slice }) => slice.total.serviceMs.p99 ?? Infinity));
  const stallMs = Math.max(DEFAULT_THRESHOLDS.slowApply.value, SHARED_STALL_FACTOR * baseTailMs);
  const [baseline, candidate] = [
    splitIntoSeconds(watched.baseline, profile, stallMs),
    splitIntoSeconds(watched.candidate, profile, stallMs),
  ];
  const hasMemory = Object.values(watched).every((side) => side.heapsBefore.length > 0 && side.heapsAfter.length > 0);
  return {
    baseline: computeRoundMetrics(watched.baseline, baseline, candidate, hasMemory),
    candidate: computeRoundMetrics(watched.candidate, candidate, baseline, hasMemory),
    series: { baseline: buildSeries(baseline), candidate: buildSeries(candidate) },
  };
}

function computeRoundMetrics(
  { slice, readings, heapsBefore, heapsAfter }: RoundRecording,
  seconds: readonly Second[],
  others: readonly Second[],
  hasMemory: boolean,
): Round[Side] {
  const keptBytes = sum(heapsAfter, ({ bytes }) => bytes) - sum(heapsBefore, ({ bytes }) => bytes);
  // An expiry finishes in the second in which its keys disappear, or in the next.
  const waitsMs = findExpiries(seconds).map((at) =>
    largest(seconds.slice(at, at + 2).map((second) => second.longestMs)),
  );
  return definedOf({
    replicatedWriteP50Ms: p50(slice, 'update deployments'),
    watchOpenP50Ms: p50(slice, 'watch deployments'),
    largeWriteP50Ms: p50(slice, 'update customresources'),
    expiryWaitMs: waitsMs.length === 0 ? undefined : median(waitsMs),
    stalledMsPerMin: (60 * unsharedStallMs(seconds, others)) / seconds.length,
    followerLagMs: lagMs(seconds, readings),
    replicatedWatchP50Ms: slice.deliveryMs.p50,
    clusterP99Ms: slice.total.serviceMs.p99,
    replicatedWatchP99Ms: slice.deliveryMs.p99,
    keptBytesPerWrite: hasMemory && countWrites(slice) > 0 ? Math.max(0, keptBytes) / countWrites(slice) : undefined,
  } satisfies Record<keyof typeof CLUSTER_METRICS, number | undefined>);
}

/** Splits a round into seconds. A request counts as stalled if it took over `stallMs`. */
function splitIntoSeconds(
  { slice, startMs, seconds, readings }: RoundRecording,
  profile: Profile,
  stallMs: number,
): Second[] {
  const first = Math.ceil(profile.warmup / 1_000);
  const length = Math.floor(measuredMs(profile) / 1_000);
  const msPerRequest = measuredMs(profile) / Math.max(1, slice.total.scheduled);
  return Array.from({ length }, (_, i): Second => {
    // Responses that arrive after the workload ends count toward its last second.
    const records = seconds.filter(({ second }) => Math.min(second - first, length - 1) === i);
    let longestUs = 0;
    let slow = sum(records, ({ errors, skipped }) => errors + skipped);
    for (const { service } of records) {
      for (let at = 0; at < service.length; at += 2) {
        longestUs = Math.max(longestUs, service[at]!);
        if (service[at]! > 1_000 * stallMs) slow += service[at + 1]!;
      }
    }
    const atEnd = readings.filter(({ atMs }) => Math.round((atMs - startMs) / 1_000) === first + i + 1);
    return { longestMs: longestUs / 1_000, stalledMs: slow * msPerRequest, readings: atEnd };
  });
}

/** Sums the stalls that only this side had. A host or disk stall hits both sides within a second of each other. */
function unsharedStallMs(seconds: readonly Second[], others: readonly Second[]): number {
  return sum(seconds, ({ stalledMs }, at) => {
    const sharedMs = sum(others.slice(Math.max(0, at - 1), at + 2), (other) => other.stalledMs);
    return stalledMs > SHARED_STALL_FACTOR * sharedMs ? stalledMs : 0;
  });
}

function readValues({ readings }: Pick<Second, 'readings'>, name: 'keys' | 'proposalsApplied' | 'rssBytes'): number[] {
  return readings.flatMap(({ values }) => values[name] ?? []);
}

/** Finds the seconds in which the members started deleting the keys of an expired lease. */
function findExpiries(seconds: readonly Second[]): number[] {
  const expiries: number[] = [];
  let before = -Infinity;
  for (const [at, second] of seconds.entries()) {
    const keys = readValues(second, 'keys');
    if (keys.length === 0) continue;
    if (before - smallest(keys) >= MIN_EXPIRED_KEYS && expiries.at(-1) !== at - 1) expiries.push(at);
    before = smallest(keys);
  }
  return expiries;
}

/**
 * Returns the mean lag of the slowest member, as the time that the fastest member needs to apply the missing entries. The lag is
 * a lower bound: a busy host scrapes members at different moments, and that offset must not count as lag.
 */
function lagMs(seconds: readonly Second[], readings: readonly Reading[]): number | undefined {
  const all = readValues({ readings }, 'proposalsApplied');
  const times = readings.map(({ atMs }) => atMs);
  const msPerEntry = (largest(times) - smallest(times)) / (largest(all) - smallest(all));
  const behindMs = (last: Reading, first: Reading): number => {
    const entries = first.values.proposalsApplied! - last.values.proposalsApplied!;
    const askedMs = last.atMs - (last.answers?.answerMs ?? 0);
    return entries * msPerEntry - Math.max(0, first.atMs - askedMs);
  };
  const lagsMs = seconds
    .map((second) => second.readings.filter(({ values }) => values.proposalsApplied !== undefined))
    .filter(({ length }) => length > 1)
    .map((known) =>
      largest(
        known.flatMap((last) => known.map((first) => behindMs(last, first))),
        0,
      ),
    );
  return lagsMs.length > 0 && Number.isFinite(msPerEntry) ? sum(lagsMs) / lagsMs.length : undefined;
}

function buildSeries(seconds: readonly Second[]): Round['series'][Side] {
  return {
    longestMs: seconds.map(({ longestMs }) => longestMs || null),
    rssBytes: seconds.map((second) => largest(readValues(second, 'rssBytes'), 0) || null),
    expiries: findExpiries(seconds),
  };
}

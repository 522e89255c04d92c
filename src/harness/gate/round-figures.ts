/** The figures of one round, from what the generators counted and the members reported in each second. */
import { definedOf } from '../../common/base/defined.ts';
import type { Reading } from '../cluster/metrics/readings.ts';
import type { STAGE_METRICS } from '../judge/gate/metrics.ts';
import { DEFAULT_THRESHOLDS } from '../judge/thresholds.ts';
import type { Round, Side } from '../results/gate.ts';
import { largest, median, smallest, sum } from '../results/stats/index.ts';
import type { SecondRecord, Slice } from '../runner/index.ts';
import { measuredMs, type Profile } from '../workload/index.ts';
import { p50, writesOf } from './figures.ts';

/** One side in one round. */
export interface Watched {
  readonly slice: Slice;
  /** When the warm-up began. */
  readonly startMs: number;
  readonly seconds: readonly SecondRecord[];
  readonly readings: readonly Reading[];
  /** Of each member, after a garbage collection. Empty if that is unknown. */
  readonly heapsBefore: readonly { readonly bytes: number }[];
  readonly heapsAfter: readonly { readonly bytes: number }[];
}

/** One second after the warm-up. */
interface Second {
  readonly longestMs: number;
  /** How long the load takes to send the requests that stood still or failed. */
  readonly stalledMs: number;
  /** At its end; one for each member that answered. */
  readonly readings: readonly Reading[];
}

/** Assumed: more than all the jobs delete in a second, and far fewer than one lease has. */
const LEAST_EXPIRED_KEYS = 50;
/** Assumed: a stall that the other side shares up to this factor is the machine's. */
const SHARED_STALL_FACTOR = 2;

export function roundOf(watched: Readonly<Record<Side, Watched>>, profile: Profile): Round {
  const [baseline, candidate] = [secondsOf(watched.baseline, profile), secondsOf(watched.candidate, profile)];
  const hasMemory = Object.values(watched).every((one) => one.heapsBefore.length > 0 && one.heapsAfter.length > 0);
  return {
    baseline: figuresOf(watched.baseline, baseline, candidate, hasMemory),
    candidate: figuresOf(watched.candidate, candidate, baseline, hasMemory),
    series: { baseline: seriesOf(baseline), candidate: seriesOf(candidate) },
  };
}

function figuresOf(
  { slice, readings, heapsBefore, heapsAfter }: Watched,
  seconds: readonly Second[],
  others: readonly Second[],
  hasMemory: boolean,
): Round[Side] {
  const keptBytes = sum(heapsAfter, ({ bytes }) => bytes) - sum(heapsBefore, ({ bytes }) => bytes);
  // An expiry ends in the second in which its keys are gone, or in the next.
  const waitsMs = expiriesIn(seconds).map((at) => largest(seconds.slice(at, at + 2).map((one) => one.longestMs)));
  return definedOf({
    replicatedWriteP50Ms: p50(slice, 'update deployments'),
    watchOpenP50Ms: p50(slice, 'watch deployments'),
    largeWriteP50Ms: p50(slice, 'update customresources'),
    expiryWaitMs: waitsMs.length === 0 ? undefined : median(waitsMs),
    stalledMsPerMin: (60 * ownStallsMs(seconds, others)) / seconds.length,
    followerLagMs: lagMs(seconds, readings),
    replicatedWatchP50Ms: slice.deliveryMs.p50,
    clusterP99Ms: slice.total.serviceMs.p99,
    keptBytesPerWrite: hasMemory && writesOf(slice) > 0 ? Math.max(0, keptBytes) / writesOf(slice) : undefined,
  } satisfies Record<keyof typeof STAGE_METRICS, number | undefined>);
}

function secondsOf({ slice, startMs, seconds, readings }: Watched, profile: Profile): Second[] {
  const [first, length] = [Math.ceil(profile.warmup / 1_000), Math.floor(measuredMs(profile) / 1_000)];
  const msPerRequest = measuredMs(profile) / Math.max(1, slice.total.scheduled);
  const slowUs = 1_000 * DEFAULT_THRESHOLDS.slowApply.value;
  return Array.from({ length }, (_, i): Second => {
    // What was answered after the load belongs to its last second.
    const records = seconds.filter(({ second }) => Math.min(second - first, length - 1) === i);
    let [longestUs, slow] = [0, sum(records, ({ errors, skipped }) => errors + skipped)];
    for (const { service } of records) {
      for (let at = 0; at < service.length; at += 2) {
        longestUs = Math.max(longestUs, service[at]!);
        if (service[at]! > slowUs) slow += service[at + 1]!;
      }
    }
    const atEnd = readings.filter(({ atMs }) => Math.round((atMs - startMs) / 1_000) === first + i + 1);
    return { longestMs: longestUs / 1_000, stalledMs: slow * msPerRequest, readings: atEnd };
  });
}

/** A machine or a disk that stands still stops both sides, within a second of each other. */
function ownStallsMs(seconds: readonly Second[], others: readonly Second[]): number {
  return sum(seconds, ({ stalledMs }, at) => {
    const sharedMs = sum(others.slice(Math.max(0, at - 1), at + 2), (other) => other.stalledMs);
    return stalledMs > SHARED_STALL_FACTOR * sharedMs ? stalledMs : 0;
  });
}

function valuesOf({ readings }: Pick<Second, 'readings'>, name: 'keys' | 'proposalsApplied' | 'rssBytes'): number[] {
  return readings.flatMap(({ values }) => values[name] ?? []);
}

/** The seconds in which the members began to delete the keys of a lease. */
function expiriesIn(seconds: readonly Second[]): number[] {
  const expiries: number[] = [];
  let before = -Infinity;
  for (const [at, second] of seconds.entries()) {
    const keys = valuesOf(second, 'keys');
    if (keys.length === 0) continue;
    if (before - smallest(keys) >= LEAST_EXPIRED_KEYS && expiries.at(-1) !== at - 1) expiries.push(at);
    before = smallest(keys);
  }
  return expiries;
}

/** The mean distance between the first and the last member, as the time in which the first applies that many entries. */
function lagMs(seconds: readonly Second[], readings: readonly Reading[]): number | undefined {
  const applied = seconds.map((one) => valuesOf(one, 'proposalsApplied')).filter(({ length }) => length > 1);
  const [all, times] = [valuesOf({ readings }, 'proposalsApplied'), readings.map(({ atMs }) => atMs)];
  if (applied.length === 0 || largest(all) === smallest(all)) return undefined;
  const msPerEntry = (largest(times) - smallest(times)) / (largest(all) - smallest(all));
  return (msPerEntry * sum(applied, (indexes) => largest(indexes) - smallest(indexes))) / applied.length;
}

function seriesOf(seconds: readonly Second[]): Round['series'][Side] {
  return {
    longestMs: seconds.map(({ longestMs }) => longestMs || null),
    rssBytes: seconds.map((one) => largest(valuesOf(one, 'rssBytes'), 0) || null),
    expiries: expiriesIn(seconds),
  };
}

/** Estimates where a run's slow requests spent their time. Excuses, causes and the latency breakdown chart share these estimates. */
import { median } from '../../base/stats/index.ts';
import { spanEndS } from '../../results/merged-series.ts';
import {
  listRequestClasses,
  metricAt,
  type MeasuredRun,
  type RunSample,
  type SeriesPoint,
} from '../../results/run/index.ts';
import { longestWaitMs, type CpuWait, waitedMs, waitsByMember } from '../cpu-waits.ts';
import { quantile, type Place, FASTEST_QUANTILE, type TimeSpent } from '../diagnosis/context.ts';
import { memberChecks } from './disks.ts';
import { runWaits } from './timeline.ts';

export const LATENCY_METRIC = /(responseMs|serviceMs)\.(p[\d.]+|max|mean)$/;
const RATE_METRIC = /\.(ratePerS|skipped|stdDev)$/;

/** Explains the first latency metric in `missed`, or the p99 latency if there is none. */
export function estimateWaits(run: MeasuredRun, missed: readonly string[]): TimeSpent {
  const metric = missed.find((path) => LATENCY_METRIC.test(path)) ?? 'total.responseMs.p99';
  const slowMs = metricAt(run, metric) ?? 0;
  const figure = LATENCY_METRIC.exec(metric)![2] as 'p99';
  const measured = run.series.filter(({ warmup }) => warmup !== true);
  // Fall back to the max: a second's percentile can hide a few slow requests.
  const [seconds = measured] = [figure, 'max' as const]
    .map((name) => measured.filter(({ responseMs }) => (responseMs[name] ?? 0) >= slowMs / 2))
    .filter((some) => some.length > 0);
  const { samples: all = [], generator, profile } = run;
  const each = seconds.map((second) =>
    all.filter(({ t, spanS = 1 }) => t > second.t - slowMs / 1_000 && t - spanS < spanEndS(second)),
  );
  /** Takes the worst member's value in each slow second, and returns the median. */
  const medianOfWorst = (of: (metrics: RunSample['metrics']) => number | undefined): number | undefined => {
    const worst = each.flatMap((some) => maxKnown(some.map(({ metrics }) => of(metrics))) ?? []);
    return worst.length === 0 ? undefined : median(worst);
  };
  const longest = (...names: string[]): number | undefined =>
    medianOfWorst((metrics) =>
      maxKnown(names.map((name) => metrics[`${name}LongestOverMs`] ?? metrics[`${name}P99Ms`])),
    );
  const syncMs = medianOfWorst((metrics) => metrics['walFsyncMeanMs']);
  const lagMs = metric.includes('responseMs') ? generator.scheduleLagMs?.[figure] : undefined;
  const confirmMs = run.target.links ? 2 * run.target.links.rttMs : maxKnown(confirmTimesMs(run));
  // etcd confirms reads in batches, so a read waits for the batch in progress, and then for its own.
  const network = run.target.members === 1 ? 0 : confirmMs && 2 * confirmMs;
  // Writes are batched into fsyncs in the same way, on the leader and on a follower.
  const laterSyncs = run.target.members === 1 ? 1 : 3;
  const wal = syncMs && Math.max(syncMs, longest('walFsync', 'walWrite')!) + laterSyncs * syncMs;
  // A request that waits for the network or a slow disk needs no CPU meanwhile.
  const activeMs = Math.max(
    0,
    slowMs - Math.max(network ?? 0, memberChecks(run)[0]?.verdict === 'fail' ? (wal ?? 0) : 0),
  );
  const limitMs = Math.min(
    slowMs / 2,
    profile.thresholds?.find((threshold) => threshold.metric === metric)?.value ?? Infinity,
  );
  // In an assessment, every CPU wait of the bundled server counts: its own speed is not under test, and a probe decides about the disk.
  const isServerTested = run.disk === undefined || run.target.kind !== 'bundled';
  const quick = measured.filter(
    (second) => isServerTested && (second.responseMs[figure] ?? Infinity) < limitMs && !seconds.includes(second),
  );
  const cpuMs = maxKnown(waitsByMember(runWaits(run)).map((waits) => cpuWaitMs(waits, seconds, quick, slowMs)));
  // A list cannot have delayed the requests of seconds in which it did not run.
  const ranIn = (name: string): number => seconds.filter(({ completed }) => completed[name]).length;
  const listsMs = listRequestClasses(run).flatMap(([name, { serviceMs }]) =>
    name.startsWith('list') && ranIn(name) >= seconds.length / 2 ? serviceMs.p50 : [],
  );
  const ms = {
    generator: maxKnown([lagMs, generator.eventLoopDelayP99Ms]),
    network,
    wal,
    // A member applies one entry at a time, so a request also waits for those before it.
    apply: maxKnown([
      longest('apply', 'backendCommit'),
      medianOfWorst(({ applyBusyPercent: busy }) => busy && (slowMs * busy) / 100),
    ]),
    read: maxKnown([longest('range'), ...listsMs]),
    cpu: cpuMs && Math.min(activeMs, cpuMs),
  };
  const wasLimited = (run.total.skipped > 0 && run.total.errors === 0) || missed.some((path) => RATE_METRIC.test(path));
  const isSlow = slowMs > 0 && (missed.includes(metric) || wasLimited);
  return { slowMs, isSlow, samples: [...new Set(each.flat())], ms };
}

/** `measuredMs` is the longest a request can have waited in this component. `ms` is the part not attributed to another component. */
export interface LatencyComponent {
  readonly place: Place;
  readonly ms: number;
  readonly measuredMs: number;
}

/**
 * Splits a slow request's latency among the measured components. Waits overlap, so each component gets only what is left: first the
 * one that caused the miss, then the others by descending wait.
 */
export function splitLatency({ slowMs, ms }: TimeSpent, first: Place | undefined): LatencyComponent[] {
  const measured = (Object.keys(ms) as Place[]).filter((place) => ms[place] !== undefined);
  let leftMs = slowMs;
  return measured
    .sort((a, b) => Number(b === first) - Number(a === first) || ms[b]! - ms[a]!)
    .map((place) => {
      const share = { place, ms: Math.min(leftMs, ms[place]!), measuredMs: Math.min(slowMs, ms[place]!) };
      leftMs -= share.ms;
      return share;
    });
}

/** CPU shortages that occur in many short slices, of which one request sees only a few. */
const SCATTERED_SHORTAGES = ['steal-time', 'other-programs', 'crowded'] as const;

/** Assumed: this many seconds around a slow second have a comparable load and background activity. */
const NEARBY_SECONDS = 4;

/**
 * Estimates how long a slow request waited for one member to get CPU, in its own second and while the backlog built up. Scattered
 * waits that also occur in the surrounding `quick` seconds explain at most the latency of those seconds, unless the member never
 * caught up.
 */
function cpuWaitMs(
  waits: readonly CpuWait[],
  slow: readonly SeriesPoint[],
  quick: readonly SeriesPoint[],
  slowMs: number,
): number {
  if (slow.length === 0) return longestWaitMs(waits);
  const each = slow.map((second) => {
    const next = quick.findLastIndex(({ t }) => t < second.t) + 1;
    const around = quick.slice(Math.max(0, next - NEARBY_SECONDS / 2), next + NEARBY_SECONDS / 2);
    const medianPerS = median(
      around.map((point) => waitedMs(waits, point.t, spanEndS(point), SCATTERED_SHORTAGES) / (point.spanS ?? 1)),
      0,
    );
    const sentS = second.t - slowMs / 1000;
    const toS = spanEndS(second);
    const caughtUpS = waits.findLast(({ toS, isBehind }) => toS <= second.t + 1 && !isBehind)?.toS ?? 0;
    const fromS = Math.min(sentS, Math.max(caughtUpS, quick[next - 1]?.t ?? 0));
    const medianMs =
      caughtUpS < sentS ? 0 : Math.min(medianPerS * (toS - fromS), waitedMs(waits, fromS, toS, SCATTERED_SHORTAGES));
    // In a long run, one point spans many seconds, and their waits did not all affect the same request.
    const ownMs = (waitedMs(waits, fromS, toS) - medianMs) / (fromS < sentS ? 1 : (second.spanS ?? 1));
    return (
      ownMs +
      Math.min(
        medianMs,
        median(
          around.map(({ responseMs }) => responseMs.p99 ?? 0),
          0,
        ),
      )
    );
  });
  return median(each);
}

function maxKnown(values: readonly (number | null | undefined)[]): number | undefined {
  const known = values.filter((value) => typeof value === 'number');
  return known.length === 0 ? undefined : Math.max(...known);
}

/**
 * Returns each member's network delay for a linearizable read: on a follower, one round trip to the leader and one from the leader to
 * a quorum. The idle value is the cap, because reads under load also wait for fsyncs and in queues.
 */
export function confirmTimesMs({ samples = [] }: MeasuredRun): number[] {
  const timed = samples.filter(({ metrics }) => 'readMs' in metrics);
  return [...Map.groupBy(timed, ({ member }) => member).values()].map((group) => {
    const own = group.map(({ metrics }) => metrics);
    const times = (call: string): number[] => own.map((metrics) => metrics[call]!);
    const underLoadMs = quantile(times('readMs'), FASTEST_QUANTILE) - quantile(times('pingMs'), FASTEST_QUANTILE);
    return Math.max(0, Math.min(own[0]!['idleConfirmMs'] ?? Infinity, underLoadMs));
  });
}

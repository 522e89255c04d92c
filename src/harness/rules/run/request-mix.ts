/** Derives a run's mix of reads, writes and watch traffic from its operations table. */
import { listRequestClasses, type MeasuredRun, type OperationStats, type RunSample } from '../../results/run/index.ts';
import { sum } from '../../base/stats/index.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';

/** The request classes that etcd answers with a Range or a RangeStream. Source: workload/keyspace.ts and mixed-model.ts. */
const RANGES = /^(?:serializable )?(?:get|range|list(?:-\w+)?|count|revision|health)(?: |$)/;
/** The other request classes that need no WAL sync. Source: workload/read-models.ts and apiserver-models.ts. */
const OTHER_READS = /^(?:watch|status)(?: |$)/;
/** The request classes that change a key, and therefore wait for a WAL sync. Source: workload/keyspace.ts and lease-model.ts. */
const WRITES = /^(?:create|update|delete|put)(?: |$)/;

export function isRead(name: string): boolean {
  return RANGES.test(name) || OTHER_READS.test(name);
}

export function rangesPerS(run: MeasuredRun): number {
  return sum(listRequestClasses(run), ([name, { ratePerS }]) => (RANGES.test(name) ? ratePerS : 0));
}

/** The request classes that read keys, and those that change them. Lease and maintenance requests are in neither. */
export function splitReadsAndWrites(run: MeasuredRun): Record<'reads' | 'writes', OperationStats[]> {
  const matching = (names: RegExp): OperationStats[] =>
    listRequestClasses(run).flatMap(([name, stats]) => (names.test(name) && stats.scheduled > 0 ? stats : []));
  return { reads: matching(RANGES), writes: matching(WRITES) };
}

/** What to call the requests of a run. */
export function requestUnit(run: MeasuredRun): string {
  const classes = Object.values(run.operations).filter(({ scheduled }) => scheduled > 0).length;
  const only = Object.entries(splitReadsAndWrites(run)).find(([, { length }]) => length > 0 && length === classes);
  return only?.[0] ?? 'requests';
}

function writeCount({ operations }: MeasuredRun): number {
  return sum(Object.entries(operations), ([name, { completed }]) => (WRITES.test(name) ? completed : 0));
}

/** Assumed: clients on a schedule that are busy for this share of the time have a queue. */
const MIN_BUSY_SHARE = 0.8;

/** The number of clients, if they were so busy that requests queued for them. Source: Little's law. */
export function busyClients({ profile: { clients }, total }: MeasuredRun): number | undefined {
  const [responseMs, serviceMs] = [total.responseMs.mean ?? 0, total.serviceMs.mean ?? 0];
  const isBusy = (total.ratePerS * serviceMs) / 1_000 >= MIN_BUSY_SHARE * (clients ?? Infinity);
  return isBusy && serviceMs < DEFAULT_THRESHOLDS.dominantShare.value * responseMs ? clients : undefined;
}

/** The share of writes among the requests that a latency metric covers. */
export function writeShare(run: MeasuredRun, metric: string): number {
  if (metric.startsWith('total.')) return writeCount(run) / Math.max(1, run.total.completed);
  return WRITES.test(metric.slice('operations.'.length)) ? 1 : 0;
}

/**
 * Estimates how much of the traffic to clients was watch events, which etcd counts together with read responses. An event is about as
 * large as the write that caused it.
 */
export function watchBytesPerS(run: MeasuredRun, samples: readonly RunSample[]): number {
  const members = new Set(samples.map(({ member }) => member)).size;
  const receivedBytes = sum(samples, ({ metrics, spanS = 1 }) => (metrics['clientReceivedBytesPerS'] ?? 0) * spanS);
  const memberS = sum(samples, ({ spanS = 1 }) => spanS);
  const writes = writeCount(run);
  return writes === 0 || memberS === 0 ? 0 : ((run.watch.events / writes) * receivedBytes * members) / memberS;
}

/** A sample of a member's /metrics, and the difference between two samples. */
import type { Message } from '../../../../common/api/index.ts';
import { mapDefined } from '../../../../common/base/defined.ts';
import {
  COUNTERS,
  GAUGES,
  HISTOGRAMS,
  SAMPLED_HISTOGRAMS,
  COUNTED_METHODS,
  type HistogramName,
  type ValueName,
} from './names.ts';
import { bucketsBetween, extractBuckets, byLabel, parseMetrics, sumMetric, type Metrics } from './text.ts';
import type { KernelCounters } from '../../host/processes.ts';
import type { Buckets } from '../../../results/run/buckets.ts';
import { sum } from '../../../base/stats/index.ts';

/** A metric that the member does not export is absent. */
export interface Figures extends Readonly<Partial<Record<HistogramName, Buckets | undefined>>> {
  readonly values: Readonly<Partial<Record<ValueName, number>>>;
  /** Per-peer metrics, by hexadecimal member ID. */
  readonly peers?: Readonly<Record<string, Figures>>;
  /** Latency histograms of the unary gRPC methods that were called. */
  readonly calls?: Readonly<Record<string, Buckets>>;
}

export interface Reading extends Figures {
  readonly member: string;
  /** When the response arrived (CLOCK_MONOTONIC). */
  readonly atMs: number;
  /** Why the scrape failed. If set, the reading has no values. */
  readonly metricsError?: string;
  /** How long the member had been unresponsive when sampling was aborted. */
  readonly silentMs?: number;
  readonly status?: Message<'StatusResponse'>;
  readonly kernel?: KernelCounters;
  /** The member runs on another host, so its CPU count is unknown. */
  readonly isRemote?: boolean;
  /** Latencies of the metrics scrape, a member-local call and a linearizable read. */
  readonly answers?: Readonly<Partial<Record<'answerMs' | 'pingMs' | 'readMs' | 'leaderSilentMs' | 'lagMs', number>>>;
}

const USED_NAMES = [COUNTERS, GAUGES, SAMPLED_HISTOGRAMS].flatMap((names) => Object.values<string>(names));
/** etcd exports well over a thousand series, and parsing them all every second is expensive. */
const USED_LINES = new RegExp(`^(?:${USED_NAMES.join('|')}).*`, 'gm');

export function parseReading(member: string, atMs: number, text: string): Reading {
  const metrics = parseMetrics(text.match(USED_LINES)?.join('\n') ?? '');
  const peers = [...byLabel(metrics, 'To', 'From')].map(([id, part]) => [id, extractFigures(part)] as const);
  return {
    member,
    atMs,
    ...extractFigures(metrics),
    peers: Object.fromEntries(peers),
    ...extractCallLatencies(metrics),
  };
}

/** Stream durations depend on the client, so streams are excluded. Pasted lines may lack the `grpc_type` label. */
const STREAMS = /^(?:Watch|LeaseKeepAlive|Snapshot|Observe|\w+Stream)$/;

function extractCallLatencies(metrics: Metrics): Pick<Figures, 'calls'> {
  const own = new Map([...metrics].filter(([name]) => name.startsWith(HISTOGRAMS.call)));
  const calls = [...byLabel(own, 'grpc_method')].flatMap(([method, part]) => {
    const isStream = STREAMS.test(method) || [...byLabel(part, 'grpc_type').keys()].some((type) => type !== 'unary');
    const times = extractBuckets(part, HISTOGRAMS.call);
    return isStream || !times?.count || !/^\w{1,64}$/.test(method) ? [] : [[method, times] as const];
  });
  return calls.length === 0 ? {} : { calls: Object.fromEntries(calls) };
}

function extractFigures(metrics: Metrics): Figures {
  const readValue = (metric: string, name: ValueName): number | undefined => {
    const methods = COUNTED_METHODS[name];
    if (methods === undefined) return sumMetric(metrics, metric);
    const calls = metrics.get(metric)?.filter(({ labels }) => methods.includes(labels['grpc_method'] ?? ''));
    return calls && sum(calls, ({ value }) => value);
  };
  return {
    ...mapDefined(SAMPLED_HISTOGRAMS, (metric) => extractBuckets(metrics, metric)),
    values: mapDefined({ ...COUNTERS, ...GAUGES }, readValue),
  };
}

/** Counters and histograms hold the increase between two readings. Gauges hold the later value. */
export interface Change extends Figures {
  readonly seconds: number;
  /** The member restarted between the readings, which reset all counters. */
  readonly isRestarted: boolean;
}

export function changeBetween(before: Reading, after: Reading): Change {
  const isRestarted = hasRestarted(before.values, after.values);
  const earlier = isRestarted ? undefined : before;
  const peers = Object.entries(after.peers ?? {}).map(
    ([id, now]) => [id, increase(earlier?.peers?.[id], now)] as const,
  );
  const seconds = (after.atMs - before.atMs) / 1_000;
  const { values, ...histograms } = increase(earlier, after);
  // A process counts the first leader that it sees as a leader change, even if no election occurred.
  const { leaderChanges = 0 } = values;
  const withoutFirst = leaderChanges > 0 &&
    leaderChanges === after.values.leaderChanges && { leaderChanges: leaderChanges - 1 };
  return {
    ...histograms,
    values: { ...values, ...withoutFirst },
    peers: Object.fromEntries(peers),
    seconds,
    isRestarted,
  };
}

/** A later start time alone is not proof of a restart, because it is derived from the host's adjustable clock. */
function hasRestarted(then: Figures['values'], now: Figures['values']): boolean {
  const hasDecreased = (Object.keys(COUNTERS) as ValueName[]).some((name) => (now[name] ?? 0) < (then[name] ?? 0));
  return hasDecreased && (now.startedAtS ?? 0) > (then.startedAtS ?? Infinity);
}

function increase(before: Figures | undefined, after: Figures): Figures {
  const counted = mapDefined(COUNTERS, (_, name) => {
    const [then = 0, now] = [before?.values[name], after.values[name]];
    // As in Prometheus, a counter that decreased was reset, so its whole value is the increase.
    return now === undefined || now < then ? now : now - then;
  });
  return {
    ...mapDefined(SAMPLED_HISTOGRAMS, (_, name) => after[name] && bucketsBetween(before?.[name], after[name])),
    ...(after.calls && {
      calls: mapDefined(after.calls, (now, method) => bucketsBetween(before?.calls?.[method], now)),
    }),
    values: { ...after.values, ...counted },
  };
}

/** Parses the Prometheus text format, including histograms. */
import type { Buckets } from '../../../results/run/buckets.ts';

interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** Samples by metric name. A histogram has three names: `_bucket`, `_sum` and `_count`. */
export type Metrics = ReadonlyMap<string, readonly Sample[]>;

export interface NamedSample extends Sample {
  readonly name: string;
  /** The name with its labels, as written. */
  readonly series: string;
}

const QUOTED = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"`;
const LABELS = String.raw`\{ ?((?:(?:\w+|${QUOTED})=${QUOTED}(?:, ?| ?(?=\})))*)\}`;
const LINE = new RegExp(String.raw`^(([a-zA-Z_:][\w:]*)(?: ?${LABELS})?)\s+(\S+)(?:\s+-?\d+)?$`);
const LABEL = /([a-zA-Z_]\w*)="((?:[^"\\]|\\.)*)"/g;

/** Returns undefined unless the line is a series followed by a value. */
export function parseSample(line: string): NamedSample | undefined {
  const [, series = '', name = '', labels = '', number = ''] = LINE.exec(line) ?? [];
  const value = toNumber(number);
  return value === undefined ? undefined : { name, series, labels: parseLabels(labels), value };
}

/** Parses unmodified /metrics output, ignoring invalid lines. Use `StrictReader` for user-supplied text. */
export function parseMetrics(text: string): Metrics {
  return groupSamples(text.split('\n').flatMap((line) => parseSample(line) ?? []));
}

export function groupSamples(samples: readonly NamedSample[]): Metrics {
  const metrics = new Map<string, Sample[]>();
  for (const { name, labels, value } of samples) add(metrics, name, { labels, value });
  return metrics;
}

function add(metrics: Map<string, Sample[]>, name: string, sample: Sample): void {
  metrics.getOrInsert(name, []).push(sample);
}

function parseLabels(text: string): Record<string, string> {
  const labels: Record<string, string> = {};
  for (const [, name, value] of text.matchAll(LABEL)) {
    labels[name!] = value!.replace(/\\(.)/g, (_, escaped: string) => (escaped === 'n' ? '\n' : escaped));
  }
  return labels;
}

function toNumber(text: string): number | undefined {
  if (text === '+Inf' || text === 'Inf') return Infinity;
  if (text === '-Inf') return -Infinity;
  return /^[+-]?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i.test(text) ? Number(text) : undefined;
}

/** The sum over all label sets of a metric; undefined if the member does not export it. */
export function sumMetric(metrics: Metrics, name: string): number | undefined {
  return metrics.get(name)?.reduce((sum, sample) => sum + sample.value, 0);
}

/** Groups the samples by the value of the first of these labels that they have. */
export function byLabel(metrics: Metrics, ...labels: readonly string[]): Map<string, Metrics> {
  const parts = new Map<string, Map<string, Sample[]>>();
  for (const [name, samples] of metrics) {
    for (const sample of samples) {
      const value = labels.map((label) => sample.labels[label]).find((value) => value !== undefined);
      if (value === undefined) continue;
      const part = parts.getOrInsertComputed(value, () => new Map());
      add(part, name, sample);
    }
  }
  return parts;
}

export function extractBuckets(metrics: Metrics, name: string): Buckets | undefined {
  const samples = metrics.get(`${name}_bucket`);
  if (samples === undefined) return undefined;
  const byBound = new Map<number, number>();
  for (const { labels, value } of samples) {
    const le = toNumber(labels['le'] ?? '');
    if (le !== undefined) byBound.set(le, (byBound.get(le) ?? 0) + value);
  }
  // Users may paste only some lines, and OpenShift's `minimal` collection profile keeps only the buckets.
  const total = sumMetric(metrics, `${name}_count`) ?? byBound.get(Infinity);
  if (total !== undefined) byBound.getOrInsert(Infinity, total);
  const bounds = [...byBound].map(([leS, count]) => ({ leS, count })).sort((a, b) => a.leS - b.leS);
  return { bounds, sumS: sumMetric(metrics, `${name}_sum`) ?? 0, count: total ?? 0 };
}

/** The increase between two readings. A lower count means that the process restarted, so `after` is returned whole. */
export function bucketsBetween(before: Buckets | undefined, after: Buckets): Buckets {
  if (before === undefined || after.count < before.count || after.sumS < before.sumS) return after;
  const earlier = new Map(before.bounds.map(({ leS, count }) => [leS, count]));
  return {
    bounds: after.bounds.map(({ leS, count }) => ({ leS, count: count - (earlier.get(leS) ?? 0) })),
    sumS: after.sumS - before.sumS,
    count: after.count - before.count,
  };
}

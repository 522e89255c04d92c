import type { Latency } from './latency.ts';
import { percentileMs, parsePercentile } from './percentile.ts';
import type { MeasuredRun, OperationStats } from './run.ts';

/** The part of a Run that exists while it is still being measured. */
type RunMetrics = Pick<MeasuredRun, 'operations' | 'total'> & Partial<Pick<MeasuredRun, 'server'>>;

/**
 * The value at a path in the Run (`total.responseMs.p99`, `operations.create.errors`), or undefined if it was not
 * measured. Two values are derived: `errorShare` is errors / scheduled requests, and `completedShare` is completed /
 * scheduled requests. Request class names may contain dots.
 */
export function metricAt(run: RunMetrics, path: string): number | undefined {
  const names = splitMetricPath(run, path);
  const last = names.at(-1);
  if (last === 'errorShare' || last === 'completedShare') {
    const sibling = (name: string): number | undefined => metricAt(run, names.with(-1, name).join('.'));
    const part = sibling(last === 'errorShare' ? 'errors' : 'completed');
    const scheduled = sibling('scheduled');
    return part === undefined || scheduled === undefined || scheduled === 0 ? undefined : part / scheduled;
  }
  // For per-member metrics, use the worst member.
  const members = names[0] === 'server' ? (run.server?.members ?? []) : [];
  const memberValues = members
    .map((member) => walk(member, names.slice(1)))
    .filter((value) => typeof value === 'number');
  if (memberValues.length > 0) return Math.max(...memberValues);
  const value = walk(run, names);
  return typeof value === 'number' ? value : percentileFromHistogram(run, path);
}

/** The classes as they add up to `total`: without whole paged lists, whose pages have their own class. */
export function listRequestClasses({ operations }: RunMetrics): [name: string, stats: OperationStats][] {
  return Object.entries(operations).flatMap(([name, stats]) =>
    stats.unpaged?.scheduled === 0 ? [] : [[name, stats.unpaged ?? stats]],
  );
}

/** Computes a percentile from the histogram, because a Run stores only the common ones. */
function percentileFromHistogram(run: RunMetrics, path: string): number | undefined {
  const [, distribution, name = ''] = /^(.+Ms)\.(p[\d.]+)$/.exec(path) ?? [];
  const percentile = parsePercentile(name);
  if (distribution === undefined || percentile === undefined) return undefined;
  const latency = walk(run, splitMetricPath(run, distribution)) as Latency | undefined;
  return latency && percentileMs(latency, percentile);
}

/** Splits a path at dots, but keeps the class name whole, as in `operations.update example.com/widgets.errors`. */
function splitMetricPath({ operations }: RunMetrics, path: string): string[] {
  const name = Object.keys(operations).find((each) => path.startsWith(`operations.${each}.`));
  if (name === undefined) return path.split('.');
  return ['operations', name, ...path.slice(`operations.${name}.`.length).split('.')];
}

function walk(from: unknown, names: readonly string[]): unknown {
  let value = from;
  for (const name of names) {
    if (typeof value !== 'object' || value === null || !Object.hasOwn(value, name)) return undefined;
    value = (value as Readonly<Record<string, unknown>>)[name];
  }
  return value;
}

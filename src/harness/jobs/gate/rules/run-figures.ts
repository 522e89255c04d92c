/** The metrics used to compare stored runs. */
import { definedOf } from '../../../../common/base/defined.ts';
import { ACTION_LABELS, actionDurations } from '../../../results/run/actions.ts';
import { metricAt, type Run } from '../../../results/run/index.ts';
import { median } from '../../../base/stats/index.ts';
import type { Comparison } from '../../../results/gate.ts';
import { METRICS, type Unit } from './metrics.ts';
import type { PairedMetric } from './regression-test.ts';

export interface RunMetric extends Pick<PairedMetric, 'name' | 'better' | 'limitMs'> {
  readonly path: string;
  /**
   * The smallest relevant change between runs, where 0.2 is 20%. Assumed, and larger than in a gate, where alternating cancels
   * the noise.
   */
  readonly step: number;
  readonly unit: Unit;
}

function figure(name: string, path: string, step: number, unit: Unit = 'ms'): RunMetric {
  return { name, path, step, unit, better: 'lower' };
}

export const P50 = figure('Latency p50', 'total.responseMs.p50', 0.5);
export const P99 = figure('Latency p99', 'total.responseMs.p99', 2);
export const RATE: RunMetric = {
  ...figure('Throughput', 'total.ratePerS', 0.2, 'perS'),
  better: 'higher',
};
export const CPU = figure('CPU time per request', 'server.cpuUsPerOp', 0.2, 'us');
export const MEMORY = figure('Memory', 'server.rssBytes', 0.5, 'bytes');

/** The metrics shown in tables and trend charts. */
export const RUN_METRICS: readonly RunMetric[] = [
  P50,
  P99,
  RATE,
  figure('Error rate', 'total.errorShare', 0.2, 'share'),
  figure('WAL fsync p99', 'server.walFsyncMs.p99', 0.2),
  figure('WAL fsyncs', 'server.walFsyncs', 0.2, 'count'),
  CPU,
  MEMORY,
  figure('Database size', 'server.dbSizeBytes', 0.2, 'bytes'),
  figure('Host CPU benchmark', 'cpuSuite.p50Ms', 0.2),
];

const actionPath = (action: string): string => `actions.${action}.longestMs`;

/** The metrics in a comparison's table. */
export const COMPARED_METRICS: readonly Omit<RunMetric, 'step' | 'better'>[] = [
  ...RUN_METRICS,
  { name: 'Watch latency p50', path: 'watch.deliveryMs.p50', unit: 'ms' },
  { name: 'Watch latency p99', path: 'watch.deliveryMs.p99', unit: 'ms' },
  ...Object.entries(ACTION_LABELS).map(([action, label]) => ({
    name: `${label} (longest)`,
    path: actionPath(action),
    unit: 'ms' as const,
  })),
];

/** Returns the upper limit that applied to a metric in this run. */
export function runLimit({ profile }: Run, path: string): number | undefined {
  const own = profile.thresholds?.find(({ metric, comparison }) => metric === path && comparison.startsWith('<'));
  return own?.value ?? (path === 'server.walFsyncMs.p99' ? METRICS.walFsyncP99Ms.limitMs : undefined);
}

/** Assumed: with fewer requests, the median can move by a whole `step` between runs. */
const MIN_REQUESTS = 10;

/**
 * Lists the secondary metrics that the totals hide: each request type, watches, and the slowest member's disk. Includes only
 * metrics that most baseline runs measured.
 */
export function listSecondaryMetrics(baselines: readonly Run[], candidates: readonly Run[]): RunMetric[] {
  const { walFsyncP99Ms: wal, backendCommitP99Ms: commit } = METRICS;
  // Releases up to 2.0.0 stored the pages of a list under the class that now holds whole lists.
  const isTimedAlike = (kind: string): boolean =>
    new Set(
      [...baselines, ...candidates].flatMap(({ operations: { [kind]: stats } }) => (stats ? 'paged' in stats : [])),
    ).size === 1;
  const kinds = Object.keys(baselines.at(-1)!.operations).filter(isTimedAlike);
  return [
    ...kinds.map((kind) => figure(`Latency p50 (${kind})`, `operations.${kind}.responseMs.p50`, P50.step)),
    figure('Watch latency p50', 'watch.deliveryMs.p50', P50.step),
    { ...wal, path: 'server.walFsyncMs.p99', step: wal.smallestEffect },
    { ...commit, path: 'server.backendCommitMs.p99', step: commit.smallestEffect },
  ].filter(
    ({ path }) => median(baselines.map((run) => metricAt(run, path.replace(/\w+$/, 'count')) ?? 0)) >= MIN_REQUESTS,
  );
}

/**
 * Whether a metric is missing from a candidate run, or its median regressed by `step`. Secondary metrics are too many and too
 * noisy to test them all.
 */
export function isWorthTesting(figure: RunMetric, baselines: readonly Run[], candidates: readonly Run[]): boolean {
  const { path, step, limitMs = 0 } = figure;
  const [before, after] = [valuesAt(baselines, path), valuesAt(candidates, path)];
  if (before.length === 0) return false;
  return after.length < candidates.length || median(after) > Math.max((1 + step) * median(before), limitMs);
}

export function comparedFigures(baselines: readonly Run[], candidates: readonly Run[]): Comparison['figures'] {
  return COMPARED_METRICS.flatMap(({ name, path }) => {
    const [before, after] = [valuesAt(baselines, path), valuesAt(candidates, path)];
    if (before.length === 0 || after.length === 0) return [];
    const [baseline, candidate] = [median(before), median(after)];
    const ratio = baseline > 0 ? candidate / baseline : undefined;
    return [{ name, path, baseline, candidate, ...definedOf({ ratio, limit: runLimit(candidates[0]!, path) }) }];
  });
}

function valuesAt(runs: readonly Run[], path: string): number[] {
  return runs.flatMap(
    (run) =>
      metricAt(run, path) ?? actionDurations(run).find(({ action }) => actionPath(action) === path)?.longestMs ?? [],
  );
}

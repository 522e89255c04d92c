/** Builds the history of runs or gates: each metric over time, and its change points. */
import { definedOf } from '../../common/base/defined.ts';
import { metricAt, type Run } from '../results/run/index.ts';
import type { GateDocument, History, HistoryEntry, Series, Trend } from '../results/gate.ts';
import { metricOf } from '../judge/gate/metrics.ts';
import { RUN_METRICS, runLimit } from '../judge/gate/run-figures.ts';
import { findSustainedChanges } from '../judge/gate/prediction-interval.ts';

export type HistoryResult = Run | Omit<GateDocument, 'pairs'>;

export function buildHistory(results: readonly HistoryResult[], warnings: readonly string[] = []): History {
  const sorted = results.toSorted((a, b) => a.startedAt.localeCompare(b.startedAt));
  const series = [...new Set(sorted.map(seriesName))].map((name): Series => {
    const own = sorted.filter((one) => seriesName(one) === name);
    const trends = [...new Set(own.flatMap(listMetrics))].map((metric) => buildTrend(metric, own));
    return { name, entries: own.map(toHistoryEntry), trends: trends.filter(({ values }) => values.some(Boolean)) };
  });
  return { schemaVersion: 1, kind: 'history', series, warnings };
}

function seriesName(one: HistoryResult): string {
  if (one.kind === 'gate') return 'Gates';
  return one.target.diskModel === undefined ? one.profile.name : `${one.profile.name} on ${one.target.diskModel}`;
}

function listMetrics(one: HistoryResult): string[] {
  return one.kind === 'run' ? RUN_METRICS.map(({ path }) => path) : one.results.map(({ metric }) => metric);
}

function toHistoryEntry(one: HistoryResult): HistoryEntry {
  const { startedAt, environment, partial, verdict } = one;
  const version =
    one.kind === 'gate'
      ? [one.candidate, one.baseline].map((side) => side.version ?? side.target).join(' against ')
      : one.target.kind === 'bundled'
        ? 'bundled'
        : one.target.version;
  return { startedAt, environment, partial, verdict, version };
}

function buildTrend(metric: string, results: readonly HistoryResult[]): Trend {
  const sideValues = (side: 'baseline' | 'candidate'): (number | null)[] =>
    results.map((one) => {
      const value =
        one.kind === 'run' ? metricAt(one, metric) : one.results.find((each) => each.metric === metric)?.[side];
      return one.partial ? null : (value ?? null);
    });
  const newest = results.at(-1)!;
  const isGateSeries = newest.kind === 'gate';
  const step = isGateSeries
    ? 2 * metricOf(metric).smallestEffect
    : RUN_METRICS.find(({ path }) => path === metric)!.step;
  const values = sideValues('candidate');
  const measured = values.flatMap((value, index) => (value !== null && value > 0 ? { value, index } : []));
  const changes = findSustainedChanges(
    measured.map(({ value }) => value),
    step,
  ).map((change) => ({ ...change, index: measured[change.index]!.index }));
  const bounds = isGateSeries ? { baselines: sideValues('baseline') } : definedOf({ limit: runLimit(newest, metric) });
  return { metric, values, ...bounds, changes };
}

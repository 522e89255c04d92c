/** Builds the history of runs or gates: each metric over time, and its change points. */
import { definedOf } from '../../common/base/defined.ts';
import { figureAt, type Run } from '../results/run/index.ts';
import type { GateDocument, History, HistoryEntry, Series, Trend } from '../results/gate.ts';
import { metricOf } from '../judge/gate/metrics.ts';
import { FIGURES, limitOf } from '../judge/gate/run-figures.ts';
import { lastingChanges } from '../judge/gate/spread.ts';

export type Dated = Run | Omit<GateDocument, 'pairs'>;

export function historyOf(results: readonly Dated[], warnings: readonly string[] = []): History {
  const sorted = results.toSorted((a, b) => a.startedAt.localeCompare(b.startedAt));
  const series = [...new Set(sorted.map(seriesName))].map((name): Series => {
    const own = sorted.filter((one) => seriesName(one) === name);
    const trends = [...new Set(own.flatMap(metricsIn))].map((metric) => trendOf(metric, own));
    return { name, entries: own.map(entryOf), trends: trends.filter(({ values }) => values.some(Boolean)) };
  });
  return { schemaVersion: 1, kind: 'history', series, warnings };
}

function seriesName(one: Dated): string {
  if (one.kind === 'gate') return 'Gates';
  return one.target.diskModel === undefined ? one.profile.name : `${one.profile.name} on ${one.target.diskModel}`;
}

function metricsIn(one: Dated): string[] {
  return one.kind === 'run' ? FIGURES.map(({ path }) => path) : one.results.map(({ metric }) => metric);
}

function entryOf(one: Dated): HistoryEntry {
  const { startedAt, environment, partial, verdict } = one;
  const version =
    one.kind === 'gate'
      ? [one.candidate, one.baseline].map((side) => side.version ?? side.target).join(' against ')
      : one.target.kind === 'bundled'
        ? 'bundled'
        : one.target.version;
  return { startedAt, environment, partial, verdict, version };
}

function trendOf(metric: string, results: readonly Dated[]): Trend {
  const valuesOf = (side: 'baseline' | 'candidate'): (number | null)[] =>
    results.map((one) => {
      const value =
        one.kind === 'run' ? figureAt(one, metric) : one.results.find((each) => each.metric === metric)?.[side];
      return one.partial ? null : (value ?? null);
    });
  const newest = results.at(-1)!;
  const isOfGates = newest.kind === 'gate';
  const step = isOfGates ? 2 * metricOf(metric).smallestEffect : FIGURES.find(({ path }) => path === metric)!.step;
  const values = valuesOf('candidate');
  const measured = values.flatMap((value, index) => (value !== null && value > 0 ? { value, index } : []));
  const changes = lastingChanges(
    measured.map(({ value }) => value),
    step,
  ).map((change) => ({ ...change, index: measured[change.index]!.index }));
  const bounds = isOfGates ? { baselines: valuesOf('baseline') } : definedOf({ limit: limitOf(newest, metric) });
  return { metric, values, ...bounds, changes };
}

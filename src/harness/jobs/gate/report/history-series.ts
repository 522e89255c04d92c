/** Builds the history of runs or gates: each metric over time, and its change points. */
import { definedOf } from '../../../../common/base/defined.ts';
import { metricAt, type Run } from '../../../results/run/index.ts';
import type { GateDocument, History, HistoryEntry, Series, Trend } from '../../../results/gate.ts';
import { metricOf } from '../rules/metrics.ts';
import { RUN_METRICS, runLimit } from '../rules/run-figures.ts';
import { findSustainedChanges } from '../rules/prediction-interval.ts';
import { nameRunSeries } from './run-series.ts';

type Gate = Omit<GateDocument, 'pairs'>;
export type HistoryResult = Run | Gate;

export function buildHistory(results: readonly HistoryResult[], warnings: readonly string[] = []): History {
  const sorted = results.toSorted((a, b) => a.startedAt.localeCompare(b.startedAt));
  const gateNames = nameGateSeries(sorted.filter((result) => result.kind === 'gate'));
  const runNames = nameRunSeries(sorted.filter((result) => result.kind === 'run'));
  const seriesName = (result: HistoryResult): string =>
    result.kind === 'gate' ? gateNames.get(result.candidate.target)! : runNames.get(result)!;
  const series = [...Map.groupBy(sorted, seriesName)].map(([name, own]): Series => {
    const trends = [...new Set(own.flatMap(listMetrics))].map((metric) => buildTrend(metric, own));
    return { name, entries: own.map(toHistoryEntry), trends: trends.filter(({ values }) => values.some(Boolean)) };
  });
  return { schemaVersion: 1, kind: 'history', series, warnings };
}

/**
 * Maps each candidate to the name of its series. A new build often has a new path or version, so it continues the series of the
 * builds with the same settings, unless it is gated alongside them.
 */
function nameGateSeries(gates: readonly Gate[]): Map<string, string> {
  const names = new Map<string, string>();
  const settings = gates.map(({ candidate }) =>
    candidate.target.replace(PROGRAM, '').trim().split(/\s+/).sort().join(' '),
  );
  for (const own of new Set(settings)) {
    const similar = gates.filter((_, i) => settings[i] === own);
    const targets = similar.map(({ candidate }) => candidate.target);
    const concurrent = findConcurrentTargets(similar);
    const latest = targets.findLast((target) => !concurrent.has(target));
    for (const target of targets) names.set(target, `Gates of ${concurrent.has(target) ? target : latest!}`);
  }
  return new Set(names.values()).size > 1 ? names : new Map([...names.keys()].map((target) => [target, 'Gates']));
}

/** The first word of a side, unless that is a setting. */
const PROGRAM = /^\s*(?:"[^"]*"|'[^']*'|[^\s=]+)(?=\s|$)/;

/** Finds the candidates that one command gated together, or that the history returns to after another. */
function findConcurrentTargets(gates: readonly Gate[]): Set<string> {
  const concurrent = new Set<string>();
  const seen = new Set<string>();
  for (const [i, { candidate, command }] of gates.entries()) {
    const previous = gates[i - 1];
    if (previous === undefined || previous.candidate.target === candidate.target) continue;
    seen.add(previous.candidate.target);
    if (seen.has(candidate.target)) concurrent.add(candidate.target);
    if (command === previous.command && /--candidate\b.*--candidate\b/s.test(command))
      concurrent.add(previous.candidate.target).add(candidate.target);
  }
  return concurrent;
}

function listMetrics(result: HistoryResult): string[] {
  return result.kind === 'run' ? RUN_METRICS.map(({ path }) => path) : result.results.map(({ metric }) => metric);
}

function toHistoryEntry(result: HistoryResult): HistoryEntry {
  const { startedAt, environment, partial, verdict } = result;
  const version =
    result.kind === 'gate'
      ? [result.candidate, result.baseline].map((side) => side.version ?? side.target).join(' against ')
      : result.target.kind === 'bundled'
        ? 'bundled'
        : result.target.version;
  return { startedAt, environment, partial, verdict, version };
}

function buildTrend(metric: string, results: readonly HistoryResult[]): Trend {
  const sideValues = (side: 'baseline' | 'candidate'): (number | null)[] =>
    results.map((result) => {
      const value =
        result.kind === 'run'
          ? metricAt(result, metric)
          : result.results.find((each) => each.metric === metric)?.[side];
      return result.partial ? null : (value ?? null);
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

/** Reports what a gate did and did not cover. */
import type { MetricResult } from '../../../results/gate.ts';
import {
  isAllocation,
  isCpuTime,
  isMemory,
  isClusterMetric,
  metricOf,
  CLUSTER_METRICS,
  type MetricName,
} from '../rules/metrics.ts';
import { formatBytes } from '../../../base/format/figures.ts';
import type { GatePlan, Scenario } from './scenarios.ts';

/** A part of the gate's plan, and the metrics that measure it. */
interface CoverageItem {
  readonly text: string;
  readonly includes: (metric: MetricName) => boolean;
}

/** Lists what can fail the gate, what was not measured, and what is warn-only. */
export function coverageNotes(
  plan: GatePlan,
  scenarioOf: ReadonlyMap<MetricName, Scenario>,
  results: readonly Pick<MetricResult, 'metric' | 'action' | 'obstacle'>[],
): string[] {
  const measured = results.filter(({ obstacle }) => !obstacle);
  const limited = results
    .filter(({ obstacle, action }) => obstacle === 'generator' && action === 'fail')
    .map(({ metric }) => scenarioOf.get(metric));
  const subjects: CoverageItem[] = [
    ...[...Map.groupBy(plan.scenarios, ({ subject }) => subject)].map(([text, parts]) => ({
      text,
      includes: (key: MetricName) =>
        key !== 'startMs' && parts.some((part) => !limited.includes(part) && scenarioOf.get(key) === part),
    })),
    ...clusterCoverageItems(plan, measured),
    { text: 'CPU time', includes: isCpuTime },
    { text: 'allocations', includes: isAllocation },
    { text: 'memory', includes: isMemory },
  ];
  const strictestAction = ({ includes }: CoverageItem): MetricResult['action'] | undefined =>
    (['fail', 'warn'] as const).find((action) =>
      measured.some((result) => result.action === action && includes(result.metric)),
    );
  const textsWith = (action: MetricResult['action'] | undefined): string[] =>
    subjects.filter((subject) => strictestAction(subject) === action).map(({ text }) => text);
  const covered = textsWith('fail');
  const warnOnly = textsWith('warn');
  const missing = [...plan.leftOut, ...textsWith(undefined)];
  if (covered.length === 0) return [];
  const reported = warnOnly.length === 0 ? '' : ` Measured, but cannot fail the gate: ${warnOnly.join('; ')}.`;
  return [
    `Covered: ${covered.join('; ')}.${reported} ${databaseText(plan)}`,
    ...(missing.length === 0 ? [] : [`Not covered: ${missing.join('; ')}.`]),
  ];
}

function clusterCoverageItems(
  { stage }: GatePlan,
  measured: readonly Pick<MetricResult, 'metric' | 'action'>[],
): CoverageItem[] {
  if (stage === undefined) return [];
  const deciding = measured.filter(({ action }) => action === 'fail').map(({ metric }) => metric);
  if (!deciding.some(isClusterMetric)) return [{ text: stage.subject, includes: isClusterMetric }];
  const others = Object.keys(CLUSTER_METRICS).filter((key) => !deciding.includes(key));
  return [
    { text: `${stage.subject} (empty database)`, includes: isClusterMetric },
    ...others.map((key) => ({ text: `“${metricOf(key).name}”`, includes: (metric: MetricName) => metric === key })),
  ];
}

function databaseText({ databaseBytes, backup }: GatePlan): string {
  if (databaseBytes === 0) return 'The database was not prefilled.';
  const size = formatBytes(databaseBytes);
  return backup !== undefined
    ? `The database was restored from a backup (${size}).`
    : `The database was prefilled with ${size} of objects and history.`;
}

/** Messages about the load that a compared disk sustains. */
import { KUBERNETES_LIMITS } from '../../../rules/planning/limits.ts';
import type { DiskComparison } from '../../../results/plan.ts';
import { formatNumber, pluralize } from '../../../base/format/figures.ts';
import { roundDown } from '../../../rules/load.messages.ts';

type LoadUnit = Pick<DiskComparison, 'unit'>;

/** Formats a load of a disk comparison, rounded down. */
export function comparedLoadText({ unit }: LoadUnit, load: number): string {
  if (unit === undefined) return `${formatNumber(roundDown(load))}× the load`;
  return pluralize(Math.round(roundDown(load)), unit === 'jobs' ? 'job' : 'node');
}

/** Formats `750 jobs`, `at least 330 jobs`, or `330 to 750 jobs`. A null bound means no limit. */
export function comparedRangeText(comparison: LoadUnit, low: number | null, high: number | null): string {
  if (low === null) return 'no known limit';
  const maxLoad = comparison.unit === 'nodes' ? KUBERNETES_LIMITS.nodes : Infinity;
  if (low > maxLoad) return `over ${comparedLoadText(comparison, maxLoad)}`;
  if (high === null) return low === 0 ? 'unknown' : `at least ${comparedLoadText(comparison, low)}`;
  const highText = comparedLoadText(comparison, Math.min(high, maxLoad));
  if (low === 0) return `at most ${highText}`;
  return comparedLoadText(comparison, low) === highText ? highText : `${formatNumber(roundDown(low))} to ${highText}`;
}

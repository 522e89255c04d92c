/** Messages about how large a cluster a resource carries. */
import { KUBERNETES_LIMITS, VALIDATED_SIZES } from '../judge/plan/limits.ts';
import type { DiskComparison } from '../results/plan.ts';
import type { Reach } from '../results/plan-limits.ts';
import { formatNumber, pluralize } from '../format/figures.ts';
import { roundDown } from './load.ts';

type Size = Pick<Reach, 'growthFactor'> & Partial<Reach>;

/** The figure to show. Null if there is no limit. */
function reachedSize({ jobs, nodes, growthFactor }: Size): number | null {
  return jobs ?? nodes ?? growthFactor;
}

/** Formats `610 jobs`, `at least 1,100 nodes` or `2.5× the load`. */
export function reachText(reach: Size): string {
  const { jobs, nodes, isLowerBound } = reach;
  const [size, count] = [reachedSize(reach), jobs ?? nodes];
  if (size === null) return 'no limit';
  if (size === 0) return isLowerBound ? 'unknown' : 'nothing';
  if ((nodes ?? 0) > KUBERNETES_LIMITS.nodes || (jobs ?? 0) > KUBERNETES_LIMITS.pods)
    return 'Kubernetes’ maximum (extrapolated)';
  const mark = (nodes ?? 0) > VALIDATED_SIZES.nodes ? ' (extrapolated)' : '';
  const text =
    count === undefined
      ? `${formatNumber(roundDown(size))}× the load`
      : pluralize(Math.round(roundDown(count)), jobs === undefined ? 'node' : 'job');
  return isLowerBound ? `at least ${text}${mark}` : text + mark;
}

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

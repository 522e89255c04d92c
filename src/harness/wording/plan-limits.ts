/** Messages about how large a cluster a resource carries. */
import { KUBERNETES_LIMITS, VALIDATED_SIZES } from '../judge/plan/limits.ts';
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

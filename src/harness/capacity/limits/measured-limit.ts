/** When the cluster reaches the limit that a search measured. */
import { diskState } from '../../judge/plan/disk-state.ts';
import type { Plan } from '../../results/plan.ts';
import type { Candidate } from '../order/disks.ts';
import type { Forecast } from './forecast.ts';
import { type Axes, findGrowth } from './reach.ts';

/** Returns undefined unless the plan is for one disk, which has a measured limit. */
export function findMeasuredLimit(
  {
    disks: [disk, other],
    isStrict = false,
  }: { readonly disks: readonly Candidate[]; readonly isStrict?: boolean | undefined },
  axes: Axes,
  forecast: Forecast,
): Plan['measuredLimit'] {
  const limit = other ? undefined : disk?.volume?.limit;
  if (limit?.isStrict !== isStrict) return undefined;
  // This field describes the search alone. The disk's verdict has the probe's objection, and the doubt about short trials.
  const { objection, probe: _probe, ...searched } = disk!;
  const model = objection?.kind === 'load' ? { ...searched, objection } : searched;
  const { size } = findGrowth(axes, (use) => {
    const { basis, ruling } = diskState(model, use.disk());
    return basis !== 'measured' || ruling.verdict !== 'pass';
  });
  const { text, isLowerBound, resource, conditions } = limit;
  const isUnknown = size === 0 || (isLowerBound && (size ?? 1) < 1);
  const day = isUnknown ? null : forecast.distantDay(size ?? Infinity);
  return { text, isLowerBound, resource, conditions, growthFactor: size === 0 ? null : size, day };
}

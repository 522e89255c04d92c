/** When a growing cluster reaches the limit that was measured on its volume. */
import { maxGrowthFactor } from '../judge/plan/fit.ts';
import { judgeMeasuredLimit } from '../judge/plan/measured-limit.ts';
import type { Plan } from '../results/plan.ts';
import { scaleAll } from './cluster.ts';
import type { Candidate } from './disks.ts';
import type { Forecast } from './forecast.ts';
import { computeWriteLoad, type SizedWorkload } from './sized-workload.ts';

/** Returns undefined unless the plan is for one disk, which has a measured limit. */
export function forecastMeasuredLimit(
  workloads: readonly SizedWorkload[],
  {
    disks: [disk, other],
    isStrict = false,
  }: { readonly disks: readonly Candidate[]; readonly isStrict?: boolean | undefined },
  forecast: Forecast,
): Plan['measuredLimit'] {
  const limit = other ? undefined : disk?.volume?.limit;
  if (limit?.isStrict !== isStrict) return undefined;
  const growthFactor = maxGrowthFactor((factor) =>
    workloads.every(
      ({ tuned }) => judgeMeasuredLimit(disk!, computeWriteLoad(scaleAll(tuned, factor), isStrict))?.verdict === 'pass',
    ),
  );
  const { text, isLowerBound, resource } = limit;
  return { text, isLowerBound, resource, growthFactor, day: forecast.distantDay(growthFactor ?? Infinity) };
}

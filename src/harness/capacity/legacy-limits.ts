/** Fills the fields that `limits` has replaced, from the same gauges. Programs still read them from a plan's JSON. */
import type { Gauge } from '../judge/plan/gauges.ts';
import { judgeMeasuredLimit } from '../judge/plan/measured-limit.ts';
import type { Plan } from '../results/plan.ts';
import type { Candidate } from './disks.ts';
import type { Forecast } from './forecast.ts';
import type { Resource } from './hardware.ts';
import { type Axes, findEdge } from './reach.ts';

export function legacyAllowedJobs(
  resources: readonly Resource[],
  axes: Axes,
  { growth, quotaJobs }: Record<'growth' | 'quotaJobs', number>,
): NonNullable<Plan['jobsFit']>['allowed'] {
  const hardware = resources.filter(({ fields }) => fields.resource !== 'quota');
  const { size, reason } = findEdge(
    axes.jobsAfter(growth),
    (use) => hardware.find(({ gauge }) => gauge.findLack(use))?.fields.resource,
    { isWhole: true },
  );
  if (size === null || size >= quotaJobs) return { jobs: quotaJobs, limit: 'quota' };
  return { jobs: size, limit: reason === 'disk' ? 'volume' : reason! };
}

/** Counts nodes, even in a plan for jobs. */
export function legacyVolumeLimit({ findLack }: Gauge, axes: Axes, nodes: number): Plan['order']['volumeLimit'] {
  const { size, reason } = findEdge(axes.nodes, (use) => {
    const lack = findLack(use);
    return lack?.isUnknown ? lack.resource : lack && (lack.resource ?? 'iops');
  });
  return size === null ? undefined : { resource: reason!, growthFactor: size / (nodes || 1) };
}

/** Returns undefined unless the plan is for one disk, which has a measured limit. */
export function legacyMeasuredLimit(
  {
    disks: [disk, other],
    isStrict = false,
  }: { readonly disks: readonly Candidate[]; readonly isStrict?: boolean | undefined },
  axes: Axes,
  forecast: Forecast,
): Plan['measuredLimit'] {
  const limit = other ? undefined : disk?.volume?.limit;
  if (limit?.isStrict !== isStrict) return undefined;
  const { size } = findEdge(axes.growth, (use) => judgeMeasuredLimit(disk!, use.disk())?.verdict !== 'pass');
  const { text, isLowerBound, resource } = limit;
  return { text, isLowerBound, resource, growthFactor: size, day: forecast.distantDay(size ?? Infinity) };
}

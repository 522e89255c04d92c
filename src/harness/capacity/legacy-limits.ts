/** Fills the fields that `limits` has replaced, from the same gauges. Programs still read them from a plan's JSON. */
import type { Gauge, Lack } from '../judge/plan/gauges.ts';
import { diskState } from '../judge/plan/disk-state.ts';
import type { Plan } from '../results/plan.ts';
import type { Candidate } from './disks.ts';
import type { Forecast } from './forecast.ts';
import type { Resource } from './hardware.ts';
import { type Axes, findEdge, findGrowth } from './reach.ts';

type AllowedJobs = NonNullable<NonNullable<Plan['jobsFit']>['allowed']>;

export function legacyAllowedJobs(
  resources: readonly Resource[],
  instanceDisk: Gauge,
  axes: Axes,
  { growth, quotaJobs, givenJobs }: Record<'growth' | 'quotaJobs' | 'givenJobs', number>,
): AllowedJobs {
  const hardware = [
    ...resources.filter(({ fields }) => fields.resource !== 'quota'),
    { fields: { resource: 'disk' } as const, gauge: instanceDisk },
  ];
  const axis = axes.jobsAfter(growth);
  const findAllowed = (counts: (lack: Lack | undefined) => boolean): AllowedJobs => {
    const { size, reason } = findEdge(
      axis,
      (use) => hardware.find(({ gauge }) => counts(gauge.findLack(use)))?.fields.resource,
      { isWhole: true },
    );
    if (size === null || size >= quotaJobs) return { jobs: quotaJobs, limit: 'quota' };
    return { jobs: size, limit: reason === 'disk' ? 'volume' : reason! };
  };
  const known = findAllowed((lack) => lack !== undefined);
  if (known.jobs > 0 || hardware.some(({ gauge: { fails } }) => fails && axis(givenJobs).some(fails))) return known;
  // A script that sets the CI concurrency from this must not stop all jobs for lack of evidence.
  const jobs = Math.min(givenJobs, findAllowed((lack) => lack !== undefined && !lack.isUnknown).jobs);
  return jobs > 0 ? { ...known, jobs, isUnverified: true } : known;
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
  const { size } = findGrowth(axes, (use) => {
    const { basis, ruling } = diskState(disk!, use.disk());
    return basis !== 'measured' || ruling.verdict !== 'pass';
  });
  const { text, isLowerBound, resource, conditions } = limit;
  const isUnknown = size === 0 || (isLowerBound && (size ?? 1) < 1);
  const day = isUnknown ? null : forecast.distantDay(size ?? Infinity);
  return { text, isLowerBound, resource, conditions, growthFactor: size === 0 ? null : size, day };
}

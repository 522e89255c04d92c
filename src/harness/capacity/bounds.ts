/** Rejects implausibly large plans before any simulation. Such inputs are mistakes, such as a yearly growth rate given as a monthly one. */
import { UsageError } from '../../common/base/errors.ts';
import { assertWithin, INPUT_LIMITS, limitText } from '../../common/base/input-limits.ts';
import { formatShare } from '../results/run/index.ts';
import { sum } from '../results/stats/index.ts';
import { resized, type Cluster, type Size } from './cluster.ts';
import { readValue } from './estimate.ts';
import type { GivenObjects } from './given-objects.ts';
import { USUAL_HORIZON } from './sizing.ts';

const { plannedParts, plannedGrowth, plannedBytes, plannedWrites } = INPUT_LIMITS;
/** An object without a value still has its key. */
const LEAST_OBJECT_BYTES = 60;

interface Asked {
  readonly cluster: Cluster;
  readonly target?: Size | undefined;
  readonly objects?: readonly GivenObjects[];
  readonly disks: readonly unknown[];
  readonly growthPerMonth: number;
  readonly months?: number;
}

export function assertPlannable(options: Asked): void {
  const { cluster, target, objects = [], growthPerMonth, months = USUAL_HORIZON.months } = options;
  assertWithin(plannedParts, objects.length, '--object');
  assertWithin(plannedParts, options.disks.length, '--disk');
  const growth = (1 + growthPerMonth) ** months;
  if (growth > plannedGrowth.most) {
    const share = formatShare(growthPerMonth);
    throw new UsageError(
      `${share} growth per month for ${months} months is over the limit of ${limitText(plannedGrowth)} today's size: use fewer --months, or a lower --growth (for a yearly rate, write --growth ${share}/year)`,
    );
  }
  const given = objects.map(({ name, count, valueBytes, updatesPerS = 0 }) => ({
    name,
    count: () => count,
    valueBytes: () => valueBytes,
    updatesPerS: () => updatesPerS,
    createsPerS: () => 0,
    growsWith: 'pods' as const,
  }));
  const today = { ...cluster, kinds: [...cluster.kinds, ...given] };
  assertCarried(today, growth);
  if (target !== undefined) assertCarried(resized(today, target), growth);
}

function assertCarried({ kinds, compactEveryS, measured }: Cluster, growth: number): void {
  const writesOf = (kind: Cluster['kinds'][number]): number =>
    kind.updatesPerS(readValue) + kind.createsPerS(readValue);
  const bytes = sum(kinds, (kind) => {
    const revisions = Math.max(1, kind.count(readValue) + 2 * compactEveryS * writesOf(kind));
    return revisions * Math.max(LEAST_OBJECT_BYTES, kind.valueBytes(readValue));
  });
  const figures = [
    [plannedWrites, sum(kinds, writesOf)],
    [plannedBytes, Math.max(bytes, measured?.fileBytes ?? 0)],
  ] as const;
  for (const [limit, value] of figures) {
    if (growth * value <= limit.most) continue;
    throw new UsageError(
      `this cluster is over the limit of ${limitText(limit)} for ${limit.what}, far more than etcd can handle: check the numbers and their units, or plan for part of the cluster`,
    );
  }
}

/** The largest cluster that a set of gauges allows, as the deprecated fields report it. */
import { definedOf } from '../../../common/base/defined.ts';
import type { DiskModel } from '../../../common/disk-models/index.ts';
import { isAtLeast } from '../../judge/plan/answer.ts';
import { diskState } from '../../judge/plan/disk-state.ts';
import { type Gauge, readState, type Use } from '../../judge/plan/gauges.ts';
import type { Reach } from '../../results/plan-limits.ts';
import { type Axes, findSize } from './reach.ts';

/** The gauge that ends a search: one that is known to lack something, or else one that is unknown. */
export function findLimiting(gauges: readonly Gauge[], use: Use): Gauge | undefined {
  const open = gauges.filter((gauge) => gauge.state(use) !== 'fits');
  return open.find((gauge) => gauge.state(use) !== 'unknown') ?? open[0];
}

/** `disk` is the model of the volume that the gauges describe, if any. */
export function findReach(
  axes: Axes,
  gauges: readonly Gauge[],
  disk?: DiskModel,
): { reach: Reach; workload: string | undefined } {
  const { size, reason: edge, workload } = findSize(axes, (use) => readState(gauges, [use]) !== 'fits' && use);
  if (edge === undefined) return { reach: { ...size, isLowerBound: false, isMeasured: false }, workload };
  const limiting = findLimiting(gauges, edge)!;
  // A resource that is certainly short today needs no measurement.
  const isLowerBound = limiting.state(edge) === 'unknown' && !isAtLeast(readState(gauges, axes.growth(1)), 'tight');
  return { reach: { ...size, isLowerBound, ...describeLimit(limiting, gauges, edge, disk) }, workload };
}

export function describeLimit(
  { resource }: Gauge,
  gauges: readonly Gauge[],
  use: Use,
  disk: DiskModel | undefined,
): Pick<Reach, 'isMeasured' | 'limitedBy'> {
  if (resource === 'sizeBytes') return { isMeasured: false, limitedBy: resource };
  if (resource !== 'iops' && resource !== 'mibPerS') return { isMeasured: resource === 'runLoad' };
  const state = disk && diskState(disk, use.disk());
  if (state?.basis === 'measured' && state.ruling.verdict !== 'pass')
    return { isMeasured: true, ...definedOf({ limitedBy: state.ruling.limit.resource }) };
  // More speed does not help a disk whose health is in doubt.
  const isHealthy = gauges.every((gauge) => gauge.resource !== 'disk' || gauge.state(use) === 'fits');
  return { isMeasured: false, ...(isHealthy && { limitedBy: resource }) };
}

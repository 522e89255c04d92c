/** Samples all keys of a running etcd, by resource type. */
import { MIB } from '../../../../common/base/byte-units.ts';
import { prefixRange, type Ranges } from '../../../measure/cluster/key-ranges.ts';
import { type GroupRange, sampleKeys, type WeightedObject } from '../../../measure/cluster/key-sample.ts';
import { countObjectsByType, type Kind } from '../../../measure/cluster/resource-counts.ts';
import { resourceFromPath } from '../../../measure/cluster/resources.ts';
import { sum } from '../../../base/stats/index.ts';
import { OTHER_KIND, type Store } from '../../../measure/capacity/sources/store.ts';

/** Assumed: together with the search for Kubernetes, a plan stays within 64 MiB. */
const MAX_SAMPLE_BYTES = 20 * MIB;
/** Assumed: one resource type with large objects must leave enough of the budget for the others. */
const MAX_SHARE_PER_TYPE = 1 / 3;
/** The default number of key positions to sample per resource type. Without Kubernetes, all keys can count as one type. */
const SAMPLE_POSITIONS = { kubernetes: 6, other: 20 };
/** Assumed: the other control planes resemble this many of them, spread evenly by size. */
const SAMPLED_CONTROL_PLANES = 3;
/** Assumed: enough for another control plane, whose resource types are not reported. */
const POSITIONS_PER_OTHER_TYPE = 2;

export interface SampledKeys {
  /** The resource type. Several entries can have the same one. */
  readonly name: string;
  readonly count: number;
  readonly objects: readonly WeightedObject[];
}

/** Ranges to sample, which stand for `scale` times their keys. */
interface Stratum {
  readonly name: string;
  readonly ranges: readonly GroupRange[];
  readonly positions: number;
  readonly scale: number;
}

export async function sampleStore(
  control: Ranges,
  { kinds, isKubernetes, otherControlPlanes, otherRanges }: Store,
  positions = SAMPLE_POSITIONS[isKubernetes ? 'kubernetes' : 'other'],
): Promise<SampledKeys[]> {
  const ranges = otherRanges.map((range) => ({ ...range, group: '' }));
  const strata: Stratum[] = [
    ...kinds.map((kind) => ({ name: resourceFromPath(kind.name), ranges: [rangeOf(kind)], positions, scale: 1 })),
    ...(ranges.length > 0 ? [{ name: OTHER_KIND, ranges, positions: SAMPLE_POSITIONS.other, scale: 1 }] : []),
    ...(await listControlPlaneStrata(control, otherControlPlanes)),
  ];
  const sampled: SampledKeys[] = [];
  let bytesLeft = MAX_SAMPLE_BYTES;
  for (const [i, { name, ranges, positions, scale }] of strata.entries()) {
    const maxBytes = bytesLeft * Math.max(MAX_SHARE_PER_TYPE, 1 / (strata.length - i));
    const { objects, loadedBytes } = await sampleKeys(control, ranges, { positions, maxBytes });
    bytesLeft -= loadedBytes;
    const count = Math.round(scale * sum(ranges, (range) => range.count));
    const scaled = objects.map(({ kv, weight, lowWeight }) => ({
      kv,
      weight: scale * weight,
      lowWeight: scale * lowWeight,
    }));
    sampled.push({ name, count, objects: scaled });
  }
  return sampled;
}

function rangeOf({ prefix, count }: Kind): GroupRange {
  return { ...prefixRange(prefix), group: prefix, count };
}

/** Divides the control planes into size classes, and lets the resource types of the largest one in each class stand for that class. */
async function listControlPlaneStrata(control: Ranges, planes: readonly Kind[]): Promise<Stratum[]> {
  const bySize = planes.toSorted((a, b) => b.count - a.count);
  const classSize = Math.ceil(planes.length / SAMPLED_CONTROL_PLANES);
  const strata: Stratum[] = [];
  for (let i = 0; i < bySize.length; i += classSize) {
    const { kinds } = await countObjectsByType(control, bySize[i]!.prefix);
    const scale = sum(bySize.slice(i, i + classSize), ({ count }) => count) / sum(kinds, ({ count }) => count);
    for (const kind of kinds) {
      strata.push({ name: OTHER_KIND, ranges: [rangeOf(kind)], positions: POSITIONS_PER_OTHER_TYPE, scale });
    }
  }
  return strata;
}

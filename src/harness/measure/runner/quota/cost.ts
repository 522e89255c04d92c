/** Estimates what is known about a workload's writes before it starts. */
import type { ByteString } from '../../../../common/base/bytes.ts';
import { buildBlankKeyspace, type Profile, standingTtlS } from '../../../workload/index.ts';
import { LEASE_BYTES, putBytes } from '../../../workload/stored-bytes.ts';

/** A larger preload is extrapolated from its first objects. */
const MAX_SAMPLES = 60_000;
/** Assumed: enough objects to find the range of a distribution of sizes. */
const MIN_SAMPLES = 100;

/** The range of the estimates for a workload's puts. */
export interface WriteSizes {
  readonly smallestWriteBytes: number;
  readonly largestWriteBytes: number;
}

/** What is known about a workload's writes before it starts. */
export interface PlannedWrites extends WriteSizes {
  readonly preloadBytes: number;
  readonly longestKeyBytes: number;
}

export function planWrites(
  profile: Pick<Profile, 'objects' | 'sources'>,
  prefix: ByteString,
  seed: number,
): PlannedWrites {
  const { objects, spaces } = buildBlankKeyspace(profile, prefix, seed);
  let preloadBytes = 0;
  let smallestWriteBytes = objects.length > 0 ? Infinity : 0;
  let largestWriteBytes = 0;
  for (const space of objects) {
    const { preload } = space.kind;
    const sampled = Math.min(preload, MAX_SAMPLES);
    if (standingTtlS(profile, space.name) !== undefined) preloadBytes += preload * LEASE_BYTES;
    const keyBytes = space.keyOf(preload).length;
    for (let object = 0; object < Math.max(sampled, MIN_SAMPLES); object++) {
      const bytes = putBytes(keyBytes, space.values.sizeOf(object, 0));
      if (object < sampled) preloadBytes += (bytes * preload) / sampled;
      smallestWriteBytes = Math.min(smallestWriteBytes, bytes);
      largestWriteBytes = Math.max(largestWriteBytes, bytes);
    }
  }
  const longestKeyBytes = Math.max(0, ...spaces.map((space) => space.keyOf(space.kind.count).length));
  return { preloadBytes: Math.ceil(preloadBytes), smallestWriteBytes, largestWriteBytes, longestKeyBytes };
}

export function combineWrites(all: readonly PlannedWrites[]): PlannedWrites {
  return all.reduce((a, b) => ({
    preloadBytes: a.preloadBytes + b.preloadBytes,
    smallestWriteBytes: Math.min(a.smallestWriteBytes, b.smallestWriteBytes),
    largestWriteBytes: Math.max(a.largestWriteBytes, b.largestWriteBytes),
    longestKeyBytes: Math.max(a.longestKeyBytes, b.longestKeyBytes),
  }));
}

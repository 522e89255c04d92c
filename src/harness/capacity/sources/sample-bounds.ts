/** Keeps the sampled sizes within the database. A sample reads neighboring keys, which can be far larger than the rest of their type. */
import { sum } from '../../stats/index.ts';
import { estimateLiveBytes, type Sample } from './contents/running.ts';

/** Assumed: a sample whose sizes had to be halved says nothing about its resource type. */
const MIN_REPRESENTATIVE_SHARE = 0.5;

export interface BoundedSample extends Sample {
  /** The sizes are those that fill the rest of the database, because the sample was far too large. */
  readonly isUpperBound: boolean;
}

/** Shrinks the largest resource types until all fit into `inUseBytes`. */
export function boundSamples(samples: ReadonlyMap<string, Sample>, inUseBytes = Infinity): Map<string, BoundedSample> {
  const maxBytes = findLevel([...samples.values()].map(estimateLiveBytes), inUseBytes);
  const bound = (sample: Sample): BoundedSample => {
    const share = Math.min(1, maxBytes / Math.max(1, estimateLiveBytes(sample)));
    const objects = sample.objects.map((object) => ({
      ...object,
      keyBytes: share * object.keyBytes,
      valueBytes: share * object.valueBytes,
    }));
    return { ...sample, objects, isUpperBound: share < MIN_REPRESENTATIVE_SHARE };
  };
  return new Map([...samples].map(([name, sample]) => [name, bound(sample)]));
}

/** The limit for each part at which they add up to `totalBytes`. Infinity if they fit as they are. */
function findLevel(partsBytes: readonly number[], totalBytes: number): number {
  const ascending = partsBytes.toSorted((a, b) => a - b);
  for (const [i, bytes] of ascending.entries()) {
    const levelBytes = (totalBytes - sum(ascending.slice(0, i))) / (ascending.length - i);
    if (bytes > levelBytes) return levelBytes;
  }
  return Infinity;
}

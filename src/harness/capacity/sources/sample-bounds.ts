/** Keeps the sampled sizes within the database. A sample reads neighboring keys, which can be far larger than the rest of their type. */
import { sum } from '../../stats/index.ts';
import { estimateLiveBytes, type Sample } from './contents/running.ts';

/** Assumed: a sample whose sizes had to be halved says nothing about its resource type. */
const MIN_REPRESENTATIVE_SHARE = 0.5;

export interface BoundedSample extends Sample {
  /** The sizes are those that fill the rest of the database, because the sample was far too large. */
  readonly isUpperBound: boolean;
}

/**
 * Shrinks each resource type that exceeds `inUseBytes` on its own to the space that the others leave. Those keep their sizes even if they
 * add up to more, because nothing shows which of them is too large.
 */
export function boundSamples(samples: ReadonlyMap<string, Sample>, inUseBytes = Infinity): Map<string, BoundedSample> {
  const plausibleBytes = [...samples.values()].map(estimateLiveBytes).filter((bytes) => bytes <= inUseBytes);
  const leftBytes = inUseBytes - sum(plausibleBytes);
  const bound = (sample: Sample): BoundedSample => {
    const bytes = estimateLiveBytes(sample);
    if (bytes <= inUseBytes) return { ...sample, isUpperBound: false };
    const readBytes = sum(sample.objects, ({ valueBytes }) => valueBytes);
    const share = Math.min(1, Math.max(leftBytes, readBytes) / bytes);
    const objects = sample.objects.map((object) => ({ ...object, valueBytes: share * object.valueBytes }));
    return { ...sample, objects, isUpperBound: share < MIN_REPRESENTATIVE_SHARE };
  };
  return new Map([...samples].map(([name, sample]) => [name, bound(sample)]));
}

/** Keeps the sampled sizes within the database. A sample reads neighboring keys, which can be far larger than the rest of their type. */
import { MIB } from '../../../../common/base/byte-units.ts';
import { sum } from '../../../base/stats/index.ts';
import { estimateLiveBytes, type Sample } from './contents/running.ts';

/** Assumed: a sample whose sizes had to be halved says nothing about its resource type. */
const MIN_REPRESENTATIVE_SHARE = 0.5;

/** Assumed: the writes that the used size can lack, because it was read before the sample and before their commit. */
const UNCOUNTED_BYTES = 16 * MIB;

export interface BoundedSample extends Sample {
  /** The sizes are those that fill the rest of the database, because the sample was far too large. */
  readonly isSizeUnknown: boolean;
}

/**
 * Shrinks each resource type that exceeds `inUseBytes` on its own to the space that the others leave. Those keep their sizes even if they
 * add up to more, because nothing shows which of them is too large.
 */
export function boundSamples(samples: ReadonlyMap<string, Sample>, inUseBytes = Infinity): Map<string, BoundedSample> {
  const isPlausible = (bytes: number): boolean => bytes <= inUseBytes + UNCOUNTED_BYTES;
  const leftBytes = inUseBytes - sum([...samples.values()].map(estimateLiveBytes).filter(isPlausible));
  const bound = (sample: Sample): BoundedSample => {
    const bytes = estimateLiveBytes(sample);
    if (isPlausible(bytes)) return { ...sample, isSizeUnknown: false };
    const readBytes = sum(sample.objects, ({ valueBytes }) => valueBytes);
    const share = Math.min(1, Math.max(leftBytes, readBytes) / bytes);
    const objects = sample.objects.map((object) => ({ ...object, valueBytes: share * object.valueBytes }));
    return { ...sample, objects, isSizeUnknown: share < MIN_REPRESENTATIVE_SHARE };
  };
  return new Map([...samples].map(([name, sample]) => [name, bound(sample)]));
}

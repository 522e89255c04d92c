/** HdrHistogram's bucket layout for whole microseconds with three significant digits. Load generators use it without the library. */

/** Values below 2^11 get one bucket each. Above that, each power of two has 2^10 buckets. */
const SUB_BUCKET_BITS = 10;

/** `us` must be below 2^32. */
export function bucketIndex(us: number): number {
  const shift = Math.max(0, 31 - SUB_BUCKET_BITS - Math.clz32(us));
  return (shift << SUB_BUCKET_BITS) + (us >>> shift);
}

export function bucketLowerBoundUs(index: number): number {
  const shift = Math.max(0, (index >> SUB_BUCKET_BITS) - 1);
  return (index - (shift << SUB_BUCKET_BITS)) * (1 << shift);
}

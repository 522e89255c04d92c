/** Object pools and slab allocation, which reduce allocations on hot paths. */

/** A pool of reusable objects. `take` is LIFO, because the newest object is probably still in the CPU cache. */
export class FreeList<T> {
  private readonly items: (T | undefined)[] = [];
  private count = 0;

  take(): T | undefined {
    if (this.count === 0) return undefined;
    const item = this.items[--this.count];
    this.items[this.count] = undefined;
    return item;
  }

  give(item: T): void {
    // V8 inlines an indexed assignment, whereas `push` and `pop` would remain function calls.
    this.items[this.count++] = item;
  }
}

export interface SlabSizes {
  readonly slabBytes: number;
  /** Larger arrays are allocated separately, because they would waste the end of a slab or keep a whole slab alive. */
  readonly largestPieceBytes: number;
}

/**
 * A slab allocator for small byte arrays. A separate allocation costs a few hundred nanoseconds and adds garbage
 * collection work. A slab stays in memory while any slice of it is referenced, so share a slab only between arrays with
 * similar lifetimes.
 */
export class Slab<Bytes extends Uint8Array> {
  private readonly sizes: SlabSizes;
  private readonly allocate: (bytes: number) => Bytes;
  private slab: Bytes;
  private used: number;

  /** The first slab is allocated lazily, by `take`. */
  constructor(sizes: SlabSizes, allocate: (bytes: number) => Bytes) {
    this.sizes = sizes;
    this.allocate = allocate;
    this.slab = allocate(0);
    this.used = sizes.slabBytes;
  }

  /** Returns `length` bytes that belong to the caller alone. Their content is whatever `allocate` left in them. */
  take(length: number): Bytes {
    const { slabBytes, largestPieceBytes } = this.sizes;
    if (length > largestPieceBytes) return this.allocate(length);
    if (this.used + length > slabBytes) {
      this.slab = this.allocate(slabBytes);
      this.used = 0;
    }
    // The cast is safe: a subarray of a Buffer is a Buffer.
    return this.slab.subarray(this.used, (this.used += length)) as Bytes;
  }

  copy(bytes: Uint8Array): Bytes {
    const copy = this.take(bytes.length);
    copy.set(bytes);
    return copy;
  }
}

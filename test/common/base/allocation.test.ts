import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { FreeList, Slab } from '../../../src/common/base/allocation.ts';

describe('FreeList', () => {
  it('returns each freed object once, in LIFO order', async () => {
    await fc.assert(
      fc.property(fc.array(fc.boolean()), (gives) => {
        const list = new FreeList<number>();
        const model: number[] = [];
        gives.forEach((give, number) => {
          if (give) {
            list.give(number);
            model.push(number);
          } else expect(list.take()).toBe(model.pop());
        });
      }),
    );
  });
});

const SIZES = { slabBytes: 64, largestPieceBytes: 16 };

describe('Slab', () => {
  it('returns non-overlapping buffers of the requested lengths, with few allocations', async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat({ max: 24 }), { maxLength: 60 }), (lengths) => {
        const allocated: number[] = [];
        const slab = new Slab(SIZES, (bytes) => {
          allocated.push(bytes);
          return Buffer.alloc(bytes);
        });
        expect(allocated).toEqual([0]);
        const pieces = lengths.map((length, i) => slab.take(length).fill(i));
        expect(pieces.map(({ length }) => length)).toEqual(lengths);
        pieces.forEach((piece, i) => expect(piece.every((byte) => byte === i)).toBe(true));
        const large = lengths.filter((length) => length > SIZES.largestPieceBytes);
        const small = lengths.filter((length) => length <= SIZES.largestPieceBytes);
        const slabs = allocated.filter((bytes) => bytes === SIZES.slabBytes).length;
        expect(allocated.length - 1 - slabs).toBe(large.length);
        // Less than the largest piece is left unused at the end of each slab, except the last one.
        const full = SIZES.slabBytes - SIZES.largestPieceBytes;
        expect(slabs).toBeLessThanOrEqual(1 + small.reduce((sum, length) => sum + length, 0) / full);
      }),
    );
  });
});

import { describe, expect, it } from 'vitest';
import { BlockCache } from '../../../../src/common/wire/grpc/headers.ts';

describe('the header block cache', () => {
  const block = Buffer.from('....abcdef....');
  const find = (cache: BlockCache<string>, version: number, bytes = block): string | undefined =>
    cache.find(bytes, 4, 10, version);

  it('hits for identical header bytes if the HPACK table is unchanged', () => {
    const cache = new BlockCache<string>();
    cache.store(block, 4, 10, 1, 'first');
    expect(find(cache, 1)).toBe('first');
    expect(cache.find(Buffer.from('abcdef'), 0, 6, 1)).toBe('first');
  });

  it('misses for different header bytes, or after the HPACK table has changed', () => {
    const cache = new BlockCache<string>();
    cache.store(block, 4, 10, 1, 'first');
    expect(find(cache, 2)).toBeUndefined();
    for (let i = 4; i < 10; i++) {
      const other = Buffer.from(block);
      other[i]! ^= 1;
      expect(find(cache, 1, other), `byte ${i}`).toBeUndefined();
    }
    expect(cache.find(block, 4, 9, 1)).toBeUndefined();
  });

  it('is unaffected by later changes to the source buffer', () => {
    const cache = new BlockCache<string>();
    const source = Buffer.from(block);
    cache.store(source, 4, 10, 1, 'first');
    source.fill(0);
    expect(find(cache, 1)).toBe('first');
  });
});

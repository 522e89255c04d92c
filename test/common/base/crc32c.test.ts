import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { crc32c } from '../../../src/common/base/crc32c.ts';
import { joinCrc32c } from '../../../src/common/base/crc32c-join.ts';

describe('crc32c', () => {
  it.each([0, 1, 255, 256, 1_043, 70_001, 2 ** 24 + 259])('joins a checksum with that of %i more bytes', (length) => {
    const first = crc32c(new TextEncoder().encode('123456789'));
    const second = Buffer.alloc(length, 'etcdmark');
    expect(joinCrc32c(first, crc32c(second), length)).toBe(crc32c(second, first));
  });

  it('returns the check values of RFC 3720 B.4', () => {
    expect(crc32c(new Uint8Array(32))).toBe(0x8a9136aa);
    expect(crc32c(new Uint8Array(32).fill(0xff))).toBe(0x62a8ab43);
    expect(crc32c(Uint8Array.from({ length: 32 }, (_, i) => i))).toBe(0x46dd794e);
    expect(crc32c(new TextEncoder().encode('123456789'))).toBe(0xe3069283);
  });

  it('gives the same checksum when computed incrementally', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), fc.nat(100), (bytes, at) => {
        const cut = Math.min(at, bytes.length);
        expect(crc32c(bytes, crc32c(bytes, 0, 0, cut), cut)).toBe(crc32c(bytes));
      }),
    );
  });
});

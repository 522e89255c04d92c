import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { mask } from './mask.ts';

const FORMS = [
  (hash: string) => `127.0.0.1:2379, ${hash}\n`,
  (hash: string) => `| 127.0.0.1:2379 | ${hash.padStart(10)} |\n`,
  // From 3.6 on, the revision follows.
  (hash: string) => `127.0.0.1:2379, ${hash}, 13\n`,
  (hash: string) => `| 127.0.0.1:2379 | ${hash.padStart(10)} |            13 |\n`,
  (hash: string) => `[{"HashKV":{"hash":${hash},"compact_revision":-1}}]\n`,
];

describe('masking command output for comparison', () => {
  it.each(FORMS)('hides a hash of any length (%#)', async (form) => {
    const masked = mask(form('1234567890'));
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 10 }), fc.nat(0xffffffff), (digits, hash) => {
        expect(mask(form(String(hash % 10 ** digits)))).toBe(masked);
      }),
    );
  });

  it('hides an ID, even if it is short or has only decimal digits', () => {
    const line = (id: string) => `${id}, started, one, http://127.0.0.1:2380, http://127.0.0.1:2379, false\n`;
    for (const id of ['8e9e05c52164694d', '1234567890123456', '5c52164694d']) {
      expect(mask(line(id))).toBe(mask(line('ffffffffffffffff')));
    }
  });

  it('preserves meaningful differences in the output', () => {
    expect(mask('127.0.0.1:2379 is healthy\n')).not.toBe(mask('127.0.0.1:2379 is unhealthy\n'));
    expect(mask('[{"HashKV":{"hash":1,"compact_revision":-1}}]')).not.toBe(
      mask('[{"HashKV":{"hash":1,"compact_revision":7}}]'),
    );
    expect(mask('lease 694d7a5f2b3c4d5e granted')).not.toBe(mask('lease 694d7a5f2b3c4d5e revoked'));
  });
});

it('masks a short decimal member ID like a long one', () => {
  expect(mask('memberID:1234567890123456 alarm:NOSPACE')).toBe(mask('memberID:12345678901234567890 alarm:NOSPACE'));
});

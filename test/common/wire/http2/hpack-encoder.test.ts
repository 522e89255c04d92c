import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { HpackDecoder } from '../../../../src/common/wire/http2/hpack-decoder.ts';
import { type HeaderField, HpackEncoder, PreparedBlock } from '../../../../src/common/wire/http2/hpack-encoder.ts';

const field = fc.record({
  name: fc.stringMatching(/^[a-z][a-z0-9-]{0,12}$/),
  value: fc.stringMatching(/^[!-~]{0,40}$/),
  index: fc.boolean(),
});

function decode(decoder: HpackDecoder, block: Buffer): { name: string; value: string }[] {
  const fields: { name: string; value: string }[] = [];
  decoder.decode(block, 0, block.length, (name, value) => fields.push({ name, value }));
  return fields;
}

const plain = (fields: readonly HeaderField[]): { name: string; value: string }[] =>
  fields.map(({ name, value }) => ({ name, value }));

describe('HPACK encoder', () => {
  it('writes blocks that the decoder understands, also after changes of the table size', async () => {
    const step = fc.oneof(
      fc.record({ fields: fc.array(field, { maxLength: 8 }) }),
      fc.record({ limit: fc.constantFrom(0, 64, 200, 4096, 100_000) }),
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
        const encoder = new HpackEncoder();
        const decoder = new HpackDecoder(4096, 1 << 20);
        for (const step of steps) {
          if ('limit' in step) encoder.setTableLimit(step.limit);
          else expect(decode(decoder, encoder.encode(step.fields))).toEqual(plain(step.fields));
        }
      }),
    );
  });

  it('sends a repeated field as one byte', () => {
    const encoder = new HpackEncoder();
    const fields = [
      { name: ':path', value: '/etcdserverpb.KV/Put', index: true },
      { name: 'content-type', value: 'application/grpc', index: true },
    ];
    encoder.encode(fields);
    expect(encoder.encode(fields)).toHaveLength(2);
  });

  it('does not add a header field with `index: false` to the dynamic table', () => {
    const encoder = new HpackEncoder();
    const { version } = encoder;
    encoder.encode([{ name: 'token', value: 'secret', index: false }]);
    expect(encoder.version).toBe(version);
  });
});

describe('a header block that caches its HPACK encoding', () => {
  const fields = [{ name: ':path', value: '/a.B/C', index: true }];

  it('is encoded again after the dynamic table or its size changes', () => {
    const encoder = new HpackEncoder();
    const decoder = new HpackDecoder(4096, 65_536);
    const block = new PreparedBlock(fields);
    const changes = [
      () => undefined,
      () => undefined,
      () => void decode(decoder, encoder.encode([{ name: 'x', value: 'y', index: true }])),
      () => encoder.setTableLimit(0),
      () => undefined,
      () => encoder.setTableLimit(4096),
      () => undefined,
      () => undefined,
    ];
    for (const change of changes) {
      change();
      expect(decode(decoder, block.encoded(encoder))).toEqual(plain(fields));
    }
  });

  it('reuses its encoding while the table is unchanged', () => {
    const encoder = new HpackEncoder();
    const block = new PreparedBlock(fields);
    block.encoded(encoder);
    expect(block.encoded(encoder)).toBe(block.encoded(encoder));
  });
});

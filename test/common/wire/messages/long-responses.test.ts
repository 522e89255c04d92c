import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { BLOCK_BYTES } from '../../../../src/common/wire/http2/output-blocks.ts';
import {
  BlockWriter,
  codecs,
  encodeHeader,
  encodeHeaderPrefix,
  TxnResponseParts,
} from '../../../../src/common/wire/messages/index.ts';

const TAG = 0x12;
const bytes = fc
  .tuple(fc.oneof(fc.integer({ min: 0, max: 300 }), fc.integer({ min: 0, max: 3 * BLOCK_BYTES })), fc.nat({ max: 255 }))
  .map(([length, value]) => Buffer.alloc(length, value));
const step = fc.record({ what: fc.constantFrom('add', 'field', 'insert'), bytes, back: fc.nat({ max: 2000 }) });

/** An encoded field: tag, length and content. */
function fieldOf(content: Buffer): Buffer {
  const head = [TAG];
  let { length } = content;
  for (; length > 0x7f; length = Math.floor(length / 128)) head.push((length & 0x7f) | 0x80);
  return Buffer.concat([Buffer.from([...head, length]), content]);
}

describe('BlockWriter, which writes a message into fixed-size buffers', () => {
  it('outputs the expected bytes after any sequence of appends, protobuf field writes and insertions', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
        const writer = new BlockWriter();
        let expected = Buffer.alloc(0);
        for (const { what, bytes, back } of steps) {
          if (what === 'add') writer.add(bytes);
          else if (what === 'field') writer.field(TAG, bytes);
          if (what !== 'insert') {
            expected = Buffer.concat([expected, what === 'field' ? fieldOf(bytes) : bytes]);
            continue;
          }
          const position = Math.max(0, expected.length - back);
          if (!writer.insert(position, bytes)) continue;
          expected = Buffer.concat([expected.subarray(0, position), bytes, expected.subarray(position)]);
        }
        expect(writer.bytes).toBe(expected.length);
        const parts = writer.take();
        expect(Buffer.concat(parts.map((part) => part.bytes)).equals(expected)).toBe(true);
        // Each block belongs to one part, so that it is given back once.
        expect(new Set(parts.map(({ block }) => block)).size).toBe(parts.length);
      }),
    );
  });

  it('can insert bytes into the buffer that it is filling, but not into an earlier, full buffer', () => {
    const writer = new BlockWriter();
    writer.add(Buffer.from('ac'));
    expect(writer.insert(1, Buffer.from('b'))).toBe(true);
    expect(Buffer.concat(writer.take().map((part) => part.bytes)).toString()).toBe('abc');
    writer.add(Buffer.alloc(BLOCK_BYTES - 1));
    const position = writer.bytes;
    writer.add(Buffer.alloc(2));
    expect(writer.insert(position, Buffer.from('x'))).toBe(false);
    expect(writer.insert(0, Buffer.from('x'))).toBe(false);
  });
});

interface Range {
  readonly pieces: readonly (readonly string[])[];
  readonly more: boolean;
  readonly count: number;
}
interface Txn {
  readonly succeeded: boolean;
  readonly ops: readonly (Range | Txn)[];
}

// Sometimes so long that openings cannot be inserted.
const value = fc.oneof(
  { weight: 9, arbitrary: fc.string({ maxLength: 20 }) },
  { weight: 1, arbitrary: fc.integer({ min: 5000, max: 40_000 }).map((length) => 'x'.repeat(length)) },
);
const range = fc.record({
  pieces: fc.array(fc.array(value, { maxLength: 4 }), { maxLength: 4 }),
  more: fc.boolean(),
  count: fc.nat(),
});
const { txn } = fc.letrec<{ txn: Txn; op: Range | Txn }>((tie) => ({
  txn: fc.record({ succeeded: fc.boolean(), ops: fc.array(tie('op'), { maxLength: 6 }) }),
  op: fc.oneof({ depthSize: 'small', withCrossShrink: true }, range, tie('txn')),
}));

const kvOf = (text: string): Buffer => codecs.KeyValue.encode({ key: 'k', value: Buffer.from(text) });

function feed(parts: TxnResponseParts, { succeeded, ops }: Txn): void {
  parts.beginTxn(succeeded);
  for (const op of ops) {
    if ('ops' in op) {
      feed(parts, op);
      continue;
    }
    parts.beginRange();
    for (const piece of op.pieces) parts.addKvs(piece.map(kvOf));
    parts.endRange(op);
  }
  parts.endTxn();
}

function responsesOf({ ops }: Txn, revision: number): object[] {
  return ops.map((op) =>
    'ops' in op
      ? { responseTxn: { header: {}, succeeded: op.succeeded, responses: responsesOf(op, revision) } }
      : {
          responseRange: { header: { revision }, kvs: op.pieces.flat().map(kvOf), more: op.more, count: op.count },
        },
  );
}

describe('TxnResponseParts', () => {
  it('encodes a TxnResponse to the same bytes as the generic protobuf codec', async () => {
    const prefix = encodeHeaderPrefix(7n, 8n);
    await fc.assert(
      fc.property(txn, fc.maxSafeNat(), fc.maxSafeNat(), (whole, revision, term) => {
        const parts = new TxnResponseParts(prefix, revision, term, () => true);
        feed(parts, whole);
        const header = encodeHeader(prefix, revision, term);
        const expected = codecs.TxnResponse.encode({
          header,
          succeeded: whole.succeeded,
          responses: responsesOf(whole, revision),
        });
        const bytes = parts.whole().map((part) => part.bytes);
        expect(Buffer.concat(bytes).equals(expected)).toBe(true);
        expect(parts.bytes).toBe(expected.length);
      }),
    );
  });

  it('packs 100,000 small responses into fewer than 100 buffers', () => {
    const parts = new TxnResponseParts(encodeHeaderPrefix(7n, 8n), 1, 1, () => true);
    parts.beginTxn(true);
    for (let i = 0; i < 100_000; i++) {
      parts.beginRange();
      parts.endRange({ more: false, count: 0 });
    }
    parts.endTxn();
    expect(parts.whole().length).toBeLessThan(100);
  });
});

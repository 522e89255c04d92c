import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { codecs } from '../../../../src/common/wire/messages/index.ts';
import { withBackupLists } from '../../../../src/harness/measure/runner/client/backup-lists.ts';
import type { LoadClient } from '../../../../src/harness/measure/runner/client/index.ts';
import { decodeReply, NO_REPLY } from '../../../../src/harness/measure/runner/client/messages.ts';
import { RangeSkimmer } from '../../../../src/harness/measure/runner/client/range-skimmer.ts';

function framed(message: Uint8Array): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(5), message]);
  bytes.writeUInt32BE(message.length, 1);
  return bytes;
}

function page(sizes: readonly number[]): Uint8Array {
  const kvs = sizes.map((size, i) => ({ key: `/pods/${i}`, modRevision: 300 + i, value: new Uint8Array(size) }));
  return codecs.RangeResponse.encode({ header: { revision: 70_000 }, kvs, more: true, count: 9_000 });
}

describe('incremental parsing of a Range response', () => {
  it('gives the same reply for any chunking, and completes only at the last byte', async () => {
    const sizes = fc.array(fc.nat(400), { maxLength: 20 });
    const property = fc.property(sizes, fc.integer({ min: 1, max: 900 }), (objects, step) => {
      const bytes = framed(page(objects));
      const skimmer = new RangeSkimmer();
      for (let at = 0; at < bytes.length; at += step) {
        expect(skimmer.isComplete).toBe(false);
        skimmer.push(bytes.subarray(at, at + step));
      }
      expect(skimmer.isComplete).toBe(true);
      expect(skimmer.reply).toEqual(decodeReply('range', page(objects)));
    });
    await fc.assert(property);
  });

  it('does not buffer the whole response', () => {
    const bytes = framed(page(new Array<number>(1_000).fill(10_000)));
    const skimmer = new RangeSkimmer();
    for (let at = 0; at < bytes.length; at += 16_384) skimmer.push(bytes.subarray(at, at + 16_384));
    expect(skimmer.reply.kvs).toBe(1_000);
    expect(skimmer['buffer'].length).toBeLessThan(64 * 1024);
  });

  it('rejects a second message', () => {
    const bytes = framed(page([1]));
    expect(() => new RangeSkimmer().push(Buffer.concat([bytes, bytes]))).toThrow('expected one message, got several');
  });
});

describe('incremental parsing of a RangeStream response', () => {
  const kvsOf = (first: number, sizes: readonly number[]) =>
    sizes.map((size, i) => ({ key: `/pods/${first + i}`, modRevision: 300, value: new Uint8Array(size) }));
  const END = { header: { revision: 70_000 }, more: true, count: 9_000 };
  const UNKNOWN_FIELD = Buffer.of(0x10, 1);

  it('gives the same reply as one Range for any chunking, and completes only at the last byte', async () => {
    const sizes = fc.array(fc.array(fc.nat(400), { maxLength: 5 }), { minLength: 1, maxLength: 5 });
    const property = fc.property(sizes, fc.integer({ min: 1, max: 900 }), fc.boolean(), (chunks, step, isExtended) => {
      const parts = chunks.map((chunk, i) => kvsOf(10 * i, chunk));
      const messages = parts.map((kvs, i) => {
        const message = codecs.RangeStreamResponse.encode({
          rangeResponse: { kvs, ...(i === parts.length - 1 && END) },
        });
        return framed(isExtended ? Buffer.concat([message, UNKNOWN_FIELD]) : message);
      });
      const bytes = Buffer.concat(messages);
      const skimmer = new RangeSkimmer('RangeStream');
      for (let at = 0; at < bytes.length; at += step) {
        expect(skimmer.isComplete).toBe(false);
        skimmer.push(bytes.subarray(at, at + step));
      }
      expect([skimmer.isComplete, skimmer.announcedBytes]).toEqual([true, bytes.length]);
      expect(skimmer.reply).toEqual(decodeReply('range', codecs.RangeResponse.encode({ kvs: parts.flat(), ...END })));
    });
    await fc.assert(property);
  });

  it('rejects a message of another type', () => {
    expect(() => new RangeSkimmer('RangeStream').push(framed(UNKNOWN_FIELD))).toThrow('not a RangeStreamResponse');
  });
});

describe('a list request against a restored backup', () => {
  const KEYS = [
    '/own/events/x',
    '/own/nodes/x',
    '/own/pods/x',
    '/registry/events/a',
    '/registry/pods/a',
    '/registry/pods/b',
  ];

  /** The keys that a list of this resource reads, in pages of one. */
  function listOf(resource: string): string[] {
    const read: string[] = [];
    const server: Pick<LoadClient, 'call'> = {
      call: ({ request }, _connection, _nowMs, caller) => {
        const { key, rangeEnd } = request as { key: string; rangeEnd: string };
        const [lastKey = '', ...rest] = KEYS.filter((one) => one >= key && one < rangeEnd);
        read.push(lastKey);
        caller.answered(undefined, { ...NO_REPLY, lastKey, more: rest.length > 0 });
      },
    };
    const client = withBackupLists(server as LoadClient, [
      { resource: 'pods', key: '/registry/pods/', rangeEnd: '/registry/pods0', withCreated: false },
      { resource: 'events', key: '/registry/events/', rangeEnd: '/registry/events0', withCreated: true },
    ]);
    const from = (key: string): void =>
      client.call({ method: 'range', request: { key, rangeEnd: `/own/${resource}0`, limit: 1 } }, 0, 0, {
        answered: (_, { more, lastKey }) => (more ? from(`${lastKey}\0`) : undefined),
      });
    from(`/own/${resource}/`);
    return read;
  }

  it.each([
    ['the backup’s objects, not preloaded ones', 'pods', ['/registry/pods/a', '/registry/pods/b']],
    ['the backup’s objects, then newly created ones', 'events', ['/registry/events/a', '/own/events/x']],
    ['the workload’s objects if the backup has none of that type', 'nodes', ['/own/nodes/x']],
  ])('reads %s', (_, resource, keys) => {
    expect(listOf(resource)).toEqual(keys);
  });
});

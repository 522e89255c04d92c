import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { METHODS } from '../../../../src/common/api/index.ts';
import { codecs } from '../../../../src/common/wire/messages/index.ts';
import { jsonFromEncoded } from '../../../../src/server/api/gateway/json-messages.ts';
import { JsonTranscoder } from '../../../../src/server/api/gateway/json-transcoder.ts';
import { arbitraryMessage } from '../../../common/wire/messages/reference.ts';

const responses = new Set(Object.values(METHODS).map(({ response }) => response));

it.each([...responses])('converts a protobuf %s to the same JSON however its bytes are chunked', async (name) => {
  const law = fc.property(arbitraryMessage(name), fc.integer({ min: 1, max: 100 }), (message, pieceBytes) => {
    const bytes = codecs[name].encode(message);
    const transcoder = new JsonTranscoder(name);
    let text = '';
    for (let at = 0; at < bytes.length; at += pieceBytes) text += transcoder.push(bytes.subarray(at, at + pieceBytes));
    expect(text + transcoder.end()).toBe(JSON.stringify(jsonFromEncoded(name, bytes)));
  });
  await fc.assert(law, { numRuns: 25 });
});

it('starts converting a large value to JSON before all of it has arrived, and rejects a truncated message', () => {
  const kvs = [{ key: 'a', value: Buffer.alloc(60_000) }];
  const bytes = codecs.TxnResponse.encode({ responses: [{ responseRange: { kvs } }] });
  const transcoder = new JsonTranscoder('TxnResponse');
  expect(transcoder.push(bytes.subarray(0, 30_000)).length).toBeGreaterThan(39_900);
  expect(() => transcoder.end()).toThrow('incomplete');
});

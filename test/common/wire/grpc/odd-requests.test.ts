/** Requests that our own client never sends: compressed messages, expired deadlines and invalid paths. */
import * as http2 from 'node:http2';
import { gzipSync } from 'node:zlib';
import { describe, expect, it, onTestFinished } from 'vitest';
import { GrpcCode } from '../../../../src/common/api/index.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { DEFAULT_MAX_FRAME_BYTES } from '../../../../src/common/wire/http2/protocol.ts';

import { prefixed, rawCall, type RawAnswer } from '../../../support/raw-call.ts';
import { liveServer } from '../support/live.ts';

const MAX_BYTES = 100_000;
const GZIP = { 'grpc-encoding': 'gzip' };

type Ask = (path: string, body: Uint8Array, headers?: Record<string, string | undefined>) => Promise<RawAnswer>;

async function asker(onCall: () => void = () => undefined): Promise<Ask> {
  const limits = { maxMessageBytes: MAX_BYTES };
  const { port, server } = await liveServer({ server: { limits } });
  server.unary('/t.T/Seen', (call) => {
    onCall();
    call.respond(call.request);
  });
  const session = http2.connect(`http://127.0.0.1:${port.port}`);
  onTestFinished(() => session.destroy());
  return (path, body, headers) => rawCall(session, path, body, headers);
}

describe('a compressed message', () => {
  it('is accepted with grpc-encoding gzip, in one or many frames, and gets an uncompressed response', async () => {
    const ask = await asker();
    const random = seededRandom(1);
    const randomBytes = (length: number): Buffer => Buffer.from(Array.from({ length }, () => random.below(256)));
    // Random bytes do not compress, and gzip's overhead must fit the size limit too. Zeros decompress to the limit itself.
    const large = randomBytes(MAX_BYTES - 1000);
    expect(gzipSync(large).length).toBeGreaterThan(2 * DEFAULT_MAX_FRAME_BYTES);
    for (const message of [...[0, 1, 1000].map(randomBytes), large, Buffer.alloc(MAX_BYTES)]) {
      const { code, body } = await ask('/t.T/Echo', prefixed(gzipSync(message), 1), GZIP);
      expect([code, body.equals(prefixed(message))]).toEqual([GrpcCode.OK, true]);
    }
  });

  it('may be mixed with uncompressed ones on a stream', async () => {
    const ask = await asker();
    const [a, b, c] = ['a', 'bb', 'ccc'].map((text) => Buffer.from(text)) as [Buffer, Buffer, Buffer];
    const sent = Buffer.concat([prefixed(a), prefixed(gzipSync(b), 1), prefixed(c)]);
    const { code, body } = await ask('/t.T/Chat', sent, GZIP);
    expect([code, body]).toEqual([GrpcCode.OK, Buffer.concat([prefixed(a), prefixed(b), prefixed(c)])]);
  });

  it('fails with RESOURCE_EXHAUSTED if it decompresses to more than the message size limit', async () => {
    const ask = await asker();
    for (const bytes of [MAX_BYTES + 1, 50 * MAX_BYTES]) {
      expect(await ask('/t.T/Echo', prefixed(gzipSync(Buffer.alloc(bytes)), 1), GZIP)).toMatchObject({
        code: GrpcCode.RESOURCE_EXHAUSTED,
        message: `grpc: received message after decompression larger than max ${MAX_BYTES}`,
      });
    }
  });

  it('is refused if it is not valid gzip', async () => {
    const ask = await asker();
    const whole = gzipSync(Buffer.alloc(100));
    const flipped = Buffer.from(whole);
    flipped[flipped.length - 6]! ^= 1;
    for (const broken of [Buffer.alloc(0), Buffer.from('hello'), whole.subarray(0, 15), flipped]) {
      expect(await ask('/t.T/Echo', prefixed(broken, 1), GZIP)).toMatchObject({
        code: GrpcCode.INTERNAL,
        message: expect.stringMatching(/^grpc: failed to decompress the message: /) as string,
      });
    }
    expect((await ask('/t.T/Echo', prefixed(whole, 1), GZIP)).code).toBe(GrpcCode.OK);
  });

  it.each([
    ['without an encoding', 1, {}, GrpcCode.INTERNAL, 'grpc: compressed flag set with identity or empty encoding'],
    [
      'with an unknown encoding',
      1,
      { 'grpc-encoding': 'deflate' },
      GrpcCode.UNIMPLEMENTED,
      'grpc: Decompressor is not installed for grpc-encoding "deflate"',
    ],
    ['with an invalid compression flag', 2, GZIP, GrpcCode.INTERNAL, 'grpc: received unexpected payload format 2'],
  ])('is rejected if sent %s', async (_name, flag, headers, code, message) => {
    const ask = await asker();
    const { body, ...told } = await ask('/t.T/Echo', prefixed(Buffer.from('x'), flag), headers);
    expect(told).toEqual({ httpStatus: 200, code, message });
    expect(body.length).toBe(0);
  });
});

describe('a call', () => {
  it('is not executed if its deadline has already passed', async () => {
    let calls = 0;
    const ask = await asker(() => calls++);
    for (const timeout of ['0n', '0S']) {
      const answer = await ask('/t.T/Seen', prefixed(Buffer.from('x')), { 'grpc-timeout': timeout });
      expect(answer).toMatchObject({ code: GrpcCode.DEADLINE_EXCEEDED, message: 'context deadline exceeded' });
    }
    expect(calls).toBe(0);
    expect((await ask('/t.T/Seen', prefixed(Buffer.from('x')), { 'grpc-timeout': '1M' })).code).toBe(GrpcCode.OK);
    expect(calls).toBe(1);
  });

  it.each([
    ['/t.T/Nothing', 'unknown method Nothing for service t.T'],
    ['/t.U/Echo', 'unknown service t.U'],
    ['/t.T/Echo/x', 'unknown service t.T/Echo'],
    ['/Echo', 'malformed method name: "/Echo"'],
    ['/', 'malformed method name: "/"'],
    ['Echo', 'malformed method name: "Echo"'],
  ])('to the invalid method path %s fails with UNIMPLEMENTED and the message: %s', async (path, message) => {
    const ask = await asker();
    expect(await ask(path, prefixed(Buffer.from('x')))).toMatchObject({ code: GrpcCode.UNIMPLEMENTED, message });
  });
});

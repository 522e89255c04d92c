/** How the server reacts to frames as RFC 9113 demands: which errors end the connection, and which only the stream. */
import { describe, expect, it } from 'vitest';
import { PREFACE } from '../../../../src/common/wire/http2/protocol.ts';
import {
  CLIENT_HELLO,
  frame,
  grpcMessage,
  headerBlock,
  message,
  numberFrame,
  request,
  requestBlock,
  settingsFrame,
} from '../support/frames.ts';
import { RawPeer, rawServer } from '../support/raw-peer.ts';

describe('errors that end the connection', () => {
  it.each<[string, Buffer, string]>([
    ['DATA on stream 0', frame(0, 0, 0), 'ProtocolError'],
    ['HEADERS on stream 0', frame(1, 4, 0, requestBlock('/a')), 'ProtocolError'],
    ['a request with an even stream ID', request(2, '/a'), 'ProtocolError'],
    ['DATA on an idle stream', message(1, 'x'), 'ProtocolError'],
    ['RST_STREAM on an idle stream', numberFrame(3, 1, 8), 'ProtocolError'],
    ['RST_STREAM on stream 0', numberFrame(3, 0, 8), 'ProtocolError'],
    ['WINDOW_UPDATE on an idle stream', numberFrame(8, 1, 1), 'ProtocolError'],
    ['WINDOW_UPDATE by 0', numberFrame(8, 0, 0), 'ProtocolError'],
    ['WINDOW_UPDATE of three bytes', frame(8, 0, 0, Buffer.alloc(3)), 'FrameSizeError'],
    ['PING on a stream', frame(6, 0, 1, Buffer.alloc(8)), 'ProtocolError'],
    ['PING of seven bytes', frame(6, 0, 0, Buffer.alloc(7)), 'FrameSizeError'],
    ['SETTINGS on a stream', frame(4, 0, 1), 'ProtocolError'],
    ['SETTINGS of five bytes', frame(4, 0, 0, Buffer.alloc(5)), 'FrameSizeError'],
    ['a SETTINGS acknowledgement with a payload', frame(4, 1, 0, Buffer.alloc(6)), 'FrameSizeError'],
    ['an initial window of 2^31', settingsFrame({ 4: 0x80000000 }), 'FlowControlError'],
    ['a maximum frame size of 100', settingsFrame({ 5: 100 }), 'ProtocolError'],
    ['ENABLE_PUSH 2', settingsFrame({ 2: 2 }), 'ProtocolError'],
    ['GOAWAY of seven bytes', frame(7, 0, 0, Buffer.alloc(7)), 'FrameSizeError'],
    ['GOAWAY on a stream', frame(7, 0, 1, Buffer.alloc(8)), 'ProtocolError'],
    ['PRIORITY of four bytes', frame(2, 0, 1, Buffer.alloc(4)), 'FrameSizeError'],
    ['PUSH_PROMISE', frame(5, 4, 1, Buffer.alloc(8)), 'ProtocolError'],
    ['CONTINUATION without HEADERS', frame(9, 4, 1), 'ProtocolError'],
    [
      'a PING that interrupts a header block',
      Buffer.concat([frame(1, 0, 1), frame(6, 0, 0, Buffer.alloc(8))]),
      'ProtocolError',
    ],
    ['CONTINUATION of another stream', Buffer.concat([frame(1, 0, 1), frame(9, 4, 3)]), 'ProtocolError'],
    ['a frame of more than 16,384 bytes', frame(0, 0, 1, Buffer.alloc(16_385)), 'FrameSizeError'],
    ['padding longer than its frame', frame(1, 0x0c, 1, Buffer.from([9, 1, 2])), 'ProtocolError'],
    [
      'a request with a lower stream ID than the previous request',
      Buffer.concat([request(3, '/a'), request(1, '/a')]),
      'ProtocolError',
    ],
    ['an invalid header block', frame(1, 4, 1, Buffer.from([0x80])), 'CompressionError'],
  ])('closes the connection on %s', (_what, bytes, code) => {
    const { peer } = rawServer();
    peer.say(bytes);
    expect(peer.goodbye?.split(':')[0]).toBe(code);
    expect(peer.closed).toBe(true);
  });

  it('closes the connection on an invalid preface', () => {
    const { peer } = rawServer({}, 65_536, Buffer.from('PRI * HTTP/2.1\r\n\r\nSM\r\n\r\n'));
    expect(peer.goodbye).toMatch(/^ProtocolError/);
  });

  it('closes the connection if the first frame is not SETTINGS', () => {
    const { peer } = rawServer({}, 65_536, Buffer.concat([PREFACE, frame(6, 0, 0, Buffer.alloc(8))]));
    expect(peer.goodbye).toMatch(/^ProtocolError: the first frame/);
  });
});

describe('errors that end a stream', () => {
  it.each<[string, Record<string, string>]>([
    ['no path', { ':method': 'POST', ':scheme': 'http', 'content-type': 'application/grpc' }],
    ['a :status pseudo-header', { ':method': 'POST', ':scheme': 'http', ':path': '/a', ':status': '200' }],
    ['a pseudo-header after a regular header', { ':method': 'POST', ':scheme': 'http', a: 'b', ':path': '/a' }],
    ['a Connection header', { ':method': 'POST', ':scheme': 'http', ':path': '/a', connection: 'close' }],
    ['a TE header other than "trailers"', { ':method': 'POST', ':scheme': 'http', ':path': '/a', te: 'gzip' }],
    ['an upper-case header name', { ':method': 'POST', ':scheme': 'http', ':path': '/a', Name: 'x' }],
    ['a newline in a value', { ':method': 'POST', ':scheme': 'http', ':path': '/a', name: 'x\ny' }],
  ])('resets the stream of a malformed request: %s', (_what, fields) => {
    const { peer } = rawServer();
    peer.say(frame(1, 5, 1, headerBlock(fields)));
    expect(peer.resetOf(1)).toBe('ProtocolError');
    peer.say(request(3, '/t.T/Echo'), message(3, 'ok'));
    expect(peer.dataOf(3)).toEqual(grpcMessage('ok'));
  });

  it('resets the stream on a WINDOW_UPDATE of 0', () => {
    const { peer } = rawServer();
    peer.say(request(1, '/t.T/Echo'), numberFrame(8, 1, 0));
    expect(peer.resetOf(1)).toBe('ProtocolError');
  });

  it.each([
    ['without END_STREAM', frame(1, 4, 1, headerBlock({ trailer: 'x' }))],
    ['with a pseudo-header', frame(1, 5, 1, headerBlock({ ':path': '/t.T/Echo' }))],
  ])('resets the stream on trailers %s', (_what, trailers) => {
    const { peer } = rawServer();
    peer.say(request(1, '/t.T/Echo'), trailers);
    expect(peer.resetOf(1)).toBe('ProtocolError');
  });
});

describe('unusual but valid input', () => {
  it('accepts padding, priority, unknown frames and unknown settings', () => {
    const { peer } = rawServer();
    const block = requestBlock('/t.T/Echo');
    const headers = Buffer.concat([Buffer.from([3]), Buffer.alloc(5), block, Buffer.alloc(3)]);
    const data = Buffer.concat([Buffer.from([200]), grpcMessage('padded'), Buffer.alloc(200)]);
    peer.say(settingsFrame({ 99: 1 }), frame(77, 255, 5), frame(1, 4 | 8 | 32, 1, headers), frame(0, 9, 1, data));
    expect(peer.dataOf(1)).toEqual(grpcMessage('padded'));
  });

  it('accepts a request that arrives byte by byte', () => {
    const { peer } = rawServer({}, 1);
    peer.say(request(1, '/t.T/Echo'), message(1, 'one by one'));
    expect(peer.dataOf(1)).toEqual(grpcMessage('one by one'));
    expect(peer.fieldsOf(1)['grpc-status']).toBe('0');
  });

  it('accepts a header block in three frames', () => {
    const { peer } = rawServer();
    const block = requestBlock('/t.T/Echo');
    peer.say(
      frame(1, 0, 1, block.subarray(0, 3)),
      frame(9, 0, 1, block.subarray(3, 9)),
      frame(9, 4, 1, block.subarray(9)),
    );
    peer.say(message(1, 'x'));
    expect(peer.dataOf(1)).toEqual(grpcMessage('x'));
  });

  it('accepts a message in one-byte DATA frames, followed by an empty frame', () => {
    const { peer } = rawServer();
    const bytes = grpcMessage('in pieces');
    const pieces = [...bytes].map((byte) => frame(0, 0, 1, Buffer.from([byte])));
    peer.say(request(1, '/t.T/Echo'), ...pieces, frame(0, 1, 1));
    expect(peer.dataOf(1)).toEqual(bytes);
  });

  it('accepts a request that ends with trailers', () => {
    const { peer } = rawServer();
    peer.say(request(1, '/t.T/Echo'), message(1, 'x', false), frame(1, 5, 1, headerBlock({ trailer: 'x' })));
    expect(peer.dataOf(1)).toEqual(grpcMessage('x'));
  });

  it('ignores RST_STREAM and WINDOW_UPDATE on a closed stream', () => {
    const { peer } = rawServer();
    peer.say(request(1, '/t.T/Echo'), message(1, 'x'), numberFrame(3, 1, 8), numberFrame(8, 1, 100));
    peer.say(request(3, '/t.T/Echo'), message(3, 'y'));
    expect(peer.dataOf(3)).toEqual(grpcMessage('y'));
  });

  it('accepts a header table size of 0, and later size changes', () => {
    const { peer } = rawServer({}, 65_536, Buffer.concat([CLIENT_HELLO, settingsFrame({ 1: 0 })]));
    const ask = (id: number): Buffer => Buffer.concat([request(id, '/t.T/Echo'), message(id, 'x')]);
    peer.say(ask(1), ask(3));
    peer.say(settingsFrame({ 1: 4096 }), ask(5), ask(7), settingsFrame({ 1: 60 }), ask(9), ask(11));
    // One decoder reads all blocks in order. It would throw if the server used a wrong table.
    expect(peer.fieldsOf(11)).toEqual({ ':status': '200', 'content-type': 'application/grpc', 'grpc-status': '0' });
  });
});

describe('the server', () => {
  it('acknowledges SETTINGS and PING', () => {
    const { peer } = rawServer();
    peer.say(frame(6, 0, 0, Buffer.from('12345678')));
    expect(peer.framesOf(4).filter(({ flags }) => flags === 1)).toHaveLength(1);
    expect(peer.framesOf(6)[0]).toMatchObject({ flags: 1, payload: Buffer.from('12345678') });
  });

  it('batches the responses of an event loop turn into one write', () => {
    const { peer, clock } = rawServer();
    let chunks = 0;
    const take = (chunk: Uint8Array): void => RawPeer.prototype.onData.call(peer, chunk);
    peer.onData = (chunk) => {
      chunks++;
      take(chunk);
    };
    const many = Array.from({ length: 50 }, (_, i) => [request(2 * i + 1, '/t.T/Echo'), message(2 * i + 1, 'x')]);
    peer.say(...many.flat());
    clock.settle();
    expect(chunks).toBe(1);
  });

  it('replenishes the connection window on receipt, and the stream window on consumption', () => {
    const { peer, server } = rawServer({ limits: { connectionWindowBytes: 65_535 } });
    const held: (() => void)[] = [];
    server.stream('/t.T/Slow', (call) => {
      call.pause();
      held.push(() => call.resume());
    });
    const chunk = grpcMessage(Buffer.alloc(16_000));
    peer.news();
    peer.say(request(1, '/t.T/Slow'), ...Array.from({ length: 4 }, () => frame(0, 0, 1, chunk)));
    expect(peer.news().map(({ type, id }) => [type, id])).toEqual([[8, 0]]);
    held[0]!();
    peer.say();
    expect(peer.news().map(({ type, id }) => [type, id])).toEqual([[8, 1]]);
  });

  it('sends SETTINGS with its limits first', () => {
    const { peer } = rawServer({ limits: { maxConcurrentStreams: 7 } }, 65_536, Buffer.alloc(0));
    const first = peer.frames[0]!;
    expect(first.type).toBe(4);
    expect(first.payload.toString('hex')).toContain('000300000007');
  });
});

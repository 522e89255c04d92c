/** Known attacks of a client on an HTTP/2 server. The server must survive all of them. */
import { describe, expect, it } from 'vitest';
import { memoryPair } from '../../../../src/common/wire/index.ts';
import { DEFAULT_LIMITS } from '../../../../src/common/wire/http2/limits.ts';
import type { UnaryCall } from '../../../../src/common/wire/index.ts';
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

const repeat = (count: number, make: (i: number) => Buffer): Buffer =>
  Buffer.concat(Array.from({ length: count }, (_, i) => make(i)));
const PING = frame(6, 0, 0, Buffer.alloc(8));

describe('the HTTP/2 server’s protection against attacks', () => {
  it('rapid reset (CVE-2023-44487): too many opened and reset streams end the connection', () => {
    const { peer, server } = rawServer();
    const waiting: UnaryCall[] = [];
    server.unary('/t.T/Slow', (call) => waiting.push(call));
    peer.say(
      repeat(20_000, (i) => {
        const id = 2 * i + 1;
        return Buffer.concat([request(id, '/t.T/Slow'), message(id, 'x'), numberFrame(3, id, 8)]);
      }),
    );
    expect(peer.goodbye).toBe('EnhanceYourCalm: too many stream resets');
    expect(waiting.length).toBeLessThanOrEqual(DEFAULT_LIMITS.maxConcurrentStreams);
  });

  it('rapid reset: a reset call counts toward the stream limit until its handler responds', () => {
    const { peer, server } = rawServer({ limits: { maxConcurrentStreams: 10 } });
    const waiting: UnaryCall[] = [];
    server.unary('/t.T/Slow', (call) => waiting.push(call));
    const open = (id: number): Buffer => Buffer.concat([request(id, '/t.T/Slow'), message(id, 'x')]);
    peer.say(repeat(30, (i) => Buffer.concat([open(2 * i + 1), numberFrame(3, 2 * i + 1, 8)])));
    expect(waiting).toHaveLength(10);
    expect(peer.resetOf(21)).toBe('RefusedStream');
    for (const call of waiting.splice(0)) call.respond(Buffer.alloc(0));
    peer.say(open(101));
    expect(waiting).toHaveLength(1);
  });

  it('MadeYouReset (CVE-2025-8671): provoking too many server-side stream resets ends the connection', () => {
    const { peer } = rawServer();
    peer.say(repeat(10_000, (i) => Buffer.concat([request(2 * i + 1, '/t.T/Echo'), numberFrame(8, 2 * i + 1, 0)])));
    expect(peer.goodbye).toBe('EnhanceYourCalm: too many stream resets');
  });

  it('CONTINUATION flood (CVE-2024-27316): an oversized header block ends the connection', () => {
    const { peer } = rawServer();
    const piece = frame(9, 0, 1, Buffer.alloc(8000, 0x88));
    peer.say(
      frame(1, 0, 1, requestBlock('/t.T/Echo')),
      repeat(20, () => piece),
    );
    expect(peer.goodbye).toMatch(/^EnhanceYourCalm: a header block/);
    expect(peer.closed).toBe(true);
  });

  it('CONTINUATION flood: too many frames in a header block end the connection', () => {
    const { peer } = rawServer();
    peer.say(
      frame(1, 0, 1, requestBlock('/t.T/Echo')),
      repeat(1000, () => frame(9, 0, 1)),
    );
    expect(peer.goodbye).toMatch(/^EnhanceYourCalm/);
  });

  it('HPACK bomb: a small block with a huge list of fields is refused without building the list', () => {
    const { peer } = rawServer();
    const big = Buffer.concat([Buffer.from([0x40, 3, 0x78, 0x2d, 0x61, 0x7f, 0x81, 0x1d]), Buffer.alloc(3840, 0x62)]);
    const bomb = Buffer.concat([requestBlock('/t.T/Echo'), big, Buffer.alloc(5000, 0xbe)]);
    peer.say(frame(1, 4, 1, bomb));
    expect(peer.fieldsOf(1)['grpc-status']).toBe('8');
    peer.say(request(3, '/t.T/Echo'), message(3, 'still there'));
    expect(peer.dataOf(3).toString()).toContain('still there');
  });

  it('SETTINGS flood (CVE-2019-9515) ends the connection', () => {
    const { peer } = rawServer();
    peer.say(repeat(10_000, () => settingsFrame({ 4: 65_535 })));
    expect(peer.goodbye).toBe('EnhanceYourCalm: too many SETTINGS');
    expect(peer.framesOf(4).length).toBeLessThan(200);
  });

  it('PING flood (CVE-2019-9512) ends the connection', () => {
    const { peer } = rawServer();
    peer.say(repeat(10_000, () => PING));
    expect(peer.goodbye).toBe('EnhanceYourCalm: too_many_pings');
    expect(peer.framesOf(6).length).toBeLessThan(10);
  });

  it('PINGs during a long response are allowed, because grpc-go uses them to size its flow-control window', () => {
    const { peer, server } = rawServer();
    server.unary('/t.T/Long', (call) => call.respond(Buffer.alloc(1_000_000)));
    peer.say(request(1, '/t.T/Long'), message(1, 'x'));
    for (let i = 0; i < 20; i++) peer.say(PING, numberFrame(8, 0, 20_000), numberFrame(8, 1, 20_000));
    expect(peer.goodbye).toBeUndefined();
    // They count while the server sends nothing.
    peer.say(repeat(10, () => PING));
    expect(peer.goodbye).toBe('EnhanceYourCalm: too_many_pings');
  });

  it('too many unexpected PING acknowledgements end the connection', () => {
    const { peer } = rawServer();
    peer.say(repeat(100_000, () => frame(6, 1, 0, Buffer.alloc(8))));
    expect(peer.goodbye).toBe('EnhanceYourCalm: too many PINGs');
  });

  it('empty frames flood (CVE-2019-9518): too many empty DATA frames end the connection', () => {
    const { peer } = rawServer();
    peer.say(
      request(1, '/t.T/Echo'),
      repeat(20_000, () => frame(0, 0, 1)),
    );
    expect(peer.goodbye).toBe('EnhanceYourCalm: too many frames without effect');
  });

  it('resource loop (CVE-2019-9513): too many PRIORITY frames end the connection', () => {
    const { peer } = rawServer();
    peer.say(repeat(20_000, (i) => frame(2, 0, 2 * i + 1, Buffer.alloc(5))));
    expect(peer.goodbye).toBe('EnhanceYourCalm: too many frames without effect');
  });

  it('reset flood (CVE-2019-9514): malformed requests count toward the stream reset limit', () => {
    const { peer } = rawServer();
    const malformed = headerBlock({ ':method': 'POST', 'Upper-Case': 'x' });
    peer.say(repeat(10_000, (i) => frame(1, 5, 2 * i + 1, malformed)));
    expect(peer.goodbye).toBe('EnhanceYourCalm: too many stream resets');
  });

  it('data dribble (CVE-2019-9511): a response arrives intact if the flow-control window opens byte by byte', () => {
    const { peer } = rawServer({}, 65_536, Buffer.concat([CLIENT_HELLO, settingsFrame({ 4: 0 })]));
    peer.say(request(1, '/t.T/Echo'), message(1, 'dribble'));
    expect(peer.dataOf(1)).toHaveLength(0);
    for (let i = 0; i < 12; i++) peer.say(numberFrame(8, 1, 1));
    expect(peer.dataOf(1)).toEqual(grpcMessage('dribble'));
    expect(peer.fieldsOf(1)['grpc-status']).toBe('0');
  });

  it('internal data buffering (CVE-2019-9517): unread responses are limited, and further calls wait', () => {
    const { peer, server, clock } = rawServer({ limits: { maxUnreadAnswerBytes: 500_000 } });
    const answer = Buffer.alloc(100_000);
    let handled = 0;
    server.unary('/t.T/Large', (call) => {
      handled++;
      call.respond(answer);
    });
    const ask = (id: number): Buffer => Buffer.concat([request(id, '/t.T/Large'), message(id, 'x')]);
    peer.say(repeat(50, (i) => ask(2 * i + 1)));
    expect(handled).toBe(6);
    expect(peer.framesOf(1).filter(({ flags }) => (flags & 1) !== 0)).toHaveLength(0);
    // The client cancels one waiting call, and reads again.
    peer.say(numberFrame(3, 21, 8), numberFrame(8, 0, 10_000_000), settingsFrame({ 4: 1_000_000 }), ask(201));
    clock.advance(1000);
    expect(handled).toBe(50);
    for (const id of [1, 99, 201]) expect(peer.dataOf(id).equals(grpcMessage(answer))).toBe(true);
  });

  it('calls queued behind an unread response lose no messages, and cancelled calls free their stream slots', () => {
    const { peer, server, clock } = rawServer({ limits: { maxUnreadAnswerBytes: 1000, maxConcurrentStreams: 3 } });
    server.unary('/t.T/Large', (call) => call.respond(Buffer.alloc(100_000)));
    const events: string[] = [];
    server.stream('/t.T/Stream', (call) => {
      call.onMessage((bytes) => events.push(bytes.toString()));
      call.onHalfClose(() => events.push('end'));
    });
    peer.say(request(1, '/t.T/Large'), message(1, 'x'));
    peer.say(request(3, '/t.T/Echo'), message(3, 'cancelled'), numberFrame(3, 3, 8));
    peer.say(request(5, '/t.T/Stream'), message(5, 'stream'), request(7, '/t.T/Echo'), message(7, 'unary'));
    clock.advance(100);
    expect(events).toEqual([]);
    peer.say(numberFrame(8, 0, 1_000_000), numberFrame(8, 1, 1_000_000));
    clock.advance(100);
    expect([events, peer.dataOf(7)]).toEqual([['stream', 'end'], grpcMessage('unary')]);
  });

  it('delays calls at the server-wide limit on unread response bytes, but still serves a client that reads', () => {
    const { peer, server, clock } = rawServer({ limits: { maxServerUnreadAnswerBytes: 5_000_000 } });
    const answer = Buffer.alloc(200_000);
    let handled = 0;
    server.unary('/t.T/Large', (call) => {
      handled++;
      call.respond(answer);
    });
    const connectPeer = (): RawPeer => {
      const [near, far] = memoryPair(clock);
      server.serve(far, { remoteAddress: 'memory', encrypted: false });
      const other = new RawPeer(near, clock);
      other.say(CLIENT_HELLO);
      return other;
    };
    const flood = (path: string): Buffer =>
      repeat(50, (i) => Buffer.concat([request(2 * i + 1, path), message(2 * i + 1, 'x')]));
    peer.say(flood('/t.T/Large'));
    expect(handled).toBe(26);
    connectPeer().say(flood('/t.T/Large'));
    expect(handled).toBe(32);
    expect(server.queued.bytes).toBeLessThan(8_000_000);
    const reader = connectPeer();
    reader.say(request(1, '/t.T/Echo'), message(1, 'still there'));
    expect(reader.dataOf(1)).toEqual(grpcMessage('still there'));
    server.close();
    expect(server.queued.bytes).toBe(0);
  });

  it('a client that pings without reading gets every acknowledgement once it reads again', () => {
    const { peer, clock, server } = rawServer({
      limits: { maxPendingOutputBytes: 70_000, pingRate: { burst: 1e9, perSecond: 1 } },
      keepaliveMinTimeMs: 0,
    });
    void server;
    peer.stopReading();
    peer.say(request(1, '/t.T/Echo'));
    for (let i = 0; i < 100; i++) peer.say(repeat(1000, () => PING));
    const before = peer.framesOf(6).length;
    expect(before).toBe(0);
    peer.startReading();
    clock.settle();
    // The other pings waited on the client's side. They are answered when the client reads again.
    expect(peer.framesOf(6)).toHaveLength(100_000);
  });

  it('window overflow: a connection window above 2^31-1 ends the connection', () => {
    const { peer } = rawServer();
    peer.say(numberFrame(8, 0, 0x7fffffff));
    expect(peer.goodbye).toBe('FlowControlError: the connection window is above 2^31-1');
  });

  it('window overflow: a stream window above 2^31-1 ends the stream only', () => {
    const { peer } = rawServer();
    peer.say(request(1, '/t.T/Echo'), numberFrame(8, 1, 0x7fffffff));
    expect(peer.resetOf(1)).toBe('FlowControlError');
    peer.say(request(3, '/t.T/Echo'), message(3, 'next'));
    expect(peer.dataOf(3)).toEqual(grpcMessage('next'));
  });

  it('window overflow: SETTINGS that widen a stream above 2^31-1 end the connection', () => {
    const { peer } = rawServer();
    peer.say(request(1, '/t.T/Echo'), numberFrame(8, 1, 0x7fffffff - 65_535), settingsFrame({ 4: 65_536 }));
    expect(peer.goodbye).toBe('FlowControlError: a stream window is above 2^31-1');
  });

  it('window violation: DATA beyond the stream window ends the stream', () => {
    const { peer, server } = rawServer();
    server.stream('/t.T/Deaf', (call) => call.pause());
    peer.say(
      request(1, '/t.T/Deaf'),
      repeat(5, () => frame(0, 0, 1, Buffer.alloc(16_384))),
    );
    expect(peer.resetOf(1)).toBe('FlowControlError');
    expect(peer.goodbye).toBeUndefined();
  });

  it('half-closed abuse: DATA after END_STREAM resets the stream with StreamClosed', () => {
    const { peer, server } = rawServer();
    let cancelled = false;
    server.unary('/t.T/Slow', (call) => call.onCancel(() => (cancelled = true)));
    peer.say(request(1, '/t.T/Slow'), message(1, 'x'), message(1, 'y'));
    expect(peer.resetOf(1)).toBe('StreamClosed');
    expect(cancelled).toBe(true);
  });

  it('half-closed abuse: too many frames on closed streams end the connection', () => {
    const { peer } = rawServer();
    peer.say(
      request(1, '/t.T/Echo'),
      message(1, 'x'),
      repeat(20_000, () => message(1, 'again')),
    );
    expect(peer.goodbye).toBe('EnhanceYourCalm: too many frames without effect');
  });

  it('half-closed abuse: headers after END_STREAM end the stream', () => {
    const { peer, server } = rawServer();
    server.unary('/t.T/Slow', () => undefined);
    peer.say(request(1, '/t.T/Slow'), message(1, 'x'), request(1, '/t.T/Slow'));
    expect(peer.resetOf(1)).toBe('StreamClosed');
  });

  it('streams above the limit are refused, and their calls are not started', () => {
    const { peer, server } = rawServer({ limits: { maxConcurrentStreams: 5 } });
    let begun = 0;
    server.stream('/t.T/Open', () => begun++);
    peer.say(repeat(8, (i) => request(2 * i + 1, '/t.T/Open')));
    expect(begun).toBe(5);
    expect([11, 13, 15].map((id) => peer.resetOf(id))).toEqual(['RefusedStream', 'RefusedStream', 'RefusedStream']);
    expect(peer.resetOf(9)).toBeUndefined();
  });

  it('large declared message sizes stay within the memory budget, and do not block other calls', () => {
    const { peer } = rawServer({ limits: { assemblyBudgetBytes: 4_000_000, maxMessageBytes: 2_000_000 } });
    const announced = Buffer.alloc(5);
    announced.writeUInt32BE(1_900_000, 1);
    peer.say(repeat(50, (i) => Buffer.concat([request(2 * i + 1, '/t.T/Echo'), frame(0, 0, 2 * i + 1, announced)])));
    const opened = peer.framesOf(8).filter(({ id }) => id !== 0);
    expect(opened).toHaveLength(2);
    peer.say(request(1001, '/t.T/Echo'), message(1001, 'small'));
    expect(peer.dataOf(1001)).toEqual(grpcMessage('small'));
    // After a reset, the next waiting message gets the memory.
    peer.say(numberFrame(3, 1, 8));
    expect(peer.framesOf(8).filter(({ id }) => id !== 0)).toHaveLength(3);
  });

  it('a client that sends no SETTINGS is disconnected', () => {
    const { peer, clock } = rawServer({}, 65_536, Buffer.from('PRI * HT'));
    clock.advance(21_000);
    expect(peer.goodbye).toBe('SettingsTimeout: the peer has sent no SETTINGS');
    expect(peer.closed).toBe(true);
  });
});

import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { METHODS } from '../../../../src/common/api/index.ts';
import type { Clock } from '../../../../src/common/base/clock.ts';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { gatewayRoute } from '../../../../src/server/api/gateway/grpc-backend.ts';
import { codecs } from '../../../../src/common/wire/messages/index.ts';
import type { UnaryCall } from '../../../../src/common/wire/grpc/call.ts';
import { GrpcServer } from '../../../../src/common/wire/grpc/server.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

/** The calls that one connection may have open. */
const MAX_CALLS = 2;

let timers: ManualClock;
let grpc: GrpcServer;
let http: Server;
let url: string;

beforeEach(async () => {
  // Time only passes when a test says so, but callbacks without a delay run by themselves.
  timers = new ManualClock();
  const clock: Clock = {
    nowMs: () => timers.nowMs(),
    wallMs: () => timers.wallMs(),
    after: (delayMs, callback) => timers.after(delayMs, callback),
    soon: (callback) => realClock().soon(callback),
    afterOthers: (callback) => realClock().afterOthers(callback),
  };
  grpc = new GrpcServer({ clock, limits: { maxConcurrentStreams: MAX_CALLS } });
  const route = gatewayRoute({ grpc, clock, maxBodyBytes: 1 << 20, certificatesAreLogins: () => false });
  http = createServer((request, response) => void route(request, response));
  await new Promise<void>((resolve) => http.listen(0, '127.0.0.1', resolve));
  url = `http://127.0.0.1:${(http.address() as AddressInfo).port}/v3/kv/range`;
});

afterEach(async () => {
  grpc.close();
  http.closeAllConnections();
  await new Promise((resolve) => http.close(resolve));
});

const post = (signal?: AbortSignal): Promise<Response> =>
  fetch(url, { method: 'POST', body: '{"key":"YQ=="}', ...(signal === undefined ? {} : { signal }) });

describe('the gateway on the client port', () => {
  it('cancels a call if its client disconnects', async () => {
    const arrived = new Promise<UnaryCall>((resolve) => grpc.unary(METHODS.range.path, resolve));
    const leaving = new AbortController();
    const answer = post(leaving.signal);
    const call = await arrived;
    expect(call.cancelled).toBe(false);
    leaving.abort();
    await expect(answer).rejects.toThrow();
    await expect.poll(() => call.cancelled).toBe(true);
  });

  it('pauses a stream while its client does not read', async () => {
    const block = codecs.SnapshotResponse.encode({ remainingBytes: 0, blob: Buffer.alloc(32 * 1024), version: '' });
    const blocks = 1000;
    let sent = 0;
    let isWaiting = false;
    grpc.stream(METHODS.snapshot.path, (call) => {
      const send = (): void => {
        isWaiting = false;
        while (sent < blocks) {
          sent++;
          if (!call.send(block)) {
            isWaiting = true;
            return;
          }
        }
        call.end();
      };
      call.onDrain(send);
      call.onMessage(send);
    });
    const answer = await fetch(url.replace('kv/range', 'maintenance/snapshot'), { method: 'POST', body: '{}' });
    let before = -1;
    await expect
      .poll(
        () => {
          const isStill = isWaiting && sent === before;
          before = sent;
          return isStill;
        },
        { interval: 200 },
      )
      .toBe(true);
    expect(sent).toBeLessThan(blocks);
    expect((await answer.text()).split('\n')).toHaveLength(blocks + 1);
    expect(sent).toBe(blocks);
  });

  it('responds with 504 when the Grpc-Timeout expires, and with 400 if that header is malformed', async () => {
    const arrived = new Promise<UnaryCall>((resolve) => grpc.unary(METHODS.range.path, resolve));
    const ask = (timeout: string): Promise<Response> =>
      fetch(url, { method: 'POST', body: '{"key":"YQ=="}', headers: { 'Grpc-Timeout': timeout } });
    const answer = ask('2S');
    expect((await arrived).deadlineMs).toBe(timers.nowMs() + 2000);
    timers.advance(3000);
    expect([(await answer).status, await (await answer).json()]).toEqual([
      504,
      { code: 4, error: 'context deadline exceeded', message: 'context deadline exceeded' },
    ]);
    const wrong = await ask('2 seconds');
    expect([wrong.status, await wrong.json()]).toMatchObject([
      400,
      { code: 3, message: 'invalid grpc-timeout: 2 seconds' },
    ]);
  });

  it('serves a client while other clients have more open calls than the stream limit', async () => {
    let waiting = 0;
    grpc.unary(METHODS.put.path, () => void waiting++);
    grpc.unary(METHODS.range.path, (call) => call.respond(new Uint8Array(0)));
    const leaving = new AbortController();
    const put = { method: 'POST', body: '{}', signal: leaving.signal };
    const others = Array.from({ length: 3 * MAX_CALLS }, () => fetch(url.replace('range', 'put'), put));
    await expect.poll(() => waiting).toBe(others.length);
    expect((await post()).status).toBe(200);
    leaving.abort();
    await Promise.allSettled(others);
  });

  it('stops reconnecting to a server that is shutting down', async () => {
    grpc.unary(METHODS.range.path, (call) => call.respond(new Uint8Array(0)));
    expect((await post()).status).toBe(200);
    let dialled = 0;
    const serve = grpc.serve.bind(grpc);
    grpc.serve = (...args) => {
      dialled++;
      serve(...args);
    };
    grpc.close();
    await expect.poll(async () => (await post()).status).toBe(503);
    const pass = async (seconds: number): Promise<void> => {
      for (let second = 1; second <= seconds; second++) {
        timers.advance(1_000);
        await new Promise((resolve) => setImmediate(resolve));
      }
    };
    // Every client notices at its next attempt that the server is stopping. There must be no further one.
    await pass(10);
    const dialledBefore = dialled;
    await pass(60);
    expect(dialled).toBe(dialledBefore);
  });

  it("counts a range response against the gRPC server's memory budget until the HTTP client reads it", async () => {
    const value = Buffer.alloc(1_000_000, 'v');
    const kvs = Array.from({ length: 40 }, () => ({ key: 'a', value }));
    grpc.unary(METHODS.range.path, (call) => call.respond(codecs.RangeResponse.encode({ kvs, count: 40 })));
    const response = await post();
    let lastBytes = -1;
    await expect.poll(() => lastBytes === (lastBytes = grpc.queued.bytes), { interval: 200 }).toBe(true);
    // The sockets' buffers take several megabytes.
    expect(lastBytes).toBeGreaterThan(20_000_000);
    const json = await response.json();
    expect(json.kvs.filter((kv) => kv.value === value.toString('base64')).length).toBe(40);
    expect(grpc.queued.bytes).toBe(0);
  });

  it('closes the connection if the gRPC call fails partway through a long HTTP response', async () => {
    const kvs = [{ key: 'a', value: Buffer.alloc(40_000_000) }];
    grpc.unary(METHODS.range.path, (call) => call.respond(codecs.RangeResponse.encode({ kvs })));
    const response = await post();
    grpc.close();
    await expect(response.text()).rejects.toThrow('terminated');
  });
});

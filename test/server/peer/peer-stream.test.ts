import { createServer, type Server } from 'node:http';
import { createServer as createTcp, type AddressInfo, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Clock } from '../../../src/common/base/clock.ts';
import { realClock } from '../../../src/common/platform/clock.ts';
import { silentLogger } from '../../../src/common/platform/log.ts';
import { MetricsRegistry } from '../../../src/server/metrics/registry.ts';
import { encodeFrameParts, FRAME_MESSAGE } from '../../../src/server/peer/frames.ts';
import { peerMetrics } from '../../../src/server/peer/peer-metrics.ts';
import { PeerStream } from '../../../src/server/peer/peer-stream.ts';
import { GONE } from '../../../src/server/peer/peer-http.ts';
import { ManualClock } from '../../support/manual-clock.ts';

/** The port of a peer. It accepts streams or refuses them with a status. */
class Port {
  readonly streams: Duplex[] = [];
  received = 0;
  refusals = 0;
  refuseWith: number | undefined;
  readonly #server: Server = createServer();

  async listen(): Promise<string> {
    this.#server.on('upgrade', (_request, socket: Duplex) => {
      socket.on('error', () => undefined);
      if (this.refuseWith !== undefined) {
        this.refusals++;
        socket.end(`HTTP/1.1 ${this.refuseWith} Refused\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`);
        return;
      }
      socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: etcdmark-peer\r\n\r\n');
      socket.on('data', (bytes: Buffer) => (this.received += bytes.length));
      this.streams.push(socket);
    });
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  close(): void {
    for (const stream of this.streams) stream.destroy();
    this.#server.close();
  }
}

let ports: Port[];
let stream: PeerStream | undefined;
let removals: number;
let connections: number;
let warnings: number;

const openPort = async (): Promise<{ port: Port; url: string }> => {
  const port = new Port();
  ports.push(port);
  return { port, url: await port.listen() };
};

const open = (url: string, clock: Clock = realClock()): PeerStream => {
  stream = new PeerStream([url], {
    identity: { clusterId: 1n, from: 1n, to: 2n },
    tls: undefined,
    clock,
    log: { ...silentLogger, warn: () => warnings++ },
    metrics: peerMetrics(new MetricsRegistry(), 1n, 2n),
    onFrame: () => true,
    onConnected: () => connections++,
    onLost: () => undefined,
    onRemoved: () => removals++,
  });
  return stream;
};

beforeEach(() => {
  ports = [];
  removals = 0;
  connections = 0;
  warnings = 0;
});

afterEach(() => {
  stream?.close();
  for (const port of ports) port.close();
});

describe('a stream to another member', () => {
  it('keeps the connection when the URLs change, and uses the new URL once that connection is lost', async () => {
    const [old, next] = [await openPort(), await openPort()];
    const opened = open(old.url);
    await expect.poll(() => opened.activeSinceMs).toBeDefined();
    opened.setUrls([next.url]);
    expect(opened.send(encodeFrameParts(FRAME_MESSAGE, [Buffer.from('still')]))).toBe(true);
    await expect.poll(() => old.port.received).toBeGreaterThan(0);
    expect(next.port.streams).toHaveLength(0);
    old.port.close();
    await expect.poll(() => next.port.streams).toHaveLength(1);
    expect(opened.url).toBe(next.url);
  });

  it('skips the reconnect delay when the peer is known to be running', async () => {
    const clock = new ManualClock();
    const { port, url } = await openPort();
    const waiting = open('http://127.0.0.1:1', clock);
    await expect.poll(() => warnings).toBe(1);
    waiting.setUrls([url]);
    expect(port.streams).toHaveLength(0);
    waiting.connectNow();
    waiting.connectNow();
    await expect.poll(() => connections).toBe(1);
    // An open connection is kept.
    waiting.connectNow();
    expect(port.streams).toHaveLength(1);
  });

  it('restarts a hanging connection attempt when the peer is known to be running', async () => {
    const silent = createTcp((socket) => socket.on('error', () => undefined).resume());
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    const accepted = new Promise((resolve) => silent.once('connection', resolve));
    const waiting = open(`http://127.0.0.1:${(silent.address() as AddressInfo).port}`, new ManualClock());
    await accepted;
    const { port, url } = await openPort();
    waiting.setUrls([url]);
    waiting.connectNow();
    await expect.poll(() => port.streams).toHaveLength(1);
    expect(warnings).toBe(0);
    await new Promise((resolve) => silent.close(resolve));
  });

  it.each(['http', 'https'])('times out after 5 s if an %s peer accepts but never responds', async (protocol) => {
    const sockets: Socket[] = [];
    const silent = createTcp((socket) => sockets.push(socket.on('error', () => undefined).resume()));
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    const clock = new ManualClock();
    open(`${protocol}://127.0.0.1:${(silent.address() as AddressInfo).port}`, clock);
    await expect.poll(() => sockets).toHaveLength(1);
    clock.advance(4999);
    expect(warnings).toBe(0);
    clock.advance(1);
    await expect.poll(() => warnings).toBe(1);
    await new Promise((resolve) => silent.close(resolve));
  });

  it('logs a warning for a malformed peer URL', () => {
    open('no URL', new ManualClock());
    expect(warnings).toBe(1);
  });

  it("reconnects after the peer rejects it, and reports this member's removal on HTTP 410", async () => {
    const { port, url } = await openPort();
    port.refuseWith = 412;
    const opened = open(url);
    await expect.poll(() => port.refusals).toBeGreaterThan(1);
    expect(opened.send(encodeFrameParts(FRAME_MESSAGE, [Buffer.from('x')]))).toBe(false);
    expect(removals).toBe(0);
    port.refuseWith = GONE;
    await expect.poll(() => removals).toBeGreaterThan(0);
  });
});

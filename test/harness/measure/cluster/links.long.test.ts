import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { startLinks } from '../../../../src/harness/measure/cluster/links.ts';
import { freePorts } from '../../../../src/harness/measure/cluster/ports.ts';

const RTT_MS = 30;

/** The port of a link to a server that sends back what it gets, or to a member that is down. */
async function link(isUp = true): Promise<number> {
  const [from, to] = (await freePorts(2)) as [number, number];
  const echo = createServer({ allowHalfOpen: true }, (socket) => socket.on('error', () => undefined).pipe(socket));
  if (isUp) await once(echo.listen(to, '127.0.0.1'), 'listening');
  const links = await startLinks({ rttMs: RTT_MS, routes: [{ from, to }] });
  onTestFinished(() => links.stop().then(() => void echo.close()));
  return from;
}

describe('the peer latency proxy', () => {
  it('delays every response by at least the configured RTT', async () => {
    const socket = connect(await link(), '127.0.0.1');
    for (let i = 0; i < 5; i++) {
      const startMs = performance.now();
      socket.write('ping');
      await once(socket, 'data');
      expect(performance.now() - startMs).toBeGreaterThanOrEqual(RTT_MS);
    }
    socket.destroy();
  });

  it('forwards a stream larger than its buffer completely and in order', async () => {
    const sent = randomBytes(16 * 1024 ** 2);
    const socket = connect(await link(), '127.0.0.1').end(sent);
    expect((await buffer(socket)).equals(sent)).toBe(true);
  });

  it('closes the connection to a member that is down', async () => {
    expect(await buffer(connect(await link(false), '127.0.0.1'))).toHaveLength(0);
  });

  it('fails to start if its port is taken', async () => {
    const from = await link();
    await expect(startLinks({ rttMs: 1, routes: [{ from, to: from }] })).rejects.toThrow(
      /peer latency proxy failed: .*EADDRINUSE/,
    );
  });
});

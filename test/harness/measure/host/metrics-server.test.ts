import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, it } from 'vitest';
import { serveMetrics } from '../../../../src/harness/measure/host/metrics-server.ts';

it.for(['', 'GET /metr'])(
  'closes the oldest idle connections that sent %j if too many are open, and keeps serving',
  async (sent, { onTestFinished }) => {
    const server = await serveMetrics({ host: '127.0.0.1', port: 0 }, () => 'up 1\n');
    onTestFinished(server.close);
    const closings: Promise<unknown>[] = [];
    for (let i = 0; i < 60; i++) {
      const socket = connect(server.port, '127.0.0.1').on('error', () => undefined);
      closings.push(new Promise((resolve) => socket.once('close', resolve)));
      await once(socket, 'connect');
      socket.write(sent);
    }
    expect(await (await fetch(`http://127.0.0.1:${server.port}/metrics`)).text()).toBe('up 1\n');
    await Promise.all(closings.slice(0, 11));
  },
);

/** Requests that once ended a member. After each of them the member must still answer. */
import { connect, type Socket } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { connectControl } from '../../../src/harness/measure/cluster/control/index.ts';
import { freePorts } from '../../../src/harness/measure/cluster/ports.ts';
import { Workbench, type BenchMember } from './clusters/support/workbench.ts';

describe('a member', () => {
  let bench: Workbench;
  let member: BenchMember;
  let metricsUrl: string;

  beforeAll(async () => {
    bench = new Workbench();
    metricsUrl = `http://127.0.0.1:${(await freePorts(1))[0]}`;
    member = await bench.member({ flags: [`--listen-metrics-urls=${metricsUrl}`] });
  });
  afterAll(() => bench.close());

  it.each(['//', 'http://[', '/\\[', '*', '/members/hashkv//', '/%', '/v3/kv/%'])(
    'responds with 4xx to the malformed request target %s on every port',
    async (target) => {
      for (const url of [member.clientUrl, member.peerUrl, metricsUrl]) {
        expect(await statusOf(url, target)).toMatch(/^HTTP\/1\.1 4\d\d /);
      }
      expect((await fetch(`${metricsUrl}/health`)).status).toBe(200);
      expect(member.process.log).not.toContain('failed to handle a request');
    },
  );
});

describe('a member limited to 400 file descriptors', () => {
  const bench = new Workbench();
  const sockets: Socket[] = [];
  afterAll(async () => {
    for (const socket of sockets) socket.destroy();
    await bench.close();
  });

  it('keeps accepting writes during a connection flood', async () => {
    const [metricsPort] = (await freePorts(1)) as [number];
    const member = await bench.member({
      wrapper: ['sh', '-c', 'ulimit -n 400 && exec "$@"', 'sh'],
      flags: [`--listen-metrics-urls=http://127.0.0.1:${metricsPort}`],
    });
    const client = connectControl({ endpoints: [member.endpoint], timeoutMs: 60_000 });
    await client.put({ key: 'a', value: Buffer.from('x') });
    const ports = [metricsPort, ...[member.clientUrl, member.peerUrl].map((url) => Number(new URL(url).port))];
    for (const port of ports) {
      for (let i = 0; i < 400; i++) {
        const socket = connect(port, '127.0.0.1').on('error', () => undefined);
        sockets.push(socket);
        await new Promise((resolve) => socket.once('connect', resolve).once('close', resolve));
      }
    }
    // Without a limit, the member would end when it opens its next log segment or syncs its directory.
    await member.process.waitForLine(/refused a connection on the peer endpoint, because too many are open/);
    // More than a segment of the log, which has 64 MB.
    const value = Buffer.alloc(1_000_000);
    for (let i = 0; i < 70; i++) await client.put({ key: 'a', value });
    client.close();
  });
});

/** The first line of the answer. `fetch` would change the target. */
function statusOf(url: string, target: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect(Number(new URL(url).port), '127.0.0.1');
    let text = '';
    socket.on('data', (chunk: Buffer) => (text += chunk.toString('latin1')));
    socket.on('error', reject);
    socket.on('close', () => resolve(text.split('\r\n')[0]!));
    socket.write(`GET ${target} HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n`);
  });
}

import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { realClock } from '../../../src/common/platform/clock.ts';
import { silentLogger } from '../../../src/common/platform/log.ts';
import { MetricsRegistry } from '../../../src/server/metrics/registry.ts';
import { ConnectionLimit } from '../../../src/common/wire/transport/connection-limit.ts';
import { parseUrl, type MemberUrl } from '../../../src/server/config/values.ts';
import type { PeerHandlers } from '../../../src/server/peer/transport.ts';
import { TcpTransport } from '../../../src/server/peer/tcp-transport.ts';

it('cancels snapshot transfers when it stops', async () => {
  let taken: () => void = () => undefined;
  const arrived = new Promise<void>((resolve) => (taken = resolve));
  const silent = createServer((request) => {
    request.resume();
    request.once('data', taken);
  });
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
  const transport = transportOf(1n);
  transport.setPeer(2n, [`http://127.0.0.1:${(silent.address() as AddressInfo).port}`]);
  const chunks = [new Uint8Array(1000)];
  const closed = new Promise<boolean>((resolve) =>
    transport.sendSnapshot(2n, {
      term: 2,
      metadata: { index: 5, term: 2, confState: { voters: [1n, 2n], learners: [] } },
      next: () => chunks.pop(),
      close: resolve,
    }),
  );
  await arrived;
  transport.stop(() => undefined);
  // Long before the timeout of 30 s.
  expect(await closed).toBe(false);
  silent.closeAllConnections();
  await new Promise((resolve) => silent.close(resolve));
});

it("uses a peer's inbound stream if it cannot connect to that peer", async () => {
  const taken = createServer();
  await new Promise<void>((resolve) => taken.listen(0, '127.0.0.1', resolve));
  const { port } = taken.address() as AddressInfo;
  await new Promise((resolve) => taken.close(resolve));
  const url = parseUrl('listen-peer-urls', `http://127.0.0.1:${port}`);
  const [known, hidden] = [transportOf(1n, [url]), transportOf(2n)];
  onTestFinished(() => {
    for (const transport of [known, hidden]) transport.stop(() => undefined);
  });
  await known.listen();
  const received: string[] = [];
  const handlers = (id: bigint): PeerHandlers => ({
    onMessage: ({ type, from }) => received.push(`${id} got ${type} from ${from}`),
    onReachable: (other) => received.push(`${id} reaches ${other}`),
    onUnreachable: () => undefined,
    onForward: (_from, request, answer) => answer(Buffer.concat([Buffer.from('answer to '), request])),
    onSnapshot: () => {
      throw new Error('no snapshots');
    },
  });
  known.start(handlers(1n));
  hidden.start(handlers(2n));
  // Nobody listens on the second member's URL.
  known.setPeer(2n, ['http://127.0.0.1:1']);
  hidden.setPeer(1n, [url.href]);
  await expect.poll(() => received).toEqual(expect.arrayContaining(['1 reaches 2', '2 reaches 1']));
  expect(known.activeSinceMs(2n)).toBeDefined();
  known.send([{ type: 'timeoutNow', from: 1n, to: 2n, term: 1 }]);
  hidden.send([{ type: 'timeoutNow', from: 2n, to: 1n, term: 1 }]);
  const ask = (transport: TcpTransport, to: bigint): Promise<string> =>
    new Promise((resolve) => transport.forward(to, Buffer.from('x'), 5000, (answer) => resolve(String(answer))));
  expect(await ask(known, 2n)).toBe('answer to x');
  expect(await ask(hidden, 1n)).toBe('answer to x');
  expect(received).toEqual(expect.arrayContaining(['2 got timeoutNow from 1', '1 got timeoutNow from 2']));
});

function transportOf(id: bigint, listenUrls: readonly MemberUrl[] = []): TcpTransport {
  return new TcpTransport({
    clusterId: 1n,
    id,
    listenUrls,
    serverTls: undefined,
    clientTls: undefined,
    allowed: { commonNames: [], hostnames: [] },
    connectionLimit: new ConnectionLimit(10, { count: 0 }, () => undefined),
    faults: { delayMs: 0, jitterMs: 0, lossRatio: 0 },
    clock: realClock(),
    random: seededRandom(1),
    log: silentLogger,
    registry: new MetricsRegistry(),
    isRemoved: () => false,
    onRemoved: () => undefined,
    onRequest: () => undefined,
  });
}

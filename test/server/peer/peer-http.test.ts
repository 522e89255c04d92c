import { createServer, type AddressInfo, type Socket } from 'node:net';
import { afterEach, expect, it, vi } from 'vitest';
import { askPeer } from '../../../src/server/peer/peer-http.ts';

afterEach(() => vi.useRealTimers());

it.each(['http', 'https'])('times out if a peer accepts an %s connection but never responds', async (protocol) => {
  let accept: (socket: Socket) => void = () => undefined;
  const accepted = new Promise<Socket>((resolve) => (accept = resolve));
  const silent = createServer((socket) => accept(socket.on('error', () => undefined).resume()));
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const { port } = silent.address() as AddressInfo;
  const asked = askPeer(`${protocol}://127.0.0.1:${port}`, '/members', { tls: undefined, timeoutMs: 600_000 });
  const refused = expect(asked).rejects.toThrow('no answer within 600000 ms');
  const socket = await accepted;
  vi.advanceTimersByTime(600_000);
  await refused;
  socket.destroy();
  await new Promise((resolve) => silent.close(resolve));
});

/**
 * Finds free TCP ports on the loopback interface. The range is below the ephemeral range (32768 to 60999 on Linux), so
 * only another server can take a port before it is used. On Linux, other users of this module cannot take it either:
 * each port stays reserved until this process exits, even while its member is down.
 */
import { randomInt } from 'node:crypto';
import { createServer, type ListenOptions, type Server, type AddressInfo } from 'node:net';
import { errorCode, OperationError } from '../../../common/base/errors.ts';

export interface PortRange {
  readonly first: number;
  readonly last: number;
}

const RANGE: PortRange = { first: 15_000, last: 32_000 };
/** Maximum attempts per port. */
const MAX_ATTEMPTS = 200;

/** Finds `count` free ports that no running process has reserved. Throws OperationError if there are not enough. */
export async function freePorts(count: number, range: PortRange = RANGE): Promise<number[]> {
  const held: Server[] = [];
  try {
    while (held.length < count) held.push(await bindFreePort(range));
    return held.map((server) => (server.address() as AddressInfo).port);
  } finally {
    await Promise.all(held.map(close));
  }
}

/** Returns `count` consecutive ports starting at `first`. Throws OperationError if one is in use. */
export async function consecutivePorts(first: number, count: number): Promise<number[]> {
  const ports = Array.from({ length: count }, (_, i) => first + i);
  for (const port of ports) {
    const server = await listen({ port, host: '127.0.0.1' });
    if (server === undefined) {
      throw new OperationError(
        `port ${port} is not available: the members need ports ${first} to ${first + count - 1}`,
      );
    }
    await close(server);
  }
  return ports;
}

async function bindFreePort({ first, last }: PortRange): Promise<Server> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const port = randomInt(first, last + 1);
    const release = await reservePort(port);
    if (release === undefined) continue;
    const server = await listen({ port, host: '127.0.0.1' });
    if (server !== undefined) return server;
    release();
  }
  throw new OperationError(`no free port found between ${first} and ${last} after ${MAX_ATTEMPTS} attempts`);
}

/**
 * Reserves a port by listening on an abstract Unix socket named after it. Such a socket has no file, is scoped to the
 * network namespace like a port, and disappears with the process. Returns undefined if another process holds the
 * reservation.
 */
async function reservePort(port: number): Promise<(() => void) | undefined> {
  if (process.platform !== 'linux') return () => undefined;
  const server = await listen({ path: `\0etcdmark-port-${port}` });
  server?.unref();
  return server && (() => void server.close());
}

/** Resolves to undefined if the address is in use. */
function listen(address: ListenOptions): Promise<Server | undefined> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', (error) => {
      if (errorCode(error) === 'EADDRINUSE' || errorCode(error) === 'EACCES') resolve(undefined);
      else reject(error);
    });
    server.listen(address, () => resolve(server));
  });
}

function close(server: Server): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()));
}

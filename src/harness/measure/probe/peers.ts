/**
 * Measures round trips to other members, for advice on the timeouts: the time to connect, and the time for a small request.
 *
 * Connecting takes one round trip between the kernels. The request is `GET /version` on an open connection, which etcd answers on
 * client and peer ports. If the port expects TLS, there are only the times to connect.
 */
import { connect, type Socket } from 'node:net';
import type { Clock } from '../../../common/base/clock.ts';
import { OperationError, UsageError, errorCode } from '../../../common/base/errors.ts';
import { pause } from '../../../common/platform/clock.ts';
import { type Interrupt, onInterrupt } from '../../../common/platform/interrupt.ts';
import type { Probe } from '../../results/run/index.ts';
import { latencyFrom, newHistogram, recordMs } from '../../results/histogram.ts';

const CONNECT_ERRORS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused; check that a member is running there',
  ENOTFOUND: 'unknown host name',
  EHOSTUNREACH: 'no route to host',
};

export type PeerRtt = NonNullable<Probe['peers']>[number];

interface PeerProbeOptions {
  /** `host:port` or `[v6]:port`. */
  readonly address: string;
  readonly connects?: number;
  readonly requests?: number;
  /** The pause between requests, which spreads the samples over time. */
  readonly everyMs?: number;
  readonly timeoutMs?: number;
}

/** Measures the peers one after another. All addresses are checked first. */
export async function probePeers(addresses: readonly string[], clock: Clock, signal: Interrupt): Promise<PeerRtt[]> {
  addresses.forEach(parseAddress);
  const peers: PeerRtt[] = [];
  for (const address of addresses) peers.push(await probePeer({ address }, clock, signal));
  return peers;
}

/** Measures one peer. Throws UsageError for an invalid address, and OperationError if the peer does not answer. */
export async function probePeer(options: PeerProbeOptions, clock: Clock, signal: Interrupt): Promise<PeerRtt> {
  const { address, connects = 20, requests = 200, everyMs = 10, timeoutMs = 5000 } = options;
  const { host, port } = parseAddress(address);
  const connectTimes = newHistogram();
  const requestTimes = newHistogram();
  let socket: Socket | undefined;
  try {
    for (let i = 0; i < connects && signal?.aborted !== true; i++) {
      socket?.destroy();
      const startMs = clock.nowMs();
      socket = await openConnection(host, port, address, timeoutMs, signal);
      recordMs(connectTimes, clock.nowMs() - startMs);
      await pause(clock, everyMs, signal);
    }
    for (let i = 0; i < requests && socket !== undefined && signal?.aborted !== true; i++) {
      const startMs = clock.nowMs();
      if (!(await sendRequest(socket, host, timeoutMs))) break;
      recordMs(requestTimes, clock.nowMs() - startMs);
      await pause(clock, everyMs, signal);
    }
  } finally {
    socket?.destroy();
  }
  return { address, connectMs: latencyFrom(connectTimes), requestMs: latencyFrom(requestTimes) };
}

export function parseAddress(address: string): { host: string; port: number } {
  const [, v6, name, digits] = /^(?:\[([0-9a-fA-F:.]+)\]|([^:\s/[\]]+)):(\d{1,5})\/?$/.exec(address) ?? [];
  const port = Number(digits);
  const host = v6 ?? name;
  if (host === undefined || port < 1 || port > 65_535) {
    throw new UsageError(`peer '${address}' is not HOST:PORT, such as 10.0.0.2:2380 or [fd00::2]:2380`);
  }
  return { host, port };
}

function openConnection(
  host: string,
  port: number,
  address: string,
  timeoutMs: number,
  signal: Interrupt,
): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, noDelay: true, timeout: timeoutMs });
    const refuse = (why: string): void => {
      socket.destroy();
      reject(new OperationError(`cannot connect to peer ${address}: ${why}`));
    };
    socket.once('connect', () => resolve(socket));
    socket.once(
      'close',
      onInterrupt(signal, () => refuse('interrupted')),
    );
    socket.once('timeout', () => refuse(`no response within ${timeoutMs} ms`));
    socket.on('error', (error) => refuse(CONNECT_ERRORS[errorCode(error) ?? ''] ?? error.message));
  });
}

/** Sends one request, and resolves to whether a complete response arrived, according to its Content-Length. */
function sendRequest(socket: Socket, host: string, timeoutMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    let received = '';
    const settle = (complete: boolean): void => {
      clearTimeout(timer);
      socket.removeListener('data', take);
      socket.removeListener('close', lost);
      resolve(complete);
    };
    const take = (chunk: Buffer): void => {
      received += chunk.toString('latin1');
      const end = received.indexOf('\r\n\r\n');
      const length = /\r\ncontent-length: *(\d+)/i.exec(received)?.[1];
      if (!received.startsWith('HTTP/1.') || received.length > 65_536) settle(false);
      else if (end !== -1) {
        if (length === undefined) settle(false);
        else if (received.length >= end + 4 + Number(length)) settle(true);
      }
    };
    const lost = (): void => settle(false);
    const timer = setTimeout(lost, timeoutMs);
    socket.on('data', take);
    socket.once('close', lost);
    socket.write(`GET /version HTTP/1.1\r\nHost: ${host}\r\n\r\n`);
  });
}

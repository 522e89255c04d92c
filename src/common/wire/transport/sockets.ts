/** TCP connections as byte duplexes. */
import { rmSync, statSync } from 'node:fs';
import { connect, createServer, type OnReadOpts, type Server, type Socket } from 'node:net';
import { errorMessage } from '../../base/errors.ts';
import {
  formatAddress,
  type Address,
  type Duplex,
  type DuplexHandler,
  type Listener,
  type Network,
} from '../../base/network.ts';

/** Not lower than Node's own high-water mark, or else Node would not emit 'drain' after `write` returned false. */
const HIGH_WATER_BYTES = 65_536;
const READ_BYTES = 65_536;

/** A TCP or TLS socket of Node as a byte duplex. */
export class SocketDuplex implements Duplex {
  private readonly socket: Socket;
  private handler: DuplexHandler | undefined;
  private error: Error | undefined;

  /** `explain` may replace an error of the socket by one that is easier to understand. */
  constructor(socket: Socket, explain: (error: Error) => Error = (error) => error) {
    this.socket = socket;
    // Without this listener, an error before `attach` would end the process.
    socket.on('error', (error) => (this.error = explain(error)));
  }

  attach(handler: DuplexHandler): void {
    this.handler = handler;
    const { socket } = this;
    socket.on('drain', () => handler.onDrain());
    socket.on('end', () => handler.onEnd());
    socket.on('close', () => handler.onClose(this.error));
    socket.on('data', (chunk: Buffer) => handler.onData(chunk));
  }

  /** Takes bytes from Node's `onread`, which are valid only during the call. */
  takeRead(chunk: Uint8Array): void {
    this.handler?.onData(chunk);
  }

  write(bytes: Uint8Array): boolean {
    if (!this.socket.writable) return true;
    this.socket.write(bytes);
    return this.socket.writableLength < HIGH_WATER_BYTES;
  }

  get pendingBytes(): number {
    return this.socket.writableLength;
  }

  end(): void {
    if (!this.socket.writableEnded) this.socket.end();
  }

  destroy(): void {
    this.socket.destroy();
  }

  pause(): void {
    this.socket.pause();
  }

  resume(): void {
    this.socket.resume();
  }
}

/**
 * Opens a connection that reads everything into the same buffer, which avoids an allocation per read. `open` must pass `onread`
 * to the new socket.
 */
export function connectDuplex(open: (onread: OnReadOpts) => Socket, explain?: (error: Error) => Error): Duplex {
  let duplex: SocketDuplex | undefined = undefined;
  const socket = open({
    buffer: Buffer.allocUnsafeSlow(READ_BYTES),
    callback: (bytes: number, buffer: Uint8Array) => {
      duplex?.takeRead(buffer.subarray(0, bytes));
      return true;
    },
  });
  duplex = new SocketDuplex(socket, explain);
  return duplex;
}

export function tcpNetwork(): Network {
  return {
    connect: ({ host, port }, onConnected) =>
      connectDuplex((onread) => connect({ host, port, noDelay: true, onread }).on('connect', onConnected)),
    listen: listenTcp,
  };
}

/** Listens on a TCP port, or on the Unix socket with the path `host` if there is no port. */
export function listenAt(server: Server, host: string, port: number | undefined, onListening: () => void): void {
  if (port !== undefined) {
    server.listen(port, host, onListening);
    return;
  }
  if (statSync(host, { throwIfNoEntry: false })?.isSocket() !== true) {
    server.listen(host, onListening);
    return;
  }
  // A process that was killed leaves its socket behind, which refuses connections.
  const other = connect(host, () => {
    other.destroy();
    server.emit('error', new Error('another process listens on this socket; stop it, or choose another path'));
  });
  other.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'ECONNREFUSED') rmSync(host, { force: true });
    server.listen(host, onListening);
  });
}

function listenTcp(
  address: Address,
  onConnection: (duplex: Duplex, remoteAddress: string) => void,
  onReady: (bound: Address | Error) => void,
): Listener {
  const server = createServer({ noDelay: true }, (socket) => {
    onConnection(new SocketDuplex(socket), remoteAddressOf(socket));
  });
  server.on('error', (error) => onReady(new Error(`${formatAddress(address)}: ${errorMessage(error)}`)));
  server.listen(address.port, address.host, () => {
    const bound = server.address();
    if (bound !== null && typeof bound === 'object') onReady({ host: bound.address, port: bound.port });
  });
  return { close: () => void server.close() };
}

/** Returns the remote address as `host:port`. The port is 0 if the peer has disconnected. */
export function remoteAddressOf(socket: Socket): string {
  return formatAddress({ host: socket.remoteAddress ?? '', port: socket.remotePort ?? 0 });
}

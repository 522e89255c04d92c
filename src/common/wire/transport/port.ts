/**
 * One port for gRPC and HTTP/1.1, like etcd's. The protocol is detected from the first bytes of a plaintext connection,
 * and negotiated by ALPN over TLS. With `alsoPlain`, a TLS port also serves plaintext connections.
 *
 * An HTTP/2 request over TLS that is not gRPC goes to the HTTP listener, because `curl https://.../health` uses HTTP/2. Over
 * plain HTTP/2, every request is gRPC.
 */
import { createServer as createHttpServer, type RequestListener, type Server as HttpServer } from 'node:http';
import { createServer as createTcpServer, type Server as TcpServer, type Socket } from 'node:net';
import { createServer as createTlsServer, type Server as TlsServer, TLSSocket } from 'node:tls';
import { errorMessage, OperationError } from '../../base/errors.ts';
import { PREFACE } from '../http2/protocol.ts';
import type { PeerInfo } from '../grpc/call.ts';
import type { GrpcServer } from '../grpc/server.ts';
import type { ConnectionLimit } from './connection-limit.ts';
import { bridgeToHttp } from './http-bridge.ts';
import { guardListener } from './http-requests.ts';
import { listenAt, remoteAddressOf, SocketDuplex } from './sockets.ts';
import {
  followCertificates,
  rejectClients,
  type RejectedConnection,
  type ServerTlsFiles,
  serverTlsOptions,
} from './tls.ts';

export interface PortOptions {
  readonly host: string;
  /** 0 for any free port. Undefined if `host` is the path of a Unix socket. */
  readonly port: number | undefined;
  readonly grpc: GrpcServer;
  readonly http: RequestListener;
  readonly connectionLimit?: ConnectionLimit;
  /** Must call `done` once the server is ready. Clients that connect earlier wait until then. */
  readonly whenReady?: (done: () => void) => void;
  readonly tls?: ServerTlsFiles;
  /** With `tls`, serve plain connections on the same port too. */
  readonly alsoPlain?: boolean;
  /** Called for each rejected TLS connection. */
  readonly onRejected?: (connection: RejectedConnection) => void;
  /** Called if reloading changed TLS files fails. The previous certificates stay in use. */
  readonly onStaleTls?: (error: Error) => void;
}

/** How long a client may take to send its first bytes. Node has the same limit for HTTP headers. */
const FIRST_BYTES_TIMEOUT_MS = 60_000;
const TLS_HANDSHAKE_RECORD = 0x16;
const ALPN_PROTOCOLS = ['h2', 'http/1.1'];

/** Opens a port. Rejects with OperationError if the port is not available or a TLS file cannot be used. */
export function listen(options: PortOptions): Promise<Port> {
  return new Promise((resolve, reject) => {
    const port = new Port(options);
    port.start(() => resolve(port), reject);
  });
}

export class Port {
  private readonly options: PortOptions;
  private readonly tcp: TcpServer;
  private readonly http: HttpServer;
  private readonly tls: TlsServer | undefined;
  private readonly sockets = new Set<Socket>();
  /** Connections accepted before the server is ready. Undefined once it is ready. */
  private early: Socket[] | undefined;

  constructor(options: PortOptions) {
    this.options = options;
    this.http = createHttpServer(
      guardListener(options.http, (error, target) => options.grpc.reportHandlerError(error, target)),
    );
    this.tls = options.tls === undefined ? undefined : this.createTls(options.tls);
    this.tcp = createTcpServer({ noDelay: true }, (socket) => this.accept(socket));
    this.early = options.whenReady && [];
    options.whenReady?.(() => {
      const waiting = this.early ?? [];
      this.early = undefined;
      for (const socket of waiting) if (!socket.destroyed) this.begin(socket);
    });
  }

  /** The number of the port. */
  get port(): number {
    const address = this.tcp.address();
    return address !== null && typeof address === 'object' ? address.port : 0;
  }

  start(onListening: () => void, onError: (error: Error) => void): void {
    const { host, port } = this.options;
    const place = port === undefined ? host : `${host}:${port}`;
    this.tcp.once('error', (error) => onError(new OperationError(`cannot listen on ${place}: ${errorMessage(error)}`)));
    listenAt(this.tcp, host, port, () => {
      // The HTTP server never listens itself. This event starts its timeouts for slow clients.
      this.http.emit('listening');
      onListening();
    });
  }

  /** Stops accepting connections and closes idle HTTP connections. Use `GrpcServer.drain` for gRPC connections. */
  close(): void {
    this.tcp.close();
    this.http.close();
  }

  /** Accepts no more connections and ends all existing ones at once. */
  destroy(): void {
    this.close();
    this.options.grpc.close();
    for (const socket of this.sockets) socket.destroy();
  }

  private createTls(files: ServerTlsFiles): TlsServer {
    const server = createTlsServer({ ...serverTlsOptions(files), ALPNProtocols: ALPN_PROTOCOLS });
    followCertificates(server, files, this.options.onStaleTls ?? (() => undefined));
    rejectClients(server, { ...files, onRejected: this.options.onRejected ?? (() => undefined) });
    server.on('secureConnection', (socket: TLSSocket) => {
      if (!socket.destroyed) this.acceptSecure(socket);
    });
    return server;
  }

  private accept(socket: Socket): void {
    if (this.options.connectionLimit?.admit(socket) === false) return;
    this.sockets.add(socket);
    socket.on('close', () => this.sockets.delete(socket));
    socket.on('error', () => socket.destroy());
    if (this.early === undefined) this.begin(socket);
    else this.early.push(socket);
  }

  private begin(socket: Socket): void {
    if (this.tls !== undefined && this.options.alsoPlain !== true) this.tls.emit('connection', socket);
    else this.detectProtocol(socket);
  }

  /** Peeks at a connection's first bytes, and hands the socket to the server for the detected protocol. */
  private detectProtocol(socket: Socket): void {
    socket.setTimeout(FIRST_BYTES_TIMEOUT_MS, () => socket.destroy());
    let seen = Buffer.alloc(0);
    const look = (): void => {
      const chunk = socket.read() as Buffer | null;
      if (chunk === null) return;
      seen = Buffer.concat([seen, chunk]);
      const isTls = this.tls !== undefined && seen[0] === TLS_HANDSHAKE_RECORD;
      const compared = Math.min(seen.length, PREFACE.length);
      const isHttp2 = seen.subarray(0, compared).equals(PREFACE.subarray(0, compared));
      if (isHttp2 && compared < PREFACE.length) return;
      socket.off('readable', look);
      socket.setTimeout(0);
      socket.removeAllListeners('timeout');
      socket.unshift(seen);
      if (isTls) this.tls?.emit('connection', socket);
      else if (isHttp2) this.serve(socket, { remoteAddress: remoteAddressOf(socket), encrypted: false });
      else this.http.emit('connection', socket);
    };
    socket.on('readable', look);
  }

  private acceptSecure(socket: TLSSocket): void {
    this.sockets.add(socket);
    socket.on('close', () => this.sockets.delete(socket));
    socket.on('error', () => socket.destroy());
    if (socket.alpnProtocol !== 'h2') {
      this.http.emit('connection', socket);
      return;
    }
    const commonName = commonNameOf(socket);
    const remoteAddress = remoteAddressOf(socket);
    const peer: PeerInfo = { remoteAddress, encrypted: true, ...(commonName === undefined ? {} : { commonName }) };
    this.serve(socket, peer);
  }

  private serve(socket: Socket, peer: PeerInfo): void {
    const other = peer.encrypted ? bridgeToHttp(this.http, peer) : undefined;
    this.options.grpc.serve(new SocketDuplex(socket), peer, other);
  }
}

/** The name in the verified certificate of a client, which may be empty. Undefined without a certificate. */
export function commonNameOf(socket: Socket & { readonly commonName?: string }): string | undefined {
  // `bridgeToHttp` sets `commonName` on the streams that it forwards from HTTP/2.
  if (socket.commonName !== undefined) return socket.commonName;
  if (!(socket instanceof TLSSocket) || !socket.authorized) return undefined;
  // Node's types say that the subject is always there. Without a client certificate the object is empty.
  const { subject } = socket.getPeerCertificate() as { subject?: { CN?: string | string[] } };
  const name = subject?.CN ?? (subject && '');
  return Array.isArray(name) ? name[0] : name;
}

/** The HTTP and HTTPS ports of a member, except the client port that serves gRPC too. */
import { createServer as createHttp, type IncomingMessage, type RequestListener, type Server } from 'node:http';
import { createServer as createHttps } from 'node:https';
import { createServer as createTcp, type Server as TcpServer, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { errorCode, OperationError } from '../../common/base/errors.ts';
import type { Logger } from '../../common/platform/log.ts';
import type { ConnectionLimit } from '../../common/wire/transport/connection-limit.ts';
import { guardListener, type RequestFailureListener } from '../../common/wire/transport/http-requests.ts';
import { listenAt } from '../../common/wire/transport/sockets.ts';
import { serverTlsOptions, type ServerTlsFiles, type RejectedConnection } from '../../common/wire/transport/tls.ts';
import { followCertificates, rejectClients } from '../../common/wire/transport/tls.ts';
import type { MemberUrl } from '../config/values.ts';

type UpgradeListener = (request: IncomingMessage, socket: Duplex, head: Buffer) => void;

export interface HttpPortOptions {
  readonly url: MemberUrl;
  readonly tls: ServerTlsFiles | undefined;
  /** Returns an error to reject a client even though its certificate is valid. */
  readonly refuse?: (socket: TLSSocket) => Error | undefined;
  readonly onRejected: (connection: RejectedConnection) => void;
  readonly onRequest: RequestListener;
  /** Handles HTTP upgrades. If absent, an upgrade is treated as an ordinary request. */
  readonly onUpgrade?: UpgradeListener;
  readonly connectionLimit: ConnectionLimit;
  readonly log: Logger;
}

/** Opens the port. The returned function closes it and all its connections. Rejects if the URL cannot be listened on. */
export async function openHttpPort(options: HttpPortOptions): Promise<() => void> {
  const { url, tls, refuse, onRejected, onRequest, onUpgrade, connectionLimit, log } = options;
  let server: Server;
  if (url.secure && tls !== undefined) {
    const secure = createHttps(serverTlsOptions(tls));
    followCertificates(secure, tls, logStaleTls(log));
    rejectClients(secure, { crlFile: tls.crlFile, ...(refuse && { refuse }), onRejected });
    server = secure;
  } else server = createHttp();
  const onFailure = logFailedRequest(log);
  server.on('request', guardListener(onRequest, onFailure));
  if (onUpgrade !== undefined) {
    server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
      try {
        onUpgrade(request, socket, head);
      } catch (error) {
        onFailure(error, request.url ?? '');
        socket.destroy();
      }
    });
  }
  // Track the sockets, because closeAllConnections() misses connections that are still in their TLS handshake.
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => {
    if (!connectionLimit.admit(socket)) return;
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
  });
  await listenOn(server, url);
  return () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
}

/** Rejects if one of the URLs cannot be listened on. Another process may still take the port after this check. */
export async function assertPortsFree(urls: readonly MemberUrl[]): Promise<void> {
  for (const url of urls) {
    const server = createTcp();
    await listenOn(server, url);
    await new Promise((resolve) => server.close(resolve));
  }
}

function listenOn(server: TcpServer, { host, port, href }: MemberUrl): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', (error) => {
      const reason = errorCode(error) === 'EADDRINUSE' ? 'address already in use' : error.message;
      reject(new OperationError(`cannot listen on ${href}: ${reason}`));
    });
    listenAt(server, host, port, resolve);
  });
}

/** Logs a connection that TLS rejected, as etcd does. The client itself may only see a closed connection. */
export function logRejected(log: Logger, endpoint: 'client' | 'peer'): (connection: RejectedConnection) => void {
  return ({ remoteAddress, serverName, error }) =>
    log.warn(`rejected connection on ${endpoint} endpoint`, {
      'remote-addr': remoteAddress,
      'server-name': serverName,
      error: error.message,
    });
}

/** Logs that changed certificates cannot be used. */
export function logStaleTls(log: Logger): (error: Error) => void {
  return (error) => log.error('cannot use the new certificates, so the old ones stay in use', { error: error.message });
}

export const FAILED_REQUEST = 'failed to handle a request';

/** Logs an unexpected error while a request was handled. The request has failed, but the member goes on. */
export function logFailedRequest(log: Logger): RequestFailureListener {
  return (error, target) =>
    log.error(FAILED_REQUEST, {
      target,
      error: error instanceof Error ? (error.stack ?? error.message) : String(error),
    });
}

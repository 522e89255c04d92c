/**
 * Passes HTTP/2 requests that are not gRPC to a server of `node:http`. It speaks HTTP/1.1 to that server over an in-memory
 * connection, so the server's listener sees an ordinary request.
 */
import { request as httpRequest } from 'node:http';
import type { IncomingMessage, Server as HttpServer } from 'node:http';
import { Duplex } from 'node:stream';
import { errorMessage } from '../../base/errors.ts';
import type { PeerInfo } from '../grpc/call.ts';
import type { RequestHeaders } from '../grpc/headers.ts';
import type { PlainExchange, PlainHandler } from '../grpc/plain-exchange.ts';

/**
 * The `Trailer` header is not forwarded, and neither are the trailers that it announces. Node throws if the header is
 * set and the body is not chunked.
 */
const TRAILER = 'trailer';

/** HTTP/1.1 fields that HTTP/2 does not allow (RFC 9113 section 8.2.2). */
const HOP_BY_HOP = new Set(['connection', 'keep-alive', 'proxy-connection', 'transfer-encoding', 'upgrade']);

export function bridgeToHttp(server: HttpServer, peer: PeerInfo): PlainHandler {
  return (exchange) => {
    const [near, far] = streamPair(peer);
    server.emit('connection', far);
    try {
      forward(exchange, near);
    } catch (error) {
      // Forwarding can throw, because HTTP/2 allows characters in methods, paths and headers that HTTP/1.1 does not.
      near.destroy();
      exchange.respond(400, [['content-type', 'text/plain; charset=utf-8']]);
      exchange.write(Buffer.from(`Bad Request: ${errorMessage(error)}\n`));
      exchange.end();
    }
  };
}

function forward(exchange: PlainExchange, connection: Duplex): void {
  const { headers } = exchange;
  const request = httpRequest({
    createConnection: () => connection,
    method: headers.method,
    path: headers.path,
    headers: http1Headers(headers, !exchange.remoteEnded),
    setHost: false,
  });
  let response: IncomingMessage | undefined;
  request.on('response', (incoming) => {
    response = incoming;
    answer(exchange, incoming);
  });
  request.on('error', () => exchange.abort());
  exchange.listen({
    onBody: (chunk) => {
      const bytes = chunk.length;
      request.write(Buffer.from(chunk), () => exchange.consumed(bytes));
    },
    onBodyEnd: () => request.end(),
    onDrain: () => response?.resume(),
    onCancel: () => connection.destroy(),
  });
}

function http1Headers(
  { authority, contentType, metadata }: RequestHeaders,
  hasBody: boolean,
): Record<string, string | string[]> {
  const headers: Record<string, string | string[]> = { host: authority, connection: 'close' };
  if (contentType !== '') headers['content-type'] = contentType;
  // Without chunked encoding, the server would parse the body of a GET as another request.
  if (hasBody) headers['transfer-encoding'] = 'chunked';
  for (const [name, value] of metadata) {
    if (name === TRAILER) continue;
    const known = Object.hasOwn(headers, name) ? headers[name] : undefined;
    headers[name] = known === undefined ? value : [known, value].flat();
  }
  return headers;
}

function answer(exchange: PlainExchange, response: IncomingMessage): void {
  const fields: [string, string][] = [];
  for (let i = 0; i < response.rawHeaders.length; i += 2) {
    const name = response.rawHeaders[i]!.toLowerCase();
    if (!HOP_BY_HOP.has(name)) fields.push([name, response.rawHeaders[i + 1]!]);
  }
  exchange.respond(response.statusCode ?? 500, fields);
  response.on('data', (chunk: Buffer) => {
    if (!exchange.write(chunk)) response.pause();
  });
  response.on('end', () => exchange.end());
  response.on('error', () => exchange.abort());
}

/** Returns two connected streams. The second has the socket properties that identify the client. */
function streamPair(peer: PeerInfo): [Duplex, Duplex] {
  const near = new PairedStream();
  const far = new PairedStream();
  near.other = far;
  far.other = near;
  return [near, Object.assign(far, peer)];
}

class PairedStream extends Duplex {
  other: PairedStream | undefined;
  private resumeWriting: (() => void) | undefined;

  override _read(): void {
    const resume = this.resumeWriting;
    this.resumeWriting = undefined;
    resume?.();
  }

  override _write(chunk: Buffer, _encoding: string, callback: () => void): void {
    const { other } = this;
    if (other === undefined || other.push(chunk)) callback();
    else other.resumeWriting = callback;
  }

  override _final(callback: () => void): void {
    this.other?.push(null);
    callback();
  }

  override _destroy(_error: Error | null, callback: (error: null) => void): void {
    const { other } = this;
    this.other = undefined;
    // Deferred, so that the two streams do not destroy each other recursively.
    setImmediate(() => other?.destroy());
    callback(null);
  }
}

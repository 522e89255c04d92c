/**
 * Connects the JSON gateway to the gRPC server of the same member, over connections in memory. So its requests are checked and
 * counted like all others.
 */
import type { Duplex } from 'node:stream';
import { GATEWAY_HEADER } from '../../auth/access.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { asError } from '../../../common/base/errors.ts';
import { ApiError, type Method } from '../../../common/api/index.ts';
import { isGatewayPath, serveGateway, type GatewayBackend, type GatewayCall } from './gateway.ts';
import {
  ClientPool,
  GrpcError,
  memoryPair,
  Metadata,
  PreparedMethod,
  type CallOptions,
  type GrpcServer,
} from '../../../common/wire/index.ts';
import { DEFAULT_LIMITS } from '../../../common/wire/http2/limits.ts';
import { commonNameOf } from '../../../common/wire/transport/port.ts';
import type { HttpRoute } from '../http/client-port.ts';

export interface GatewayOptions {
  readonly grpc: GrpcServer;
  readonly clock: Clock;
  readonly maxBodyBytes: number;
  /**
   * Whether users authenticate with client certificates. The gateway does not support that, so it then rejects clients
   * whose certificate has a common name.
   */
  readonly certificatesAreLogins: () => boolean;
}

/** Source: etcd v3.6 server/embed/serve.go. */
const IGNORED_NAME =
  'CommonName of client sending a request against gateway will be ignored and not used as expected\n';

export function gatewayRoute(options: GatewayOptions): HttpRoute {
  const { maxBodyBytes, certificatesAreLogins } = options;
  const backends = new WeakMap<Duplex, GatewayBackend>();
  const methods = new Map<string, PreparedMethod>();
  /** Every client has its own connection to the gRPC server. So a client that uses up its limits does not block the others. */
  const backendFor = (client: Duplex): GatewayBackend => {
    let backend = backends.get(client);
    if (backend === undefined) {
      const pool = connectTo(options);
      client.once('close', () => pool.close());
      backend = gatewayBackend(pool, options.clock, methods);
      backends.set(client, backend);
    }
    return backend;
  };
  return (request, response) => {
    const path = (request.url ?? '').split('?')[0] ?? '';
    if (!isGatewayPath(path)) return false;
    if (certificatesAreLogins() && (commonNameOf(request.socket) ?? '') !== '') {
      response.writeHead(400, { 'Content-Type': 'text/plain; charset=utf-8', 'X-Content-Type-Options': 'nosniff' });
      response.end(IGNORED_NAME);
      return true;
    }
    serveGateway(backendFor(request.socket), request, response, maxBodyBytes).catch((error: unknown) => {
      response.destroy(asError(error));
    });
    return true;
  };
}

function connectTo({ grpc, clock }: GatewayOptions): ClientPool {
  const pool: ClientPool = new ClientPool({
    endpoints: [{ host: 'localhost', port: 0 }],
    connections: 1,
    // A stalled call buffers one HTTP/2 flow-control window here, outside the server's response memory budget.
    limits: { streamWindowBytes: DEFAULT_LIMITS.streamWindowBytes },
    clock,
    network: {
      connect: (_address, onConnected) => {
        const [near, far] = memoryPair(clock);
        // Close the connection pool if the server is stopping. Otherwise it would keep reconnecting, and the process
        // would not exit.
        if (grpc.isGoingAway) clock.soon(() => pool.close());
        grpc.serve(far, { remoteAddress: 'gateway', encrypted: false });
        clock.soon(onConnected);
        return near;
      },
    },
  });
  return pool;
}

function gatewayBackend(pool: ClientPool, clock: Clock, methods: Map<string, PreparedMethod>): GatewayBackend {
  const prepared = (path: string): PreparedMethod => {
    let method = methods.get(path);
    if (method === undefined) {
      method = new PreparedMethod(path);
      methods.set(path, method);
    }
    return method;
  };
  const optionsOf = (call: GatewayCall): CallOptions => {
    const metadata = metadataOf(call);
    return call.timeoutMs === undefined ? { metadata } : { metadata, deadlineMs: clock.nowMs() + call.timeoutMs };
  };
  return {
    invoke: (method, request, call) =>
      streamCall(pool, prepared(method.path), method, [request], call, optionsOf(call)),
    stream: (method, requests, call) =>
      streamCall(pool, prepared(method.path), method, requests, call, optionsOf(call)),
  };
}

/** Cancels the call if the HTTP client disconnects. */
async function* streamCall(
  pool: ClientPool,
  prepared: PreparedMethod,
  method: Method,
  requests: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  call: GatewayCall,
  options: CallOptions,
): AsyncIterable<Uint8Array> {
  const queue = new MessageQueue((isFull) => (isFull ? stream.pause() : stream.resume()));
  const stream = pool.stream(
    prepared,
    {
      isPiecewise: method.streaming === 'unary',
      onMessage: (message) => queue.push(Buffer.from(message)),
      onEnd: (error) => queue.end(error && asApiError(error)),
    },
    options,
  );
  const cancel = (): void => stream.cancel();
  call.signal.addEventListener('abort', cancel, { once: true });
  if (call.signal.aborted) cancel();
  const sending = (async () => {
    for await (const request of requests) stream.send(request);
    stream.halfClose();
  })();
  sending.catch((error: unknown) => {
    queue.end(asError(error));
    stream.cancel();
  });
  try {
    yield* queue;
    // Rethrow any error from reading the request, even if the response stream ended successfully.
    if (method.streaming !== 'bidi') await sending;
  } finally {
    call.signal.removeEventListener('abort', cancel);
    stream.cancel();
  }
}

function metadataOf({ token }: GatewayCall): Metadata {
  const marked = Metadata.of({ [GATEWAY_HEADER]: 'application/json' });
  return token === undefined ? marked : marked.with('token', token);
}

function asApiError(error: unknown): Error {
  if (error instanceof GrpcError) return new ApiError('other', error.code, error.message);
  return asError(error);
}

/**
 * The gRPC stream pauses when more than this is buffered for a slow HTTP client. Assumed: four default HTTP/2 windows.
 */
const MAX_WAITING_BYTES = 256 * 1024;

/** Turns callbacks into an async iterable. `onFull` tells the producer when to pause and resume. */
class MessageQueue implements AsyncIterable<Uint8Array> {
  readonly #onFull: (isFull: boolean) => void;
  readonly #messages: Uint8Array[] = [];
  #waitingBytes = 0;
  #isFull = false;
  #isEnded = false;
  #error: Error | undefined;
  #wake: (() => void) | undefined;

  constructor(onFull: (isFull: boolean) => void) {
    this.#onFull = onFull;
  }

  push(message: Uint8Array): void {
    this.#messages.push(message);
    this.#count(message.length);
    this.#wake?.();
  }

  /** Ends the queue. Only the first call has an effect. */
  end(error: Error | undefined): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#error = error;
    this.#wake?.();
  }

  async *[Symbol.asyncIterator](): AsyncIterator<Uint8Array> {
    for (;;) {
      const message = this.#messages.shift();
      if (message !== undefined) {
        this.#count(-message.length);
        yield message;
      } else if (this.#isEnded) {
        if (this.#error !== undefined) throw this.#error;
        return;
      } else {
        await new Promise<void>((resolve) => (this.#wake = resolve));
        this.#wake = undefined;
      }
    }
  }
  #count(bytes: number): void {
    this.#waitingBytes += bytes;
    const isFull = this.#waitingBytes > MAX_WAITING_BYTES;
    if (isFull === this.#isFull) return;
    this.#isFull = isFull;
    this.#onFull(isFull);
  }
}

/**
 * The load client built on this project's own gRPC implementation. While a connection is down, its calls use another
 * one, as in etcd's client balancer. An unsent call is retried until its deadline. A call that was sent but got no
 * response fails.
 */
import { GrpcCode, METHODS } from '../../../../common/api/index.ts';
import type { Clock } from '../../../../common/base/clock.ts';
import { errorMessage } from '../../../../common/base/errors.ts';
import type { Network } from '../../../../common/base/network.ts';
import {
  type CallOptions,
  type ClientConnection,
  ClientPool,
  type GrpcError,
  Metadata,
  type OutgoingMessage,
  PreparedMethod,
  UnaryClientCall,
} from '../../../../common/wire/index.ts';
import { codecs } from '../../../../common/wire/messages/index.ts';
import type { LoadMethod, LoadRequest } from '../../../workload/index.ts';
import { NO_REPLY, RequestMessage, dispatchWatchResponse, decodeReply, loadError, CODECS } from './messages.ts';
import { RangeSkimmer } from './range-skimmer.ts';
import type { LoadCaller, LoadClient, LoadClientOptions } from './types.ts';
import { mapDefined } from '../../../../common/base/defined.ts';

/** Delay before a call that was never sent is tried again. Source: etcd clientv3, defaultBackoffWaitBetween. */
const RESEND_MS = 25;
/** Source: kube-apiserver's etcd client (storagebackend/factory): keepaliveTime 30 s, keepaliveTimeout 10 s. */
const KEEPALIVE = { keepaliveTimeMs: 30_000, keepaliveTimeoutMs: 10_000 };
/** A list of large values can reach any size. Source: defaultMaxCallRecvMsgSize in etcd's client/v3/options.go. */
const MAX_RESPONSE_BYTES = 2 ** 31 - 1;

export function leanLoadClient(
  options: LoadClientOptions,
  clock: Clock,
  network: Pick<Network, 'connect'>,
): LoadClient {
  const metadata = options.token === undefined ? Metadata.empty : Metadata.of({ token: options.token });
  const methods = mapDefined(CODECS, (_, name) => new PreparedMethod(METHODS[name].path, metadata)) as Record<
    LoadMethod,
    PreparedMethod
  >;
  const streamMethod = new PreparedMethod(METHODS.rangeStream.path, metadata);
  // kube-apiserver sets this header on its watches.
  const watchMethod = new PreparedMethod(METHODS.watch.path, metadata.with('hasleader', 'true'));
  const routes = new Routes(options.connections);
  const pool = new ClientPool({
    ...KEEPALIVE,
    limits: { maxMessageBytes: MAX_RESPONSE_BYTES },
    onConnectionChange: (connection, state) => routes.changed(connection, state === 'ready'),
    endpoints: options.endpoints.map(parseAddress),
    connections: options.connections,
    clock,
    network,
    secure: options.tls !== undefined,
  });
  let closed = false;
  /** Schedules another attempt if the server has not seen the call and its deadline allows it. */
  const resend = (error: GrpcError | undefined, deadlineMs: number, attempt: () => void): boolean => {
    if (error?.unprocessed !== true || closed || clock.nowMs() + RESEND_MS >= deadlineMs) return false;
    clock.after(RESEND_MS, attempt);
    return true;
  };

  // `connection.start` is done with both objects when it returns, so all calls can share them.
  const callOptions = { deadlineMs: 0 };
  const message = new RequestMessage();
  const unary = (request: LoadRequest, number: number, deadlineMs: number, nowMs: number, caller: LoadCaller): void => {
    const route = routes.from(number);
    const connection = pool.connectionAt(route);
    if (connection === undefined) {
      const error = pool.unavailableAt(route);
      clock.soon(() => ended(error, request, number, deadlineMs, caller));
      return;
    }
    callOptions.deadlineMs = deadlineMs;
    let method = methods[request.method];
    let Call = LeanCall;
    if (request.method === 'range') {
      if (request.isStreamed) method = streamMethod;
      if (request.isStreamed || request.request.rangeEnd) Call = ListCall;
    }
    connection.start(
      new Call(connection, method, message.of(request), callOptions, ended, request, number, caller),
      nowMs,
    );
  };

  const ended: CallEnded = (error, request, number, deadlineMs, caller) => {
    if (!resend(error, deadlineMs, () => unary(request, number, deadlineMs, clock.nowMs(), caller)))
      reportFailure(error, caller);
  };

  /** Opens a stream for one request and one answer. */
  const keepAlive = (request: LoadRequest, number: number, deadlineMs: number, caller: LoadCaller): void => {
    let open = true;
    const stream = pool.stream(
      methods[request.method],
      {
        onMessage: (response) => {
          if (open) handleResponse(request.method, response, 0, response.length, caller);
          open = false;
          stream.halfClose();
        },
        onEnd: (error) => {
          if (open && !resend(error, deadlineMs, () => keepAlive(request, number, deadlineMs, caller)))
            reportFailure(error, caller);
          open = false;
        },
      },
      { connection: routes.from(number), deadlineMs },
    );
    stream.send(message.of(request));
  };

  return {
    call: (request, connection, nowMs, caller) => {
      const deadlineMs = nowMs + options.timeoutMs;
      if (request.method === 'leaseKeepAlive') keepAlive(request, connection, deadlineMs, caller);
      else unary(request, connection, deadlineMs, nowMs, caller);
    },
    watch: (createRequest, connection, handlers) => {
      let open = true;
      const stream = pool.stream(
        watchMethod,
        {
          onMessage: (response) => {
            if (open && !dispatchWatchResponse(response, handlers)) open = false;
          },
          onEnd: (error) => {
            if (open) handlers.onEnd(error?.message ?? 'the server ended the stream', 'disconnected');
            open = false;
          },
        },
        { connection: routes.from(connection) },
      );
      stream.send(codecs.WatchRequest.encode({ createRequest }));
      return {
        requestProgress: () => void stream.send(codecs.WatchRequest.encode({ progressRequest: {} })),
        pause: () => stream.pause(),
        resume: () => stream.resume(),
        close: () => {
          open = false;
          stream.cancel();
        },
      };
    },
    close: () => {
      closed = true;
      pool.close();
    },
  };
}

/** `endpoint`: `host:port` or `[IPv6]:port`. */
export function parseAddress(endpoint: string): { host: string; port: number } {
  const colon = endpoint.lastIndexOf(':');
  return { host: endpoint.slice(0, colon).replace(/^\[|\]$/g, ''), port: Number(endpoint.slice(colon + 1)) };
}

/** Called if a call ends without a response. */
type CallEnded = (
  error: GrpcError,
  request: LoadRequest,
  number: number,
  deadlineMs: number,
  caller: LoadCaller,
) => void;

/** A unary call that carries its own context, to avoid allocating a closure per call. */
class LeanCall extends UnaryClientCall {
  private readonly ended: CallEnded;
  private readonly load: LoadRequest;
  private readonly number: number;
  protected readonly caller: LoadCaller;

  constructor(
    connection: ClientConnection,
    method: PreparedMethod,
    message: OutgoingMessage,
    options: CallOptions,
    ended: CallEnded,
    load: LoadRequest,
    number: number,
    caller: LoadCaller,
  ) {
    super(connection, method, message, options);
    this.ended = ended;
    this.load = load;
    this.number = number;
    this.caller = caller;
  }

  protected answered(error: GrpcError | undefined, response: Buffer, start: number, end: number): void {
    if (error === undefined) handleResponse(this.load.method, response, start, end, this.caller);
    else this.ended(error, this.load, this.number, this.deadlineMs!, this.caller);
  }
}

/** Just below the maximum HTTP/2 flow-control window, leaving room for a stream's initial window. */
const MAX_WINDOW_BYTES = 2 ** 31 - 2 ** 24;

/** A multi-key Range or a RangeStream. The response is parsed incrementally and never buffered in full. */
class ListCall extends LeanCall {
  private readonly skimmer = new RangeSkimmer(this.method.path === METHODS.rangeStream.path ? 'RangeStream' : 'Range');

  override receiveData(bytes: Buffer, start: number, end: number, endStream: boolean): void {
    if (this.deaf) return;
    const { skimmer } = this;
    const creditedBytes = skimmer.announcedBytes;
    try {
      skimmer.push(bytes.subarray(start, end));
    } catch (error) {
      return this.refuseMessage(GrpcCode.INTERNAL, `cannot decode the response: ${errorMessage(error)}`);
    }
    // As with grpc-go, the server may send all of a message at once.
    this.connection.receiving.credit(this, Math.min(skimmer.announcedBytes - creditedBytes, MAX_WINDOW_BYTES));
    if (endStream) this.endReceiving();
  }

  protected override report(error: GrpcError | undefined): void {
    if (error === undefined && this.skimmer.isComplete) this.caller.answered(undefined, this.skimmer.reply);
    else super.report(error);
  }
}

function handleResponse(
  method: LoadMethod,
  response: Uint8Array,
  start: number,
  end: number,
  caller: LoadCaller,
): void {
  let reply;
  try {
    reply = decodeReply(method, response, start, end);
  } catch (error) {
    caller.answered(loadError(GrpcCode.INTERNAL, `cannot decode the response: ${errorMessage(error)}`), NO_REPLY);
    return;
  }
  caller.answered(undefined, reply);
}

function reportFailure(error: GrpcError | undefined, caller: LoadCaller): void {
  const { code = GrpcCode.INTERNAL, message = 'the stream ended without a response' } = error ?? {};
  // The server reports that it never processed the request.
  caller.answered(
    { ...loadError(code, message), ...(error?.unprocessed === true ? { mayHaveHappened: false } : {}) },
    NO_REPLY,
  );
}

/** Routes each call to a connection that is up. */
export class Routes {
  private readonly up: boolean[];

  constructor(connections: number) {
    this.up = new Array<boolean>(connections).fill(false);
  }

  changed(connection: number, isUp: boolean): void {
    this.up[connection] = isUp;
  }

  /** Returns this connection number if it is up, otherwise the next one that is up. If all are down, returns this one. */
  from(number: number): number {
    const { length } = this.up;
    const own = number % length;
    if (this.up[own]!) return own;
    for (let step = 1; step < length; step++) {
      const connection = (own + step) % length;
      if (this.up[connection]!) return connection;
    }
    return own;
  }
}

/** A gRPC server: it has a handler for each path, and serves any byte duplex it is given. */
import type { GrpcCode } from '../../api/index.ts';
import type { Clock, Timer } from '../../base/clock.ts';
import { UsageError } from '../../base/errors.ts';
import type { Duplex } from '../../base/network.ts';
import { Connection } from '../http2/connection.ts';
import type { QueueTotal } from '../http2/flow-control.ts';
import { PreparedBlock } from '../http2/hpack-encoder.ts';
import { DEFAULT_LIMITS, type ConnectionLimits } from '../http2/limits.ts';
import { ConnectionError, ErrorCode, MAX_STREAM_ID, PREFACE, protocolError, Setting } from '../http2/protocol.ts';
import type { Stream } from '../http2/stream.ts';
import { Admission } from './admission.ts';
import type { EndedCall, PeerInfo, StreamHandler, UnaryHandler } from './call.ts';
import { Deadlines } from './deadlines.ts';
import { HeaderReader, readRequestHeaders, type RequestHeaders } from './headers.ts';
import type { Metadata } from './metadata.ts';
import { PlainExchange, type PlainHandler } from './plain-exchange.ts';
import { ServerCall, type CallConnection, type MethodEntry } from './server-call.ts';

/** Receives the events of all calls, for metrics. This includes calls to a `path` that has no handler. */
export interface CallObserver {
  started(path: string, metadata: Metadata): void;
  /** A request message arrived. */
  received(path: string): void;
  /** A response message is being sent. */
  sent(path: string): void;
  ended(path: string, code: GrpcCode): void;
  /** Receives the duration of each finished call. Calls are timed only if this callback is set. */
  readonly took?: (call: EndedCall, seconds: number) => void;
}

export interface ServerOptions {
  readonly clock: Clock;
  readonly limits?: Partial<ConnectionLimits>;
  /** The shortest time between two pings of a client that has open calls. The default is etcd's: 5 s. */
  readonly keepaliveMinTimeMs?: number;
  /** The server pings a client that has been silent for this long. The default is etcd's: 2 h. */
  readonly keepaliveTimeMs?: number;
  /** The server closes the connection if the client does not answer a ping in this time. The default is etcd's: 20 s. */
  readonly keepaliveTimeoutMs?: number;
  readonly observer?: CallObserver;
  /**
   * Receives errors thrown by handlers, and other unexpected errors in processing a client's data. The affected call or
   * connection is terminated. Without this callback, such an error crashes the process.
   */
  readonly onHandlerError?: (error: unknown, path: string) => void;
}

export class GrpcServer {
  readonly clock: Clock;
  readonly limits: ConnectionLimits;
  readonly deadlines: Deadlines;
  readonly keepaliveMinTimeMs: number;
  readonly keepaliveTimeMs: number;
  readonly keepaliveTimeoutMs: number;
  readonly observer: CallObserver | undefined;
  /** The bytes of all request and response messages so far. */
  receivedBytes = 0;
  sentBytes = 0;
  /** The total size of the responses that are queued because clients have not read them yet. */
  readonly queued: QueueTotal = { bytes: 0 };
  private readonly onHandlerError: ((error: unknown, path: string) => void) | undefined;
  private readonly methods = new Map<string, MethodEntry>();
  private readonly services = new Set<string>();
  private readonly connections = new Set<ServerConnection>();
  private drainedListeners: (() => void)[] = [];
  private isDraining = false;

  constructor(options: ServerOptions) {
    this.clock = options.clock;
    this.deadlines = new Deadlines(options.clock, (visit) => {
      for (const connection of this.connections) connection.forEachCall(visit);
    });
    this.limits = { ...DEFAULT_LIMITS, ...options.limits };
    this.keepaliveMinTimeMs = options.keepaliveMinTimeMs ?? 5000;
    this.keepaliveTimeMs = options.keepaliveTimeMs ?? 7_200_000;
    this.keepaliveTimeoutMs = options.keepaliveTimeoutMs ?? 20_000;
    this.observer = options.observer;
    this.onHandlerError = options.onHandlerError;
    if (this.limits.streamWindowBytes < 65_535) throw new UsageError('streamWindowBytes must be at least 65535');
  }

  /** `path` is `/package.Service/Method`. Calls of other paths end with UNIMPLEMENTED. */
  unary(path: string, handler: UnaryHandler): void {
    this.add(path, { kind: 'unary', handler });
  }

  stream(path: string, handler: StreamHandler): void {
    this.add(path, { kind: 'stream', handler });
  }

  private add(path: string, entry: MethodEntry): void {
    this.methods.set(path, entry);
    this.services.add(serviceOf(path) ?? '');
  }

  /** True if unread responses exceed the server-wide limit, so that sending to slow clients must pause. */
  get hasTooMuchQueued(): boolean {
    return this.queued.bytes > this.limits.maxServerUnreadAnswerBytes;
  }

  method(path: string): MethodEntry | undefined {
    return this.methods.get(path);
  }

  /** The error message for a path without a handler. The messages match grpc-go's. */
  unservedPath(path: string): string {
    const service = serviceOf(path);
    if (service === undefined) return `malformed method name: ${JSON.stringify(path)}`;
    if (!this.services.has(service)) return `unknown service ${service}`;
    return `unknown method ${path.slice(service.length + 2)} for service ${service}`;
  }

  /**
   * Serves a new connection until it closes. The client's preface must still be in the duplex. Requests that are not gRPC go to
   * `plainHandler`, or get status 415 without one.
   */
  serve(duplex: Duplex, peer: PeerInfo, plainHandler?: PlainHandler): void {
    const connection = new ServerConnection(this, duplex, peer, plainHandler, () => {
      this.connections.delete(connection);
      if (this.connections.size > 0) return;
      this.deadlines.clear();
      this.reportDrained();
    });
    this.connections.add(connection);
    if (this.isDraining) connection.drain();
  }

  /** `drain` or `close` has been called, so new connections are rejected. */
  get isGoingAway(): boolean {
    return this.isDraining;
  }

  get connectionCount(): number {
    return this.connections.size;
  }

  /** Tells every client to connect elsewhere and lets open calls finish. `done` is called when the last connection is closed. */
  drain(done: () => void): void {
    this.isDraining = true;
    this.drainedListeners.push(done);
    if (this.connections.size === 0) this.reportDrained();
    for (const connection of [...this.connections]) connection.drain();
  }

  /** Ends every connection at once. */
  close(): void {
    this.isDraining = true;
    for (const connection of [...this.connections]) connection.shutdown();
  }

  reportHandlerError(error: unknown, path: string): void {
    if (this.onHandlerError !== undefined) this.onHandlerError(error, path);
    else {
      this.clock.soon(() => {
        throw error;
      });
    }
  }

  private reportDrained(): void {
    const listeners = this.drainedListeners;
    this.drainedListeners = [];
    for (const listener of listeners) listener();
  }
}

/** The service in `/service/method`, or undefined if the path has another form. */
function serviceOf(path: string): string | undefined {
  const slash = path.lastIndexOf('/');
  return path.startsWith('/') && slash > 0 ? path.slice(1, slash) : undefined;
}

const NO_BYTES = Buffer.alloc(0);
/** The payload of the ping that `drain` sends. It must differ from that of keepalive pings. */
const DRAIN_PING = 0xd7a1n;
const KEEPALIVE_PING = 1n;
/** `drain` does not wait longer than this for the client's answer to its ping. */
const DRAIN_PING_TIMEOUT_MS = 5000;
/** How many too-frequent pings are tolerated before the connection is closed. etcd inherits this value from grpc-go. */
const MAX_PING_STRIKES = 2;
/** The minimum ping interval for a client without open calls. etcd inherits this value from grpc-go. */
const IDLE_PING_INTERVAL_MS = 7_200_000;

class ServerConnection extends Connection implements CallConnection {
  readonly peer: PeerInfo;
  readonly admission: Admission = new Admission(this);
  readonly responseHeaders = new PreparedBlock([
    { name: ':status', value: '200', index: true },
    { name: 'content-type', value: 'application/grpc', index: true },
  ]);
  readonly okTrailers = new PreparedBlock([{ name: 'grpc-status', value: '0', index: true }]);
  private readonly server: GrpcServer;
  private readonly headerReader: HeaderReader<RequestHeaders>;
  private readonly plainHandler: PlainHandler | undefined;
  private readonly onLost: () => void;
  /** How many bytes of the client's HTTP/2 connection preface have arrived. */
  private prefaceBytes = 0;
  private lastStreamId = 0;
  /** The number of calls whose handler may still be running, even if their stream is closed. */
  private activeCalls = 0;
  /** Streams with a higher ID were opened after the final GOAWAY, and are ignored. */
  private lastAcceptedId = MAX_STREAM_ID;
  private drainTimer: Timer | undefined;
  private isDraining = false;
  private keepaliveTimer: Timer | undefined;
  private lastPingMs = -Infinity;
  private pingStrikes = 0;
  /** The number of DATA frames that had been sent when the last ping arrived. */
  private framesAtPing = 0;
  private answeredSincePing = false;

  constructor(
    server: GrpcServer,
    duplex: Duplex,
    peer: PeerInfo,
    plainHandler: PlainHandler | undefined,
    onLost: () => void,
  ) {
    super(duplex, server.clock, server.limits, true, server.queued);
    this.server = server;
    this.peer = peer;
    this.plainHandler = plainHandler;
    this.onLost = onLost;
    this.headerReader = new HeaderReader(this.decoder, readRequestHeaders);
    this.open([[Setting.MaxConcurrentStreams, Math.min(server.limits.maxConcurrentStreams, 0xffff_ffff)]]);
    this.armKeepalive();
    duplex.attach(this);
  }

  protected override takeChunk(chunk: Buffer): void {
    this.reader.push(chunk, this.prefaceBytes < PREFACE.length ? this.takePreface(chunk) : 0);
  }

  protected override unexpectedError(error: unknown): void {
    this.server.reportHandlerError(error, '');
    this.abort(new ConnectionError(ErrorCode.InternalError, 'internal error'));
  }

  private takePreface(chunk: Buffer): number {
    const take = Math.min(PREFACE.length - this.prefaceBytes, chunk.length);
    for (let i = 0; i < take; i++) {
      if (chunk[i] !== PREFACE[this.prefaceBytes + i]) throw protocolError('not an HTTP/2 connection preface');
    }
    this.prefaceBytes += take;
    return take;
  }

  // ---------------------------------------------------------------- new streams

  headers(id: number, block: Buffer, start: number, end: number, endStream: boolean): void {
    const headers = this.headerReader.read(block, start, end);
    const stream = this.streams.get(id);
    if (stream !== undefined) {
      this.receiveTrailers(stream, endStream && headers.isTrailers);
      return;
    }
    if (id % 2 === 0) throw protocolError(`client stream ${id} is even`);
    if (id <= this.lastStreamId) {
      // Trailers may have been in flight when we closed the stream.
      if (!headers.isTrailers || !endStream) throw protocolError(`client stream ${id} is not new`);
      this.strayFrame(id, undefined);
      return;
    }
    this.lastStreamId = id;
    if (id > this.lastAcceptedId) return;
    if (headers.malformed) {
      this.refuse(id, ErrorCode.ProtocolError);
      return;
    }
    const max = this.limits.maxConcurrentStreams;
    if (this.streams.size >= max || this.activeCalls >= max) this.refuse(id, ErrorCode.RefusedStream);
    else if (headers.isGrpc || this.plainHandler === undefined) this.beginCall(id, headers, endStream);
    else this.beginExchange(id, headers, endStream, this.plainHandler);
  }

  private refuse(streamId: number, code: number): void {
    this.countReset();
    this.frames.resetStream(streamId, code);
  }

  private beginCall(id: number, headers: RequestHeaders, endStream: boolean): void {
    const call = new ServerCall(this, headers, this.server.method(headers.path));
    this.register(call, id);
    this.activeCalls++;
    if (headers.timeoutMs !== undefined) {
      call.deadlineMs = this.clock.nowMs() + headers.timeoutMs;
      this.server.deadlines.set(call.deadlineMs);
    }
    call.remoteEnded = endStream;
    call.begin();
    if (endStream) call.receiveData(NO_BYTES, 0, 0, true);
  }

  private beginExchange(id: number, headers: RequestHeaders, endStream: boolean, handler: PlainHandler): void {
    const exchange = new PlainExchange(this, headers, () => this.callReleased());
    this.register(exchange, id);
    this.activeCalls++;
    exchange.remoteEnded = endStream;
    handler(exchange);
    if (endStream) exchange.receiveData(NO_BYTES, 0, 0, true);
  }

  private receiveTrailers(call: Stream, valid: boolean): void {
    if (call.remoteEnded) this.strayFrame(call.id, call);
    else if (!valid) {
      this.resetFaulty(
        call,
        ErrorCode.ProtocolError,
        'a second header block is no trailers or does not end its stream',
      );
    } else {
      call.remoteEnded = true;
      call.receiveData(NO_BYTES, 0, 0, true);
      if (call.localEnded) this.streams.localEnd(call);
    }
  }

  protected isIdleStream(id: number): boolean {
    return id % 2 === 0 || id > this.lastStreamId;
  }

  protected lastPeerStreamId(): number {
    return this.lastStreamId;
  }

  forEachCall(visit: (call: ServerCall) => void): void {
    this.streams.forEach((stream) => {
      if (stream instanceof ServerCall) visit(stream);
    });
  }

  // ---------------------------------------------------------------- call accounting

  callReleased(): void {
    this.activeCalls--;
  }

  countReceived(path: string, bytes: number): void {
    this.server.receivedBytes += bytes;
    this.server.observer?.received(path);
  }

  countSent(path: string, bytes: number): void {
    this.server.sentBytes += bytes;
    this.server.observer?.sent(path);
  }

  unservedPath(path: string): string {
    return this.server.unservedPath(path);
  }

  reportStart(path: string, metadata: Metadata): number {
    const { observer } = this.server;
    observer?.started(path, metadata);
    return observer?.took === undefined ? 0 : this.clock.nowMs();
  }

  reportEnd(call: EndedCall, code: GrpcCode, startedMs: number): void {
    this.answeredSincePing = true;
    const { observer } = this.server;
    observer?.ended(call.path, code);
    observer?.took?.(call, (this.clock.nowMs() - startedMs) / 1000);
  }

  reportHandlerError(error: unknown, path: string): void {
    this.server.reportHandlerError(error, path);
  }

  // ---------------------------------------------------------------- keepalive

  /**
   * Enforces the minimum ping interval. A ping is exempt if the server has sent something since the previous one,
   * because grpc-go sends a ping per frame to size its flow-control window.
   */
  protected receivePing(): void {
    const nowMs = this.clock.nowMs();
    const { frames } = this.sending;
    if (this.answeredSincePing || frames !== this.framesAtPing) {
      this.answeredSincePing = false;
      this.framesAtPing = frames;
      this.pingStrikes = 0;
    } else {
      const minIntervalMs = this.streams.size > 0 ? this.server.keepaliveMinTimeMs : IDLE_PING_INTERVAL_MS;
      if (nowMs - this.lastPingMs < minIntervalMs) this.pingStrikes++;
    }
    this.lastPingMs = nowMs;
    if (this.pingStrikes > MAX_PING_STRIKES) throw new ConnectionError(ErrorCode.EnhanceYourCalm, 'too_many_pings');
  }

  private armKeepalive(): void {
    const { keepaliveTimeMs, keepaliveTimeoutMs } = this.server;
    if (!Number.isFinite(keepaliveTimeMs)) return;
    this.heard = false;
    this.keepaliveTimer = this.clock.after(keepaliveTimeMs, () => {
      if (this.heard) {
        this.armKeepalive();
        return;
      }
      this.frames.ping(KEEPALIVE_PING);
      this.keepaliveTimer = this.clock.after(keepaliveTimeoutMs, () => {
        if (this.heard) this.armKeepalive();
        else this.finish('the client does not answer pings');
      });
    });
  }

  // ---------------------------------------------------------------- shutdown

  /**
   * Accepts no more calls, and closes the connection when the open ones have ended. It needs two GOAWAYs: streams that the
   * client opened before it got the first one are still accepted (RFC 9113 section 6.8).
   */
  drain(): void {
    if (this.isDraining || this.ended) return;
    this.isDraining = true;
    this.frames.goaway(MAX_STREAM_ID, ErrorCode.NoError, 'graceful_stop');
    this.frames.ping(DRAIN_PING);
    this.drainTimer = this.clock.after(DRAIN_PING_TIMEOUT_MS, () => this.fixLastStream());
  }

  /** Sends the second GOAWAY, with the last stream that is accepted. */
  private fixLastStream(): void {
    if (this.lastAcceptedId !== MAX_STREAM_ID) return;
    this.drainTimer?.cancel();
    this.lastAcceptedId = this.lastStreamId;
    this.frames.goaway(this.lastStreamId, ErrorCode.NoError, 'graceful_stop');
    this.closeWhenDrained();
  }

  protected receivePingAck(payload: bigint): void {
    if (this.isDraining && payload === DRAIN_PING) this.fixLastStream();
  }

  protected streamClosed(): void {
    this.closeWhenDrained();
  }

  private closeWhenDrained(): void {
    if (this.lastAcceptedId !== MAX_STREAM_ID && this.streams.size === 0) this.finish('drained');
  }

  /** Ends the connection at once and cancels its calls. */
  shutdown(): void {
    this.finish('the server is closing');
  }

  protected receiveSettings(): void {}

  /** Nothing to do: after its GOAWAY the client opens no streams, and closes the connection once the open ones end. */
  protected receiveGoaway(): void {}

  protected lost(): void {
    this.drainTimer?.cancel();
    this.keepaliveTimer?.cancel();
    this.onLost();
  }
}

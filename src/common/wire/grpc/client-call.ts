/** A client-side call, from the request headers to the server's trailers, with its option and callback types. */
import { GrpcCode } from '../../api/index.ts';
import { AssertionError } from '../../base/errors.ts';
import type { Connection } from '../http2/connection.ts';
import type { HeaderField } from '../http2/hpack-encoder.ts';
import { ErrorCode } from '../http2/protocol.ts';
import type { MessageWriter } from './call.ts';
import { GrpcStream, PREFIX_BYTES } from './grpc-stream.ts';
import { errorFromHttpStatus, errorFromTrailers, type ResponseHeaders } from './headers.ts';
import { Metadata } from './metadata.ts';
import { GrpcError } from './status.ts';

/** The bytes of a message, which are copied, or a function that writes it directly to the output buffer. */
export type OutgoingMessage = Uint8Array | { readonly size: number; readonly write: MessageWriter };

export interface CallOptions {
  /** The time (`nowMs` of the clock) after which the call fails with DEADLINE_EXCEEDED. */
  readonly deadlineMs?: number;
  /** The current time, if the caller has just read the clock. Reading it costs as much as writing a small request. */
  readonly nowMs?: number;
  readonly metadata?: Metadata;
  /** The index of the pool connection to use. Calls on one connection are sent in order. */
  readonly connection?: number;
}

/** `response` is valid only during the callback: copy what must live longer. It is empty if there is an error. */
export type UnaryDone = (error: GrpcError | undefined, response: Buffer) => void;

export interface Cancellable {
  /** Ends the call with CANCELLED. Does nothing if it has already ended. */
  cancel(): void;
}

export interface StreamHandlers {
  /**
   * If true, `onMessage` receives chunks of the response as they arrive. The response must be one uncompressed message.
   */
  readonly isPiecewise?: boolean;
  /** Called for each response message. `message` is valid only until this callback returns. */
  onMessage(message: Buffer): void;
  /** The last event. `error` is undefined if the status is OK. */
  onEnd(error: GrpcError | undefined): void;
  /** The metadata of the response headers, before the first message. */
  onMetadata?(metadata: Metadata): void;
  /** Called when sending can resume, after `send` returned false. */
  onDrain?(): void;
}

export interface ClientStream extends Cancellable {
  /** Sends a request message. If the result is false, wait for `onDrain` before sending another. */
  send(message: OutgoingMessage): boolean;
  readonly bufferedBytes: number;
  /** Tells the server that no more messages follow. */
  halfClose(): void;
  /** Pauses `onMessage`. The server blocks once its flow-control window is exhausted. */
  pause(): void;
  resume(): void;
}

let nextId = 0;

/**
 * A gRPC method and its fixed metadata. Reuse instances, because each connection caches encoded headers per instance.
 */
export class PreparedMethod {
  /** A small unique number: the index of the method's header block in each connection. */
  readonly id: number;
  /** `/package.Service/Method`. */
  readonly path: string;
  readonly metadata: Metadata;

  constructor(path: string, metadata: Metadata = Metadata.empty) {
    this.id = nextId++;
    this.path = path;
    this.metadata = metadata;
  }

  /** The header fields that are the same in every call: all but the timeout and the call's own metadata. */
  fields(scheme: string, authority: string): HeaderField[] {
    return [
      { name: ':method', value: 'POST', index: true },
      { name: ':scheme', value: scheme, index: true },
      { name: ':path', value: this.path, index: true },
      { name: ':authority', value: authority, index: true },
      { name: 'te', value: 'trailers', index: true },
      { name: 'content-type', value: 'application/grpc', index: true },
      { name: 'user-agent', value: 'etcdmark', index: true },
      ...metadataFields(this.metadata, true),
    ];
  }
}

export function metadataFields(metadata: Metadata, index: boolean): HeaderField[] {
  return [...metadata].map(([name, value]) => ({ name, value, index }));
}

const NO_BYTES = Buffer.alloc(0);
/** A sentinel offset, meaning that no response message has arrived. */
const NONE = -1;

/** The status for an HTTP/2 error code. Source: gRPC over HTTP/2, "HTTP2 Transport Mapping", errors. */
const RESET_TO_STATUS = new Map<number, GrpcCode>([
  [ErrorCode.RefusedStream, GrpcCode.UNAVAILABLE],
  [ErrorCode.Cancel, GrpcCode.CANCELLED],
  [ErrorCode.EnhanceYourCalm, GrpcCode.RESOURCE_EXHAUSTED],
  [ErrorCode.InadequateSecurity, GrpcCode.PERMISSION_DENIED],
]);

/** The connection interface that a call depends on. */
interface CallConnection extends Connection {
  /** True if the server never responded on this connection, and so cannot have started any call. */
  readonly neverConnected: boolean;
  /** Removes a queued call that ended before its stream was opened. */
  withdraw(call: ClientCall): void;
}

function deadlineExceeded(): GrpcError {
  return new GrpcError(GrpcCode.DEADLINE_EXCEEDED, 'context deadline exceeded');
}

export abstract class ClientCall extends GrpcStream implements Cancellable {
  declare protected readonly connection: CallConnection;
  readonly method: PreparedMethod;
  readonly ownMetadata: Metadata | undefined;
  private headersReceived = false;
  private trailers: ResponseHeaders | undefined = undefined;
  protected finished = false;

  constructor(connection: CallConnection, method: PreparedMethod, options: CallOptions) {
    super(connection);
    this.method = method;
    this.ownMetadata = options.metadata;
    this.deadlineMs = options.deadlineMs;
  }

  /** The stream is open and its headers are written: send the messages. */
  abstract opened(): void;
  /** Tells the caller how the call ended. Called once. */
  protected abstract report(error: GrpcError | undefined): void;
  protected abstract receiveMetadata(metadata: Metadata): void;

  receiveHeaders(headers: ResponseHeaders, endStream: boolean): void {
    if (this.finished) return;
    if (headers.malformed) {
      this.abandon(ErrorCode.ProtocolError, new GrpcError(GrpcCode.INTERNAL, 'the server sent malformed headers'));
    } else if (endStream) {
      this.trailers = headers;
      this.endReceiving();
    } else if (headers.httpStatus >= 100 && headers.httpStatus < 200) {
      // Ignore an informational (1xx) response. The final response follows.
    } else if (this.headersReceived) {
      this.abandon(ErrorCode.ProtocolError, new GrpcError(GrpcCode.INTERNAL, 'the server sent headers twice'));
    } else if (headers.httpStatus !== 200 || !headers.isGrpc) {
      this.abandon(ErrorCode.Cancel, errorFromHttpStatus(headers.httpStatus));
    } else {
      this.headersReceived = true;
      this.receiveMetadata(headers.metadata);
    }
  }

  protected receiveEnd(): void {
    if (this.trailers === undefined)
      this.finish(new GrpcError(GrpcCode.INTERNAL, 'the server ended the stream without trailers'));
    else this.finish(errorFromTrailers(this.trailers));
  }

  protected refuseMessage(code: GrpcCode, message: string): void {
    // A server may fail a call in the middle of a message. Its status then explains why the message is truncated.
    const status =
      code === GrpcCode.INTERNAL && this.trailers !== undefined ? errorFromTrailers(this.trailers) : undefined;
    this.abandon(ErrorCode.Cancel, status ?? new GrpcError(code, message));
  }

  receiveReset(code: number, reason: string): void {
    // Ignore a reset after the trailers: the response is complete, and the server only wants no more request data.
    if (this.trailers !== undefined) return;
    // The server may notice the deadline first. grpc-go's server then cancels the stream.
    const isDue = this.deadlineMs !== undefined && this.deadlineMs <= this.connection.clock.nowMs();
    if (code === ErrorCode.Cancel && isDue) return this.finish(deadlineExceeded());
    const unprocessed = code === ErrorCode.RefusedStream;
    this.finish(new GrpcError(RESET_TO_STATUS.get(code) ?? GrpcCode.INTERNAL, reason, { unprocessed }));
  }

  receiveLoss(reason: string): void {
    if (this.trailers !== undefined) return;
    this.finish(
      new GrpcError(GrpcCode.UNAVAILABLE, reason, { unprocessed: this.connection.neverConnected || this.id === 0 }),
    );
  }

  /** The server's GOAWAY says that it will not process this call. */
  receiveRefusal(reason: string): void {
    this.abandon(ErrorCode.Cancel, new GrpcError(GrpcCode.UNAVAILABLE, reason, { unprocessed: true }));
  }

  deadlinePassed(): void {
    if (this.finished) return;
    this.abandon(ErrorCode.Cancel, deadlineExceeded());
  }

  cancel(): void {
    if (!this.finished)
      this.abandon(ErrorCode.Cancel, new GrpcError(GrpcCode.CANCELLED, 'the caller cancelled the call'));
  }

  /** Ends the call and tells the server. */
  private abandon(code: number, error: GrpcError): void {
    if (this.id === 0) this.connection.withdraw(this);
    else this.connection.streams.reset(this, code);
    this.finish(error);
  }

  private finish(error: GrpcError | undefined): void {
    if (this.finished) return;
    this.finished = true;
    this.deaf = true;
    // The server has answered, so it does not need the rest of the request.
    if (!this.closed && !this.localEnded && this.id !== 0) this.connection.streams.reset(this, ErrorCode.NoError);
    this.report(error);
  }

  sendEnd(): void {
    this.connection.frames.endStream(this.id);
    this.connection.streams.localEnd(this);
  }
}

/** A unary call. At high request rates, subclass it and keep per-call state in the instance. */
export abstract class UnaryClientCall extends ClientCall {
  private request: OutgoingMessage | undefined;
  /** The response message is `response[responseStart, responseEnd)`. */
  private response: Buffer = NO_BYTES;
  private responseStart = NONE;
  private responseEnd = NONE;

  constructor(connection: CallConnection, method: PreparedMethod, request: OutgoingMessage, options: CallOptions) {
    super(connection, method, options);
    this.request = request;
  }

  /**
   * Called once, with an error or with the response `response[start, end)`, which is valid until this method returns.
   */
  protected abstract answered(error: GrpcError | undefined, response: Buffer, start: number, end: number): void;

  /** Copies the request, because the call must wait until the server allows another stream. */
  holdRequest(): void {
    if (this.request !== undefined) this.request = ownCopy(this.request);
  }

  opened(): void {
    const { request } = this;
    this.request = undefined;
    if (request instanceof Uint8Array) this.writeMessage(request, true);
    else if (request !== undefined) this.writeMessageWith(request.size, request.write, true);
  }

  protected receiveMessage(bytes: Buffer, start: number, end: number): void {
    if (this.responseStart !== NONE) {
      this.refuseMessage(GrpcCode.INTERNAL, 'the unary response has more than one message');
      return;
    }
    this.response = bytes;
    this.responseStart = start;
    this.responseEnd = end;
    this.connection.borrow(this);
  }

  override settle(): void {
    if (this.finished || this.responseStart === NONE) return;
    this.response = Buffer.from(this.response.subarray(this.responseStart, this.responseEnd));
    this.responseStart = 0;
    this.responseEnd = this.response.length;
  }

  protected report(error: GrpcError | undefined): void {
    if (error !== undefined) this.answered(error, NO_BYTES, 0, 0);
    else if (this.responseStart !== NONE) this.answered(undefined, this.response, this.responseStart, this.responseEnd);
    else
      this.answered(
        new GrpcError(GrpcCode.INTERNAL, 'the server answered with OK but without a message'),
        NO_BYTES,
        0,
        0,
      );
  }

  protected receiveMetadata(): void {}

  notifyDrain(): void {}
}

/** A unary call whose response goes to a callback. */
export class CallbackCall extends UnaryClientCall {
  private readonly done: UnaryDone;

  constructor(
    connection: CallConnection,
    method: PreparedMethod,
    request: OutgoingMessage,
    options: CallOptions,
    done: UnaryDone,
  ) {
    super(connection, method, request, options);
    this.done = done;
  }

  protected answered(error: GrpcError | undefined, response: Buffer, start: number, end: number): void {
    this.done(error, error === undefined ? response.subarray(start, end) : NO_BYTES);
  }
}

export class StreamingClientCall extends ClientCall implements ClientStream {
  private readonly handlers: StreamHandlers;
  /** Messages sent before the stream was open. */
  private waiting: Buffer[] = [];
  private halfClosed = false;
  /** With `isPiecewise`, the bytes of the five-byte gRPC message prefix that have not arrived yet. */
  private prefixLeftBytes = PREFIX_BYTES;

  constructor(connection: CallConnection, method: PreparedMethod, handlers: StreamHandlers, options: CallOptions) {
    super(connection, method, options);
    this.handlers = handlers;
  }

  opened(): void {
    const { waiting } = this;
    this.waiting = [];
    for (const message of waiting) this.writeMessage(message, false);
    if (this.halfClosed) this.endSending();
    else if (waiting.length > 0) this.notifyDrain();
  }

  send(message: OutgoingMessage): boolean {
    if (this.halfClosed) throw new AssertionError(`${this.method.path}: a message was sent after halfClose`);
    if (this.finished) return true;
    if (this.id === 0) {
      this.waiting.push(ownCopy(message));
      return false;
    }
    if (message instanceof Uint8Array) this.writeMessage(message, false);
    else this.writeMessageWith(message.size, message.write, false);
    return this.hasRoom();
  }

  halfClose(): void {
    if (this.halfClosed) return;
    this.halfClosed = true;
    if (!this.finished && this.id !== 0) this.endSending();
  }

  private endSending(): void {
    if (this.queuedBytes > 0) this.endsAfterQueue = true;
    else this.sendEnd();
  }

  override get bufferedBytes(): number {
    return this.queuedBytes + this.waiting.reduce((sum, message) => sum + message.length, 0);
  }

  protected override takeMessages(bytes: Buffer, start: number, end: number): void {
    if (this.handlers.isPiecewise !== true) return super.takeMessages(bytes, start, end);
    const skippedBytes = Math.min(this.prefixLeftBytes, end - start);
    this.prefixLeftBytes -= skippedBytes;
    this.receiveMessage(bytes, start + skippedBytes, end);
    this.connection.receiving.credit(this, end - start);
  }

  protected receiveMessage(bytes: Buffer, start: number, end: number): void {
    this.handlers.onMessage(bytes.subarray(start, end));
  }

  protected receiveMetadata(metadata: Metadata): void {
    this.handlers.onMetadata?.(metadata);
  }

  protected report(error: GrpcError | undefined): void {
    this.waiting = [];
    this.handlers.onEnd(error);
  }

  notifyDrain(): void {
    if (!this.finished) this.handlers.onDrain?.();
  }
}

function ownCopy(message: OutgoingMessage): Buffer {
  if (message instanceof Uint8Array) return Buffer.from(message);
  const bytes = Buffer.allocUnsafe(message.size);
  message.write(bytes, 0);
  return bytes;
}

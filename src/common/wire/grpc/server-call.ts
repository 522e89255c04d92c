/** One call on the server, from its headers to its trailers. */
import { GrpcCode } from '../../api/index.ts';
import { AssertionError } from '../../base/errors.ts';
import type { Connection } from '../http2/connection.ts';
import type { HeaderField, PreparedBlock } from '../http2/hpack-encoder.ts';
import type { OutgoingPart } from '../http2/output-blocks.ts';
import { ErrorCode } from '../http2/protocol.ts';
import type { Admission } from './admission.ts';
import type { EndedCall, MessageWriter, PeerInfo, StreamCall, StreamHandler, UnaryCall, UnaryHandler } from './call.ts';
import { GrpcStream } from './grpc-stream.ts';
import type { Rejection, RequestHeaders } from './headers.ts';
import type { Metadata } from './metadata.ts';
import { statusFields } from './status.ts';

const NO_BYTES = Buffer.alloc(0);

export type MethodEntry =
  | { readonly kind: 'unary'; readonly handler: UnaryHandler }
  | { readonly kind: 'stream'; readonly handler: StreamHandler };

/** The connection interface that a call depends on. */
export interface CallConnection extends Connection {
  readonly peer: PeerInfo;
  readonly admission: Admission;
  readonly responseHeaders: PreparedBlock;
  readonly okTrailers: PreparedBlock;
  /** The error text for a path that has no handler. */
  unservedPath(path: string): string;
  /** Returns the start time, or 0 if calls are not timed. */
  reportStart(path: string, metadata: Metadata): number;
  reportEnd(call: EndedCall, code: GrpcCode, startedMs: number): void;
  reportHandlerError(error: unknown, path: string): void;
  countReceived(path: string, bytes: number): void;
  countSent(path: string, bytes: number): void;
  /** Called when a call's handler is done, so that the call stops counting against `maxConcurrentStreams`. */
  callReleased(): void;
}

/**
 * The same object is the HTTP/2 stream and the call that the handler gets, so a Put needs one allocation. It is never used for
 * a second call, so a handler that answers late cannot disturb another call.
 */
export class ServerCall extends GrpcStream implements UnaryCall, StreamCall, EndedCall {
  declare protected readonly connection: CallConnection;
  private readonly headers: RequestHeaders;
  private readonly entry: MethodEntry | undefined;
  private messageListener: ((message: Buffer) => void) | undefined = undefined;
  private halfCloseListener: (() => void) | undefined = undefined;
  private drainListener: (() => void) | undefined = undefined;
  private cancelListeners: (() => void)[] | undefined = undefined;
  private message: Buffer | undefined = undefined;
  /** True while `message` points into the connection's receive buffer and has not been copied. */
  private borrowing = false;
  private keepsMessage = false;
  private headersSent = false;
  /** The handler has ended the call. */
  private answered = false;
  /** The call no longer counts against the connection's `maxConcurrentStreams`. */
  private released = false;
  private trailers: readonly HeaderField[] | undefined = undefined;
  private startedMs = 0;
  cancelled = false;
  requestBytes = 0;
  responseBytes = 0;
  subject: object | undefined = undefined;

  constructor(connection: CallConnection, headers: RequestHeaders, entry: MethodEntry | undefined) {
    super(connection);
    this.headers = headers;
    this.entry = entry;
    if (headers.encoding !== 'identity') this.encoding = headers.encoding;
  }

  get path(): string {
    return this.headers.path;
  }

  get metadata(): Metadata {
    return this.headers.metadata;
  }

  get peer(): PeerInfo {
    return this.connection.peer;
  }

  get request(): Buffer {
    return this.message ?? NO_BYTES;
  }

  // ---------------------------------------------------------------- receiving the request

  /**
   * Starts the call. A streaming handler runs as soon as it is admitted; a unary handler waits for the full request.
   */
  begin(): void {
    const { entry, headers } = this;
    this.startedMs = this.connection.reportStart(this.path, this.metadata);
    if (headers.rejection !== undefined) this.reject(headers.rejection);
    // The deadline has already expired, so the request must not be executed.
    else if (headers.timeoutMs === 0) this.deadlinePassed();
    else if (entry === undefined) this.fail(GrpcCode.UNIMPLEMENTED, this.connection.unservedPath(this.path));
    else if (entry.kind === 'stream') this.beginStream(entry.handler);
  }

  private beginStream(handler: StreamHandler): void {
    if (!this.connection.admission.mustWait) {
      this.run(() => handler(this));
      return;
    }
    this.pause();
    this.awaitAdmission(() => this.resumeAfter(() => this.run(() => handler(this))));
  }

  private awaitAdmission(start: () => void): void {
    const { admission } = this.connection;
    admission.add(start);
    this.onCancel(() => {
      if (admission.remove(start)) this.release();
    });
  }

  protected receiveMessage(bytes: Buffer, start: number, end: number): void {
    this.connection.countReceived(this.path, end - start);
    const message = bytes.subarray(start, end);
    if (this.entry?.kind !== 'unary') {
      this.run(() => this.messageListener?.(message));
    } else if (this.message !== undefined) {
      this.fail(GrpcCode.INTERNAL, 'a unary request has more than one message');
    } else {
      this.message = message;
      this.requestBytes = message.length;
      this.borrowing = true;
      if (!this.remoteEnded) this.connection.borrow(this);
    }
  }

  override settle(): void {
    if (this.borrowing && this.message !== undefined) this.message = Buffer.from(this.message);
    this.borrowing = false;
  }

  keepRequest(): void {
    this.settle();
    this.keepsMessage = true;
  }

  protected receiveEnd(): void {
    if (this.answered) return;
    if (this.entry?.kind !== 'unary') {
      this.run(() => this.halfCloseListener?.());
      return;
    }
    if (this.message === undefined) {
      this.fail(GrpcCode.INTERNAL, 'a unary request has no message');
      return;
    }
    if (this.connection.admission.mustWait) this.deferUnary(this.entry.handler);
    else this.runUnary(this.entry.handler);
  }

  private deferUnary(handler: UnaryHandler): void {
    this.settle();
    this.awaitAdmission(() => this.runUnary(handler));
  }

  private runUnary(handler: UnaryHandler): void {
    try {
      handler(this);
    } catch (error) {
      this.handlerFailed(error);
    }
    // The message is valid only until the handler returns.
    if (!this.keepsMessage) this.message = NO_BYTES;
    this.borrowing = false;
  }

  /** Fails the call with this status. The handler sees a cancellation, because no more messages will arrive. */
  protected refuseMessage(code: GrpcCode, message: string): void {
    if (this.answered || this.cancelled) return;
    this.trailers = statusFields(code, message);
    this.endAfterQueue();
    this.cancel(code);
  }

  onMessage(listener: (message: Buffer) => void): void {
    this.messageListener = listener;
  }

  onHalfClose(listener: () => void): void {
    this.halfCloseListener = listener;
  }

  onDrain(listener: () => void): void {
    this.drainListener = listener;
  }

  onCancel(listener: () => void): void {
    if (this.cancelled) listener();
    else if (!this.answered) (this.cancelListeners ??= []).push(listener);
  }

  /** An error thrown by a listener ends its call, not the connection. */
  private run(listener: () => unknown): void {
    try {
      listener();
    } catch (error) {
      this.handlerFailed(error);
    }
  }

  private handlerFailed(error: unknown): void {
    if (!this.answered) this.fail(GrpcCode.INTERNAL, 'the handler failed');
    this.connection.reportHandlerError(error, this.path);
  }

  // ---------------------------------------------------------------- sending the response

  respond(message: Uint8Array): void {
    if (!this.beginResponse(message.length)) return;
    this.writeMessage(message, false);
    this.endAfterQueue();
  }

  respondWith(sizeBytes: number, write: MessageWriter): void {
    if (!this.beginResponse(sizeBytes)) return;
    this.writeMessageWith(sizeBytes, write, false);
    this.endAfterQueue();
  }

  private beginResponse(bytes: number): boolean {
    this.responseBytes = bytes;
    if (!this.answer(GrpcCode.OK)) return false;
    this.connection.countSent(this.path, bytes);
    this.sendHeaders();
    return true;
  }

  send(message: Uint8Array): boolean {
    if (!this.beginMessage(message.length)) return false;
    this.writeMessage(message, false);
    return this.hasRoom();
  }

  sendWith(sizeBytes: number, write: MessageWriter): boolean {
    if (!this.beginMessage(sizeBytes)) return false;
    this.writeMessageWith(sizeBytes, write, false);
    return this.hasRoom();
  }

  startMessage(sizeBytes: number, parts: readonly OutgoingPart[]): void {
    if (this.entry?.kind === 'unary') this.responseBytes = sizeBytes;
    if (this.beginMessage(sizeBytes)) this.writeParts(parts, sizeBytes);
  }

  continueMessage(bytes: Uint8Array): void {
    if (!this.cancelled) this.writeBytes(bytes);
  }

  awaitDrain(listener: () => void): void {
    this.drainListener = listener;
    this.wantsDrain = true;
  }

  private beginMessage(bytes: number): boolean {
    if (this.answered) throw new AssertionError(`${this.path}: a message was sent after the end of the call`);
    if (this.cancelled) return false;
    this.sendHeaders();
    this.connection.countSent(this.path, bytes);
    return true;
  }

  end(): void {
    if (this.answer(GrpcCode.OK)) this.endAfterQueue();
  }

  fail(code: GrpcCode, message: string): void {
    if (!this.answer(code)) return;
    this.trailers = statusFields(code, message);
    this.endAfterQueue();
  }

  /** Sends a trailers-only response: a single header block with the status, and no body. */
  private reject({ httpStatus, code, message }: Rejection): void {
    if (!this.answer(code)) return;
    this.trailers = [
      { name: ':status', value: String(httpStatus), index: false },
      { name: 'content-type', value: 'application/grpc', index: false },
      ...statusFields(code, message),
    ];
    this.headersSent = true;
    this.endAfterQueue();
  }

  /** Marks the call as answered; throws if it already was. Returns false if it was cancelled and needs no response. */
  private answer(code: GrpcCode): boolean {
    if (this.answered) throw new AssertionError(`${this.path}: the call was answered twice`);
    this.answered = true;
    this.deaf = true;
    if (this.cancelled) {
      this.release();
      return false;
    }
    this.deadlineMs = undefined;
    this.connection.reportEnd(this, code, this.startedMs);
    return true;
  }

  private sendHeaders(): void {
    if (this.headersSent) return;
    this.headersSent = true;
    const { connection } = this;
    connection.frames.headers(this.id, connection.responseHeaders.encoded(connection.encoder), false);
  }

  private endAfterQueue(): void {
    if (this.queuedBytes > 0) this.endsAfterQueue = true;
    else this.sendEnd();
  }

  sendEnd(): void {
    this.connection.frames.headers(this.id, this.trailerBlock(), true);
    this.connection.streams.localEnd(this);
    // Stops the rest of the request. NO_ERROR says that the response is valid (RFC 9113 section 8.1).
    if (!this.remoteEnded) this.connection.streams.reset(this, ErrorCode.NoError);
    if (this.answered) this.release();
  }

  private trailerBlock(): Buffer {
    const { trailers, connection } = this;
    const { encoder, okTrailers } = connection;
    if (this.headersSent) return trailers === undefined ? okTrailers.encoded(encoder) : encoder.encode(trailers);
    return encoder.encode([...connection.responseHeaders.fields, ...(trailers ?? okTrailers.fields)]);
  }

  notifyDrain(): void {
    if (!this.answered && !this.cancelled) this.run(() => this.drainListener?.());
  }

  // ---------------------------------------------------------------- cancellation

  receiveReset(): void {
    this.cancel(GrpcCode.CANCELLED);
  }

  receiveLoss(): void {
    this.cancel(GrpcCode.CANCELLED);
  }

  /** Sends DEADLINE_EXCEEDED, because the client might not enforce its own deadline. */
  deadlinePassed(): void {
    this.refuseMessage(GrpcCode.DEADLINE_EXCEEDED, 'context deadline exceeded');
  }

  private cancel(code: GrpcCode): void {
    this.deaf = true;
    if (this.answered || this.cancelled) {
      this.release();
      return;
    }
    this.cancelled = true;
    this.deadlineMs = undefined;
    this.connection.reportEnd(this, code, this.startedMs);
    for (const listener of this.cancelListeners?.splice(0) ?? []) this.run(listener);
    // A unary call with a running handler counts against the concurrency limit until the handler responds. Otherwise a
    // client could bypass the limit by resetting its streams.
    if (this.entry?.kind !== 'unary' || this.message === undefined) this.release();
  }

  private release(): void {
    if (this.released) return;
    this.released = true;
    this.connection.callReleased();
  }
}

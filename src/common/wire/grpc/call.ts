/** The call interfaces that server-side handlers use. */
import type { GrpcCode } from '../../api/index.ts';
import type { OutgoingPart } from '../http2/output-blocks.ts';
import type { Metadata } from './metadata.ts';

/** The client of a connection. */
export interface PeerInfo {
  readonly remoteAddress: string;
  /** The CommonName of a verified client certificate. */
  readonly commonName?: string;
  readonly encrypted: boolean;
}

/** What unary and streaming calls have in common. */
export interface Call {
  readonly path: string;
  readonly metadata: Metadata;
  readonly peer: PeerInfo;
  /** The time (`nowMs` of the clock) at which the client stops waiting. */
  readonly deadlineMs: number | undefined;
  /** The client cancelled the call, its deadline passed, or the connection is lost. Answering the call then does nothing. */
  readonly cancelled: boolean;
  /** `listener` is called once if the call is cancelled before it is answered, or at once if it already is. */
  onCancel(listener: () => void): void;
  /** Ends the call with a status other than OK. */
  fail(code: GrpcCode, message: string): void;
}

/** A call that can send a long message in parts, as fast as its client reads. */
export interface PacedCall extends Call {
  /** Outgoing bytes that are buffered because of flow control or socket backpressure. */
  readonly bufferedBytes: number;
  /**
   * Starts a message of `sizeBytes`, at most 2^32 - 1, with some or all of its parts. The parts are not copied, so they
   * must not change afterwards. Their buffers return to the output buffer pool once sent.
   */
  startMessage(sizeBytes: number, parts: readonly OutgoingPart[]): void;
  /** Sends a copy of the next bytes of the started message. */
  continueMessage(bytes: Uint8Array): void;
  /** Calls `listener` once, when the send buffer has nearly drained. `bufferedBytes` must be above 0. */
  awaitDrain(listener: () => void): void;
  /** Ends the call with OK, after all sent messages. */
  end(): void;
}

/**
 * A call with one request and one response. End it exactly once, with `respond`, `respondWith`, `end` or `fail`. End
 * a cancelled call too: until then it counts against `maxConcurrentStreams`.
 */
export interface UnaryCall extends PacedCall {
  /** The decoded request. The handler sets it so that the `CallObserver` can log it. */
  subject?: object | undefined;
  /** The request message, valid only until the handler returns. Copy what must live longer. */
  readonly request: Buffer;
  /** Makes `request` valid until the call ends. */
  keepRequest(): void;
  /** Ends the call with a copy of `message`. */
  respond(message: Uint8Array): void;
  /** Ends the call with a message of `sizeBytes`, which `write` writes directly to the output buffer. */
  respondWith(sizeBytes: number, write: MessageWriter): void;
}

/** A call that has ended, for statistics. */
export interface EndedCall {
  readonly path: string;
  readonly peer: PeerInfo;
  /** The size of a unary call's request. 0 for a streaming call, whose messages are reported one by one. */
  readonly requestBytes: number;
  readonly responseBytes: number;
  readonly subject?: object | undefined;
}

/** Writes a message at `offset` and returns the offset after it. */
export type MessageWriter = (into: Buffer, offset: number) => number;

/** A call with any number of messages in both directions. Set the listeners before the handler returns. */
export interface StreamCall extends PacedCall {
  /** Sets the listener for request messages. `message` is valid only until the listener returns. */
  onMessage(listener: (message: Buffer) => void): void;
  /** The client will send nothing more. */
  onHalfClose(listener: () => void): void;
  /** Sends a copy of a message. Returns false if more than `sendHighWaterBytes` are waiting: wait for `onDrain`. */
  send(message: Uint8Array): boolean;
  sendWith(sizeBytes: number, write: MessageWriter): boolean;
  /** `listener` is called when `send` may be called again after it returned false. */
  onDrain(listener: () => void): void;
  /** Pauses `onMessage`. The client blocks once its flow-control window is exhausted. */
  pause(): void;
  resume(): void;
}

export type UnaryHandler = (call: UnaryCall) => void;
export type StreamHandler = (call: StreamCall) => void;

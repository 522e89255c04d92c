/** One HTTP/2 stream: which directions are open, the windows of both, and the queue of bytes to send. */
import type { OutgoingPart } from './output-blocks.ts';

/** Shared by all streams until something is queued, because most calls never queue anything. */
const EMPTY_QUEUE: OutgoingPart[] = [];

/**
 * The base class for streams. The connection manages their states (RFC 9113 section 5.1), and subclasses interpret the
 * data.
 */
export abstract class Stream {
  /** 0 until the stream is opened. */
  id = 0;
  /** We have sent END_STREAM. */
  localEnded = false;
  /** The peer has sent END_STREAM. */
  remoteEnded = false;
  /** The connection has removed the stream, because both directions ended or one side reset it. */
  closed = false;

  /** The bytes that we may still send. Negative if the peer has reduced its initial window. */
  sendWindow = 0;
  /** The bytes that the peer may still send. */
  receiveWindow = 0;
  /** Consumed bytes that have not yet been credited to the peer with a WINDOW_UPDATE. */
  uncreditedBytes = 0;
  /** The extra receive window granted for a large message. */
  grantedBytes = 0;

  /** The parts to send. `queueOffset` bytes of the first one are already sent. */
  queue: OutgoingPart[] = EMPTY_QUEUE;
  queueOffset = 0;
  queuedBytes = 0;
  /** Call `sendEnd` when the queue is empty. Nothing more will be queued. */
  endsAfterQueue = false;
  /** `send` has returned false, so `notifyDrain` must be called. */
  wantsDrain = false;
  /** The neighbors in `SenderList`, the linked list of streams that are waiting to send. */
  previousSender: Stream | undefined = undefined;
  nextSender: Stream | undefined = undefined;
  isSender = false;

  /** Handles the payload of a DATA frame. `bytes[start, end)` is valid only until this method returns. */
  abstract receiveData(bytes: Buffer, start: number, end: number, endStream: boolean): void;
  /** The peer has reset the stream, or we have because of the peer's error. `code` is an HTTP/2 error code. */
  abstract receiveReset(code: number, reason: string): void;
  /** The connection has ended. */
  abstract receiveLoss(reason: string): void;
  /** Called before the buffer last passed to `receiveData` is reused. Copy any bytes that are still needed. */
  abstract settle(): void;
  /** Half-closes the local side. Called when the queue is empty and `endsAfterQueue` is set. */
  abstract sendEnd(): void;
  /** Called when the send queue has drained to half of the high-water mark. */
  abstract notifyDrain(): void;
}

/**
 * An HTTP/2 stream that carries gRPC messages, for the calls of client and server. Each message has a prefix of five bytes: a
 * compression flag and the length. Source: gRPC over HTTP/2, "Length-Prefixed-Message" and "Message-Encoding".
 */
import { gunzipSync } from 'node:zlib';
import { GrpcCode } from '../../api/index.ts';
import { AssertionError } from '../../base/errors.ts';
import type { Connection } from '../http2/connection.ts';
import { ownPart, type OutgoingPart } from '../http2/output-blocks.ts';
import { Stream } from '../http2/stream.ts';
import type { MessageWriter } from './call.ts';
import type { DeadlineEntry } from './deadlines.ts';

export const PREFIX_BYTES = 5;

export abstract class GrpcStream extends Stream implements AssemblerOwner, DeadlineEntry {
  protected readonly connection: Connection;
  deadlineMs: number | undefined = undefined;

  private assembler: MessageAssembler | undefined = undefined;
  private paused = false;
  private resuming = false;
  /** Data received while paused, at most one flow-control window. */
  private held: Buffer[] | undefined = undefined;
  private endPending = false;
  /** If true, incoming data is discarded, because the call has been answered or has ended. */
  protected deaf = false;
  /** The compression of the peer's messages, if they are compressed. */
  protected encoding: MessageEncoding = 'identity';
  /** The current incoming message is compressed. */
  private compressed = false;

  constructor(connection: Connection) {
    super();
    this.connection = connection;
  }

  abstract deadlinePassed(): void;
  /** Handles a complete message. `bytes[start, end)` is valid only until this method returns. */
  protected abstract receiveMessage(bytes: Buffer, start: number, end: number): void;
  /** The peer will send nothing more. All messages have been delivered. */
  protected abstract receiveEnd(): void;
  /** The peer sent bytes that are not a valid message, or a message that is too large. */
  protected abstract refuseMessage(code: GrpcCode, message: string): void;

  // ---------------------------------------------------------------- receiving

  receiveData(bytes: Buffer, start: number, end: number, endStream: boolean): void {
    if (this.deaf) return;
    if (this.paused) {
      if (start < end) (this.held ??= []).push(Buffer.from(bytes.subarray(start, end)));
      if (endStream) this.endPending = true;
      return;
    }
    if (start < end) this.takeMessages(bytes, start, end);
    if (endStream) this.endReceiving();
  }

  /** Handles the peer's half-close. Calls `receiveEnd` once all buffered messages have been delivered. */
  protected endReceiving(): void {
    if (this.paused) this.endPending = true;
    else this.finishReceiving();
  }

  protected takeMessages(bytes: Buffer, start: number, end: number): void {
    if (this.assembler === undefined) {
      // The common case: the payload is exactly one uncompressed message, so no assembler is needed.
      if (end - start >= PREFIX_BYTES && bytes[start] === 0) {
        const length = bytes.readUInt32BE(start + 1);
        if (length === end - start - PREFIX_BYTES && length <= this.connection.limits.maxMessageBytes) {
          this.deliver(bytes, start + PREFIX_BYTES, end);
          return;
        }
      }
      this.assembler = new MessageAssembler(this);
    }
    const taken = this.assembler.push(bytes, start, end);
    if (taken < end && !this.deaf) (this.held ??= []).unshift(Buffer.from(bytes.subarray(taken, end)));
  }

  private finishReceiving(): void {
    if (this.deaf) return;
    if (this.assembler !== undefined && !this.assembler.isEmpty) {
      this.refuseMessage(GrpcCode.INTERNAL, 'the stream ended inside a message');
      return;
    }
    this.receiveEnd();
  }

  get granted(): boolean {
    return this.grantedBytes > 0;
  }

  announce(flag: number, messageBytes: number): boolean {
    const { limits } = this.connection;
    const refusal = refusalOfFlag(flag, this.encoding);
    if (refusal !== undefined) {
      this.refuseMessage(refusal.code, refusal.message);
      return false;
    }
    this.compressed = flag !== PLAIN;
    if (messageBytes > limits.maxMessageBytes) {
      const text = `grpc: received message larger than max (${messageBytes} vs. ${limits.maxMessageBytes})`;
      this.refuseMessage(GrpcCode.RESOURCE_EXHAUSTED, text);
      return false;
    }
    const bytes = messageBytes + PREFIX_BYTES;
    if (this.isLarge(bytes) && !this.remoteEnded) this.connection.receiving.requestGrant(this, bytes);
    return true;
  }

  /**
   * Whether a message needs extra flow-control window. Window updates are batched, so as little as half of the stream's
   * window may be available.
   */
  private isLarge(bytes: number): boolean {
    return bytes * 2 > this.connection.limits.streamWindowBytes;
  }

  deliver(bytes: Buffer, start: number, end: number): boolean {
    if (this.compressed) this.receiveCompressed(bytes.subarray(start, end));
    else this.receiveMessage(bytes, start, end);
    if (!this.closed) {
      const bytes = end - start + PREFIX_BYTES;
      this.connection.receiving.credit(this, bytes - this.grantedBytes);
      if (this.isLarge(bytes)) this.connection.receiving.returnGrant(this);
    }
    return this.isListening();
  }

  private receiveCompressed(bytes: Buffer): void {
    const message = decompress(bytes, this.connection.limits.maxMessageBytes);
    if (Buffer.isBuffer(message)) this.receiveMessage(message, 0, message.length);
    else this.refuseMessage(message.code, message.message);
  }

  pause(): void {
    this.paused = true;
  }

  resume(): void {
    this.paused = false;
    // Guard against reentry: a listener in the loop below may call `resume`, and the running loop then continues.
    if (this.resuming) return;
    this.resuming = true;
    while (this.held !== undefined && this.held.length > 0 && !this.paused) {
      const bytes = this.held.shift()!;
      this.takeMessages(bytes, 0, bytes.length);
    }
    this.resuming = false;
    if (this.endPending && !this.paused) {
      this.endPending = false;
      this.finishReceiving();
    }
  }

  /** Calls `prepare`, and then resumes, unless `prepare` has paused the stream again or ended it. */
  protected resumeAfter(prepare: () => void): void {
    this.paused = false;
    prepare();
    if (this.isListening()) this.resume();
  }

  private isListening(): boolean {
    return !this.paused && !this.deaf;
  }

  settle(): void {}

  // ---------------------------------------------------------------- sending

  get bufferedBytes(): number {
    return this.queuedBytes;
  }

  /** Sends a copy of a message. With `last`, END_STREAM is set on its last frame. */
  protected writeMessage(message: Uint8Array, last: boolean): void {
    const bytes = PREFIX_BYTES + message.length;
    const offset = this.connection.sending.begin(this, bytes);
    if (offset < 0) {
      const copy = Buffer.allocUnsafe(bytes);
      copy.set(message, writePrefix(copy, 0, message.length));
      this.queueMessage(copy, last);
      return;
    }
    const { buffer } = this.connection.output;
    buffer.set(message, writePrefix(buffer, offset, message.length));
    this.connection.sending.end(this, offset, bytes, last);
    if (last) this.connection.streams.localEnd(this);
  }

  /** Like `writeMessage`, but `write` writes the message directly to the output buffer if flow control allows. */
  protected writeMessageWith(sizeBytes: number, write: MessageWriter, last: boolean): void {
    const bytes = PREFIX_BYTES + sizeBytes;
    const offset = this.connection.sending.begin(this, bytes);
    if (offset < 0) {
      const copy = Buffer.allocUnsafe(bytes);
      checkWritten(write(copy, writePrefix(copy, 0, sizeBytes)), bytes);
      this.queueMessage(copy, last);
      return;
    }
    const { buffer } = this.connection.output;
    checkWritten(write(buffer, writePrefix(buffer, offset, sizeBytes)), offset + bytes);
    this.connection.sending.end(this, offset, bytes, last);
    if (last) this.connection.streams.localEnd(this);
  }

  private queueMessage(bytes: Buffer, last: boolean): void {
    if (last) this.endsAfterQueue = true;
    this.connection.sending.queue(this, [ownPart(bytes)]);
  }

  /** Sends the prefix of a message and some or all of its parts, without copying them. */
  protected writeParts(parts: readonly OutgoingPart[], messageBytes: number): void {
    const prefix = Buffer.allocUnsafe(PREFIX_BYTES);
    writePrefix(prefix, 0, messageBytes);
    this.connection.sending.queue(this, [ownPart(prefix), ...parts]);
  }

  /** Sends a copy of more bytes of the message that `writeParts` has started. */
  protected writeBytes(bytes: Uint8Array): void {
    if (bytes.length === 0) return;
    const { sending, output } = this.connection;
    const offset = sending.begin(this, bytes.length);
    if (offset < 0) {
      sending.queue(this, [ownPart(Buffer.from(bytes))]);
      return;
    }
    output.buffer.set(bytes, offset);
    sending.end(this, offset, bytes.length, false);
  }

  /** Returns false if the send queue is above the high-water mark. `notifyDrain` is then called once it drains. */
  protected hasRoom(): boolean {
    if (this.queuedBytes <= this.connection.limits.sendHighWaterBytes) return true;
    this.wantsDrain = true;
    return false;
  }
}

function writePrefix(into: Buffer, offset: number, messageBytes: number): number {
  into[offset] = 0;
  into[offset + 1] = messageBytes >>> 24;
  into[offset + 2] = messageBytes >>> 16;
  into[offset + 3] = messageBytes >>> 8;
  into[offset + 4] = messageBytes;
  return offset + PREFIX_BYTES;
}

function checkWritten(actual: number, expected: number): void {
  if (actual !== expected) throw new AssertionError(`message writer ended at offset ${actual} instead of ${expected}`);
}

const FIRST_CAPACITY_BYTES = 1024;

interface AssemblerOwner {
  /**
   * Called with the compression flag and length from a message's prefix. Return false to reject the message and all
   * later bytes.
   */
  announce(flag: number, messageBytes: number): boolean;
  /**
   * Called with a complete message. `bytes[start, end)` is valid only until this method returns. Return false to stop
   * before the next message.
   */
  deliver(bytes: Buffer, start: number, end: number): boolean;
  /** True if the connection's reassembly memory budget has reserved the full length of the incoming message. */
  readonly granted: boolean;
}

/**
 * Assembles messages from DATA payloads that may split them anywhere. Until memory for a large message is granted, the buffer
 * grows with the bytes that have arrived, not with the announced length.
 */
export class MessageAssembler {
  private readonly owner: AssemblerOwner;
  private buffer: Buffer = Buffer.alloc(0);
  /** The number of bytes received into `buffer` so far, including the gRPC message prefix. */
  private filled = 0;
  /** The length of prefix and message; 0 until the prefix is complete. */
  private total = 0;

  constructor(owner: AssemblerOwner) {
    this.owner = owner;
  }

  /** There is no incomplete message. */
  get isEmpty(): boolean {
    return this.filled === 0;
  }

  /** Consumes bytes up to `end`, or until the owner asks to stop. Returns the offset of the first unconsumed byte. */
  push(bytes: Buffer, start: number, end: number): number {
    while (start < end) {
      if (this.filled === 0 && end - start >= PREFIX_BYTES) {
        // A message that is complete in this payload is delivered without copying.
        const messageStart = start + PREFIX_BYTES;
        const messageEnd = messageStart + bytes.readUInt32BE(start + 1);
        if (!this.owner.announce(bytes[start]!, messageEnd - messageStart)) return end;
        if (messageEnd <= end) {
          start = messageEnd;
          if (!this.owner.deliver(bytes, messageStart, messageEnd)) return start;
          continue;
        }
        this.total = PREFIX_BYTES + messageEnd - messageStart;
      }
      start = this.fill(bytes, start, end);
      if (this.total === 0 && this.filled === PREFIX_BYTES) {
        const messageBytes = this.buffer.readUInt32BE(1);
        this.total = PREFIX_BYTES + messageBytes;
        if (!this.owner.announce(this.buffer[0]!, messageBytes)) return end;
      }
      if (this.total > 0 && this.filled === this.total && !this.deliverFilled()) return start;
    }
    return start;
  }

  private deliverFilled(): boolean {
    const message = this.buffer;
    const { total } = this;
    this.buffer = Buffer.alloc(0);
    this.filled = 0;
    this.total = 0;
    return this.owner.deliver(message, PREFIX_BYTES, total);
  }

  private fill(bytes: Buffer, start: number, end: number): number {
    const target = this.total === 0 ? PREFIX_BYTES : this.total;
    const take = Math.min(target - this.filled, end - start);
    this.reserve(this.filled + take);
    bytes.copy(this.buffer, this.filled, start, start + take);
    this.filled += take;
    return start + take;
  }

  private reserve(needed: number): void {
    if (needed <= this.buffer.length) return;
    const doubled = Math.max(needed, this.buffer.length * 2, FIRST_CAPACITY_BYTES);
    const capacity = this.owner.granted && this.total > 0 ? this.total : doubled;
    const larger = Buffer.allocUnsafe(capacity);
    this.buffer.copy(larger, 0, 0, this.filled);
    this.buffer = larger;
  }
}

/** The compression that `grpc-encoding` names. */
export type MessageEncoding = 'identity' | 'gzip';

/** The values of the compression flag. */
const PLAIN = 0;
const COMPRESSED = 1;

/** The status for a rejected message. The error messages match grpc-go's. */
interface MessageRefusal {
  readonly code: GrpcCode;
  readonly message: string;
}

export function toMessageEncoding(name: string): MessageEncoding | undefined {
  return name === 'identity' || name === 'gzip' ? name : undefined;
}

function refusalOfFlag(flag: number, encoding: MessageEncoding): MessageRefusal | undefined {
  if (flag === PLAIN || (flag === COMPRESSED && encoding !== 'identity')) return undefined;
  const message =
    flag === COMPRESSED
      ? 'grpc: compressed flag set with identity or empty encoding'
      : `grpc: received unexpected payload format ${flag}`;
  return { code: GrpcCode.INTERNAL, message };
}

/** Never produces more than `maxBytes`, so a small message cannot fill the memory. */
function decompress(bytes: Buffer, maxBytes: number): Buffer | MessageRefusal {
  try {
    return gunzipSync(bytes, { maxOutputLength: maxBytes });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') {
      const message = `grpc: received message after decompression larger than max ${maxBytes}`;
      return { code: GrpcCode.RESOURCE_EXHAUSTED, message };
    }
    const message = `grpc: failed to decompress the message: ${(error as Error).message}`;
    return { code: GrpcCode.INTERNAL, message };
  }
}

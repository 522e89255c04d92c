/**
 * HTTP/2 flow control (RFC 9113 section 5.2). `SendFlow` sends DATA as far as the peer's windows allow and queues the rest.
 * `ReceiveFlow` opens our windows for the peer.
 */
import type { ConnectionLimits } from './limits.ts';
import type { FrameWriter, Output } from './output.ts';
import { freeParts, giveBlock, type OutgoingPart } from './output-blocks.ts';
import {
  ConnectionError,
  DEFAULT_MAX_FRAME_BYTES,
  DEFAULT_WINDOW_BYTES,
  ErrorCode,
  Flag,
  FRAME_HEADER_BYTES,
  FrameType,
  MAX_WINDOW_BYTES,
  writeFrameHeader,
} from './protocol.ts';
import type { Stream } from './stream.ts';

/** The bytes that all connections of a server have queued. */
export interface QueueTotal {
  bytes: number;
}

export class SendFlow {
  private readonly output: Output;
  private readonly senders = new SenderList();
  private readonly highWaterBytes: number;
  private readonly takeTurns: boolean;
  private readonly drained: Stream[] = [];
  private window = DEFAULT_WINDOW_BYTES;
  /** The bytes queued in all streams. */
  queuedBytes = 0;
  readonly total: QueueTotal;
  /** The number of DATA frames sent so far. */
  frames = 0;

  /**
   * With `takeTurns` (server), waiting streams send round-robin, one frame each. Without it (client), a stream sends
   * all it can before the next one, which keeps requests in order.
   */
  constructor(output: Output, highWaterBytes: number, takeTurns: boolean, total: QueueTotal) {
    this.total = total;
    this.output = output;
    this.highWaterBytes = highWaterBytes;
    this.takeTurns = takeTurns;
  }

  /**
   * Reserves one DATA frame with `bytes` of payload. Returns the offset for the payload in the output buffer, or -1 if the
   * payload must be queued. Write the payload there and call `end`.
   */
  begin(stream: Stream, bytes: number): number {
    if (
      bytes > DEFAULT_MAX_FRAME_BYTES ||
      bytes > stream.sendWindow ||
      bytes > this.window ||
      stream.queuedBytes > 0 ||
      this.output.blocked ||
      this.senders.first !== undefined
    ) {
      return -1;
    }
    return this.output.reserve(FRAME_HEADER_BYTES + bytes) + FRAME_HEADER_BYTES;
  }

  /** Sends the frame whose payload is at `offset`. */
  end(stream: Stream, offset: number, bytes: number, endStream: boolean): void {
    const flags = endStream ? Flag.EndStream : 0;
    writeFrameHeader(this.output.buffer, offset - FRAME_HEADER_BYTES, bytes, FrameType.Data, flags, stream.id);
    stream.sendWindow -= bytes;
    this.window -= bytes;
    this.frames++;
    this.output.commit(offset + bytes);
  }

  /** Queues parts without copying them, and sends what the windows allow. */
  queue(stream: Stream, parts: readonly OutgoingPart[]): void {
    if (stream.queuedBytes === 0) stream.queue = [];
    for (const part of parts) {
      stream.queue.push(part);
      stream.queuedBytes += part.bytes.length;
      this.countQueued(part.bytes.length);
    }
    if (stream.sendWindow > 0) this.senders.add(stream);
    this.pump();
  }

  private countQueued(bytes: number): void {
    this.queuedBytes += bytes;
    this.total.bytes += bytes;
  }

  /** Drops the queue of a stream that is closed. */
  drop(stream: Stream): void {
    this.senders.remove(stream);
    if (stream.queuedBytes === 0) return;
    this.countQueued(-stream.queuedBytes);
    stream.queuedBytes = 0;
    freeParts(stream.queue);
    stream.queue = [];
  }

  widenConnection(bytes: number): void {
    this.window += bytes;
    if (this.window > MAX_WINDOW_BYTES) {
      throw new ConnectionError(ErrorCode.FlowControlError, 'the connection window is above 2^31-1');
    }
    this.pump();
  }

  /**
   * Adjusts each stream's send window after the peer changes its initial window size by `bytes`, which may be negative.
   */
  widenAll(streams: readonly Stream[], bytes: number): void {
    for (const stream of streams) {
      if (stream.sendWindow + bytes > MAX_WINDOW_BYTES) {
        throw new ConnectionError(ErrorCode.FlowControlError, 'a stream window is above 2^31-1');
      }
      this.widen(stream, bytes);
    }
  }

  widen(stream: Stream, bytes: number): void {
    stream.sendWindow += bytes;
    if (stream.sendWindow <= 0) this.senders.remove(stream);
    else if (stream.queuedBytes > 0) {
      this.senders.add(stream);
      this.pump();
    }
  }

  /** Sends queued bytes as far as the windows and the duplex allow. */
  pump(): void {
    while (this.senders.first !== undefined && this.window > 0 && !this.output.blocked) {
      this.sendSome(this.senders.first);
    }
    for (let stream = this.drained.pop(); stream !== undefined; stream = this.drained.pop()) stream.notifyDrain();
  }

  private sendSome(stream: Stream): void {
    const bytes = Math.min(DEFAULT_MAX_FRAME_BYTES, stream.queuedBytes, stream.sendWindow, this.window);
    const offset = this.output.reserve(FRAME_HEADER_BYTES + bytes) + FRAME_HEADER_BYTES;
    takeQueued(stream, this.output.buffer, offset, bytes);
    this.countQueued(-bytes);
    this.end(stream, offset, bytes, false);
    if (stream.queuedBytes === 0) {
      this.senders.remove(stream);
      if (stream.endsAfterQueue) stream.sendEnd();
    } else if (stream.sendWindow <= 0) this.senders.remove(stream);
    else if (this.takeTurns) this.senders.rotate(stream);
    if (stream.wantsDrain && stream.queuedBytes <= this.highWaterBytes / 2) {
      stream.wantsDrain = false;
      this.drained.push(stream);
    }
  }
}

/** Moves the first `bytes` of a stream's queue to `offset` in `into`, and returns emptied blocks to the buffer pool. */
function takeQueued(stream: Stream, into: Buffer, offset: number, bytes: number): void {
  stream.queuedBytes -= bytes;
  const { queue } = stream;
  let taken = 0;
  while (bytes > 0) {
    const { bytes: head, block } = queue[taken]!;
    const take = Math.min(bytes, head.length - stream.queueOffset);
    head.copy(into, offset, stream.queueOffset, stream.queueOffset + take);
    offset += take;
    bytes -= take;
    stream.queueOffset += take;
    if (stream.queueOffset === head.length) {
      if (block !== undefined) giveBlock(block);
      taken++;
      stream.queueOffset = 0;
    }
  }
  if (taken > 0) queue.splice(0, taken);
}

/** The streams with queued data and an open send window, in sending order. An intrusive list, so it never allocates. */
class SenderList {
  first: Stream | undefined = undefined;
  private last: Stream | undefined = undefined;

  add(stream: Stream): void {
    if (stream.isSender) return;
    stream.isSender = true;
    stream.previousSender = this.last;
    stream.nextSender = undefined;
    if (this.last === undefined) this.first = stream;
    else this.last.nextSender = stream;
    this.last = stream;
  }

  remove(stream: Stream): void {
    if (!stream.isSender) return;
    stream.isSender = false;
    const { previousSender, nextSender } = stream;
    if (previousSender === undefined) this.first = nextSender;
    else previousSender.nextSender = nextSender;
    if (nextSender === undefined) this.last = previousSender;
    else nextSender.previousSender = previousSender;
    stream.previousSender = undefined;
    stream.nextSender = undefined;
  }

  /** Moves a stream to the end. */
  rotate(stream: Stream): void {
    this.remove(stream);
    this.add(stream);
  }
}

/**
 * Receive-side flow control. The connection window is replenished when data arrives, so it limits the bytes in flight.
 * A stream window is replenished when data is consumed, so an unread stream blocks its sender. For a message larger
 * than its window, a stream requests extra window from the `AssemblyBudget`.
 */
export class ReceiveFlow {
  private readonly frames: FrameWriter;
  private readonly limits: ConnectionLimits;
  private readonly budget: AssemblyBudget;
  private window: number;

  constructor(frames: FrameWriter, limits: ConnectionLimits) {
    this.frames = frames;
    this.limits = limits;
    this.window = limits.connectionWindowBytes;
    this.budget = new AssemblyBudget(
      Math.max(limits.assemblyBudgetBytes, limits.maxMessageBytes + 5),
      (stream, bytes) => {
        stream.grantedBytes += bytes;
        this.openStream(stream, bytes);
      },
    );
  }

  /** Raises the connection's receive window from the HTTP/2 default to the configured size. */
  open(): void {
    const beyondDefault = this.limits.connectionWindowBytes - DEFAULT_WINDOW_BYTES;
    if (beyondDefault > 0) this.frames.windowUpdate(0, beyondDefault);
  }

  /** Counts DATA on any stream. Throws ConnectionError if the peer has exceeded the connection's window. */
  arrived(bytes: number): void {
    this.window -= bytes;
    if (this.window < 0) throw new ConnectionError(ErrorCode.FlowControlError, 'DATA exceeds the connection window');
    const owed = this.limits.connectionWindowBytes - this.window;
    if (owed < this.limits.connectionWindowBytes / 2) return;
    this.window += owed;
    this.frames.windowUpdate(0, owed);
  }

  /** Credits consumed bytes to the stream's receive window. Small amounts are batched into one WINDOW_UPDATE. */
  credit(stream: Stream, bytes: number): void {
    stream.uncreditedBytes += bytes;
    if (stream.uncreditedBytes < this.limits.streamWindowBytes / 2 || stream.remoteEnded || stream.closed) return;
    const owed = stream.uncreditedBytes;
    stream.uncreditedBytes = 0;
    this.openStream(stream, owed);
  }

  /** Requests extra receive window for a large message. The window is granted as soon as the memory budget allows. */
  requestGrant(stream: Stream, bytes: number): void {
    this.budget.request(stream, bytes);
  }

  /** Releases the memory reserved for a large message, once the message is complete or its stream is closed. */
  returnGrant(stream: Stream): void {
    this.budget.forget(stream);
    if (stream.grantedBytes === 0) return;
    const bytes = stream.grantedBytes;
    stream.grantedBytes = 0;
    this.budget.release(bytes);
  }

  private openStream(stream: Stream, bytes: number): void {
    stream.receiveWindow += bytes;
    this.frames.windowUpdate(stream.id, bytes);
  }
}

/**
 * Memory for messages that are larger than a stream's window. A stream gets window for such a message only when the budget has
 * room for all of it. So a peer can make this process hold at most streams × stream window + budget, and an unfinished message
 * cannot block another one forever.
 */
class AssemblyBudget {
  private availableBytes: number;
  private readonly waiting = new Map<Stream, number>();
  private readonly grant: (stream: Stream, bytes: number) => void;

  constructor(budgetBytes: number, grant: (stream: Stream, bytes: number) => void) {
    this.availableBytes = budgetBytes;
    this.grant = grant;
  }

  /**
   * Requests `bytes` of memory. Calls `grant` now, or once other streams release enough. Requests are served in order.
   */
  request(stream: Stream, bytes: number): void {
    this.waiting.set(stream, bytes);
    this.serve();
  }

  release(bytes: number): void {
    this.availableBytes += bytes;
    this.serve();
  }

  /** Cancels the stream's pending request for memory, if any. */
  forget(stream: Stream): void {
    if (this.waiting.delete(stream)) this.serve();
  }

  private serve(): void {
    for (const [stream, bytes] of this.waiting) {
      if (bytes > this.availableBytes) return;
      this.availableBytes -= bytes;
      this.waiting.delete(stream);
      this.grant(stream, bytes);
    }
  }
}

/**
 * Reads HTTP/2 frames from the byte stream. `FrameReader` cuts the bytes into frames, `FrameParser` checks them and reports
 * what they mean, so the connection sees only well-formed frames. Source: RFC 9113 sections 4 and 6.
 */
import {
  ConnectionError,
  ErrorCode,
  Flag,
  FRAME_HEADER_BYTES,
  FrameType,
  protocolError,
  readUint31,
  readUint32,
} from './protocol.ts';

/** Callbacks for parsed frames. Each payload is `bytes[start, end)`, and is valid only until the callback returns. */
export interface FrameEvents {
  /** Called for a DATA frame. `frameBytes` is the size that counts for flow control: the payload plus padding. */
  data(id: number, frameBytes: number, bytes: Buffer, start: number, end: number, endStream: boolean): void;
  /** A complete header block. It must always be decoded, because it changes the decoder's table. */
  headers(id: number, bytes: Buffer, start: number, end: number, endStream: boolean): void;
  resetStream(id: number, code: number): void;
  settings(bytes: Buffer, start: number, end: number): void;
  settingsAck(): void;
  ping(bytes: Buffer, start: number, end: number): void;
  pingAck(payload: bigint): void;
  goaway(lastStreamId: number, code: number, reason: string): void;
  windowUpdate(id: number, increment: number): void;
  /** Called for a PRIORITY frame or a frame of unknown type. */
  ignoredFrame(): void;
  /** The connection has ended, and no more frames are read. */
  readonly ended: boolean;
}

interface FrameSink {
  /**
   * Handles a frame. The payload `bytes[start, end)` is valid until this method returns. Return false to stop the
   * reader permanently.
   */
  onFrame(type: number, flags: number, streamId: number, bytes: Buffer, start: number, end: number): boolean;
}

/**
 * Cuts a byte stream into frames. A frame that is complete in a chunk is passed on without copying. Only a frame that is split
 * between chunks is copied to a buffer, which is never larger than the frame limit.
 */
export class FrameReader {
  private readonly sink: FrameSink;
  private readonly maxFrameBytes: number;
  /** The start of a frame from earlier chunks, `partialBytes` long. */
  private partial: Buffer = Buffer.alloc(0);
  private partialBytes = 0;
  private stopped = false;

  constructor(sink: FrameSink, maxFrameBytes: number) {
    this.sink = sink;
    this.maxFrameBytes = maxFrameBytes;
  }

  /**
   * Splits a chunk into frames for the sink. Throws ConnectionError for an oversized frame, and propagates the sink's
   * errors.
   */
  push(chunk: Buffer, from = 0): void {
    let offset = from;
    if (this.partialBytes > 0) offset = this.completePartial(chunk, offset);
    while (!this.stopped && chunk.length - offset >= FRAME_HEADER_BYTES) {
      const end = offset + FRAME_HEADER_BYTES + this.payloadBytes(chunk, offset);
      if (end > chunk.length) break;
      this.deliver(chunk, offset, end);
      offset = end;
    }
    if (!this.stopped && offset < chunk.length) this.keep(chunk, offset);
  }

  private deliver(bytes: Buffer, start: number, end: number): void {
    const id = readUint31(bytes, start + 5);
    const more = this.sink.onFrame(bytes[start + 3]!, bytes[start + 4]!, id, bytes, start + FRAME_HEADER_BYTES, end);
    if (!more) this.stopped = true;
  }

  private payloadBytes(bytes: Buffer, start: number): number {
    const length = (bytes[start]! << 16) | (bytes[start + 1]! << 8) | bytes[start + 2]!;
    if (length > this.maxFrameBytes) {
      const text = `frame of ${length} bytes is above the limit of ${this.maxFrameBytes}`;
      throw new ConnectionError(ErrorCode.FrameSizeError, text);
    }
    return length;
  }

  /** Adds bytes of the chunk to the partial frame. Returns the offset after the bytes taken. */
  private completePartial(chunk: Buffer, offset: number): number {
    offset = this.fillTo(FRAME_HEADER_BYTES, chunk, offset);
    if (this.partialBytes < FRAME_HEADER_BYTES) return offset;
    const frameBytes = FRAME_HEADER_BYTES + this.payloadBytes(this.partial, 0);
    offset = this.fillTo(frameBytes, chunk, offset);
    if (this.partialBytes < frameBytes) return offset;
    const frame = this.partial;
    this.partial = Buffer.alloc(0);
    this.partialBytes = 0;
    this.deliver(frame, 0, frameBytes);
    return offset;
  }

  private fillTo(target: number, chunk: Buffer, offset: number): number {
    const take = Math.min(target - this.partialBytes, chunk.length - offset);
    if (take <= 0) return offset;
    if (this.partial.length < target) {
      const larger = Buffer.allocUnsafe(target);
      this.partial.copy(larger, 0, 0, this.partialBytes);
      this.partial = larger;
    }
    chunk.copy(this.partial, this.partialBytes, offset, offset + take);
    this.partialBytes += take;
    return offset + take;
  }

  private keep(chunk: Buffer, offset: number): void {
    const bytes = chunk.length - offset;
    const hasHeader = bytes >= FRAME_HEADER_BYTES;
    const capacity = hasHeader ? FRAME_HEADER_BYTES + this.payloadBytes(chunk, offset) : FRAME_HEADER_BYTES;
    this.partial = Buffer.allocUnsafe(capacity);
    chunk.copy(this.partial, 0, offset);
    this.partialBytes = bytes;
  }
}

/** A GOAWAY frame's debug text is truncated to this length. */
const MAX_REASON_BYTES = 256;

/** Checks the sizes, stream ids, padding and order of frames, and reports each as an event. */
export class FrameParser implements FrameSink {
  private readonly events: FrameEvents;
  private readonly headerBlock: HeaderBlock;
  private settingsSeen = false;

  constructor(events: FrameEvents, maxHeaderBlockBytes: number) {
    this.events = events;
    this.headerBlock = new HeaderBlock(maxHeaderBlockBytes);
  }

  onFrame(type: number, flags: number, id: number, bytes: Buffer, start: number, end: number): boolean {
    if (!this.settingsSeen) this.expectSettings(type, flags);
    if (this.headerBlock.streamId !== 0) this.continueHeaders(type, flags, id, bytes, start, end);
    else if (type === FrameType.Data) this.data(flags, id, bytes, start, end);
    else if (type === FrameType.Headers) this.headers(flags, id, bytes, start, end);
    else this.control(type, flags, id, bytes, start, end);
    return !this.events.ended;
  }

  private data(flags: number, id: number, bytes: Buffer, start: number, end: number): void {
    expectStream(id, 'DATA');
    const frameBytes = end - start;
    if ((flags & Flag.Padded) !== 0) {
      end -= paddingBytes(bytes, start, end);
      start++;
    }
    this.events.data(id, frameBytes, bytes, start, end, (flags & Flag.EndStream) !== 0);
  }

  private headers(flags: number, id: number, bytes: Buffer, start: number, end: number): void {
    expectStream(id, 'HEADERS');
    if ((flags & Flag.Padded) !== 0) {
      end -= paddingBytes(bytes, start, end);
      start++;
    }
    if ((flags & Flag.Priority) !== 0) start += 5;
    if (start > end) throw protocolError('HEADERS is shorter than its padding or priority');
    const endStream = (flags & Flag.EndStream) !== 0;
    if ((flags & Flag.EndHeaders) !== 0) this.events.headers(id, bytes, start, end, endStream);
    else this.headerBlock.begin(id, endStream, bytes, start, end);
  }

  private continueHeaders(type: number, flags: number, id: number, bytes: Buffer, start: number, end: number): void {
    if (type !== FrameType.Continuation || id !== this.headerBlock.streamId) {
      throw protocolError('another frame interrupts a header block');
    }
    this.headerBlock.append(bytes, start, end);
    if ((flags & Flag.EndHeaders) === 0) return;
    const { endStream } = this.headerBlock;
    const block = this.headerBlock.finish();
    this.events.headers(id, block, 0, block.length, endStream);
  }

  private control(type: number, flags: number, id: number, bytes: Buffer, start: number, end: number): void {
    const { events } = this;
    const isAck = (flags & Flag.Ack) !== 0;
    switch (type) {
      case FrameType.WindowUpdate:
        expectSize(4, start, end, 'WINDOW_UPDATE');
        events.windowUpdate(id, readUint31(bytes, start));
        return;
      case FrameType.RstStream:
        expectStream(id, 'RST_STREAM');
        expectSize(4, start, end, 'RST_STREAM');
        events.resetStream(id, readUint32(bytes, start));
        return;
      case FrameType.Settings:
        expectNoStream(id, 'SETTINGS');
        if (isAck) expectSize(0, start, end, 'SETTINGS acknowledgement');
        if (isAck) events.settingsAck();
        else events.settings(bytes, start, end);
        return;
      case FrameType.Ping:
        expectNoStream(id, 'PING');
        expectSize(8, start, end, 'PING');
        if (isAck) events.pingAck(bytes.readBigUInt64BE(start));
        else events.ping(bytes, start, end);
        return;
      case FrameType.Goaway: {
        expectNoStream(id, 'GOAWAY');
        if (end - start < 8) throw sizeError('GOAWAY');
        const reason = bytes.toString('latin1', start + 8, Math.min(end, start + 8 + MAX_REASON_BYTES));
        events.goaway(readUint31(bytes, start), readUint32(bytes, start + 4), reason);
        return;
      }
      case FrameType.Priority:
        expectStream(id, 'PRIORITY');
        expectSize(5, start, end, 'PRIORITY');
        events.ignoredFrame();
        return;
      case FrameType.Continuation:
        throw protocolError('CONTINUATION without HEADERS');
      case FrameType.PushPromise:
        throw protocolError('PUSH_PROMISE is not allowed');
      default:
        events.ignoredFrame();
    }
  }

  private expectSettings(type: number, flags: number): void {
    if (type !== FrameType.Settings || (flags & Flag.Ack) !== 0) throw protocolError('the first frame is not SETTINGS');
    this.settingsSeen = true;
  }
}

/** The maximum number of CONTINUATION frames per header block. */
const MAX_CONTINUATIONS = 64;

/**
 * Joins a header block that is spread over HEADERS and CONTINUATION frames. It limits the bytes of a block and the number of
 * its frames, so a peer cannot continue a block forever (CVE-2024-27316).
 */
class HeaderBlock {
  private readonly maxBytes: number;
  private parts: Buffer[] = [];
  private bytes = 0;
  /** The stream of the unfinished block; 0 if there is none. */
  streamId = 0;
  /** The block's HEADERS frame had END_STREAM. */
  endStream = false;

  constructor(maxBytes: number) {
    this.maxBytes = maxBytes;
  }

  begin(streamId: number, endStream: boolean, source: Buffer, start: number, end: number): void {
    this.streamId = streamId;
    this.endStream = endStream;
    this.append(source, start, end);
  }

  append(source: Buffer, start: number, end: number): void {
    this.bytes += end - start;
    if (this.bytes > this.maxBytes || this.parts.length > MAX_CONTINUATIONS) {
      throw new ConnectionError(ErrorCode.EnhanceYourCalm, 'a header block has too many bytes or CONTINUATION frames');
    }
    this.parts.push(Buffer.from(source.subarray(start, end)));
  }

  finish(): Buffer {
    const block = Buffer.concat(this.parts, this.bytes);
    this.parts = [];
    this.bytes = 0;
    this.streamId = 0;
    return block;
  }
}

function expectStream(id: number, frame: string): void {
  if (id === 0) throw protocolError(`${frame} on stream 0`);
}

function expectNoStream(id: number, frame: string): void {
  if (id !== 0) throw protocolError(`${frame} on a stream`);
}

function expectSize(bytes: number, start: number, end: number, frame: string): void {
  if (end - start !== bytes) throw sizeError(frame);
}

/** Returns the length of a frame's trailing padding, excluding the Pad Length byte. */
function paddingBytes(bytes: Buffer, start: number, end: number): number {
  const padding = start < end ? bytes[start]! : 0;
  if (start + 1 + padding > end) throw protocolError('padding is longer than its frame');
  return padding;
}

function sizeError(frame: string): ConnectionError {
  return new ConnectionError(ErrorCode.FrameSizeError, `${frame} has a wrong size`);
}

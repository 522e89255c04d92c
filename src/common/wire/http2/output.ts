/** A connection's outgoing frames. All frames from one event loop turn are batched into a single write. */
import type { Clock } from '../../base/clock.ts';
import type { Duplex } from '../../base/network.ts';
import { BLOCK_BYTES, giveBlock, takeBlock } from './output-blocks.ts';
import {
  DEFAULT_MAX_FRAME_BYTES,
  Flag,
  FRAME_HEADER_BYTES,
  FrameType,
  SETTING_BYTES,
  writeFrameHeader,
  writeUint32,
  type Settings,
} from './protocol.ts';

/** A full output buffer that cannot be reused yet, because the transport may still be sending from it. */
interface FullBlock {
  readonly block: Buffer;
  /** The connection's total bytes written at the time this block filled up. */
  readonly writtenBytes: number;
}

const NO_BLOCK = Buffer.alloc(0);

/**
 * The output buffer of a connection. Frames are encoded directly into a pooled block, which is returned to the pool
 * when the duplex no longer needs it. An idle connection holds no block.
 */
export class Output {
  private readonly duplex: Duplex;
  private readonly clock: Clock;
  private readonly flushSoon: () => void;
  private flushed = 0;
  private scheduled = false;
  private discarded = false;
  private writtenBytes = 0;
  /** Full output buffers that are not yet returned to the buffer pool, oldest first. */
  private readonly full: FullBlock[] = [];
  /** The current block. Call `reserve`, write at the offset it returns, then call `commit`. */
  buffer: Buffer = NO_BLOCK;
  offset = 0;
  /** The duplex cannot take more bytes for now, so DATA must wait until it drains. */
  blocked = false;

  constructor(duplex: Duplex, clock: Clock) {
    this.duplex = duplex;
    this.clock = clock;
    this.flushSoon = () => {
      this.scheduled = false;
      this.flush();
    };
  }

  /** Makes room for `bytes` in `buffer` and returns their offset. */
  reserve(bytes: number): number {
    if (this.buffer.length - this.offset < bytes) this.nextBlock(bytes);
    return this.offset;
  }

  /** Sends everything before `offset` at the end of this event loop turn. */
  commit(offset: number): void {
    this.offset = offset;
    if (!this.scheduled) {
      this.scheduled = true;
      this.clock.soon(this.flushSoon);
    }
  }

  /** Encoded bytes that the operating system has not taken yet. */
  get pendingBytes(): number {
    return this.offset - this.flushed + this.duplex.pendingBytes;
  }

  flush(): void {
    if (this.discarded) return;
    if (this.offset > this.flushed) {
      const isWhole = this.flushed === 0 && this.offset === this.buffer.length;
      const bytes = isWhole ? this.buffer : this.buffer.subarray(this.flushed, this.offset);
      this.flushed = this.offset;
      this.writtenBytes += bytes.length;
      if (!this.duplex.write(bytes)) this.blocked = true;
    }
    if (this.duplex.pendingBytes === 0) this.releaseBlock();
  }

  /** Drops all bytes that are not flushed yet, and all later ones. */
  discard(): void {
    this.discarded = true;
    this.offset = this.flushed;
  }

  private nextBlock(bytes: number): void {
    this.flush();
    if (this.buffer.length - this.offset >= bytes) return;
    if (this.isPooled) this.full.push({ block: this.buffer, writtenBytes: this.writtenBytes });
    this.reclaim();
    this.buffer = bytes > BLOCK_BYTES ? Buffer.allocUnsafe(bytes) : takeBlock();
    this.offset = 0;
    this.flushed = 0;
  }

  private get isPooled(): boolean {
    return this.buffer.length === BLOCK_BYTES;
  }

  private releaseBlock(): void {
    this.reclaim();
    if (this.isPooled) giveBlock(this.buffer);
    this.buffer = NO_BLOCK;
    this.offset = 0;
    this.flushed = 0;
  }

  /**
   * Returns fully sent blocks to the buffer pool. Data is sent in order, so only the newest blocks can still be
   * pending.
   */
  private reclaim(): void {
    if (this.full.length === 0 || this.discarded) return;
    const sentBytes = this.writtenBytes - this.duplex.pendingBytes;
    while (this.full.length > 0 && this.full[0]!.writtenBytes <= sentBytes) giveBlock(this.full.shift()!.block);
  }
}

/** Writes every kind of frame except DATA with a payload, which `SendFlow` writes because it is flow-controlled. */
export class FrameWriter {
  private readonly output: Output;

  constructor(output: Output) {
    this.output = output;
  }

  preface(bytes: Buffer): void {
    const offset = this.output.reserve(bytes.length);
    bytes.copy(this.output.buffer, offset);
    this.output.commit(offset + bytes.length);
  }

  settings(settings: Settings): void {
    const payload = Buffer.alloc(settings.length * SETTING_BYTES);
    settings.forEach(([setting, value], i) => {
      payload.writeUInt16BE(setting, i * SETTING_BYTES);
      writeUint32(payload, i * SETTING_BYTES + 2, value);
    });
    this.frame(FrameType.Settings, 0, 0, payload);
  }

  settingsAck(): void {
    this.frame(FrameType.Settings, Flag.Ack, 0, undefined);
  }

  ping(payload: bigint): void {
    const bytes = Buffer.alloc(8);
    bytes.writeBigUInt64BE(payload);
    this.frame(FrameType.Ping, 0, 0, bytes);
  }

  pingAck(payload: Buffer): void {
    this.frame(FrameType.Ping, Flag.Ack, 0, payload);
  }

  goaway(lastStreamId: number, code: number, reason: string): void {
    const payload = Buffer.alloc(8 + reason.length);
    writeUint32(payload, writeUint32(payload, 0, lastStreamId), code);
    payload.write(reason, 8, 'latin1');
    this.frame(FrameType.Goaway, 0, 0, payload);
  }

  resetStream(streamId: number, code: number): void {
    this.number(FrameType.RstStream, streamId, code);
  }

  windowUpdate(streamId: number, bytes: number): void {
    this.number(FrameType.WindowUpdate, streamId, bytes);
  }

  /** HEADERS, followed by CONTINUATION frames if the block is larger than a frame. */
  headers(streamId: number, block: Buffer, endStream: boolean): void {
    let flags = endStream ? Flag.EndStream : 0;
    if (block.length <= DEFAULT_MAX_FRAME_BYTES) {
      this.frame(FrameType.Headers, flags | Flag.EndHeaders, streamId, block);
      return;
    }
    for (let start = 0; start < block.length; start += DEFAULT_MAX_FRAME_BYTES) {
      const end = Math.min(block.length, start + DEFAULT_MAX_FRAME_BYTES);
      if (end === block.length) flags |= Flag.EndHeaders;
      const type = start === 0 ? FrameType.Headers : FrameType.Continuation;
      this.frame(type, flags, streamId, block.subarray(start, end));
      flags = 0;
    }
  }

  /** An empty DATA frame that ends its stream. */
  endStream(streamId: number): void {
    this.frame(FrameType.Data, Flag.EndStream, streamId, undefined);
  }

  private number(type: number, streamId: number, value: number): void {
    const offset = this.output.reserve(FRAME_HEADER_BYTES + 4);
    const payload = writeFrameHeader(this.output.buffer, offset, 4, type, 0, streamId);
    this.output.commit(writeUint32(this.output.buffer, payload, value));
  }

  private frame(type: number, flags: number, streamId: number, payload: Buffer | undefined): void {
    const bytes = payload === undefined ? 0 : payload.length;
    const start = this.output.reserve(FRAME_HEADER_BYTES + bytes);
    const offset = writeFrameHeader(this.output.buffer, start, bytes, type, flags, streamId);
    if (payload !== undefined) copyInto(this.output.buffer, offset, payload);
    this.output.commit(offset + bytes);
  }
}

/** Most header blocks have a few bytes, which a loop copies faster than a native call. */
function copyInto(into: Buffer, offset: number, bytes: Buffer): void {
  if (bytes.length > 32) bytes.copy(into, offset);
  else for (let i = 0; i < bytes.length; i++) into[offset + i] = bytes[i]!;
}

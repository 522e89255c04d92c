/**
 * An HTTP/2 connection over a byte duplex: the part that client and server share. It passes frames to their streams,
 * applies the peer's settings, and closes gracefully (`finish`) or because of an error (`abort`).
 *
 * Frames are processed in the chunk that the duplex delivered, without copying. A peer's protocol error ends the stream or the
 * connection with the code of RFC 9113. It never throws out of `onData`.
 */
import type { Clock, Timer } from '../../base/clock.ts';
import type { Duplex, DuplexHandler } from '../../base/network.ts';
import { SequenceMap } from '../../base/sequence-map.ts';
import { ReceiveFlow, SendFlow, type QueueTotal } from './flow-control.ts';
import { FrameParser, FrameReader, type FrameEvents } from './frame-reader.ts';
import { HpackDecoder } from './hpack-decoder.ts';
import { HpackEncoder } from './hpack-encoder.ts';
import { AbuseLimits, type ConnectionLimits } from './limits.ts';
import { FrameWriter, Output } from './output.ts';
import {
  ConnectionError,
  DEFAULT_MAX_FRAME_BYTES,
  DEFAULT_WINDOW_BYTES,
  ErrorCode,
  errorCodeName,
  MAX_WINDOW_BYTES,
  protocolError,
  readUint32,
  Setting,
  SETTING_BYTES,
  type Settings,
} from './protocol.ts';
import type { Stream } from './stream.ts';

/** How long a peer may take to read the GOAWAY before the connection is closed. */
const LINGER_MS = 1000;
/** How long a peer may take to send its SETTINGS. grpc-go also allows 20 s. */
const HANDSHAKE_TIMEOUT_MS = 20_000;
const HPACK_TABLE_BYTES = 4096;

export abstract class Connection implements DuplexHandler, FrameEvents {
  readonly clock: Clock;
  readonly limits: ConnectionLimits;
  readonly output: Output;
  readonly frames: FrameWriter;
  readonly sending: SendFlow;
  readonly receiving: ReceiveFlow;
  readonly encoder = new HpackEncoder();
  protected readonly decoder: HpackDecoder;
  readonly streams: StreamTable;
  protected readonly peerSettings = new PeerSettings();
  protected readonly reader: FrameReader;
  private readonly duplex: Duplex;
  private readonly abuse: AbuseLimits;
  private readonly handshakeTimer: Timer;
  private lingerTimer: Timer | undefined;
  private reading = true;
  /** The stream that still references the current receive buffer without having copied it. */
  private borrower: Stream | undefined;
  protected settingsReceived = false;
  /** Set whenever bytes arrive. The keepalive check clears this flag, and uses it to tell whether the peer is alive. */
  protected heard = false;
  ended = false;

  /** `takeTurns` selects round-robin sending across streams; see `SendFlow`. */
  constructor(
    duplex: Duplex,
    clock: Clock,
    limits: ConnectionLimits,
    takeTurns: boolean,
    queued: QueueTotal = { bytes: 0 },
  ) {
    this.duplex = duplex;
    this.clock = clock;
    this.limits = limits;
    this.output = new Output(duplex, clock);
    this.frames = new FrameWriter(this.output);
    this.sending = new SendFlow(this.output, limits.sendHighWaterBytes, takeTurns, queued);
    this.receiving = new ReceiveFlow(this.frames, limits);
    this.streams = new StreamTable(this.frames, this.sending, this.receiving, () => this.streamClosed());
    this.decoder = new HpackDecoder(HPACK_TABLE_BYTES, limits.maxHeaderListBytes);
    this.reader = new FrameReader(new FrameParser(this, limits.maxHeaderListBytes), DEFAULT_MAX_FRAME_BYTES);
    this.abuse = new AbuseLimits(clock, limits);
    this.handshakeTimer = clock.after(HANDSHAKE_TIMEOUT_MS, () => {
      this.abort(new ConnectionError(ErrorCode.SettingsTimeout, 'the peer has sent no SETTINGS'));
    });
  }

  /**
   * Handles a complete header block. `bytes[start, end)` is valid only until this method returns. Every block must be
   * decoded, to keep the HPACK table in sync.
   */
  abstract headers(id: number, bytes: Buffer, start: number, end: number, endStream: boolean): void;
  /** Whether the stream is idle (never opened). On an idle stream, the peer may only send frames that open it. */
  protected abstract isIdleStream(id: number): boolean;
  /** The highest peer-initiated stream ID that may have been processed, as reported in GOAWAY. */
  protected abstract lastPeerStreamId(): number;
  protected abstract receivePing(): void;
  protected abstract receivePingAck(payload: bigint): void;
  protected abstract receiveGoaway(lastStreamId: number, code: number, reason: string): void;
  /** The peer's settings have been applied. */
  protected abstract receiveSettings(): void;
  protected abstract streamClosed(): void;
  /** Called when the connection has ended, before its streams are notified. */
  protected abstract lost(reason: string): void;

  onData(chunk: Uint8Array): void {
    if (this.ended) return;
    this.heard = true;
    try {
      this.takeChunk(asBuffer(chunk));
    } catch (error) {
      if (error instanceof ConnectionError) this.abort(error);
      else this.unexpectedError(error);
    } finally {
      this.settleBorrower();
    }
    this.limitPendingOutput();
  }

  /**
   * Handles an internal error. The server overrides this, so that a bug closes only the connection that triggered it.
   */
  protected unexpectedError(error: unknown): void {
    throw error;
  }

  /** Processes received bytes. The server overrides this to check the HTTP/2 connection preface first. */
  protected takeChunk(chunk: Buffer): void {
    this.reader.push(chunk);
  }

  onDrain(): void {
    if (this.ended) return;
    this.output.blocked = false;
    this.sending.pump();
    if (this.reading) return;
    this.reading = true;
    this.duplex.resume();
  }

  onEnd(): void {
    this.end('the peer closed the connection');
  }

  onClose(error: Error | undefined): void {
    this.lingerTimer?.cancel();
    this.end(error === undefined ? 'the connection was closed' : error.message);
  }

  // ---------------------------------------------------------------- received frames

  data(id: number, frameBytes: number, bytes: Buffer, start: number, end: number, endStream: boolean): void {
    this.receiving.arrived(frameBytes);
    const stream = this.streams.get(id);
    if (stream === undefined || stream.remoteEnded) {
      this.strayFrame(id, stream);
      return;
    }
    if (frameBytes === 0 && !endStream) this.abuse.idleFrames.count();
    stream.receiveWindow -= frameBytes;
    if (stream.receiveWindow < 0) {
      this.resetFaulty(stream, ErrorCode.FlowControlError, 'DATA exceeds the stream window');
      return;
    }
    const paddingBytes = frameBytes - (end - start);
    if (paddingBytes > 0) this.receiving.credit(stream, paddingBytes);
    if (endStream) stream.remoteEnded = true;
    stream.receiveData(bytes, start, end, endStream);
    if (endStream && stream.localEnded) this.streams.close(stream);
  }

  resetStream(id: number, code: number): void {
    if (this.isIdleStream(id)) throw protocolError(`RST_STREAM on idle stream ${id}`);
    this.countReset();
    const stream = this.streams.get(id);
    if (stream === undefined) return;
    this.streams.close(stream);
    stream.receiveReset(code, `the peer reset the stream: ${errorCodeName(code)}`);
  }

  /**
   * Counts a stream reset against the rate limit. The client disables this, because a server may reset any number of
   * streams.
   */
  protected countReset(): void {
    this.abuse.resets.count();
  }

  settings(bytes: Buffer, start: number, end: number): void {
    this.abuse.settings.count();
    const widenedBytes = this.peerSettings.apply(bytes, start, end);
    this.encoder.setTableLimit(this.peerSettings.headerTableBytes);
    this.frames.settingsAck();
    if (widenedBytes !== 0) this.sending.widenAll(this.streams.all(), widenedBytes);
    this.settingsReceived = true;
    this.handshakeTimer.cancel();
    this.receiveSettings();
  }

  settingsAck(): void {
    this.abuse.settings.count();
  }

  ping(bytes: Buffer, start: number, end: number): void {
    this.abuse.pings.count();
    this.frames.pingAck(bytes.subarray(start, end));
    this.receivePing();
  }

  pingAck(payload: bigint): void {
    this.abuse.pings.count();
    this.receivePingAck(payload);
  }

  goaway(lastStreamId: number, code: number, reason: string): void {
    this.abuse.idleFrames.count();
    this.receiveGoaway(lastStreamId, code, reason);
  }

  windowUpdate(id: number, increment: number): void {
    if (id === 0) {
      if (increment === 0) throw protocolError('WINDOW_UPDATE by 0');
      this.sending.widenConnection(increment);
      return;
    }
    const stream = this.streams.get(id);
    if (stream === undefined) {
      if (this.isIdleStream(id)) throw protocolError(`WINDOW_UPDATE on idle stream ${id}`);
    } else if (increment === 0) {
      this.resetFaulty(stream, ErrorCode.ProtocolError, 'WINDOW_UPDATE by 0');
    } else if (stream.sendWindow + increment > MAX_WINDOW_BYTES) {
      this.resetFaulty(stream, ErrorCode.FlowControlError, 'the stream window is above 2^31-1');
    } else this.sending.widen(stream, increment);
  }

  ignoredFrame(): void {
    this.abuse.idleFrames.count();
  }

  /**
   * Handles a frame on a closed or half-closed stream. The peer may not have seen the close yet, so such frames are a
   * connection error only above a rate limit.
   */
  protected strayFrame(id: number, stream: Stream | undefined): void {
    if (this.isIdleStream(id)) throw protocolError(`frame on idle stream ${id}`);
    this.abuse.idleFrames.count();
    if (stream === undefined) this.frames.resetStream(id, ErrorCode.StreamClosed);
    else this.resetFaulty(stream, ErrorCode.StreamClosed, 'the peer sent a frame after it had ended the stream');
  }

  // ---------------------------------------------------------------- streams

  /** Sends the initial SETTINGS frame, with the settings common to client and server plus `settings`. */
  protected open(settings: Settings): void {
    const { streamWindowBytes, maxHeaderListBytes } = this.limits;
    const common = [
      [Setting.InitialWindowSize, streamWindowBytes],
      [Setting.MaxHeaderListSize, maxHeaderListBytes],
    ] as const;
    this.frames.settings([...common, ...settings]);
    this.receiving.open();
  }

  protected register(stream: Stream, id: number): void {
    this.streams.add(stream, id, this.peerSettings.initialWindowBytes, this.limits.streamWindowBytes);
  }

  /**
   * Records that `stream` references the current receive buffer. Its `settle` is called before the buffer is reused.
   */
  borrow(stream: Stream): void {
    if (this.borrower !== stream) this.settleBorrower();
    this.borrower = stream;
  }

  private settleBorrower(): void {
    this.borrower?.settle();
    this.borrower = undefined;
  }

  /** Resets a stream because of the peer's error. */
  protected resetFaulty(stream: Stream, code: number, reason: string): void {
    this.countReset();
    this.streams.reset(stream, code);
    stream.receiveReset(code, reason);
  }

  // ---------------------------------------------------------------- shutdown

  /** Applies backpressure: stops reading from a peer that is not reading our output, to bound memory use. */
  protected limitPendingOutput(): void {
    if (!this.output.blocked || !this.reading || this.output.pendingBytes < this.limits.maxPendingOutputBytes) return;
    this.reading = false;
    this.duplex.pause();
  }

  /** Ends the connection because of the peer's error, and tells the peer. */
  protected abort(error: ConnectionError): void {
    if (this.ended) return;
    this.frames.goaway(this.lastPeerStreamId(), error.code, error.message);
    this.finish(`connection ended: ${error.message}`);
  }

  /** Ends every open stream, sends what has been written, and closes the duplex. */
  protected finish(reason: string): void {
    if (this.ended) return;
    this.output.flush();
    this.lingerTimer = this.clock.after(LINGER_MS, () => this.duplex.destroy());
    this.end(reason);
  }

  private end(reason: string): void {
    if (this.ended) return;
    this.ended = true;
    this.handshakeTimer.cancel();
    this.output.discard();
    this.duplex.end();
    // Report the lost connection before failing its calls, so that an immediate retry picks another connection.
    this.lost(reason);
    this.streams.loseAll(reason);
  }
}

/** The open streams of a connection by id. Every stream is closed here. */
class StreamTable {
  /** Keyed by stream ID / 2, because client-initiated IDs are all odd. */
  private readonly byId = new SequenceMap<Stream>();
  private readonly frames: FrameWriter;
  private readonly sending: SendFlow;
  private readonly receiving: ReceiveFlow;
  private readonly onClosed: () => void;

  constructor(frames: FrameWriter, sending: SendFlow, receiving: ReceiveFlow, onClosed: () => void) {
    this.frames = frames;
    this.sending = sending;
    this.receiving = receiving;
    this.onClosed = onClosed;
  }

  get size(): number {
    return this.byId.size;
  }

  get(id: number): Stream | undefined {
    const stream = this.byId.get(id >>> 1);
    // A faulty peer may send an even id.
    return stream?.id === id ? stream : undefined;
  }

  forEach(visit: (stream: Stream) => void): void {
    this.byId.forEach(visit);
  }

  /** Returns a new array of the open streams, sorted by ID. */
  all(): Stream[] {
    return this.byId.inOrder().map(([, stream]) => stream);
  }

  add(stream: Stream, id: number, sendWindow: number, receiveWindow: number): void {
    stream.id = id;
    stream.sendWindow = sendWindow;
    stream.receiveWindow = receiveWindow;
    this.byId.set(id >>> 1, stream);
  }

  /** Half-closes the local side of a stream, and closes the stream if the peer has already half-closed. */
  localEnd(stream: Stream): void {
    stream.localEnded = true;
    if (stream.remoteEnded) this.close(stream);
  }

  /** Sends RST_STREAM and closes the stream, without calling its `receiveReset`. */
  reset(stream: Stream, code: number): void {
    if (stream.closed) return;
    this.frames.resetStream(stream.id, code);
    this.close(stream);
  }

  close(stream: Stream): void {
    if (stream.closed) return;
    this.byId.delete(stream.id >>> 1);
    this.detach(stream);
    this.onClosed();
  }

  /** Closes and notifies every stream after the connection has ended. */
  loseAll(reason: string): void {
    const streams = this.all();
    this.byId.clear();
    for (const stream of streams) this.detach(stream);
    for (const stream of streams) stream.receiveLoss(reason);
  }

  private detach(stream: Stream): void {
    stream.closed = true;
    this.sending.drop(stream);
    this.receiving.returnGrant(stream);
  }
}

const DEFAULT_TABLE_BYTES = 4096;
const MAX_FRAME_SIZE_SETTING = 0xff_ffff;

/**
 * The peer's settings (RFC 9113 section 6.5), with the protocol's defaults until it sends some. Its maximum frame size is only
 * checked, because we never send frames above the default size.
 */
class PeerSettings {
  headerTableBytes = DEFAULT_TABLE_BYTES;
  maxConcurrentStreams = Infinity;
  initialWindowBytes = DEFAULT_WINDOW_BYTES;

  /** Applies a SETTINGS payload and returns the change of the initial window. Throws ConnectionError on an invalid value. */
  apply(bytes: Buffer, start: number, end: number): number {
    const windowBefore = this.initialWindowBytes;
    if ((end - start) % SETTING_BYTES !== 0) {
      throw new ConnectionError(ErrorCode.FrameSizeError, 'the length of SETTINGS is not a multiple of 6');
    }
    for (let i = start; i < end; i += SETTING_BYTES) {
      this.set((bytes[i]! << 8) | bytes[i + 1]!, readUint32(bytes, i + 2));
    }
    return this.initialWindowBytes - windowBefore;
  }

  private set(setting: number, value: number): void {
    if (setting === Setting.HeaderTableSize) this.headerTableBytes = value;
    else if (setting === Setting.MaxConcurrentStreams) this.maxConcurrentStreams = value;
    else if (setting === Setting.InitialWindowSize) {
      if (value > MAX_WINDOW_BYTES) throw new ConnectionError(ErrorCode.FlowControlError, `initial window ${value}`);
      this.initialWindowBytes = value;
    } else if (setting === Setting.MaxFrameSize) {
      if (value < DEFAULT_MAX_FRAME_BYTES || value > MAX_FRAME_SIZE_SETTING) {
        throw protocolError(`maximum frame size ${value}`);
      }
    } else if (setting === Setting.EnablePush && value > 1) throw protocolError(`ENABLE_PUSH ${value}`);
  }
}

function asBuffer(bytes: Uint8Array): Buffer {
  return bytes instanceof Buffer ? (bytes as Buffer) : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

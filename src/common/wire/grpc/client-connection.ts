/**
 * The client's side of a connection. It opens streams in the order of the calls, as many as the server allows.
 *
 * A unary request that fits into the server's stream window (65,535 bytes by default) is sent completely before any later
 * request on the same connection.
 */
import type { Clock, Timer } from '../../base/clock.ts';
import type { Duplex } from '../../base/network.ts';
import { Connection } from '../http2/connection.ts';
import { PreparedBlock } from '../http2/hpack-encoder.ts';
import type { ConnectionLimits } from '../http2/limits.ts';
import {
  ConnectionError,
  ErrorCode,
  errorCodeName,
  MAX_STREAM_ID,
  PREFACE,
  protocolError,
  Setting,
} from '../http2/protocol.ts';
import { metadataFields, UnaryClientCall, type ClientCall } from './client-call.ts';
import { formatTimeout, type Deadlines } from './deadlines.ts';
import { HeaderReader, readResponseHeaders, type ResponseHeaders } from './headers.ts';

/**
 * The concurrent stream limit until the server's SETTINGS arrive. RFC 9113 recommends that servers allow at least this
 * many.
 */
const STREAMS_BEFORE_SETTINGS = 100;
const KEEPALIVE_PING = 1n;

interface ClientConnectionOptions {
  readonly clock: Clock;
  readonly limits: ConnectionLimits;
  readonly deadlines: Deadlines;
  readonly scheme: 'http' | 'https';
  readonly authority: string;
  readonly keepaliveTimeMs: number;
  readonly keepaliveTimeoutMs: number;
  /** Called when the server's SETTINGS frame arrives, which confirms that it speaks HTTP/2. */
  readonly onReady: () => void;
  /**
   * Called when the connection stops accepting calls, because the server is shutting down or the stream ids are used
   * up.
   */
  readonly onRetired: () => void;
  /** Called when the connection has ended, before its calls are notified. */
  readonly onLost: (reason: string) => void;
}

/** A method's encoded request headers, with `grpc-timeout` appended. */
interface TimedBlock {
  readonly common: Buffer;
  readonly timeoutMs: number;
  readonly bytes: Buffer;
}

export class ClientConnection extends Connection {
  private readonly options: ClientConnectionOptions;
  private readonly headerReader: HeaderReader<ResponseHeaders>;
  private readonly blocks: (PreparedBlock | undefined)[] = [];
  /** Calls that wait until the server allows another stream. */
  private readonly waiting = new Set<ClientCall>();
  private nextStreamId = 1;
  private retired = false;
  private keepaliveTimer: Timer | undefined;
  private readonly timedBlocks: (TimedBlock | undefined)[] = [];

  constructor(duplex: Duplex, options: ClientConnectionOptions) {
    super(duplex, options.clock, options.limits, false);
    this.options = options;
    this.headerReader = new HeaderReader(this.decoder, readResponseHeaders);
    this.frames.preface(PREFACE);
    this.open([[Setting.EnablePush, 0]]);
    this.armKeepalive();
    duplex.attach(this);
  }

  protected override takeChunk(chunk: Buffer): void {
    if (!this.settingsReceived) refuseOtherProtocol(chunk);
    super.takeChunk(chunk);
  }

  /** True if the server never responded on this connection, and so cannot have started any call. */
  get neverConnected(): boolean {
    return !this.settingsReceived;
  }

  /** The connection accepts new calls. */
  get isOpen(): boolean {
    return !this.retired && !this.ended;
  }

  get activeCalls(): number {
    return this.streams.size + this.waiting.size;
  }

  /**
   * Opens the call's stream, or queues the call at the stream limit. Requires `isOpen`. For `nowMs`, see CallOptions.
   */
  start(call: ClientCall, nowMs: number | undefined): void {
    if (call.deadlineMs !== undefined) this.options.deadlines.set(call.deadlineMs);
    if (this.waiting.size === 0 && this.mayOpen()) {
      this.openStream(call, nowMs);
      return;
    }
    if (call instanceof UnaryClientCall) call.holdRequest();
    this.waiting.add(call);
  }

  forEachCall(visit: (call: ClientCall) => void): void {
    this.streams.forEach((stream) => visit(stream as ClientCall));
    this.waiting.forEach(visit);
  }

  /** Removes a queued call that ended before its stream was opened. */
  withdraw(call: ClientCall): void {
    this.waiting.delete(call);
  }

  private mayOpen(): boolean {
    const max = this.settingsReceived ? this.peerSettings.maxConcurrentStreams : STREAMS_BEFORE_SETTINGS;
    return this.streams.size < max;
  }

  private openStream(call: ClientCall, nowMs: number | undefined): void {
    this.register(call, this.nextStreamId);
    this.nextStreamId += 2;
    this.frames.headers(call.id, this.headerBlock(call, nowMs), false);
    call.opened();
    if (this.nextStreamId > MAX_STREAM_ID) this.retire();
  }

  private headerBlock(call: ClientCall, nowMs: number | undefined): Buffer {
    const { method, ownMetadata, deadlineMs } = call;
    let prepared = this.blocks[method.id];
    if (prepared === undefined) {
      prepared = new PreparedBlock(method.fields(this.options.scheme, this.options.authority));
      this.blocks[method.id] = prepared;
    }
    const common = prepared.encoded(this.encoder);
    const block =
      deadlineMs === undefined
        ? common
        : this.withTimeout(method.id, common, deadlineMs - (nowMs ?? this.clock.nowMs()));
    if (ownMetadata === undefined) return block;
    // The encoder's result is valid only until its next use.
    return Buffer.concat([Buffer.from(block), this.encoder.encode(metadataFields(ownMetadata, false))]);
  }

  /**
   * Appends `grpc-timeout` to a method's header block. The result is reused for calls with the same timeout, which is
   * safe because the field does not change the HPACK table.
   */
  private withTimeout(methodId: number, common: Buffer, leftMs: number): Buffer {
    const timeoutMs = Math.max(1, Math.ceil(leftMs));
    const known = this.timedBlocks[methodId];
    // `PreparedBlock` returns the same Buffer until the headers must be re-encoded, so an identity check is enough.
    if (known?.common === common && known.timeoutMs === timeoutMs) return known.bytes;
    const field = { name: 'grpc-timeout', value: formatTimeout(timeoutMs), index: false };
    const bytes = Buffer.concat([Buffer.from(common), this.encoder.encode([field])]);
    this.timedBlocks[methodId] = { common, timeoutMs, bytes };
    return bytes;
  }

  headers(id: number, block: Buffer, start: number, end: number, endStream: boolean): void {
    const headers = this.headerReader.read(block, start, end);
    const call = this.streams.get(id) as ClientCall | undefined;
    if (call === undefined || call.remoteEnded) {
      this.strayFrame(id, call);
      return;
    }
    if (endStream) call.remoteEnded = true;
    call.receiveHeaders(headers, endStream);
    if (endStream && call.localEnded) this.streams.localEnd(call);
  }

  protected isIdleStream(id: number): boolean {
    return id % 2 === 0 || id >= this.nextStreamId;
  }

  /** The server opens no streams, because push is disabled. */
  protected lastPeerStreamId(): number {
    return 0;
  }

  protected override countReset(): void {}

  protected receiveSettings(): void {
    this.options.onReady();
    this.openWaiting();
  }

  protected streamClosed(): void {
    if (this.waiting.size > 0) this.openWaiting();
    if (this.retired && this.activeCalls === 0) this.finish('retired');
  }

  private openWaiting(): void {
    for (const call of this.waiting) {
      if (this.retired || !this.mayOpen()) return;
      this.waiting.delete(call);
      this.openStream(call, undefined);
    }
  }

  // ---------------------------------------------------------------- keepalive

  private armKeepalive(): void {
    const { keepaliveTimeMs, keepaliveTimeoutMs } = this.options;
    if (!Number.isFinite(keepaliveTimeMs)) return;
    this.heard = false;
    this.keepaliveTimer = this.clock.after(keepaliveTimeMs, () => {
      // A server may end the connection of a client that pings without open calls.
      if (this.heard || this.activeCalls === 0) {
        this.armKeepalive();
        return;
      }
      this.frames.ping(KEEPALIVE_PING);
      this.keepaliveTimer = this.clock.after(keepaliveTimeoutMs, () => {
        if (this.heard) this.armKeepalive();
        else this.abort(new ConnectionError(ErrorCode.NoError, 'the server does not answer pings'));
      });
    });
  }

  protected receivePing(): void {}

  protected receivePingAck(): void {}

  // ---------------------------------------------------------------- shutdown

  protected receiveGoaway(lastStreamId: number, code: number, reason: string): void {
    this.retire();
    const why = `the server is going away: ${reason === '' ? errorCodeName(code) : reason}`;
    const refused = this.streams.all().filter((stream) => stream.id > lastStreamId) as ClientCall[];
    for (const call of [...refused, ...this.waiting]) call.receiveRefusal(why);
    if (this.activeCalls === 0) this.finish(why);
  }

  /** Accepts no more calls. */
  private retire(): void {
    if (this.retired) return;
    this.retired = true;
    this.options.onRetired();
    if (this.activeCalls === 0) this.finish('retired');
  }

  /** Ends the connection at once. Its calls fail with UNAVAILABLE. */
  shutdown(reason: string): void {
    if (this.ended) return;
    this.frames.goaway(0, ErrorCode.NoError, '');
    this.finish(reason);
  }

  protected lost(reason: string): void {
    this.keepaliveTimer?.cancel();
    this.options.onLost(reason);
    for (const call of [...this.waiting]) {
      this.waiting.delete(call);
      call.receiveLoss(reason);
    }
  }
}

/** Throws a helpful error if the first bytes of the server are TLS or HTTP/1.1. */
function refuseOtherProtocol(chunk: Buffer): void {
  const isTls = chunk[0] === 0x15 && chunk[1] === 0x03;
  const isHttp1 = chunk.toString('latin1', 0, 5) === 'HTTP/';
  if (isTls) throw protocolError('the server uses TLS, the client does not');
  if (isHttp1) throw protocolError('the server speaks HTTP/1.1 instead of HTTP/2');
}

/** An HTTP/2 request that is not gRPC. Its fields and body are passed on unchanged to another handler. */
import type { Connection } from '../http2/connection.ts';
import type { HeaderField } from '../http2/hpack-encoder.ts';
import { ownPart } from '../http2/output-blocks.ts';
import { ErrorCode } from '../http2/protocol.ts';
import { Stream } from '../http2/stream.ts';
import type { RequestHeaders } from './headers.ts';

/** Handles requests that are not gRPC. */
export type PlainHandler = (exchange: PlainExchange) => void;

interface PlainListener {
  /**
   * Called with a chunk of the request body, valid until this callback returns. Call `consumed` after using the chunk.
   */
  onBody(chunk: Buffer): void;
  onBodyEnd(): void;
  /** Called when writing can resume, after `write` returned false. */
  onDrain(): void;
  /** The client has cancelled the request or is gone. */
  onCancel(): void;
}

export class PlainExchange extends Stream {
  readonly headers: RequestHeaders;
  private readonly connection: Connection;
  private readonly onReleased: () => void;
  private listener: PlainListener | undefined;
  private ended = false;
  private released = false;
  private bodyBytes = 0;

  /** `onReleased` is called once, when the exchange is over. */
  constructor(connection: Connection, headers: RequestHeaders, onReleased: () => void) {
    super();
    this.connection = connection;
    this.headers = headers;
    this.onReleased = onReleased;
  }

  listen(listener: PlainListener): void {
    this.listener = listener;
  }

  receiveData(bytes: Buffer, start: number, end: number, endStream: boolean): void {
    this.bodyBytes += end - start;
    const { contentBytes = this.bodyBytes } = this.headers;
    if (endStream ? this.bodyBytes !== contentBytes : this.bodyBytes > contentBytes) {
      this.connection.streams.reset(this, ErrorCode.ProtocolError);
      this.receiveReset();
      return;
    }
    if (start < end) this.listener?.onBody(bytes.subarray(start, end));
    if (endStream) this.listener?.onBodyEnd();
  }

  /** Credits consumed body bytes to the client's flow-control window. */
  consumed(bytes: number): void {
    this.connection.receiving.credit(this, bytes);
  }

  respond(status: number, fields: readonly (readonly [name: string, value: string])[]): void {
    if (this.closed) return;
    const block: HeaderField[] = [{ name: ':status', value: String(status), index: false }];
    for (const [name, value] of fields) block.push({ name, value, index: false });
    this.connection.frames.headers(this.id, this.connection.encoder.encode(block), false);
  }

  /** Sends a copy of the bytes. If it returns false, wait for `onDrain` before the next call. */
  write(bytes: Uint8Array): boolean {
    if (this.closed || bytes.length === 0) return true;
    this.connection.sending.queue(this, [ownPart(Buffer.from(bytes))]);
    if (this.queuedBytes <= this.connection.limits.sendHighWaterBytes) return true;
    this.wantsDrain = true;
    return false;
  }

  end(): void {
    if (this.ended) return;
    this.ended = true;
    if (this.closed) return;
    if (this.queuedBytes > 0) this.endsAfterQueue = true;
    else this.sendEnd();
  }

  /** Ends the exchange with an error, before or during the response. */
  abort(): void {
    this.connection.streams.reset(this, ErrorCode.InternalError);
    this.release();
  }

  sendEnd(): void {
    this.connection.frames.endStream(this.id);
    this.connection.streams.localEnd(this);
    if (!this.remoteEnded) this.connection.streams.reset(this, ErrorCode.NoError);
    this.release();
  }

  receiveReset(): void {
    this.release();
    this.listener?.onCancel();
  }

  receiveLoss(): void {
    this.receiveReset();
  }

  notifyDrain(): void {
    this.listener?.onDrain();
  }

  settle(): void {}

  private release(): void {
    if (this.released) return;
    this.released = true;
    this.onReleased();
  }
}

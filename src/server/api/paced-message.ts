/**
 * Sends a partly buffered message as fast as its client reads it. The unbuffered KeyValues, called gaps, have already
 * been measured, because gRPC needs a message's length first. They are read again here, at the same revision, whenever
 * the client has consumed all earlier bytes.
 */
import { apiError, type RangeRequest } from '../../common/api/index.ts';
import { assert } from '../../common/base/errors.ts';
import type { PacedCall } from '../../common/wire/grpc/call.ts';
import { DEFAULT_MAX_FRAME_BYTES } from '../../common/wire/http2/protocol.ts';
import { encodeRangeKvs, rangeKvsSize, type MessagePart } from '../../common/wire/messages/index.ts';
import type { RangeReplay, Store } from '../mvcc/index.ts';

export class PacedMessage {
  readonly #call: PacedCall;
  readonly #ranges: readonly RangeRequest[];
  #store: Store;
  #replay: RangeReplay;
  /**
   * The unsent parts of the message, with the next part last. A Uint8Array is ready to send. A number is the length in
   * bytes of KeyValues that were not buffered, to save memory, and must be read from the store again.
   */
  #rest: (Uint8Array | number)[] = [];
  /** Encoded KeyValues that have been read again from the store, but not sent yet. */
  #replayed: Uint8Array[] = [];
  /** The KeyValue bytes sent so far, and how many of them must still be skipped when the ranges are read again. */
  #sentKvBytes: number;
  #skipBytes: number;

  /** Must run in the event loop turn in which the ranges were measured, so that no compaction starts in between. */
  constructor(call: PacedCall, store: Store, ranges: readonly RangeRequest[], bufferedKvBytes: number) {
    this.#call = call;
    this.#ranges = ranges;
    this.#store = store;
    this.#replay = store.replayRanges(ranges);
    this.#sentKvBytes = bufferedKvBytes;
    this.#skipBytes = bufferedKvBytes;
  }

  /** Starts the gRPC message, and sends everything before the first unbuffered KeyValue. */
  start(sizeBytes: number, parts: MessagePart[]): void {
    const rest = parts.splice(parts.findIndex(({ gapBytes }) => gapBytes !== undefined));
    this.#rest = rest.map(({ bytes, gapBytes }) => gapBytes ?? Buffer.from(bytes)).reverse();
    this.#call.startMessage(sizeBytes, parts);
  }

  get isSent(): boolean {
    return this.#rest.length === 0;
  }

  get isCompacted(): boolean {
    return this.#replay.revision < this.#store.compactRevision;
  }

  /** Sends the next frame, or rereads the next batch of KeyValues. `store` is the member's current store. */
  advance(store: Store): void {
    if (store !== this.#store) this.#moveTo(store);
    const next = this.#rest.pop()!;
    if (typeof next !== 'number') {
      this.#call.continueMessage(next);
      return;
    }
    const gapBytes = next - this.#fillGap(next);
    if (gapBytes > 0) this.#rest.push(gapBytes);
  }

  close(): void {
    this.#replay.close();
  }

  /** Rereads and sends some of the KeyValues that were not buffered. Returns the number of bytes sent. */
  #fillGap(gapBytes: number): number {
    if (this.#replayed.length === 0) {
      const piece = this.#replay.pieces.next();
      assert(piece.done !== true, 'a range was shorter when it was read again');
      const pieceBytes = rangeKvsSize(piece.value);
      if (pieceBytes <= this.#skipBytes) this.#skipBytes -= pieceBytes;
      else this.#replayed = encodeRangeKvs(piece.value);
      return 0;
    }
    if (this.#skipBytes > 0) {
      this.#skipBytes -= this.#takeReplayed(this.#skipBytes).length;
      return 0;
    }
    const bytes = this.#takeReplayed(Math.min(gapBytes, DEFAULT_MAX_FRAME_BYTES));
    this.#call.continueMessage(bytes);
    this.#sentKvBytes += bytes.length;
    return bytes.length;
  }

  #takeReplayed(maxBytes: number): Uint8Array {
    const bytes = this.#replayed.shift()!;
    if (bytes.length > maxBytes) this.#replayed.unshift(bytes.subarray(maxBytes));
    return bytes.subarray(0, maxBytes);
  }

  /** Switches to the store restored from a leader's snapshot. Throws if the revision being read is compacted there. */
  #moveTo(store: Store): void {
    this.#replay.close();
    this.#store = store;
    this.#replay = store.replayRanges(this.#ranges);
    this.#replayed = [];
    this.#skipBytes = this.#sentKvBytes;
    if (this.isCompacted) throw apiError('compacted');
  }
}

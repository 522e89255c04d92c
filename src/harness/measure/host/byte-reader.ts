/** Reads a stream in pieces of any size, with lookahead. */
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';

export class ByteReader {
  readonly #source: AsyncIterator<Buffer>;
  #buffered: Buffer = Buffer.alloc(0);
  /** The number of bytes consumed so far. */
  offset = 0;

  constructor(source: AsyncIterable<Buffer>) {
    this.#source = source[Symbol.asyncIterator]();
  }

  /** Returns at least `minBytes` without consuming them, or fewer at the end of the stream. */
  async peek(minBytes: number): Promise<Buffer> {
    while (this.#buffered.length < minBytes) {
      const next = await this.#source.next();
      if (next.done === true) break;
      this.#buffered = this.#buffered.length === 0 ? next.value : Buffer.concat([this.#buffered, next.value]);
    }
    return this.#buffered;
  }

  /** Returns fewer bytes at the end of the stream. */
  async read(bytes: number): Promise<Buffer> {
    await this.peek(bytes);
    return this.#consume(bytes);
  }

  async *chunks(endOffset = Infinity): AsyncGenerator<Buffer, void> {
    while (this.offset < endOffset && (await this.peek(1)).length > 0) yield this.#consume(endOffset - this.offset);
  }

  /** Returns false if the stream ends before that offset. */
  async skipTo(offset: number): Promise<boolean> {
    while (this.offset < offset && (await this.peek(1)).length > 0) this.#consume(offset - this.offset);
    return this.offset >= offset;
  }

  /** Returns the number of skipped bytes. */
  async skipZeros(): Promise<number> {
    const start = this.offset;
    for (let head = await this.peek(1); head[0] === 0; head = await this.peek(1)) {
      const isAllZeros = head.subarray(1).equals(head.subarray(0, -1));
      this.#consume(isAllZeros ? head.length : head.findIndex((byte) => byte !== 0));
    }
    return this.offset - start;
  }

  #consume(maxBytes: number): Buffer {
    const piece = this.#buffered.subarray(0, maxBytes);
    this.#buffered = this.#buffered.subarray(piece.length);
    this.offset += piece.length;
    return piece;
  }
}

/** Reports the running total of a stream's bytes. `onBytes` may throw to end the stream. */
export async function* countBytes(
  source: AsyncIterable<Buffer>,
  onBytes: (totalBytes: number) => void,
): AsyncGenerator<Buffer> {
  let totalBytes = 0;
  for await (const chunk of source) {
    onBytes((totalBytes += chunk.length));
    yield chunk;
  }
}

/** All of the gzip stream was read, but the data after it was not. */
export class TrailingDataError extends Error {}

/** Removes one layer of gzip, if there is one. Throws if any data is left over. */
export async function* gunzipIfNeeded(source: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const reader = new ByteReader(source);
  const [first, second] = await reader.peek(2);
  if (first !== 0x1f || second !== 0x8b) return yield* reader.chunks();
  let dataBytes = 0;
  async function* compressed(): AsyncGenerator<Buffer> {
    for await (const chunk of reader.chunks()) {
      const last = chunk.findLastIndex((byte) => byte !== 0);
      if (last !== -1) dataBytes = reader.offset - chunk.length + last + 1;
      yield chunk;
    }
  }
  const input = compressed();
  const gunzip = pipeline(input, createGunzip(), () => {});
  let inflatedBytes = 0;
  gunzip.once('end', () => (inflatedBytes = gunzip.bytesWritten));
  yield* gunzip as AsyncIterable<Buffer>;
  // zlib silently stops at zero padding, even if another gzip file follows it.
  await input.return(undefined);
  await reader.skipZeros();
  if (dataBytes > inflatedBytes || (await reader.peek(1)).length > 0)
    throw new TrailingDataError('more data follows the end of the gzip stream');
}

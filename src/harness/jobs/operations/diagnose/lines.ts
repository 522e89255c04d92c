/** Streams files line by line, at any size, gzipped or not, in UTF-8 or UTF-16. */
import { createReadStream } from 'node:fs';
import { addAbortSignal, type Readable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { errorMessage, UsageError } from '../../../../common/base/errors.ts';
import { encodingOf } from '../../../../common/platform/user-file.ts';
import { ByteReader, countBytes, gunzipIfNeeded } from '../../../measure/host/byte-reader.ts';

/** Longer lines are truncated. etcd does not log values, so its lines are far shorter. */
export const MAX_LINE_LENGTH = 1 << 20;

/** Enough to identify a file's format. A tar header is the longest. */
const HEAD_BYTES = 512;

export interface InputFile {
  /** `-` means stdin. */
  readonly path: string;
  /** Opens a file that is not on disk, such as an archive entry. */
  readonly open?: () => Readable;
}

export class ReadError extends UsageError {
  constructor(name: string, cause: unknown) {
    super(`${name} cannot be read: ${errorMessage(cause)}`);
    this.cause = cause;
  }
}

export function openPath(path: string): Readable {
  return path === '-' ? process.stdin : createReadStream(path);
}

interface LineOptions {
  readonly onBytes?: (readBytes: number) => void;
  /** Receives the start of the file, after gunzip. If it returns false, the file yields no lines. */
  readonly accepts?: (head: Buffer) => boolean;
}

/** Yields lines in batches. Stops early if `signal` aborts. */
export async function* readLineBatches(
  { path, open }: InputFile,
  flag: string,
  signal: AbortSignal,
  { onBytes, accepts }: LineOptions = {},
): AsyncGenerator<string[]> {
  const input = addAbortSignal(signal, open?.() ?? openPath(path));
  let readBytes = 0;
  const reader = new ByteReader(gunzipIfNeeded(countBytes(input, (totalBytes) => (readBytes = totalBytes))));
  try {
    const head = await reader.peek(HEAD_BYTES);
    if (accepts?.(head) === false) return;
    // After logrotate's copytruncate, a program that keeps its file offset leaves NUL bytes at the start.
    if (detectEncoding(head) === 'utf-8') await reader.skipZeros();
    const decode = decoderFor(detectEncoding(await reader.peek(HEAD_BYTES)));
    let rest = '';
    for await (const chunk of reader.chunks()) {
      if (signal.aborted) return;
      const text = decode(chunk);
      const lines = text.split(text.includes('\r') ? /[\r\n]/ : '\n');
      lines[0] = rest.length > MAX_LINE_LENGTH ? rest : rest + lines[0]!;
      rest = lines.pop()!;
      onBytes?.(readBytes);
      yield lines;
    }
    yield [rest];
  } catch (error) {
    if (!signal.aborted) throw new ReadError(`${flag} ${path}`, error);
  } finally {
    input.destroy();
  }
}

function decoderFor(encoding: string): (chunk: Buffer) => string {
  // StringDecoder is several times faster than a streaming TextDecoder.
  const utf8 = new StringDecoder();
  const other = new TextDecoder(encoding);
  return encoding === 'utf-8' ? (chunk) => utf8.write(chunk) : (chunk) => other.decode(chunk, { stream: true });
}

/** A stray NUL byte does not make a file UTF-16. That takes a byte order mark, or a NUL in every other byte. */
function detectEncoding(head: Buffer): string {
  const isUtf16 = /^(?:\xff\xfe|\xfe\xff|(?:\0[^\0]){4}|(?:[^\0]\0){4})/.test(head.toString('latin1', 0, 8));
  return isUtf16 ? encodingOf(head) : 'utf-8';
}

/** Streams files line by line, at any size, gzipped or not, in UTF-8 or UTF-16. */
import { createReadStream, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { addAbortSignal, pipeline, type Readable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { createGunzip } from 'node:zlib';
import { errorMessage, UsageError } from '../../common/base/errors.ts';
import { encodingOf } from '../../common/platform/user-file.ts';

/** Longer lines are truncated. etcd does not log values, so its lines are far shorter. */
export const MAX_LINE_LENGTH = 1 << 20;

const HIDDEN = /(^|[/\\])\./;

export interface InputFile {
  /** `-` means stdin. */
  readonly path: string;
  /** Opens a file that is not on disk, such as an archive entry. */
  readonly open?: () => Readable;
}

/** Lists the path itself if it is a file, or else all non-hidden files under it. */
export function listFiles(path: string, flag: string): string[] {
  try {
    if (path === '-' || !statSync(path).isDirectory()) return [path];
    const files = readdirSync(path, { recursive: true, encoding: 'utf8' })
      .filter((name) => !HIDDEN.test(name))
      .map((name) => join(path, name))
      .filter((file) => statSync(file, { throwIfNoEntry: false })?.isFile());
    if (files.length === 0) throw new Error('the directory has no files');
    return files.sort();
  } catch (error) {
    throw new UsageError(`${flag} ${path} cannot be read: ${errorMessage(error)}`);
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
  async function* counted(): AsyncGenerator<Buffer> {
    for await (const chunk of input as AsyncIterable<Buffer>) {
      readBytes += chunk.length;
      yield chunk;
    }
  }
  try {
    let [head, chunks] = await peek(counted());
    if (head[0] === 0x1f && head[1] === 0x8b) [head, chunks] = await peek(pipeline(chunks, createGunzip(), () => {}));
    if (accepts?.(head) === false) return;
    const decode = decoderFor(encodingOf(head));
    let rest = '';
    for await (const chunk of chunks) {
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
    if (!signal.aborted) throw new UsageError(`${flag} ${path} cannot be read: ${errorMessage(error)}`);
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

/** Returns at least the first `minBytes` of a stream that is long enough, together with the complete stream. */
export async function peek(stream: AsyncIterable<Buffer>, minBytes = 2): Promise<[Buffer, AsyncIterable<Buffer>]> {
  const iterator = stream[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < minBytes) {
    const next = await iterator.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }
  async function* whole(): AsyncGenerator<Buffer> {
    yield head;
    yield* { [Symbol.asyncIterator]: () => iterator };
  }
  return [head, whole()];
}

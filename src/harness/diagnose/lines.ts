/** Reads log files line by line, however large they are and however they were saved. */
import { createReadStream, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { addAbortSignal, pipeline, type Readable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { createGunzip } from 'node:zlib';
import { errorMessage, UsageError } from '../../common/base/errors.ts';
import { encodingOf } from '../../common/platform/user-file.ts';

/** The rest of a longer line is dropped. etcd logs no values, so its lines are far shorter. */
export const LONGEST_LINE = 1 << 20;

export const HIDDEN = /(^|[/\\])\./;

export interface InputFile {
  /** `-` is the standard input. */
  readonly path: string;
  /** For a file that is not on a disk. */
  readonly open?: () => Readable;
}

/** The file itself, or all files below a folder but hidden ones. */
export function filesAt(path: string, flag: string): string[] {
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

interface LineOptions {
  readonly onBytes?: (readBytes: number) => void;
  /** Gets the start of the file, after gzip was removed. If it returns false, there are no lines. */
  readonly accepts?: (head: Buffer) => boolean;
}

/** Yields some lines at a time. Ends early if `signal` aborts. */
export async function* linesOf(
  { path, open }: InputFile,
  flag: string,
  signal: AbortSignal,
  { onBytes, accepts }: LineOptions = {},
): AsyncGenerator<string[]> {
  const input = addAbortSignal(signal, open?.() ?? (path === '-' ? process.stdin : createReadStream(path)));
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
      lines[0] = rest.length > LONGEST_LINE ? rest : rest + lines[0]!;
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
  // Several times faster than a TextDecoder that streams.
  const utf8 = new StringDecoder();
  const other = new TextDecoder(encoding);
  return encoding === 'utf-8' ? (chunk) => utf8.write(chunk) : (chunk) => other.decode(chunk, { stream: true });
}

/** At least the first two bytes, and the whole stream. */
async function peek(stream: AsyncIterable<Buffer>): Promise<[Buffer, AsyncIterable<Buffer>]> {
  const iterator = stream[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < 2) {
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

/** Reads user-supplied text files, and normalizes their encoding and line endings. */
import { assertWithin, INPUT_LIMITS, type InputLimit } from '../base/input-limits.ts';
import { channel } from 'node:diagnostics_channel';
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { errorMessage, UsageError } from '../base/errors.ts';

/** UTF-8, or UTF-16 as PowerShell's `>` writes it. The result has no byte order mark, and its lines end with \n. */
export function decodeText(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes).replace(/\r\n?/g, '\n');
}

/**
 * Detects the encoding from the byte order mark, or else from the position of a zero byte in the first character.
 * Source: YAML 1.2, "Character Encodings".
 */
export function encodingOf([first, second]: Uint8Array): string {
  if ((first === 0xff && second === 0xfe) || second === 0) return 'utf-16le';
  return (first === 0xfe && second === 0xff) || first === 0 ? 'utf-16be' : 'utf-8';
}

/** Reads a text file. `what` is a label, such as `--rules`, that precedes the path in errors. Throws UsageError. */
export function readUserText(path: string, what: string, limit: InputLimit = INPUT_LIMITS.textFile): string {
  try {
    return decodeText(readUserBytes(path, limit));
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(`${what} ${path} cannot be read: ${errorMessage(error)}`);
  }
}

/** A diagnostics channel that publishes the path of each file that this module reads. */
export const userFileReads = channel('etcdmark:user-file');

const CHUNK_BYTES = 2 ** 16;

/** Like `readFileSync`, but throws UsageError beyond the limit, also for a pipe or a device that never ends. */
export function readUserBytes(path: string, limit: InputLimit = INPUT_LIMITS.textFile): Buffer {
  userFileReads.publish(path);
  const file = openSync(path, 'r');
  try {
    assertWithin(limit, fstatSync(file).size, path);
    const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
    const chunks: Buffer[] = [];
    let totalBytes = 0;
    for (let bytes = readSync(file, buffer); bytes > 0; bytes = readSync(file, buffer)) {
      assertWithin(limit, (totalBytes += bytes), path);
      chunks.push(Buffer.from(buffer.subarray(0, bytes)));
    }
    return Buffer.concat(chunks);
  } finally {
    closeSync(file);
  }
}

/**
 * Checks depth and entry count before `JSON.parse`, which allocates 60 bytes for each `{}` and accepts nesting too deep
 * for the recursive code that uses its result. Throws UsageError.
 */
export function assertJsonWithinLimits(text: string, name: string): void {
  let depth = 0;
  let count = 0;
  let isInString = false;
  for (let at = 0; at < text.length; at++) {
    const char = text[at];
    if (char === '"') isInString = !isInString;
    else if (isInString) at += char === '\\' ? 1 : 0;
    else if (char === '{' || char === '[') {
      assertWithin(INPUT_LIMITS.depth, ++depth, name);
      assertWithin(INPUT_LIMITS.json, ++count, name);
    } else if (char === '}' || char === ']') depth--;
  }
}

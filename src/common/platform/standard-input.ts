/** Reads text from stdin, subject to the size limit for text files. */
import { addAbortSignal } from 'node:stream';
import { assertWithin, INPUT_LIMITS } from '../base/input-limits.ts';
import { decodeText } from './user-file.ts';

export async function readStandardInput(signal: AbortSignal): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of addAbortSignal(signal, process.stdin) as AsyncIterable<Buffer>) {
    assertWithin(INPUT_LIMITS.textFile, (bytes += chunk.length), 'standard input');
    chunks.push(chunk);
  }
  return decodeText(Buffer.concat(chunks));
}

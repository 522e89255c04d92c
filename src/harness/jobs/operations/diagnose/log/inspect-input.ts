/** Finds out whether an input is a zip or tar archive, without losing the bytes of a pipe. */
import { closeSync, createWriteStream, openSync, readSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { addAbortSignal, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { constants, gunzipSync } from 'node:zlib';
import { errorMessage, UsageError } from '../../../../../common/base/errors.ts';
import { assertWithin, INPUT_LIMITS } from '../../../../../common/base/input-limits.ts';
import { ByteReader, countBytes } from '../../../../measure/host/byte-reader.ts';
import { makeTempDirectory } from '../../../../measure/host/temp-directory.ts';
import { attempt } from '../../../../measure/host/tree.ts';
import { type InputFile, openPath } from '../lines.ts';
import { detectArchiveFormat } from './archive-formats.ts';

interface InspectedInput extends Pick<InputFile, 'open'> {
  /** Undefined if the input is not a zip or tar archive. */
  readonly format?: 'zip' | 'tar' | undefined;
  /** The path of a piped archive's copy. */
  readonly location?: string;
}

/** Enough for the first tar header, even if the archive is gzipped. */
const HEAD_BYTES = 4_096;

/** A piped archive is copied to a temporary file, because an archive is read in several passes. */
export async function inspectInput(
  path: string,
  cleanup: AsyncDisposableStack,
  signal: AbortSignal,
): Promise<InspectedInput> {
  if (path !== '-' && statSync(path).isFile()) return { format: identifyArchive(readHead(path)) };
  const pipe = addAbortSignal(signal, openPath(path));
  cleanup.defer(() => void pipe.destroy());
  try {
    const reader = new ByteReader(pipe);
    const head = await reader.peek(HEAD_BYTES);
    const format = identifyArchive(head.subarray(0, HEAD_BYTES));
    if (format === undefined) return { open: () => Readable.from(reader.chunks()) };
    const { directory } = cleanup.use(makeTempDirectory(tmpdir()));
    const location = join(directory, 'archive');
    await pipeline(withinSizeLimit(reader.chunks(), path), createWriteStream(location));
    return { format, location };
  } catch (error) {
    if (signal.aborted) return {};
    if (error instanceof UsageError) throw error;
    throw new UsageError(`--log ${path} cannot be read: ${errorMessage(error)}`);
  }
}

export function withinSizeLimit(chunks: AsyncIterable<Buffer>, path: string): AsyncIterable<Buffer> {
  return countBytes(chunks, (totalBytes) => assertWithin(INPUT_LIMITS.zippedLogs, totalBytes, `--log ${path}`));
}

/** Returns no bytes for an unreadable file. Reading its lines then reports the error. */
function readHead(path: string): Buffer {
  const buffer = Buffer.alloc(HEAD_BYTES);
  const descriptor = attempt(() => openSync(path, 'r'));
  if (descriptor === undefined) return buffer.subarray(0, 0);
  const readBytes = attempt(() => readSync(descriptor, buffer)) ?? 0;
  closeSync(descriptor);
  return buffer.subarray(0, readBytes);
}

function identifyArchive(head: Buffer): InspectedInput['format'] {
  const format = detectArchiveFormat(head);
  if (format === 'zip' || format === 'tar') return format;
  const inner = format === 'gzip' && attempt(() => gunzipSync(head, { finishFlush: constants.Z_SYNC_FLUSH }));
  return inner && detectArchiveFormat(inner) === 'tar' ? 'tar' : undefined;
}

/** Opens a plain, gzip, zstd or zip (k3s, RKE2) backup. The format is detected from the contents, not the file name. */
import { createReadStream, createWriteStream } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pipeline as chain } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createZstdDecompress } from 'node:zlib';
import { MIB } from '../../../common/base/byte-units.ts';
import { errorCode, errorMessage, OperationError } from '../../../common/base/errors.ts';
import { INPUT_LIMITS, limitText, type InputLimit } from '../../../common/base/input-limits.ts';
import { BoltDamage } from '../../../common/bolt/reader.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';
import { readFreeBytes } from '../cluster/index.ts';
import { startWatchdog } from '../cluster/watchdog.ts';
import { NoSpaceError, SpaceBudget } from '../host/space-budget.ts';
import { makeTempDirectory } from '../host/temp-directory.ts';
import { openZip, ZIP_START, type ZippedFile } from '../host/zip.ts';

/** The file could not be decompressed, but may be a valid backup. The message omits the file name. */
export class UnpackError extends OperationError {}

interface UnpackOptions {
  readonly signal: AbortSignal;
  /** Parent directory for the decompressed copy. Defaults to the system temporary directory. */
  readonly dataRoot?: string | undefined;
  readonly limit?: InputLimit;
  /** Shared with what the command writes to `dataRoot` afterward. */
  readonly budget?: SpaceBudget;
}

/** Disposal removes the decompressed copy, if there is one. It never rejects. */
interface Unpacked extends AsyncDisposable {
  /** Path to the uncompressed database. */
  readonly path: string;
}

const DECOMPRESSORS: Readonly<Partial<Record<string, (file: string) => AsyncIterable<Buffer>>>> = {
  // The pipeline forwards errors from either stream to the reader.
  gzip: (file) => chain(createReadStream(file), createGunzip(), () => {}),
  zstd: (file) => chain(createReadStream(file), createZstdDecompress(), () => {}),
  zip: unzipped,
};

/** An intact file causes these if it was compressed with --long=28 or more, or with a dictionary. Source: zstd(1). */
const ZSTD_OPTION_ERRORS = ['ZSTD_error_frameParameter_windowTooLarge', 'ZSTD_error_dictionary_wrong'];

/** Magic bytes. Source: each format's specification. */
const FILE_SIGNATURES: readonly (readonly [name: string, start: string, at?: number])[] = [
  ['gzip', '\x1f\x8b'],
  ['zip', ZIP_START],
  ['zstd', '\x28\xb5\x2f\xfd'],
  // pzstd starts its files with a skippable frame.
  ['zstd', '\x50\x2a\x4d\x18'],
  ['xz', '\xfd7zXZ'],
  ['bzip2', 'BZh'],
  ['lz4', '\x04\x22\x4d\x18'],
  ['7z', '7z\xbc\xaf'],
  ['tar', 'ustar', 257],
  ['age', 'age-encryption.org'],
  ['age', '-----BEGIN AGE'],
  ['openssl', 'Salted__'],
  ['gpg', '-----BEGIN PGP'],
  ['gpg', '\x84'],
  ['gpg', '\x85'],
  ['gpg', '\x8c'],
];

/** Source: assumed; leaves room for other processes. */
const MAX_FREE_SPACE_FRACTION = 0.8;
/** The uncompressed size is unknown in advance, so its space is taken in portions. Source: assumed; an eighth of a WAL segment. */
const PORTION_BYTES = 8 * MIB;

/** Decompresses a backup if necessary. Rejects with BoltDamage or UnpackError. */
export async function unpackBackup(file: string, options: UnpackOptions): Promise<Unpacked> {
  const format = detectFormat(file);
  if (format === undefined) return { path: file, [Symbol.asyncDispose]: () => Promise.resolve() };
  const decompress = DECOMPRESSORS[format];
  if (decompress === undefined) throw unsupportedFormatError(format);
  await using cleanup = new AsyncDisposableStack();
  let path: string;
  try {
    // Backups contain secrets, so only the owner can read this directory.
    const temp = makeTempDirectory(options.dataRoot ?? tmpdir());
    // Disposal is in reverse order, so the watchdog outlives the directory.
    cleanup.use(startWatchdog(temp.directory));
    cleanup.use(temp);
    path = join(temp.directory, 'db');
    using budget = options.budget ?? new SpaceBudget(dirname(temp.directory));
    const chunks = limitSize(decompress(file), temp.directory, budget, options.limit);
    // Flush now, so that the kernel does not write the file back during a measurement.
    await pipeline(chunks, createWriteStream(path, { mode: 0o600, flush: true }), { signal: options.signal });
  } catch (error) {
    options.signal.throwIfAborted();
    throw explainFailure(error, format);
  }
  const inner = detectFormat(path);
  if (inner !== undefined) throw unsupportedFormatError(`${inner} and ${format}`);
  const copy = cleanup.move();
  return { path, [Symbol.asyncDispose]: () => copy.disposeAsync() };
}

function explainFailure(error: unknown, format: string): UnpackError | BoltDamage {
  if (error instanceof UnpackError) return error;
  if (error instanceof NoSpaceError) return new UnpackError(error.message);
  if (error instanceof Error && 'syscall' in error) return new UnpackError(`decompression failed: ${error.message}`);
  if (ZSTD_OPTION_ERRORS.includes(errorCode(error) ?? '')) {
    return new UnpackError('the zstd file needs a dictionary or a window over 128 MiB; decompress the file first');
  }
  return new BoltDamage(`the ${format} file is truncated or corrupt (${errorMessage(error)})`);
}

function unsupportedFormatError(tool: string): UnpackError {
  return new UnpackError(`the file was created with ${tool}; extract or decrypt it first`);
}

function detectFormat(path: string): string | undefined {
  const head = Buffer.alloc(512);
  const file = nodeDisk().open(path, 'read');
  try {
    file.read(head, 0);
  } finally {
    file.close();
  }
  return FILE_SIGNATURES.find(([, start, at]) => head.toString('latin1').startsWith(start, at))?.[0];
}

async function* limitSize(
  chunks: AsyncIterable<Buffer>,
  dir: string,
  budget: SpaceBudget,
  limit: InputLimit = INPUT_LIMITS.backup,
): AsyncGenerator<Buffer> {
  const freeBytes = readFreeBytes(dir);
  const remedy = 'decompress the file on another disk first';
  let [bytes, takenBytes] = [0, 0];
  for await (const chunk of chunks) {
    bytes += chunk.length;
    if (bytes > limit.max)
      throw new UnpackError(
        `the uncompressed size exceeds the limit of ${limitText(limit)}; decompress the file first`,
      );
    if (bytes > MAX_FREE_SPACE_FRACTION * freeBytes) {
      throw new UnpackError(`not enough free space in ${dirname(dir)}; ${remedy}`);
    }
    if (bytes > takenBytes) {
      budget.take(chunk.length + PORTION_BYTES, 'the next part of the decompressed backup', remedy);
      takenBytes = bytes + PORTION_BYTES;
    }
    yield chunk;
  }
}

async function* unzipped(file: string): AsyncGenerator<Buffer> {
  const zip = await openZip(file);
  try {
    const files: ZippedFile[] = [];
    for await (const one of zip.files()) files.push(one);
    const [backup, other] = files.length === 1 ? files : files.filter(hasDatabaseSize);
    if (backup === undefined || other !== undefined) {
      throw new UnpackError(`the archive contains ${files.length} files; unzip it and pass the backup file`);
    }
    if (!backup.isReadable)
      throw new UnpackError('the archive is encrypted or uses an unsupported compression method; unzip it first');
    yield* backup.chunks();
  } finally {
    zip.close();
  }
}

/** A database has at least four whole pages, optionally followed by a checksum. */
function hasDatabaseSize({ sizeBytes: bytes }: ZippedFile): boolean {
  return bytes >= 4 * 4096 && [0, 32].includes(bytes % 4096);
}

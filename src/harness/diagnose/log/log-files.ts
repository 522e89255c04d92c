/** Expands the --log paths into files, including those in directories and in zip and tar archives. */
import { statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { Readable } from 'node:stream';
import { errorMessage, UsageError } from '../../../common/base/errors.ts';
import { assertWithin, INPUT_LIMITS } from '../../../common/base/input-limits.ts';
import { tarredFiles } from '../../host/tar.ts';
import { openZip } from '../../host/zip.ts';
import { listFiles, type InputFile } from '../lines.ts';
import { EXTRACT_STEP, type SkipReason } from './archive-formats.ts';
import { type Closers, inspectInput } from './inspect-input.ts';

export interface LogFile extends InputFile {
  /** The path that the user passed: this file, or a directory or archive that contains it. */
  readonly given: string;
  /** The size is 0 for a pipe. */
  readonly sizeBytes: number;
  /** The Talos node that this file belongs to, in a support bundle. */
  readonly node?: string | undefined;
  /** Set for an archive that could not be opened. */
  readonly unread?: SkipReason | undefined;
}

/** `use` receives each file once, and must read the files in order. */
export async function withLogFiles<T>(
  paths: readonly string[],
  signal: AbortSignal,
  use: (files: LogFile[]) => Promise<T>,
): Promise<T> {
  const closers: Closers = [];
  try {
    const listed: LogFile[][] = [];
    for (const file of distinct(paths.flatMap(filesOnDisk))) listed.push(await expandArchive(file, closers, signal));
    return await use(assignTalosNodes(listed.flat()));
  } finally {
    for (const close of closers.toReversed()) await close();
  }
}

function distinct(files: readonly LogFile[]): LogFile[] {
  return [...new Map(files.map((file) => [resolve(file.path), file])).values()];
}

function filesOnDisk(given: string): LogFile[] {
  return listFiles(given, '--log').map((path) => ({ path, given, sizeBytes: path === '-' ? 0 : statSync(path).size }));
}

/** Lists the files in an archive, or else the file itself. An unreadable archive is an error only if it is a zip that the user named. */
async function expandArchive(file: LogFile, closers: Closers, signal: AbortSignal): Promise<LogFile[]> {
  const { format, location = file.path, open } = await inspectInput(file.path, closers, signal);
  if (format === undefined) return [{ ...file, ...(open && { open }) }];
  try {
    return await (format === 'zip' ? filesInZip(file, location, closers) : filesInTar(file, location, closers, signal));
  } catch (error) {
    if (format === 'tar' || file.path !== file.given) {
      const why = `is a ${format} archive that could not be read (${errorMessage(error)})`;
      return [{ ...file, unread: { why, next: EXTRACT_STEP } }];
    }
    if (error instanceof UsageError) throw error;
    throw new UsageError(
      `--log ${file.path} is a truncated or corrupt zip archive (${errorMessage(error)}): save it again`,
    );
  }
}

/** The macOS tar and Finder add these files to an archive. They hold file attributes, and never a log. */
const MACOS_METADATA = /(^|\/)(\._[^/]*|\.DS_Store)$/;

/** Checks the size limits before any file is extracted. */
async function filesInZip({ path, given }: LogFile, location: string, closers: Closers): Promise<LogFile[]> {
  const name = `--log ${path}`;
  const files: LogFile[] = [];
  const zip = await openZip(location);
  closers.push(() => zip.close());
  assertWithin(INPUT_LIMITS.zippedFiles, zip.fileCount, name);
  let totalBytes = 0;
  for await (const file of zip.files()) {
    if (file.name.endsWith('/') || MACOS_METADATA.test(file.name)) continue;
    if (!file.isReadable)
      throw new UsageError(
        `${name} is encrypted, or uses a compression method that etcdmark cannot read: unzip it first`,
      );
    totalBytes += file.sizeBytes;
    assertWithin(INPUT_LIMITS.zippedLogs, totalBytes, name);
    const open = (): Readable => Readable.from(file.chunks());
    files.push({ path: join(path, file.name), given, sizeBytes: file.sizeBytes, open });
  }
  if (files.length === 0 && path === given)
    throw new UsageError(`${name} is an empty zip archive: pass the log files, or an archive that contains them`);
  return files.sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** A tar archive has no index. The first pass lists and checks it, and the second one advances as its files are opened. */
async function filesInTar(
  { path, given }: LogFile,
  location: string,
  closers: Closers,
  signal: AbortSignal,
): Promise<LogFile[]> {
  const secondPass = tarredFiles(location, signal);
  closers.push(() => secondPass.return());
  let passed = 0;
  async function* chunksAt(position: number): AsyncGenerator<Buffer> {
    while (++passed < position) await secondPass.next();
    const { value: file } = await secondPass.next();
    if (file === undefined) throw new Error('the archive changed while it was being read: copy it, and pass the copy');
    yield* file.chunks;
  }
  const files: LogFile[] = [];
  let [count, totalBytes] = [0, 0];
  for await (const { name, sizeBytes } of tarredFiles(location, signal)) {
    const position = ++count;
    totalBytes += sizeBytes;
    assertWithin(INPUT_LIMITS.zippedFiles, count, `--log ${path}`);
    assertWithin(INPUT_LIMITS.zippedLogs, totalBytes, `--log ${path}`);
    const open = (): Readable => Readable.from(chunksAt(position));
    if (!MACOS_METADATA.test(name)) files.push({ path: join(path, name), given, sizeBytes, open });
  }
  if (files.length === 0) throw new Error('the archive is empty');
  return files;
}

/** `talosctl support` writes `NODE/dmesg.log` and `NODE/service-logs/SERVICE.log`. */
const SERVICE_LOGS = 'service-logs';

function assignTalosNodes(files: readonly LogFile[]): LogFile[] {
  const parentDirectory = ({ path }: LogFile): string => dirname(resolve(path));
  const serviceDirectories = files.map(parentDirectory).filter((dir) => basename(dir) === SERVICE_LOGS);
  const nodeDirectories = new Set(serviceDirectories.map((dir) => dirname(dir)));
  return files.map((file) => {
    const dir = parentDirectory(file);
    const nodeDirectory = basename(dir) === SERVICE_LOGS ? dirname(dir) : dir;
    return file.path !== '-' && nodeDirectories.has(nodeDirectory) ? { ...file, node: basename(nodeDirectory) } : file;
  });
}

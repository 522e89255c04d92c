/** Expands the --log paths into files, including those in directories and in zip and tar archives. */
import { createReadStream } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { errorMessage, UsageError } from '../../../../../common/base/errors.ts';
import { assertWithin, INPUT_LIMITS } from '../../../../../common/base/input-limits.ts';
import { gunzipIfNeeded } from '../../../../measure/host/byte-reader.ts';
import { MAX_PATH_LENGTH, tarEntries, type TarEntry } from '../../../../measure/host/tar.ts';
import { openZip } from '../../../../measure/host/zip.ts';
import { type InputEntry, listEntries, SPECIAL_FILE, TOOL_METADATA, unfollowedLink } from '../input-entries.ts';
import { EXTRACT_STEP } from './archive-formats.ts';
import { inspectInput, withinSizeLimit } from './inspect-input.ts';

export interface LogFile extends InputEntry {
  /** The archive that contains this file. */
  readonly archive?: string;
  /** The Talos node that this file belongs to, in a support bundle. */
  readonly node?: string | undefined;
}

type ArchiveEntry = Omit<InputEntry, 'path' | 'given'> & { readonly name: string };

/** Lists each file once. Read the files in order, and before `cleanup` closes their archives. */
export async function listLogFiles(
  paths: readonly string[],
  cleanup: AsyncDisposableStack,
  signal: AbortSignal,
): Promise<LogFile[]> {
  const listed: LogFile[][] = [];
  const onDisk = distinct(paths.flatMap((path) => listEntries(path, '--log')));
  for (const file of onDisk) listed.push(await expandArchive(file, cleanup, signal));
  return assignTalosNodes(listed.flat());
}

/** A file that the user named stays named, even if it is also in a given directory. */
function distinct(files: readonly LogFile[]): LogFile[] {
  const named = files.filter(({ path, given }) => path === given);
  return [...new Map([...files, ...named].map((file) => [resolve(file.path), file])).values()];
}

/** Lists the entries of an archive, or else the file itself. Only an archive that the user named can be a usage error. */
async function expandArchive(file: LogFile, cleanup: AsyncDisposableStack, signal: AbortSignal): Promise<LogFile[]> {
  if (file.unread !== undefined) return [file];
  const { format, location = file.path, open } = await inspectInput(file.path, cleanup, signal);
  if (format === undefined) return [{ ...file, ...(open && { open }) }];
  const isNamed = file.path === file.given;
  try {
    const entries = await (format === 'zip'
      ? listZip(file, location, cleanup)
      : listTar(file, location, cleanup, signal));
    const files = placeEntries(file, entries);
    if (files.length > 0 || !isNamed) return files;
    if (format === 'tar') throw new Error('the archive is empty');
    throw new UsageError(
      `--log ${file.path} is an empty zip archive: pass the log files, or an archive that contains them`,
    );
  } catch (error) {
    if (isNamed && error instanceof UsageError) throw error;
    if (isNamed && format === 'zip') {
      throw new UsageError(
        `--log ${file.path} is a truncated or corrupt zip archive (${errorMessage(error)}): save it again`,
      );
    }
    const why = `is a ${format} archive that could not be read (${errorMessage(error)})`;
    return [{ ...file, unread: { why, next: EXTRACT_STEP } }];
  }
}

/** Concatenated archives can use one name for the logs of different members, so a repeated name gets a numbered directory. */
function placeEntries({ path: archive, given }: LogFile, entries: readonly ArchiveEntry[]): LogFile[] {
  const uses = new Map<string, number>();
  return entries.flatMap(({ name, ...entry }) => {
    if (TOOL_METADATA.test(name)) return [];
    const path = join(archive, name);
    const use = (uses.get(path) ?? 0) + 1;
    uses.set(path, use);
    return { ...entry, archive, given, path: use === 1 ? path : join(archive, `(${use})`, name) };
  });
}

/** Stands for the part of an archive that could not be listed. */
const LOST_ENTRIES: ArchiveEntry = {
  name: '',
  sizeBytes: 0,
  unread: {
    why: 'was only partly read, because it is truncated, corrupt or followed by other data',
    next: 'Save the archive again, and pass each archive as a separate file.',
  },
};

/** Checks the size limits before any file is extracted. */
async function listZip({ path }: LogFile, location: string, cleanup: AsyncDisposableStack): Promise<ArchiveEntry[]> {
  const entries: ArchiveEntry[] = [];
  const zip = await openZip(location);
  cleanup.defer(() => zip.close());
  assertWithin(INPUT_LIMITS.zippedFiles, zip.fileCount, `--log ${path}`);
  let totalBytes = 0;
  for await (const file of zip.files()) {
    const { name, sizeBytes } = file;
    if (name.endsWith('/')) continue;
    if (!file.isReadable)
      throw new UsageError(
        `--log ${path} is encrypted, or uses a compression method that etcdmark cannot read: unzip it first`,
      );
    assertWithin(INPUT_LIMITS.zippedLogs, (totalBytes += sizeBytes), `--log ${path}`);
    if (file.isLink && sizeBytes <= MAX_PATH_LENGTH)
      entries.push({ name, ...unfollowedLink(await text(file.chunks())) });
    else entries.push({ name, sizeBytes, open: () => Readable.from(file.chunks()) });
  }
  if (zip.hasUnlistedData()) entries.push(LOST_ENTRIES);
  return entries.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Bounds the memory for links, which do not count as files. Source: assumed; host bundles have several links per file. */
const MAX_TAR_ENTRIES = 5 * INPUT_LIMITS.zippedFiles.max;

/** A tar archive has no index. The first pass lists and checks it, and the second one advances as its files are opened. */
async function listTar(
  { path }: LogFile,
  location: string,
  cleanup: AsyncDisposableStack,
  signal: AbortSignal,
): Promise<ArchiveEntry[]> {
  async function* readArchive(): AsyncGenerator<TarEntry, void> {
    // The iteration reports errors, but an abort can come before it starts.
    const input = createReadStream(location, { signal }).on('error', () => {});
    try {
      yield* tarEntries(withinSizeLimit(gunzipIfNeeded(input), path));
    } finally {
      input.destroy();
    }
  }
  const secondPass = readArchive();
  cleanup.use(secondPass);
  let passed = 0;
  async function* chunksAt(index: number): AsyncGenerator<Buffer> {
    while (passed++ < index) await secondPass.next();
    const { value: entry } = await secondPass.next();
    if (entry?.kind !== 'file')
      throw new Error('the archive changed while it was being read: copy it, and pass the copy');
    yield* entry.chunks;
  }
  const entries: ArchiveEntry[] = [];
  let fileCount = 0;
  let totalBytes = 0;
  for await (const entry of readArchive()) {
    const { name } = entry;
    const index = entries.length;
    if (index === MAX_TAR_ENTRIES) throw new Error(`it has over ${MAX_TAR_ENTRIES} entries`);
    if (entry.kind === 'file') {
      assertWithin(INPUT_LIMITS.zippedFiles, ++fileCount, `--log ${path}`);
      assertWithin(INPUT_LIMITS.zippedLogs, (totalBytes += entry.sizeBytes), `--log ${path}`);
      entries.push({ name, sizeBytes: entry.sizeBytes, open: () => Readable.from(chunksAt(index)) });
    } else if (entry.kind === 'link') entries.push({ name, ...unfollowedLink(entry.target) });
    else entries.push(entry.kind === 'special' ? { name, ...SPECIAL_FILE } : LOST_ENTRIES);
  }
  return entries;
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

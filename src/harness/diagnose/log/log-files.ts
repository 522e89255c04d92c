/** The files that --log names: a file, the files below a folder, or those in a zip. */
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { Readable } from 'node:stream';
import { errorMessage, UsageError } from '../../../common/base/errors.ts';
import { assertWithin, INPUT_LIMITS } from '../../../common/base/input-limits.ts';
import { attempt } from '../../host/tree.ts';
import { openZip, type Zip, ZIP_START } from '../../host/zip.ts';
import { filesAt, HIDDEN, type InputFile } from '../lines.ts';

export interface LogFile extends InputFile {
  /** What the user gave: the file itself, or a folder or zip above it. */
  readonly given: string;
  /** 0 for a pipe. */
  readonly sizeBytes: number;
  /** The Talos node whose folder of a support bundle holds it. */
  readonly node?: string | undefined;
}

/** `use` gets each file once. */
export async function withLogFiles<T>(paths: readonly string[], use: (files: LogFile[]) => Promise<T>): Promise<T> {
  const zips: Zip[] = [];
  try {
    const listed: LogFile[][] = [];
    for (const given of paths) listed.push(isZip(given) ? await filesInZip(given, zips) : filesOnDisk(given));
    const files = new Map(listed.flat().map((file) => [resolve(file.path), file]));
    return await use(withNodes([...files.values()]));
  } finally {
    for (const zip of zips) zip.close();
  }
}

function filesOnDisk(given: string): LogFile[] {
  return filesAt(given, '--log').map((path) => ({ path, given, sizeBytes: path === '-' ? 0 : statSync(path).size }));
}

/** Reading the start of a pipe would use it up. */
function isZip(path: string): boolean {
  const descriptor = attempt(() => (path !== '-' && statSync(path).isFile() ? openSync(path, 'r') : undefined));
  if (descriptor === undefined) return false;
  const head = Buffer.alloc(ZIP_START.length);
  attempt(() => readSync(descriptor, head));
  closeSync(descriptor);
  return head.toString('latin1') === ZIP_START;
}

/** Adds the zip to `opened`. Its limits are checked before any file is unpacked. */
async function filesInZip(given: string, opened: Zip[]): Promise<LogFile[]> {
  const name = `--log ${given}`;
  const files: LogFile[] = [];
  try {
    const zip = await openZip(given);
    opened.push(zip);
    assertWithin(INPUT_LIMITS.zippedFiles, zip.fileCount, name);
    let totalBytes = 0;
    for await (const file of zip.files()) {
      if (file.name.endsWith('/') || HIDDEN.test(file.name.replace(/^\.\//, ''))) continue;
      if (!file.isReadable)
        throw new UsageError(
          `${name} is encrypted, or uses a compression method that etcdmark cannot read: unzip it first`,
        );
      totalBytes += file.sizeBytes;
      assertWithin(INPUT_LIMITS.zippedLogs, totalBytes, name);
      const open = (): Readable => Readable.from(file.chunks());
      files.push({ path: join(given, file.name), given, sizeBytes: file.sizeBytes, open });
    }
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(`${name} is a zip that is cut off or damaged (${errorMessage(error)}): save it again`);
  }
  if (files.length === 0)
    throw new UsageError(`${name} is a zip without files: give --log the logs, or a zip that holds them`);
  return files.sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** `talosctl support` writes `NODE/dmesg.log` and `NODE/service-logs/SERVICE.log`. */
const SERVICE_LOGS = 'service-logs';

function withNodes(files: readonly LogFile[]): LogFile[] {
  const folderOf = ({ path }: LogFile): string => dirname(resolve(path));
  const ofServices = files.map(folderOf).filter((folder) => basename(folder) === SERVICE_LOGS);
  const nodeFolders = new Set(ofServices.map((folder) => dirname(folder)));
  return files.map((file) => {
    const folder = folderOf(file);
    const nodeFolder = basename(folder) === SERVICE_LOGS ? dirname(folder) : folder;
    return file.path !== '-' && nodeFolders.has(nodeFolder) ? { ...file, node: basename(nodeFolder) } : file;
  });
}

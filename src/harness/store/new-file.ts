/** Writes output files to user-supplied paths. */
import { existsSync } from 'node:fs';
import { appendFile, chmod, chown, lstat, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { errorCode, errorMessage, OperationError, UsageError } from '../../common/base/errors.ts';
import { makeDirectories } from '../../common/platform/node-disk.ts';
import { makeTempDirectory } from '../measure/host/temp-directory.ts';

type Content = string | Uint8Array;

/** Writes a file. Overwrites only with `force`, and never follows a symlink. `flag` is used in errors. */
export async function writeNewFile(flag: string, path: string, text: Content, force = false): Promise<void> {
  makeDirectory(flag, dirname(path));
  await assertWritablePath(flag, path, force);
  try {
    await replaceFile(path, text);
  } catch (error) {
    throw new OperationError(`${flag} ${path}: ${describeFileError(error)}`);
  }
}

/** Replaces a file atomically, even if the disk fills up or the host crashes. Preserves the mode and owner. */
export async function replaceFile(path: string, text: Content): Promise<void> {
  await withDraft(dirname(path), text, async (draft) => {
    const old = await lstat(path).catch(() => undefined);
    if (old?.isFile() === true) {
      // Best effort: some filesystems have no modes, and only root can change a file's owner.
      await chmod(draft, old.mode & 0o777).catch(() => undefined);
      await chown(draft, old.uid, old.gid).catch(() => undefined);
    }
    await rename(draft, path);
  });
}

/** Checks that a directory is writable by writing to it, because permissions do not reveal a full disk. */
export async function assertDirectoryWritable(directory: string): Promise<void> {
  await withDraft(directory, '\n');
}

async function withDraft(directory: string, text: Content, keep?: (draft: string) => Promise<void>): Promise<void> {
  using temp = makeTempDirectory(directory, 'draft');
  const draft = join(temp.directory, 'draft');
  await writeFile(draft, text, { flag: 'wx', flush: keep !== undefined });
  await keep?.(draft);
}

/** Checks an output path up front, so that `writeNewFile` does not fail after a long measurement. */
export async function prepareNewFile(flag: string, path: string, force: boolean): Promise<void> {
  if (path === '' || path.endsWith('/')) throw new UsageError(`${flag} '${path}' is not a file path: add a file name`);
  await assertWritablePath(flag, path, force);
  await prepareDirectory(flag, dirname(path));
}

export async function prepareAppending(flag: string, path: string): Promise<void> {
  await (existsSync(path) ? appendLine(flag, path, '') : prepareNewFile(flag, path, false));
}

export async function prepareDirectory(flag: string, directory: string): Promise<void> {
  makeDirectory(flag, directory);
  try {
    await assertDirectoryWritable(directory);
  } catch (error) {
    throw new OperationError(`${flag}: cannot write to the directory ${directory}: ${describeFileError(error)}`);
  }
}

function makeDirectory(flag: string, directory: string): void {
  try {
    makeDirectories(directory);
  } catch (error) {
    const why = errorCode(error) === 'EEXIST' ? 'it is not a directory' : errorMessage(error);
    throw new OperationError(`${flag}: cannot create the directory ${directory}: ${why}`);
  }
}

async function assertWritablePath(flag: string, path: string, force: boolean): Promise<void> {
  const found = await lstat(path).catch((error: unknown) => {
    if (errorCode(error) === 'ENAMETOOLONG') throw new UsageError(`${flag} ${path}: use a shorter name`);
  });
  if (found === undefined) return;
  if (!found.isFile())
    throw new UsageError(`${flag} ${path} already exists and is not a regular file: choose a new file`);
  if (!force) throw new UsageError(`${flag} ${path} already exists: choose a new file, or add --force to overwrite it`);
}

export async function appendLine(flag: string, path: string, line: string): Promise<void> {
  try {
    await appendFile(path, line);
  } catch (error) {
    throw new OperationError(`${flag} ${path}: ${errorMessage(error)}`);
  }
}

/** Why a file operation failed, in plain words. */
export function describeFileError(error: unknown): string {
  const texts: Readonly<Record<string, string>> = {
    EACCES: 'permission denied',
    EROFS: 'the filesystem is read-only',
    ENOSPC: 'no space left on device',
    ENOTDIR: 'a part of the path is not a directory',
    EEXIST: 'it is not a directory',
  };
  return texts[errorCode(error) ?? ''] ?? errorMessage(error);
}

/** Loads LMDB's native addon, which the standalone executable embeds for the bundled server. */
import { accessSync, constants, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getRawAsset } from 'node:sea';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { errorCode, errorMessage, OperationError } from '../base/errors.ts';

const ADDON = 'lmdb.node';

/**
 * Linux loads a library only from a file, so the first call writes one, and removes it as soon as it is mapped. Threads open the
 * same path, for which glibc returns the loaded library without a look at the filesystem.
 */
export function loadEmbeddedAddon(): unknown {
  const loadedPath = getEnvironmentData(ADDON) as string | undefined;
  if (loadedPath !== undefined) return openAddon(loadedPath);
  return withAddonFile((path) => {
    const addon = openAddon(path);
    setEnvironmentData(ADDON, path);
    return addon;
  });
}

/** Throws OperationError if the addon cannot be unpacked to a place from which it can be loaded. */
export function checkEmbeddedAddon(): void {
  withAddonFile(() => undefined);
}

function openAddon(path: string): unknown {
  const module = { exports: {} };
  process.dlopen(module, path);
  return module.exports;
}

function withAddonFile<Result>(use: (path: string) => Result): Result {
  let directory: string | undefined;
  try {
    directory = mkdtempSync(join(tmpdir(), 'etcdmark-addon-'));
    const path = join(directory, ADDON);
    writeFileSync(path, new Uint8Array(getRawAsset(ADDON) as ArrayBuffer), { mode: 0o700 });
    // On a noexec mount, this fails even for root.
    accessSync(path, constants.X_OK);
    return use(path);
  } catch (error) {
    throw describeFailure(error);
  } finally {
    if (directory !== undefined) rmSync(directory, { recursive: true, force: true });
  }
}

function describeFailure(error: unknown): OperationError {
  const { syscall } = error as NodeJS.ErrnoException;
  if (syscall === undefined)
    return new OperationError(`the bundled server cannot load its database library: ${errorMessage(error)}`);
  const problem = syscall === 'access' ? 'is mounted with noexec' : `cannot be written to (${errorCode(error)})`;
  return new OperationError(
    `the bundled server must unpack a library, but ${tmpdir()} ${problem}: set TMPDIR to a writable directory on a mount without noexec`,
  );
}

/** Loads LMDB's native addon, which the standalone executable embeds for the bundled server. */
import { accessSync, constants, existsSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getRawAsset } from 'node:sea';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { errorCode, errorMessage, OperationError } from '../base/errors.ts';

const ADDON = 'lmdb.node';

let addon: unknown;

/**
 * The main thread unpacks the addon. Other threads open the same path, for which the loader returns the library that it already has.
 * Throws OperationError if the addon cannot be unpacked or loaded on this host.
 */
export function loadEmbeddedAddon(): unknown {
  const loadedPath = getEnvironmentData(ADDON) as string | undefined;
  addon ??= loadedPath === undefined ? unpackAddon() : openAddon(loadedPath);
  return addon;
}

function openAddon(path: string): unknown {
  const module = { exports: {} };
  process.dlopen(module, path);
  return module.exports;
}

/**
 * Linux loads a library only from a file. The file is removed while it is still empty and then used through /proc, so that a process
 * that is killed while it writes or loads the addon leaves nothing behind. Without /proc, it is removed once it is loaded.
 */
function unpackAddon(): unknown {
  let directory: string | undefined;
  const remove = (): void => void (directory && rmSync(directory, { recursive: true, force: true }));
  try {
    directory = mkdtempSync(join(tmpdir(), 'etcdmark-addon-'));
    const file = join(directory, ADDON);
    const descriptor = openSync(file, 'wx', 0o700);
    // On a noexec mount, this fails even for root.
    accessSync(file, constants.X_OK);
    const link = `/proc/self/fd/${descriptor}`;
    const hasLink = existsSync(link);
    if (hasLink) remove();
    writeFileSync(descriptor, new Uint8Array(getRawAsset(ADDON)));
    const path = hasLink ? link : file;
    const loaded = openAddon(path);
    setEnvironmentData(ADDON, path);
    return loaded;
  } catch (error) {
    throw describeFailure(error);
  } finally {
    remove();
  }
}

function describeFailure(error: unknown): OperationError {
  const { syscall } = error as NodeJS.ErrnoException;
  if (syscall === undefined)
    return new OperationError(
      `the bundled server cannot load its database library (${errorMessage(error)}): use a real etcd with --etcd`,
    );
  const problem = syscall === 'access' ? 'is mounted with noexec' : `cannot be written to (${errorCode(error)})`;
  return new OperationError(
    `the bundled server must unpack a library, but ${tmpdir()} ${problem}: set TMPDIR to a writable directory on a mount without noexec`,
  );
}

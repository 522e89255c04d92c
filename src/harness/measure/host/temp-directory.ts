/**
 * The only harness code that deletes files. It deletes only what etcdmark created.
 *
 * A temporary directory is marked by its name, so the marker exists atomically, even on a full disk. The owning process
 * holds a lock on it. The lock is released when the process exits and, unlike a PID, is valid across containers.
 */
import { randomBytes } from 'node:crypto';
import {
  closeSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  renameSync,
  rmdirSync,
  rmSync,
  statfsSync,
} from 'node:fs';
import { lutimes, rm } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import type { Disk, DiskLock } from '../../../common/base/disk.ts';
import { errorCode } from '../../../common/base/errors.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';
import { attempt } from './tree.ts';

const PREFIXES = { probe: '.etcdmark-probe-', draft: '.etcdmark-draft-', work: 'etcdmark-temporary-' };
/** Suffix for a directory without a lock. The owner touches it periodically instead. */
const UNLOCKED = '-unlocked';
const TEMP_NAME_PATTERN = new RegExp(
  `^(${Object.values(PREFIXES).join('|').replaceAll('.', '\\.')})[0-9a-f]{16}(${UNLOCKED})?$`,
);
const TOUCH_EVERY_MS = 3_600_000;
const STALE_AFTER_MS = 24 * TOUCH_EVERY_MS;
/** Locks on NFS, CIFS, SMB2, CephFS, 9p and FUSE are not visible to other hosts. Source: linux/magic.h. */
const SHARED_FILESYSTEMS = [0x6969, 0xff534d42, 0xfe534d42, 0xc36400, 0x1021997, 0x65735546];

/** Disposal calls `remove`. */
export interface TempDirectory extends Disposable {
  readonly directory: string;
  /** Removes the directory recursively and returns false on failure. Idempotent, and also called on process exit. */
  readonly remove: () => boolean;
  readonly removeEntry: (name: string) => Promise<void>;
}

export function tempDirectoryName(purpose: keyof typeof PREFIXES): string {
  return PREFIXES[purpose] + randomBytes(8).toString('hex');
}

export function isInTempDirectory(path: string): boolean {
  return path.split('/').some((name) => TEMP_NAME_PATTERN.test(name));
}

/** Sweeps `parent`, then creates a directory in it that only this user can read. Throws if mkdir fails. */
export function makeTempDirectory(
  parent: string,
  purpose: keyof typeof PREFIXES = 'work',
  disk: Disk = nodeDisk(),
): TempDirectory {
  removeStaleDirectories(parent, disk);
  const locked = resolve(parent, tempDirectoryName(purpose));
  mkdirSync(locked + UNLOCKED, { mode: 0o700 });
  // Locking spawns a process, which would disturb the measurement that is running while a draft is written.
  let lock = purpose === 'draft' || isShared(parent) ? undefined : attempt(() => disk.lock(locked + UNLOCKED));
  const directory = lock === undefined ? locked + UNLOCKED : locked;
  if (lock !== undefined) renameSync(locked + UNLOCKED, locked);
  const touch = (): void => void lutimes(directory, new Date(), new Date()).catch(() => undefined);
  const touching = setInterval(touch, TOUCH_EVERY_MS).unref();
  // On Linux, this descriptor still leads to the directory after its volume was detached or its parent was renamed.
  let parentFd = attempt(() => openSync(parent, 'r'));
  const remove = (): boolean => {
    const byDescriptor = parentFd === undefined || tryRemove(`/proc/self/fd/${parentFd}/${basename(directory)}`);
    const isGone = tryRemove(directory) && byDescriptor;
    if (parentFd !== undefined) closeSync(parentFd);
    parentFd = undefined;
    lock?.release();
    lock = undefined;
    clearInterval(touching);
    process.off('exit', remove);
    return isGone;
  };
  process.once('exit', remove);
  const removeEntry = (name: string): Promise<void> =>
    rm(join(directory, name), { recursive: true, force: true, maxRetries: 3 });
  return { directory, remove, removeEntry, [Symbol.dispose]: remove };
}

/** Removes directories that this user's killed processes left in `parent`. Never throws. */
export function removeStaleDirectories(parent: string, disk: Disk = nodeDisk()): void {
  for (const name of attempt(() => readdirSync(parent)) ?? []) {
    const directory = join(parent, name);
    const facts = TEMP_NAME_PATTERN.test(name) ? attempt(() => lstatSync(directory)) : undefined;
    if (facts?.isDirectory() !== true || facts.uid !== process.getuid?.()) continue;
    let lock: DiskLock | undefined;
    try {
      if (!name.endsWith(UNLOCKED) && !isShared(parent)) lock = disk.lock(directory);
    } catch (error) {
      if (errorCode(error) === 'EBUSY') continue;
    }
    if (lock !== undefined || Date.now() - facts.mtimeMs > STALE_AFTER_MS) tryRemove(directory);
    lock?.release();
  }
}

/**
 * Sweeps a directory, removes this process's file, and removes the directory if it is empty. Returns the remaining
 * paths.
 */
export function removeIfUnused(path: string, ownFile?: string): string[] {
  // With a trailing slash, lstat would follow a symlink.
  const dir = resolve(path);
  const facts = attempt(() => lstatSync(dir));
  if (facts?.isDirectory() !== true) return facts === undefined ? [] : [path];
  removeStaleDirectories(dir);
  if (ownFile !== undefined) rmSync(join(dir, ownFile), { force: true });
  attempt(() => rmdirSync(dir));
  return attempt(() => readdirSync(dir).map((name) => join(path, name))) ?? [];
}

/**
 * Shell equivalents, for use before etcdmark starts or after it exits. `make_own PATH` sets `$own`, and `remove_own`
 * removes it.
 */
export const SHELL_FUNCTIONS = [
  `make_own() { mkdir -m 700 "$1${UNLOCKED}" || return; own="$1${UNLOCKED}"; exec 9<"$own"; if flock -n 9 && mv -T "$own" "$1"; then own="$1"; fi; }`,
  `remove_own() { case "\${own##*/}" in ${PREFIXES.work}*) rm -rf -- "$own";; esac; }`,
  'own=',
].join('; ');

function isShared(parent: string): boolean {
  return SHARED_FILESYSTEMS.includes(attempt(() => statfsSync(parent).type) ?? 0);
}

function tryRemove(directory: string): boolean {
  try {
    rmSync(directory, { recursive: true, force: true });
    return true;
  } catch {
    return false;
  }
}

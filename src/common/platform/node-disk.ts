/** The real disk: `Disk` implemented with Node's synchronous file calls. */
// Avoids execa, because the server imports this file and loading execa would slow its startup.
import { spawnSync } from 'node:child_process';
import {
  closeSync,
  constants,
  fdatasyncSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  statSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { dirname } from 'node:path';
import {
  type Disk,
  DiskError,
  type DiskFile,
  type DiskOperation,
  type FileFacts,
  type OpenMode,
  type Preallocation,
} from '../base/disk.ts';
import { errorCode } from '../base/errors.ts';
import { readVolumeSpace } from './volume-space.ts';

const FLAGS: Readonly<Record<OpenMode, number>> = {
  read: constants.O_RDONLY,
  'read-uncached': constants.O_RDONLY | constants.O_DIRECT,
  create: constants.O_RDWR | constants.O_CREAT | constants.O_EXCL,
  'read-write': constants.O_RDWR | constants.O_NOFOLLOW,
};

/** The unit of `blocks` in `stat`, independent of the filesystem's block size. */
const STAT_BLOCK_BYTES = 512;

export function nodeDisk(): Disk {
  return {
    open: (path, mode) =>
      openFile(
        path,
        attempt(mode === 'create' ? 'create' : 'open', path, () => openSync(path, FLAGS[mode], 0o600)),
      ),
    list: (directory) => attempt('list', directory, () => readdirSync(directory).sort()),
    makeDirectory: (directory) =>
      attempt('make directory', directory, () => makeDirectories(directory, 0o700, (made) => syncPath(dirname(made)))),
    rename: (from, to) => attempt('rename', from, () => renameSync(from, to)),
    remove: (path) => attempt('remove', path, () => unlinkSync(path)),
    syncDirectory: (directory) =>
      attempt('sync directory', directory, () => syncPath(directory, constants.O_RDONLY | constants.O_DIRECTORY)),
    stat: (path) => attempt('stat', path, () => factsOf(path)),
    freeBytes: (path) => attempt('free bytes', path, () => readVolumeSpace(path).availableBytes),
    lock: (path) => {
      const descriptor = attempt('lock', path, () => openSync(path, constants.O_RDONLY));
      try {
        lockDescriptor(descriptor, path);
      } catch (error) {
        closeSync(descriptor);
        throw error;
      }
      return { release: () => attempt('lock', path, () => closeSync(descriptor)) };
    },
  };
}

function openFile(path: string, descriptor: number): DiskFile {
  const sizeBytes = (): number => attempt('stat', path, () => fstatSync(descriptor).size);
  const write = (bytes: Uint8Array, position: number): void => {
    for (let done = 0; done < bytes.length;) {
      const from = done;
      done += attempt('write', path, () => writeSync(descriptor, bytes, from, bytes.length - from, position + from));
    }
  };
  return {
    path,
    write,
    read: (into, position) => {
      let done = 0;
      while (done < into.length) {
        const from = done;
        const got = attempt('read', path, () => readSync(descriptor, into, from, into.length - from, position + from));
        if (got === 0) break;
        done += got;
      }
      return done;
    },
    datasync: () => attempt('datasync', path, () => fdatasyncSync(descriptor)),
    sync: () => attempt('sync', path, () => fsyncSync(descriptor)),
    truncate: (size) => attempt('truncate', path, () => ftruncateSync(descriptor, size)),
    preallocate: (size): Preallocation => {
      const missingBytes = size - attempt('stat', path, () => fstatSync(descriptor).blocks) * STAT_BLOCK_BYTES;
      if (missingBytes > reservableBytes(path)) throw new DiskError('preallocate', path, 'ENOSPC');
      if (fallocate(descriptor, size, path)) return 'fallocate';
      attempt('preallocate', path, () => ftruncateSync(descriptor, Math.max(size, sizeBytes())));
      return 'truncate';
    },
    sizeBytes,
    close: () => attempt('close', path, () => closeSync(descriptor)),
  };
}

/**
 * The maximum size that can be preallocated, or Infinity if the filesystem reports no size. Reserving more would do
 * harm even though it fails: some filesystems first allocate all free space, so that other writers find the volume full
 * for a moment.
 */
function reservableBytes(path: string): number {
  const { totalBytes, freeBytes, availableBytes } = attempt('free bytes', path, () => readVolumeSpace(path));
  // Only root can use a filesystem's reserved blocks.
  return totalBytes === 0 ? Infinity : process.geteuid?.() === 0 ? freeBytes : availableBytes;
}

/** Fsyncs a file or a directory. */
export function syncPath(path: string, flags: number = constants.O_RDONLY): void {
  const descriptor = openSync(path, flags);
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

function factsOf(path: string): FileFacts | undefined {
  try {
    const facts = statSync(path);
    return {
      kind: facts.isFile() ? 'file' : facts.isDirectory() ? 'directory' : 'other',
      sizeBytes: facts.size,
    };
  } catch (error) {
    const code = errorCode(error);
    if (code === 'ENOENT' || code === 'ENOTDIR') return undefined;
    throw error;
  }
}

function attempt<T>(operation: DiskOperation, path: string, act: () => T): T {
  try {
    return act();
  } catch (error) {
    if (error instanceof DiskError) throw error;
    throw new DiskError(operation, path, errorCode(error) ?? 'unknown');
  }
}

/**
 * Reserves space for the first `size` bytes of an open file and extends it to that size. Returns false if the tool is
 * missing or the filesystem does not support it. Throws DiskError if there is no space.
 */
function fallocate(descriptor: number, size: number, path: string): boolean {
  const { status, stderr } = runTool(
    'preallocate',
    path,
    ['fallocate', '-l', String(size), '/proc/self/fd/3'],
    descriptor,
  );
  if (status === 0) return true;
  if (/no space left/i.test(stderr)) throw new DiskError('preallocate', path, 'ENOSPC');
  if (/quota/i.test(stderr)) throw new DiskError('preallocate', path, 'EDQUOT');
  return false;
}

/**
 * Takes an exclusive flock(2) on an open file. Parent and child share the open file, and the lock belongs to it: the lock
 * remains when the child ends and is released when the parent closes the file or ends.
 */
function lockDescriptor(descriptor: number, path: string): void {
  const { status, stderr } = runTool('lock', path, ['flock', '-x', '-n', '3'], descriptor);
  if (status === 0) return;
  if (status === 1 && stderr === '') throw new DiskError('lock', path, 'EBUSY');
  throw new DiskError('lock', path, 'ENOLCK', status === undefined ? 'flock(1) is not installed' : stderr.trim());
}

const START_FAILURES: Readonly<Record<string, string>> = {
  EACCES: 'permission denied',
  EAGAIN: 'too many processes; raise the limit with ulimit -u',
  EMFILE: 'too many open files; raise the limit with ulimit -n',
  ENFILE: 'this machine has too many open files',
  ENOMEM: 'not enough memory',
};

/**
 * Node does not offer fallocate and flock, but util-linux and BusyBox have a tool for each. The tool gets the open file as
 * descriptor 3, so it cannot open another file by mistake. The status is undefined if the tool is not installed.
 */
function runTool(
  operation: DiskOperation,
  path: string,
  [tool, ...args]: readonly [string, ...string[]],
  descriptor: number,
): { status: number | undefined; stderr: string } {
  const child = spawnSync(tool, args, {
    stdio: ['ignore', 'ignore', 'pipe', descriptor],
    encoding: 'utf8',
    env: { ...process.env, LC_ALL: 'C' },
  });
  if (child.error !== undefined) {
    const code = errorCode(child.error) ?? 'unknown';
    if (code === 'ENOENT') return { status: undefined, stderr: '' };
    throw new DiskError(
      operation,
      path,
      code,
      `cannot run ${tool}(1): ${START_FAILURES[code] ?? 'the operating system refused'}`,
    );
  }
  return { status: child.status ?? -1, stderr: child.stderr };
}

/**
 * Makes a directory and its missing parents, and calls `onMade` for each of them; an existing directory is left as it is. Throws the
 * system's error, for example EEXIST if the name belongs to a file. Node's `recursive` option is not used: it loops forever below /proc.
 */
export function makeDirectories(directory: string, mode = 0o777, onMade?: (directory: string) => void): void {
  try {
    mkdirSync(directory, { mode });
  } catch (error) {
    const code = errorCode(error);
    if (code === 'ENOENT' && dirname(directory) !== directory) {
      makeDirectories(dirname(directory), mode, onMade);
      mkdirSync(directory, { mode });
    } else if (code === 'EEXIST' && statSync(directory).isDirectory()) return;
    else throw error;
  }
  onMade?.(directory);
}

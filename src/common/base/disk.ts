/**
 * The injectable disk interface. The real disk is in `platform/`; tests and the simulator provide recording,
 * fault-injecting and simulated disks. Every call is synchronous and throws `DiskError` on failure.
 *
 * The bytes of a file are durable after `datasync` or `sync` of that file. The name of a created, renamed or removed file is durable after
 * `syncDirectory` of its directory. Nothing else survives a power failure.
 */
import { OperationError } from './errors.ts';

/**
 * - `read`: an existing file, for reading only.
 * - `read-uncached`: like `read`, bypassing the page cache. Fails with `EINVAL` if the filesystem cannot do that.
 * - `create`: a new file, for reading and writing. Fails with `EEXIST` if the name exists, even as a dangling link.
 * - `read-write`: an existing regular file, for reading and writing. Fails with `ELOOP` if the name is a symbolic link.
 */
export type OpenMode = 'read' | 'read-uncached' | 'create' | 'read-write';

/** How space was reserved for a file. */
export type Preallocation = 'fallocate' | 'truncate';

export interface FileFacts {
  readonly kind: 'file' | 'directory' | 'other';
  readonly sizeBytes: number;
}

export interface Disk {
  open(path: string, mode: OpenMode): DiskFile;
  /** The names in a directory, sorted. */
  list(directory: string): string[];
  /** Makes a directory and its missing parents with mode 0700, all of them durably. An existing directory is left as it is. */
  makeDirectory(directory: string): void;
  /** Renames a file or a directory. A file or empty directory with the new name is replaced atomically. */
  rename(from: string, to: string): void;
  /** Removes a file. Fails with `ENOENT` if it does not exist. */
  remove(path: string): void;
  /** Fsyncs a directory, which makes created, renamed and removed entries durable. */
  syncDirectory(directory: string): void;
  /** Follows symbolic links. Returns undefined if the name does not exist. */
  stat(path: string): FileFacts | undefined;
  /** The bytes that an ordinary user can still write to the filesystem of `path`. */
  freeBytes(path: string): number;
  /** Takes the exclusive lock of an existing file or directory. Fails with `EBUSY` if this or another process holds it. */
  lock(path: string): DiskLock;
}

export interface DiskFile {
  readonly path: string;
  /** Writes all of `bytes` at `position` and extends the file if necessary. */
  write(bytes: Uint8Array, position: number): void;
  /** Fills `into` from `position`. Returns the number of bytes read, which is smaller only at the end of the file. */
  read(into: Uint8Array, position: number): number;
  /** Makes the file's bytes durable, and the metadata that is needed to read them (fdatasync). */
  datasync(): void;
  /** Makes the file's bytes and all of its metadata durable (fsync). */
  sync(): void;
  truncate(sizeBytes: number): void;
  /**
   * Extends the file to `sizeBytes` with zeros and reserves the space. Existing bytes are kept.
   * Without fallocate it only sets the size, as etcd does.
   */
  preallocate(sizeBytes: number): Preallocation;
  sizeBytes(): number;
  close(): void;
}

/** The lock is held until `release` or the end of the process. */
export interface DiskLock {
  release(): void;
}

export type DiskOperation =
  | 'open'
  | 'create'
  | 'write'
  | 'read'
  | 'datasync'
  | 'sync'
  | 'truncate'
  | 'preallocate'
  | 'stat'
  | 'close'
  | 'list'
  | 'make directory'
  | 'rename'
  | 'remove'
  | 'sync directory'
  | 'free bytes'
  | 'lock';

/** A failed disk operation. `code` is the operating system's, for example `ENOSPC`. */
export class DiskError extends OperationError {
  readonly code: string;
  readonly path: string;
  readonly operation: DiskOperation;

  /** `detail` replaces the general description of `code`. */
  constructor(operation: DiskOperation, path: string, code: string, detail?: string) {
    super(
      `cannot ${PHRASES[operation]} ${path}: ${detail ?? MEANINGS[code] ?? 'the operating system refused'} (${code})`,
    );
    this.code = code;
    this.path = path;
    this.operation = operation;
  }
}

const PHRASES: Readonly<Record<DiskOperation, string>> = {
  open: 'open',
  create: 'create',
  write: 'write to',
  read: 'read from',
  datasync: 'fdatasync',
  sync: 'fsync',
  truncate: 'truncate',
  preallocate: 'preallocate',
  stat: 'stat',
  close: 'close',
  list: 'list',
  'make directory': 'make directory',
  rename: 'rename',
  remove: 'remove',
  'sync directory': 'fsync directory',
  'free bytes': 'read the free space of',
  lock: 'lock',
};

const MEANINGS: Readonly<Record<string, string>> = {
  EACCES: 'permission denied',
  EBUSY: 'in use by another process',
  EDQUOT: 'disk quota exceeded',
  EEXIST: 'it already exists',
  EFBIG: 'the file would become too large',
  EINVAL: 'this filesystem does not support it',
  EIO: 'the device reported an input/output error',
  EISDIR: 'it is a directory',
  ELOOP: 'it is a symbolic link',
  EMFILE: 'this process has too many open files',
  ENFILE: 'this machine has too many open files',
  ENOENT: 'no such file or directory',
  ENOSPC: 'no space left on the device',
  ENOTDIR: 'not a directory',
  EPERM: 'operation not permitted',
  EROFS: 'the filesystem is read-only',
};

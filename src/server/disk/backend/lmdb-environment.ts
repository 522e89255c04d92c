/**
 * How the LMDB file is laid out and opened.
 *
 * One environment with two databases:
 *
 *     revisions   key: u64 main, u32 sub, big-endian
 *                 value: u8 tombstone, encoded KeyValue, u32 CRC-32 of the bytes before it (little-endian)
 *     entries     key: u8 bucket (its index in BUCKETS), key bytes
 *                 value: bytes, u32 CRC-32 of key and bytes
 *
 * The entry `consistent_index` of `meta` holds the raft entry of the last commit: u64 index, u64 term, little-endian.
 * It is written in the same transaction as the batch, so that the two always agree.
 *
 * LMDB runs in its plain mode (no overlapping sync, noSync or useWritemap), in which every commit is synced before it
 * is reported. A power cut can lose only commits that were not reported.
 */
import { chmodSync, existsSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { open, type Database, type RootDatabase, type Transaction } from 'lmdb';
import { DiskError } from '../../../common/base/disk.ts';
import { OperationError } from '../../../common/base/errors.ts';
import { softLimit } from '../../../common/platform/limits.ts';
import { readVolumeSpace } from '../../../common/platform/volume-space.ts';

/** Exceeds any quota. The map only reserves address space. */
const FULL_MAP_BYTES = 256 * 2 ** 30;
/**
 * The address space of a member apart from its data. Source: with Node.js 26 on x64, an idle member has a VmSize of up to
 * 2.5 GiB without the map, and a thread for backups or passwords adds 0.4 GiB.
 */
const RUNTIME_BYTES = 3 * 2 ** 30;
const MIN_MAP_BYTES = 64 * 2 ** 20;
/**
 * The size of LMDB's memory map. Under `ulimit -v`, it gets a third of the space that the runtime leaves: the rest is
 * for the heap, and for a second file during a defragmentation or while a snapshot arrives.
 */
const MAP_BYTES = Math.min(
  FULL_MAP_BYTES,
  Math.max(MIN_MAP_BYTES, Math.floor((softLimit('address space') - RUNTIME_BYTES) / 3 / 2 ** 20) * 2 ** 20),
);

export const REVISIONS = 'revisions';
export const ENTRIES = 'entries';
export const CONSISTENT_INDEX = 'consistent_index';

export interface Environment {
  readonly root: RootDatabase<Uint8Array, Uint8Array>;
  readonly revisions: RevisionDatabase;
  readonly entries: Database<Uint8Array, Uint8Array>;
}

/** An etcd revision (main and sub), used as an LMDB key. */
export interface RevisionId {
  main: number;
  sub: number;
}

/** The methods used on the database of revisions. LMDB's own types do not allow objects as keys. */
interface RevisionDatabase {
  getBinaryFast(id: RevisionId): Uint8Array | undefined;
  getRange(options: RevisionScan): Iterable<{ key: RevisionId; value: Uint8Array }>;
  getKeys(options: RevisionScan): Iterable<RevisionId>;
  putSync(id: RevisionId, record: Uint8Array): void;
  removeSync(id: RevisionId): boolean;
  getStats(): object;
}

interface RevisionScan {
  readonly start?: RevisionId;
  readonly reverse?: boolean;
  readonly limit?: number;
  readonly transaction?: Transaction;
}

const TWO_32 = 2 ** 32;
const REVISION_ID_BYTES = 12;

/** Writes revisions directly into LMDB's key buffer and reads them from it. */
export const revisionKeys = {
  writeKey(id: RevisionId, into: Uint8Array, offset: number): number {
    const high = Math.floor(id.main / TWO_32);
    putUint32(high, into, offset);
    putUint32(id.main >>> 0, into, offset + 4);
    putUint32(id.sub, into, offset + 8);
    return offset + REVISION_ID_BYTES;
  },
  readKey(from: Uint8Array, start: number): RevisionId {
    return { main: getUint32(from, start) * TWO_32 + getUint32(from, start + 4), sub: getUint32(from, start + 8) };
  },
};

function putUint32(value: number, into: Uint8Array, at: number): void {
  into[at] = value >>> 24;
  into[at + 1] = value >>> 16;
  into[at + 2] = value >>> 8;
  into[at + 3] = value;
}

function getUint32(from: Uint8Array, at: number): number {
  return ((from[at]! << 24) | (from[at + 1]! << 16) | (from[at + 2]! << 8) | from[at + 3]!) >>> 0;
}

/** Opens the file, and creates it if it is missing. Several threads of one process may open it. */
export function openEnvironment(path: string): Environment {
  requireSpace(path);
  const root = open<Uint8Array, Uint8Array>({
    path,
    noSubdir: true,
    mapSize: MAP_BYTES,
    maxDbs: 4,
    overlappingSync: false,
    keyEncoding: 'binary',
    encoding: 'binary',
    cache: false,
  });
  for (const file of [path, `${path}-lock`]) makePrivate(file);
  const options = { encoding: 'binary', cache: false, keyEncoder: revisionKeys } as const;
  const revisions = root.openDB(REVISIONS, options) as unknown as RevisionDatabase;
  const entries = root.openDB<Uint8Array, Uint8Array>(ENTRIES, {
    encoding: 'binary',
    keyEncoding: 'binary',
    cache: false,
  });
  return { root, revisions, entries };
}

/** LMDB needs some 40 KB for a file without records. */
const NEW_FILE_BYTES = 128 * 1024;
/** The size of LMDB's lock file for its default of 126 readers. */
const LOCK_FILE_BYTES = 8192;

/**
 * Checks for free space and preallocates the lock file. On a full volume, LMDB crashes with a signal instead of
 * returning an error when it creates a file or writes to an unallocated page of the lock file.
 */
function requireSpace(path: string): void {
  const { availableBytes } = readVolumeSpace(dirname(path));
  if (!existsSync(path) && availableBytes < NEW_FILE_BYTES) throw new DiskError('write', path, 'ENOSPC');
  const lock = `${path}-lock`;
  if (existsSync(lock)) return;
  try {
    writeFileSync(lock, Buffer.alloc(LOCK_FILE_BYTES), { mode: 0o600 });
  } catch (error) {
    rmSync(lock, { force: true });
    throw error;
  }
}

/** Restricts a file to its owner, as etcd does. LMDB creates world-readable files. */
function makePrivate(file: string): void {
  if ((statSync(file).mode & 0o077) !== 0) chmodSync(file, 0o600);
}

/** The part of `getStats` that is used here. */
interface Stats {
  readonly pageSize: number;
  readonly lastPageNumber: number;
}

/** The size of all pages, used or free. The file itself may be longer. */
export function allocatedBytes(environment: Environment): number {
  const stats = environment.root.getStats() as Stats;
  return (stats.lastPageNumber + 1) * stats.pageSize;
}

/** The rest of the map is for the pages that a transaction copies. */
const USABLE_MAP_SHARE = 0.9;

/**
 * Throws if `bytes` of new records could outgrow a map that `ulimit -v` has limited. LMDB would add a map of twice the
 * size, and crashes with a signal if that fails. Records can take twice their size, in half-empty pages.
 */
export function requireMapSpace(environment: Environment, bytes: number): void {
  if (MAP_BYTES === FULL_MAP_BYTES || allocatedBytes(environment) + 2 * bytes <= USABLE_MAP_SHARE * MAP_BYTES) return;
  throw new OperationError(
    `the database has outgrown the ${MAP_BYTES / 2 ** 20} MiB that the virtual memory limit leaves for it: raise the limit with ulimit -v`,
  );
}

/** Whether LMDB's list of free pages has an entry. */
export function hasFreeList(environment: Environment): boolean {
  const { free } = environment.root.getStats() as { free: TreeStats };
  return free.entryCount > 0;
}

interface TreeStats {
  readonly entryCount: number;
  readonly pageSize: number;
  readonly treeBranchPageCount: number;
  readonly treeLeafPageCount: number;
  readonly overflowPages: number;
}

/** The size of the used pages: those of the trees and the two meta pages. */
export function usedBytes(environment: Environment): number {
  const { free, root } = environment.root.getStats() as { free: TreeStats; root: TreeStats };
  const trees = [
    free,
    root,
    environment.revisions.getStats() as TreeStats,
    environment.entries.getStats() as TreeStats,
  ];
  const pages = trees.reduce((sum, t) => sum + t.treeBranchPageCount + t.treeLeafPageCount + t.overflowPages, 2);
  return pages * root.pageSize;
}

/** An environment that open snapshots can still read after the backend has switched to another file. */
export class SharedEnvironment {
  readonly environment: Environment;
  private users = 0;
  private onUnused: (() => void) | undefined;

  constructor(environment: Environment) {
    this.environment = environment;
  }

  acquire(): void {
    this.users++;
  }

  release(): void {
    this.users--;
    if (this.users === 0) this.onUnused?.();
  }

  /** Closes the environment as soon as no snapshot reads from it, then calls `done`. */
  retire(done: () => void): void {
    const close = (): void => void this.environment.root.close().then(done);
    if (this.users === 0) close();
    else this.onUnused = close;
  }
}

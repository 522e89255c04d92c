/** The bundled server converts etcd's database and appends to its WAL, so `etcdmark cluster` runs on a copy of them. */
import { createHash } from 'node:crypto';
import { accessSync, constants, existsSync, mkdirSync, readdirSync, realpathSync, renameSync, statSync } from 'node:fs';
import { chmod, copyFile, open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { DiskLock } from '../../../common/base/disk.ts';
import { errorCode, errorMessage, OperationError } from '../../../common/base/errors.ts';
import type { Interrupt } from '../../../common/platform/interrupt.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';
import { makeTempDirectory, removeIfUnused } from '../host/temp-directory.ts';
import { attempt } from '../host/tree.ts';

/** The values of etcd's --data-dir and --wal-dir. */
export type Directories = Readonly<Partial<Record<'dataDir' | 'walDir', string | undefined>>>;

export interface WorkingCopy {
  readonly original: string;
  /** A data directory that includes the WAL. */
  readonly directory: string;
  /** The copies that were made before the original last changed. */
  readonly earlier: readonly string[];
}

/** A file or directory, and its relative path in the copy. */
type Source = readonly [from: string, to: string];

const DATABASE = 'member/snap/db';
const WAL = 'member/wal';
const COPY_NAME = /^copy-[0-9a-f]+$/;

export function hasWal(directory: string | undefined): boolean {
  return directory !== undefined && listNames(directory).some((name) => name.endsWith('.wal'));
}

/**
 * Returns the copy of the directories in their present state, and creates it if necessary. Returns undefined if they hold nothing
 * that can belong to etcd. `subdirectories` has one name for each member. `isOtherWal` means that the data was used with another WAL.
 */
export async function openWorkingCopy(
  { dataDir, walDir, isOtherWal }: Directories & { readonly isOtherWal?: boolean },
  subdirectories: readonly string[],
  signal: Interrupt,
): Promise<WorkingCopy | undefined> {
  const members = subdirectories.map((name) => ({
    name,
    dataDir: dataDir && join(dataDir, name),
    walDir: walDir && join(walDir, name),
  }));
  if (!members.some(mayBelongToEtcd) && !(isOtherWal && members.some((own) => hasWal(own.walDir)))) return undefined;
  const original = members.some((own) => own.dataDir && existsSync(join(own.dataDir, 'member'))) ? dataDir! : walDir!;
  const parent = chooseParent(realpathSync(original));
  const sources = members.flatMap((own) => listSources(own).map(([from, to]): Source => [from, join(own.name, to)]));
  const locks: DiskLock[] = [];
  try {
    for (const own of members) if (own.dataDir) locks.push(...lockDatabase(own.dataDir));
    const name = nameCopy(sources);
    if (!existsSync(join(parent, name))) await copyAtomically(sources, parent, name, signal);
    const earlier = listNames(parent).filter((other) => other !== name && COPY_NAME.test(other));
    return { original, directory: join(parent, name), earlier: earlier.map((other) => join(parent, other)) };
  } catch (error) {
    signal?.throwIfAborted();
    throw new OperationError(`cannot copy ${original} to ${parent}: ${errorMessage(error)}`);
  } finally {
    for (const lock of locks) lock.release();
  }
}

/** etcd's database is a file, and the bundled server's is a directory. Their WALs look alike, so a WAL belongs to its database. */
function mayBelongToEtcd({ dataDir, walDir }: Directories): boolean {
  const database = dataDir === undefined ? undefined : attempt(() => statSync(join(dataDir, DATABASE)));
  const wals = new Set([dataDir && join(dataDir, WAL), walDir].filter(hasWal).map((wal) => realpathSync(wal!)));
  if (database?.isDirectory() !== true) return database !== undefined || wals.size > 0;
  return wals.size > 1 || [...wals].some((wal) => attempt(() => statSync(join(wal, '../snap/db')).isFile()));
}

/** The copies go beside the original. etcd's user often cannot write there, so they can also be in a subdirectory, which etcd ignores. */
function chooseParent(original: string): string {
  const beside = `${original}.etcdmark`;
  const inside = join(original, 'etcdmark-copies');
  const isWritable = attempt(() => {
    accessSync(dirname(original), constants.W_OK);
    return true;
  });
  return [beside, inside].find((path) => existsSync(path)) ?? (isWritable ? beside : inside);
}

function listSources({ dataDir, walDir }: Directories): Source[] {
  const inData = (path: string): Source[] =>
    dataDir !== undefined && existsSync(join(dataDir, path)) ? [[join(dataDir, path), path]] : [];
  return [
    ...inData('member/snap'),
    ...inData('fixtures'),
    ...(hasWal(walDir) ? [[walDir!, WAL] as const] : inData(WAL)),
  ];
}

/** Follows symbolic links, so that nothing in the copy leads back to the original. */
function listFiles([from, to]: Source): Source[] {
  const facts = statSync(from);
  if (!facts.isDirectory()) return facts.isFile() ? [[from, to]] : [];
  // A .tmp file is the preallocated next WAL segment.
  return readdirSync(from)
    .filter((name) => !/\.tmp$|^(lost\+found|etcdmark-copies)$/.test(name))
    .sort()
    .flatMap((name) => listFiles([join(from, name), join(to, name)]));
}

/** The name changes whenever a file is written or replaced. */
function nameCopy(sources: readonly Source[]): string {
  const hash = createHash('sha256');
  for (const [from, to] of sources.flatMap(listFiles)) {
    const { size, mtimeMs } = statSync(from);
    hash.update(`${to} ${size} ${mtimeMs}\n`);
  }
  return `copy-${hash.digest('hex').slice(0, 8)}`;
}

/** A running etcd holds this lock. Where locks are unsupported, `copyAtomically` still notices its writes. */
function lockDatabase(dataDir: string): DiskLock[] {
  try {
    return [nodeDisk().lock(join(dataDir, DATABASE))];
  } catch (error) {
    if (errorCode(error) === 'EBUSY') throw new OperationError(`a running etcd uses ${dataDir}; stop it first`);
    return [];
  }
}

async function copyAtomically(
  sources: readonly Source[],
  parent: string,
  name: string,
  signal: Interrupt,
): Promise<void> {
  try {
    mkdirSync(parent, { recursive: true, mode: 0o700 });
    using draft = makeTempDirectory(parent);
    const root = join(draft.directory, name);
    for (const [from, to] of sources.flatMap(listFiles)) {
      mkdirSync(dirname(join(root, to)), { recursive: true, mode: 0o700 });
      await copyFile(from, join(root, to), constants.COPYFILE_FICLONE);
      await chmod(join(root, to), 0o600);
      signal?.throwIfAborted();
    }
    if (nameCopy(sources) !== name) throw new OperationError('another process is writing to the data; stop it first');
    for (const path of ['', ...readdirSync(root, { recursive: true, encoding: 'utf8' })]) await sync(join(root, path));
    renameSync(root, join(parent, name));
    await sync(parent);
  } finally {
    removeIfUnused(parent);
  }
}

async function sync(path: string): Promise<void> {
  const file = await open(path, 'r');
  await file.sync().finally(() => file.close());
}

function listNames(directory: string): string[] {
  return attempt(() => readdirSync(directory)) ?? [];
}

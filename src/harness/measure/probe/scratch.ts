/** The hidden temporary directory with a probe's files. */
import { mkdirSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { type Disk, DiskError } from '../../../common/base/disk.ts';
import { OperationError, UsageError, errorCode } from '../../../common/base/errors.ts';
import { formatBytes } from '../../base/format/figures.ts';
import type { LiveEtcd } from '../host/live-etcd.ts';
import { SpaceBudget } from '../host/space-budget.ts';
import { makeTempDirectory, removeStaleDirectories, type TempDirectory } from '../host/temp-directory.ts';
import { attempt } from '../host/tree.ts';

export interface Scratch extends TempDirectory {
  /** Creates a subdirectory for one load. */
  nextDirectory(): string;
}

/** The user may not use the directory. `problem` is the message without its remedy. */
export class NotOwnerError extends OperationError {
  readonly problem: string;

  constructor(problem: string) {
    super(`${problem}: run as its owner`);
    this.problem = problem;
  }
}

/**
 * The real path of the directory to probe. If `path` does not exist yet, as etcd's data directory before the installation, this is
 * its nearest existing parent. Throws UsageError if it is not a directory.
 */
export function probedDirectory(path: string): string {
  try {
    if (!statSync(path).isDirectory()) {
      throw new UsageError(`${path} is not a directory: specify etcd’s data directory`);
    }
    return realpathSync(path);
  } catch (error) {
    const code = errorCode(error);
    // A link may point to a directory that does not exist yet.
    const linked = attempt(() => resolve(dirname(path), readlinkSync(path)));
    if (code === 'ENOENT') return probedDirectory(linked ?? dirname(resolve(path)));
    if (code === 'ENOTDIR') throw new UsageError(`${path} has a file as a parent: specify etcd’s data directory`);
    if (code === 'EACCES') throw new NotOwnerError(`${path} is not accessible`);
    throw error;
  }
}

/** Removes the directories of killed probes in `path`, claims the space, and creates a new directory. */
export function makeScratch(path: string, neededBytes: number, disk: Disk, etcds?: readonly LiveEtcd[]): Scratch {
  removeStaleDirectories(path, disk);
  const freeBytes = disk.freeBytes(path);
  if (freeBytes < neededBytes) {
    throw new OperationError(
      `${path} does not have enough free space: the probe needs ${formatBytes(neededBytes)}, but only ${formatBytes(freeBytes)} is available`,
    );
  }
  const budget = new SpaceBudget(path, etcds);
  budget.take(neededBytes, 'the probe', 'free up space, or read that etcd’s own disk latency with etcdmark diagnose');
  let temp: TempDirectory;
  try {
    temp = makeTempDirectory(path, 'probe', disk);
  } catch (error) {
    budget[Symbol.dispose]();
    throw makeError(path, errorCode(error));
  }
  const remove = (): boolean => {
    budget[Symbol.dispose]();
    return temp.remove();
  };
  let loads = 0;
  return {
    ...temp,
    remove,
    [Symbol.dispose]: remove,
    nextDirectory() {
      const one = join(temp.directory, `load-${loads++}`);
      try {
        mkdirSync(one, { mode: 0o700 });
      } catch (error) {
        throw new DiskError('create', one, errorCode(error) ?? 'UNKNOWN');
      }
      return one;
    },
  };
}

function makeError(path: string, code: string | undefined): Error {
  if (code === 'EROFS')
    return new OperationError(`${path} is read-only: specify a writable directory on etcd’s data volume`);
  if (code === 'EACCES' || code === 'EPERM') {
    return new NotOwnerError(`${path} is not writable by this user (etcd's data directory is 0700)`);
  }
  if (code === 'ENOSPC' || code === 'EDQUOT') {
    return new OperationError(`${path} has no space for a new directory (${code})`);
  }
  return new OperationError(`cannot create a directory in ${path} (${code ?? 'unknown error'})`);
}

/** An exclusive directory lock that works even if a process lacks flock(1), as on macOS or in a minimal image. */
import { readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { uptime } from 'node:os';
import { join, resolve } from 'node:path';
import { type Disk, DiskError, type DiskLock } from '../base/disk.ts';
import { errorCode } from '../base/errors.ts';

const MARK = /^locked-by-(\d+)(\.flock)?$/;
/**
 * The directories that this process has locked. A lock file with our PID is not proof, because PIDs are reused, as in a
 * restarted container.
 */
const held = new Set<string>();

/** Locks a directory with flock if available, and always writes a PID file for processes that lack flock. */
export function lockDirectory(disk: Pick<Disk, 'lock'>, directory: string): DiskLock {
  let flock: DiskLock;
  try {
    flock = disk.lock(directory);
  } catch (error) {
    if (error instanceof DiskError && error.code === 'ENOLCK') return lockByPid(directory, false);
    throw error;
  }
  try {
    const mark = lockByPid(directory, true);
    return { release: () => [mark, flock].forEach((lock) => lock.release()) };
  } catch (error) {
    flock.release();
    throw error;
  }
}

/**
 * Each process writes its PID file before it checks for others, so at most one of two racing processes gets the lock.
 * Only processes in the same PID namespace are detected.
 */
function lockByPid(directory: string, hasFlock: boolean): DiskLock {
  const key = resolve(directory);
  const own = join(key, `locked-by-${process.pid}${hasFlock ? '.flock' : ''}`);
  if (held.has(key)) throw new DiskError('lock', directory, 'EBUSY');
  writeFileSync(own, '');
  held.add(key);
  const release = (): void => void (held.delete(key) && rmSync(own, { force: true }));
  for (const name of readdirSync(directory)) {
    const [, pid, hadFlock] = MARK.exec(name) ?? [];
    const file = join(key, name);
    if (pid === undefined || file === own) continue;
    // If the PID file's owner used flock and we now hold that lock, the file is stale even if the PID has been reused.
    const isGone = (hasFlock && hadFlock !== undefined) || Number(pid) === process.pid;
    if (!isGone && isRunning(Number(pid)) && isOfThisBoot(file)) {
      release();
      throw new DiskError(
        'lock',
        directory,
        'EBUSY',
        `process ${pid} uses it; if that process is not an etcd member, remove ${file}`,
      );
    }
    rmSync(file, { force: true });
  }
  return { release };
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return errorCode(error) === 'EPERM';
  }
}

function isOfThisBoot(file: string): boolean {
  return (statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0) > Date.now() - 1000 * uptime();
}

/** Keeps a second process out of a directory, also if one of the two lacks flock(1), as on macOS or in a small image. */
import { readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { uptime } from 'node:os';
import { join, resolve } from 'node:path';
import { type Disk, DiskError, type DiskLock } from '../base/disk.ts';
import { errorCode } from '../base/errors.ts';

const MARK = /^locked-by-(\d+)(\.flock)?$/;
/** A file with the own PID can also be that of an earlier process, as in a container that was restarted. */
const held = new Set<string>();

/** Takes the lock of the kernel where it can, and always leaves a mark for those who cannot. */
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
 * Each process first leaves its mark, and then looks for others. So of two that start together, at most one goes on. It sees only the
 * processes of its own PID namespace.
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
    // The kernel has passed its lock on to this process, so its owner is gone, whoever has that PID now.
    const isGone = (hasFlock && hadFlock !== undefined) || Number(pid) === process.pid;
    if (!isGone && isRunning(Number(pid)) && isOfThisBoot(file)) {
      release();
      throw new DiskError('lock', directory, 'EBUSY', `process ${pid} uses it; if that is no member, remove ${file}`);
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

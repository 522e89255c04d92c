/** A lock of a directory for systems without flock(1), such as macOS. It sees only the processes of its own PID namespace. */
import { readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { uptime } from 'node:os';
import { join, resolve } from 'node:path';
import { DiskError, type DiskLock } from '../base/disk.ts';
import { errorCode } from '../base/errors.ts';

const NAME = /^locked-by-(\d+)$/;
/** A file with the own PID can also be that of an earlier process, as in a container that was restarted. */
const held = new Set<string>();

/** Each process first leaves its mark, and then looks for others. So of two that start together, at most one goes on. */
export function lockByPid(directory: string): DiskLock {
  const own = resolve(directory, `locked-by-${process.pid}`);
  if (held.has(own)) throw new DiskError('lock', directory, 'EBUSY');
  writeFileSync(own, '');
  held.add(own);
  const release = (): void => void (held.delete(own) && rmSync(own, { force: true }));
  for (const name of readdirSync(directory)) {
    const [pid, file] = [Number(NAME.exec(name)?.[1] ?? process.pid), join(directory, name)];
    if (pid === process.pid) continue;
    if (isRunning(pid) && isOfThisBoot(file)) {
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

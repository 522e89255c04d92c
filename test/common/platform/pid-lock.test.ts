import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { DiskError } from '../../../src/common/base/disk.ts';
import { lockDirectory } from '../../../src/common/platform/pid-lock.ts';

const WITH_FLOCK = { lock: () => ({ release: () => {} }) };
const WITHOUT_FLOCK = {
  lock: (path: string) => {
    throw new DiskError('lock', path, 'ENOLCK');
  },
};
const lockByPid = (path: string) => lockDirectory(WITHOUT_FLOCK, path);

let directory: string;
beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'pid-lock-'))));
afterEach(() => rmSync(directory, { recursive: true }));

function markOf(pid: number, ending = ''): string {
  const file = join(directory, `locked-by-${pid}${ending}`);
  writeFileSync(file, '');
  return file;
}

it('refuses a second lock until the first is released', () => {
  const lock = lockByPid(directory);
  expect(() => lockByPid(directory)).toThrow('EBUSY');
  lock.release();
  lockByPid(directory).release();
  expect(readdirSync(directory)).toEqual([]);
});

it('names the running process that holds the lock, and keeps its lock file', () => {
  markOf(process.ppid);
  expect(() => lockByPid(directory)).toThrow(`process ${process.ppid} uses it`);
  expect(readdirSync(directory)).toEqual([`locked-by-${process.ppid}`]);
});

it.each([
  ['has ended', () => markOf(spawnSync('true').pid)],
  ['ran before the last boot', () => utimesSync(markOf(process.ppid), 1, 1)],
  ['had the same PID', () => markOf(process.pid)],
])('takes over a stale lock from a process that %s', (_, leave) => {
  leave();
  writeFileSync(join(directory, 'wal'), '');
  lockByPid(directory).release();
  expect(readdirSync(directory)).toEqual(['wal']);
});

it.each([
  ['only the caller has flock available', WITH_FLOCK, ''],
  ['only the lock holder has flock available', WITHOUT_FLOCK, '.flock'],
])('refuses to lock a directory that another process has locked, when %s', (_, disk, ending) => {
  markOf(process.ppid, ending);
  expect(() => lockDirectory(disk, directory)).toThrow(`process ${process.ppid} uses it`);
});

it('uses flock to take over the lock of a killed process whose PID was reused', () => {
  markOf(process.ppid, '.flock');
  const lock = lockDirectory(WITH_FLOCK, directory);
  expect(readdirSync(directory)).toEqual([`locked-by-${process.pid}.flock`]);
  lock.release();
});

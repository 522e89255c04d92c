import { execFileSync, spawnSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { Disk } from '../../../../src/common/base/disk.ts';
import { nodeDisk } from '../../../../src/common/platform/node-disk.ts';
import { compiledEntry } from '../../../../src/common/platform/process.ts';
import {
  makeTempDirectory,
  tempDirectoryName,
  SHELL_FUNCTIONS,
  removeStaleDirectories,
  removeIfUnused,
} from '../../../../src/harness/measure/host/temp-directory.ts';
import { describeOnLinux } from '../../../support/linux.ts';

let root: string;
beforeEach(() => void (root = mkdtempSync(join(tmpdir(), 'temp-directory-'))));
afterEach(() => rmSync(root, { recursive: true }));

/** A command line that runs `code` in another process. */
function elsewhere(code: string): string[] {
  const module = compiledEntry('harness/measure/host/temp-directory.js').href;
  return [process.execPath, '-e', `import('${module}').then((own) => { ${code} })`];
}
const shell = (script: string, ...args: string[]): string =>
  execFileSync('sh', ['-c', `${SHELL_FUNCTIONS}; ${script}`, 'sh', ...args], { cwd: root, encoding: 'utf8' });
const UNSHARE = ['--pid', '--fork', '--mount-proc'];

describeOnLinux('a temporary directory', () => {
  it('left by a killed process is removed when a new directory is created', () => {
    spawnSync('env', elsewhere(`own.makeTempDirectory('.'); process.kill(process.pid, 'SIGKILL')`), { cwd: root });
    expect(readdirSync(root)).toHaveLength(1);
    makeTempDirectory(root).remove();
    expect(readdirSync(root)).toEqual([]);
  });

  it.runIf(spawnSync('unshare', [...UNSHARE, 'true']).status === 0)('stays locked across PID namespaces', () => {
    const { directory, remove } = makeTempDirectory(root);
    utimesSync(directory, 1, 1);
    mkdirSync(join(root, tempDirectoryName('work')));
    execFileSync('unshare', [...UNSHARE, ...elsewhere(`own.removeStaleDirectories('.')`)], { cwd: root });
    expect(readdirSync(root)).toEqual([basename(directory)]);
    remove();
  });

  it('that could not be locked is removed as stale only once it is old', () => {
    const lock: Disk['lock'] = () => {
      removeStaleDirectories(root);
      throw new Error('no flock');
    };
    const { directory, remove } = makeTempDirectory(root, 'work', { ...nodeDisk(), lock });
    removeStaleDirectories(root);
    expect(readdirSync(root)).toEqual([basename(directory)]);
    utimesSync(directory, 1, 1);
    removeStaleDirectories(root);
    expect(readdirSync(root)).toEqual([]);
    remove();
  });

  it('is cleaned up without touching user directories or following symlinks', () => {
    const names = ['etcdmark-backup', 'etcdmark-temporary-notes', `${tempDirectoryName('work')}.saved`];
    for (const name of names) mkdirSync(join(root, name, 'data'), { recursive: true });
    symlinkSync(names[0]!, join(root, tempDirectoryName('work')));
    const before = readdirSync(root, { recursive: true }).sort();
    const stale = join(root, tempDirectoryName('work'));
    mkdirSync(stale);
    symlinkSync(join(root, names[0]!), join(stale, 'link'));
    removeStaleDirectories(root);
    shell('own=etcdmark-backup; remove_own');
    expect(readdirSync(root, { recursive: true }).sort()).toEqual(before);
  });

  it('created by a shell script is kept until the script exits', () => {
    const name = tempDirectoryName('work');
    expect(shell(`make_own ${name}; "$@"; ls`, ...elsewhere(`own.removeStaleDirectories('.')`))).toBe(`${name}\n`);
    removeStaleDirectories(root);
    expect(readdirSync(root)).toEqual([]);
  });
});

it('keeps user files when it removes a partial result', () => {
  for (const name of ['run.json', 'notes']) writeFileSync(join(root, name), '');
  expect(removeIfUnused(root, 'run.json')).toEqual([join(root, 'notes')]);
  expect(readdirSync(root)).toEqual(['notes']);
});

describeOnLinux('a directory whose path leads elsewhere, as after umount -l,', () => {
  it('is removed', () => {
    const [before, after] = [join(root, 'before'), join(root, 'after')];
    mkdirSync(before);
    const temp = makeTempDirectory(before, 'probe');
    writeFileSync(join(temp.directory, 'wal'), 'data');
    renameSync(before, after);
    mkdirSync(before);
    expect([temp.remove(), readdirSync(after)]).toEqual([true, []]);
  });
});

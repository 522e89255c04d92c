import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, statfsSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { compiledEntry } from '../../../src/common/platform/process.ts';
import { nodeDisk } from '../../../src/common/platform/node-disk.ts';
import { itOnLinux } from '../../support/linux.ts';

let root = '';
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'etcdmark-disk-'));
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

describe('the real disk', () => {
  itOnLinux('reserves the preallocated space', () => {
    const file = nodeDisk().open(join(root, 'a'), 'create');
    file.preallocate(4_000_000);
    file.close();
    const facts = statSync(join(root, 'a'));
    expect(facts.size).toBe(4_000_000);
    expect(facts.blocks * 512).toBeGreaterThanOrEqual(4_000_000);
    expect(facts.mode & 0o777).toBe(0o600);
  });

  itOnLinux('names the cause if flock or fallocate cannot start', () => {
    const script = `
      import { closeSync, openSync } from 'node:fs';
      import { nodeDisk } from '${compiledEntry('common/platform/node-disk.js').href}';
      const [disk, path, messages, held] = [nodeDisk(), process.argv[1], [], []];
      const file = disk.open(path, 'create');
      try { for (;;) held.push(openSync(path)); } catch {}
      closeSync(held.pop());
      for (const act of [() => disk.lock(path), () => file.preallocate(4096)]) {
        try { act(); } catch (error) { messages.push(error.message); }
      }
      held.forEach((descriptor) => closeSync(descriptor));
      console.log(messages.join('\\n'));`;
    const node = [process.execPath, '--input-type=module', '-e', script, join(root, 'a')];
    const { stdout } = spawnSync('sh', ['-c', 'ulimit -n 64; exec "$@"', '-', ...node], { encoding: 'utf8' });
    expect(stdout).toMatch(/cannot run flock.*ulimit -n \(EMFILE\)\n.*cannot run fallocate.*ulimit -n \(EMFILE\)/);
  });

  itOnLinux('throws ENOSPC when preallocating more space than the filesystem has', () => {
    const file = nodeDisk().open(join(root, 'a'), 'create');
    const { blocks, bsize } = statfsSync(root);
    expect(() => file.preallocate(2 * blocks * bsize)).toThrow(/\(ENOSPC\)/);
    file.close();
  });

  it('does not try to reserve more than the free space, because other writers would find the volume full', () => {
    const tools = join(root, 'tools');
    mkdirSync(tools);
    writeFileSync(join(tools, 'fallocate'), `#!/bin/sh\ntouch ${tools}/called\n`, { mode: 0o755 });
    const { PATH } = process.env;
    process.env.PATH = `${tools}:${PATH}`;
    try {
      const { bfree, bavail, bsize } = statfsSync(root);
      const file = nodeDisk().open(join(root, 'a'), 'create');
      expect(() => file.preallocate(2 * bfree * bsize)).toThrow(/\(ENOSPC\)/);
      vi.spyOn(process, 'geteuid').mockReturnValue(1000);
      // The margin allows for files that other tests delete meanwhile.
      expect(() => file.preallocate(bavail * bsize + 2 ** 32)).toThrow(/\(ENOSPC\)/);
      expect(existsSync(join(tools, 'called'))).toBe(false);
      file.preallocate(1000);
      expect(existsSync(join(tools, 'called'))).toBe(true);
      file.close();
    } finally {
      process.env.PATH = PATH;
      vi.restoreAllMocks();
    }
  });

  itOnLinux('holds a lock until the process exits, even on SIGKILL', async () => {
    const script = `
      import { nodeDisk } from ${JSON.stringify(compiledEntry('common/platform/node-disk.js').href)};
      nodeDisk().lock(${JSON.stringify(root)});
      process.stdout.write('locked');
      setInterval(() => undefined, 1000);`;
    const child = spawn(process.execPath, ['--input-type=module', '--eval', script], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    try {
      await new Promise((resolve) => child.stdout.once('data', resolve));
      expect(() => nodeDisk().lock(root)).toThrow(/in use by another process/);
    } finally {
      const ended = new Promise((resolve) => child.once('exit', resolve));
      child.kill('SIGKILL');
      await ended;
    }
    nodeDisk().lock(root).release();
  });
});

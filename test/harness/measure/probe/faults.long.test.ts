/** What goes wrong in the middle of a probe: on disk doubles, on real mounts where this machine lets us make them, and by signals. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { DiskError, type DiskOperation } from '../../../../src/common/base/disk.ts';
import { OperationError } from '../../../../src/common/base/errors.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { nodeDisk } from '../../../../src/common/platform/node-disk.ts';
import { runProbe, runProbes } from '../../../../src/harness/jobs/disk/run-probe.ts';
import { recordedTree } from '../../../support/recorded-tree.ts';
import { mountRefusal } from '../../../support/small-volume.ts';
import { simulatedRunner } from './support/simulated-runner.ts';

const MAIN = fileURLToPath(new URL('../../../../dist/main.js', import.meta.url));
const NOTHING = recordedTree({ files: {}, links: {} });

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'etcdmark-test-faults-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const environment = () => ({ clock: realClock(), random: seededRandom(1), tree: NOTHING, watchBeforeMs: 0 });

describe('a write workload that fails during a disk probe', () => {
  it.each<[string, DiskOperation, RegExp]>([
    ['ENOSPC', 'write', /the volume filled up during the probe \(ENOSPC in write\): free \d+ MiB/],
    ['EDQUOT', 'write', /exceeded the disk quota \(EDQUOT in write\): raise this user’s quota by \d+ MiB/],
    ['EDQUOT', 'preallocate', /exceeded the disk quota \(EDQUOT in preallocate\)/],
    ['EROFS', 'datasync', /became read-only .*dmesg/],
    ['EIO', 'datasync', /the device failed .*\(EIO in datasync\).*dmesg/],
  ])(
    'with %s in %s is reported in one line with path and remedy, and leaves no files',
    async (code, operation, message) => {
      let steps = 0;
      const runner = simulatedRunner(() => {
        if (++steps > 500) throw new DiskError(operation, '/hidden/file', code);
        return 1;
      });
      const failure = await runProbe({ path: directory }, { ...environment(), runner }).catch(
        (error: unknown) => error,
      );
      expect(failure).toBeInstanceOf(OperationError);
      const text = (failure as Error).message;
      expect(text).toMatch(message);
      expect(text.startsWith(`${directory}: `)).toBe(true);
      expect(text).not.toContain('\n');
      expect(text).not.toContain('/hidden/file');
      expect(readdirSync(directory)).toEqual([]);
    },
  );

  it('rethrows the original error if the cause is a bug', async () => {
    const runner = simulatedRunner(() => {
      throw new TypeError('a bug');
    });
    await expect(runProbe({ path: directory }, { ...environment(), runner })).rejects.toThrow(TypeError);
    expect(readdirSync(directory)).toEqual([]);
  });

  it('stops the worker thread and cleans up if the disk quota is exceeded', async () => {
    let opened = 0;
    const real = nodeDisk();
    const disk = {
      ...real,
      open: (...[path, mode]: Parameters<typeof real.open>) => {
        const file = real.open(path, mode);
        if (mode !== 'create' || ++opened < 3) return file;
        const refused = (): never => {
          throw new DiskError('preallocate', path, 'EDQUOT');
        };
        return { ...file, preallocate: refused };
      },
    };
    const recordSizes = [{ bytes: 1_500_000, weight: 1 }];
    const options = { path: directory, recordSizes, durationS: 20, minDurationS: 20 };
    await expect(runProbe(options, { ...environment(), disk })).rejects.toThrow(/exceeded the disk quota.*preallocate/);
    expect(readdirSync(directory)).toEqual([]);
  });

  it('does not affect the results of other volumes', async () => {
    const paths = ['a', 'b', 'c'].map((name) => join(directory, name));
    paths.forEach((path) => mkdirSync(path));
    let steps = 0;
    const runner = simulatedRunner(() => {
      if (++steps === 6000) throw new DiskError('write', 'x', 'ENOSPC');
      return 1;
    });
    const failures: string[] = [];
    const probes = await runProbes(
      paths,
      { recipe: 'wal', durationS: 5 },
      { ...environment(), runner },
      ({ message }) => failures.push(message),
    );
    expect(probes.map(({ path }) => path)).toEqual([paths[0], paths[2]]);
    expect(failures).toHaveLength(1);
    expect(failures[0]).toContain(paths[1]);
  });
});

/** The built command on a path. `there` settles when it writes, and with --verbose, `hasMeasured` when it has timed fsyncs. */
function start(path: string, ...flags: string[]) {
  const quiet = flags.includes('--verbose') ? [] : ['--quiet'];
  const child = spawn(process.execPath, [MAIN, 'probe', path, '--live-etcd-at-risk', ...quiet, ...flags], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let stdout = '';
  let stderr = '';
  child.stdout.on('data', (chunk: Buffer) => (stdout += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
  const ended = once(child, 'close').then(([code]) => ({ code: code as number | null, stdout, stderr }));
  const there = async (): Promise<void> => {
    for (let tries = 0; tries < 600; tries++) {
      const scratch = readdirSync(path).find((name) => /^\.etcdmark-probe-\w+$/.test(name));
      const loads = scratch === undefined ? [] : readdirSync(join(path, scratch), { recursive: true });
      if (loads.length > 1) return;
      await sleep(50);
    }
    throw new Error(`the probe did not begin: ${stderr}`);
  };
  const hasMeasured = () => expect.poll(() => stderr).toContain('"p99Ms"');
  return { child, ended, there, hasMeasured };
}

describe('the probe command', () => {
  it('prints a partial result on SIGINT, exits with 130, and leaves no files', async () => {
    const { child, ended, hasMeasured } = start(
      directory,
      '--recipe=fio-8000',
      '--rate=200',
      '--duration=1h',
      '--verbose',
    );
    await hasMeasured();
    child.kill('SIGINT');
    const { code, stdout } = await ended;
    expect(code).toBe(130);
    expect(stdout).toContain('interrupted');
    expect(readdirSync(directory)).toEqual([]);
  });

  it('also exits with 130 if interrupted before the first sample', async () => {
    const { child, ended } = start(directory);
    // The disk is watched for a second before anything is written.
    while (readdirSync(directory).length === 0) await sleep(20);
    child.kill('SIGINT');
    expect((await ended).code).toBe(130);
    expect(readdirSync(directory)).toEqual([]);
  });

  it('prints a one-line error if the probed directory is removed', async () => {
    const path = join(directory, 'volume');
    mkdirSync(path);
    const { ended, there } = start(path, '--duration', '4s', '--recipe', 'fio-8000');
    await there();
    rmSync(path, { recursive: true });
    const { code, stderr } = await ended;
    expect(code).toBe(1);
    expect(stderr.trim()).toMatch(
      /^etcdmark: \S+: the directory was removed during the probe: use a directory that no other process deletes$/,
    );
  });
});

const refusal = mountRefusal();

describe.skipIf(refusal !== undefined)(`a small real filesystem${refusal === undefined ? '' : ` (${refusal})`}`, () => {
  let mounted: string;
  const mount = (...args: string[]): void => void execFileSync('mount', [...args, mounted], { stdio: 'pipe' });
  beforeEach(() => {
    mounted = join(directory, 'mounted');
    mkdirSync(mounted);
  });
  afterEach(() => void spawnSync('umount', ['-l', mounted]));

  it('that fills up ends the probe with a one-line error, and other files remain', async () => {
    mount('-t', 'tmpfs', '-o', 'size=400m', 'tmpfs');
    const { child, ended, there } = start(mounted, '--record-sizes', '1500000', '--confidence', '0.9999');
    await there();
    // What is left, and then again what the removed segments give back, until the probe has had enough.
    const chunk = Buffer.alloc(1 << 20, 1);
    while (child.exitCode === null) {
      try {
        writeFileSync(join(mounted, 'other'), chunk, { flag: 'a' });
      } catch {
        await sleep(2);
      }
    }
    const { code, stderr } = await ended;
    expect(code).toBe(1);
    expect(stderr.trim()).toMatch(/^etcdmark: \S+: the volume filled up during the probe \(ENOSPC in .*$/);
    expect(readdirSync(mounted)).toEqual(['other']);
  });

  it('that becomes read-only ends the probe with a one-line error, and the next probe cleans up', async () => {
    const image = join(directory, 'image');
    writeFileSync(image, '');
    execFileSync('truncate', ['-s', '96M', image]);
    execFileSync('mkfs.ext4', ['-q', '-O', '^has_journal', image]);
    mount('-o', 'loop', image);
    const { ended } = start(mounted, '--recipe', 'fio-2300', '--rate', '500');
    const files = () => readdirSync(mounted, { recursive: true }).map((name) => join(mounted, name));
    const hasRecords = (path) => statSync(path).isFile() && readFileSync(path).findLastIndex(Boolean) > 100_000;
    await expect.poll(() => files().some(hasRecords)).toBe(true);
    // Without a journal, an abort can corrupt directories that were not written yet.
    execFileSync('sync', ['-f', mounted]);
    mount('-o', 'remount,abort');
    const { code, stderr } = await ended;
    expect(code).toBe(1);
    expect(stderr.trim()).toMatch(
      /^etcdmark: \S+: the (filesystem became read-only|device failed) during the probe .*$/,
    );
    expect(stderr).toContain('the next probe of this path will clean up');
    execFileSync('umount', [mounted]);
    // Another test's mount namespace can keep the aborted filesystem alive, and mounting the same image would reuse it.
    const copy = join(directory, 'copy');
    execFileSync('cp', ['--sparse=always', image, copy]);
    mount('-o', 'loop', copy);
    expect(readdirSync(mounted).some((name) => name.startsWith('.etcdmark-probe-'))).toBe(true);
    await start(mounted, '--recipe', 'fio-2300', '--duration', '0.2s').ended;
    expect(readdirSync(mounted)).toEqual(['lost+found']);
  });
});

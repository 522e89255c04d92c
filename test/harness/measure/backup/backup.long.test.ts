import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { execa } from 'execa';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { compiledEntry } from '../../../../src/common/platform/process.ts';
import { BoltDamage } from '../../../../src/common/bolt/reader.ts';
import { inspectBackup, type Inspection } from '../../../../src/harness/measure/backup/inspect.ts';
import { startFromBackup } from '../../../../src/harness/measure/backup/start.ts';
import { unpackBackup } from '../../../../src/harness/measure/backup/unpack.ts';
import { connectControl } from '../../../../src/harness/measure/cluster/control/index.ts';
import type { BackupDocument } from '../../../../src/harness/results/documents.ts';
import { readEtcdVersion } from '../../../../src/harness/measure/cluster/member-process.ts';
import { runCli } from '../../../support/cli.ts';
import { CRON_JOB } from '../../../support/cron-job.ts';
import { describeWithPeers, peerPath } from '../../../support/peers.ts';
import { startRealEtcd } from '../../../support/real-etcd.ts';
import { alarm, BACKUP, inMemory, signed, UNUSABLE, withRecords } from './edited.ts';

const DATABASE = BACKUP.subarray(0, -32);

const directory = mkdtempSync(join(tmpdir(), 'etcdmark-backup-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

function file(name: string, bytes: Uint8Array | string): string {
  const path = join(directory, name);
  writeFileSync(path, bytes);
  return path;
}

function changed(bytes: Buffer, at: number): Buffer {
  const copy = Buffer.from(bytes);
  copy[at]! ^= 0x55;
  return copy;
}

/** Where the page begins that leads to the pages with the keys. */
function branchPage(): number {
  for (let at = 2 * 4096; ; at += 4096) if (DATABASE.readUInt16LE(at + 8) === 1) return at;
}

async function check(...args: string[]): Promise<BackupDocument & { exitCode: number }> {
  const { exitCode, stdout } = await runCli(['backup', 'check', ...args, '--json', '--quiet']);
  return { ...(JSON.parse(stdout) as BackupDocument), exitCode };
}

const GOOD = file('good.db', BACKUP);
const NO_SPACE = file('nospace.db', withRecords(alarm(1, 1), alarm(2, 1)));
const CORRUPT = file('corrupt.db', withRecords(alarm(1, 2)));

describe('backup check', () => {
  it('gives each file its own result', async () => {
    const { files, exitCode } = await check(join(directory, 'missing.db'), directory, CORRUPT, NO_SPACE, GOOD);
    expect(files.map(({ verdict, text }) => `${verdict}: ${text}`)).toEqual([
      expect.stringMatching(/^inconclusive: .*missing\.db: no such file/),
      expect.stringMatching(/^inconclusive: .*it is a directory/),
      expect.stringMatching(/^fail: .*CORRUPT alarm/),
      expect.stringMatching(/^pass: .*NOSPACE alarm.*disarm it\.$/),
      expect.stringMatching(/^pass: .*60 KiB\.$/),
    ]);
    expect(exitCode).toBe(99);
  });

  it('does not blame a backup for a wrong --etcd', async () => {
    const { files, exitCode } = await check(GOOD, NO_SPACE, '--etcd', join(directory, 'no-etcd'));
    const text: unknown = expect.stringMatching(/could not be checked: cannot start .*no-etcd: file not found/);
    expect(files).toMatchObject([0, 1].map(() => ({ verdict: 'inconclusive', keys: 122, text })));
    expect(exitCode).toBe(3);
  });

  it('says which checksums --skip-hash-check left unverified', async () => {
    const { files } = await check(file('copied.db', DATABASE), GOOD, '--skip-hash-check');
    expect(files.map((one) => [one.verdict, one.isChecksumVerified, one.text.includes('was not verified')])).toEqual([
      ['pass', false, true],
      ['pass', true, false],
    ]);
  });

  it.each([
    ['run', 'mixed-read-write'],
    ['runbook', 'restore'],
  ])('shares its validation with %s --snapshot', async (...command) => {
    const damaged = file('version.db', withRecords(['cluster', 'clusterVersion', '3/6.0']));
    const { exitCode, stderr } = await runCli([...command, '--snapshot', damaged]);
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining('the cluster version is corrupt')]);
  });

  it.each<[string, Uint8Array | string, RegExp]>([
    ['an empty file', '', /the file is empty/],
    ['a file that was cut off', BACKUP.subarray(0, 30_000), /cut off: it has 30000 bytes instead of 61440/],
    ['a file without its last bytes', BACKUP.subarray(0, -20), /the file has no checksum/],
    ['a changed byte', changed(BACKUP, 20_000), /the checksum does not match/],
    ['a copied database', DATABASE, /copied from a data directory; create the backup with etcdctl snapshot save/],
    ['a compressed file that was cut off', gzipSync(BACKUP).subarray(0, -9), /the gzip file is truncated/],
    ['a zstd file that was cut off', zstdCompressSync(BACKUP).subarray(0, -9), /the zstd file is truncated/],
    ['an error page', `<html>${'x'.repeat(5000)}`, /this is not a readable etcd database/],
    ['a database that was damaged already', signed(changed(DATABASE, branchPage() + 8)), /page \d+ is damaged/],
  ])('fails %s, and says what is wrong with the backup', async (name, bytes, reason) => {
    const { exitCode, stdout } = await runCli(['backup', 'check', file(name, bytes), '--json', '--quiet']);
    const document = JSON.parse(stdout) as { verdict: string; text: string };
    expect(document).toMatchObject({ kind: 'backup', verdict: 'fail' });
    expect(document.text).toMatch(reason);
    expect(exitCode).toBe(99);
  });

  it('restores a backup, compares its keys, and leaves nothing behind', async () => {
    const whole = file('whole.db', BACKUP);
    const { exitCode, stdout } = await runCli([
      'backup',
      'check',
      whole,
      '--json',
      '--quiet',
      '--data-root',
      directory,
    ]);
    const document = JSON.parse(stdout) as { restoreS: number };
    expect(document).toMatchObject({
      schemaVersion: 1,
      kind: 'backup',
      verdict: 'pass',
      revision: 125,
      keys: 122,
      bytes: 61_440,
      hash: '1c66d54',
      kinds: [{ name: 'pods', count: 120 }],
    });
    expect(document.restoreS).toBeGreaterThan(0);
    expect(exitCode).toBe(0);
    expect(readdirSync(directory).filter((name) => name.startsWith('etcdmark-'))).toEqual([]);
    expect(readFileSync(whole).equals(BACKUP)).toBe(true);
  });
});

const { signal } = new AbortController();
const STORED = ['backup-k3s.zip', 'backup-openshift.db.gz'].map((name) => join(import.meta.dirname, name));

function inspected(bytes: Buffer, needsChecksum = true): Promise<Inspection> {
  return inspectBackup(inMemory(bytes), needsChecksum, signal);
}

describe('a compressed backup', () => {
  const dataRoot = mkdtempSync(join(directory, 'unpacked-'));

  it.each(STORED)('restores a k3s zip or OpenShift gzip backup (%#)', async (path) => {
    const { stdout } = await runCli(['backup', 'check', path, '--json', '--data-root', dataRoot]);
    const kinds: unknown = expect.arrayContaining([{ name: 'pods', count: 100 }]);
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'pass', keys: 176, kinds });
    expect(readdirSync(dataRoot)).toEqual([]);
  });

  const zstd = file('backup.db.zst', zstdCompressSync(BACKUP));

  const skippableFrame = Buffer.from('502a4d180400000000000000', 'hex');
  const frames = [BACKUP.subarray(0, 20_000), BACKUP.subarray(20_000)].map((part) => zstdCompressSync(part));
  const concatenated = file('concatenated.db.zst', Buffer.concat(frames));
  const pzstd = file('parallel.db.zst', Buffer.concat(frames.flatMap((frame) => [skippableFrame, frame])));

  it.each([zstd, concatenated, pzstd])('restores a zstd backup (%#)', async (path) => {
    const { stdout, exitCode } = await runCli(['backup', 'check', path, '--json', '--data-root', dataRoot]);
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'pass', keys: 122, hash: '1c66d54' });
    expect([exitCode, readdirSync(dataRoot)]).toEqual([0, []]);
  });

  // Frame headers. Source: RFC 8878, 3.1.1.1.
  it.each([
    ['a window of 2 GiB', '28b52ffd00a8'],
    ['a dictionary', '28b52ffd010007'],
  ])('is inconclusive for a zstd file that needs %s', async (name, header) => {
    const { stdout, exitCode } = await runCli(['backup', 'check', file(name, Buffer.from(header, 'hex')), '--json']);
    expect([exitCode, stdout]).toEqual([3, expect.stringContaining('needs a dictionary or a window over 128 MiB')]);
  });

  it.each([
    ['xz', Buffer.from('fd377a585a00', 'hex')],
    ['tar and zstd', zstdCompressSync(`${'\0'.repeat(257)}ustar`)],
    ['tar and gzip', gzipSync(`${'\0'.repeat(257)}ustar`)],
  ])('is inconclusive for the unsupported archive format %s', async (tool, bytes) => {
    const { stdout, exitCode } = await runCli(['backup', 'check', file(tool, bytes)]);
    expect([exitCode, stdout]).toEqual([
      3,
      expect.stringContaining(`could not be checked: the file was created with ${tool}`),
    ]);
  });

  it.each([...STORED, zstd])('rejects an archive that unpacks to more than the size limit (%#)', async (path) => {
    const limit = { what: 'a backup', max: 8192, unit: 'bytes' };
    await expect(unpackBackup(path, { signal, dataRoot, limit })).rejects.toThrow('exceeds the limit of 8 KiB');
    expect(readdirSync(dataRoot)).toEqual([]);
  });
});

describe('a randomly corrupted backup', () => {
  const place = fc.noBias(fc.nat());

  it('fails the check, and the result names the file', async () => {
    const backups = fc.constantFrom(BACKUP, ...STORED.map((path) => readFileSync(path)));
    const property = fc.property(backups, place, fc.boolean(), async (bytes, n, isCut) => {
      // An archive has names and dates at its ends, which do not matter.
      const path = file(
        'damaged',
        isCut ? bytes.subarray(0, n % bytes.length) : changed(bytes, 200 + (n % (bytes.length - 400))),
      );
      // A changed back-reference in compressed data can point to equal bytes, which leaves the backup intact.
      const unpacked = async (name: string): Promise<Buffer> => {
        await using copy = await unpackBackup(name, { signal });
        return readFileSync(copy.path);
      };
      const original = await unpacked(file('original', bytes));
      fc.pre(!original.equals(await unpacked(path).catch(() => Buffer.alloc(0))));
      const { stdout } = await runCli(['backup', 'check', path, '--json']);
      expect(JSON.parse(stdout)).toMatchObject({ verdict: 'fail', files: [{ file: path }] });
    });
    await fc.assert(property, { numRuns: 100 });
  });

  it('throws only corruption errors (BoltDamage) for a corrupted database without a checksum', async () => {
    const property = fc.property(place, async (n) => {
      await inspected(changed(DATABASE, n % DATABASE.length), false).catch((error: unknown) =>
        expect(error).toBeInstanceOf(BoltDamage),
      );
    });
    await fc.assert(property, { numRuns: 500 });
  });
});

describeWithPeers(['etcd', 'etcdctl'], 'backup check with a real etcd', () => {
  it('restores a backup with the binary given by --etcd', async () => {
    const args = ['backup', 'check', file('real.db', BACKUP), '--etcd', peerPath('etcd'), '--quiet'];
    const { exitCode, stdout } = await runCli(args);
    expect(stdout).toMatch(/^✓ Backup restored in .*: 122 keys, 60 KiB\./);
    expect(exitCode).toBe(0);
  });

  it('passes a backup with a NOSPACE alarm', async () => {
    expect(await check(NO_SPACE, '--etcd', peerPath('etcd'))).toMatchObject({ exitCode: 0, hasNoSpaceAlarm: true });
  });

  it.for(UNUSABLE)('fails a backup that etcd cannot start from: %s (%#)', async ([reason, record], { skip }) => {
    const binary = peerPath('etcd');
    if (!(await readEtcdVersion(binary))?.startsWith('3.6.')) skip('other versions read other records');
    const bytes = withRecords(record);
    const path = file('unusable.db', bytes);
    const start = async (): Promise<void> => {
      const options = { clock: realClock(), signal };
      await (
        await startFromBackup({ kind: 'etcd', binary, members: 1 }, { path, bytes: bytes.length }, options)
      ).stop();
    };
    await expect(start()).rejects.toThrow(/exited unexpectedly|failed to restore/);
    const text: unknown = expect.stringContaining(reason);
    expect(await check(path, '--etcd', binary)).toMatchObject({ exitCode: 99, text });
  });

  it('saves, checks and rotates backups with the CronJob script, which fails on a bad backup', async () => {
    const backups = mkdtempSync(join(directory, 'backups-'));
    const programs = mkdtempSync(join(directory, 'programs-'));
    const main = fileURLToPath(compiledEntry('main.js'));
    writeFileSync(join(programs, 'etcdmark'), `#!/bin/sh\nexec "${process.execPath}" "${main}" "$@"\n`, {
      mode: 0o755,
    });
    const etcd = await startRealEtcd();
    const run = (more = {}) =>
      execa(CRON_JOB.command[0]!, CRON_JOB.command.slice(1), {
        reject: false,
        env: {
          PATH: [programs, dirname(peerPath('etcd')), dirname(peerPath('etcdctl')), process.env['PATH']].join(':'),
          BACKUPS: backups,
          SCRATCH: directory,
          KEEP: '1',
          KEEP_FAILED: '1',
          ETCDCTL_API: '3',
          ETCDCTL_ENDPOINTS: etcd.endpoint,
          ...more,
        },
      });
    try {
      const empty = await run();
      expect(empty.stdout).toMatch(/The backup is empty: it contains no keys/);
      expect(empty.stderr).toMatch(/ERROR: the etcd backup is unusable/);
      expect(empty.exitCode).toBe(1);
      const control = connectControl({ endpoints: [etcd.endpoint] });
      await control.put({ key: '/registry/pods/default/a', value: new Uint8Array([1]) });
      control.close();
      for (const name of ['etcd-by-hand.db', 'etcd-old.etcdmark.db'])
        await execa(peerPath('etcdctl'), ['--endpoints', etcd.endpoint, 'snapshot', 'save', join(backups, name)]);
      const good = await run();
      expect(good).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/✓ Backup restored in/) as string });
      expect(readdirSync(backups).filter((name) => name.endsWith('.db'))).toEqual([
        expect.stringMatching(/Z\.etcdmark\.db$/),
        'etcd-by-hand.db',
      ]);
      await run({ SCRATCH: join(directory, 'missing') });
      expect(readdirSync(backups).join()).toContain('.unchecked');
    } finally {
      await etcd.stop();
    }
  });
});

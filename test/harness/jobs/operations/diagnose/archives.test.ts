/** An archive is read, or it is named and prevents a pass. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { execa } from 'execa';
import { createSync } from 'tar';
import { afterAll, expect, it } from 'vitest';
import { zipOf as zipOfList } from '../../../../support/zip.ts';
import { A, B, offline, zap } from './support.ts';

const root = mkdtempSync(join(tmpdir(), 'etcdmark-archives-'));
afterAll(() => rmSync(root, { recursive: true }));

type Files = Record<string, string | Buffer>;

function folderOf(files: Files): string {
  const folder = join(mkdtempSync(join(root, 'case-')), 'logs');
  mkdirSync(folder);
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return folder;
}

function zipOf(files: Files): Buffer {
  return zipOfList(Object.entries(files).map(([name, text]) => ({ name, text })));
}

function tarOf(files: Files): Buffer {
  const cwd = folderOf(files);
  const file = `${cwd}.tar`;
  createSync({ cwd, file }, ['.']);
  return readFileSync(file);
}

const HEALTHY = [0, 300].map((atS) => zap(atS, 'finished scheduled compaction', { 'local-member-id': A })).join('');
const SLOW = zap(9, 'slow fdatasync', { level: 'warn', took: '2.88s', 'local-member-id': B });
const AGE = 'age-encryption.org/v1\n-> X25519 abc\n';

it.each<[string, Buffer]>([
  ['m2.zip', zipOf({ 'm2.log': SLOW })],
  ['m2.tar', tarOf({ 'm2.log': SLOW })],
  ['m2.tgz', gzipSync(tarOf({ '.a': 'a'.repeat(200_000), 'b.bin': Buffer.alloc(0), 'm2.log.gz': gzipSync(SLOW) }))],
])('reads the log archive %s inside a log directory', async (name, archive) => {
  const log = folderOf({ 'm1.log': HEALTHY, [name]: archive });
  expect(await offline({ log })).toMatchObject({ cause: 'disk', member: 'm2' });
});

const MEMBERS = { 'm1.log': HEALTHY, 'm2.log': SLOW };
const ARCHIVERS = Object.entries({ tar: tarOf, 'tar.gz': (files: Files) => gzipSync(tarOf(files)), zip: zipOf });

it.each(ARCHIVERS)('reads logs from a hidden directory in a %s archive', async (extension, pack) => {
  const files = { 'm1.log': HEALTHY, '.minikube/logs/m2.log': SLOW, '.minikube/logs/._m3.log': SLOW };
  const log = join(folderOf({ [`logs.${extension}`]: pack(files) }), `logs.${extension}`);
  const { cause, member, members } = await offline({ log });
  expect([cause, member, members.length]).toEqual(['disk', 'm2', 2]);
});

it.each(ARCHIVERS)('reads a %s archive from a named pipe', async (_, pack) => {
  const log = join(folderOf({}), 'pipe');
  execFileSync('mkfifo', [log]);
  const [{ cause, member, members }] = await Promise.all([offline({ log }), writeFile(log, pack(MEMBERS))]);
  expect([cause, member, members.length]).toEqual(['disk', 'm2', 2]);
});

it.each([
  ['a tar.gz archive', gzipSync(tarOf(MEMBERS)), 99],
  ['a truncated tar archive', tarOf({ 'm1.log': HEALTHY.repeat(20) }).subarray(0, 2_500), 3],
])('reads %s from standard input, and leaves no temporary copy', async (_, input, expected) => {
  const main = join(import.meta.dirname, '../../../../../dist/main.js');
  const env = { TMPDIR: folderOf({}) };
  const { exitCode } = await execa({
    input,
    env,
    reject: false,
  })`${process.execPath} ${main} diagnose --offline --log -`;
  expect([exitCode, readdirSync(env.TMPDIR)]).toEqual([expected, []]);
});

it('attributes each log in a tar.gz archive to a separate member', async () => {
  const folder = folderOf({ 'logs.tar.gz': gzipSync(tarOf({ 'm1.log': HEALTHY, 'm2.log': SLOW })) });
  const { members } = await offline({ log: join(folder, 'logs.tar.gz') });
  expect(members.map(({ name }) => name).sort()).toEqual(['m1', 'm2']);
});

it.each<[string, string | Buffer]>([
  ['m2.log.xz', Buffer.from('fd377a585a000004', 'hex')],
  ['without-extension', Buffer.from('28b52ffd0458', 'hex')],
  ['M2.LOG.BR', 'no magic bytes'],
  ['twice.gz', gzipSync(gzipSync(SLOW))],
  ['nested.zip', zipOf({ 'inner.zip': zipOf({ 'm2.log': SLOW }) })],
  [
    'nested.tar',
    tarOf({ 'inner.zip': Buffer.concat([zipOf({ 'm2.log': SLOW }), Buffer.alloc(4 << 20)]), 'z.log': HEALTHY }),
  ],
  ['cut.zip', zipOf({ 'm2.log': SLOW }).subarray(0, 50)],
  ['cut.tar', tarOf({ 'm2.log': SLOW.repeat(20) }).subarray(0, 1_500)],
  ['cut.tgz', gzipSync(tarOf({ 'm2.log': SLOW })).subarray(0, -30)],
  ['support.zip.age', AGE],
])('reports the unreadable file %s, and is inconclusive', async (name, content) => {
  const { verdict, text } = await offline({ log: folderOf({ 'm1.log': HEALTHY, [name]: content }) });
  expect([verdict, text]).toEqual(['inconclusive', expect.stringContaining(name)]);
});

it('passes a healthy log next to a readable archive without etcd logs', async () => {
  const log = folderOf({ 'm1.log': HEALTHY, 'notes.zip': zipOf({ 'notes.txt': 'nothing' }) });
  expect((await offline({ log })).verdict).toBe('pass');
});

it('says how to save a Talos bundle without encryption', async () => {
  const log = join(folderOf({ 'support.zip': AGE }), 'support.zip');
  await expect(offline({ log })).rejects.toThrow(/is encrypted.*talosctl support -O support.zip --no-encryption/);
});

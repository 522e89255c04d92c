/** Every input is read, is shown not to be an etcd log, or is named and prevents a pass. */
import { execFileSync, spawnSync } from 'node:child_process';
import { createCipheriv } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { Header } from 'tar';
import { afterAll, describe, expect, it } from 'vitest';
import { UsageError } from '../../../../../src/common/base/errors.ts';
import { zipOf } from '../../../../support/zip.ts';
import { A, B, fromFiles, histogram, offline, zap } from './support.ts';

const root = mkdtempSync(join(tmpdir(), 'etcdmark-ledger-'));
afterAll(() => rmSync(root, { recursive: true }));

const HEALTHY = [0, 300].map((atS) => zap(atS, 'finished scheduled compaction', { 'local-member-id': A })).join('');
const SLOW = zap(9, 'slow fdatasync', { level: 'warn', took: '2.88s' }) + zap(10, 'ready', { 'local-member-id': B });
const DATABASE = gunzipSync(readFileSync(join(import.meta.dirname, '../../../../common/bolt/etcd-3.6.db.gz')));
const CIPHERTEXT = createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16)).update(SLOW.repeat(9));
const ID = 'ab'.repeat(32);
const POD = `pods/kube-system_etcd-m1_${'c'.repeat(32)}/etcd`;

/** Runs a script in a directory with a healthy m1.log, and returns the directory. `../slow` is the log of a slow member. */
function prepare(script: string): string {
  const cwd = join(mkdtempSync(join(root, 'case-')), 'logs');
  mkdirSync(cwd);
  const files = {
    'm1.log': HEALTHY,
    '../slow': SLOW,
    '../db': DATABASE.subarray(0, 8_192),
    '../ciphertext': CIPHERTEXT,
  };
  for (const [name, contents] of Object.entries(files)) writeFileSync(join(cwd, name), contents);
  execFileSync('sh', ['-ec', script], { cwd });
  return cwd;
}

const hasGnuTar = String(spawnSync('tar', ['--version']).stdout).includes('GNU');
const unread = (name: string) => ({ verdict: 'inconclusive', text: expect.stringContaining(name) });

describe.skipIf(!hasGnuTar).each([
  ['a directory', ':', ''],
  ['a GNU tar archive', 'tar -Scf ../logs.tar .', '.tar'],
  ['a gzipped pax archive', 'tar --format=pax -Sczf ../logs.tgz .', '.tgz'],
])('logs in %s', (_, pack, extension) => {
  const diagnose = (script: string) => offline({ log: prepare(`${script}; ${pack}`) + extension });

  it.each([
    ...['1', '100', '101', '3M'].map((size) => `truncate -s ${size} m2.log; cat ../slow >> m2.log`),
    'echo > m2.log; truncate -s 100 m2.log; cat ../slow >> m2.log',
    'truncate -s 100 m2.log; cat ../slow >> m2.log; gzip m2.log',
    'for i in $(seq 60); do truncate -s +16K m2.log; echo >> m2.log; done; cat ../slow >> m2.log',
    `mkdir ${ID + ID}; truncate -s 1M ${ID + ID}/m2.log; cat ../slow >> ${ID + ID}/m2.log`,
    'mkdir .hidden; cp ../slow .hidden/m2.log',
    'cp ../slow m2.log; ln -s /missing m3.log',
  ])('finds the slow member in logs prepared with the script: %s', async (script) => {
    expect(await diagnose(script)).toMatchObject({ cause: 'disk', member: 'm2' });
  });

  it.each([
    'ln -s /missing/m1.log m2.log',
    'ln -s /m2.log m2.log',
    'ln -s ../missing m2',
    'ln -s /usr/local/missing/logs m2',
    'ln -s m2-next.log m2.log; ln -s m2.log m2-next.log',
    `ln -s /missing/${POD}/0.log etcd-m2_kube-system_etcd-${ID}.log`,
    'mkfifo m2.log',
    'truncate -s 1M m2.log',
    // The header has the file's time. With the second one, its first four bytes look like UTF-16.
    ...[0x6b391234, 0x6b390034].map((timeS) => `touch -d @${timeS} ../slow; gzip < ../slow | tail -c +3 > m2.LOG`),
    'iconv -t UTF-32 ../slow > m2.log',
    'iconv -t UTF-32 ../slow > m2.txt',
    'cp ../ciphertext m2.enc',
    'truncate -s 100 m2.gz; cat ../slow ../ciphertext | gzip >> m2.gz',
    'echo "[$(paste -sd, ../slow)]" > m2.json',
    String.raw`echo "{\"logs\":\"$(sed 's/["/]/\\&/g' ../slow | paste -s)\"}" > m2.json`,
    String.raw`sed 's/"/\&quot;/g' ../slow > m2.html`,
    String.raw`(echo '{'; echo ' "values": ['; sed 's/"/\\"/g; s/.*/  "&",/' ../slow; echo '  ""]'; echo '}') > m2.json`,
    'tr a-z A-Z < ../slow > m2.log',
    `echo '2026-01-05 10:00:01.000000 I | mvcc: store.index: compact 5 2026-01-05 10:00:09.000000 W | wal: slow' > m2.log`,
    'echo "sync duration of 2.88s, expected less than 1s" > m2.txt',
    String.raw`printf 'LPKSHHRH\0\0_COMM=etcd\0' > m2.journal`,
  ])('reports an unreadable file after this shell command changes the logs: %s', async (script) => {
    expect(await diagnose(script)).toMatchObject(unread('m2'));
  });

  it.each([
    'ln -s m1.log current; ln -s current latest; ln m1.log copy.log; ln -s . self',
    'truncate -s 1M new; cat m1.log >> new; mv new m1.log',
    `mkdir -p ${POD} containers; mv m1.log ${POD}/0.log; ln -s /missing/${POD}/0.log containers/etcd-m1_kube-system_etcd-${ID}.log`,
    'mkdir -p host/missing/log; mv m1.log host/missing/log; ln -s /missing/log/m1.log host/etcd.log',
    `ln -s /missing/0.log coredns-1_kube-system_coredns-${ID}.log`,
    'mkdir sys; ln -s ../devices/0 sys/vda; ln -s /missing etcd.service; ln -s ../usr/share/README.logs README',
    'mkfifo control; touch previous.log; truncate -s 1M lastlog; cp ../slow .m1.log.swp',
    'cat ../db ../slow > snapshot.db',
    'cp ../ciphertext Screenshot.PNG; truncate -s 1K wtmp; echo >> wtmp; truncate -s 2K wtmp',
    String.raw`printf 'goroutine 1 [select]:\n\tgo.etcd.io/etcd/server/v3/etcdserver/server.go:830 +0x1c\n' > stacks.txt`,
    `echo 'E0105 10:00:09.000000 1 status.go:71] apiserver received an error: etcdserver: key not found' > apiserver.log`,
    String.raw`printf 'LPKSHHRH\0\0_COMM=sshd\0' > system.journal`,
  ])('passes healthy logs prepared with the script: %s', async (script) => {
    expect((await diagnose(script)).verdict).toBe('pass');
  });
});

describe.skipIf(!hasGnuTar)('a tar archive', () => {
  const diagnose = (script: string) =>
    offline({ log: `${prepare(`cp ../slow m2.log; (${script}) > ../logs.bin`)}.bin` });

  it.each([
    'tar -c m1.log; tar -c m2.log',
    'tar -cz m1.log; tar -cz m2.log',
    'tar -c m1.log; cp m2.log m1.log; tar -c m1.log',
    'tar -cz m1.log m2.log; head -c 200000 /dev/zero',
    'gzip m2.log; tar --format=v7 -c .',
  ])('is read completely if created with: %s', async (script) => {
    const { cause, member, members } = await diagnose(script);
    expect([cause, members.find(({ name }) => name === member)?.id]).toEqual(['disk', B]);
  });

  it.each([
    'tar -c m1.log m2.log | head -c 1024',
    'tar -c m1.log; cat m2.log',
    'tar -c m1.log; tar -cz m2.log',
    'tar -cz m1.log; head -c 100 /dev/zero; tar -cz m2.log',
    'tar -cz m1.log; head -c 200000 /dev/zero; tar -cz m2.log',
  ])('is reported as unreadable if part of it cannot be read: %s', async (script) => {
    expect(await diagnose(script)).toMatchObject(unread('logs.bin'));
  });
});

it.each([
  [5 * 2 ** 30, 1],
  [0, 50_001],
])('rejects a tar archive over the size or file count limit: %d bytes in %d files', async (size, count) => {
  const block = Buffer.alloc(512);
  new Header({ path: 'a.log', type: 'File', size }).encode(block);
  await expect(fromFiles('log', Buffer.alloc(512 * count, block))).rejects.toThrow(UsageError);
});

it('reads a gzip log with trailing data, but does not report the cluster as healthy', async () => {
  const padded = (log: string) => Buffer.concat([gzipSync(log), Buffer.alloc(100), gzipSync(HEALTHY)]);
  expect(await fromFiles('log', padded(HEALTHY.repeat(9)))).toMatchObject(unread('m1.log'));
  expect((await fromFiles('log', padded(SLOW + HEALTHY.repeat(9)))).cause).toBe('disk');
});

it('does not count symlinks toward the file count limit of a tar archive', async () => {
  const [file, link] = [Buffer.alloc(1024), Buffer.alloc(512)];
  new Header({ path: 'a.log', type: 'File', size: HEALTHY.length }).encode(file);
  file.write(HEALTHY, 512);
  new Header({ path: 'a.service', type: 'SymbolicLink', linkpath: 'b', size: 0 }).encode(link);
  const archive = Buffer.concat([file, Buffer.alloc(512 * 50_001, link), Buffer.alloc(1024)]);
  expect((await fromFiles('log', archive)).verdict).toBe('pass');
});

it('reports a symlink in a zip archive as unreadable if its target is missing', async () => {
  const withLink = (text: string) =>
    zipOf([
      { name: 'a.log', text: HEALTHY },
      { name: 'm2.log', text, isLink: true },
    ]);
  expect(await fromFiles('log', withLink('/missing'))).toMatchObject(unread('m2.log'));
  expect((await fromFiles('log', withLink('a.log'))).verdict).toBe('pass');
});

it('reports concatenated zip archives as unreadable', async () => {
  const zips = ['a.log', 'b.log'].map((name) => zipOf([{ name, text: HEALTHY }]));
  expect(await fromFiles('log', Buffer.concat(zips))).toMatchObject(unread('m1.log'));
});

it('reports a truncated gzip file in a directory as unreadable', async () => {
  const log = prepare(':');
  writeFileSync(join(log, 'm2.log.gz'), gzipSync(SLOW).subarray(0, 30));
  expect(await offline({ log })).toMatchObject(unread('m2.log.gz'));
});

it.each([
  ['echo "*" > .gitignore', 'pass'],
  ['ln -s /missing m2.txt', 'inconclusive'],
  [`echo '${histogram({ 200: 10_000 })}' > .m2.txt`, 'fail'],
])(
  'reads metrics in dotfiles, and is inconclusive for a broken symlink in a --metrics directory (%#)',
  async (script, verdict) => {
    const metrics = prepare(`rm m1.log; echo '${histogram({ 1: 10_000 })}' > m1.txt; ${script}`);
    expect((await offline({ metrics })).verdict).toBe(verdict);
  },
);

it.skipIf(!hasGnuTar)('reads a pax archive whose headers have bytes that are not UTF-8', async () => {
  const script = `cp ../slow m2.log; tar --format=pax --pax-option="SCHILY.xattr.user.sum:=$(printf '\\311\\217\\343')" -cf ../logs.tar .`;
  expect(await offline({ log: `${prepare(script)}.tar` })).toMatchObject({ cause: 'disk', member: 'm2' });
});

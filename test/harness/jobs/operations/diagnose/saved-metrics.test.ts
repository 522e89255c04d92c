import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runCli } from '../../../../support/cli.ts';
import { A, caseText, fromFiles, histogram } from './support.ts';

const STALLS = caseText('metrics-rare-stalls.txt');
const WAL = 'etcd_disk_wal_fsync_duration_seconds';
const HEALTHY = histogram({ 1: 100_000 });

it.each([
  ['as saved', STALLS],
  ['quoted in a mail', `Hello,\r\n${STALLS.replace(/^/gm, '>  ').replaceAll('\n', '\r\n')}`],
  ['without sum and count', STALLS.replace(/.*_(sum|count) .*\n/g, '')],
  ['as UTF-16', Buffer.from(`\ufeff${STALLS}`, 'utf16le')],
])(
  'says that the disk may be too slow if a few fsyncs stalled and uptime is unknown (metrics %s)',
  async (_, content) => {
    const { cause, text, evidence } = await fromFiles('metrics', content);
    expect(cause).toBe('unknown');
    expect(text).toContain('may be too slow');
    expect(evidence.join()).toContain('48 WAL fsyncs on m1.log took over 512 ms');
    expect(evidence.join()).toContain('WAL fsync p99 under 4 ms');
  },
);

it.each([
  ['fast fsyncs', 'none', HEALTHY],
  ['one fsync of two seconds', 'disk', histogram({ 1: 100_000, 2_000: 1 })],
  ['one fsync near the election timeout', 'unknown', histogram({ 1: 100_000, 1_000: 1 })],
  ['an fsync p99 over 16 ms', 'disk', histogram({ 1: 9_000, 30: 1_000 })],
  ['an fsync p99 between 8 and 16 ms', 'unknown', histogram({ 1: 9_000, 12: 1_000 })],
  ['slow commits', 'disk', histogram({ 1: 9_000, 200: 1_000 }, 'etcd_disk_backend_commit_duration_seconds')],
  ['no histogram', 'unknown', 'etcd_server_has_leader 1'],
  ['no leader', 'unknown', `${HEALTHY}etcd_server_has_leader 0`],
  ['many leader changes', 'unknown', `${HEALTHY}etcd_server_leader_changes_seen_total 40`],
  ['a full database', 'quota', 'etcd_mvcc_db_total_size_in_bytes 2.1e+09\netcd_server_quota_backend_bytes 2.147e+09'],
  ['a fast and a slow member', 'disk', HEALTHY + histogram({ 30: 200 })],
])('diagnoses saved metrics that show %s with the cause code "%s"', async (_, cause, content) =>
  expect((await fromFiles('metrics', content)).cause).toBe(cause),
);

it('detects a slow disk between two scrapes of a member, although its cumulative totals look healthy', async () => {
  const id = `etcd_server_id{server_id="${A}"} 1\n`;
  const later = id + histogram({ 1: 100_000, 50: 300 });
  expect((await fromFiles('metrics', later)).cause).toBe('none');
  expect(await fromFiles('metrics', later, id + HEALTHY)).toMatchObject({ cause: 'disk', members: [{ id: A }] });
});

it('warns of commits of 40 ms on any member, and fails them with --strict-commits', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-files-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const commits = (ms: number) => histogram({ [ms]: 1_000 }, 'etcd_disk_backend_commit_duration_seconds');
  const members = {
    stalled: histogram({ 1: 100_000, 200: 1 }) + `${WAL}_sum 90\n` + commits(4),
    committing: HEALTHY + commits(40),
  };
  const argv = Object.entries(members).map(([name, text]) => {
    writeFileSync(join(folder, name), text);
    return `--metrics=${join(folder, name)}`;
  });
  const [usual, strict] = await Promise.all(
    [[], ['--strict-commits']].map((flags) => runCli(['diagnose', '--offline', ...argv, ...flags])),
  );
  expect([usual!.exitCode, strict!.exitCode]).toEqual([0, 99]);
  expect(usual!.stdout.replaceAll(/\s+/g, ' ')).toMatch(
    /commit p99 of \S*committing: .* Next: for faster commits, increase/,
  );
  expect(strict!.stdout.replaceAll(/\s+/g, ' ')).toMatch(/Backend commit p99 on \S*committing is over 32 ms/);
});

it('estimates a missing uptime from the commit count, and notes a few slow fsyncs', async () => {
  const text = caseText('metrics-young-member.txt');
  const { cause, evidence } = await fromFiles('metrics', text);
  expect([cause, evidence.join()]).toEqual(['none', expect.stringContaining('max over 128 ms')]);
  const withFewCommits = text.replaceAll(/(backend_commit.*) 48[01]$/gm, '$1 40');
  expect((await fromFiles('metrics', withFewCommits)).cause).toBe('unknown');
});

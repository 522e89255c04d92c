import { expect, it } from 'vitest';
import { caseText, fromFiles, zap } from './support.ts';

const [COMPACTION, OPEN, SNAPSHOT] = ['compaction', 'open', 'snapshot'].map((name) => caseText(`log-slow-${name}.log`));
/** The messages are from etcd 3.4, with longer times. */
const old = (...lines) => lines.map((line) => `2025-03-04 10:00:${line}\n`).join('');
const OLD_START = '00.000000 I | etcdmain: etcd Version: 3.4.23';
const slowRequest = (atS) => zap(atS, 'apply request took too long', { level: 'warn', took: '800ms' });
const compacted = (atS, took) => zap(atS, 'finished scheduled compaction', { took });
const opened = zap(0, 'starting an etcd server') + zap(8, 'opened backend db', { took: '8s' });

it.each([
  [/compaction on \S+ took 20 s.*32 slow requests/, COMPACTION],
  [/still opening its database after 10 s/, OPEN],
  [/Opening the database on \S+ took 8 s/, opened],
  [/2.44 GiB snapshot on cp-2 took 59.1 s/, SNAPSHOT],
  [/not finished receiving a snapshot after 55 s/, `${SNAPSHOT.split('\n').slice(0, 12).join('\n')}\n`],
  [
    /compaction on \S+ took 9 s/,
    old(
      '05.000000 W | etcdserver: request "header:<ID:1 >" with result "size:5" took too long (900ms) to execute',
      '10.000000 I | mvcc: finished scheduled compaction at 5 (took 9s)',
    ),
  ],
  [
    /still opening/,
    old(
      OLD_START,
      '10.100000 W | etcdserver: another etcd process is using "a.etcd/member/snap/db" and holds the file lock, or loading backend file is taking >10 seconds',
    ),
  ],
  [
    /snapshot on \S+ took 40 s/,
    old(
      OLD_START,
      '42.000000 I | rafthttp: successfully received and saved database snapshot [index: 26, from: 8e9e05c52164694d, raft message size: 8.4 kB, db size: 29 kB, took: 40s]',
    ),
  ],
])('names the slow operation: %s', async (expected, log) => {
  const diagnosis = await fromFiles('log', log);
  expect(diagnosis.cause).toBe('unknown');
  expect(JSON.stringify(diagnosis)).toMatch(expected);
  expect(JSON.stringify(diagnosis)).not.toMatch(/does not show why|waits for quorum/);
});

it.each([
  ['a compaction under a second', [slowRequest(10) + compacted(10.1, '900ms')]],
  ['a compaction at another time', [slowRequest(10) + compacted(100, '20s')]],
  ['a compaction on another member', [slowRequest(10), compacted(15, '20s')]],
  ['a small part of a startup', [opened + zap(300, 'failed to publish local member', { level: 'warn' })]],
])('does not name %s', async (_, logs) => {
  expect(JSON.stringify(await fromFiles('log', ...logs))).toContain('does not show why');
});

it('accepts a long compaction that delayed nothing', async () => {
  expect((await fromFiles('log', compacted(0, '5s') + compacted(300, '5s'))).cause).toBe('none');
});

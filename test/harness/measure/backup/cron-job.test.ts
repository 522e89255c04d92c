/** The script of deploy/backup-check.yaml over many nights, with stand-ins for the programs that it runs. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect } from 'vitest';
import { CRON_JOB } from '../../../support/cron-job.ts';
import { itOnLinux } from '../../../support/linux.ts';

const PROGRAMS = {
  date: 'echo "$NIGHT"',
  // Like etcdctl, this downloads to FILE.part.
  etcdctl: 'touch -d "@$NIGHT" "$3.part"; eval "$SAVE"; mv "$3.part" "$3"',
  etcdmark: 'echo "$@" > "$SCRATCH/arguments"; eval "$CHECK"',
};
const KILL = 'kill -s KILL "$PPID"; exit 1';
const FAILURES = {
  'a bad backup': { CHECK: 'exit 99' },
  'an inconclusive check': { CHECK: 'exit 3' },
  'an etcdmark that cannot start': { CHECK: 'exit 127' },
  'a kill during the check': { CHECK: KILL },
  'a failed download': { SAVE: 'exit 1' },
  'a kill during the download': { SAVE: KILL },
};
const FOREIGN = ['etcd-by-hand.db', 'etcd-by-hand.db.bad', 'etcd-by-hand.db.part'];

let root: string;
let backups: string;
let night: number;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'etcdmark-cron-'));
  backups = join(root, 'my backups');
  night = 100;
  mkdirSync(backups);
  for (const name of FOREIGN) writeFileSync(join(backups, name), '');
  for (const [name, script] of Object.entries(PROGRAMS))
    writeFileSync(join(root, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
});
afterEach(() => rmSync(root, { recursive: true }));

function runJob(failure = {}): number | null {
  const [shell, ...args] = CRON_JOB.command;
  const paths = { PATH: `${root}:${process.env['PATH']}`, BACKUPS: backups, SCRATCH: root };
  return spawnSync(shell!, args, { env: { ...CRON_JOB.env, ...paths, KEEP: '2', NIGHT: `${++night}`, ...failure } })
    .status;
}

const files = (): string[] => readdirSync(backups).sort();

for (const [name, failure] of Object.entries(FAILURES)) {
  itOnLinux(`keeps the good backups and a bounded number of other files after ${name}`, () => {
    for (let i = 0; i < 3; i++) expect(runJob()).toBe(0);
    const good = ['etcd-102.etcdmark.db', 'etcd-103.etcdmark.db'];
    expect(files()).toEqual([...good, ...FOREIGN]);
    for (let i = 0; i < 5; i++) expect(runJob(failure)).not.toBe(0);
    expect(files().filter((file) => file.endsWith('.etcdmark.db'))).toEqual(good);
    expect(files().length).toBeLessThanOrEqual(good.length + FOREIGN.length + 3);
    expect(runJob()).toBe(0);
    expect(readFileSync(join(root, 'arguments'), 'utf8')).toContain(`--previous ${backups}/etcd-103.etcdmark.db `);
    expect(files().filter((file) => file.endsWith('.part'))).toEqual(['etcd-by-hand.db.part']);
  });
}

itOnLinux('sets a damaged previous backup aside, so that the next check can pass', () => {
  for (let i = 0; i < 2; i++) expect(runJob()).toBe(0);
  const CHECK = 'case "$*" in *--previous*-102.*) exit 3 ;; *-102.*) exit 99 ;; esac';
  expect([runJob({ CHECK }), runJob({ CHECK })]).toEqual([1, 0]);
  expect(files()).toEqual([
    'etcd-101.etcdmark.db',
    'etcd-102.etcdmark.db.bad',
    'etcd-103.etcdmark.db.unchecked',
    'etcd-104.etcdmark.db',
    ...FOREIGN,
  ]);
});

itOnLinux('keeps the newest files of each kind of failure, also without a good backup', () => {
  for (const CHECK of ['exit 3', 'exit 99']) for (let i = 0; i < 3; i++) expect(runJob({ CHECK })).toBe(1);
  expect(files()).toEqual([
    'etcd-102.etcdmark.db.unchecked',
    'etcd-103.etcdmark.db.unchecked',
    'etcd-105.etcdmark.db.bad',
    'etcd-106.etcdmark.db.bad',
    ...FOREIGN,
  ]);
});

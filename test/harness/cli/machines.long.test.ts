/** Whole commands on the machines that people have: with many CPUs, without root, and without the tools of Linux. */
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { GateDocument } from '../../../src/harness/results/gate.ts';
import { type Run, listViolations } from '../../../src/harness/results/run/index.ts';
import { expectAssessment, SHORT_ASSESSMENT as THREE_MEMBERS } from '../../install/support.ts';

const ROOT = join(import.meta.dirname, '../../..');
const MAIN = join(ROOT, 'dist/main.js');
const MANY_CPUS = [join(ROOT, 'test/support/with-cpus'), '16', process.execPath, MAIN];
const SHORT_ASSESSMENT = 'assess --probe-duration 2s --duration 2s --profile ci-200-jobs';

let folder: string;
beforeAll(() => chmodSync((folder = mkdtempSync(join(tmpdir(), 'machines-'))), 0o777));
afterAll(() => rmSync(folder, { recursive: true }));

/** The verdict is about this busy machine, so any counts. */
async function result<Result>([program, ...before]: string[], args: string, env = {}): Promise<Result> {
  const all = [...before, ...args.split(' '), '--json', '--live-etcd-at-risk'];
  const { exitCode, stdout, stderr } = await execa(program!, all, { cwd: folder, env, reject: false });
  expect([0, 3, 99], stderr).toContain(exitCode);
  return JSON.parse(stdout) as Result;
}

const summary = ({ generator, audit, total }: Run) => [generator.workers, listViolations(audit!), total.completed > 0];

it('runs assess with one load generator on 16 CPUs', async () => {
  const { runs } = await result<{ runs: Run[] }>(MANY_CPUS, `${SHORT_ASSESSMENT} --members 1 --output many`);
  expect(runs.map(summary)).toEqual([[1, [], true]]);
});

it.each([
  ['gate/many-writers', '', 2],
  ['gate/one-writer', ' --generators 4', 4],
])('runs %s%s with several load generators on 16 CPUs', async (profile, flags, count) => {
  const run = await result<Run>(MANY_CPUS, `run ${profile} --members 1 --duration 1s --output many${flags}`);
  expect(summary(run)).toEqual([count, [], true]);
});

it('runs a gate on 16 CPUs, with objects preloaded by several load generators', async () => {
  const sides = '--baseline bundled --candidate bundled --database-size 0 --profile gate/reads';
  const gate = await result<GateDocument>(MANY_CPUS, `gate ${sides} --generators 2 --time-budget 20s`);
  expect(gate.results.filter(({ metric }) => metric === 'candidate')).toEqual([]);
  expect(gate.pairs.length).toBeGreaterThan(0);
});

it('assesses without root, flock and fallocate', async () => {
  const [copy, bin] = [join(folder, 'with spaces'), join(folder, 'bin')];
  // Another user may not be able to read this clone, or its Node.js.
  for (const part of ['package.json', 'dist', 'profiles', 'reports/templates', 'node_modules'])
    cpSync(join(ROOT, part), join(copy, part), { recursive: true, verbatimSymlinks: true, filter: isNeeded });
  mkdirSync(bin);
  cpSync(process.execPath, join(bin, 'node'));
  for (const tool of ['rm', 'sleep']) symlinkSync(`/bin/${tool}`, join(bin, tool));
  const nobody = process.getuid!() === 0 ? ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'] : [];
  const command = [...nobody, '/usr/bin/env', `PATH=${bin}`, 'node', join(copy, 'dist/main.js')];
  const env = { TMPDIR: folder, HOME: folder };
  const { runs } = await result<{ runs: Run[] }>(command, `${SHORT_ASSESSMENT} --members 1 --output plain`, env);
  expect(runs.map(summary)).toEqual([[1, [], true]]);
  expect(runs[0]!.disk!.method?.preallocation).toBe('none');
});

const { packages } = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8'));

function isNeeded(path: string): boolean {
  return !packages[relative(ROOT, path)]?.dev && !/\/dist\/(peers$|\.?etcdmark)|\.(map|ts)$/.test(path);
}

it.each([24, 64])('exits with an error before the probe starts if the open file limit is %i', async (limit) => {
  const script = `ulimit -n ${limit}; exec "$@"`;
  const options = { cwd: folder, reject: false };
  const { exitCode, stderr } = await execa(
    options,
  )`sh -c ${script} sh ${process.execPath} ${MAIN} assess --live-etcd-at-risk`;
  expect([exitCode, stderr]).toEqual([
    1,
    expect.stringMatching(`^etcdmark: the open file limit is ${limit},.*ulimit -n`),
  ]);
});

it('exits with an error before the probe writes anything if the virtual memory limit is 2 GB', async () => {
  const script = 'mkdir limited; ulimit -v 2000000; "$@"; echo "$?"; ls -A limited';
  const { stdout, stderr } = await execa({ cwd: folder })`sh -c ${script} sh ${process.execPath} ${MAIN} probe limited`;
  expect([stdout, stderr]).toEqual([
    '1',
    expect.stringMatching(/^etcdmark: the virtual memory limit .*ulimit -v \d+$/),
  ]);
});

it('assesses a disk with a virtual memory limit of 4 GB', async () => {
  const script = 'ulimit -v 4000000; exec "$@"';
  const options = { cwd: folder, reject: false };
  expectAssessment(
    await execa(options)`sh -c ${script} sh ${process.execPath} ${MAIN} ${THREE_MEMBERS} --live-etcd-at-risk`,
  );
});

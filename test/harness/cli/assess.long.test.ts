import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import { verdictExitCode } from '../../../src/harness/cli/command.ts';
import { assessmentDecision, runResult } from '../../../src/harness/rules/run/run.result.ts';
import type { ResultOf } from '../../../src/harness/results/result.ts';
import type { Run, Verdict } from '../../../src/harness/results/run/index.ts';
import { runCli } from '../../support/cli.ts';
import { buildProbe, buildRun, CLEAN_AUDIT } from '../../support/run-builder.ts';

const LOADS: Readonly<Record<Verdict, Partial<Run>>> = {
  pass: {},
  fail: { audit: { ...CLEAN_AUDIT, lostWrites: 1, violations: ['lost /a'] } },
  inconclusive: { partial: true },
};

it.each([
  ['pass', 'pass', 0],
  ['pass', 'fail', 99],
  ['pass', 'inconclusive', 3],
  ['fail', 'pass', 99],
  ['inconclusive', 'pass', 0],
  ['inconclusive', 'fail', 99],
  ['inconclusive', 'inconclusive', 3],
] as const)('with disk verdict %s and workload verdict %s, exits with %d', (disk, load, exitCode) => {
  const probe = buildProbe({ changes: { verdict: disk } });
  const runs = (['pass', load] as const).map((verdict) =>
    runResult(buildRun({ durationS: 2, changes: { disk: probe, ...LOADS[verdict] } })),
  );
  expect(verdictExitCode(assessmentDecision(runs).verdict)).toBe(exitCode);
});

it.each([
  [95, 'inconclusive'],
  [20, 'fail'],
])('with a good disk, slow responses and %d%% member CPU usage, gives the verdict %s', (cpuPercent, verdict) => {
  const run = buildRun({ durationS: 2, changes: { disk: buildProbe() } });
  const samples = [1, 2].map((t) => ({ t, member: 'm1', metrics: { cpuPercent, cpuDeniedPercent: 0 } }));
  const thresholds = [{ metric: 'total.responseMs.p99', comparison: '<', value: 0.001 } as const];
  expect(assessmentDecision([runResult({ ...run, samples, profile: { ...run.profile, thresholds } })]).verdict).toBe(
    verdict,
  );
});

it('starts and warms up three members (one with fewer than four CPUs), and exits with its verdict’s code', async () => {
  const root = mkdtempSync(join(tmpdir(), 'etcdmark-assess-'));
  try {
    const short = ['--profile', 'event-flood', '--duration', '1s', '--probe-duration', '1s'];
    const output = ['--output', join(root, 'runs'), '--json', '--verbose'];
    const { stdout, stderr, exitCode } = await runCli(['assess', root, ...short, ...output]);
    expect(stderr).toContain('"msg":"warmed up the members"}');
    const { verdict, runs } = JSON.parse(stdout) as { verdict: Verdict; runs: Run[] };
    const cpus = Math.min(availableParallelism(), runs[0]!.environment.cpuLimit ?? Infinity);
    expect(runs[0]!.target.members).toBe(cpus < 4 ? 1 : 3);
    expect(exitCode).toBe({ pass: 0, fail: 99, inconclusive: 3 }[verdict]);
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
});

it.each([
  ['a node count', ['--nodes=10']],
  ['a database size', ['--database-size=20MB']],
  ['a backup', ['--snapshot=backup.db']],
])(
  'assess with %s requires disk space for twice the recommended quota plus the WAL, and passes --strict-commits (a lower backend commit latency limit) to the probe and the run',
  async (_, flags) => {
    const root = mkdtempSync(join(tmpdir(), 'etcdmark-assess-'));
    onTestFinished(() => rmSync(root, { recursive: true }));
    const backup = readFileSync(join(import.meta.dirname, '../../golden/released/087bb78/snapshot.db.gz'));
    writeFileSync(join(root, 'backup.db'), gunzipSync(backup));
    const short = ['--profile=event-flood', '--duration=1s', '--probe-duration=1s', '--members=1', '--strict-commits'];
    const given = flags.map((flag) => flag.replace('backup.db', join(root, 'backup.db')));
    // Beside the etcd of another test the probe would be paced, and then has no database to ask room for.
    const unpaced = ['assess', root, '--live-etcd-at-risk'];
    const { stdout, stderr } = await runCli([...unpaced, ...short, ...given, '--output', root, '--json']);
    expect(stdout, stderr).not.toBe('');
    const { disk, runs } = JSON.parse(stdout) as ResultOf<'assessment'>;
    const quota = runs[0]!.recommendations.find(({ setting }) => setting === 'quota-backend-bytes')!;
    expect(disk!.checks.find(({ id }) => id === 'size')!.needed).toBe(
      2 * Number(quota.recommended) + runs[0]!.facts!.sizing!.walBytes,
    );
    expect(Number(quota.recommended)).toBeLessThanOrEqual(8 * 2 ** 30);
    expect(runs[0]!.cpuSuite).toMatchObject({ p50Ms: 0.5, before: { meanMs: 0.51 }, after: { stdDevMs: 0.05 } });
    expect([disk!.isStrict, runs[0]!.facts!.isStrict]).toEqual([true, true]);
  },
);

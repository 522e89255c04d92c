import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { render } from '../../../src/harness/report/index.ts';
import type { Latency, Run } from '../../../src/harness/results/run/index.ts';
import { diskResult } from '../../../src/harness/tasks/disk-comparison.ts';
import { runCli } from '../../support/cli.ts';
import { buildRun } from '../../support/run-builder.ts';

/** A failed run whose members had all their syncs between `fromMs` and `toMs`. */
function failedRun(fromMs: number, toMs: number): Run {
  const run = buildRun();
  const walFsyncMs: Latency = {
    ...{ count: 100, min: fromMs, p50: toMs, p90: toMs, p99: toMs, p999: toMs, max: toMs, mean: toMs, hdr: null },
    buckets: [
      { leMs: fromMs, count: 0 },
      { leMs: toMs, count: 100 },
    ],
  };
  return { ...run, verdict: 'fail', server: { ...run.server, walFsyncMs } };
}

it.each([
  ['gp3', 0.5, 1, 'fail'],
  // The disk of this machine takes longer than gp3 would.
  ['gp3', 8, 16, 'inconclusive'],
  ['hdd', 8, 16, 'fail'],
  // 120 writes per second are 56 syncs per second, so 16 ms each are the limit of the modelled disk.
  ['azure-p4', 8, 16, 'fail'],
])('a failure on %s with syncs from %d to %d ms is %s', async (model, fromMs, toMs, verdict) => {
  const result = diskResult(model, failedRun(fromMs, toMs));
  expect(result.verdict).toBe(verdict);
  const text = await render(
    { schemaVersion: 1, kind: 'disk-comparison', verdict: result.verdict, disks: [result] },
    'text',
  );
  expect(text).toMatch(new RegExp(`^  ${model} +${verdict} `, 'm'));
  const [sign, outcome] = verdict === 'fail' ? ['✗', 'passed on 0 of 1'] : ['?', 'was inconclusive on every'];
  expect(text.startsWith(`${sign} The workload ${outcome} disk.\n\n  ${sign} ${model}: `)).toBe(true);
  expect(text.includes('This host’s disk is too slow')).toBe(verdict === 'inconclusive');
});

it('run with two disk models gives one table and stores both runs', async () => {
  const output = mkdtempSync(join(tmpdir(), 'etcdmark-disks-'));
  try {
    const argv = ['run', 'event-flood', '--members', '1', '--duration', '2s', '--rate-scale', '0.1'];
    const { stdout, stderr, exitCode } = await runCli([...argv, '--disk-model', 'gp3,nvme-plp', '--output', output]);
    expect([0, 3, 99], stderr).toContain(exitCode);
    expect(stdout).toMatch(/^ {2}gp3 .*\n {2}nvme-plp /m);
    expect(readdirSync(output)).toHaveLength(2);
    expect(readFileSync(/^Disk comparison: (.*)/m.exec(stdout)![1]!, 'utf8')).toMatch(/gp3.*nvme-plp/s);
  } finally {
    rmSync(output, { recursive: true });
  }
});

/** Every way to run a workload on a simulated volume judges its burst credits. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';
import { deriveObjects } from '../../../src/harness/measure/capacity/sources/from-profile.ts';
import { runCli } from '../../support/cli.ts';
import { HEALTHY_MEMBER, simulatedRun } from '../../support/simulated-run.ts';

const output = mkdtempSync(join(tmpdir(), 'etcdmark-credits-'));
afterAll(() => rmSync(output, { recursive: true }));

const healthy = simulatedRun({ durationS: 10, requestsPerS: 100, troubleAtS: Infinity, members: [HEALTHY_MEMBER] });

async function run(line: string) {
  const workload = async ({ profile, spec: { diskModel } }, { onlyThresholds }) =>
    runResult({
      ...healthy,
      profile: { ...healthy.profile, name: profile.name, thresholds: profile.thresholds },
      cluster: { parameters: profile.set },
      facts: { objects: deriveObjects(profile, {}), onlyThresholds },
      target: { ...healthy.target, diskModel },
      ...(onlyThresholds && { leases: { expired: 1 } }),
    });
  const args = `run mixed-read-write --members 1 --set keys=50 --set reads=0 --json ${line}`.split(' ');
  const { exitCode, stdout } = await runCli([...args, '--output', output], { measurers: { workload } });
  return { exitCode, ...JSON.parse(stdout) };
}

it('fails a run that would exhaust the credits', async () => {
  const { exitCode, text } = await run('--disk-model gp2:10GiB --set rate=200');
  expect([exitCode, text]).toEqual([99, expect.stringContaining('burst credits')]);
});

it('fails only that disk among several', async () => {
  const { disks } = await run('--disk-model gp2:10GiB,gp3 --set rate=200');
  expect(disks.map(({ run }) => run.verdict)).toEqual(['fail', 'pass']);
});

it('fails the points of a sweep that would exhaust them', async () => {
  const { points } = await run('--disk-model gp2:10GiB --sweep rate=2,200');
  expect(points.map(({ verdict }) => verdict)).toEqual(['pass', 'fail']);
});

it('lists each ignored check once with --only-thresholds', async () => {
  const { exitCode, warnings } = await run('--disk-model gp2:10GiB --set rate=200 --only-thresholds');
  expect([exitCode, warnings.filter(({ code }) => code === 'not-judged').length]).toEqual([0, 2]);
});

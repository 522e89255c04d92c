/** Every command gives the same maintenance times for the same database and disk. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';
import { render } from '../../../src/harness/index.ts';
import { runbookText } from '../../../src/harness/results/runbook.ts';
import { writeRunbook } from '../../../src/harness/jobs/operations/runbook/runbooks.ts';
import { roughTimeText } from '../../../src/harness/results/run/describe.ts';
import { runCli } from '../../support/cli.ts';
import { recordedTree } from '../../support/recorded-tree.ts';
import { HEALTHY_MEMBER, simulatedRun } from '../../support/simulated-run.ts';
import { formulaRunner } from '../rules/disk/formula-disk.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-test-'));
afterAll(() => rmSync(folder, { recursive: true }));

const measurers = {
  probe: () => ({ tree: recordedTree({ files: {}, links: {} }), runner: formulaRunner({}), watchBeforeMs: 0 }),
  workload: ({ profile: { name }, disk }) => {
    const run = simulatedRun({
      durationS: 10,
      requestsPerS: 100,
      troubleAtS: Infinity,
      members: [HEALTHY_MEMBER],
      disk,
    });
    return Promise.resolve(runResult({ ...run, profile: { ...run.profile, name } }));
  },
};
const json = async (...argv: string[]) => JSON.parse((await runCli([...argv, '--json'], { measurers })).stdout);
const timesOf = (times) =>
  ['restartS', 'defragmentS', 'catchUpS', 'restoreS'].map((key) => times[key].value.toFixed(3));
const planFor = (...flags: string[]) =>
  json('plan', '--nodes=20', '--database-size=4GB', '--quota=8GiB', '--growth=0', ...flags);

it('gives one set of times in probe, assess and plan', async () => {
  const [model, planFile] = [join(folder, 'disk.json'), join(folder, 'plan.json')];
  const cluster = ['--nodes=20', '--database-size=4GB'];
  const probe = await json('probe', folder, ...cluster, '--save-model', model);
  const assessment = await json('assess', folder, ...cluster, '--output', join(folder, 'results'));
  // A probe assumes the snapshot count of etcd 3.6.
  const plan = await planFor('--disk', model, '--etcd-version=3.6');
  expect(probe.maintenance.disk.isAssumed).toBeUndefined();
  for (const times of [assessment.disk.maintenance, plan.maintenance, plan.order.maintenance])
    expect(timesOf(times)).toEqual(timesOf(probe.maintenance));
  const shown = await Promise.all(
    [probe, assessment, plan].map(async (result) => {
      const figures = (await render(result, 'markdown')).match(/^\| Restart after a reboot.*/gm);
      return [...new Set(figures)].sort();
    }),
  );
  expect(shown[0]).toHaveLength(1);
  expect(shown).toEqual([shown[0], shown[0], shown[0]]);

  const sparse = await planFor('--disk', model, '--database-in-use=100MB');
  writeFileSync(planFile, JSON.stringify(sparse));
  expect(timesOf((await json('probe', folder, '--plan', planFile)).maintenance)).toEqual(timesOf(sparse.maintenance));
});

it.each([
  [100e6, 1.2],
  [3.9e9, 41.6],
])('gives one set of times in plan and runbooks, with %i bytes of a 4 GB file in use', async (inUseBytes, pauseS) => {
  const plan = await planFor('--disk=gp3', `--database-in-use=${inUseBytes / 1e6}MB`);
  for (const { defragmentS } of [plan, plan.order, plan.maintenance]) expect(defragmentS.value).toBeCloseTo(pauseS, 1);
  const status = { version: '3.6.16', revision: 1, appliedIndex: 1, databaseBytes: 4e9, inUseBytes, alarms: [] };
  const members = [1, 2, 3].map((i) => ({
    name: `etcd-${i}`,
    id: `a${i}`,
    endpoint: `http://192.0.2.${i}:2379`,
    clientUrls: [`http://192.0.2.${i}:2379`],
    peerUrls: [`http://192.0.2.${i}:2380`],
    isLearner: false,
    status: { ...status, isLeader: i === 1 },
  }));
  const state = { members, access: {}, sharedFlags: [], dataDirectory: '/var/lib/etcd' };
  const inputs = {
    add: [],
    token: 't',
    member: 'etcd-2',
    snapshot: { path: 'backup.db', revision: 1, fileBytes: 4e9 },
  };
  for (const [name, key] of Object.entries({
    defragment: 'defragmentS',
    'replace-member': 'catchUpS',
    restore: 'restoreS',
  })) {
    const text = runbookText(writeRunbook(name, state, inputs)).replaceAll(/[\s#]+/g, ' ');
    expect(text).toContain(`about ${roughTimeText(plan[key].value)}`);
    expect(text).toContain('assume 125 MiB/s');
  }
});

it('gives each compared disk its own pause, and caps a volume at the speed of its instance', async () => {
  const {
    disks: [gp3, nvme],
  } = await planFor('--disk=gp3,nvme-plp');
  expect(gp3.defragmentPauseS).toBeGreaterThan(2 * nvme.defragmentPauseS);
  const capped = await planFor('--disk=gp3', '--instance=m5.large');
  expect(capped.maintenance.disk.writeBytesPerS).toBeLessThan(100 * 2 ** 20);
});

it('warns in a plan’s summary if a restart exceeds the startup deadline', async () => {
  const summaryOn = async (disk: string) =>
    render(await planFor(`--disk=${disk}`), 'text', { summary: true, width: 300 });
  expect(await summaryOn('nvme-plp:10MiB/s')).toMatch(/startup\s+probe/);
  expect(await summaryOn('gp3')).not.toMatch(/startup\s+probe/);
});

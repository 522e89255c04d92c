/** The smallest quota limits a cluster, and no advice lowers the largest. */
import { describe, expect, it } from 'vitest';
import { GIB, MIB } from '../../../src/common/base/byte-units.ts';
import { runResult } from '../../../src/harness/assemble/run.ts';
import { capacityFacts, computeTrend, deriveObjects, withTrend } from '../../../src/harness/capacity/index.ts';
import { clusterQuota } from '../../../src/harness/judge/member-quotas.ts';
import { loadProfile } from '../../../src/harness/profiles/load.ts';
import { planSettingsText, withTestedQuota } from '../../../src/harness/report/describe/plan/settings.ts';
import { workloadFromPlan } from '../../../src/harness/tasks/disk/probed-load.ts';
import { runCli } from '../../support/cli.ts';
import { buildRun } from '../../support/run-builder.ts';
import { fileSaver, planned } from './planned.ts';

const save = fileSaver();
const objects = deriveObjects(loadProfile('steady-state'), {});

function trendOf(quotas) {
  const members = quotas.map((quotaBytes, i) => ({
    name: `m${i}`,
    scrapes: [],
    readings: [1, 2].map((t) => ({
      member: `m${i}`,
      atMs: t * 60_000,
      values: { dbSizeBytes: MIB, proposalsApplied: t, quotaBytes },
    })),
  }));
  return computeTrend({ fromMs: 0, toMs: 120_000, stepS: 60, warnings: [], members });
}

function runWith(quotaBytes, largestQuotaBytes, server = {}) {
  const built = buildRun({ name: 'steady-state', kind: 'endpoints', durationS: 2 });
  const run = {
    ...built,
    target: { ...built.target, members: 3, settings: { quotaBackendBytes: quotaBytes }, largestQuotaBytes },
    server: { ...built.server, dbSizeBytes: 30 * MIB, dbSizeStartBytes: 30 * MIB, dbInUseBytes: 30 * MIB, ...server },
  };
  return runResult({ ...run, facts: capacityFacts(run, objects) });
}

const fileOf = (run) => save('run.json', JSON.stringify(run));
const row = (plan, name) => plan.answer.rows.find(({ resource }) => resource === name);

it.each([
  [[2 * GIB, 2 * GIB, 2 * GIB], 2 * GIB, undefined, 3],
  [[2 * GIB, 16 * MIB, 10 * GIB], 16 * MIB, 10 * GIB, 3],
  [[undefined, 16 * MIB, undefined], 16 * MIB, undefined, 1],
  [[-1, 4 * GIB, -1], 4 * GIB, undefined, 3],
  [[undefined, undefined, undefined], undefined, undefined, 0],
])('reads the quotas %j from Prometheus', (quotas, quotaBytes, largestQuotaBytes, read) => {
  expect(withTrend(undefined, trendOf(quotas)).present).toEqual({
    fileBytes: MIB,
    quotaBytes,
    largestQuotaBytes,
    quotaReports: { read, members: 3 },
  });
});

it.each([
  ['ignores it if every member was read', [2, 2, 2], [1, 2, 2], [2, undefined, 3]],
  ['takes a smaller quota of an unread member from it', [2, undefined, undefined], [2, 1, 4], [1, 4, 3]],
  ['keeps a smaller quota that it lacks', [1, undefined, undefined], [2], [1, 2, 1]],
])('with both --endpoints and Prometheus, %s', (_name, now, earlier, expected) => {
  const observed = { kinds: [], source: '', sizeSpread: 1, rateSpread: 1, present: clusterQuota(now) };
  const { quotaBytes, largestQuotaBytes, quotaReports } = withTrend(observed, trendOf(earlier)).present;
  expect([quotaBytes, largestQuotaBytes, quotaReports.read, quotaReports.members]).toEqual([...expected, 3]);
});

describe('a run on members with different quotas', () => {
  it('gets a plan that fails on the smallest, and raises it to the largest', async () => {
    const plan = await planned('--run', fileOf(runWith(32 * MIB, 12 * GIB)));
    expect(plan.verdict).toBe('fail');
    expect(row(plan, 'quotaBytes')).toMatchObject({ has: 32 * MIB, state: 'short' });
    expect(plan.outlook.steps).toMatchObject([{ command: `--quota-backend-bytes=${12 * GIB}` }]);
    expect(plan.outlook.steps[0].text).not.toContain('already larger');
    expect(plan.warnings.join()).toContain('range from 32 MiB to 12 GiB');
  });

  it('passes if the smallest is enough and the volume holds the largest', async () => {
    const file = fileOf(runWith(2 * GIB, 8 * GIB));
    const [small, large] = [
      await planned('--run', file, '--disk=gp3:10GiB'),
      await planned('--run', file, '--disk=gp3:20GiB'),
    ];
    expect([row(small, 'quotaBytes').state, row(small, 'sizeBytes').state]).toEqual(['fits', 'short']);
    expect(large.verdict).toBe('pass');
    expect(workloadFromPlan(large).database.quotaBytes).toBe(8 * GIB);
    for (const plan of [small, large]) expect(planSettingsText(plan, 'flags')).toContain(`bytes=${8 * GIB}\n`);
  });

  it('is advised to set the largest, with or without a stored sizing', async () => {
    const run = runWith(2 * GIB, 12 * GIB);
    for (const stored of [run, { ...run, facts: { objects } }]) {
      const { stdout } = await runCli(['advise', fileOf(stored), '--format=flags']);
      expect(stdout).toContain(`--quota-backend-bytes=${12 * GIB}\n`);
    }
    const earlier = withTestedQuota(await planned('--nodes=20', '--disk=gp3'), [run]);
    expect(planSettingsText(earlier, 'flags')).toContain(`--quota-backend-bytes=${12 * GIB}\n`);
  });

  it('lets --quota replace both, with a warning while a member has less', async () => {
    const plan = await planned('--run', fileOf(runWith(64 * MIB, 12 * GIB)), '--quota=2GiB', '--disk=gp3:10GiB');
    expect(plan.verdict).toBe('pass');
    expect(plan.warnings).toEqual([expect.stringContaining('a member reports only 64 MiB')]);
  });
});

it('says that it assumes the quota of an unread member, and does not overwrite it', async () => {
  const file = fileOf(runWith(2 * GIB, undefined, { unseenMembers: ['m3'] }));
  const plan = await planned('--run', file);
  expect(plan.current.quotaBytes).toEqual({ value: 2 * GIB, origin: 'assumed' });
  expect(plan.warnings).toEqual([expect.stringContaining('Only 2 of 3 members')]);
  expect(planSettingsText(plan, 'flags')).not.toMatch(/^--quota/m);
  expect((await planned('--run', file, '--quota=2GiB')).warnings).toEqual([]);
});

it('does not advise lowering the quota of an unread member', async () => {
  const plan = await planned('--run', fileOf(runWith(32 * MIB, undefined, { unseenMembers: ['m3'] })));
  expect(plan.verdict).toBe('fail');
  expect(plan.outlook.steps.find(({ id }) => id === 'raise-quota').text).toContain('unless it is already larger');
});

it('has no warning about equal quotas', async () => {
  const plan = await planned('--run', fileOf(runWith(2 * GIB, undefined)));
  expect([plan.current.quotaBytes.origin, plan.warnings]).toEqual(['observed', []]);
});

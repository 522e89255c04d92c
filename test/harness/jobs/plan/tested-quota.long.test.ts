/** Advice keeps a quota that the user gave to the members of a run. */
import { describe, expect, it } from 'vitest';
import { runResult } from '../../../../src/harness/rules/run/run.result.ts';
import { capacityFacts } from '../../../../src/harness/measure/capacity/sources/from-run.ts';
import { deriveObjects } from '../../../../src/harness/measure/capacity/sources/from-profile.ts';
import { render } from '../../../../src/harness/index.ts';
import { loadProfile } from '../../../../src/harness/workload/profiles/load.ts';
import { SETTING_FORMATS } from '../../../../src/harness/report/setting-formats.ts';
import type { Run, Sizing } from '../../../../src/harness/results/run/index.ts';
import { bundleAssessment } from '../../../../src/harness/store/bundles.ts';
import { diskComparison } from '../../../../src/harness/jobs/disk/grid.ts';
import { runCli } from '../../../support/cli.ts';
import { buildRun } from '../../../support/run-builder.ts';
import { fileSaver, planned } from './planned.ts';

const GIB = 2 ** 30;
const save = fileSaver();
const fileOf = (run: Run): string => save('run.json', JSON.stringify(run));
const objects = deriveObjects(loadProfile('event-flood'), {});

function runWith(quotaGiB: number, changes: Partial<Run['target']> = {}): Run {
  const built = buildRun({ name: 'event-flood', kind: 'etcd', durationS: 2 });
  const run = { ...built, target: { ...built.target, settings: { quotaBackendBytes: quotaGiB * GIB }, ...changes } };
  return runResult({ ...run, facts: capacityFacts(run, objects) });
}

/** Up to 1.5.0, a run with a 12 GiB quota stored a recommendation of 8 GiB. */
function storedRun(): Run {
  const run = runWith(12);
  const recommendations = run.recommendations.map((advised) =>
    advised.unit === 'bytes' ? { ...advised, recommended: 8 * GIB, answer: 'change' as const } : advised,
  );
  return { ...run, facts: runWith(2).facts, recommendations };
}

function comparisonWith(quotaGiB: number, changes: Partial<Run['target']> = {}) {
  const run = runWith(quotaGiB, { diskModel: 'io2', ...changes });
  return diskComparison({ disks: [{ model: 'io2', run, verdict: 'pass' }] }, ['io2']);
}

/** The distinct quotas in configuration snippets, in GiB. */
function snippetQuotas(text: string): number[] {
  return [...new Set([...text.matchAll(/quota.backend.bytes\D{1,30}(\d{10,})/gi)].map(([, n]) => Number(n) / GIB))];
}

describe.each([
  ['the default quota', runWith(2), 8],
  ['a quota of 4 GiB', runWith(4), 8],
  ['a quota of 12 GiB', runWith(12), 12],
  ['a quota of 12 GiB and a lower stored recommendation', storedRun(), 12],
  ['a quota of 12 GiB and no stored sizing', { ...storedRun(), facts: { objects } }, 12],
  ['a quota that etcdmark raised', runWith(12, { isQuotaRaised: true }), 8],
])('a run with %s', (_name, run, quotaGiB) => {
  it(`gets ${quotaGiB} GiB in configuration snippets`, async () => {
    for (const format of SETTING_FORMATS.filter((name) => name !== 'openshift')) {
      const { stdout } = await runCli(['advise', fileOf(run), '--format', format]);
      expect(snippetQuotas(stdout), format).toEqual([quotaGiB]);
    }
  });

  it(`gets ${quotaGiB} GiB and a volume for it from advise and plan --run`, async () => {
    const advice = JSON.parse((await runCli(['advise', fileOf(run), '--json'])).stdout) as { sizing: Sizing };
    const { order } = await planned('--run', fileOf(run), '--provider=aws');
    for (const { quotaBytes, minVolumeBytes, walBytes } of [advice.sizing, order.sizing])
      expect([quotaBytes, minVolumeBytes]).toEqual([quotaGiB * GIB, 2 * quotaGiB * GIB + walBytes]);
  });

  it(`gets ${quotaGiB} GiB in reports, even beside an earlier plan`, async () => {
    for (const result of [run, bundleAssessment([run], await planned('--nodes=20', '--disk=gp3'))])
      expect(snippetQuotas(await render(result, 'html'))).toEqual([quotaGiB]);
  });
});

it.each([
  [2, /Quota +8 GiB \(or more\)/],
  [4, /Quota +8 GiB \(now 4 GiB\)/],
  [12, /Quota +12 GiB \(current\)/],
])('compares the recommendation with a tested quota of %i GiB', async (quotaGiB, row) => {
  const run = runWith(quotaGiB);
  expect(await render(run, 'text')).toMatch(row);
});

it('lets --quota override the quota of a run', async () => {
  const plan = await planned('--run', fileOf(runWith(12)), '--disk=gp3', '--quota=8GiB');
  expect([plan.presentQuotaBytes, plan.order.sizing.quotaBytes]).toEqual([8 * GIB, 8 * GIB]);
});

describe('the plan of a disk comparison', () => {
  it.each([
    [2, false, 2 * GIB, 8],
    [12, false, 12 * GIB, 12],
    [12, true, null, 8],
  ])('accounts for a quota of %i GiB (raised by etcdmark: %s)', (testedGiB, isQuotaRaised, presentBytes, quotaGiB) => {
    const { presentQuotaBytes, order } = comparisonWith(testedGiB, { isQuotaRaised }).plan!;
    expect([presentQuotaBytes, order.sizing.quotaBytes]).toEqual([presentBytes, quotaGiB * GIB]);
    expect(order.sizing.currentQuotaBytes).toBeUndefined();
  });

  it('keeps a tested quota that 1.5.0 did not plan for', async () => {
    const plan = { ...comparisonWith(2).plan!, presentQuotaBytes: null };
    const page = await render({ ...comparisonWith(12), plan }, 'html');
    expect(snippetQuotas(page)).toEqual([12]);
    expect(page.replaceAll(/<[^>]*>/g, '')).toMatch(/This quota needs a 30\sGiB volume/);
  });
});

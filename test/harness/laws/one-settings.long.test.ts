/** Equal inputs give equal settings in every command. Only the rendered tables and flags are compared. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { render } from '../../../src/harness/index.ts';
import { withCapacity } from '../../../src/harness/jobs/benchmark/run-capacity.ts';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';
import { runCli } from '../../support/cli.ts';
import { recordedTree } from '../../support/recorded-tree.ts';
import { HEALTHY_MEMBER, simulatedRun } from '../../support/simulated-run.ts';
import { formulaRunner } from '../rules/disk/formula-disk.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-test-'));
afterAll(() => rmSync(folder, { recursive: true }));

const measurers = {
  probe: () => ({ tree: recordedTree({ files: {}, links: {} }), runner: formulaRunner({}), watchBeforeMs: 0 }),
  workload: (load, args) => {
    const { disk, facts, profile } = load;
    const run = simulatedRun({
      durationS: 10,
      requestsPerS: 100,
      troubleAtS: Infinity,
      members: [HEALTHY_MEMBER],
      disk,
    });
    const target = { kind: 'bundled', members: 3, version: '3.6.0' };
    const measured = { ...run, target, facts, profile: { ...run.profile, name: profile.name } };
    return Promise.resolve(withCapacity(runResult(measured), load, args));
  },
};

async function json(...argv: string[]) {
  const { stdout, stderr } = await runCli([...argv, '--json'], { measurers });
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout);
}

async function shown(result) {
  const text = (await render(result, 'markdown')).replaceAll('\u00a0', ' ');
  const rows = text.matchAll(
    /^\| (Heartbeat|Election timeout|Quota|Retention|Snapshot count|Memory) \| ([^(|]+?)(?: \([^|]*)? \| [^|]+ \|$/gm,
  );
  return {
    database: /settings for a (.*?) database/.exec(text)![1],
    maintained: /^\| Database size \| (.*?) \|/m.exec(text)?.[1],
    ...Object.fromEntries([...rows].map(([, label, value]) => [label, value])),
  };
}

const inputs = fc.record({
  profile: fc.constantFrom('event-flood', 'ci-200-jobs', 'kubectl-apply-storm'),
  rttMs: fc.constantFrom(undefined, 2, 40, 130),
  // A run adds its workload to the given database, so a size below the workload's own is not the same input.
  databaseSize: fc.constantFrom(undefined, '2500MB', '4GB'),
});

it('gives equal settings in probe, assess, run, advise and a plan without growth', async () => {
  const law = fc.property(inputs, async ({ profile, rttMs, databaseSize }) => {
    const given = [rttMs && `--peer-rtt-ms=${rttMs}`, databaseSize && `--database-size=${databaseSize}`].filter(
      Boolean,
    );
    const output = ['--output', mkdtempSync(join(folder, 'results-'))];
    const planned = await shown(await json('plan', '--profile', profile, ...given, '--growth=0'));
    expect(Object.keys(planned)).toEqual(expect.arrayContaining(['Heartbeat', 'Election timeout', 'Quota', 'Memory']));
    expect(planned.maintained).toBe(planned.database);
    const run = await json('run', profile, ...given, ...output);
    const file = join(folder, 'run.json');
    writeFileSync(file, JSON.stringify(run));
    expect({
      probe: await shown(await json('probe', folder, '--profile', profile, ...given)),
      assess: await shown(await json('assess', folder, '--profile', profile, ...given, ...output)),
      run: await shown(run),
      advise: await shown(await json('advise', file)),
    }).toEqual({
      probe: planned,
      assess: planned,
      run: { ...planned, maintained: undefined },
      advise: { ...planned, maintained: undefined },
    });
  });
  const examples = [[{ profile: 'ci-200-jobs', rttMs: 130, databaseSize: '1200MB' }]];
  await fc.assert(law, { numRuns: Number(process.env['LAW_RUNS'] ?? 2), endOnFailure: true, examples });
});

it.each([['--nodes=400'], ['--nodes=150', '--database-size=1200MB']])(
  'gives a probe the settings of a plan without growth for %s %s',
  async (...cluster) => {
    const planned = await shown(await json('plan', ...cluster, '--growth=0'));
    expect(await shown(await json('probe', folder, ...cluster))).toEqual(planned);
  },
);

it('sizes the default assessment for its largest workload, and not for the probe’s database', async () => {
  const assessment = await json('assess', folder, '--output', join(folder, 'default'));
  const planned = await shown(await json('plan', '--profile=event-flood', '--growth=0'));
  expect(await shown(assessment)).toEqual(planned);
  expect(await render(assessment, 'text')).toContain(`for a ${planned.database} database (event-flood)`);
});

it('says whether the database of a probe includes growth', async () => {
  const title = async (...argv: string[]) =>
    /settings for a .* database(.*)/.exec(
      (await render(await json('probe', folder, ...argv), 'text')).replaceAll('\u00a0', ' '),
    )![1];
  const file = join(folder, 'plan.json');
  writeFileSync(file, JSON.stringify(await json('plan', '--nodes=150')));
  expect(await title('--nodes=150')).toBe(' without growth');
  expect(await title('--plan', file)).toMatch(/^ by \w{3} \d{4}$/);
});

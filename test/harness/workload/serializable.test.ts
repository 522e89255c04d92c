/** A written `serializable: false` is kept, and equals an omitted one. */
import { expect, it } from 'vitest';
import { profileValues } from '../../../src/harness/measure/runner/profile-values.ts';
import { parseProfile } from '../../../src/harness/workload/index.ts';
import { runCli } from '../../support/cli.ts';
import { buildRun } from '../../support/run-builder.ts';
import { fileSaver } from '../jobs/plan/planned.ts';

const save = fileSaver();

const gets = (serializable) => ({
  schemaVersion: 1,
  name: 'gets',
  description: 'A few gets',
  phases: [{ name: 'usual', kind: 'hold', duration: '1s' }],
  objects: { setting: { resource: 'settings', count: 50, preload: 50, size: '1kB' } },
  sources: [
    { name: 'gets', model: 'get', object: 'setting', serializable, arrivals: { kind: 'constant', rate: '20/s' } },
  ],
});

const valuesOf = (serializable) => profileValues(parseProfile(gets(serializable), 'gets.yaml'));

it('stays in the JSON of a profile and of a run', async () => {
  const { stdout } = await runCli(['profiles', 'show', save('gets.yaml', JSON.stringify(gets(false))), '--json']);
  expect(JSON.parse(stdout).sources[0].serializable).toBe(false);
  expect(valuesOf(false)['sources.gets.serializable']).toBe('false');
});

it.each([
  [false, undefined, false],
  [undefined, false, false],
  [false, true, true],
])('compares %s with %s as a change: %s', async (before, after, isChange) => {
  const files = [before, after].map((serializable, i) => {
    const run = buildRun({ durationS: 3 });
    return save(
      `${i}.json`,
      JSON.stringify({ ...run, id: `${i}`, profile: { ...run.profile, values: valuesOf(serializable) } }),
    );
  });
  const { stdout, stderr } = await runCli(['compare', ...files, '--json']);
  expect(`${stdout}${stderr}`.includes('sources.gets.serializable')).toBe(isChange);
});

it('does not hide a real edit that follows it', async () => {
  const files = [{ 'sources.gets.serializable': 'false', 'watches.all.count': 1 }, { 'watches.all.count': 100 }].map(
    (values, i) => {
      const run = buildRun({ durationS: 3 });
      return save(`${i}.json`, JSON.stringify({ ...run, id: `${i}`, profile: { ...run.profile, values } }));
    },
  );
  const { stdout, stderr } = await runCli(['compare', ...files, '--json']);
  expect(`${stdout}${stderr}`).toContain("the profile's watches.all.count");
});

import { expect, it } from 'vitest';
import { dropOverridden, resolveSettings } from '../../../src/harness/cli/settings.ts';
import { callTask } from '../../../src/harness/jobs/call.ts';
import { YOUR_CLUSTER } from '../../../src/harness/measure/setup/options/your-cluster.ts';

const command = { name: 'plan', options: YOUR_CLUSTER };

it.each([
  ['jobs: 1e3', {}, [], ['jobs=1000']],
  ['jobs: 5\nset: { system: argo }', {}, [], ['jobs=5', 'system=argo']],
  ['jobs: 5\nplan: { set: { jobs: 6 } }', {}, [], ['jobs=6']],
  ['set: { jobs: 5 }', { ETCDMARK_JOBS: '7' }, [], ['jobs=7']],
  ['jobs: 5', { ETCDMARK_JOBS: '' }, [], []],
  ['jobs: 5', {}, ['--set', 'jobs=8'], []],
  ['set: { jobs: 5, system: argo }', {}, ['--jobs', '8'], ['system=argo']],
])(
  'treats jobs and set.jobs as one setting across the file %j, environment %j and arguments %j',
  (fileText, env, argv, pairs) => {
    const all = resolveSettings({ env, fileText, command, commands: [command], globalOptions: {} });
    const { settings } = dropOverridden(all, argv, YOUR_CLUSTER);
    expect(settings.map(({ word }) => word)).toEqual(pairs.map((pair) => `--set=${pair}`));
  },
);

it('passes the library option jobs as a profile parameter', async () => {
  const set = await callTask('plan', YOUR_CLUSTER, { jobs: 5, set: { system: 'argo' } }, async (args) => args.set);
  expect(Object.fromEntries(set)).toEqual({ jobs: '5', system: 'argo' });
});

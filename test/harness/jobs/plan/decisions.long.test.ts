/** What a plan decides from assumptions, estimates and rounded sizes. */
import { expect, it } from 'vitest';
import { GIB } from '../../../../src/common/base/byte-units.ts';
import { Forecast } from '../../../../src/harness/jobs/plan/solve/forecast.ts';
import { render } from '../../../../src/harness/index.ts';
import type { Version2Plan } from '../../../../src/harness/results/plan.ts';
import { planned } from './planned.ts';

const plan = (args: string) => planned(...args.split(' '));
const row = ({ answer }: Version2Plan, name: string) => answer.rows.find(({ resource }) => resource === name)!;
const steps = ({ answer }: Version2Plan) => answer.actions.map(({ id }) => id);
const summary = async (result: Version2Plan) => (await render(result, 'text', { summary: true })).replace(/\s+/g, ' ');

it.each(['--nodes 1300 --instance m6i.4xlarge --disk gp3', '--nodes 600 --disk gp3 --quota 2GiB --growth 5%'])(
  'judges the unmeasured database of %s by its high estimate',
  async (args) => {
    const result = await plan(args);
    expect([row(result, 'quotaBytes').state, result.reason]).toEqual(['unknown', 'measure-first']);
    expect(steps(result)).toContain('measure-database');
  },
);

it('passes no later raise that only an estimate dates', async () => {
  const result = await plan('--nodes 720 --disk gp3 --quota 2GiB --growth 5%');
  expect([row(result, 'quotaBytes').state, result.reason]).toEqual(['tight', 'measure-first']);
  expect(steps(result)).toEqual(['measure-database', 'raise-quota']);
});

it.each(['gp3:10GiB', 'gp3:6GiB'])('raises a quota only as far as needed, and does not fail %s', async (disk) => {
  const result = await plan(`--nodes 1400 --disk ${disk} --quota 2GiB`);
  expect([result.verdict, result.order.sizing.quotaBytes]).toEqual(['inconclusive', 4 * GIB]);
});

it('gives the same steps if the assumed quota is stated', async () => {
  const args = '--nodes 350 --database-size 1.4GiB --growth 3% --disk gp3:10GiB';
  expect(steps(await plan(args))).toEqual(steps(await plan(`${args} --quota 2GiB`)));
});

it.each(['--quota 2GiB', '--disk gp3:20GiB --cpus 2 --memory 4GiB', '--quota 2GiB --auto-compaction-retention 0'])(
  'fails an etcd that nothing compacts, with %s',
  async (args) => {
    const result = await plan(`--object status=50:4kB:50/s ${args}`);
    expect([result.verdict, ...steps(result)]).toEqual(['fail', 'auto-compact']);
    expect(await summary(result)).toContain('the history fills 2 GiB in about 2 h 1 min');
  },
);

it('passes an order, which turns compaction on at setup', async () => {
  expect((await plan('--object status=50:4kB:50/s --provider aws')).verdict).toBe('pass');
});

it.each([
  ['--object routes=2000:2kB:1/s --auto-compaction-retention 1h --quota 2GiB --disk gp3:8GiB', 'fits'],
  ['--object settings=200:500B:1/min --auto-compaction-retention 1h --quota 64MB --members 1 --disk gp3:1GiB', 'fits'],
  ['--nodes 12 --quota 2GiB --disk gp3:6GiB', 'fits'],
  ['--nodes 100 --database-size 1GiB --growth 0% --quota 2GiB --disk gp3:5GiB', 'tight'],
])('judges the volume of %s by its unrounded need', async (args, state) => {
  const result = await plan(args);
  expect([row(result, 'sizeBytes').state, result.answer.state]).toEqual([state, state]);
});

it('names the quota in the headline, and omits a compaction that cannot avoid the raise', async () => {
  const result = await plan('--nodes 100 --database-size 1000MiB --quota 2GiB --growth 100MB/month');
  expect(steps(result)).toEqual(['raise-quota']);
  expect(await summary(result)).toContain('100 nodes need more quota by');
});

it('names the growth beside the size after the steps', async () => {
  const result = await plan(
    '--object routes=5000:2kB:10/s --database-size 2.1GB --database-in-use 400MB --quota 2GiB --growth 100MB/month',
  );
  expect(await summary(result)).toMatch(/GiB by \w+ \d+ after the steps, growing by 95.4 MiB per month/);
});

it.each([
  ['nodes=540', 21_000],
  ['nodes=540,pods=8000', 8_000],
])('scales the pods with --what-if %s', async (change, pods) => {
  expect((await plan(`--nodes 180 --pods 7000 --disk gp3 --what-if ${change}`)).target!.pods).toBe(pods);
});

it('keeps the timeouts of k3s', async () => {
  const result = await plan('--nodes 20 --distribution k3s --instance m5.large --peer-rtt-ms 30');
  expect(await summary(result)).toMatch(/Heartbeat +500 ms \(current\)[^]*Election timeout +5 s \(current\)/);
});

it.each([
  [2, ['A cluster of 2 members stops if either one fails. Use 3 members.']],
  [3, []],
  [4, ['A cluster of 4 members tolerates no more failures than one of 3. Use an odd number of members.']],
])('warns of %i members only if that number is even', async (members, warnings) => {
  expect((await plan(`--nodes 40 --disk gp3 --members ${members}`)).warnings).toEqual(warnings);
});

it.each(['2027-02-01', '2027-01-31', '2028-02-29'])('never dates a later time earlier, from %s', (today) => {
  const forecast = new Forecast({ months: 24, growthPerMonth: 0 }, Date.parse(today));
  const days = Array.from({ length: 2400 }, (_, i) => forecast.dayAfter(i / 100));
  expect(days).toEqual(days.toSorted());
});

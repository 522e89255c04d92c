import { expect, it, vi } from 'vitest';
import { runCli } from '../../support/cli.ts';
import { lazyPlan } from './lazy-plan.ts';
import { planned } from './planned.ts';

/** Reads each field by name, as a test does. */
function readLike(shape, plan) {
  if (shape === null || typeof shape !== 'object') return plan;
  if (Array.isArray(shape)) return Array.from(plan, (item, i) => readLike(shape[i], item));
  return Object.fromEntries(Object.keys(shape).map((key) => [key, readLike(shape[key], plan[key])]));
}

it.each([
  '--nodes=300 --disk=gp3,io2',
  '--jobs=200 --disk=gp3:10GiB --quota=8GiB --database-size=5GiB --instance=m6i.large --what-if=jobs=400',
  '--nodes=500 --provider=eks',
])('gives tests the fields that plan %s --json prints', async (line) => {
  const printed = JSON.parse((await runCli(['plan', ...line.split(' '), '--json'])).stdout);
  expect(readLike(printed, await planned(...line.split(' ')))).toEqual(printed);
  expect(JSON.parse(JSON.stringify(await planned(...line.split(' '))))).toEqual(printed);
});

it('computes the deprecated fields only once a test reads one', () => {
  const plan = { verdict: 'pass', order: { iops: 1 }, disks: [{ name: 'gp3' }] };
  const complete = vi.fn(() => ({ ...plan, limits: [] }));
  const lazy = lazyPlan(plan, complete);
  expect([lazy.verdict, lazy.order.iops, lazy.disks[0].name, complete.mock.calls.length]).toEqual([
    'pass',
    1,
    'gp3',
    0,
  ]);
  expect([lazy.limits, lazy.limits, complete.mock.calls.length]).toEqual([[], [], 1]);
});

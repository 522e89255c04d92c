/** The bars beside a report's checks: a bar shows the value, and its tick the limit or minimum. */
import { expect, it } from 'vitest';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';
import { runChecks } from '../../../src/harness/jobs/benchmark/report/checks.ts';
import { render } from '../../../src/harness/jobs/reports.ts';
import { buildProbe, buildRun } from '../../support/run-builder.ts';

const GIB = 2 ** 30;

it.each([
  ['pass', 80, 100],
  ['fail', 8, 35],
  ['fail', 0, 2],
])('draws the %s of %d GiB of free space, of which 16 are needed, %d%% long', async (verdict, freeGiB, width) => {
  const size = { id: 'size', verdict, text: 'Free space', measured: freeGiB * GIB, needed: 16 * GIB, unit: 'bytes' };
  const page = await render(buildProbe({ changes: { verdict, checks: [size] } }), 'html');
  expect(/Free space<\/th>.*?<rect y="3" width="(\d+)"/s.exec(page)?.[1]).toBe(`${width}`);
});

it.each([
  ['>', 0.5, 2],
  ['>=', 2, 0.5],
  ['<', 2, 0.5],
  ['<', 0.5, 2],
])('gives a threshold of %s %d times the throughput a share of %d', (comparison, factor, share) => {
  const run = buildRun({ durationS: 10 });
  const thresholds = [{ metric: 'total.ratePerS', comparison, value: factor * run.total.ratePerS }];
  const { checks } = runChecks(runResult({ ...run, profile: { ...run.profile, thresholds } }));
  expect(checks[0].share).toBeCloseTo(share);
});

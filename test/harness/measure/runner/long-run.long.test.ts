import { expect, it } from 'vitest';
import { createSlicer } from '../../../../src/harness/report/charts/run-over-time.ts';
import { render } from '../../../../src/harness/jobs/reports.ts';
import { spanEndS, MAX_SERIES_POINTS } from '../../../../src/harness/results/merged-series.ts';
import { parseRun, serializeRun } from '../../../../src/harness/results/run/index.ts';
import { simulatedRun, SYNCS_PER_S } from '../../../support/simulated-run.ts';

it('downsamples a two-hour run, but keeps its request and fsync counts and the time of its stall', async () => {
  const durationS = 7_200;
  const run = parseRun(serializeRun(simulatedRun({ durationS, requestsPerS: 8, troubleAtS: 3_701 })), 'run.json');
  expect(run.series.length).toBeLessThanOrEqual(MAX_SERIES_POINTS + 1);
  expect(run.samples!.length).toBeLessThanOrEqual(3 * (MAX_SERIES_POINTS + 1));
  expect(run.series.map(spanEndS)).toEqual([...run.series.slice(1).map(({ t }) => t), durationS]);
  expect(run.series.reduce((sum, { responseMs }) => sum + responseMs.count, 0)).toBe(8 * durationS);
  expect(new Set(createSlicer(run)(240).map(({ completedPerS }) => completedPerS))).toEqual(new Set([8]));
  expect(run.server.walFsyncs).toBe(3 * SYNCS_PER_S * durationS);
  expect(run.stalls).toMatchObject([{ atS: 3_701, durationMs: expect.closeTo(2_000, -1) as number }]);
  expect(await render(run, 'html')).toMatch(/Longest stalls[^]*1:01:41 h/);
});

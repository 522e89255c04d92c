/** Release 087bb78 stored every second of a run, however long it was. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { linearTop, logDomain } from '../../../../../src/harness/report/charts/axes.ts';
import { createSlicer } from '../../../../../src/harness/report/charts/run-over-time.ts';
import { emptyLatency, type Run } from '../../../../../src/harness/results/run/index.ts';
import { sum } from '../../../../../src/harness/base/stats/index.ts';
import { parseResult } from '../../../../../src/harness/store/parse-result.ts';

const SECONDS = 20 * 3_600;
const run = parseResult(
  readFileSync(join(import.meta.dirname, '../../../../golden/released/087bb78/run/run.json'), 'utf8'),
  'f',
) as Run;

it('computes axis ranges for a week of per-second values', () => {
  const values = Array.from({ length: 7 * 86_400 }, (_, i) => 1 + (i % 90));
  expect([logDomain(values), linearTop(values)]).toEqual([[1, 100], 100]);
});

it('loses no request or stall when downsampling a 20-hour run', () => {
  const { responseMs } = run.total;
  const series = Array.from({ length: SECONDS }, (_, t) => ({
    t,
    completed: { put: 2, get: 1 },
    errors: t % 2,
    responseMs: t % 10_000 === 0 ? responseMs : emptyLatency(),
  }));
  const slices = createSlicer({ ...run, series })(30);
  expect(slices.length).toBeLessThanOrEqual(30);
  expect(sum(slices, ({ spanS }) => spanS)).toBe(SECONDS);
  expect(slices.every(({ completedPerS, errorsPerS }) => completedPerS === 3 && errorsPerS === 0.5)).toBe(true);
  expect(sum(slices, (one) => one.responseMs.count)).toBe(8 * responseMs.count);
  expect(slices[0]!.responseMs.max).toBe(responseMs.max);
});

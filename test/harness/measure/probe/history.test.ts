import { expect, it } from 'vitest';
import { volumeHistory } from '../../../../src/harness/jobs/disk/report/probe-history.ts';
import { latencyFromDurations } from '../../../../src/harness/results/histogram.ts';
import { buildProbe } from '../../../support/run-builder.ts';

it('lists past probes of a volume chronologically, and marks latency changes', () => {
  const series = Array.from({ length: 12 }, (_, day) => {
    const walFsyncMs = latencyFromDurations(new Array<number>(1000).fill((day < 7 ? 1 : 5) + day / 100));
    const startedAt = `2026-01-${String(day + 1).padStart(2, '0')}T00:00:00.000Z`;
    return buildProbe({ changes: { walFsyncMs, startedAt } });
  });
  const rows = volumeHistory([...series].reverse());
  expect(rows.map((row) => row.startedAt.slice(8, 10))).toEqual(series.map((one) => one.startedAt!.slice(8, 10)));
  expect(rows.flatMap((row, i) => (row.moved === undefined ? [] : [i]))).toEqual([7]);
  expect(rows[7]!.moved!.toMs / rows[7]!.moved!.fromMs).toBeCloseTo(5, 0);
});

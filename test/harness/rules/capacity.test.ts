/** The quota of a run, on both sides of each limit. */
import { expect, it } from 'vitest';
import { quotaForRetry } from '../../../src/harness/rules/capacity.ts';
import { DEFAULT_THRESHOLDS } from '../../../src/harness/rules/thresholds.ts';
import { isNearQuota, minQuotaFor } from '../../../src/harness/rules/sizing.ts';
import { bundled, GIB, remote, setting } from './advised.ts';
import { server } from '../jobs/gate/rules/runs.ts';

it.each([
  [1.59, 0, 0, 2],
  [1.6, 0, 0, 4],
  [0, 1.6, 0, 4],
  [3.19, 0, 0, 4],
  [3.2, 0, 0, 8],
  [6.39, 0, 0, 8],
  [6.4, 0, 0, 10],
  [0.7, 0, 1, 1],
  [0.8, 0, 1, 2],
  [7.5, 0, 7.9, 10],
  [7.9, 0, 8, 8],
  [8, 0, 8, 12],
])(
  'for %d GiB of data, a %d GiB file and a %d GiB quota, requires a quota of %d GiB',
  (needed, file, quota, expected) => {
    expect(minQuotaFor(needed * GIB, { fileBytes: file * GIB, quotaBytes: quota * GIB })).toBe(expected * GIB);
  },
);

it('does not consider a database nearly full if its quota is unknown', () => {
  expect(isNearQuota(GIB, 0, DEFAULT_THRESHOLDS)).toBe(false);
});

it.each([
  [1, undefined, 'keep'],
  [1.7, undefined, 'change'],
  [null, undefined, 'change'],
  [1, 2, 'keep'],
  [1, 4, 'change'],
])('for a %s GiB database and a planned quota of %s GiB, advises to %s the current quota', (file, planned, answer) => {
  const run = server({ dbSizeStartBytes: 0, dbSizeBytes: file && file * GIB })(remote);
  expect(setting(run, 'quota-backend-bytes', { plannedQuotaBytes: planned && planned * GIB }).answer).toBe(answer);
});

it('recommends a larger quota if the workload’s expected database size exceeds the current one', () => {
  const run = server({ dbSizeStartBytes: 0, dbSizeBytes: GIB })(remote);
  expect(setting(run, 'quota-backend-bytes', { expectedDbBytes: 2.1 * GIB })).toMatchObject({
    answer: 'change',
    recommended: 4 * GIB,
  });
});

it.each([
  [undefined, 4],
  [5, 8],
])(
  'raises a 2 GiB quota for the retry of a run: an expected database of %s GiB gets a %d GiB quota',
  (expected, quota) => {
    expect(quotaForRetry({ run: bundled, facts: { expectedDbBytes: expected && expected * GIB } })).toBe(quota * GIB);
  },
);

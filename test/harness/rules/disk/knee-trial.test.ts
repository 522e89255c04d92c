import { expect, it } from 'vitest';
import { findDiskMiss } from '../../../../src/harness/jobs/disk/rules/knee-trial.ts';

const nearLimit = (measured) => ({
  checks: [{ id: 'wal-fsync', verdict: 'inconclusive', doubt: 'near-limit', unit: 'ms', measured, needed: 10 }],
});

it('judges a short trial near the limit by its measured value', () => {
  expect(findDiskMiss(nearLimit(9.8), false)).toBeUndefined();
  expect(findDiskMiss(nearLimit(10.2), false)).toMatchObject({ limit: 'disk', isClose: true });
});

it('does not confirm a load with a full trial that is only just within the limit', () => {
  expect(findDiskMiss(nearLimit(9.8), true)).toMatchObject({ limit: 'disk', isClose: true });
});

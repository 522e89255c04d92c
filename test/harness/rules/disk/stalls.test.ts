import { expect, it } from 'vitest';
import { isHostPause } from '../../../../src/harness/rules/disk/stalls.ts';

it.each([
  [3000, 2950, 'host'],
  [3000, 2000, 'disk'],
  [120, 30, 'disk'],
])('attributes a %i ms fsync that overlaps a %i ms pause to the %s', (durationMs, lateMs, owner) => {
  expect(isHostPause(durationMs, lateMs)).toBe(owner === 'host');
});

import { expect, it } from 'vitest';
import { groupDigits } from '../../../src/common/base/digits.ts';

it.each([0, 999, 1000, -1000, -100, 16_000, 1_234_567, 1234.5, 0.125])('groups %d as English does', (value) => {
  expect(groupDigits(value)).toBe(value.toLocaleString('en'));
});

it('leaves the decimals as they are', () => {
  expect(groupDigits('1234.567800')).toBe('1,234.567800');
});

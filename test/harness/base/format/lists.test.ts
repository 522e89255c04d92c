import { expect, it } from 'vitest';
import { listText } from '../../../../src/harness/base/format/lists.ts';

it.each([0, 1, 2, 3, 4])('joins %i items without a serial comma', (count) => {
  const items = new Set(['a', 'b', 'c', 'd'].slice(0, count));
  expect(listText(items)).toBe(new Intl.ListFormat('en-GB').format(items));
});

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { assertWithin, INPUT_LIMITS, limitText } from '../../../src/common/base/input-limits.ts';

it('has every limit that docs/reference/configuration.md lists', () => {
  const page = readFileSync(new URL('../../../docs/reference/configuration.md', import.meta.url), 'utf8');
  const rows = [...page.matchAll(/^\| (.*?) +\| (\d.*?) +\|$/gm)].map(([, what, limit]) => `${what}: ${limit}`);
  const limits = Object.values(INPUT_LIMITS).map((limit) => `${limit.what}: ${limitText(limit)}`);
  expect(rows).not.toEqual([]);
  expect(limits).toEqual(expect.arrayContaining(rows));
});

it('accepts an input at its limit, and rejects a larger input with an error that names the input and limit', () => {
  expect(() => assertWithin(INPUT_LIMITS.depth, 64, 'a.yaml')).not.toThrow();
  expect(() => assertWithin(INPUT_LIMITS.depth, 65, 'a.yaml')).toThrow(/^a.yaml is over the limit of 64 levels/);
});

import { join } from 'node:path';
import { expect, it } from 'vitest';
import { planned } from './planned.ts';

it('gives the growth up to the limit of a short search, although the disk needs a longer one', async () => {
  const plan = await planned('--jobs=5', `--disk=${join(import.meta.dirname, 'cases/short-search-model.json')}`);
  expect(plan.verdict).toBe('inconclusive');
  expect(plan.measuredLimit).toMatchObject({ growthFactor: expect.closeTo(1.525), day: expect.any(String) });
});

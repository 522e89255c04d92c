import { expect, it } from 'vitest';
import { assertWatchesFit } from '../../../../src/harness/measure/runner/index.ts';
import type { Profile } from '../../../../src/harness/workload/index.ts';

const HEAP_BYTES = 512 * 2 ** 20;
const withWatches = (...counts: number[]): Profile =>
  ({ name: 'many', watches: counts.map((count) => ({ count })) }) as unknown as Profile;

it('refuses more watches than fit in the Node.js heap, and says how to raise the heap limit', () => {
  expect(() => assertWatchesFit(withWatches(20_000), HEAP_BYTES)).not.toThrow();
  expect(() => assertWatchesFit(withWatches(250_000, 250_000), HEAP_BYTES)).toThrow(
    /many opens 500,000 watches, .*--max-old-space-size=\d+/,
  );
});

import { expect, it } from 'vitest';
import {
  countBytes,
  countRevocations,
  countWrites,
  coveringChains,
} from '../../../../src/harness/measure/probe/recipes/covering-chains.ts';
import { sum } from '../../../../src/harness/base/stats/index.ts';

const CYCLE_MS = 60_000;
const steady = (perS: number, bytes: number, endsWithRevocation = false) =>
  Array.from({ length: 60 * perS }, (_, i) => ({ atMs: (1000 * i) / perS, bytes: [bytes], endsWithRevocation }));

it('merging workloads’ write schedules returns the heaviest unchanged if no other exceeds any of its rates', () => {
  expect(coveringChains([steady(2, 500), steady(10, 900)], CYCLE_MS)).toEqual(steady(10, 900));
});

it('merging write schedules takes the maximum, not the sum, of their write, byte and lease revocation rates', () => {
  const chains = coveringChains([steady(100, 500), steady(10, 100_000), steady(20, 300, true)], CYCLE_MS);
  const rates = [countWrites, countRevocations, countBytes].map((measure) => sum(chains, measure) / 60);
  expect(rates).toEqual([100, 20, 10 * 100_000 + 90 * 250]);
  expect(chains).toEqual(chains.toSorted((a, b) => a.atMs - b.atMs));
});

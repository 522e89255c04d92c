import { expect, it } from 'vitest';
import { suiteRound, timeCpuSuite } from '../../../../src/harness/measure/runner/cpu-suite.ts';

it('keeps the CPU benchmark’s work unchanged, so that stored timings stay comparable', () => {
  const round = suiteRound();
  expect([round(), round()]).toEqual([2_007_643, 2_060_237]);
});

it('times the CPU benchmark with the given clock', () => {
  let nowMs = 0;
  expect(timeCpuSuite(() => (nowMs += 10))).toEqual({ meanMs: 10, p50Ms: 10, stdDevMs: 0 });
});

import { expect, it } from 'vitest';
import { decide } from '../../../../../src/harness/jobs/gate/rules/decide.ts';
import { defaultRules } from '../../../../../src/harness/jobs/gate/rules/metrics.ts';
import type { NextStep } from '../../../../../src/harness/jobs/gate/rules/next-step.ts';
import { describeDecision } from '../../../../../src/harness/jobs/gate/rules/decide.result.ts';
import { nextStepText } from '../../../../../src/harness/jobs/gate/rules/decide.messages.ts';

function undecided(length: number) {
  const pairs = Array.from({ length }, (_, i) => ({
    baseline: { writeP50Ms: 2 },
    candidate: { writeP50Ms: i % 2 ? 1 : 5 },
    diskMs: i % 2 ? 2 : 3,
  }));
  return describeDecision(decide({ pairs }, defaultRules()), length);
}

it('describes the noise of an inconclusive metric and of the disk, and stores no internal codes', () => {
  const { results, disk } = undecided(10);
  expect(disk).toEqual({
    verdict: 'inconclusive',
    moved: 0.5,
    text: 'Disk latency was noisy: fsync took 2 ms to 3 ms.',
  });
  expect(results[0]!.text).toMatch(/ is inconclusive: .* varied by 84.8% over 10 pairs\.$/);
  expect(Object.keys(results[0]!).filter((key) => key === 'id' || key === 'doubt')).toEqual([]);
  expect(undecided(9).disk.text).toMatch(/^Too few samples \(9\)/);
});

it.each<[NextStep, RegExp]>([
  [{ id: 'bisect', metrics: ['a', 'b'], profile: 'my load' }, /--profile 'my load' --bisect$/],
  [{ id: 'one-sided', metrics: ['a', 'b'], profile: undefined }, /action: off for a, b in --rules$/],
  [{ id: 'quieter', metrics: ['a', 'b', 'c', 'd', 'e'], profile: undefined }, /quieter .* for 5 metrics in --rules$/],
  [{ id: 'more-time', minutes: 20 }, /--time-budget 20m$/],
])('describes the next step %j', (step, text) => {
  expect(nextStepText(step)).toMatch(text);
});

import { expect, it } from 'vitest';
import { defaultRules } from '../../../../../src/harness/jobs/gate/rules/metrics.ts';
import { metricStatuses, nextPair } from '../../../../../src/harness/jobs/gate/rules/next-pair.ts';

/** The CPU time has these ratios in turn. Reads are equal, and measured only in the first pairs. */
function pairsOf(length: number, ratios: number[], readPairs = length) {
  return Array.from({ length }, (_, i) => {
    const reads = i < readPairs ? { readP50Ms: 1 } : {};
    return {
      baseline: { cpuMsPerWrite: 1, ...reads },
      candidate: { cpuMsPerWrite: ratios[i % ratios.length], ...reads },
    };
  });
}

const CPU = ['cpuMsPerWrite'];
const ALL = [...CPU, 'readP50Ms'];

it.each([
  ['first measures every metric', pairsOf(1, [1.3]), 0.1, ALL],
  ['then measures only the metric that seems to have regressed', pairsOf(2, [1.3]), 0.1, CPU],
  ['keeps measuring a suspected regression that nine pairs cannot yet confirm', pairsOf(9, [1.3], 2), 0.1, CPU],
  ['stops at a confirmed regression', pairsOf(10, [1.3], 2), 0.1, undefined],
  ['returns to all metrics if a suspected regression disappears', pairsOf(3, [1.03, 1.03, 0.97], 2), 0.1, ALL],
  ['measures the main metrics beside a suspect that one pair contradicts', pairsOf(4, [1.3, 1.3, 1.3, 1], 2), 0.1, ALL],
  ['measures that suspect alone once they have enough pairs', pairsOf(8, [1.3, 1.3, 1.3, 1], 6), 0.1, CPU],
  ['measures the main metrics beside a slowdown that recurs', pairsOf(20, [1, 3, 1, 1, 1], 2), 0.1, ALL],
  ['does not let one suspect metric starve the others', pairsOf(18, [1.08, 0.99], 2), 0.1, ALL],
  ['keeps measuring a suspected regression, even a small one', pairsOf(18, [1.08, 0.99]), 0.9, CPU],
  ['stops when all regressions are ruled out', pairsOf(6, [1]), 0.1, undefined],
  ['tries to rule out small regressions in the first half of its time', pairsOf(6, [1.05, 0.95]), 0.5, CPU],
  ['settles for a looser bound in the second half of its time', pairsOf(6, [1.05, 0.95]), 0.51, undefined],
  ['uses its whole time budget on a noisy host', pairsOf(6, [1.2, 0.8]), 1, CPU],
  ['ends when the time is up', pairsOf(6, [1.2, 0.8]), 1.01, undefined],
])('when scheduling its next baseline and candidate runs, the regression gate %s', (_, pairs, timeShare, metrics) => {
  expect(nextPair(metricStatuses(pairs, defaultRules()), pairs.length, timeShare)?.metrics).toEqual(metrics);
});

it.each([
  ['confirms the clearest regression first', 2, false, CPU],
  ['stops once the first is confirmed', 10, false, undefined],
  ['screens all metrics for longer in exhaustive mode', 5, true, ALL],
  ['goes on to confirm both in exhaustive mode', 6, true, ALL],
])('a regression gate that suspects two regressions %s', (_, length, isExhaustive, metrics) => {
  const pairs = pairsOf(length, [1.3]).map((one) => ({ ...one, candidate: { ...one.candidate, readP50Ms: 2 } }));
  expect(nextPair(metricStatuses(pairs, defaultRules()), length, 0.1, isExhaustive)?.metrics).toEqual(metrics);
});

it('in exhaustive mode, keeps measuring the other metrics after one has failed', () => {
  const statuses = metricStatuses(pairsOf(10, [1.3], 2), defaultRules());
  expect(nextPair(statuses, 10, 0.9, true)?.metrics).toEqual(['readP50Ms']);
});

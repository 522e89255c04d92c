import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { decide } from '../../../../../src/harness/jobs/gate/rules/decide.ts';
import { defaultRules, CLUSTER_METRICS } from '../../../../../src/harness/jobs/gate/rules/metrics.ts';
import { failedMetrics } from '../../../../../src/harness/jobs/gate/rules/ranking.ts';
import { nextRoundLoadS } from '../../../../../src/harness/jobs/gate/rules/rounds.ts';
import type { Pair } from '../../../../../src/harness/results/gate.ts';

const RULES = defaultRules(Object.keys(CLUSTER_METRICS));
const EQUAL = Object.fromEntries(RULES.map(({ metric }) => [metric, 1]));

/** `worse` rounds in which only the candidate stood still, and `better` ones in which only the baseline did. */
function rounds(count: number, worse: number, better = 0, stalledMs = 1_000): Pair[] {
  return Array.from({ length: count }, (_, i) => ({
    baseline: { ...EQUAL, stalledMsPerMin: i >= count - better ? stalledMs : 0 },
    candidate: { ...EQUAL, stalledMsPerMin: i < worse ? stalledMs : 0 },
  }));
}

const verdictOf = (all: readonly Pair[]) => decide({ rounds: all }, RULES).verdict;

it.each([
  [2, 0, 0, 'inconclusive'],
  [2, 2, 0, 'inconclusive'],
  [3, 0, 0, 'pass'],
  [3, 0, 3, 'pass'],
  [3, 1, 0, 'inconclusive'],
  [3, 1, 1, 'inconclusive'],
  [3, 2, 1, 'inconclusive'],
  [3, 3, 0, 'fail'],
  [8, 1, 0, 'inconclusive'],
  [9, 1, 0, 'pass'],
  [6, 3, 0, 'inconclusive'],
  [6, 3, 3, 'inconclusive'],
  [6, 5, 0, 'fail'],
  [12, 6, 0, 'inconclusive'],
  [12, 7, 0, 'fail'],
  [12, 5, 4, 'inconclusive'],
  [12, 2, 2, 'pass'],
])(
  'gives %i paired workload runs, with the candidate worse in %i and better in %i, the verdict %s',
  (count, worse, better, verdict) => {
    expect(verdictOf(rounds(count, worse, better))).toBe(verdict);
  },
);

it('does not pass a metric whose mean regression exceeds the threshold, even if each paired run is tolerable', () => {
  const writes = (...ratios: number[]): Pair[] =>
    ratios.map((ratio) => ({ baseline: { replicatedWriteP50Ms: 1 }, candidate: { replicatedWriteP50Ms: ratio } }));
  expect([verdictOf(writes(1.2, 1.5, 1.5)), verdictOf(writes(1.1, 1.1, 1.5))]).toEqual(['inconclusive', 'pass']);
});

it('passes stall time below twice the noise floor, and fails more, if the baseline has no stalls', () => {
  expect([149, 151].map((stalledMs) => verdictOf(rounds(3, 3, 0, stalledMs)))).toEqual(['pass', 'fail']);
});

it('does not pass a metric that the candidate lacks in some or all workload runs', () => {
  const without = (count: number): Pair[] =>
    rounds(3, 0).map((one, i) =>
      i < count ? { ...one, candidate: { ...one.candidate, expiryWaitMs: undefined } } : one,
    );
  expect([1, 3].map((count) => verdictOf(without(count)))).toEqual(['inconclusive', 'inconclusive']);
});

it.each([
  [0, 1_000_000, 'fail'],
  [1, 1.1, 'pass'],
])('gives retained memory that goes from %d to %d bytes per write the verdict %s', (before, after, verdict) => {
  const round = { baseline: { keptBytesPerWrite: before }, candidate: { keptBytesPerWrite: after } };
  expect(verdictOf([round, round, round])).toBe(verdict);
});

it.each([
  [0, 0, 0, 52],
  [1, 0, 0, 26],
  [2, 0, 1, 26],
  [1, 1, 0, 52],
  [2, 1, 0, 52],
])(
  'after %i paired workload runs (candidate worse in %i, better in %i), runs the next for %i s',
  (count, worse, better, loadS) => {
    expect(nextRoundLoadS(52, decide({ rounds: rounds(count, worse, better) }, RULES).results)).toBe(loadS);
  },
);

describe('recorded baseline and candidate workload runs on real etcd', () => {
  const file = new URL('../../../../golden/gate/rounds.json', import.meta.url);
  const { equal, planted } = JSON.parse(readFileSync(file, 'utf8')) as {
    equal: Pair[][];
    planted: { fault: string; metric: string; rounds: Pair[] }[];
  };
  const swapped = (all: readonly Pair[]): Pair[] =>
    all.map(({ baseline, candidate }) => ({ baseline: candidate, candidate: baseline }));

  it('never fail an unchanged candidate, and pass it at least 75% of the time', () => {
    const verdicts = [...equal, ...equal.map(swapped)].map(verdictOf);
    expect(verdicts).not.toContain('fail');
    expect(verdicts.filter((verdict) => verdict === 'pass').length).toBeGreaterThanOrEqual(0.75 * verdicts.length);
  });

  it.each(planted)(
    'fail $metric first for $fault, and do not fail with baseline and candidate swapped',
    ({ metric, rounds: recorded }) => {
      expect(failedMetrics(decide({ rounds: recorded }, RULES).results)[0]?.metric).toBe(metric);
      expect(verdictOf(swapped(recorded))).not.toBe('fail');
    },
  );
});

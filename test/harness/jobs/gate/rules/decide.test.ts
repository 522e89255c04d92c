import { describe, expect, it } from 'vitest';
import { seededRandom, type Random } from '../../../../../src/common/base/random.ts';
import {
  decide as decideGate,
  isUndecided,
  type MetricRuling,
  selfTestVerdict,
  testMetric,
} from '../../../../../src/harness/jobs/gate/rules/decide.ts';
import type { MetricResult, Pair } from '../../../../../src/harness/results/gate.ts';
import { defaultRules, type Rule } from '../../../../../src/harness/jobs/gate/rules/metrics.ts';
import { nextSteps } from '../../../../../src/harness/jobs/gate/rules/next-step.ts';
import { upgradeRules } from '../../../../../src/harness/jobs/gate/rules/upgrade.ts';

const decide = (pairs: Pair[], rules = defaultRules()) => decideGate({ pairs }, rules);
const FIGURES = { syncsPerWrite: 1, cpuMsPerWrite: 0.4, writeP50Ms: 0.5, maxRatePerS: 20_000 } as const;

/** Noise that is larger in some slices, as on a shared machine. */
function noise(random: Random): number {
  const size = random.float() < 0.1 ? 0.5 : 0.04;
  return Math.exp(size * (random.float() + random.float() + random.float() - 1.5));
}

interface Change {
  /** Factors on the figures of the candidate. */
  readonly figures?: Readonly<Partial<Record<keyof typeof FIGURES, number>>>;
  /** How much the disk's speed changes from pair to pair. */
  readonly disk?: number;
}

function pairsOf(count: number, { figures = {}, disk = 0 }: Change = {}, seed = 1): Pair[] {
  const random = seededRandom(seed);
  const side = (factors: Change['figures'] = {}): Pair['baseline'] => ({
    syncsPerWrite: FIGURES.syncsPerWrite * (factors.syncsPerWrite ?? 1),
    cpuMsPerWrite: FIGURES.cpuMsPerWrite * (factors.cpuMsPerWrite ?? 1) * noise(random),
    writeP50Ms: FIGURES.writeP50Ms * (factors.writeP50Ms ?? 1) * noise(random),
    maxRatePerS: FIGURES.maxRatePerS * (factors.maxRatePerS ?? 1) * noise(random),
  });
  return Array.from({ length: count }, () => ({
    baseline: side(),
    candidate: side(figures),
    diskMs: 0.2 * (1 + disk * random.float()),
  }));
}

function resultOf(results: readonly MetricRuling[], metric: string): MetricRuling {
  return results.find((result) => result.metric === metric)!;
}

describe('the regression gate, given pairs of baseline and candidate runs,', () => {
  it('passes an unchanged candidate, and reports the minimum detectable effect', () => {
    const { verdict, results, disk } = decide(pairsOf(100));
    expect(verdict).toBe('pass');
    expect(disk.verdict).toBe('pass');
    const { couldHaveSeen } = resultOf(results, 'writeP50Ms');
    expect(couldHaveSeen).toBeGreaterThan(0.05);
    expect(couldHaveSeen).toBeLessThan(0.12);
  });

  it.each([
    ['syncsPerWrite', 1.05],
    ['cpuMsPerWrite', 1.07],
    ['writeP50Ms', 1.1],
    ['maxRatePerS', 0.88],
  ] as const)('fails a candidate that is worse in %s', (metric, factor) => {
    const { verdict, results } = decide(pairsOf(100, { figures: { [metric]: factor } }));
    expect(verdict).toBe('fail');
    expect(results.filter((result) => result.verdict === 'fail').map((result) => result.metric)).toEqual([metric]);
  });

  it('passes a candidate that is better in everything', () => {
    const figures = { syncsPerWrite: 0.5, cpuMsPerWrite: 0.5, writeP50Ms: 0.5, maxRatePerS: 2 };
    expect(decide(pairsOf(100, { figures })).verdict).toBe('pass');
  });

  it('reports the minimum detectable effect of a metric that passed with too few pairs to fail', () => {
    const { verdict, couldHaveSeen } = resultOf(decide(pairsOf(9)).results, 'syncsPerWrite');
    expect(verdict).toBe('pass');
    expect(couldHaveSeen).toBeCloseTo(0.02);
  });

  it('is inconclusive with too few pairs, even for a threefold regression', () => {
    const { verdict, results } = decide(pairsOf(5, { figures: { cpuMsPerWrite: 3 } }));
    expect(verdict).toBe('inconclusive');
    expect(resultOf(results, 'cpuMsPerWrite')).toMatchObject({ verdict: 'inconclusive' });
    expect(resultOf(results, 'cpuMsPerWrite').couldHaveSeen).toBeUndefined();
    expect(decide([]).verdict).toBe('inconclusive');
  });

  it('reaches a verdict even if disk latency varies between pairs', () => {
    const slower = decide(pairsOf(100, { figures: { writeP50Ms: 1.2 }, disk: 3 }));
    expect(slower).toMatchObject({ verdict: 'fail', disk: { verdict: 'pass' } });
    expect(decide(pairsOf(100, { disk: 3 })).verdict).toBe('pass');
  });

  it('reports a regression in a warn-only metric without failing', () => {
    const rules = defaultRules().map((rule): Rule =>
      rule.metric === 'cpuMsPerWrite' ? { ...rule, action: 'warn' } : rule,
    );
    const { verdict, results } = decide(pairsOf(100, { figures: { cpuMsPerWrite: 1.5 } }), rules);
    expect(verdict).toBe('pass');
    expect(resultOf(results, 'cpuMsPerWrite').verdict).toBe('fail');
  });
});

describe('the regression gate at its decision boundaries', () => {
  const steady = (baseline: Pair['baseline'], candidate: Pair['candidate'], count = 20) =>
    decide(new Array<Pair>(count).fill({ baseline, candidate }));

  it.each([
    [0.92, 0.46, 5_000, 'fail'],
    [0.92, 0.9, 5_000, 'fail'],
    [0.5, 0.92, 5_000, 'inconclusive'],
    [0.92, 0.92, 10_000, 'inconclusive'],
    [0.9, 0.92, 10_000, 'pass'],
    [0.92, 0.9, 10_000, 'pass'],
  ])(
    'allows for load generator saturation (CPU %d vs. %d) when judging 10,000 vs. %i writes/s: %s',
    (before, after, maxRatePerS, verdict) => {
      const decision = steady(
        { ...FIGURES, maxRatePerS: 10_000, generatorCpuShare: before },
        { ...FIGURES, maxRatePerS, generatorCpuShare: after },
      );
      expect(decision.results.map((result) => result.verdict)).toEqual(['pass', 'pass', 'pass', verdict]);
      expect(decision.results.filter(isUndecided)).toEqual([]);
    },
  );

  it.each([
    [0.3, 'fail'],
    [0.99, 'inconclusive'],
  ])('judges half the cluster throughput with a generator CPU share of %d: %s', (clusterGeneratorCpuShare, verdict) => {
    const side = (clusterRatePerS) => ({ ...FIGURES, clusterRatePerS, clusterGeneratorCpuShare });
    expect(steady(side(10_000), side(5_000)).verdict).toBe(verdict);
  });

  it.each([
    ['cpuMsPerWrite', 1, undefined, 'inconclusive'],
    ['cpuMsPerWrite', undefined, 1, 'inconclusive'],
    ['cpuMsPerWrite', undefined, undefined, 'pass'],
    ['peerBytesPerWrite', 0, 0, 'pass'],
    ['peerBytesPerWrite', 1, 0, 'pass'],
    ['peerBytesPerWrite', 0, 1, 'inconclusive'],
    ['walFsyncP99Ms', 1, 9.9, 'pass'],
    ['walFsyncP99Ms', 1, 10.1, 'fail'],
    ['walFsyncP99Ms', 20, 39, 'pass'],
    ['walFsyncP99Ms', 20, 41, 'fail'],
    ['backendCommitP99Ms', 1, 24, 'pass'],
    ['backendCommitP99Ms', 1, 26, 'fail'],
  ])(
    'gives the metric %s, at %s in the baseline and %s in the candidate, the verdict %s',
    (metric, before, after, verdict) => {
      const decision = steady({ ...FIGURES, [metric]: before }, { ...FIGURES, [metric]: after });
      expect(decision.verdict).toBe(verdict);
      expect(decision.results.some(({ obstacle }) => obstacle === 'one-sided')).toBe(verdict === 'inconclusive');
    },
  );

  it.each([
    [1, 5, 'inconclusive'],
    [1, 6, 'pass'],
    [2, 9, 'inconclusive'],
    [2, 10, 'fail'],
    [1.1, 9, 'inconclusive'],
    [1.1, 10, 'fail'],
  ])('gives %d times the baseline latency in %i paired runs the verdict %s', (writeP50Ms, count, verdict) => {
    expect(steady({ writeP50Ms: 1 }, { writeP50Ms }, count).verdict).toBe(verdict);
  });

  it.each([
    [1, 0, 'pass'],
    [2, 0, 'inconclusive'],
    [2, 1, 'pass'],
    [2, 4, 'pass'],
    [6, 0, 'inconclusive'],
    [7, 0, 'fail'],
    [7, 1, 'inconclusive'],
  ])(
    'gives 60 paired runs with %i slow candidate outliers and %i baseline outliers the verdict %s',
    (own, others, verdict) => {
      const pairs = Array.from({ length: 60 }, (_, i) => ({
        baseline: { readP50Ms: i >= 60 - others ? 3 : 1 },
        candidate: { readP50Ms: i < own ? 3 : 1 },
      }));
      const [result] = decide(pairs).results;
      expect([result!.verdict, result!.worseIn]).toEqual([verdict, own > 2 * others ? own : undefined]);
    },
  );

  it.each([
    ['slowWriteShare', 0, 0, 'pass'],
    ['slowWriteShare', 0, 0.009, 'pass'],
    ['slowWriteShare', 0, 0.011, 'fail'],
    ['startMs', 50, 350, 'pass'],
    ['startMs', 50, 400, 'fail'],
  ])('applies the noise floor when %s goes from %d to %d: %s', (metric, before, after, verdict) => {
    expect(steady({ [metric]: before }, { [metric]: after }).verdict).toBe(verdict);
  });

  it.each([
    ['allocationsPerWrite', 1.5, 'pass'],
    ['cpuMsPerWrite', 1.5, 'pass'],
    ['writeP50Ms', 1.15, 'pass'],
    ['writeP50Ms', 1.25, 'fail'],
    ['maxRatePerS', 0.8, 'fail'],
    ['dbInUseBytes', 1.25, 'fail'],
  ])(
    'with the thresholds for etcd upgrades, gives %s at %d times the baseline the verdict %s',
    (metric, factor, verdict) => {
      const pair = { baseline: { readP50Ms: 1, [metric]: 1 }, candidate: { readP50Ms: 1, [metric]: factor } };
      expect(decide(new Array<Pair>(10).fill(pair), upgradeRules()).verdict).toBe(verdict);
    },
  );

  it.each([
    [1.01, 'pass', 0.02],
    [1.09, 'pass', 0.1],
    [1.11, 'inconclusive', undefined],
  ])(
    'judges six pairs that vary by a factor of %d as %s, ruling out a regression of %s',
    (factor, verdict, ruledOut) => {
      const pairs = [1, -1, 1, -1, 1, -1].map((sign) => ({
        baseline: { cpuMsPerWrite: 1 },
        candidate: { cpuMsPerWrite: factor ** sign },
      }));
      const [result] = decide(pairs).results;
      expect([result!.verdict, result!.ruledOut]).toEqual([verdict, ruledOut]);
    },
  );

  it.each([
    [10, 1.04, 'writeP50Ms', 'pass', 'steady'],
    [10, 1.19, 'writeP50Ms', 'pass', 'noisy'],
    [10, 1.21, 'writeP50Ms', 'inconclusive', 'noisy'],
    [10, 1.21, 'cpuMsPerWrite', 'pass', 'noisy'],
    [9, 2, 'writeP50Ms', 'pass', 'few-probes'],
  ])(
    'checks disk noise from %i probes that vary %d-fold while %s is inconclusive, with the disk verdict %s',
    (length, factor, metric, verdict, id) => {
      const pairs = Array.from({ length }, (_, i) => ({
        baseline: { [metric]: 2 },
        candidate: { [metric]: i % 2 ? 1 : 5 },
        diskMs: i % 2 ? 2 : 2 * factor,
      }));
      expect(decide(pairs).disk).toMatchObject({ id, verdict, probes: length });
    },
  );

  it.each([
    [1, 0, false, 'pass'],
    [0, 0, false, 'inconclusive'],
    [1, 0, true, 'inconclusive'],
    [9, 1, true, 'fail'],
  ])(
    'judges a self-test (baseline vs. itself) with %i passes and %i failures (interrupted: %s) as %s',
    (pass, fail, isCutShort, verdict) => {
      expect(selfTestVerdict({ pass, fail, inconclusive: 1 }, isCutShort)).toBe(verdict);
    },
  );
});

it.each<[Partial<MetricResult>, object[]]>([
  [{ verdict: 'pass' }, []],
  [{ action: 'warn' }, []],
  [{ verdict: 'fail' }, [{ id: 'bisect', metrics: ['writeP50Ms'] }]],
  [{ verdict: 'fail', action: 'warn' }, [{ id: 'look' }]],
  [{ metric: 'candidate' }, [{ id: 'run-again' }]],
  [{ obstacle: 'generator' }, [{ id: 'generator' }]],
  [{ obstacle: 'one-sided' }, [{ id: 'one-sided' }]],
  [{}, [{ id: 'more-time', minutes: 10 }]],
])('given the metric result %j after five minutes, suggests the next steps %j', (changes, step) => {
  const result: MetricResult = {
    metric: 'writeP50Ms',
    verdict: 'inconclusive',
    action: 'fail',
    text: '',
    pairs: 9,
    smallestEffect: 0.1,
    ...changes,
  };
  const after = (verdict: 'fail' | 'inconclusive') => nextSteps({ verdict, budgetS: 300, results: [result] });
  const isRegression = result.verdict === 'fail' && result.action === 'fail';
  expect(after(isRegression ? 'fail' : 'inconclusive')).toMatchObject(step);
  expect(after('fail')).toMatchObject(isRegression ? step : []);
});

it.each([
  [10, { id: 'more-time', minutes: 8 }],
  [480, { id: 'more-time', minutes: 16 }],
  [3_600, { id: 'more-time', minutes: 120 }],
  [3_660, { id: 'quieter' }],
])('after an inconclusive gate with a time budget of %i s, suggests %j', (budgetS, step) => {
  expect(nextSteps({ ...decide(pairsOf(5)), durationS: 5, budgetS })).toMatchObject([step]);
});

it.each(['pairs', 'rounds'])(
  'reports baseline and candidate values that match the reported ratio in its "%s" stage',
  (stage) => {
    const metric = stage === 'pairs' ? 'writeP99Ms' : 'largeWriteP50Ms';
    const measured = [
      [1, 8],
      [4, 4],
      [16, 16],
      [100, undefined],
    ].map(([baseline, candidate]) => ({
      baseline: { [metric]: baseline },
      candidate: { [metric]: candidate },
    }));
    const { baseline, candidate, ratio } = decideGate({ [stage]: measured }, defaultRules()).results[0]!;
    expect([baseline, candidate, ratio]).toEqual([expect.closeTo(4), expect.closeTo(8), expect.closeTo(2)]);
  },
);

it.each([
  ['finding no change', {}, false, 'inconclusive', ['not-run']],
  ['finding a regression', { syncsPerWrite: 2 }, false, 'fail', []],
  ['an interrupt', {}, true, 'inconclusive', ['cut-short']],
])('does not pass if its workload stage never ran, after %s', (_, figures, isCutShort, verdict, ids) => {
  const decision = decideGate({ pairs: pairsOf(100, { figures }), rounds: [], isCutShort }, defaultRules());
  expect([decision.verdict, decision.faults.map(({ id }) => id)]).toEqual([verdict, ids]);
});

it.each([
  [1, undefined],
  [undefined, 'one-sided'],
])('distinguishes a drop to zero from a metric that the baseline lacks (baseline: %s)', (syncsPerWrite, obstacle) => {
  const pairs = Array.from({ length: 10 }, () => ({ baseline: { syncsPerWrite }, candidate: { syncsPerWrite: 0 } }));
  const rule = { ...defaultRules().find(({ metric }) => metric === 'syncsPerWrite')!, pairs: [] };
  expect(testMetric(rule, pairs, 'pairs').obstacle).toBe(obstacle);
});

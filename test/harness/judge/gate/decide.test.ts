import { describe, expect, it } from 'vitest';
import { seededRandom, type Random } from '../../../../src/common/base/random.ts';
import {
  decide,
  dueLook,
  errorShareOf,
  LOOKS,
  type MetricRuling,
  openMetrics,
  ROUNDS_ERROR_SHARE,
  selfTestVerdict,
} from '../../../../src/harness/judge/gate/decide.ts';
import type { MetricResult, Pair } from '../../../../src/harness/results/gate.ts';
import { defaultRules, type Rule } from '../../../../src/harness/judge/gate/metrics.ts';
import { nextSteps } from '../../../../src/harness/judge/gate/next-step.ts';

const LAST = LOOKS.length - 1;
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

describe('decide', () => {
  it('passes equal sides, and says what it could have seen', () => {
    const { verdict, results, disk } = decide(pairsOf(100), defaultRules(), LAST);
    expect(verdict).toBe('pass');
    expect(disk.verdict).toBe('pass');
    const { couldHaveSeen } = resultOf(results, 'writeP50Ms');
    expect(couldHaveSeen).toBeGreaterThan(0.05);
    expect(couldHaveSeen).toBeLessThan(0.1);
  });

  it.each([
    ['syncsPerWrite', 1.05],
    ['cpuMsPerWrite', 1.05],
    ['writeP50Ms', 1.1],
    ['maxRatePerS', 0.88],
  ] as const)('fails a candidate that is worse in %s', (metric, factor) => {
    const { verdict, results } = decide(pairsOf(100, { figures: { [metric]: factor } }), defaultRules(), LAST);
    expect(verdict).toBe('fail');
    expect(results.filter((result) => result.verdict === 'fail').map((result) => result.metric)).toEqual([metric]);
  });

  it('passes a candidate that is better in everything', () => {
    const figures = { syncsPerWrite: 0.5, cpuMsPerWrite: 0.5, writeP50Ms: 0.5, maxRatePerS: 2 };
    expect(decide(pairsOf(100, { figures }), defaultRules(), LAST).verdict).toBe('pass');
  });

  it('says what it could have seen of a metric that passed before it had enough pairs to fail', () => {
    const { verdict, couldHaveSeen } = resultOf(decide(pairsOf(9), defaultRules(), 0).results, 'syncsPerWrite');
    expect(verdict).toBe('pass');
    expect(couldHaveSeen).toBeCloseTo(0.02);
  });

  it('never decides with too few pairs', () => {
    const { verdict, results } = decide(pairsOf(5, { figures: { cpuMsPerWrite: 3 } }), defaultRules(), LAST);
    expect(verdict).toBe('inconclusive');
    expect(resultOf(results, 'cpuMsPerWrite')).toMatchObject({ verdict: 'inconclusive' });
    expect(resultOf(results, 'cpuMsPerWrite').couldHaveSeen).toBeUndefined();
    expect(decide([], defaultRules(), LAST).verdict).toBe('inconclusive');
  });

  it('says that the disk moved if a metric that follows it is undecided', () => {
    const change = { figures: { writeP50Ms: 1.05 }, disk: 0.5 };
    const { verdict, results, disk } = decide(pairsOf(100, change), defaultRules(), LAST);
    expect(verdict).toBe('inconclusive');
    expect(disk).toMatchObject({
      id: 'noisy',
      verdict: 'inconclusive',
      fastMs: expect.closeTo(0.211, 3) as number,
      slowMs: expect.closeTo(0.29, 3) as number,
    });
    expect(resultOf(results, 'writeP50Ms')).toMatchObject({ verdict: 'inconclusive', doubt: 'noisy-disk' });
  });

  it('decides although the disk moves, because both sides use it in turns', () => {
    const slower = decide(pairsOf(100, { figures: { writeP50Ms: 1.2 }, disk: 3 }), defaultRules(), LAST);
    expect(slower).toMatchObject({ verdict: 'fail', disk: { verdict: 'pass' } });
    expect(decide(pairsOf(100, { disk: 3 }), defaultRules(), LAST).verdict).toBe('pass');
  });

  it('shows a metric that only warns, but does not fail for it', () => {
    const rules = defaultRules().map((rule): Rule =>
      rule.metric === 'cpuMsPerWrite' ? { ...rule, action: 'warn' } : rule,
    );
    const { verdict, results } = decide(pairsOf(100, { figures: { cpuMsPerWrite: 1.5 } }), rules, LAST);
    expect(verdict).toBe('pass');
    expect(resultOf(results, 'cpuMsPerWrite').verdict).toBe('fail');
  });

  it('fails at most one of a hundred gates whose candidate is worse by exactly the smallest effect', () => {
    const figures = { cpuMsPerWrite: 1.02, writeP50Ms: 1.05, maxRatePerS: 1 / 1.05 };
    let failed = 0;
    for (let seed = 0; seed < 100; seed++) {
      const pairs = pairsOf(40, { figures }, seed);
      // As the gate looks: several times, at more and more pairs.
      const isFailed = LOOKS.some(
        ({ atShare }, look) => decide(pairs.slice(0, 40 * atShare), defaultRules(), look).verdict === 'fail',
      );
      if (isFailed) failed++;
    }
    expect(failed).toBeLessThanOrEqual(4);
  });
});

describe('the limits of a gate', () => {
  const steady = (baseline: Pair['baseline'], candidate: Pair['candidate'], count = 20, look = LAST) =>
    decide(new Array<Pair>(count).fill({ baseline, candidate }), defaultRules(), look);

  it.each([
    [0.92, 0.46, 5_000, 'fail'],
    [0.92, 0.9, 5_000, 'fail'],
    [0.5, 0.92, 5_000, 'inconclusive'],
    [0.92, 0.92, 10_000, 'inconclusive'],
    [0.9, 0.92, 10_000, 'pass'],
    [0.92, 0.9, 10_000, 'pass'],
  ])('generators at %d and %d, with 10,000 and %i writes/s: %s', (before, after, maxRatePerS, verdict) => {
    const decision = steady(
      { ...FIGURES, maxRatePerS: 10_000, generatorCpuShare: before },
      { ...FIGURES, maxRatePerS, generatorCpuShare: after },
    );
    expect(decision.results.map((result) => result.verdict)).toEqual(['pass', 'pass', 'pass', verdict]);
    expect(openMetrics(decision)).toEqual([]);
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
  ])('%s of %s and %s: %s', (metric, before, after, verdict) => {
    const decision = steady({ ...FIGURES, [metric]: before }, { ...FIGURES, [metric]: after });
    expect(decision.verdict).toBe(verdict);
    expect(decision.results.some(({ obstacle }) => obstacle === 'one-sided')).toBe(verdict === 'inconclusive');
  });

  it.each([
    [0, 8, 11],
    [1, 7, 9],
    [2, 7, 9],
    [3, 6, 8],
  ])('look %i needs %i pairs to pass, and %i to fail', (look, toPass, toFail) => {
    const of = (writeP50Ms: number, count: number) => steady({ writeP50Ms: 1 }, { writeP50Ms }, count, look).verdict;
    expect([of(1, toPass - 1), of(1, toPass), of(2, toFail - 1), of(2, toFail)]).toEqual([
      'inconclusive',
      'pass',
      'inconclusive',
      'fail',
    ]);
  });

  it('looks when both the time and the pairs suffice, and only once', () => {
    expect([dueLook(0, 9, 0.25), dueLook(0, 8, 0.25), dueLook(0, 9, 0.24), dueLook(1, 9, 0.25)]).toEqual([
      0,
      undefined,
      undefined,
      undefined,
    ]);
  });

  it.each([[[]], [[0]], [[1]], [[0, 2]], [[0, 1, 2]]])(
    'spends all of its error rates, and no more, after the looks %j',
    (taken) => {
      const shares = [...taken, LAST].map((look, i) => errorShareOf(look, taken.slice(0, i)));
      expect(shares.reduce((all, one) => all + one, ROUNDS_ERROR_SHARE)).toBeCloseTo(1, 9);
      expect(shares).toEqual(shares.toSorted((a, b) => a - b));
    },
  );

  it('decides with fewer pairs if it had no time for the earlier looks', () => {
    const pairs = Array.from({ length: 5 }, () => ({ baseline: { writeP50Ms: 1 }, candidate: { writeP50Ms: 1 } }));
    const verdictAfter = (taken: number[]) => decide(pairs, defaultRules(), LAST, taken).verdict;
    expect([verdictAfter([0, 1, 2]), verdictAfter([])]).toEqual(['inconclusive', 'pass']);
  });

  it('goes on only for undecided metrics that can fail, and only until one has', () => {
    const before = { writeP50Ms: 1, writeP99Ms: 1, cpuMsPerWrite: 1 };
    const after = { ...before, writeP50Ms: 2, writeP99Ms: 2 };
    expect(openMetrics(steady(before, after, 6))).toMatchObject([{ metric: 'writeP50Ms' }]);
    expect(openMetrics(steady(before, after))).toEqual([]);
  });

  it.each([
    [10, 1.04, 'writeP50Ms', 'pass', 'steady'],
    [10, 1.06, 'writeP50Ms', 'inconclusive', 'noisy'],
    [10, 1.06, 'cpuMsPerWrite', 'pass', 'noisy'],
    [9, 2, 'writeP50Ms', 'pass', 'few-probes'],
  ])('blames %i probes that vary by %d for an undecided %s: %s', (length, factor, metric, verdict, id) => {
    const pairs = Array.from({ length }, (_, i) => ({
      baseline: { [metric]: 2 },
      candidate: { [metric]: i % 2 ? 1 : 5 },
      diskMs: i % 2 ? 2 : 2 * factor,
    }));
    expect(decide(pairs, defaultRules(), LAST).disk).toMatchObject({ id, verdict, probes: length });
  });

  it.each([
    [1, 0, false, 'pass'],
    [0, 0, false, 'inconclusive'],
    [1, 0, true, 'inconclusive'],
    [9, 1, true, 'fail'],
  ])('a self-test with %i passes and %i failures, cut short %s: %s', (pass, fail, isCutShort, verdict) => {
    expect(selfTestVerdict({ pass, fail, inconclusive: 1 }, isCutShort)).toBe(verdict);
  });
});

it.each<[Partial<MetricResult>, object[]]>([
  [{ verdict: 'pass' }, []],
  [{ action: 'warn' }, []],
  [{ verdict: 'fail' }, [{ id: 'bisect', metrics: ['writeP50Ms'] }]],
  [{ verdict: 'fail', action: 'warn' }, [{ id: 'look' }]],
  [{ metric: 'candidate' }, [{ id: 'run-again' }]],
  [{ obstacle: 'generator' }, [{ id: 'generator' }]],
  [{ obstacle: 'one-sided' }, [{ id: 'one-sided' }]],
  [{}, [{ id: 'longer', minutes: 20 }]],
  [{ couldHaveSeen: 0.11 }, [{ id: 'longer', minutes: 10 }]],
  [{ couldHaveSeen: 1.1 ** 4 - 1 }, [{ id: 'longer', minutes: 60 }]],
  [{ couldHaveSeen: 1.1 ** 6 - 1 }, [{ id: 'quieter' }]],
])('the next step after five minutes with %j is %j', (changes, step) => {
  const result: MetricResult = {
    metric: 'writeP50Ms',
    verdict: 'inconclusive',
    action: 'fail',
    text: '',
    pairs: 9,
    smallestEffect: 0.1,
    ...changes,
  };
  const after = (verdict: 'fail' | 'inconclusive') => nextSteps({ verdict, durationS: 300, results: [result] });
  expect(after('inconclusive')).toMatchObject(step);
  expect(after('fail')).toMatchObject(result.verdict === 'fail' ? step : []);
});

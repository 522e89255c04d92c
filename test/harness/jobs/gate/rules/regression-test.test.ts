import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../../src/common/base/random.ts';
import {
  excesses,
  judgeMetric,
  judgeOutliers,
  type PairedMetric,
} from '../../../../../src/harness/jobs/gate/rules/regression-test.ts';
import { holmAdjusted, ratioOf, type PairedFigure } from '../../../../../src/harness/base/stats/index.ts';

const metric = (pairs: PairedFigure[], better: PairedMetric['better'] = 'lower'): PairedMetric => ({
  name: 'a',
  better,
  smallestEffect: 0.05,
  margin: 0.05,
  pairs,
});
const verdictsOf = (...metrics: PairedMetric[]) => metrics.map((one) => judgeMetric(one, { fail: 0.01, pass: 0.05 }));

/** Pairs that share a wandering machine mood and differ by `ratio` with a few percent of noise each. */
function slices(seed: number, count: number, ratio: number, noise = 0.03): PairedFigure[] {
  const random = seededRandom(seed);
  const jitter = (): number => Math.exp(noise * (random.float() + random.float() + random.float() - 1.5) * 2);
  return Array.from({ length: count }, (_, i) => {
    const mood = 100 * (1 + 0.5 * Math.sin(i));
    return { candidate: mood * ratio * jitter(), baseline: mood * jitter() };
  });
}

describe('a paired comparison of baseline and candidate runs', () => {
  it('finds the ratio although the speed of the machine varies', () => {
    const result = ratioOf(slices(1, 12, 1.3));
    expect(result.ratio).toBeGreaterThan(1.25);
    expect(result.ratio).toBeLessThan(1.35);
    expect(verdictsOf(metric(slices(1, 12, 1.3)))).toEqual(['fail']);
  });

  it.each([
    ['lower', 1.3, 'fail'],
    ['lower', 0.8, 'pass'],
    ['lower', 1.0, 'pass'],
    ['higher', 0.8, 'fail'],
    ['higher', 1.2, 'pass'],
  ] as const)('if %s is better, gives a candidate-to-baseline ratio of %d the verdict %s', (better, ratio, verdict) => {
    expect(verdictsOf(metric(slices(7, 12, ratio), better))).toEqual([verdict]);
  });

  it('is inconclusive if the change equals the threshold, or if there are too few pairs', () => {
    expect(verdictsOf(metric(slices(3, 10, 1.05, 0.1)))).toEqual(['inconclusive']);
    expect(verdictsOf(metric(slices(3, 4, 5)))).toEqual(['inconclusive']);
  });

  it('has the true ratio in its interval in at least 93 % of simulated comparisons with ten pairs', () => {
    let covered = 0;
    for (let seed = 0; seed < 300; seed++) {
      const [low, high] = ratioOf(slices(seed, 10, 1.1)).interval;
      if (low <= 1.1 && 1.1 <= high) covered++;
    }
    expect(covered).toBeGreaterThanOrEqual(279);
  });

  it('gives the inverse ratio if baseline and candidate are swapped', () => {
    const forth = slices(4, 10, 1.2);
    const back = forth.map(({ candidate, baseline }) => ({ candidate: baseline, baseline: candidate }));
    const a = ratioOf(forth);
    const b = ratioOf(back);
    expect(a.ratio * b.ratio).toBeCloseTo(1, 12);
    expect(a.interval[0] * b.interval[1]).toBeCloseTo(1, 9);
  });

  it('gives a ratio of 1 and no noise for identical measurements', () => {
    const same = Array.from({ length: 6 }, () => ({ candidate: 3, baseline: 3 }));
    expect(ratioOf(same)).toEqual({ ratio: 1, interval: [1, 1], noise: 0 });
    expect(verdictsOf(metric(same))).toEqual(['pass']);
  });
});

describe('several metrics together', () => {
  it('Holm’s correction never lowers a p-value and keeps their order', async () => {
    await fc.assert(
      fc.property(fc.array(fc.double({ min: 0, max: 1, noNaN: true }), { maxLength: 12 }), (pValues) => {
        const adjusted = holmAdjusted(pValues);
        pValues.forEach((p, i) => {
          expect(adjusted[i]).toBeGreaterThanOrEqual(p);
          pValues.forEach((other, j) => {
            if (p < other) expect(adjusted[i]).toBeLessThanOrEqual(adjusted[j]!);
          });
        });
      }),
    );
    expect(holmAdjusted([0.01, 0.04, 0.03])).toEqual([0.03, 0.06, 0.06]);
  });

  it('get separate verdicts, and an unmeasured metric is inconclusive', () => {
    const metrics = [slices(2, 15, 0.9), slices(1, 15, 1.4), slices(3, 8, 1.05, 0.2), []].map((pairs) => metric(pairs));
    expect(verdictsOf(...metrics)).toEqual(['pass', 'fail', 'inconclusive', 'inconclusive']);
  });
});

describe('edge cases of a paired comparison', () => {
  const times = (count: number, candidate: number | undefined): PairedFigure[] =>
    new Array<PairedFigure>(count).fill({ baseline: 100, candidate });

  it.each([
    [4, 104, 'inconclusive'],
    [5, 104, 'pass'],
    [6, 106, 'inconclusive'],
    [7, 106, 'fail'],
  ])('gives %i pairs with baseline 100 and candidate %i the verdict %s', (count, candidate, verdict) => {
    expect(verdictsOf(metric(times(count, candidate)))).toEqual([verdict]);
  });

  it.each([
    [1, 'pass'],
    [10, 'inconclusive'],
  ])('gives 45 equal pairs plus %i without a candidate value the verdict %s', (count, verdict) => {
    expect(verdictsOf(metric([...times(45, 100), ...times(count, undefined)]))).toEqual([verdict]);
  });

  it.each([
    [24, 1, 0, 'inconclusive'],
    [24, 3, 0, 'inconclusive'],
    [24, 3, 2, 'inconclusive'],
    [50, 5, 0, 'inconclusive'],
    [50, 9, 0, 'fail'],
    [200, 1, 0, 'pass'],
  ])(
    'gives %i pairs, %i of them ten times slower and %i ten times faster, the verdict %s',
    (count, slower, faster, verdict) => {
      const pairs = [...times(count - slower - faster, 100), ...times(slower, 1_000), ...times(faster, 10)];
      expect(verdictsOf(metric(pairs))).toEqual([verdict]);
      const own = { worseIn: slower, worstRatio: expect.closeTo(10) as number };
      expect(judgeOutliers(metric(pairs)).intermittent).toEqual(slower > 2 * faster ? own : undefined);
    },
  );

  it('fails a throughput that collapses in some pairs', () => {
    expect(verdictsOf(metric([...times(41, 100), ...times(9, 10)], 'higher'))).toEqual(['fail']);
  });

  it('ignores pairs in which neither side was measured', () => {
    const empty = [undefined, 0].map((value) => ({ baseline: value, candidate: value }));
    expect(verdictsOf(metric([...times(5, 100), ...empty]))).toEqual(['pass']);
  });
});

it.each([
  [{}, 1, 12],
  [{ acceptedMax: 4_500 }, 1, 12],
  [{ acceptedMax: 20_000 }, 0, 12],
  [{ limitMs: 4_500 }, 1, 12],
  [{ floor: 2_000 }, 1, 6],
])(
  'counts the regressed pairs and reports the worst ratio to the baseline, given the limits %j',
  (limits, worseIn, worstRatio) => {
    expect(excesses({ ...metric([{ baseline: 1_000, candidate: 12_000 }]), ...limits })).toEqual({
      worseIn,
      worstRatio,
    });
  },
);

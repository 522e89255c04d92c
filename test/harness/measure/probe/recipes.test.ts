import { describe, expect, it } from 'vitest';
import { UsageError } from '../../../../src/common/base/errors.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { parseBudget, parseRecordSizes } from '../../../../src/harness/measure/probe/index.ts';
import { RECIPES } from '../../../../src/harness/measure/probe/recipes/index.ts';
import {
  KUBERNETES_RECORD_SIZES,
  meanBytes,
  sizeSampler,
} from '../../../../src/harness/measure/probe/load/record-sizes.ts';
import { recipeText } from '../../../../src/harness/report/parts/probe-recipes.ts';

describe('the I/O patterns that probe --recipe selects', () => {
  it('each have a unique name, a description and a free space requirement', () => {
    expect(new Set(RECIPES.map(({ name }) => name)).size).toBe(RECIPES.length);
    for (const { name, neededBytes, durationS } of RECIPES) {
      expect(recipeText({ recipe: name }), name).toContain(`The ${name} recipe `);
      expect(neededBytes, name).toBeGreaterThan(0);
      expect(durationS, name).toBeGreaterThan(0);
    }
  });
});

describe('fsync latency limits', () => {
  it('are parsed from a preset name or a positive duration, and rejected otherwise', () => {
    expect(parseBudget('openshift-heavy')).toMatchObject({ p99Ms: 2 });
    expect(parseBudget('7.5ms')).toMatchObject({ name: 'custom', p99Ms: 7.5 });
    for (const text of ['fast', '0', '0ms', '5', '-1ms', '10kB', ''])
      expect(() => parseBudget(text)).toThrow(UsageError);
  });
});

describe('WAL record sizes', () => {
  it('are sampled from a weighted distribution, and never exceed its largest size', () => {
    const next = sizeSampler(KUBERNETES_RECORD_SIZES, seededRandom(1));
    const drawn = Array.from({ length: 20_000 }, next);
    const mean = drawn.reduce((sum, bytes) => sum + bytes, 0) / drawn.length;
    expect(mean / meanBytes(KUBERNETES_RECORD_SIZES)).toBeCloseTo(1, 1);
    expect(Math.max(...drawn)).toBeLessThanOrEqual(87_500);
  });

  it('are parsed from bytes:weight pairs, and rejected if invalid', () => {
    expect(parseRecordSizes('900:60,4000:40')).toEqual([
      { bytes: 900, weight: 60 },
      { bytes: 4000, weight: 40 },
    ]);
    for (const text of ['', 'x', '0:1', '100:0', '100:1,', '9999999:1'])
      expect(() => parseRecordSizes(text)).toThrow(UsageError);
  });
});

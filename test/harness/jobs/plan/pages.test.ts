/** The overhead of bbolt's pages, against files that etcd 3.6.16 wrote. */
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { typicalCluster } from '../../../../src/harness/rules/estimate/cluster.ts';
import { APISERVER_COMPACTION } from '../../../../src/harness/rules/planning/compaction.ts';
import { computeOverhead } from '../../../../src/harness/rules/estimate/needs.ts';
import { simulatePageUse, type WrittenKind } from '../../../../src/harness/rules/estimate/pages.ts';

/** As test/bench/support/capacity-run.mjs writes it: the key has 24 bytes besides the name of the kind. */
function kind(name: string, count: number, valueBytes: number, updatesPerS = 0, createsPerS = 0) {
  const stored = valueBytes + name.length + 53;
  return { count, storedBytes: () => stored, updatesPerS, createsPerS, stored };
}

const overhead = (kinds: readonly WrittenKind[], compactEveryS = 1, isPacked = true): number =>
  simulatePageUse(kinds, { compactEveryS, isPacked, random: seededRandom(1) }).used;

describe('simulatePageUse', () => {
  it.each([
    ['objects of 300 bytes', 200_000, 300, 91_869_184],
    ['objects of 1,000 bytes', 100_000, 1_000, 138_125_312],
    ['objects of 10,000 bytes', 20_000, 10_000, 205_189_120],
  ])('predicts the database file size for %s', (_, count, valueBytes, fileBytes) => {
    const objects = kind('configmaps', count, valueBytes);
    expect((count * objects.stored * overhead([objects])) / fileBytes).toBeCloseTo(1, 1);
  });

  it('predicts the database file size with history from several resource types', () => {
    const kinds = [kind('pods', 5000, 9600, 50), kind('leases', 1000, 500, 300), kind('events', 2000, 700, 0, 100)];
    const stored = kinds.reduce(
      (sum, one) => sum + one.stored * (one.count + 10 * (one.updatesPerS + one.createsPerS)) + 600 * one.createsPerS,
      0,
    );
    expect((stored * overhead(kinds, 5)) / 66_088_960).toBeCloseTo(1, 1);
  });

  it('does not count pages for objects that were deleted long ago', () => {
    const kinds = [kind('pods', 3000, 9600, 5), kind('secrets', 3000, 2900)];
    const { used, file } = simulatePageUse(kinds, { compactEveryS: 300, random: seededRandom(1) });
    expect(file / used).toBeLessThan(1.5);
  });

  it('predicts more overhead with one write per commit, because bbolt leaf pages are less full', () => {
    expect(overhead([kind('configmaps', 1_000, 1_000, 1)], 600, false)).toBeGreaterThan(1.6);
  });
});

it('reproduces the precomputed bbolt page overhead of a typical cluster by simulation', () => {
  const usual = {
    ...typicalCluster({ nodes: 7, pods: 90, eventTtlS: 3600 }),
    members: 3,
    compaction: APISERVER_COMPACTION,
  };
  const stored = computeOverhead(usual);
  const simulated = computeOverhead({ ...usual, mix: [...usual.mix!] });
  expect(stored.pages).toEqual(simulated.pages);
  expect(stored.file.value).toBeCloseTo(simulated.file.value, 9);
});

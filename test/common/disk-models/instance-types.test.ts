import { expect, it } from 'vitest';
import { PROVIDERS } from '../../../src/common/disk-models/index.ts';
import { findInstanceType } from '../../../src/common/disk-models/instance-types.ts';

it.each([
  ['T3.Medium', 2, 4, 2000, 41.4, true],
  ['r6i.large', 2, 16, 3600, 77.5, false],
  ['n1-standard-4', 4, 15, 15_000, 240, false],
  ['m8i.xlarge', 4, 16, 6000, 149, false],
  ['m8g.large', 2, 8, 3600, 75.1, false],
  ['n4-standard-8', 8, 32, 30_000, 480, false],
  ['c3-standard-22', 22, 88, 20_000, 800, false],
  ['d4s_v5', 4, 16, 6400, 138.3, false],
  ['Standard_B2s', 2, 4, 1280, 14.3, true],
])('knows the sustained limits of %s', (name, cpus, gib, iops, mibPerS, isBurstable) => {
  const found = findInstanceType(name);
  expect(found).toMatchObject({ cpus, memoryBytes: gib * 2 ** 30, iops, isBurstable });
  expect(found?.mibPerS).toBeCloseTo(mibPerS, 1);
});

it.each(['', 'm6i', 'm6i.huge'])('does not guess at "%s"', (name) => {
  expect(findInstanceType(name)).toBeUndefined();
});

it('applies the limits for the attached disk', () => {
  expect(findInstanceType('n2-standard-16')?.iops).toBe(20_000);
  expect(findInstanceType('n2-standard-16', 'pd-ssd:500GiB')?.iops).toBe(25_000);
  expect(findInstanceType('c3-standard-22', 'pd-ssd')?.iops).toBe(25_000);
  expect(findInstanceType('c3-standard-22', 'hyperdisk-balanced')?.iops).toBe(120_000);
});

it('knows every recommended type', () => {
  const names = Object.values(PROVIDERS).flatMap(({ families }) => families.flat().map(({ name }) => name));
  expect(names).toHaveLength(23);
  expect(names.map((name) => findInstanceType(name)?.type)).toEqual(names);
});

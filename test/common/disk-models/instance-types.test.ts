import { expect, it } from 'vitest';
import {
  canAttach,
  instancePricePerMonth,
  listInstanceTypes,
  PROVIDERS,
} from '../../../src/common/disk-models/index.ts';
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
  ['n2-highmem-8', 8, 64, 15_000, 800, false],
  ['n4-highmem-8', 8, 64, 30_000, 480, false],
  ['E96s_v5', 96, 672, 80_000, 2479.6, false],
  ['E4s_v6', 4, 32, 6400, 202.2, false],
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

it.each([
  ['r7i.large', 0.1323],
  ['m6in.xlarge', 0.27846],
  ['n2-highmem-64', 4.192448],
  ['n4-standard-4', 0.1814],
  ['n4-highmem-2', 0.11902],
  ['Standard_D8s_v5', 0.384],
  ['Standard_E96s_v5', 6.048],
  ['Standard_D8s_v6', 0.403],
  ['Standard_E4s_v6', 0.265],
])('prices %s at $%d per hour', (name, perHour) => {
  const { provider, cpus } = findInstanceType(name)!;
  expect(instancePricePerMonth({ type: name, cpus }, PROVIDERS[provider].prices)).toBeCloseTo(730 * perHour, 6);
});

it.each(['t3.large', 't4g.large', 'Standard_B2s'])('has no list price for the burstable %s', (name) => {
  const { provider, cpus } = findInstanceType(name)!;
  expect(instancePricePerMonth({ type: name, cpus }, PROVIDERS[provider].prices)).toBeNull();
});

it.each([
  ['n4-standard-4', 'pd-ssd', false],
  ['n4-highmem-2', 'pd-balanced:100GiB', false],
  ['n4-standard-4', 'hyperdisk-balanced:6000iops', true],
  ['n4-standard-4', 'ceph-rbd', true],
  ['n2-highmem-4', 'hyperdisk-balanced', false],
  ['c3-standard-4', 'hyperdisk-balanced', true],
  ['c3-standard-4', 'pd-ssd', true],
  ['m7i.large', 'instance-nvme', false],
  ['m7i.large', 'gp3', true],
])('knows whether %s can attach %s', (type, disk, isAttachable) => {
  expect(canAttach(type, disk)).toBe(isAttachable);
});

it('lists only types that attach the disk and are not burstable', () => {
  const series = (types: readonly { type: string }[]): string[] => [
    ...new Set(types.map(({ type }) => type.split(/[.-]/)[0]!)),
  ];
  expect(series(listInstanceTypes('gcp', 'hyperdisk-balanced'))).toEqual(['n4', 'c3']);
  expect(series(listInstanceTypes('gcp', 'pd-ssd'))).toEqual(['e2', 'n1', 'n2', 'n2d', 'c3']);
  expect(series(listInstanceTypes('aws', 'gp3').filter(({ isArm }) => isArm))).toEqual(['m6g', 'm7g', 'm8g']);
  expect(listInstanceTypes('aws', 'instance-nvme')).toEqual([]);
});

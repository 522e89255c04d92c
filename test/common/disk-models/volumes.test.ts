/** Volumes as providers sell them: names, ratios, caps and prices. */
import { describe, expect, it } from 'vitest';
import { UsageError } from '../../../src/common/base/errors.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import {
  DISK_MODELS,
  findDiskModel,
  pricePerMonth,
  parseVolumeName,
  PROVIDERS,
  sizedVolume,
  throughputText,
  type Volume,
} from '../../../src/common/disk-models/index.ts';
import { smallestVolume, VOLUME_TYPES } from '../../../src/common/disk-models/volume-types.ts';
import { readDiskModel } from '../../../src/common/disk-models/model-file.ts';
import { isModelFile } from '../../../src/common/disk-models/volume-names.ts';

const MIB = 2 ** 20;
const inRange = (value: number, min: number, max: number): boolean =>
  Number.isInteger(value) && value >= min && value <= max;

type Accepts = (sizeGiB: number, iops: number, throughput: number) => boolean;
/** The providers' rules, written down apart from the table that the program uses. Throughput is in the provider's unit. */
const ACCEPTS: Record<keyof typeof VOLUME_TYPES, Accepts> = {
  gp3: (gib, iops, mib) =>
    inRange(gib, 1, 65_536) &&
    inRange(iops, 3000, Math.min(80_000, Math.max(3000, 500 * gib))) &&
    inRange(mib, 125, Math.min(2000, iops / 4)),
  io1: (gib, iops, mib) =>
    inRange(gib, 4, 16_384) &&
    inRange(iops, 100, Math.min(64_000, 50 * gib)) &&
    mib === Math.floor(iops <= 32_000 ? Math.min(500, iops / 4) : iops / 64),
  io2: (gib, iops, mib) =>
    inRange(gib, 4, 65_536) &&
    inRange(iops, 100, Math.min(256_000, 1000 * gib)) &&
    mib === Math.min(4000, Math.floor((256 * iops) / 1000)),
  'pd-ssd': (gib, iops, mib) =>
    inRange(gib, 10, 65_536) &&
    iops === Math.min(100_000, 6000 + 30 * gib) &&
    mib === Math.min(1200, 240 + Math.floor((48 * gib) / 100)),
  'pd-balanced': (gib, iops, mib) =>
    inRange(gib, 10, 65_536) &&
    iops === Math.min(80_000, 3000 + 6 * gib) &&
    mib === Math.min(1200, 140 + Math.floor((28 * gib) / 100)),
  'hyperdisk-balanced': (gib, iops, mib) =>
    inRange(gib, 6, 65_536) &&
    inRange(iops, 3000, Math.min(160_000, 500 * gib)) &&
    inRange(mib, Math.max(140, Math.floor(iops / 256)), Math.min(2400, iops / 4)),
  'azure-premium-v2': (gib, iops, mb) =>
    inRange(gib, 1, 65_536) &&
    inRange(iops, 3000, Math.min(80_000, Math.max(3000, 500 * gib))) &&
    inRange(mb, 125, Math.min(2000, iops / 4)),
};
const FIELDS = ['sizeGiB', 'iops', 'mibPerS'] as const;

describe.each(Object.keys(ACCEPTS) as (keyof typeof ACCEPTS)[])('a cloud volume of type %s', (product) => {
  const type = VOLUME_TYPES[product];
  const random = seededRandom(1);
  const upTo = (max: number): number => max ** random.float();
  const needs = Array.from({ length: 500 }, () => ({ sizeGiB: upTo(1e5), iops: upTo(5e5), mibPerS: upTo(6000) }));
  const sold = (mibPerS: number): number => (product.startsWith('azure') ? (mibPerS * MIB) / 1e6 : mibPerS);
  const isAccepted = ({ sizeGiB, iops, mibPerS }: Volume): boolean => ACCEPTS[product](sizeGiB, iops, sold(mibPerS));
  const some = (volume: Volume): Partial<Volume> =>
    Object.fromEntries(FIELDS.filter(() => random.float() < 0.5).map((field) => [field, volume[field]]));

  it("is always sized within the provider's rules", () => {
    const volumes = needs.flatMap((need, i) => [sizedVolume(type, need), sizedVolume(type, need, some(needs.at(-i)!))]);
    expect(volumes.filter((volume) => !isAccepted(volume))).toEqual([]);
  });

  it('meets the required size, IOPS and throughput, up to the maximums of its type', () => {
    const isShort = (need: Volume): boolean =>
      FIELDS.some((field) => sizedVolume(type, need)[field] < Math.min(need[field], type.max[field]));
    expect(needs.filter(isShort)).toEqual([]);
  });

  it('keeps an explicitly given size, IOPS or throughput', () => {
    const ordered = 'perGiB' in type ? ['sizeGiB'] : type.base.mibPerS === 0 ? ['sizeGiB', 'iops'] : FIELDS;
    for (const [i, need] of needs.entries()) {
      const entries = Object.entries(some(sizedVolume(type, needs.at(-i)!)));
      const given = Object.fromEntries(entries.filter(([field]) => ordered.some((one) => one === field)));
      expect(sizedVolume(type, need, given)).toMatchObject(given);
    }
  });

  it('resolves to a disk model that has the same IOPS and throughput limits and can be looked up by name', () => {
    for (const { sizeGiB, iops, mibPerS } of needs.map((need) => sizedVolume(type, need))) {
      const model = findDiskModel(`${product}:${iops}iops:${sold(mibPerS)}${type.unit}:${sizeGiB}GiB`);
      expect(model.limits.map(({ baselinePerS }) => baselinePerS)).toEqual([iops, mibPerS * MIB]);
      expect(findDiskModel(model.name)).toEqual(model);
    }
  });

  it('suggests a valid volume name whenever it rejects an invalid one', () => {
    for (const need of needs) {
      const units = { sizeGiB: 'GiB', iops: 'iops', mibPerS: type.unit };
      const details = Object.entries(some(need)).map(
        ([field, value]) => `${Math.ceil(value)}${units[field as keyof Volume]}`,
      );
      let name = [product, ...details].join(':');
      try {
        findDiskModel(name);
      } catch (error) {
        name = /: use (\S+)$/.exec((error as Error).message)![1]!;
      }
      expect(() => findDiskModel(name)).not.toThrow();
      expect(smallestVolume(type, parseVolumeName(name).given)).toMatchObject(parseVolumeName(name).given);
    }
  });
});

describe('parsing a cloud volume specification', () => {
  it.each([
    ['gp3:3000iops:125MiB/s:100GiB', 'gp3', 3000, 125 * MIB],
    ['gp3:125MB/s', 'gp3', 3000, 125 * MIB],
    ['gp3:1GiB', 'gp3', 3000, 125 * MIB],
    ['GP3:250 MiB/s:6k iops', 'gp3:6000iops:250MiB/s', 6000, 250 * MIB],
    ['gp3:500MB/s', 'gp3:477MiB/s', 3000, 477 * MIB],
    ['gp3:1000MiB/s', 'gp3:1000MiB/s', 4000, 1000 * MIB],
    ['io1:20GiB', 'io1:20GiB', 1000, 250 * MIB],
    ['io1:32000iops', 'io1:32000iops', 32_000, 500 * MIB],
    ['io1:64000iops', 'io1:64000iops', 64_000, 1000 * MIB],
    ['io2:100GiB:5000iops', 'io2:5000iops', 5000, 1280 * MIB],
    ['pd-ssd:30GiB', 'pd-ssd:30GiB', 6900, 254 * MIB],
    ['azure-premium-v2:100GiB:5000iops:200MB/s', 'azure-premium-v2:5000iops:200MB/s', 5000, 200e6],
  ])('resolves %s to the model %s', (text, name, iops, bytesPerS) => {
    const model = readDiskModel(text, () => 'no file is read');
    expect([model.name, ...model.limits.map(({ baselinePerS }) => baselinePerS)]).toEqual([name, iops, bytesPerS]);
  });

  it.each([
    ['gp3:30GiB:16100iops', 'at most 500 IOPS per GiB: use gp3:33GiB:16100iops'],
    ['io2:20GiB:100000iops', 'at most 1,000 IOPS per GiB: use io2:100GiB:100000iops'],
    ['io1:20GiB:200000iops', '100 to 64,000 IOPS: use io1:1280GiB:64000iops'],
    ['gp3:10iops', '3,000 to 80,000 IOPS: use gp3:3000iops'],
    ['gp3:3000iops:1000MiB/s', 'at most 0.25 MiB/s per IOPS: use gp3:4000iops:1000MiB/s'],
    ['gp3:100MiB/s', '125 to 2,000 MiB/s: use gp3:125MiB/s'],
    ['azure-premium-v2:2000MiB/s', '125 to 2,000 MB/s: use azure-premium-v2:2000MB/s'],
    ['io2:1GiB', '4 to 65,536 GiB: use io2:4GiB'],
    ['io2:1024MiB/s', 'throughput from its IOPS: use io2:4000iops'],
    ['pd-ssd:5GiB', '10 to 65,536 GiB: use pd-ssd:10GiB'],
    ['pd-ssd:30GiB:9000iops', 'from its size: use pd-ssd:100GiB'],
    ['gp2:33iops', 'use gp2:100GiB'],
  ])('rejects %s and suggests a valid volume', (text, message) => {
    expect(() => findDiskModel(text)).toThrow(UsageError);
    expect(() => findDiskModel(text)).toThrow(message);
  });

  it.each(['./gp3:125MiB/s', 'runs-10:30/model', 'gp3:125MiB/s.json'])(
    'treats %s as the path of a disk model file',
    (text) => {
      expect(isModelFile(text)).toBe(true);
    },
  );
});

it('gives the smallest gp3 volume the baseline 3,000 IOPS and 125 MiB/s', () => {
  expect(smallestVolume(VOLUME_TYPES.gp3)).toEqual({ sizeGiB: 1, iops: 3000, mibPerS: 125 });
});

it("formats throughput in the provider's unit", () => {
  const texts = ['gp3', 'azure-p30', 'Azure-Premium-v2:5000iops', 'disk.json'].map((name) => throughputText(name, 205));
  expect(texts).toEqual(['205 MiB/s', '215 MB/s', '215 MB/s', '205 MiB/s']);
});

it.each([
  [32_000, 2080],
  [40_000, 2080 + 364],
  [67_000, 2080 + 1456 + 95.55],
])('applies tiered pricing to %i IOPS of io2', (iops, price) => {
  const volume = { sizeGiB: 0, iops, mibPerS: 4000 };
  expect(pricePerMonth(PROVIDERS.aws.prices.disks['io2']!, volume, VOLUME_TYPES.io2)).toBeCloseTo(price);
});

it('lets only gp3 and io2 volumes accumulate one second of unused IOPS and throughput for bursts', () => {
  const saving = [...DISK_MODELS, findDiskModel('io2:5000iops')].filter(({ savedS }) => savedS !== undefined);
  expect(saving.map(({ name, savedS }) => `${name} ${savedS}`)).toEqual([
    'gp3 1',
    'gp3-busy 1',
    'io2 1',
    'io2:5000iops 1',
  ]);
});

it.each([
  ['azure', 'azure-premium-v2:10752GiB:6000iops:500MB/s', 863.39 + 15.33 + 15.06],
  ['gcp', 'hyperdisk-balanced:100GiB:5000iops:240MiB/s', 8 + 10 + 4],
] as const)('has the %s list price of %s', (provider, name, perMonth) => {
  const { product, type, given } = parseVolumeName(name);
  const price = PROVIDERS[provider].prices.disks[product]!;
  expect(pricePerMonth(price, smallestVolume(type!, given), type)).toBeCloseTo(perMonth, 1);
});

it('rejects a Hyperdisk with too little throughput for its IOPS', () => {
  expect(() => findDiskModel('hyperdisk-balanced:64000iops:140MiB/s')).toThrow(
    'needs at least 250 MiB/s for 64,000 IOPS',
  );
});

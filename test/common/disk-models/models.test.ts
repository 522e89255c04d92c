import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { nearestRank } from '../../../src/harness/base/stats/index.ts';
import { readDiskModel, parseModel } from '../../../src/common/disk-models/model-file.ts';
import {
  DISK_MODELS,
  findDiskModel,
  modelQuantileMs,
  serializeModel,
  type DiskModel,
} from '../../../src/common/disk-models/index.ts';
import { modelledVolume, tokenBucket } from '../../../src/common/disk-models/modelled-volume.ts';
import { lognormal } from '../../../src/common/disk-models/model.ts';

/** The syncs per second, for each second, of one writer that pauses only `otherMs` between its syncs. */
function closedLoop(model: DiskModel, seconds: number, otherMs: number, bytes = 2300): number[] {
  const volume = modelledVolume(model);
  const random = seededRandom(3);
  const counts = new Array<number>(seconds).fill(0);
  for (let nowMs = 0; nowMs < seconds * 1000;) {
    nowMs += otherMs + volume.nextSyncDelayMs(nowMs, bytes, random);
    if (nowMs < seconds * 1000) counts[Math.floor(nowMs / 1000)]! += 1;
  }
  return counts;
}

const mean = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length;

it.each([
  [20, 25, 128],
  [200, 150, 250],
  [334, 250, 250],
])('a %d GiB gp2 volume writes %d MiB/s without burst credits, and %d MiB/s with them', (sizeGiB, baseline, burst) => {
  const { baselinePerS, burstPerS } = findDiskModel(`gp2:${sizeGiB}GiB`).limits[1]!;
  expect([baselinePerS / 2 ** 20, burstPerS / 2 ** 20]).toEqual([baseline, burst]);
});

describe('a token bucket', () => {
  // AWS EC2 user guide: how long 5.4 million credits last at 3,000 IOPS.
  it.each([
    [33, 1862],
    [100, 2000],
    [334, 2703],
    [750, 7200],
  ])('lets a %d GiB gp2 volume burst for %d seconds', (sizeGiB, seconds) => {
    const [limit] = findDiskModel(`gp2:${sizeGiB}GiB`).limits;
    const bucket = tokenBucket(limit!);
    let nowMs = 0;
    while (bucket.credits >= 10 && nowMs < 1e8) nowMs = bucket.admit(nowMs, 10);
    expect(Math.abs(nowMs / 1000 - seconds)).toBeLessThan(seconds * 0.002);
  });

  it('does not delay requests below its rate, and does not refill beyond its capacity', () => {
    const bucket = tokenBucket({ unit: 'writes', baselinePerS: 100, burstPerS: 1000, credits: 50 });
    for (let i = 0; i < 100; i++) expect(bucket.admit(i * 20, 1)).toBe(i * 20);
    expect(bucket.credits).toBe(49);
    expect(bucket.admit(1e6, 1)).toBe(1e6);
    expect(bucket.credits).toBe(49);
  });

  it('falls to the baseline rate when its credits are used up', () => {
    const bucket = tokenBucket({ unit: 'writes', baselinePerS: 100, burstPerS: 1000, credits: 50 });
    let nowMs = 0;
    const at = Array.from({ length: 200 }, () => (nowMs = bucket.admit(nowMs, 1)));
    expect(at[45]! - at[44]!).toBeCloseTo(1, 6);
    expect((at[199]! - at[99]!) / 100).toBeCloseTo(10, 0);
  });
});

describe('disk models', () => {
  it('every built-in model cites sources and has a unique name', () => {
    for (const model of DISK_MODELS) {
      expect(model.sources.length, model.name).toBeGreaterThan(0);
      expect(model.asOf, model.name).toMatch(/^\d{4}-\d{2}$/);
      if (model.name !== 'gp2:100GiB') expect(findDiskModel(model.name)).toEqual(model);
    }
    expect(new Set(DISK_MODELS.map((model) => model.name)).size).toBe(DISK_MODELS.length);
  });

  it.each([
    ['gp3', 2.8, 5],
    ['io2', 2.8, 5],
    ['nvme', 0.25, 0.63],
    ['ssd', 0.32, 0.92],
    ['hdd', 24, 68],
    ['nvme-consumer', 1.7, 5.4],
  ])('%s has a sync latency of %d ms at p50 and %d ms at p99 for back-to-back syncs', (name, p50, p99) => {
    const volume = modelledVolume(findDiskModel(name));
    const random = seededRandom(1);
    let nowMs = 0;
    const delays = Float64Array.from({ length: 10_000 }, () => {
      const delayMs = volume.nextSyncDelayMs(nowMs, 2300, random);
      nowMs += delayMs;
      return delayMs;
    }).sort();
    expect(nearestRank(delays, 0.5) / p50).toBeCloseTo(1, 1);
    expect(Math.abs(nearestRank(delays, 0.99) / p99 - 1)).toBeLessThan(0.1);
  });

  it('the io2 model never stalls for a 1 s election timeout, unlike the model of an overloaded volume', () => {
    const path = fileURLToPath(new URL('../../bench/models/flooded.json', import.meta.url));
    const flooded = readDiskModel(path, (file) => readFileSync(file, 'utf8'));
    const [still, stalling] = [findDiskModel('io2'), flooded].map((model) => {
      const volume = modelledVolume(model);
      const random = seededRandom(1);
      return Float64Array.from({ length: 10_000 }, (_, i) => volume.nextSyncDelayMs(i * 1000, 2300, random)).sort();
    });
    expect(still!.at(-1)).toBeLessThan(1000);
    expect(stalling!.at(-1)).toBeGreaterThan(1000);
    expect(nearestRank(stalling!, 0.99)).toBeGreaterThan(100);
  });

  it('gp3 is no faster with 6,000 IOPS, because latency limits it', () => {
    const measured = mean(closedLoop(findDiskModel('gp3'), 60, 0.205));
    expect(mean(closedLoop(findDiskModel('gp3:6000iops'), 60, 0.205)) / measured).toBeCloseTo(1, 2);
  });

  it('a 300 GiB gp2 volume sustains 709 syncs/s until its burst credits run out, then drops to its baseline', () => {
    // The latency is that of the published gp2 run.
    const model = { ...findDiskModel('gp2:300GiB'), latency: lognormal(1300, 0.31, 0.001, 5, 10) };
    // 5.4 million credits last two and a half hours at this rate. The test has a tenth of the credits and of the time.
    const limits = model.limits.map((limit) => ({ ...limit, credits: limit.credits / 10 }));
    const counts = closedLoop({ ...model, limits }, 1200, 0.04);
    expect(Math.abs(mean(counts.slice(0, 800)) / 709 - 1)).toBeLessThan(0.03);
    const ended = counts.findIndex((count) => count < 500);
    expect(Math.abs(ended / 885 - 1)).toBeLessThan(0.08);
    expect(Math.abs(mean(counts.slice(-200)) / (900 / 2.13) - 1)).toBeLessThan(0.01);
  });

  it('add the data transfer time to the latency of a large sync', () => {
    const model: DiskModel = {
      ...findDiskModel('sd-card'),
      latency: { kind: 'lognormal', medianUs: 1000, sigma: 0, outliers: { share: 0, fromMs: 0, toMs: 0 } },
    };
    const delayMs = modelledVolume(model).nextSyncDelayMs(0, 8192 + 2_000_000, seededRandom(1));
    expect(delayMs).toBeCloseTo(1 + 100, 6);
  });

  it('multiply the sync latency during intermittent slowdowns, for about the configured fraction of the time', () => {
    const model: DiskModel = {
      ...findDiskModel('gp3'),
      latency: { kind: 'lognormal', medianUs: 1000, sigma: 0, outliers: { share: 0, fromMs: 0, toMs: 0 } },
      limits: [],
      episodes: { everyS: 90, lengthS: 10, factor: 300 },
    };
    const volume = modelledVolume(model);
    const random = seededRandom(4);
    let slow = 0;
    for (let i = 0; i < 100_000; i++) if (volume.nextSyncDelayMs(i * 1000, 1, random) > 100) slow++;
    expect(slow / 100_000).toBeGreaterThan(0.08);
    expect(slow / 100_000).toBeLessThan(0.12);
  });

  it.each(['gp9', 'gp2:0GiB', 'io2:5000', '', 'io2:5k', 'gp3:9GiB:8GiB', 'io2:root', 'gp3:rooted'])(
    'looking up the invalid model name %j fails with a list of valid names',
    (name) => {
      expect(() => findDiskModel(name)).toThrow(/unknown disk model .*: use one of .*gp3/);
    },
  );
});

describe('disk names', () => {
  it.each([
    ['nvme', 'nvme-plp'],
    [' SSD ', 'sata-ssd'],
    ['nvme:400GB', 'nvme-plp'],
    ['ssd:500iops', 'sata-ssd:500iops'],
    ['gp3:root', 'gp3-busy'],
    ['gp3-busy', 'gp3-busy'],
    ['GP3:Root:50GiB', 'gp3-busy'],
    ['gp3:50GiB:root:6000iops', 'gp3-busy:6000iops'],
  ])('resolves %j to %s', (alias, name) => {
    expect(findDiskModel(alias).name).toBe(name);
  });

  it.each(['nvme', 'ssd', 'sata-ssd', 'longhorn'])(
    'lists %s among the valid names in the error for an unknown disk model',
    (name) => {
      expect(() => findDiskModel('gp9')).toThrow(` ${name},`);
    },
  );
});

describe('a model file', () => {
  it('accepts a byte order mark, and rejects UTF-16', () => {
    const text = `\uFEFF${serializeModel(DISK_MODELS[0]!)}`;
    expect(parseModel(text, 'f.json')).toEqual(DISK_MODELS[0]);
    expect(() => parseModel(Buffer.from(text, 'utf16le').toString(), 'f.json')).toThrow('f.json is not UTF-8');
  });

  it('round-trips every built-in disk model', () => {
    for (const model of DISK_MODELS)
      expect(parseModel(serializeModel(model), 'f')).toEqual({ ...model, savedS: undefined });
  });

  it.each([
    ['no json', /is not valid JSON: use a file written by probe --save-model/],
    ['{}', /not a disk model/],
    [serializeModel(DISK_MODELS[0]!).replace('"schemaVersion": 2', '"schemaVersion": 0'), /model: schemaVersion/],
    ['{"schemaVersion": 3, "kind": "disk-model"}', /version 3, but .* up to version 2: use a newer etcdmark/],
    ['{"schemaVersion": 3, "kind": "plan"}', /not a disk model/],
    ['null', /not a disk model/],
    [serializeModel({ ...DISK_MODELS[0]!, confidence: 'measured' }), /probe: is required in a measured model/],
    [serializeModel(DISK_MODELS[0]!).replace('"writesPerSync": 2.13', '"writesPerSync": -1'), /writesPerSync/],
    [serializeModel(DISK_MODELS[0]!).replace('"title"', '"extra": 1, "title"'), /extra/],
  ])('rejects invalid JSON and schema violations', (text, message) => {
    expect(() => parseModel(text, 'f.json')).toThrow(message);
  });
});

describe('the latency quantiles of a disk model', () => {
  it.each(['gp3', 'gp3-busy', 'azure-standard-ssd', 'hdd', 'nfs'])('match the sampled sync latencies of %s', (name) => {
    const model = { ...findDiskModel(name), limits: [] };
    const random = seededRandom(7);
    const volume = modelledVolume(model);
    const drawn = Float64Array.from({ length: 100_000 }, (_, i) => volume.nextSyncDelayMs(i, 2300, random)).sort();
    for (const q of [0.5, 0.99, 0.9999]) {
      expect(modelQuantileMs(model, q) / nearestRank(drawn, q)).toBeCloseTo(1, q > 0.999 ? 0 : 1);
    }
  });

  it('are interpolated between the stored quantiles if the model was built from measurements', () => {
    const quantiles = [
      { q: 0, us: 100 },
      { q: 0.5, us: 400 },
      { q: 1, us: 6400 },
    ];
    const latency = { kind: 'measured', tables: [{ ratePerS: 100, quantiles }] } as const;
    expect(modelQuantileMs({ ...findDiskModel('gp3'), latency }, 0.5)).toBeCloseTo(0.4);
    expect(modelQuantileMs({ ...findDiskModel('gp3'), latency }, 0.75)).toBeCloseTo(1.6);
  });
});

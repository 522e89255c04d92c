/** The models are fitted to these measurements, so the tests show that the two agree, and not that a model predicts a real disk. */
import { describe, expect, it } from 'vitest';
import {
  ALL_DISK_MODELS,
  findDiskModel,
  modelQuantileMs,
  publishedMeasurements,
  withoutOverwrites,
} from '../../../src/common/disk-models/index.ts';
import { nearestRank } from '../../../src/harness/base/stats/index.ts';

const MODELS = ALL_DISK_MODELS.map((model) => {
  const all = publishedMeasurements(model.name);
  const appends = withoutOverwrites(all);
  return {
    ...model,
    all,
    appends,
    p50Ms: modelQuantileMs(model, 0.5),
    p99Ms: modelQuantileMs(model, 0.99),
    typicalMs: Float64Array.from(appends.flatMap(({ typicalMs = [] }) => typicalMs)).sort(),
    tailsMs: appends.flatMap(({ p99Ms }) => p99Ms ?? []),
  };
});

describe('a disk model with published measurements', () => {
  it.each(MODELS.filter(({ typicalMs }) => typicalMs.length > 0))(
    '$name has a median sync latency of 0.9 to 2 times the published median',
    ({ p50Ms, typicalMs }) => {
      const ratio = p50Ms / nearestRank(typicalMs, 0.5);
      expect(ratio).toBeGreaterThan(0.9);
      expect(ratio).toBeLessThan(2);
    },
  );

  it.each(MODELS.filter(({ tailsMs }) => tailsMs.length > 0))(
    '$name has a p99 sync latency of 1 to 2 times the highest published latency',
    ({ p99Ms, tailsMs, typicalMs }) => {
      const ratio = p99Ms / Math.max(...tailsMs, ...typicalMs);
      expect(ratio).toBeGreaterThan(0.99);
      expect(ratio).toBeLessThan(2);
    },
  );

  it.each(MODELS.filter(({ all, appends }) => all.length > appends.length))(
    '$name has a higher median sync latency than published benchmarks that overwrite instead of append',
    ({ p50Ms, all }) => {
      for (const { typicalMs } of all.filter(({ pattern }) => pattern === 'overwrite'))
        expect(p50Ms).toBeGreaterThan((typicalMs[0] + typicalMs.at(-1)) / 2);
    },
  );
});

it.each(MODELS.filter(({ appends }) => appends.length === 0))(
  '$name, which has no published measurements of appending writes, is no faster than gp3',
  ({ p50Ms, p99Ms }) => {
    expect(p50Ms).toBeGreaterThanOrEqual(modelQuantileMs(findDiskModel('gp3'), 0.5));
    expect(p99Ms).toBeGreaterThanOrEqual(modelQuantileMs(findDiskModel('gp3'), 0.99));
  },
);

it.each(MODELS)(
  '$name cites its sources, and is marked low-confidence only if none of them measured appending writes',
  ({ all, appends, confidence, sources }) => {
    expect(sources).toEqual(expect.arrayContaining(all.map(({ source }) => source)));
    expect(confidence === 'low').toBe(appends.length === 0);
  },
);

it.each(MODELS.filter(({ sources }) => sources.length > 0))(
  '$name gives the address of every source',
  ({ sources }) => {
    for (const source of sources) expect(source).toMatch(/: https:\/\/\S+$/);
  },
);

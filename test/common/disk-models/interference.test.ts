import { expect, it } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { type DiskModel, findDiskModel, flatLimit, serializeModel } from '../../../src/common/disk-models/index.ts';
import { modelledVolume } from '../../../src/common/disk-models/modelled-volume.ts';
import { parseModel } from '../../../src/common/disk-models/model-file.ts';
import { INSTANT_BYTES_PER_S, lognormal } from '../../../src/common/disk-models/model.ts';
import { withNeighbour } from '../../../src/common/disk-models/neighbours.ts';

const MIB = 1 << 20;
const unlimited: DiskModel = {
  ...findDiskModel('gp3'),
  latency: lognormal(100, 0, 0, 0, 0),
  bytesPerS: INSTANT_BYTES_PER_S,
  limits: [],
};

/** A minute of syncs, with 5 ms between them. */
function delaysMs(model: DiskModel): number[] {
  const [volume, random] = [modelledVolume(model), seededRandom(1)];
  const delays: number[] = [];
  for (let nowMs = 0; nowMs < 60_000; nowMs += 5 + delays.at(-1)!)
    delays.push(volume.nextSyncDelayMs(nowMs, 2300, random));
  return delays;
}

it('keeps the periodic stalls of a model that is saved and loaded', () => {
  const model = parseModel(serializeModel({ ...unlimited, stalls: { everyS: 15, lengthMs: 2500 } }), 'model.json');
  expect(
    delaysMs(model)
      .filter((ms) => ms > 1)
      .map((ms) => Math.round(ms / 100)),
  ).toEqual([25, 25, 25, 25]);
});

it.each([
  ['125 MiB/s', 512, { limits: [flatLimit('bytes', 125 * MIB)] }],
  ['a transfer rate of 1,000 MiB/s', 64, { bytesPerS: 1000 * MIB }],
  ['32 MiB/s', 2000, { limits: [flatLimit('bytes', 32 * MIB)] }],
  ['256 IOPS', 1000, { bytesPerS: 1000 * MIB, limits: [flatLimit('writes', 256)] }],
])('a simulated container image pull stalls a disk limited to %s for %d ms', (_, layerMs, limits) => {
  const model = { ...unlimited, ...limits };
  expect(Math.max(...delaysMs(model))).toBeLessThan(10);
  expect(Math.abs(Math.max(...delaysMs(withNeighbour(model, 'image-pull'))) - layerMs)).toBeLessThan(20);
});

it.each([
  ['nvme', 67],
  ['ssd', 168],
  ['gp3', 512],
  ['io2', 85],
])('a simulated container image pull stalls the disk model %s for %d ms', (name, layerMs) => {
  expect(Math.abs(Math.max(...delaysMs(withNeighbour(findDiskModel(name), 'image-pull'))) - layerMs)).toBeLessThan(20);
});

it('refuses to add a noisy neighbour if its name is unknown or the disk model has no throughput limit', () => {
  expect(() => withNeighbour(unlimited, 'image-pull')).toThrow('has no throughput');
  expect(() => withNeighbour(unlimited, 'constructor')).toThrow('unknown neighbour');
});

import { expect, it } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { parseModel, serializeModel } from '../../../src/common/disk-models/model-file.ts';
import { modelledVolume } from '../../../src/common/disk-models/modelled-volume.ts';
import { modelFromProbe } from '../../../src/harness/rules/disk/model.result.ts';
import { judged, traitsOf } from '../../harness/rules/disk/observations.ts';
import { timed } from '../../harness/rules/loaded.ts';

/** The p99 of 100 fsyncs/s on the saved model of a 6 MiB/s volume whose probe had a p99 of 80 ms. */
function simulatedP99Ms(causeCode, bytes) {
  const probe = { ...judged({ walFsyncMs: timed(1000, 100, 80), ...traitsOf(1, 1, 6 * 2 ** 20) }), causeCode };
  const volume = modelledVolume(parseModel(serializeModel(modelFromProbe(probe, 'saved')), 'saved.json'));
  const random = seededRandom(1);
  let nowMs = 0;
  const delays = Array.from({ length: 1000 }, () => {
    const delayMs = volume.nextSyncDelayMs(nowMs, bytes, random);
    nowMs += Math.max(10, delayMs);
    return delayMs;
  });
  return delays.sort((a, b) => a - b)[989];
}

it('predicts low latency for a throttled volume under a light workload', () => {
  expect(simulatedP99Ms('low-throughput', 1000)).toBeCloseTo(1);
});

it('slows down WAL fsyncs when the writes reach the throughput limit', () => {
  expect(simulatedP99Ms('low-throughput', 20_000)).toBeGreaterThan(25);
});

it('simulates a slow disk with its measured sync latency if throttling did not cause that latency', () => {
  expect(simulatedP99Ms('slow-sync', 1000)).toBeCloseTo(80, 0);
});

/** A store that was never compacted has yet to reach its size, with or without Kubernetes. */
import { expect, it } from 'vitest';
import { ApiError } from '../../../../src/common/api/index.ts';
import { withMeasuredFile } from '../../../../src/harness/rules/estimate/file-parts.ts';
import { computeOverhead, databaseSize } from '../../../../src/harness/rules/estimate/needs.ts';
import { observeEtcd } from '../../../../src/harness/jobs/plan/measure/database.ts';
import { observedCluster, resolveCompaction } from '../../../../src/harness/measure/capacity/sources/observed.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { controlPlaneKeys, meteredEtcd, numbered } from '../../../support/metered-etcd.ts';
import { fakeWatch } from './fake-watch.ts';

const FILE_BYTES = 2e6;

/** 100 keys of 5 kB get 20 updates/s, and the history lasts up to 10 min: about 60 MB. */
async function estimateBytes(keys: readonly string[], compactedRevision: number): Promise<number> {
  const { control } = meteredEtcd(keys, () => 5_000);
  const range = async (request) => {
    if (request.revision && request.revision < compactedRevision) throw new ApiError('compacted');
    return { ...(await control.range(request)), header: { revision: 1_000 } };
  };
  const watch = fakeWatch([{ key: keys.at(-1)!, times: 200, bytes: 5_000 }]);
  const clock = new ManualClock();
  const observing = observeEtcd({ range, watch }, clock);
  await new Promise(setImmediate);
  clock.advance(10_000);
  const observed = { ...(await observing), present: { fileBytes: FILE_BYTES, inUseBytes: FILE_BYTES } };
  const cluster = observedCluster(observed, { members: 1, ...resolveCompaction(observed, { everyS: 300 }) });
  const overhead = computeOverhead(cluster);
  return databaseSize(withMeasuredFile(cluster, overhead), overhead).value;
}

it('gives a young Kubernetes store the estimate of one without Kubernetes', async () => {
  const kubernetesBytes = await estimateBytes(controlPlaneKeys('/registry/'), 0);
  const otherBytes = await estimateBytes(
    numbered(105, (i) => `/app/${i}`),
    0,
  );
  expect(kubernetesBytes).toBeGreaterThan(60e6);
  expect(kubernetesBytes / otherBytes).toBeCloseTo(1, 1);
});

it('keeps a compacted Kubernetes store at its measured size', async () => {
  expect((await estimateBytes(controlPlaneKeys('/registry/'), 500)) / FILE_BYTES).toBeCloseTo(1);
});

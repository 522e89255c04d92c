/** Both sides of gate/production, and all of its pairs, get the same delays. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { BothSides, SideFailure, SideLog } from '../../../../src/harness/jobs/gate/measure/both-sides.ts';
import { ProductionClusters } from '../../../../src/harness/jobs/gate/measure/production.ts';

const side = (dataRoot: string) => ({ kind: 'etcd', binary: 'etcd', members: 1, dataRoot });

function create(candidateRoot = '/') {
  const log = new SideLog();
  return { log, clusters: new ProductionClusters({ baseline: side('/'), candidate: side(candidateRoot) }, log) };
}

it('delays no fsync if the sides are on different disks', () => {
  expect(create().log.whyUndelayed).toBeUndefined();
  expect(create('/dev').log.whyUndelayed).toContain('different disks');
});

it('drops the fsync delay after a failed start only if no pair has had it', async () => {
  const failure = new SideFailure('baseline', { id: 'no-start', kind: 'unserved', message: 'cannot trace' });
  const open = vi.spyOn(BothSides.prototype, 'open').mockResolvedValue();
  onTestFinished(() => open.mockRestore());
  const [fresh, used] = [create(), create()];
  open.mockRejectedValueOnce(failure);
  await fresh.clusters.open();
  await used.clusters.open();
  open.mockRejectedValueOnce(failure);
  await expect(used.clusters.open()).rejects.toBe(failure);
  expect([fresh.log.whyUndelayed, used.log.whyUndelayed]).toEqual(['cannot trace', undefined]);
});

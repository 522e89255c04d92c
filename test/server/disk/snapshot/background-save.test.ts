import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { DiskError } from '../../../../src/common/base/disk.ts';
import { nodeDisk } from '../../../../src/common/platform/node-disk.ts';
import { SnapshotFiles, saveSnapshotFile, type SnapshotSaveTimes } from '../../../../src/server/disk/snapshot-files.ts';

const snapshot = (index: number) => ({ index, term: 3, confState: { voters: [1n], learners: [] } });

let directory: string;
beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'snapshots-'))));
afterEach(() => rmSync(directory, { recursive: true, force: true }));

it('lists and prunes asynchronously saved snapshots like any others', async () => {
  const snapshots = new SnapshotFiles(nodeDisk(), directory, 2);
  snapshots.save(snapshot(10));
  for (const index of [20, 30]) await saveSnapshotFile(directory, snapshot(index));
  expect(snapshots.list()).toEqual([snapshot(30), snapshot(20), snapshot(10)]);
  snapshots.removeOld();
  expect(snapshots.list()).toEqual([snapshot(30), snapshot(20)]);
});

it('says which snapshot could not be saved', async () => {
  const missing = join(directory, 'missing');
  await expect(saveSnapshotFile(missing, snapshot(10))).rejects.toThrow(DiskError);
  await expect(saveSnapshotFile(missing, snapshot(10))).rejects.toThrow(/missing\/.*\.snap/);
});

it('reports the timings of synchronous and asynchronous saves', async () => {
  let nowMs = 0;
  const saved: SnapshotSaveTimes[] = [];
  const meter = { nowMs: () => (nowMs += 10), saved: (times: SnapshotSaveTimes) => saved.push(times) };
  new SnapshotFiles(nodeDisk(), directory, 2, meter).save(snapshot(10));
  await saveSnapshotFile(directory, snapshot(20), meter);
  const each = { encodeMs: 10, syncMs: 10, totalMs: 30 };
  expect(saved).toEqual([each, each]);
});

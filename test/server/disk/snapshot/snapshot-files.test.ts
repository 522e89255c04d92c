import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DiskError } from '../../../../src/common/base/disk.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import type { SnapshotMetadata } from '../../../../src/server/raft/types.ts';
import { decodeSnapshotFile, encodeSnapshotFile, SnapshotFiles } from '../../../../src/server/disk/snapshot-files.ts';
import { KEEP_ALL, LOSE_UNSYNCED, SimulatedDisk, tearAtRandom } from '../../../support/disks/simulated-disk.ts';
import { watchedDisk, type DiskCall } from '../../../support/disks/watched-disk.ts';

const DIRECTORY = '/snap';

function snapshot(index: number, term = 3): SnapshotMetadata {
  return { index, term, confState: { voters: [1n, 0xffff_ffff_ffff_fffen], learners: [3n] } };
}

function open(disk: SimulatedDisk, maxFiles = 5): SnapshotFiles {
  return new SnapshotFiles(disk, DIRECTORY, maxFiles);
}

describe('snapshot files', () => {
  it('are listed with their saved metadata, newest first', () => {
    const files = open(new SimulatedDisk());
    for (const saved of [snapshot(100, 5), snapshot(300, 7), snapshot(200, 6)]) files.save(saved);
    expect(files.list()).toEqual([snapshot(300, 7), snapshot(200, 6), snapshot(100, 5)]);
  });

  it('round-trip arbitrary metadata', async () => {
    const id = fc.bigInt(1n, 0xffff_ffff_ffff_ffffn);
    const whole = fc.nat(Number.MAX_SAFE_INTEGER);
    await fc.assert(
      fc.property(whole, whole, fc.array(id), fc.array(id), (index, term, voters, learners) => {
        const any = { index, term, confState: { voters, learners } };
        expect(decodeSnapshotFile(encodeSnapshotFile(any))).toEqual(any);
      }),
    );
  });

  it('are pruned to the configured number, oldest first', () => {
    const disk = new SimulatedDisk();
    const files = open(disk, 2);
    for (const index of [10, 20, 30, 40]) files.save(snapshot(index));
    expect(files.list()).toEqual([snapshot(40), snapshot(30)]);
    expect(disk.list(DIRECTORY)).toHaveLength(2);
  });

  it('are quarantined if corrupt, truncated or renamed, while older snapshots stay usable', () => {
    const bytes = encodeSnapshotFile(snapshot(20));
    const path = `${DIRECTORY}/0000000000000003-0000000000000014.snap`;
    const attempt = (change: (disk: SimulatedDisk) => void): void => {
      const disk = new SimulatedDisk();
      const files = open(disk);
      files.save(snapshot(10));
      files.save(snapshot(20));
      change(disk);
      expect(files.list()).toEqual([snapshot(10)]);
      expect(files.damaged).toHaveLength(1);
      expect(disk.stat(files.damaged[0]!.path)).toBeDefined();
      expect(files.list()).toEqual([snapshot(10)]);
      expect(files.damaged).toHaveLength(1);
    };
    for (let bit = 0; bit < bytes.length * 8; bit++) {
      attempt((disk) => disk.corrupt(path, (content) => (content[bit >> 3]! ^= 1 << (bit & 7))));
    }
    for (let length = 0; length < bytes.length; length++) {
      attempt((disk) => disk.open(path, 'read-write').truncate(length));
    }
    attempt((disk) => disk.rename(path, `${DIRECTORY}/0000000000000003-0000000000000015.snap`));
  });

  it('are whole or absent after a crash at any disk call, and durable once saved', () => {
    let cuts = 0;
    for (const choice of [LOSE_UNSYNCED, KEEP_ALL, tearAtRandom(seededRandom(5))]) {
      for (let cutAt = 1; ; cutAt++) {
        const disk = new SimulatedDisk();
        open(disk).save(snapshot(10));
        let calls = 0;
        const before = (): void => {
          if (++calls === cutAt) throw new Error('power cut');
        };
        let saved = false;
        try {
          new SnapshotFiles(watchedDisk(disk, { before }), DIRECTORY).save(snapshot(20));
          saved = true;
        } catch {
          cuts++;
        }
        disk.crash(choice);
        const files = open(disk);
        const snapshots = files.list();
        expect(files.damaged).toEqual([]);
        expect(snapshots.at(-1)).toEqual(snapshot(10));
        if (saved) expect(snapshots).toEqual([snapshot(20), snapshot(10)]);
        expect(disk.list(DIRECTORY)).toHaveLength(snapshots.length);
        // The same snapshot can be saved again.
        if (snapshots.length === 1) files.save(snapshot(20));
        expect(files.list()[0]).toEqual(snapshot(20));
        if (saved) break;
      }
    }
    expect(cuts).toBeGreaterThan(15);
  });

  it('can be saved after a disk was full', () => {
    const disk = new SimulatedDisk();
    let full = true;
    const before = (call: DiskCall): void => {
      if (full && call.operation === 'sync') throw new DiskError('sync', call.path, 'ENOSPC');
    };
    const files = new SnapshotFiles(watchedDisk(disk, { before }), DIRECTORY);
    expect(() => files.save(snapshot(10))).toThrow(/ENOSPC/);
    expect(files.list()).toEqual([]);
    full = false;
    files.save(snapshot(10));
    expect(files.list()).toEqual([snapshot(10)]);
    expect(disk.list(DIRECTORY)).toHaveLength(1);
  });
});

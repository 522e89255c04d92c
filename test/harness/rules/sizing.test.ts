/** The quota, the WAL and the volume, on both sides of each limit. */
import { describe, expect, it } from 'vitest';
import { chooseRetention, combineSizings, type SizingInput } from '../../../src/harness/rules/sizing.ts';
import { GIB, sizingOf } from './advised.ts';

describe('the recommended backend quota', () => {
  it.each<[Partial<SizingInput>, number, string]>([
    [{}, 2, 'database'],
    [{ isMeasured: false }, 8, 'custom-resources'],
    [{ isMeasured: false, isKubernetes: false }, 2, 'database'],
    [{ isMeasured: false, databaseBytes: 5 * GIB }, 8, 'database'],
    [{ isMeasured: false, present: { quotaBytes: 16 * GIB } }, 16, 'database'],
    [{ present: { quotaBytes: GIB } }, 2, 'database'],
    [{ present: { quotaBytes: 1.5 * GIB } }, 1.5, 'database'],
    [{ databaseBytes: 12 * GIB }, 8, 'maximum'],
    [{ present: { fileBytes: 9 * GIB } }, 12, 'maximum'],
    [{ fileBytes: 6.5 * GIB }, 8, 'maximum'],
    [{ databaseBytes: 7.7 * GIB, present: { quotaBytes: 8 * GIB } }, 8, 'maximum'],
    // The file will be defragmented, but the unknown quota holds it now.
    [{ fileBytes: 0, currentFileBytes: 1.9 * GIB }, 2, 'database'],
    [{ fileBytes: 0, currentFileBytes: 9 * GIB }, 12, 'database'],
  ])('for %j is %d GiB', (input, quotaGiB, quotaReason) => {
    expect(sizingOf(input)).toMatchObject({ quotaBytes: quotaGiB * GIB, quotaReason });
  });
});

describe('WAL sizing', () => {
  it.each<[string | undefined, number, number, number, number]>([
    // Version, bytes per entry, writes/s, then the snapshot count and the segments on disk.
    ['3.5.35', 1_000, 1, 100_000, 7],
    ['3.5.35', 3_000, 1, 100_000, 8],
    ['3.5.35', 3_300, 1, 10_000, 7],
    [undefined, 3_300, 1, 10_000, 7],
    ['3.6.16', 3_300, 1, 10_000, 7],
    ['3.7.3', 300_000, 1, 1_000, 8],
    ['3.5.35', 1_500_000, 1, 200, 10],
    // A snapshot at most every 10 s, and 30 s of writes until the next purge.
    ['3.6.16', 300_000, 300, 5_000, 72],
    ['3.5.35', 4_000, 20_000, 100_000, 47],
  ])(
    'gives the expected WAL size and snapshot count for etcd %s with entries of %d bytes at %d/s',
    (version, entryBytes, writesPerS, snapshotCount, segments) => {
      const sizing = sizingOf({ version, writesPerS, walBytesPerS: writesPerS * entryBytes });
      expect([sizing.snapshotCount, Math.round(sizing.walBytes / 64e6)]).toEqual([snapshotCount, segments]);
      expect(sizing.minVolumeBytes).toBe(2 * sizing.quotaBytes + sizing.walBytes);
    },
  );

  it('lowers the snapshot count for large objects that are created but never rewritten', () => {
    const { snapshotCount, replacedSnapshotCount } = sizingOf({ objects: [{ count: 4_000, valueBytes: 300_000 }] });
    expect(snapshotCount).toBe(1_000);
    expect(replacedSnapshotCount!.walBytes).toBeGreaterThan(1.2e9);
  });

  it('never recommends a higher snapshot count than the current one', () => {
    expect(sizingOf({ snapshotCount: 50 })).toMatchObject({ snapshotCount: 50 });
  });
});

it.each([
  [1e3, undefined, 3600],
  [4e5, undefined, 1800],
  [4e5, 8 * GIB, 3600],
  [1e6, 8 * GIB, 1800],
  [1e6, 16 * GIB, 1800],
  [2e6, undefined, 300],
  [1e8, undefined, 300],
])(
  'for MVCC history that grows by %d bytes/s under a quota of %s, recommends a retention of %d s',
  (bytesPerS, quotaBytes, retentionS) => {
    expect(chooseRetention((seconds) => 2 * seconds * bytesPerS, quotaBytes)).toBe(retentionS);
  },
);

it('combines workloads by the largest quota, the lowest snapshot count and the shortest retention', () => {
  const uncompacted = (retentionS: number) => ({ retentionS, fillsInS: 100 });
  const sizing = combineSizings([
    sizingOf({ walBytesPerS: 300_000, autoCompaction: uncompacted(600) }),
    sizingOf({ databaseBytes: 5 * GIB, autoCompaction: uncompacted(3600) }),
  ]);
  expect(sizing).toMatchObject({
    quotaBytes: 8 * GIB,
    snapshotCount: 1_000,
    autoCompaction: { retentionS: 600, fillsInS: 100 },
    minVolumeBytes: 16 * GIB + sizing.walBytes,
    volumeBytes: 30 * GIB,
  });
});

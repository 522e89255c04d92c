import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { DiskFile } from '../../../../src/common/base/disk.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { nodeDisk } from '../../../../src/common/platform/node-disk.ts';
import { readPageBytes } from '../../../../src/harness/measure/host/page-size.ts';
import { recordedTree } from '../../../support/recorded-tree.ts';
import { COMMITTING, UNCOMMITTED_BYTES } from '../../../../src/harness/measure/probe/load/load.ts';
import { commitsLoad } from '../../../../src/harness/measure/probe/load/database-load.ts';
import { writeQueue } from '../../../../src/harness/measure/probe/load/write-queue.ts';
import { loadProfile, loadProfiles } from '../../../../src/harness/workload/profiles/load.ts';
import { hasPacedWrites, writeChains } from '../../../../src/harness/workload/index.ts';

it('batches due writes into one fsync, delays dependent writes during a commit, and repeats the cycle', () => {
  const backend = new Int32Array(2);
  const chains = [
    { atMs: 5, bytes: [1, 20] },
    { atMs: 6, bytes: [300] },
  ];
  const queue = writeQueue({ chains, cycleMs: 100, backend });
  expect(queue.dueMs(0)).toBe(5);
  expect(queue.take(7)).toBe(301);
  queue.synced(8);
  expect(backend[UNCOMMITTED_BYTES]).toBe(301);
  backend[COMMITTING] = 1;
  expect(queue.dueMs(20)).toBeGreaterThan(20);
  backend[COMMITTING] = 0;
  expect(queue.dueMs(21)).toBe(21);
  expect(queue.take(21)).toBe(20);
  queue.synced(22);
  expect(queue.dueMs(22)).toBe(105);
});

it('commits about as many bytes as etcd, with two fsyncs per commit, and nothing while the WAL is idle', () => {
  // strace of etcd 3.6.16 under ci-200-jobs: about 72 MB of writes became 100 MB of pages in 440 commits.
  // The probe writes a tenth more: also the pages above the last leaf, as the etcd of a Kubernetes cluster does.
  let [bytes, syncs] = [0, 0];
  const write = ({ length }: Uint8Array): void => void (bytes += length);
  const file = { write, datasync: () => void syncs++, sizeBytes: () => 64 << 20 } as unknown as DiskFile;
  const backend = new Int32Array(3);
  const context = {
    nowMs: () => 0,
    random: seededRandom(1),
    files: { take: () => file, database: () => file, publish() {} },
  };
  const load = commitsLoad({ kind: 'commits', directory: '', backend }, context);
  for (let i = 0; i < 440; i++) {
    backend[UNCOMMITTED_BYTES] = 72e6 / 440;
    load.step();
  }
  expect(bytes / 100e6).toBeCloseTo(1.1, 1);
  expect(syncs).toBe(880);
  expect(load.dueMs!(100)).toBe(200);
});

it.each([4, 64])('writes whole, aligned pages in a commit if the kernel’s page size is %d KiB', (sizeKiB) => {
  const smaps = `Size: 128 kB\nKernelPageSize:  ${sizeKiB} kB\n`;
  const pageBytes = readPageBytes(recordedTree({ files: { '/proc/self/smaps': smaps }, links: {} }));
  const writes: number[][] = [];
  const write = ({ length }: Uint8Array, at: number) => writes.push([length, at % length]);
  const files = { database: () => ({ write, datasync() {}, sizeBytes: () => 64 << 20 }) };
  const spec = { kind: 'commits', directory: '', backend: Int32Array.of(100, 0, 0), pageBytes };
  commitsLoad(spec, { nowMs: () => 0, random: seededRandom(1), files }).step();
  expect(writes).toEqual(Array(6).fill([1024 * sizeKiB, 0]));
});

it('schedules a workload’s initial write burst, then its steady write rate until the end', () => {
  const chains = writeChains(loadProfile('ci-200-jobs'), 60_000, 1);
  const writesPerS = (fromS: number, toS: number): number =>
    chains.filter(({ atMs }) => atMs >= fromS * 1000 && atMs < toS * 1000).flatMap(({ bytes }) => bytes).length /
    (toS - fromS);
  // Ten jobs a second, with 21 writes each.
  expect(Math.abs(writesPerS(40, 60) - 210)).toBeLessThan(40);
  expect(writesPerS(4, 7)).toBeGreaterThan(600);
});

it('rejects a workload profile without a write rate', () => {
  expect(() => writeChains(loadProfile('mixed-read-write'), 1000, 1)).toThrow(/has no rate for 'mix'/);
});

it.each([
  [{}, false],
  [{ rate: '10/s', reads: '100%' }, false],
  [{ rate: '10/s' }, true],
  // A whole minute has more writes than `writeChains` allows.
  [{ rate: '100000/s' }, true],
])('detects whether the mixed-read-write profile with %o has a set write rate', (parameters, expected) => {
  expect(hasPacedWrites(loadProfiles(['mixed-read-write'], { parameters })[0]!)).toBe(expected);
});

it('falls back to truncate if fallocate is unavailable', () => {
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-test-truncate-'));
  const file = nodeDisk().open(join(folder, 'wal'), 'create');
  onTestFinished(() => {
    vi.unstubAllEnvs();
    file.close();
    rmSync(folder, { recursive: true });
  });
  vi.stubEnv('PATH', folder);
  expect(file.preallocate(1 << 20)).toBe('truncate');
  expect(file.sizeBytes()).toBe(1 << 20);
  expect(statSync(file.path).blocks).toBeLessThan(16);
});

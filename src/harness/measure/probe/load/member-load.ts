/**
 * The two loads of an etcd member: the WAL and the backend. The WAL's load also serves for fio's `--rw=write --fdatasync=1`.
 *
 * Source: etcd 3.5, server/storage/wal/wal.go (cut, sync), wal/file_pipeline.go, backend/backend.go (commits every 100 ms); bbolt's
 * page size of 4,096 bytes.
 */
import type { DiskFile, OpenMode } from '../../../../common/base/disk.ts';
import type { Random } from '../../../../common/base/random.ts';
import { PAGE_BYTES } from '../../../rules/disk/writes.ts';
import { type AppendSpec, COMPACTING, type Load, type PagesSpec, type Sample } from './load.ts';
import { sizeSampler } from './record-sizes.ts';
import { writeQueue } from './write-queue.ts';

/** Provides the files of a load. */
export interface FileSupply {
  /** The prepared file with this number, counted from 0. Waits until it is ready. */
  take(sequence: number): DiskFile;
  /** Gives a segment its final name, and syncs the directory. */
  publish(sequence: number): void;
  database(mode: OpenMode): DiskFile;
}

export interface LoadContext {
  readonly nowMs: () => number;
  readonly random: Random;
  readonly files: FileSupply;
}

/** The size of the first records in a segment: CRC, metadata and state. */
const SEGMENT_HEAD_BYTES = 200;

/**
 * Appends records with a write and an fdatasync each, which are timed separately. At the end of a segment it does what etcd does: cut
 * the old segment to its length and sync it, write and sync the first records of the next one, rename it, and sync the directory.
 */
export function appendLoad(spec: AppendSpec, { nowMs, random, files }: LoadContext): Load {
  const nextSize = sizeSampler(spec.recordSizes, random);
  const write = randomWriter(random);
  const queue = spec.schedule && writeQueue(spec.schedule);
  const backend = spec.schedule?.backend;
  let sequence = 0;
  let file = files.take(sequence);
  let offset = 0;

  const timed = (bytes: number, switchStartMs?: number): Sample => {
    const startMs = nowMs();
    write(file, bytes, offset);
    const writtenMs = nowMs();
    file.datasync();
    const syncedMs = nowMs();
    offset += bytes;
    if (switchStartMs !== undefined) files.publish(sequence);
    return {
      writeMs: writtenMs - startMs,
      syncMs: syncedMs - writtenMs,
      switchMs: switchStartMs === undefined ? 0 : nowMs() - switchStartMs,
      bytes,
      isCompacting: backend !== undefined && Atomics.load(backend, COMPACTING) === 1,
    };
  };

  const switchSegment = (): Sample => {
    const startMs = nowMs();
    file.truncate(offset);
    file.datasync();
    // `take` throws if the load is stopped. `file` must then still be open, because `close` closes it.
    const next = files.take(sequence + 1);
    file.close();
    file = next;
    sequence += 1;
    offset = 0;
    return timed(SEGMENT_HEAD_BYTES, startMs);
  };

  return {
    dueMs: (atMs) => queue?.dueMs(atMs),
    step() {
      // Like etcd, write a record completely into the old segment if it began there.
      if (spec.atEnd === 'switch' && offset >= spec.fileBytes) return switchSegment();
      const size = queue?.take(nowMs()) ?? nextSize();
      if (spec.atEnd !== 'switch' && offset + size > spec.fileBytes) {
        if (spec.atEnd === 'stop') return undefined;
        offset = 0;
      }
      const sample = timed(size);
      if (queue === undefined) return sample;
      const syncedMs = nowMs();
      queue.synced(syncedMs);
      return { ...sample, applyWaitMs: queue.applyWaitMs(syncedMs) };
    },
    close: () => file.close(),
  };
}

const MAX_WRITE_BYTES = 2 << 20;

/** Writes random data, so that compression and deduplication on the device do not help. */
export function randomWriter(random: Random): (file: DiskFile, bytes: number, offset: number) => void {
  const words = new Uint32Array(MAX_WRITE_BYTES / 2);
  random.fill(words);
  const pool = new Uint8Array(words.buffer);
  return (file, bytes, offset) => {
    for (let done = 0; done < bytes; done += MAX_WRITE_BYTES) {
      const size = Math.min(bytes - done, MAX_WRITE_BYTES);
      const start = random.below(pool.length - size);
      file.write(pool.subarray(start, start + size), offset + done);
    }
  };
}

/** Writes pages all over a file, because bbolt uses free pages wherever they are, and then syncs once. */
export function pagesLoad(spec: PagesSpec, { nowMs, random, files }: LoadContext): Load {
  const file = files.take(0);
  const pages = Math.floor(spec.fileBytes / PAGE_BYTES);
  const page = new Uint32Array(PAGE_BYTES / 4);
  return {
    step() {
      const startMs = nowMs();
      for (let i = 0; i < spec.pagesPerCommit; i++) {
        random.fill(page);
        file.write(new Uint8Array(page.buffer), random.below(pages) * PAGE_BYTES);
      }
      const writtenMs = nowMs();
      file.datasync();
      const bytes = spec.pagesPerCommit * PAGE_BYTES;
      return { writeMs: writtenMs - startMs, syncMs: nowMs() - writtenMs, switchMs: 0, bytes };
    },
    close: () => file.close(),
  };
}

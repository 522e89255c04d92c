/** Reproduces the backend writes of a long-running member, as modeled in rules/disk/writes.ts. */
import { MIB } from '../../../../common/base/byte-units.ts';
import type { DiskFile } from '../../../../common/base/disk.ts';
import type { Random } from '../../../../common/base/random.ts';
import {
  BACKEND_COMMITS_PER_S,
  BATCH_SLEEP_MS,
  batchPages,
  commitPages,
  MAX_WRITE_PAGES,
  PAGE_BYTES,
} from '../../../rules/disk/writes.ts';
import { COMMITTING, COMPACTING, REVOCATIONS, UNCOMMITTED_BYTES } from './load.ts';
import type { CommitsSpec, Compaction, DatabaseSpec, Load, Sample } from './load.ts';
import { type LoadContext, randomWriter } from './member-load.ts';

/** How often the idle backend looks for a revocation. Assumed to be negligible beside the write latency limit. */
const REVOCATION_POLL_MS = 2;

/**
 * Commits as bbolt does (tx.go): write the pages and sync, write the meta page and sync. The pause until the next one counts from the end.
 * Each lease revocation forces its own commit, because etcd does not buffer deletions (backend/batch_tx.go).
 */
export function commitsLoad(
  { backend, compaction, hasRevocations = false, pageBytes = PAGE_BYTES }: CommitsSpec,
  { nowMs, random, files }: LoadContext,
): Load {
  const file = files.database('read-write');
  const scatter = scatteredWriter(file, random, pageBytes);
  const pauseMs = 1000 / BACKEND_COMMITS_PER_S;
  let nextMs = pauseMs;
  let compactAtMs = compaction?.firstAtMs ?? Infinity;
  const length = compaction ? compaction.batches + compaction.rewrites : 0;
  let left = 0;
  let finished = 0;
  const isRevoking = (): boolean => hasRevocations && Atomics.load(backend, REVOCATIONS) > 0;
  const commit = (batch: readonly number[] = []): Sample => {
    const startMs = nowMs();
    Atomics.store(backend, COMMITTING, 1);
    const pages = commitPages(Atomics.exchange(backend, UNCOMMITTED_BYTES, 0) >>> 0, pageBytes);
    const bytes = scatter([...pages, ...batch]) + pageBytes;
    const writtenMs = nowMs();
    file.datasync();
    scatter([1], 0);
    file.datasync();
    const syncMs = nowMs() - writtenMs;
    Atomics.store(backend, COMMITTING, 0);
    return { writeMs: writtenMs - startMs, syncMs, switchMs: 0, bytes, writes: pages.length + batch.length + 1 };
  };
  return {
    dueMs(atMs) {
      // A revocation's commit leaves nothing for the timer to commit.
      const isClean = isRevoking() || Atomics.load(backend, UNCOMMITTED_BYTES) === 0;
      if (atMs >= nextMs && left === 0 && atMs < compactAtMs && isClean) nextMs = atMs + pauseMs;
      if (isRevoking()) return atMs;
      return hasRevocations ? Math.min(nextMs, atMs + REVOCATION_POLL_MS) : nextMs;
    },
    step() {
      const startMs = nowMs();
      if (startMs < nextMs && isRevoking()) {
        const forced = commit();
        Atomics.sub(backend, REVOCATIONS, 1);
        return { ...forced, isForced: true };
      }
      if (left === 0 && startMs >= compactAtMs) left = length;
      const batch = left > 0 ? batchPages(compaction!, length - left--, pageBytes) : undefined;
      Atomics.store(backend, COMPACTING, batch ? 1 : 0);
      const sample = commit(batch);
      const endMs = nowMs();
      nextMs = endMs + (batch ? BATCH_SLEEP_MS : pauseMs);
      if (batch && left === 0) {
        Atomics.store(backend, COMPACTING, 0);
        compactAtMs = nextCompactionMs(compaction!, ++finished, compactAtMs, endMs);
      }
      return { ...sample, isCompacting: !!batch };
    },
    close: () => file.close(),
  };
}

function nextCompactionMs(
  { firstAtMs, everyMs, shifts }: Compaction,
  finished: number,
  lastStartMs: number,
  lastEndMs: number,
): number {
  const shiftMs = shifts ? Math.min(shifts.byMs[finished - 1] ?? 0, shifts.endWithinMs - (lastEndMs - lastStartMs)) : 0;
  // Leave time for the normal workload, however long the compaction took.
  return Math.max(firstAtMs + finished * everyMs + Math.max(0, shiftMs), lastEndMs + firstAtMs);
}

/** Returns a function that writes each run of pages at a random offset, or at `page`, and returns the bytes written. */
function scatteredWriter(
  file: DiskFile,
  random: Random,
  pageBytes: number,
): (runs: readonly number[], page?: number) => number {
  const write = randomWriter(random);
  const places = Math.max(1, Math.floor(file.sizeBytes() / pageBytes) - MAX_WRITE_PAGES);
  return (runs, page) => {
    for (const pages of runs) write(file, pages * pageBytes, (page ?? random.below(places)) * pageBytes);
    return runs.reduce((bytes, pages) => bytes + pages * pageBytes, 0);
  };
}

export const PAGES_PER_SCATTERED_STEP = 256;

/** Fills the database file, or runs a microbenchmark on it. */
export function databaseLoad({ work, steps, stepMib = 1 }: DatabaseSpec, context: LoadContext): Load {
  const { file, step } = DATABASE_OPERATIONS[work](context, stepMib * MIB);
  let done = 0;
  return { step: () => (done < steps ? step(done++) : undefined), close: () => file.close() };
}

type DatabaseOperation = (
  context: LoadContext,
  stepBytes: number,
) => { readonly file: DiskFile; readonly step: (done: number) => Sample };

const DATABASE_OPERATIONS: Readonly<Record<DatabaseSpec['work'], DatabaseOperation>> = {
  fill({ files, random, nowMs }) {
    const file = files.database('create');
    const write = randomWriter(random);
    // Larger writes would make larger pages in the kernel's cache, which some filesystems then write back as a whole.
    const pieceBytes = 4 * PAGE_BYTES;
    const step = (done: number): Sample =>
      timed(nowMs, () => {
        for (let at = 0; at < MIB; at += pieceBytes) write(file, pieceBytes, done * MIB + at);
        file.datasync();
        return MIB;
      });
    return { file, step };
  },
  'scattered writes'({ files, random, nowMs }) {
    const file = files.database('read-write');
    const scatter = scatteredWriter(file, random, PAGE_BYTES);
    const step = (): Sample =>
      timed(nowMs, () => {
        const bytes = scatter(Array<number>(PAGES_PER_SCATTERED_STEP).fill(1));
        file.datasync();
        return bytes;
      });
    return { file, step };
  },
  'large writes'({ files, random, nowMs }, stepBytes) {
    const file = files.database('read-write');
    const write = randomWriter(random);
    const places = Math.max(1, Math.floor(file.sizeBytes() / stepBytes));
    const step = (done: number): Sample =>
      timed(nowMs, () => {
        write(file, stepBytes, (done % places) * stepBytes);
        file.datasync();
        return stepBytes;
      });
    return { file, step };
  },
  'page reads': (context) => coldReads(context, PAGE_BYTES, (_, places) => context.random.below(places)),
  'large reads': (context, stepBytes) => coldReads(context, stepBytes, (done, places) => done % places),
};

declare const WebAssembly: { Memory: new (size: { initial: number }) => { buffer: ArrayBuffer } };

function coldReads(
  { files, nowMs }: LoadContext,
  bytes: number,
  pickOffset: (done: number, places: number) => number,
): ReturnType<DatabaseOperation> {
  // Direct I/O needs a page-aligned buffer, and only WebAssembly memory guarantees one.
  const into = new Uint8Array(new WebAssembly.Memory({ initial: Math.ceil(bytes / 65_536) }).buffer, 0, bytes);
  const file = files.database('read-uncached');
  const places = Math.max(1, Math.floor(file.sizeBytes() / bytes));
  return { file, step: (done) => timed(nowMs, () => file.read(into, pickOffset(done, places) * bytes)) };
}

function timed(nowMs: () => number, act: () => number): Sample {
  const startMs = nowMs();
  const bytes = act();
  return { writeMs: 0, syncMs: nowMs() - startMs, switchMs: 0, bytes };
}

/** A new backend directory that takes the content of another database. */
import { rmSync } from 'node:fs';
import { Slab } from '../../../common/base/allocation.ts';
import type { Backend } from '../../../common/base/backend.ts';
import { dataFile, settleDirectory } from './generations.ts';
import { BatchBuilder } from './lmdb-batch.ts';
import { openEnvironment } from './lmdb-environment.ts';
import { encodeEntry } from './lmdb-records.ts';
import { VALUE_SLABS } from './lmdb-view.ts';
import { writeBatch } from './write-batch.ts';

/** `putRevision` copies its value. */
export interface ImportTarget extends Pick<Backend, 'put' | 'putRevision'> {
  /** Whether the batch is large enough that `flush` should be called. */
  readonly isFull: boolean;
  /** Makes all writes so far durable, and records (index, term) as the last applied log entry. */
  flush(index: number, term: number): void;
  close(): Promise<void>;
}

/** A transaction ends after about this many bytes or operations. */
const BATCH_BYTES = 8 * 1024 * 1024;
const BATCH_OPERATIONS = 20_000;

/** Replaces the directory, because it may be left over from a crash. */
export function openImport(directory: string): ImportTarget {
  rmSync(directory, { recursive: true, force: true });
  const environment = openEnvironment(dataFile(directory, settleDirectory(directory)));
  const batch = new BatchBuilder();
  const copies = new Slab(VALUE_SLABS, (length) => new Uint8Array(length));
  let bytes = 0;
  return {
    put: (bucket, key, value) => {
      batch.entry(encodeEntry(bucket, key, value));
      bytes += value.length;
    },
    putRevision: (main, sub, tombstone, kv) => {
      batch.putRevision(main, sub, tombstone, copies.copy(kv));
      bytes += kv.length;
    },
    get isFull() {
      return bytes >= BATCH_BYTES || batch.operations >= BATCH_OPERATIONS;
    },
    flush: (index, term) => {
      const message = batch.take(index, term);
      environment.root.transactionSync(() => writeBatch(environment, message));
      bytes = 0;
    },
    close: () => environment.root.close(),
  };
}

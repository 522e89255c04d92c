import type { BatchMessage } from './lmdb-batch.ts';
import { requireMapSpace, type Environment } from './lmdb-environment.ts';
import { encodeConsistentIndex, RECORD_OVERHEAD_BYTES, writeRevisionRecord } from './lmdb-records.ts';

/** Writes a batch to LMDB. Call it in a transaction. */
export function writeBatch(environment: Environment, batch: BatchMessage): void {
  const { revisions, entries } = environment;
  const { mains, flaggedSubs, lengths, values, deletions } = batch;
  requireMapSpace(environment, values.length);
  // One buffer serves all values, because LMDB copies the value before `putSync` returns.
  let record = new Uint8Array(64 * 1024);
  const id = { main: 0, sub: 0 };
  let at = 0;
  for (let i = 0; i < mains.length; i++) {
    const value = values.subarray(at, (at += lengths[i]!));
    if (value.length + RECORD_OVERHEAD_BYTES > record.length) record = new Uint8Array(value.length * 2);
    const flaggedSub = flaggedSubs[i]!;
    const length = writeRevisionRecord(flaggedSub % 2 === 1, value, record);
    id.main = mains[i]!;
    id.sub = Math.floor(flaggedSub / 2);
    revisions.putSync(id, record.subarray(0, length));
  }
  for (let i = 0; i < deletions.length; i += 2) {
    id.main = deletions[i]!;
    id.sub = deletions[i + 1]!;
    revisions.removeSync(id);
  }
  for (const { key, value } of batch.entries) {
    if (value === undefined) entries.removeSync(key);
    else entries.putSync(key, value);
  }
  const { key, value } = encodeConsistentIndex(batch.consistentIndex, batch.consistentTerm);
  entries.putSync(key, value);
}

/**
 * The thread that makes a backup: it reads one state of the LMDB file and writes it as an etcd database, followed by the
 * SHA-256 of these bytes. It makes the next block only when the main thread has taken the last one.
 */
import { createHash } from 'node:crypto';
import { parentPort, workerData } from 'node:worker_threads';
import { type Bucket, BUCKETS } from '../../../common/base/backend.ts';
import type { ByteString } from '../../../common/base/bytes.ts';
import { errorMessage } from '../../../common/base/errors.ts';
import { writeBolt } from '../../../common/bolt/writer.ts';
import { etcdBuckets, type BackupSource } from './etcd-buckets.ts';
import { CONSISTENT_INDEX, openEnvironment, type Environment } from './lmdb-environment.ts';
import { checkedEntry, checkedRevision, decodeConsistentIndex, entryKey } from './lmdb-records.ts';

export interface BackupData {
  readonly path: string;
  /** A shared flag. The main thread sets it to 1 to cancel the backup. */
  readonly cancelled: Int32Array;
}

export type BackupReply =
  /** The first reply. The size does not include the checksum. */
  | { readonly what: 'begun'; readonly sizeBytes: number }
  /** The reply to each request for the next block. An undefined block means that the backup is complete. */
  | { readonly what: 'block'; readonly block: Uint8Array | undefined }
  | { readonly what: 'failed'; readonly message: string };

const BLOCK_BYTES = 256 * 1024;

const port = parentPort!;
const { path, cancelled } = workerData as BackupData;

class Cancelled extends Error {}

function main(): void {
  const environment = openEnvironment(path);
  const transaction = environment.root.useReadTransaction();
  const close = (): void => {
    transaction.done();
    void environment.root.close().then(() => port.close());
  };
  const attempt = (act: () => void): void => {
    try {
      act();
    } catch (error) {
      if (!(error instanceof Cancelled)) post({ what: 'failed', message: errorMessage(error) });
      close();
    }
  };
  attempt(() => {
    const output = writeBolt(etcdBuckets(sourceOf(environment, transaction)));
    const blocks = inBlocks(output.pages());
    post({ what: 'begun', sizeBytes: output.sizeBytes });
    port.on('message', () =>
      attempt(() => {
        checkCancelled();
        const { value: block } = blocks.next();
        post({ what: 'block', block: block ?? undefined });
        if (block === undefined) close();
      }),
    );
  });
}

function post(reply: BackupReply): void {
  const buffers = 'block' in reply && reply.block !== undefined ? [reply.block.buffer as ArrayBuffer] : [];
  port.postMessage(reply, buffers);
}

function checkCancelled(): void {
  if (Atomics.load(cancelled, 0) === 1) throw new Cancelled();
}

/** Packs the pages into fixed-size blocks. The last block is their SHA-256. */
function* inBlocks(pages: Iterable<Uint8Array>): Generator<Uint8Array, void, void> {
  const hash = createHash('sha256');
  let block = new Uint8Array(BLOCK_BYTES);
  let used = 0;
  for (const page of pages) {
    for (let at = 0; at < page.length;) {
      const part = page.subarray(at, at + BLOCK_BYTES - used);
      block.set(part, used);
      at += part.length;
      used += part.length;
      if (used < BLOCK_BYTES) continue;
      hash.update(block);
      yield block;
      block = new Uint8Array(BLOCK_BYTES);
      used = 0;
    }
  }
  if (used > 0) {
    const rest = block.slice(0, used);
    hash.update(rest);
    yield rest;
  }
  yield new Uint8Array(hash.digest());
}

function sourceOf(
  { entries, revisions }: Environment,
  transaction: ReturnType<Environment['root']['useReadTransaction']>,
): BackupSource {
  const stored = [...entries.getRange({ start: entryKey('meta', CONSISTENT_INDEX), limit: 1, transaction })][0];
  const { index, term } =
    stored === undefined ? { index: 0, term: 0 } : decodeConsistentIndex(checkedEntry(stored.key, stored.value).value);
  return {
    consistentIndex: index,
    consistentTerm: term,
    *entries(bucket: Bucket): Generator<readonly [ByteString, Uint8Array]> {
      const end = new Uint8Array([BUCKETS.indexOf(bucket) + 1]);
      for (const row of entries.getRange({ start: entryKey(bucket, ''), end, transaction })) {
        const { key, value } = checkedEntry(row.key, row.value);
        yield [key, value];
      }
    },
    *revisions() {
      const start = { main: 0, sub: 0 };
      for (const { key, value } of revisions.getRange({ start, transaction })) {
        checkCancelled();
        const { tombstone, kv } = checkedRevision(value, key.main, key.sub);
        yield { main: key.main, sub: key.sub, tombstone, kv };
      }
    },
  };
}

main();

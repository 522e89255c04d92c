/**
 * The thread that writes to LMDB. It writes and syncs each batch as one transaction, so that no request waits for the
 * disk.
 */
import { statSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import { errorMessage } from '../../../common/base/errors.ts';
import { syncPath } from '../../../common/platform/node-disk.ts';
import { readVolumeSpace } from '../../../common/platform/volume-space.ts';
import type { BatchMessage } from './lmdb-batch.ts';
import { allocatedBytes, hasFreeList, openEnvironment, usedBytes, type Environment } from './lmdb-environment.ts';
import { adoptTemporary, dataFile, removeTemporary, temporaryFile } from './generations.ts';
import { encodeConsistentIndex } from './lmdb-records.ts';
import { writeBatch } from './write-batch.ts';

/** Requests to the writer thread, handled in order. Each gets a reply, except `write next`. */
export type WriterRequest =
  /** Writes to the file in use. */
  | { readonly what: 'write'; readonly batch: BatchMessage }
  /**
   * These three build a replacement database file, either by copying the current file without its free pages, or from
   * the batches in `write next`.
   */
  | { readonly what: 'copy to next' }
  | { readonly what: 'begin next' }
  | { readonly what: 'write next'; readonly batch: BatchMessage }
  /** These two switch to the replacement database file, or delete it. */
  | { readonly what: 'adopt next' }
  | { readonly what: 'drop next' }
  | { readonly what: 'close' };

export type WriterReply =
  | ({ readonly what: 'written'; readonly commitMs: number } & Sizes)
  | ({ readonly what: 'adopted' } & Sizes)
  | { readonly what: 'copied' | 'begun' | 'dropped' | 'closed' }
  | { readonly what: 'failed'; readonly message: string };

interface Sizes {
  readonly sizeBytes: number;
  readonly sizeInUseBytes: number;
}

export interface WriterData {
  readonly directory: string;
  readonly generation: number;
}

const port = parentPort!;
const { directory } = workerData as WriterData;
let { generation } = workerData as WriterData;
let environment = openToWrite(dataFile(directory, generation));
// The file may be new. Sync its directory entry, or a power failure could lose the whole file.
syncPath(directory);
let next: Environment | undefined;
/** Requests are answered one after another, even if one takes several turns of the event loop. */
let queue: Promise<void> = Promise.resolve();
/**
 * Set after the first failure. Nothing is written afterwards, because a batch on top of a missing one would hide the
 * gap.
 */
let failure: string | undefined;

port.on('message', (request: WriterRequest) => {
  queue = queue.then(() => (failure === undefined ? handle(request) : undefined)).then(reply, fail);
});

function fail(error: unknown): void {
  failure = reasonOf(error);
  port.postMessage({ what: 'failed', message: failure } satisfies WriterReply);
}

/** A volume with less free space than this counts as full. */
const FULL_BYTES = 1024 * 1024;

/** Describes a write error. Checks the free space, because LMDB reports a full volume as a generic I/O error. */
function reasonOf(error: unknown): string {
  const text = errorMessage(error);
  return freeBytes() < FULL_BYTES ? `no space left on the device (${text})` : text;
}

/** Free space on the volume, or Infinity if it is unknown, for example because the directory is missing. */
function freeBytes(): number {
  try {
    return readVolumeSpace(directory).availableBytes;
  } catch {
    return Infinity;
  }
}

function reply(message: WriterReply | undefined): void {
  if (message === undefined) return;
  port.postMessage(message);
  if (message.what === 'closed') port.close();
}

async function handle(request: WriterRequest): Promise<WriterReply | undefined> {
  switch (request.what) {
    case 'write':
      return { what: 'written', commitMs: writeTimed(environment, request.batch), ...sizes() };
    case 'copy to next':
      await environment.root.backup(temporaryFile(directory, generation + 1), true);
      return { what: 'copied' };
    case 'begin next':
      removeTemporary(directory, generation + 1);
      next = openEnvironment(temporaryFile(directory, generation + 1));
      return { what: 'begun' };
    case 'write next': {
      const target = next!;
      target.root.transactionSync(() => writeBatch(target, request.batch));
      return undefined;
    }
    case 'adopt next':
      await next?.root.close();
      next = undefined;
      await environment.root.close();
      generation++;
      adoptTemporary(directory, generation);
      environment = openToWrite(dataFile(directory, generation));
      return { what: 'adopted', ...sizes() };
    case 'drop next':
      await next?.root.close();
      next = undefined;
      removeTemporary(directory, generation + 1);
      return { what: 'dropped' };
    case 'close':
      await next?.root.close();
      await environment.root.close();
      return { what: 'closed' };
  }
}

/**
 * Opens the file and works around lmdb-js issue 317. A compacted copy has an empty freelist, and LMDB crashes if the
 * first freelist entry is longer than a page. Rewriting the stored consistent index frees very few pages, and so adds a
 * short first entry.
 */
function openToWrite(path: string): Environment {
  const opened = openEnvironment(path);
  const { key } = encodeConsistentIndex(0, 0);
  const stored = hasFreeList(opened) ? undefined : opened.entries.get(key);
  if (stored !== undefined) opened.root.transactionSync(() => opened.entries.putSync(key, stored));
  return opened;
}

/**
 * The database's total and used sizes. A compacted file can be shorter than LMDB's page count implies, but never
 * longer.
 */
function sizes(): Sizes {
  const sizeInUseBytes = usedBytes(environment);
  const fileBytes = statSync(dataFile(directory, generation)).size;
  return { sizeBytes: Math.max(sizeInUseBytes, Math.min(fileBytes, allocatedBytes(environment))), sizeInUseBytes };
}

/** Writes and syncs one transaction and returns how many milliseconds that took. */
function writeTimed(into: Environment, batch: BatchMessage): number {
  const startMs = performance.now();
  into.root.transactionSync(() => writeBatch(into, batch));
  return performance.now() - startMs;
}

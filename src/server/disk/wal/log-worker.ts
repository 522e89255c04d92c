/** The WAL thread. It only writes and syncs, so that nothing else in the process can delay it. */
import { performance } from 'node:perf_hooks';
import { parentPort, receiveMessageOnPort, workerData } from 'node:worker_threads';
import { type DiskOperation, DiskError, type Disk } from '../../../common/base/disk.ts';
import { assert, errorMessage } from '../../../common/base/errors.ts';
import { seededRandom } from '../../../common/base/random.ts';
import type { DiskModel } from '../../../common/disk-models/index.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';
import { JobSlot } from './job-slot.ts';
import { type WriteJob, type WriteOutcome, SegmentWriter } from './segment-writer.ts';

export interface LogWorkerData {
  readonly directory: string;
  readonly segmentBytes: number;
  readonly modelled: ModelledLogDisk | undefined;
  /** The memory of a JobSlot. */
  readonly slot: SharedArrayBuffer;
}

/** Slows the log's disk down to a disk model. Random delays are drawn from the seed. */
export interface ModelledLogDisk {
  readonly model: DiskModel;
  readonly seed: number;
}

/**
 * A message to the WAL thread: a write job with its buffer, or 'close', on which the thread exits. Small writes use
 * shared memory (JobSlot) instead.
 */
export type ToLogWorker = { readonly job: WriteJob; readonly buffer: SharedArrayBuffer } | 'close';

/** A reply from the WAL thread. 0 means that a small job is done and that its outcome is in the JobSlot. */
export type FromLogWorker =
  | 0
  | { readonly kind: 'done'; readonly outcome: WriteOutcome }
  | { readonly kind: 'failed'; readonly failure: LogFailure };

/** A DiskError, or the message of another error, as plain data. */
export type LogFailure =
  { readonly operation: DiskOperation; readonly path: string; readonly code: string } | { readonly message: string };

assert(parentPort, 'log-worker must run as a worker thread');
const port = parentPort;
const { directory, segmentBytes, modelled, slot: memory } = workerData as LogWorkerData;
const slot = new JobSlot(memory);
const nowMs = (): number => performance.now();
const answer = (message: FromLogWorker): void => port.postMessage(message);

// No top-level await, because the standalone executable runs this file as CommonJS.
void openDisk().then(writeUntilClosed);

function writeUntilClosed(disk: Disk): void {
  const writer = new SegmentWriter({ disk, directory, segmentBytes, nowMs });
  try {
    do slot.wait();
    while (handleNext(writer));
  } catch (error) {
    // After a failure, no write can be trusted any more.
    answer({ kind: 'failed', failure: asData(error) });
  }
  port.close();
}

/** Returns false after 'close'. */
function handleNext(writer: SegmentWriter): boolean {
  const small = slot.take();
  if (small !== undefined) {
    slot.outcome = writer.run(small.job, small.buffer);
    answer(0);
    writer.houseKeep(small.job);
    return true;
  }
  const { message } = receiveMessageOnPort(port) as { message: ToLogWorker };
  if (message === 'close') {
    writer.close();
    return false;
  }
  answer({ kind: 'done', outcome: writer.run(message.job, new Uint8Array(message.buffer)) });
  writer.houseKeep(message.job);
  return true;
}

/** The disk models are loaded only when needed, because they are larger than the rest of this thread. */
async function openDisk(): Promise<Disk> {
  if (modelled === undefined) return nodeDisk();
  const { modelledDisk } = await import('../../../common/disk-models/index.ts');
  return modelledDisk(nodeDisk(), { model: modelled.model, nowMs, random: seededRandom(modelled.seed) });
}

function asData(error: unknown): LogFailure {
  if (!(error instanceof DiskError)) return { message: errorMessage(error) };
  return { operation: error.operation, path: error.path, code: error.code };
}

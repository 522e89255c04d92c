/** Starts the thread that makes a backup (`backup-worker.ts`) and passes on its blocks. */
import { Worker } from 'node:worker_threads';
import type { BackendBackup, BackupBlock } from '../../../common/base/backend.ts';
import { asError, assert, OperationError } from '../../../common/base/errors.ts';
import { THREAD_LIMITS } from '../../../common/platform/limits.ts';
import { compiledEntry } from '../../../common/platform/process.ts';
import type { BackupData, BackupReply } from './backup-worker.ts';

/** Young generation limit for the thread. Its many short-lived objects could take 48 MiB with V8's default. */
const YOUNG_MB = 4;

/** The next block, or an error. If neither is set, the backup is complete. */
interface Outcome {
  readonly error?: Error;
  readonly block?: Uint8Array | undefined;
}

type Receiver = (error: Error | undefined, block: BackupBlock | undefined) => void;

export class BackupThread implements BackendBackup {
  readonly #cancelled = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  #worker: Worker | undefined;
  #remainingBytes = 0;
  /** A prefetched block that has not been requested yet. */
  #ready: Outcome | undefined;
  #receiver: Receiver | undefined;
  #isClosed = false;

  /** Begins to read the file at `path`, which must stay open in this process until `release` is called. */
  start(path: string, release: () => void): void {
    if (this.#isClosed) {
      release();
      return;
    }
    this.#worker = new Worker(compiledEntry('server/disk/backend/backup-worker.js'), {
      workerData: { path, cancelled: this.#cancelled } satisfies BackupData,
      resourceLimits: { ...THREAD_LIMITS, maxYoungGenerationSizeMb: YOUNG_MB },
    });
    this.#worker.on('message', (reply: BackupReply) => this.#onReply(reply));
    this.#worker.on('error', (error) => this.#deliver({ error: asError(error) }));
    this.#worker.on('exit', () => {
      this.#worker = undefined;
      release();
    });
  }

  next(receive: Receiver): void {
    assert(this.#receiver === undefined, 'a block of the backup is already awaited');
    this.#receiver = receive;
    if (this.#ready !== undefined) this.#deliver(this.#ready);
  }

  close(): void {
    this.#isClosed = true;
    this.#receiver = undefined;
    Atomics.store(this.#cancelled, 0, 1);
    this.#worker?.postMessage('next');
  }

  #onReply(reply: BackupReply): void {
    if (reply.what === 'failed') {
      this.#deliver({ error: new OperationError(`cannot make a backup: ${reply.message}`) });
    } else if (reply.what === 'begun') {
      this.#remainingBytes = reply.sizeBytes;
      this.#worker?.postMessage('next');
    } else {
      this.#deliver({ block: reply.block });
    }
  }

  #deliver(ready: Outcome): void {
    const receive = this.#receiver;
    this.#ready = receive === undefined ? ready : undefined;
    if (receive === undefined) return;
    this.#receiver = undefined;
    const { error, block } = ready;
    if (block === undefined) {
      receive(error, undefined);
      return;
    }
    // Prefetch: the backup thread produces the next block while the current block is sent.
    this.#worker?.postMessage('next');
    // Clamp at 0, because the last block is the checksum, which the announced size excludes.
    this.#remainingBytes = Math.max(0, this.#remainingBytes - block.length);
    receive(undefined, { bytes: block, remainingBytes: this.#remainingBytes });
  }
}

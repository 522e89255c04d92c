/** Starts the thread that writes to LMDB (`lmdb-writer.ts`), sends it requests and passes on its replies. */
import { THREAD_LIMITS } from '../../../common/platform/limits.ts';
import { compiledEntry } from '../../../common/platform/process.ts';
import { Worker } from 'node:worker_threads';
import { asError, OperationError } from '../../../common/base/errors.ts';
import type { BatchMessage } from './lmdb-batch.ts';
import type { WriterData, WriterReply, WriterRequest } from './lmdb-writer.ts';

/** Young generation limit for the thread, which could take 48 MiB with V8's default. Most batch data is off-heap. */
const YOUNG_MB = 4;

export class WriterThread {
  private readonly workerData: WriterData;
  private worker: Worker | undefined;
  private readonly onFailed: (error: Error) => void;
  private readonly replies: ((reply: WriterReply) => void)[] = [];
  hasFailed = false;
  /** The thread has closed its file or has failed. */
  private isClosed = false;
  private onClosed: (() => void) | undefined;

  /** `onFailed` is called at most once. No request is answered after that. */
  constructor(workerData: WriterData, onFailed: (error: Error) => void) {
    this.workerData = workerData;
    this.onFailed = onFailed;
  }

  /** Starts the thread on its first request, so that it does not compete for CPU during member startup. */
  private start(): Worker {
    const worker = new Worker(compiledEntry('server/disk/backend/lmdb-writer.js'), {
      workerData: this.workerData,
      resourceLimits: { ...THREAD_LIMITS, maxYoungGenerationSizeMb: YOUNG_MB },
    });
    worker.on('message', (reply: WriterReply) => this.onReply(reply));
    worker.on('error', (error) => this.fail(asError(error)));
    worker.on('exit', () => {
      if (!this.isClosed) this.fail(new OperationError('the backend’s writer thread ended unexpectedly'));
    });
    return worker;
  }

  /** Sends a request and calls `onReply` with the thread's reply. */
  ask(request: WriterRequest, onReply: (reply: WriterReply) => void): void {
    this.replies.push(onReply);
    this.post(request);
  }

  /** Sends a request without waiting for a reply. */
  post(request: WriterRequest): void {
    this.worker ??= this.start();
    this.worker.postMessage(request, 'batch' in request ? buffersOf(request.batch) : []);
  }

  /** Lets the thread finish its requests. Calls `done` when the thread has ended. */
  close(done: () => void): void {
    const { worker } = this;
    if (worker === undefined) {
      queueMicrotask(done);
      return;
    }
    this.onClosed = () => {
      this.onClosed = undefined;
      this.isClosed = true;
      void worker.terminate().then(done);
    };
    if (this.hasFailed) this.onClosed();
    else this.ask({ what: 'close' }, () => this.onClosed?.());
  }

  private onReply(reply: WriterReply): void {
    if (reply.what === 'failed')
      this.fail(new OperationError(`the database in ${this.workerData.directory} cannot be written: ${reply.message}`));
    else if (!this.hasFailed) this.replies.shift()!(reply);
  }

  private fail(error: Error): void {
    if (this.hasFailed) return;
    this.hasFailed = true;
    // Drop the pending callbacks. After a failure, only `close` still completes.
    this.replies.length = 0;
    this.onClosed?.();
    this.onFailed(error);
  }
}

function buffersOf({ mains, flaggedSubs, lengths, values, deletions }: BatchMessage): ArrayBuffer[] {
  return [mains, flaggedSubs, lengths, values, deletions].map((array) => array.buffer as ArrayBuffer);
}

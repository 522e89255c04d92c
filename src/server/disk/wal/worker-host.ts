/**
 * Runs the log's jobs on a thread of their own. A single small job may run on the calling thread if the disk is fast.
 */
import { performance } from 'node:perf_hooks';
import { Worker } from 'node:worker_threads';
import { SEGMENT_BYTES } from '../../../common/api/limits.ts';
import { DiskError } from '../../../common/base/disk.ts';
import { asError, assert, OperationError } from '../../../common/base/errors.ts';
import { THREAD_LIMITS } from '../../../common/platform/limits.ts';
import { compiledEntry } from '../../../common/platform/process.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';
import { JobSlot, SMALL_JOB_BYTES } from './job-slot.ts';
import type { FromLogWorker, LogFailure, LogWorkerData, ModelledLogDisk, ToLogWorker } from './log-worker.ts';
import { type FatalHandler, type LogHost, type WriteJob, type WriteOutcome, SegmentWriter } from './segment-writer.ts';

/** Young generation limit for the WAL thread. Jobs need little memory, but V8's default could take 48 MiB. */
const WORKER_YOUNG_MB = 2;

export interface WorkerHostOptions {
  readonly directory: string;
  /** Segments are preallocated to this size. */
  readonly segmentBytes?: number;
  /** Syncs up to this duration may block the calling thread. 0 moves all syncs to the log's thread. */
  readonly inlineLimitMs: number;
  /** Throttles the disk to a disk model. All syncs then run on the WAL thread. */
  readonly modelled?: ModelledLogDisk | undefined;
}

export function workerHost(options: WorkerHostOptions): LogHost {
  return new WorkerHost(options);
}

class WorkerHost implements LogHost {
  private readonly inline: SegmentWriter;
  private readonly policy: InlinePolicy | undefined;
  private readonly workerData: LogWorkerData;
  private readonly slot = new JobSlot();
  private worker: Worker | undefined;
  /** The thread takes 50 ms and more to start. Until then, small jobs run on the calling thread. */
  private isOnline = false;
  private onFatal: FatalHandler = () => undefined;
  private done: ((outcome: WriteOutcome) => void) | undefined;
  private closed: (() => void) | undefined;
  private failed = false;
  private exited = false;

  constructor(options: WorkerHostOptions) {
    const { directory, segmentBytes = SEGMENT_BYTES, inlineLimitMs, modelled } = options;
    this.inline = new SegmentWriter({ disk: nodeDisk(), directory, segmentBytes, nowMs: () => performance.now() });
    this.policy = inlineLimitMs > 0 && modelled === undefined ? new InlinePolicy(inlineLimitMs) : undefined;
    this.workerData = { directory, segmentBytes, modelled, slot: this.slot.memory };
  }

  /** The thread starts with the first job that needs it, so that it does not delay the start of the member. */
  private startWorker(): Worker {
    const { directory } = this.workerData;
    const worker = new Worker(compiledEntry('server/disk/wal/log-worker.js'), {
      workerData: this.workerData,
      name: 'wal',
      resourceLimits: { ...THREAD_LIMITS, maxYoungGenerationSizeMb: WORKER_YOUNG_MB },
    });
    worker.on('online', () => (this.isOnline = true));
    worker.on('message', (message: FromLogWorker) => this.receive(message));
    worker.on('error', (error) => this.fail(asError(error)));
    worker.on('exit', () => {
      this.exited = true;
      if (this.closed) this.closed();
      else this.fail(new OperationError(`the thread of the write-ahead log ${directory} ended unexpectedly`));
    });
    return worker;
  }

  watch(onFatal: FatalHandler): void {
    this.onFatal = onFatal;
  }

  allocate(capacity: number): Uint8Array {
    return new Uint8Array(new SharedArrayBuffer(capacity));
  }

  submit(job: WriteJob, buffer: Uint8Array, done: (outcome: WriteOutcome) => void): void {
    if (this.failed) return;
    this.done = done;
    if (this.policy?.allows(job) === true) {
      this.runInline(job, buffer);
      return;
    }
    this.worker ??= this.startWorker();
    const isStarting = this.policy !== undefined && !this.isOnline;
    const isSmallJob = isSmall(job);
    if (isStarting && isSmallJob) this.runInline(job, buffer);
    else if (isSmallJob && job.sync) this.slot.put(job, buffer);
    else this.post({ job, buffer: sharedBuffer(buffer) });
  }

  close(done: () => void): void {
    this.closed = done;
    if (!this.failed && !this.exited) this.inline.close();
    if (this.worker === undefined || this.exited) queueMicrotask(done);
    else if (this.failed) void this.worker.terminate();
    else this.post('close');
  }

  private runInline(job: WriteJob, buffer: Uint8Array): void {
    try {
      const outcome = this.inline.run(job, buffer);
      // Callbacks never run inside `submit`.
      queueMicrotask(() => this.finish(outcome));
    } catch (error) {
      this.fail(asError(error));
    }
  }

  private receive(message: FromLogWorker): void {
    if (message === 0) this.finish(this.slot.outcome);
    else if (message.kind === 'done') this.finish(message.outcome);
    else this.fail(errorOf(message.failure));
  }

  private finish(outcome: WriteOutcome): void {
    if (this.failed) return;
    this.policy?.finished(outcome);
    const done = this.done;
    this.done = undefined;
    done?.(outcome);
  }

  private fail(error: Error): void {
    if (this.failed) return;
    this.failed = true;
    this.done = undefined;
    this.onFatal(error);
  }

  private post(message: ToLogWorker): void {
    this.worker!.postMessage(message);
    this.slot.wake();
  }
}

function sharedBuffer(buffer: Uint8Array): SharedArrayBuffer {
  assert(buffer.buffer instanceof SharedArrayBuffer, 'the buffer must come from `allocate`');
  return buffer.buffer;
}

function errorOf(failure: LogFailure): Error {
  if ('message' in failure) return new OperationError(failure.message);
  return new DiskError(failure.operation, failure.path, failure.code);
}

/** The number of recent sync durations that InlinePolicy considers. */
const HISTORY = 32;
/**
 * Every Nth job goes to the WAL thread as a probe. Other jobs can only queue up, and so reveal concurrent load, while
 * the calling thread is not blocked.
 */
const PROBE_EVERY = 16;
/** Inline syncs stop if more than this many recent syncs were slow. Every disk has occasional slow syncs. */
const MAX_SLOW = HISTORY / 2;
/** A sync that takes this many times the limit is a stall. */
const STALL_FACTOR = 50;
/** After a stalled sync, or when writes had to queue, this many writes run on the WAL thread instead of inline. */
const PENALTY = 256;

/** Whether a job is a single short append to the current segment, with no segments to create or remove. */
function isSmall({ pieces: [piece, ...others], remove }: WriteJob): boolean {
  if (piece === undefined || others.length > 0 || piece.previous !== undefined) return false;
  return piece.end - piece.start <= SMALL_JOB_BYTES && remove.length === 0;
}

/**
 * Decides whether a sync may run on the calling thread. On a fast disk, the round trip to the WAL thread is a quarter
 * of a single client's latency. On a slow disk, or while other jobs wait, the calling thread must not block. A leader
 * sends its messages to the followers before its own sync begins, so the same rule works in a cluster.
 */
export class InlinePolicy {
  private readonly limitMs: number;
  private readonly recentMs: number[] = [];
  private slow = 0;
  private jobs = 0;
  private penalty = 0;

  /** Syncs run inline only if at least half of the recent ones took at most `limitMs`. */
  constructor(limitMs: number) {
    this.limitMs = limitMs;
  }

  allows(job: WriteJob): boolean {
    this.jobs++;
    if (job.wasQueued) this.penalty = PENALTY;
    if (!isSmall(job) || !job.sync) return false;
    if (this.penalty > 0) {
      this.penalty--;
      return false;
    }
    // The first jobs belong to member startup. Run them inline, so that the WAL thread need not start yet.
    if (this.jobs < PROBE_EVERY) return true;
    return this.recentMs.length === HISTORY && this.slow <= MAX_SLOW && this.jobs % PROBE_EVERY !== 0;
  }

  finished(outcome: WriteOutcome): void {
    for (const ms of outcome.syncMs) {
      this.recentMs.push(ms);
      if (ms > this.limitMs) this.slow++;
      if (this.recentMs.length > HISTORY && this.recentMs.shift()! > this.limitMs) this.slow--;
      if (ms > this.limitMs * STALL_FACTOR) this.penalty = PENALTY;
    }
  }
}

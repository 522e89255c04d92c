/** Runs a load in a worker thread and always prepares the next file for it, like etcd's file pipeline. */
import { randomFillSync } from 'node:crypto';
import { Worker } from 'node:worker_threads';
import { MIB } from '../../../../common/base/byte-units.ts';
import { type Disk, DiskError, type Preallocation } from '../../../../common/base/disk.ts';
import { asError, OperationError } from '../../../../common/base/errors.ts';
import { THREAD_LIMITS } from '../../../../common/platform/limits.ts';
import { compiledEntry } from '../../../../common/platform/process.ts';
import { type Control, startControl } from '../../host/control.ts';
import { attempt } from '../../host/tree.ts';
import {
  fileName,
  type LoadMessage,
  type LoadRunner,
  type LoadSpec,
  type LoadWorkerData,
  type NeighbourSpec,
  preparedName,
  READY,
  RECORDED,
  type RunningLoad,
  type OnBatch,
  STOP,
} from './load.ts';
import { NEIGHBOUR_FILE_BYTES, neighbourFile } from './neighbour-load.ts';

export interface WorkerRunner extends LoadRunner {
  /** How the files were allocated; undefined before the first file. */
  preparation(): Preallocation | undefined;
  /** Starts a control on the clock of the loads. Without one, the host is not measured. */
  startControl?(): Promise<Control>;
}

export function workerRunner(disk: Disk): WorkerRunner {
  let preparation: Preallocation | undefined;
  return {
    preparation: () => preparation,
    startControl,
    start: (spec, onBatch) => startWorker(spec, onBatch, disk, (how) => (preparation = how)),
  };
}

function startWorker(
  spec: LoadSpec,
  onBatch: OnBatch,
  disk: Disk,
  onPrepared: (how: Preallocation) => void,
): RunningLoad {
  const { shape } = spec;
  const control = new Int32Array(new SharedArrayBuffer(12));
  const prepare = (sequence: number, fileBytes: number): void => {
    const file = disk.open(`${shape.directory}/${preparedName(sequence)}`, 'create');
    try {
      onPrepared(file.preallocate(fileBytes));
      // Otherwise the first measured sync would also write the allocation.
      file.sync();
    } finally {
      file.close();
    }
    Atomics.store(control, READY, sequence + 1);
    Atomics.notify(control, READY);
  };
  const settle = (sequence: number): void => {
    if (shape.kind !== 'append' || shape.atEnd !== 'switch') return;
    prepare(sequence + 1, shape.fileBytes);
    // The segment before the one just taken is complete. The first file never gets its final name.
    if (sequence > 0) disk.remove(`${shape.directory}/${sequence === 1 ? preparedName(0) : fileName(sequence - 1)}`);
  };
  const record: OnBatch = (batch, originMs) => {
    onBatch(batch, originMs);
    Atomics.add(control, RECORDED, 1);
    Atomics.notify(control, RECORDED);
  };
  const isDatabase = shape.kind === 'commits' || shape.kind === 'database';
  if (shape.kind === 'neighbour') prepareNeighbour(disk, shape);
  else if (!isDatabase) prepare(0, shape.fileBytes);

  const workerData: LoadWorkerData = { spec, control };
  // Flags of the caller, such as --input-type or --import, are not meant for this thread.
  const worker = new Worker(compiledEntry('harness/measure/probe/load/load-worker.js'), {
    workerData,
    execArgv: [],
    resourceLimits: THREAD_LIMITS,
  });
  const stop = (): void => {
    Atomics.store(control, STOP, 1);
    Atomics.notify(control, STOP);
    Atomics.notify(control, READY);
  };
  const ended = new Promise<void>((resolve, reject) => {
    let failure: Error | undefined;
    worker.on('message', (message: LoadMessage) => {
      try {
        if (message.kind === 'batch') record(message.batch, message.originMs);
        else if (message.kind === 'taken') settle(message.sequence);
        else failure ??= toError(message);
      } catch (error) {
        // The next file could not be prepared, or the receiver of the batch failed: stop the load and keep the error.
        failure ??= asError(error);
        stop();
      }
    });
    worker.on('error', (error) => (failure ??= asError(error)));
    worker.on('exit', () => {
      if (!isDatabase) emptyDirectory(disk, shape.directory);
      if (failure === undefined) resolve();
      else reject(failure);
    });
  });
  return { stop, ended };
}

function toError({ message, disk }: LoadMessage & { kind: 'failed' }): Error {
  return disk === undefined ? new OperationError(message) : new DiskError(disk.operation, disk.path, disk.code);
}

/** The snapshot reader needs a file with data. */
function prepareNeighbour(disk: Disk, { directory, neighbour }: NeighbourSpec): void {
  if (neighbour !== 'snapshot-read') return;
  const file = disk.open(neighbourFile(directory, neighbour), 'create');
  try {
    const chunk = new Uint8Array(MIB);
    for (let at = 0; at < NEIGHBOUR_FILE_BYTES; at += chunk.length) file.write(randomFillSync(chunk), at);
    file.sync();
  } finally {
    file.close();
  }
}

/** Frees the space for the next load. Files that cannot be removed now are removed with the scratch directory. */
function emptyDirectory(disk: Disk, directory: string): void {
  attempt(() => disk.list(directory).forEach((name) => disk.remove(`${directory}/${name}`)));
}

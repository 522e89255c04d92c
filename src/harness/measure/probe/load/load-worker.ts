/**
 * The thread that runs a load. It only writes, syncs and reads the clock.
 *
 * It uses synchronous calls, because asynchronous ones would add the queue of libuv's thread pool and the event loop to every sample.
 * So it cannot receive messages while it runs; shared memory tells it to stop and when a file is ready.
 */
import { openSync, readSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import { DiskError } from '../../../../common/base/disk.ts';
import { errorMessage } from '../../../../common/base/errors.ts';
import { seededRandom } from '../../../../common/base/random.ts';
import { realClock } from '../../../../common/platform/clock.ts';
import { nodeDisk } from '../../../../common/platform/node-disk.ts';
import { attempt } from '../../host/tree.ts';
import { commitsLoad, databaseLoad } from './database-load.ts';
import { appendLoad, type FileSupply, pagesLoad } from './member-load.ts';
import {
  fileName,
  type Load,
  type LoadMessage,
  type LoadSpec,
  type LoadWorkerData,
  preparedName,
  READY,
  RECORDED,
  STOP,
  type TimedSample,
} from './load.ts';
import { neighbourLoad } from './neighbour-load.ts';

/** The longest time between two batches, so that progress and early stops are not delayed. */
const BATCH_EVERY_MS = 200;
/** Sending more at once would delay the next step. */
const BATCH_SAMPLES = 128;
/**
 * The pause for `pausesForBatches`. It is assumed to be rare enough that the fsyncs after it do not affect a fast disk's p99. It includes
 * `settleMs` for V8, which compiles the recording code in the background.
 */
const PAUSE = { everyMs: 1000, maxMs: 200, settleMs: 50 };

function send(message: LoadMessage): void {
  parentPort?.postMessage(message);
}

function run({ spec, control }: LoadWorkerData): void {
  const clock = realClock();
  let originMs = 0;
  const nowMs = (): number => clock.nowMs() - originMs;
  const stopped = (): boolean => Atomics.load(control, STOP) === 1;
  const load = openLoad(spec, control, nowMs);
  const batch: TimedSample[] = [];
  const intervalMs = spec.ratePerS === undefined ? undefined : 1000 / spec.ratePerS;
  // Any work between back-to-back fsyncs makes them slower than fio's.
  const readCpuWaitMs = spec.pausesForBatches ? (): number => 0 : cpuWaitCounter();
  originMs = clock.nowMs();
  let sentMs = -Infinity;
  let endMs = 0;
  try {
    for (let step = 0; ; step++) {
      const plannedMs = intervalMs === undefined ? endMs + (spec.restMs ?? 0) : step * intervalMs;
      const leftAt = (atMs: number): number => (load.dueMs?.(atMs) ?? plannedMs) - atMs;
      let leftMs = leftAt(nowMs());
      // Atomics.wait sleeps until the time or until the load is stopped.
      for (; leftMs > 0 && !stopped(); leftMs = leftAt(nowMs())) Atomics.wait(control, STOP, 0, leftMs);
      if (stopped()) break;
      const lateMs = intervalMs === undefined ? 0 : -leftMs;
      const waitedBeforeMs = readCpuWaitMs();
      const sample = load.step();
      if (sample === undefined) break;
      endMs = nowMs();
      batch.push(Object.assign(sample, { atMs: endMs, lateMs, cpuWaitMs: readCpuWaitMs() - waitedBeforeMs }));
      const isDue = spec.pausesForBatches
        ? endMs - sentMs >= PAUSE.everyMs
        : batch.length === BATCH_SAMPLES || endMs - sentMs >= BATCH_EVERY_MS;
      if (!isDue) continue;
      const recorded = Atomics.load(control, RECORDED);
      send({ kind: 'batch', batch: batch.splice(0), originMs });
      sentMs = endMs;
      if (!spec.pausesForBatches) continue;
      Atomics.wait(control, RECORDED, recorded, PAUSE.maxMs);
      Atomics.wait(control, STOP, 0, PAUSE.settleMs);
    }
  } finally {
    if (batch.length > 0) send({ kind: 'batch', batch: batch.splice(0), originMs });
    load.close();
  }
}

function openLoad({ shape, seed }: LoadSpec, control: Int32Array, nowMs: () => number): Load {
  const context = {
    nowMs,
    random: seededRandom(seed),
    files: preparedFiles(shape.directory, control),
  };
  switch (shape.kind) {
    case 'append':
      return appendLoad(shape, context);
    case 'commits':
      return commitsLoad(shape, context);
    case 'database':
      return databaseLoad(shape, context);
    case 'pages':
      return pagesLoad(shape, context);
    case 'neighbour':
      return neighbourLoad(shape, { ...context, disk: nodeDisk() });
  }
}

function preparedFiles(directory: string, control: Int32Array): FileSupply {
  const disk = nodeDisk();
  return {
    take(sequence) {
      for (let ready = Atomics.load(control, READY); ready <= sequence; ready = Atomics.load(control, READY)) {
        if (Atomics.load(control, STOP) === 1) throw new Stopped();
        Atomics.wait(control, READY, ready, 100);
      }
      send({ kind: 'taken', sequence });
      return disk.open(`${directory}/${preparedName(sequence)}`, 'read-write');
    },
    publish(sequence) {
      disk.rename(`${directory}/${preparedName(sequence)}`, `${directory}/${fileName(sequence)}`);
      disk.syncDirectory(directory);
    },
    database: (mode) => disk.open(`${directory}/db`, mode),
  };
}

/** The load was stopped while it waited for a file. */
class Stopped extends Error {}

/** Returns a counter of this thread's CPU wait, which stays 0 if the kernel does not report it. Source: proc_pid_schedstat(5). */
function cpuWaitCounter(): () => number {
  // Node.js closes a worker's files when it exits.
  const file = attempt(() => openSync('/proc/thread-self/schedstat', 'r'));
  if (file === undefined) return () => 0;
  const line = Buffer.alloc(64);
  return () => Number(line.toString('latin1', 0, readSync(file, line, 0, line.length, 0)).split(' ')[1]) / 1e6 || 0;
}

try {
  run(workerData as LoadWorkerData);
} catch (error) {
  if (error instanceof DiskError) {
    const { operation, path, code, message } = error;
    send({ kind: 'failed', message, disk: { operation, path, code } });
  } else if (!(error instanceof Stopped)) send({ kind: 'failed', message: errorMessage(error) });
}

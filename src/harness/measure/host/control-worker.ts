/** The control's thread. It runs until it is terminated. */
import { parentPort, workerData } from 'node:worker_threads';
import { realClock } from '../../../common/platform/clock.ts';
import type { ControlData } from './control.ts';

const { sleepMs, timesMs, written } = workerData as ControlData;
const clock = realClock();
const neverNotified = new Int32Array(new SharedArrayBuffer(4));

for (let i = 0; ; i++) {
  timesMs[i % timesMs.length] = clock.nowMs();
  Atomics.add(written, 0, 1n);
  if (i === 0) parentPort?.postMessage('running');
  Atomics.wait(neverNotified, 0, 0, sleepMs);
}

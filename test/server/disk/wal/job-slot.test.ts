import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { expect, it } from 'vitest';
import { compiledEntry } from '../../../../src/common/platform/process.ts';
import { JobSlot } from '../../../../src/server/disk/wal/job-slot.ts';

const PIECE = { segment: { sequence: 3, firstIndex: 2 ** 40 }, previous: undefined, position: 4096, start: 2, end: 5 };
const JOB = { pieces: [PIECE], sync: true, wasQueued: true, remove: [] };
const BUFFER = Uint8Array.of(1, 2, 3, 4, 5, 6);

it('passes a small WAL write to the worker thread through shared memory, and returns its timings', () => {
  const slot = new JobSlot();
  const ofThread = new JobSlot(slot.memory);
  slot.put(JOB, BUFFER);
  ofThread.wait();
  const { job, buffer } = ofThread.take()!;
  const [piece] = job.pieces;
  expect(piece).toEqual({ ...PIECE, start: 0, end: 3 });
  expect([...buffer.subarray(piece!.start, piece!.end)]).toEqual([3, 4, 5]);
  expect(ofThread.take()).toBeUndefined();
  const outcome = { writeMs: 0.25, syncMs: [1.5], bytes: 3 };
  ofThread.outcome = outcome;
  expect(slot.outcome).toEqual(outcome);
});

it('keeps the worker thread waiting after a spurious wakeup', async () => {
  const slot = new JobSlot();
  const code = `
    const { parentPort, workerData } = require('node:worker_threads');
    import(workerData.module).then(({ JobSlot }) => {
      const slot = new JobSlot(workerData.memory);
      slot.wait();
      parentPort.postMessage(slot.take() === undefined ? 'woken for nothing' : 'has a job');
    });`;
  const module = compiledEntry('server/disk/wal/job-slot.js').href;
  const thread = new Worker(code, { eval: true, workerData: { module, memory: slot.memory } });
  const answer = once(thread, 'message');
  // `notify` returns how many threads were waiting.
  await expect.poll(() => Atomics.notify(new Int32Array(slot.memory), 0)).toBe(1);
  await expect.poll(() => Atomics.notify(new Int32Array(slot.memory), 0)).toBe(1);
  slot.put(JOB, BUFFER);
  expect(await answer).toEqual(['has a job']);
});

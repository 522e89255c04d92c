/** Loads that run in no time: samples come from a model or a function, on a clock of their own. */
import type { Random } from '../../../../../src/common/base/random.ts';
import { type DiskModel } from '../../../../../src/common/disk-models/index.ts';
import { modelledVolume } from '../../../../../src/common/disk-models/modelled-volume.ts';

import type { LoadSpec, TimedSample } from '../../../../../src/harness/measure/probe/load/load.ts';
import type { WorkerRunner } from '../../../../../src/harness/measure/probe/load/worker-runner.ts';

export interface SimulatedRunner extends WorkerRunner {
  /** What was started, in order. */
  readonly specs: LoadSpec[];
}

/** `syncMsAt(nowMs, bytes)` says how long each sync takes; throwing fails the load. */
export function simulatedRunner(syncMsAt: (nowMs: number, bytes: number) => number, writeMs = 0.01): SimulatedRunner {
  const specs: LoadSpec[] = [];
  // One load begins when the one before it has ended.
  let beganMs = 0;
  return {
    specs,
    preparation: () => 'fallocate',
    start(spec, onBatch) {
      specs.push(spec);
      const bytes = spec.shape.work?.startsWith('large') ? spec.shape.stepMib * 2 ** 20 : 2300;
      let stopped = false;
      const run = async (): Promise<void> => {
        const batch: TimedSample[] = [];
        let nowMs = 0;
        for (let step = 0; !stopped;) {
          // As far as a worker gets between two of its messages.
          for (const untilMs = nowMs + 200; nowMs < untilMs && batch.length < 2048; step++) {
            const dueMs = spec.ratePerS === undefined ? nowMs : (step * 1000) / spec.ratePerS;
            const startMs = Math.max(nowMs, dueMs);
            const syncMs = syncMsAt(beganMs + startMs + writeMs, 2300);
            nowMs = startMs + writeMs + syncMs;
            batch.push({ writeMs, syncMs, switchMs: 0, bytes, atMs: nowMs, lateMs: startMs - dueMs });
          }
          // Callbacks of the caller come on turns of their own, as messages do.
          await Promise.resolve();
          onBatch(batch.splice(0), beganMs);
        }
        beganMs += nowMs;
      };
      return { ended: Promise.resolve().then(run), stop: () => void (stopped = true) };
    },
  };
}

export function modelRunner(model: DiskModel, random: Random): SimulatedRunner {
  const volume = modelledVolume(model);
  return simulatedRunner((nowMs, bytes) => volume.nextSyncDelayMs(nowMs, bytes, random));
}

/** The real commits and compactions of the probe on a disk that exists only as a formula, beside a simulated WAL. */
import type { DiskFile } from '../../../../../src/common/base/disk.ts';
import { seededRandom } from '../../../../../src/common/base/random.ts';
import { commitsLoad } from '../../../../../src/harness/measure/probe/load/database-load.ts';
import {
  type CommitsSpec,
  type TimedSample,
  UNCOMMITTED_BYTES,
} from '../../../../../src/harness/measure/probe/load/load.ts';
import type { WorkerRunner } from '../../../../../src/harness/measure/probe/load/worker-runner.ts';
import { simulatedRunner } from './simulated-runner.ts';

export interface AgedDisk {
  readonly iops: number;
  /** How many writes it takes at once after a rest. */
  readonly burstWrites?: number;
  readonly hiccups?: readonly { readonly atMs: number; readonly ms: number }[];
}

/** Each step of the load, with the separate writes that it made. */
export function committing(spec: CommitsSpec, { iops, burstWrites = 0, hiccups = [] }: AgedDisk) {
  let [nowMs, freeAtMs, unsynced, writes] = [0, -Infinity, 0, 0];
  const file = {
    sizeBytes: () => 64 << 20,
    write: () => void (unsynced++, writes++),
    datasync() {
      freeAtMs = Math.max(freeAtMs, nowMs - (1000 * burstWrites) / iops) + (1000 * unsynced) / iops;
      nowMs = Math.max(nowMs + stillMs(hiccups, nowMs), freeAtMs) + 0.5;
      unsynced = 0;
    },
  } as unknown as DiskFile;
  const files = { take: () => file, database: () => file, publish() {} };
  const load = commitsLoad(spec, { nowMs: () => nowMs, random: seededRandom(1), files });
  let lastMs = 0;
  return () => {
    spec.backend[UNCOMMITTED_BYTES] = 1;
    nowMs = load.dueMs!(nowMs)!;
    // What ci-200-jobs writes.
    spec.backend[UNCOMMITTED_BYTES] = (nowMs - lastMs) * 1640;
    [lastMs, writes] = [nowMs, 0];
    return { sample: load.step()!, atMs: nowMs, writes };
  };
}

function stillMs(hiccups: NonNullable<AgedDisk['hiccups']>, nowMs: number): number {
  const now = hiccups.find(({ atMs, ms }) => nowMs >= atMs && nowMs < atMs + ms);
  return now ? now.atMs + now.ms - nowMs : 0;
}

export function agedDisk(disk: AgedDisk): WorkerRunner {
  const others = simulatedRunner(() => 1);
  let catchUp: (untilMs: number) => void = () => {};
  return {
    ...others,
    start(spec, onBatch) {
      if (spec.shape.kind === 'append' && spec.shape.schedule)
        return simulatedRunner((nowMs) => 1 + stillMs(disk.hiccups ?? [], nowMs)).start(
          { ...spec, ratePerS: 200 },
          (batch) => {
            // The commits keep up with the WAL's clock.
            catchUp(batch.at(-1)!.atMs);
            onBatch(batch);
          },
        );
      if (spec.shape.kind !== 'commits') return others.start(spec, onBatch);
      const step = committing(spec.shape, disk);
      const batch: TimedSample[] = [];
      let atMs = 0;
      catchUp = (untilMs) => {
        while (atMs < untilMs) {
          const done = step();
          atMs = done.atMs;
          batch.push({ ...done.sample, atMs, lateMs: 0 });
        }
        onBatch(batch.splice(0));
      };
      let stop = () => {};
      return { ended: new Promise((resolve) => (stop = resolve)), stop: () => stop() };
    },
  };
}

/**
 * Slows a real disk down to match a disk model, so that a cluster can be tested on a volume that does not exist yet.
 *
 * Every write and fsync reaches the real disk, so durability is unchanged. An fsync then blocks its thread until the modeled latency has
 * passed, so use this on the thread that writes the WAL. `fidelity` counts the fsyncs that were slower than the model.
 */
import type { Disk, DiskFile } from '../base/disk.ts';
import type { Random } from '../base/random.ts';
import type { DiskModel } from './model.ts';
import { modelledVolume } from './modelled-volume.ts';

export interface ModelledDiskOptions {
  readonly model: DiskModel;
  readonly nowMs: () => number;
  readonly random: Random;
  /** Replaces the real sleep in tests. */
  readonly sleeper?: Sleeper;
}

export interface ModelledDisk extends Disk {
  /** The number of syncs, and how many of them took longer on the real disk than in the model. */
  fidelity(): { readonly syncs: number; readonly late: number };
}

export function modelledDisk(disk: Disk, options: ModelledDiskOptions): ModelledDisk {
  const { model, nowMs, random } = options;
  const volume = modelledVolume(model);
  const wait = options.sleeper ?? sleeper(nowMs);
  let syncs = 0;
  let late = 0;

  const modelled = (file: DiskFile): DiskFile => {
    let unsyncedBytes = 0;
    const delayed = (sync: () => void): void => {
      const startMs = nowMs();
      const untilMs = startMs + volume.nextSyncDelayMs(startMs, unsyncedBytes, random);
      sync();
      unsyncedBytes = 0;
      syncs += 1;
      if (nowMs() > untilMs) late += 1;
      else wait.sleepUntil(untilMs);
    };
    return {
      ...file,
      write(bytes, position) {
        file.write(bytes, position);
        unsyncedBytes += bytes.length;
      },
      datasync: () => delayed(() => file.datasync()),
      sync: () => delayed(() => file.sync()),
    };
  };
  return { ...disk, open: (path, mode) => modelled(disk.open(path, mode)), fidelity: () => ({ syncs, late }) };
}

/**
 * Blocks a thread for tens of microseconds without using much processor time.
 *
 * `Atomics.wait` takes longer than asked by a nearly constant time, about 70 µs with Linux's defaults, for the kernel's timer
 * slack and the wake-up. So the sleeper asks for that much less and spins only for the last microseconds.
 */
interface Sleeper {
  /** Does not return before the clock shows `untilMs`. */
  sleepUntil(untilMs: number): void;
}

/** The intended busy-wait time at the end of each sleep. */
const SPIN_MS = 0.015;
/**
 * The quantile of observed oversleep that the sleeper compensates for. A higher quantile would include preemption
 * delays, which are unrelated to the timer, so on a busy host the thread would wake too early and spin.
 */
const OVERSLEEP_QUANTILE = 0.3;
/** The adjustment to the oversleep estimate after each sleep. */
const STEP_MS = 0.002;

function sleeper(nowMs: () => number): Sleeper {
  const word = new Int32Array(new SharedArrayBuffer(4));
  let oversleepMs = 0.07;
  return {
    sleepUntil(untilMs) {
      const askMs = untilMs - nowMs() - oversleepMs - SPIN_MS;
      if (askMs > 0) {
        const startMs = nowMs();
        Atomics.wait(word, 0, 0, askMs);
        const isOver = nowMs() - startMs - askMs > oversleepMs;
        oversleepMs += STEP_MS * (isOver ? OVERSLEEP_QUANTILE : OVERSLEEP_QUANTILE - 1);
      }
      while (nowMs() < untilMs);
    },
  };
}

/** Estimates the write latency that the host alone causes, from hypothetical writes that arrive at a fixed interval. */
import type { WakeUp } from '../host/control.ts';
import { type DiskLimits, WAIT_TICK_MS } from '../../rules/disk/checks.ts';
import type { Window } from '../../rules/disk/windows.ts';
import { latencyFrom, newHistogram, recordMs } from '../../results/histogram.ts';
import type { Latency } from '../../results/run/index.ts';
import { type WindowLog, windowLog } from './load/window-log.ts';

export class WriteWaitLog {
  readonly #waits = newHistogram();
  readonly #windows: WindowLog;
  /** The time at which the first wake-up was due, and the first write arrived. */
  #startMs: number | undefined;
  #elapsedMs = 0;

  constructor(limits: DiskLimits) {
    this.#windows = windowLog(limits);
  }

  /** The time from the first write to the next one that is not recorded yet. */
  get elapsedMs(): number {
    return this.#elapsedMs;
  }

  /** Records the writes that arrived up to this wake-up. A pause is one wake-up, but it delays every write that arrives during it. */
  add({ dueMs, wokeMs }: WakeUp): void {
    const delayMs = Math.max(0, wokeMs - dueMs);
    this.#startMs ??= dueMs;
    while (this.#startMs + this.#elapsedMs <= wokeMs) {
      const waitMs = Math.min(delayMs, wokeMs - this.#startMs - this.#elapsedMs);
      recordMs(this.#waits, waitMs);
      this.#windows.reach(this.#elapsedMs / 1000);
      this.#windows.add('writeWaitMs', waitMs);
      this.#elapsedMs += WAIT_TICK_MS;
    }
  }

  latency(): Latency {
    return latencyFrom(this.#waits);
  }

  /** The worst five-minute windows, followed by the whole probe. Empty before the first write. */
  windows(): Window[] {
    if (this.#elapsedMs === 0) return [];
    return [...this.#windows.worst(this.#elapsedMs / 1000), { writeWaitMs: this.latency() }];
  }
}

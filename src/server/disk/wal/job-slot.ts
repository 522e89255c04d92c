/**
 * Shared memory between the main thread and the WAL thread. Small write jobs pass through it without postMessage, and
 * the WAL thread waits for them without an event loop. At 400 writes/s this saves 10% of the member's CPU time.
 */
import type { WriteJob, WriteOutcome } from './segment-writer.ts';

/** The size limit for a small job, a WAL write that is passed through shared memory without postMessage. */
export const SMALL_JOB_BYTES = 32 << 10;

/** The size of the slot's header. The job's data follows it. */
const HEAD_BYTES = 64;

export class JobSlot {
  readonly memory: SharedArrayBuffer;
  /**
   * Two shared integers: the number of `wake` calls so far, and a flag that is set while the slot holds a write job.
   */
  private readonly signals: Int32Array;
  /** The job (segment sequence, first index, position, length), then its outcome (write ms, sync ms, bytes written). */
  private readonly numbers: Float64Array;
  private readonly bytes: Uint8Array;
  private wakeUps = 0;

  constructor(memory = new SharedArrayBuffer(HEAD_BYTES + SMALL_JOB_BYTES)) {
    this.memory = memory;
    this.signals = new Int32Array(memory, 0, 2);
    this.numbers = new Float64Array(memory, 8, 7);
    this.bytes = new Uint8Array(memory, HEAD_BYTES);
  }

  /** Hands the WAL thread a job that consists of one write and a sync. */
  put({ pieces: [piece] }: WriteJob, buffer: Uint8Array): void {
    const { segment, position, start, end } = piece!;
    this.numbers.set([segment.sequence, segment.firstIndex, position, end - start]);
    this.bytes.set(buffer.subarray(start, end));
    this.signals[1] = 1;
    this.wake();
  }

  /** Wakes the WAL thread, to handle either the write job in this slot or a posted message. */
  wake(): void {
    Atomics.add(this.signals, 0, 1);
    Atomics.notify(this.signals, 0);
  }

  /** Blocks until the next `wake`. */
  wait(): void {
    // Loop, because a late notification for an earlier wake-up can end the wait spuriously.
    while (Atomics.load(this.signals, 0) === this.wakeUps) Atomics.wait(this.signals, 0, this.wakeUps);
    this.wakeUps++;
  }

  /** Takes the write job from this slot. Undefined if the WAL thread was woken for a posted message instead. */
  take(): { readonly job: WriteJob; readonly buffer: Uint8Array } | undefined {
    if (this.signals[1] === 0) return undefined;
    this.signals[1] = 0;
    const [sequence = 0, firstIndex = 0, position = 0, end = 0] = this.numbers;
    const piece = { segment: { sequence, firstIndex }, previous: undefined, position, start: 0, end };
    return { job: { pieces: [piece], sync: true, wasQueued: false, remove: [] }, buffer: this.bytes };
  }

  /** The small job's timings and byte count. The WAL thread sets them before it replies. */
  get outcome(): WriteOutcome {
    return { writeMs: this.numbers[4]!, syncMs: [this.numbers[5]!], bytes: this.numbers[6]! };
  }

  set outcome({ writeMs, syncMs, bytes }: WriteOutcome) {
    this.numbers.set([writeMs, syncMs[0]!, bytes], 4);
  }
}

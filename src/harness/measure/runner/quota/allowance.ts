/** One writer's share of the room in a running cluster's database. */
import type { Clock } from '../../../../common/base/clock.ts';
import { pause } from '../../../../common/platform/clock.ts';

/** A writer's totals, in estimated database bytes. */
export interface Usage {
  readonly sentBytes: number;
  /** Writes that were applied or rejected. A write that timed out never counts, because etcd may still apply it. */
  readonly answeredBytes: number;
  readonly inFlight: number;
  readonly largestWriteBytes: number;
  /** A preload waits for a larger allowance. A workload stops instead, because waiting would distort its latency. */
  readonly state: 'writing' | 'waiting' | 'stopped';
}

export const UNUSED: Usage = { sentBytes: 0, answeredBytes: 0, inFlight: 0, largestWriteBytes: 0, state: 'writing' };

/** Assumed: well below the time between two allowances. */
const RETRY_AFTER_MS = 20;

export class Allowance {
  /** The limit for `sentBytes`. */
  private allowedBytes: number;
  private sentBytes = 0;
  private answeredBytes = 0;
  private inFlight = 0;
  private largestWriteBytes = 0;
  private waiting = 0;
  private isStopped = false;

  constructor(allowedBytes: number) {
    this.allowedBytes = allowedBytes;
  }

  /** Counts a write of the workload. If this returns false, the write must not be sent, and the workload must stop. */
  spendOrStop(bytes: number): boolean {
    if (this.spend(bytes)) return true;
    this.isStopped = true;
    return false;
  }

  /** Resolves when a write fits, and counts it. */
  async spendOrWait(bytes: number, { clock, signal }: { clock: Clock; signal: AbortSignal }): Promise<void> {
    this.waiting++;
    try {
      while (!this.spend(bytes)) {
        // Hundreds of writes can wait, so they do not each listen to the signal.
        await pause(clock, RETRY_AFTER_MS, undefined);
        signal.throwIfAborted();
      }
    } finally {
      this.waiting--;
    }
  }

  answered(bytes: number, error: { readonly mayHaveHappened: boolean } | undefined): void {
    this.inFlight--;
    if (error?.mayHaveHappened !== true) this.answeredBytes += bytes;
  }

  renew(allowedBytes: number): Usage {
    this.allowedBytes = allowedBytes;
    return this.usage();
  }

  usage(): Usage {
    const { sentBytes, answeredBytes, inFlight, largestWriteBytes } = this;
    const state = this.isStopped ? 'stopped' : this.waiting > 0 ? 'waiting' : 'writing';
    return { sentBytes, answeredBytes, inFlight, largestWriteBytes, state };
  }

  /** Counts a request if it fits now. A transaction can have several writes, of which `largestBytes` is the largest. */
  spend(bytes: number, largestBytes = bytes): boolean {
    if (this.sentBytes + bytes > this.allowedBytes) return false;
    this.sentBytes += bytes;
    this.inFlight++;
    if (largestBytes > this.largestWriteBytes) this.largestWriteBytes = largestBytes;
    return true;
  }
}

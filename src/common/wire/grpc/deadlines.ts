/** The deadlines of calls, and the `grpc-timeout` header that tells the server about them. */
import type { Clock, Timer } from '../../base/clock.ts';

/** The minimum interval between scans for expired deadlines. */
const CHECK_INTERVAL_MS = 4;

/** An open call. */
export interface DeadlineEntry {
  /** Undefined if the call has no deadline, or if the deadline was cleared. */
  readonly deadlineMs: number | undefined;
  /** Called when the deadline expires, possibly just after the RPC has ended. */
  deadlinePassed(): void;
}

/**
 * One timer for the deadlines of many calls. Nearly every call ends long before its deadline, so setting a deadline only costs
 * a comparison and clearing it costs nothing. When the earliest deadline has come, all open calls are checked. A deadline
 * fires up to one check interval late, never early.
 */
export class Deadlines {
  private readonly clock: Clock;
  private readonly forEachOpen: (visit: (entry: DeadlineEntry) => void) => void;
  private timer: Timer | undefined;
  /** The time of the next scan for expired deadlines: at most `CHECK_INTERVAL_MS` after the earliest deadline. */
  private checkMs = Infinity;

  /** `forEachOpen` visits every open call. */
  constructor(clock: Clock, forEachOpen: (visit: (entry: DeadlineEntry) => void) => void) {
    this.clock = clock;
    this.forEachOpen = forEachOpen;
  }

  /** Schedules a check for this deadline. Must be called for every new call that has a deadline. */
  set(deadlineMs: number): void {
    if (deadlineMs < this.checkMs - CHECK_INTERVAL_MS) this.arm(deadlineMs);
  }

  /** Cancels the timer, because no call is open. */
  clear(): void {
    this.timer?.cancel();
    this.timer = undefined;
    this.checkMs = Infinity;
  }

  private arm(deadlineMs: number): void {
    this.timer?.cancel();
    const nowMs = this.clock.nowMs();
    this.checkMs = Math.max(deadlineMs, nowMs) + CHECK_INTERVAL_MS;
    this.timer = this.clock.after(this.checkMs - nowMs, () => this.check());
  }

  private check(): void {
    this.clear();
    const nowMs = this.clock.nowMs();
    const due: DeadlineEntry[] = [];
    let nextMs = Infinity;
    this.forEachOpen((entry) => {
      const { deadlineMs } = entry;
      if (deadlineMs === undefined) return;
      if (deadlineMs <= nowMs) due.push(entry);
      else nextMs = Math.min(nextMs, deadlineMs);
    });
    if (nextMs < Infinity) this.set(nextMs);
    for (const entry of due) entry.deadlinePassed();
  }
}

const UNIT_MS: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 };
const TIMEOUT = /^([0-9]{1,8})([HMSmun])$/;
const MAX_TIMEOUT_VALUE = 99_999_999;

/**
 * Milliseconds, or undefined if the text is not a `grpc-timeout`: at most eight digits and a unit. Source: gRPC over HTTP/2,
 * "Timeout".
 */
export function parseTimeout(text: string): number | undefined {
  const match = TIMEOUT.exec(text);
  return match === null ? undefined : Number(match[1]) * UNIT_MS[match[2]!]!;
}

/**
 * Formats a `grpc-timeout`, rounded up to milliseconds (seconds above 27 hours) so that nearly equal timeouts give the
 * same header value.
 */
export function formatTimeout(timeoutMs: number): string {
  const wholeMs = Math.max(1, Math.ceil(timeoutMs));
  if (wholeMs <= MAX_TIMEOUT_VALUE) return `${wholeMs}m`;
  return `${Math.min(MAX_TIMEOUT_VALUE, Math.ceil(wholeMs / 1000))}S`;
}

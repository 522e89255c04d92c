/**
 * Hands out the send times of a closed loop with a rate. Overdue operations are dropped and counted when the phases end, and also
 * when the warm-up ends, or a slow target would spend the measured time on operations that are not measured.
 */
import type { Call, ClosedLoop, OperationPlan } from '../../../workload/index.ts';
import type { Recorder } from './recorder.ts';

/**
 * After either end, an operation still starts if it is less overdue than this, so that a target that keeps up gets every request.
 * Source: etcd's default heartbeat interval, from which a run reports a delay as a stall.
 */
const MAX_OVERDUE_MS = 100;

interface ClassCounts {
  requests: number;
  /** The requests that were the first of their operation. Only these wait for a free client. */
  first: number;
}

/** Consecutive operations that were never started. Times are counted from the start of the profile. */
interface Gap {
  /** The number of send times before the gap. */
  readonly before: number;
  readonly fromMs: number;
  readonly untilMs: number;
  /** When a client was free for the first of them. */
  readonly freeMs: number;
}

export class Backlog {
  private readonly loop: ClosedLoop;
  private readonly startMs: number;
  private readonly warmupMs: number;
  private readonly maxOverdueMs: number;
  private endMs: number;
  private isStopped = false;
  /** The number of send times that were handed out or dropped. */
  private taken = 0;
  private warmupGap: Gap | undefined;
  private lastGap: Omit<Gap, 'untilMs'> | undefined;
  private operations = 0;
  /** Set if the loop's operations are paged lists. */
  private listClass: string | undefined;
  /**
   * The longest that an operation has kept its client by its own waits, such as those between a lease's renewals. An operation
   * that is scheduled less than this before an end can lack a client even with zero latency, so it does not count as missed.
   */
  private waitsMs = 0;
  private readonly classes = new Map<string, ClassCounts>();

  constructor(loop: ClosedLoop, { warmupMs, durationMs }: OperationPlan, startMs: number, sendsAll = false) {
    this.maxOverdueMs = sendsAll ? Infinity : MAX_OVERDUE_MS;
    this.loop = loop;
    this.startMs = startMs;
    this.warmupMs = warmupMs;
    this.endMs = durationMs;
  }

  /** Returns when the next operation is due, which can be in the past. Undefined if a client that is free at `nowMs` is done. */
  take(nowMs: number): number | undefined {
    if (this.lastGap !== undefined) return undefined;
    const freeMs = nowMs - this.startMs;
    let dueMs = this.loop.limit!();
    if (dueMs !== undefined && this.isLeftFromWarmup(dueMs, freeMs)) dueMs = this.dropWarmup(dueMs, freeMs);
    if (dueMs === undefined || dueMs >= this.endMs) return undefined;
    if (this.isStopped || (freeMs >= this.endMs && freeMs - dueMs >= this.maxOverdueMs)) {
      this.lastGap = { before: this.taken, fromMs: dueMs, freeMs };
      return undefined;
    }
    this.taken++;
    return this.startMs + dueMs;
  }

  private isLeftFromWarmup(dueMs: number, freeMs: number): boolean {
    const { warmupMs, endMs, waitsMs } = this;
    const isOver = freeMs >= warmupMs && endMs > warmupMs;
    return isOver && dueMs + waitsMs < warmupMs && freeMs - dueMs - waitsMs >= this.maxOverdueMs;
  }

  /** Returns the first send time after the dropped ones. */
  private dropWarmup(fromMs: number, freeMs: number): number | undefined {
    const untilMs = this.warmupMs - this.waitsMs;
    const dropped = Math.max(1, this.loop.countDue(untilMs) - this.taken);
    this.warmupGap ??= { before: this.taken, fromMs, untilMs, freeMs };
    this.taken += dropped;
    return this.loop.limit!(dropped - 1);
  }

  stop(nowMs: number): void {
    this.isStopped = true;
    this.endMs = Math.min(this.endMs, nowMs - this.startMs);
  }

  sent({ class: name, pageOf }: Call, isFirst: boolean): void {
    this.listClass ??= pageOf;
    let counts = this.classes.get(name);
    if (counts === undefined) this.classes.set(name, (counts = { requests: 0, first: 0 }));
    counts.requests++;
    if (isFirst) counts.first++;
  }

  finished(waitsMs: number): void {
    this.operations++;
    this.waitsMs = Math.max(this.waitsMs, waitsMs);
  }

  /** Records the operations that were never started, with the same mix of requests as the others. */
  record(recorder: Recorder, nowMs: number): void {
    const { warmupGap, lastGap } = this;
    if (warmupGap !== undefined) this.recordGap(warmupGap, recorder, nowMs);
    if (lastGap !== undefined) this.recordGap({ ...lastGap, untilMs: this.endMs - this.waitsMs }, recorder, nowMs);
  }

  /** Goes by milliseconds, so that the cost does not depend on the rate. */
  private recordGap({ before, fromMs, untilMs, freeMs }: Gap, recorder: Recorder, nowMs: number): void {
    const { loop, startMs, operations } = this;
    let counted = 0;
    for (let atMs = fromMs; atMs < untilMs; atMs = Math.floor(atMs) + 1) {
      const unsent = loop.countDue(Math.min(Math.floor(atMs) + 1, untilMs)) - before;
      if (unsent <= counted) continue;
      const share = (count: number): number =>
        Math.round((unsent * count) / operations) - Math.round((counted * count) / operations);
      for (const [name, { requests, first }] of this.classes) {
        recorder.skipped(name, startMs + atMs, nowMs, share(requests));
        recorder.planned(startMs + atMs, false, share(requests));
        recorder.waited(name, startMs + atMs, startMs + freeMs, share(first));
      }
      if (this.listClass !== undefined)
        recorder.lists.unfinished(this.listClass, startMs + atMs, startMs + freeMs, unsent - counted);
      counted = unsent;
    }
  }
}

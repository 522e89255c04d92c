/**
 * Records one generator's measurements by phase and request class, and by second. A request belongs to the phase in
 * which it was due, so that an overload counts against the phase that caused it. It belongs to the second in which its
 * response arrived.
 */
import { bucketIndex, bucketLowerBoundUs } from '../../../results/histogram-layout.ts';
import { type Profile, timedPhases } from '../../../workload/index.ts';
import type { LoadError } from '../client/index.ts';

/** Requests of one class in one phase, as the generator sends them to the runner. */
export interface ClassRecord {
  readonly phase: number;
  readonly class: string;
  scheduled: number;
  completed: number;
  errors: number;
  skipped: number;
  conflicts: number;
  errorsByCode: Record<string, number>;
  response: SparseCounts;
  service: SparseCounts;
}

/** Requests completed in one second. */
export interface SecondRecord {
  /** Seconds since the start of the warm-up. */
  readonly second: number;
  completed: Record<string, number>;
  errors: number;
  skipped: number;
  /** Open-loop requests that were sent or skipped. */
  due: number;
  /** `response` without the warm-up requests. Set only if this second had any. */
  measuredResponse?: SparseCounts;
  response: SparseCounts;
  service: SparseCounts;
}

interface PhaseCounts extends Omit<ClassRecord, 'response' | 'service'> {
  readonly responseCounts: Counts;
  readonly serviceCounts: Counts;
}

/** One class of requests in all phases. */
interface ClassCounts {
  readonly name: string;
  readonly phases: (PhaseCounts | undefined)[];
  /** Requests completed in the current second. */
  secondCompleted: number;
}

export class Recorder {
  private readonly startMs: number;
  private readonly phaseEndsMs: readonly number[];
  private readonly onSecond: (record: SecondRecord) => void;
  private readonly byClass = new Map<string, ClassCounts>();
  /** Schedule lag per phase. */
  private readonly lag: Counts[];
  private lastClass: ClassCounts | undefined;
  private second = 0;
  private secondEndsMs: number;
  private secondErrors = 0;
  private secondSkipped = 0;
  private secondDue = 0;
  private readonly secondResponse = newCounts();
  private readonly secondService = newCounts();
  /** Latencies of the warm-up requests that completed in this second, if any. */
  private secondWarmup: Counts | undefined;
  private readonly warmupPhase: number;
  private secondTouched = false;
  private wholeLists: Recorder | undefined;
  /** Requests that would be due in each second with zero latency. */
  readonly plannedBySecond: number[] = [];
  /** Due time of the last planned request, relative to the start. */
  plannedEndMs = 0.5;
  /** The first error message of each code. */
  readonly errorTexts: Record<string, string> = {};

  /** `phaseEndsMs`: when each phase ends, counted from `startMs`. A warm-up is the first phase. */
  constructor(
    startMs: number,
    phaseEndsMs: readonly number[],
    onSecond: (record: SecondRecord) => void,
    hasWarmup = false,
  ) {
    this.warmupPhase = hasWarmup ? 0 : -1;
    this.startMs = startMs;
    this.secondEndsMs = startMs + 1_000;
    this.phaseEndsMs = phaseEndsMs;
    this.onSecond = onSecond;
    this.lag = phaseEndsMs.map(newCounts);
  }

  /** Records paged lists from their first page to their last. They are kept apart, because their pages already count as requests. */
  get lists(): Recorder {
    return (this.wholeLists ??= new Recorder(this.startMs, this.phaseEndsMs, () => {}));
  }

  completed(name: string, intendedMs: number, sentMs: number, answeredMs: number, conflict: boolean): void {
    const classCounts = this.getClassCounts(name);
    const slot = this.getPhaseCounts(classCounts, intendedMs);
    const response = bucketOf(answeredMs - intendedMs);
    const service = bucketOf(answeredMs - sentMs);
    slot.scheduled++;
    slot.completed++;
    if (conflict) slot.conflicts++;
    slot.responseCounts[response]!++;
    slot.serviceCounts[service]!++;
    this.advanceTo(answeredMs);
    this.secondResponse[response]!++;
    this.secondService[service]!++;
    if (slot.phase === this.warmupPhase) (this.secondWarmup ??= newCounts())[response]!++;
    classCounts.secondCompleted++;
    this.secondTouched = true;
  }

  failed(name: string, intendedMs: number, answeredMs: number, error: LoadError): void {
    const slot = this.getPhaseCounts(this.getClassCounts(name), intendedMs);
    slot.scheduled++;
    slot.errors++;
    slot.errorsByCode[error.code] = (slot.errorsByCode[error.code] ?? 0) + 1;
    this.errorTexts[error.code] ??= error.message;
    this.advanceTo(answeredMs);
    this.secondErrors++;
    this.secondTouched = true;
  }

  /** Counts requests that were due and are never sent. */
  skipped(name: string, intendedMs: number, nowMs: number, count = 1): void {
    const slot = this.getPhaseCounts(this.getClassCounts(name), intendedMs);
    slot.scheduled += count;
    slot.skipped += count;
    this.advanceTo(nowMs);
    this.secondSkipped += count;
    this.secondTouched = true;
  }

  /**
   * Records how long unsent requests waited for a client, which is a lower bound of their latency. Otherwise a stall at the end
   * would count only once per client.
   */
  waited(name: string, intendedMs: number, untilMs: number, count: number): void {
    const slot = this.getPhaseCounts(this.getClassCounts(name), intendedMs);
    const bucket = bucketOf(untilMs - intendedMs);
    slot.responseCounts[bucket] = slot.responseCounts[bucket]! + count;
  }

  /** Counts operations that never ended as skipped, with the time until `untilMs` as a lower bound of their latency. */
  unfinished(name: string, intendedMs: number, untilMs: number, count = 1): void {
    this.skipped(name, intendedMs, untilMs, count);
    this.waited(name, intendedMs, untilMs, count);
  }

  /** Records how late the generator sent a request that was ready at `readyMs`. */
  sent(readyMs: number, sentMs: number): void {
    this.lag[this.phaseOf(readyMs)]![bucketOf(sentMs - readyMs)]!++;
  }

  /**
   * Counts planned requests. Only open loops count toward the current second, because a closed loop that is behind has
   * not sent its due requests yet.
   */
  planned(plannedMs: number, isOpenLoop: boolean, count = 1): void {
    if (isOpenLoop) {
      this.secondDue += count;
      this.secondTouched = true;
    }
    const atMs = Math.max(0, plannedMs - this.startMs);
    const second = Math.floor(atMs / 1_000);
    while (this.plannedBySecond.length <= second) this.plannedBySecond.push(0);
    this.plannedBySecond[second] = this.plannedBySecond[second]! + count;
    if (atMs > this.plannedEndMs) this.plannedEndMs = atMs;
  }

  classes(): ClassRecord[] {
    const records: ClassRecord[] = [];
    for (const { phases } of this.byClass.values()) {
      for (const slot of phases) {
        if (slot === undefined) continue;
        const { responseCounts, serviceCounts, ...rest } = slot;
        records.push({ ...rest, response: sparse(responseCounts), service: sparse(serviceCounts) });
      }
    }
    return records;
  }

  /** Returns the schedule lag per phase. */
  scheduleLag(): SparseCounts[] {
    return this.lag.map(sparse);
  }

  /** Reports the current second if it has ended by `nowMs`, and starts the next. */
  advanceTo(nowMs: number): void {
    if (nowMs < this.secondEndsMs) return;
    this.flush();
    this.second = Math.floor((nowMs - this.startMs) / 1_000);
    this.secondEndsMs = this.startMs + 1_000 * (this.second + 1);
  }

  /** Reports the current second even if it has not ended. */
  flush(): void {
    if (!this.secondTouched) return;
    const completed: Record<string, number> = {};
    for (const classCounts of this.byClass.values()) {
      if (classCounts.secondCompleted > 0) completed[classCounts.name] = classCounts.secondCompleted;
      classCounts.secondCompleted = 0;
    }
    const warmup = this.secondWarmup;
    this.secondWarmup = undefined;
    this.onSecond({
      second: this.second,
      completed,
      errors: this.secondErrors,
      skipped: this.secondSkipped,
      due: this.secondDue,
      response: sparse(this.secondResponse),
      ...(warmup && { measuredResponse: sparse(this.secondResponse.map((count, i) => count - warmup[i]!)) }),
      service: sparse(this.secondService),
    });
    this.secondErrors = 0;
    this.secondSkipped = 0;
    this.secondDue = 0;
    this.secondResponse.fill(0);
    this.secondService.fill(0);
    this.secondTouched = false;
  }

  private phaseOf(instantMs: number): number {
    const at = instantMs - this.startMs;
    let phase = 0;
    // Requests after the end of the last phase belong to the last phase.
    while (phase < this.phaseEndsMs.length - 1 && at >= this.phaseEndsMs[phase]!) phase++;
    return phase;
  }

  private getClassCounts(name: string): ClassCounts {
    // Consecutive requests often have the same class, because one source sends them together.
    const last = this.lastClass;
    if (last !== undefined && last.name === name) return last;
    let classCounts = this.byClass.get(name);
    if (classCounts === undefined) this.byClass.set(name, (classCounts = { name, phases: [], secondCompleted: 0 }));
    return (this.lastClass = classCounts);
  }

  private getPhaseCounts({ name, phases }: ClassCounts, intendedMs: number): PhaseCounts {
    const phase = this.phaseOf(intendedMs);
    return (phases[phase] ??= newPhaseCounts(phase, name));
  }
}

function newPhaseCounts(phase: number, name: string): PhaseCounts {
  return {
    phase,
    class: name,
    scheduled: 0,
    completed: 0,
    errors: 0,
    skipped: 0,
    conflicts: 0,
    errorsByCode: {},
    responseCounts: newCounts(),
    serviceCounts: newCounts(),
  };
}

/** When each phase ends, counted from the start of the profile. A warm-up is the first phase. */
export function phaseEndsMs(profile: Profile): number[] {
  const ends = timedPhases(profile).map(({ endMs }) => endMs);
  return profile.warmup > 0 ? [profile.warmup, ...ends] : ends;
}

/*
 * Latencies are counted in HdrHistogram's bucket layout (microseconds, three significant digits) in a flat array, so that a
 * sample costs one index and one increment. `latencyFromCounts` (../collect.ts) makes whole histograms of the counts.
 */

/** 2^31 - 1 µs, about 35 minutes. Longer durations are clamped to this. */
const MAX_US = 0x7fffffff;
const BUCKETS = bucketIndex(MAX_US) + 1;

export type Counts = Uint32Array;

export function newCounts(): Counts {
  return new Uint32Array(BUCKETS);
}

/** The bucket of a duration. Count a sample with `counts[bucketOf(ms)]++`. */
export function bucketOf(durationMs: number): number {
  const us = durationMs <= 0 ? 0 : durationMs * 1000 >= MAX_US ? MAX_US : (durationMs * 1000 + 0.5) | 0;
  return bucketIndex(us);
}

/** A compact histogram for sending and storing: (microseconds, count) pairs for all non-empty buckets. */
export type SparseCounts = Uint32Array;

export function sparse(counts: Counts): SparseCounts {
  const pairs: number[] = [];
  for (let i = 0; i < counts.length; i++) {
    const n = counts[i]!;
    if (n > 0) pairs.push(bucketLowerBoundUs(i), n);
  }
  return Uint32Array.from(pairs);
}

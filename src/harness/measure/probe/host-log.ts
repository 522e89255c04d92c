/** Records the host's delays during a whole probe. They come from the control, a thread without I/O that measures how late it wakes up. */
import type { Control, WakeUp } from '../host/control.ts';
import { type DiskLimits, JITTER_TIMINGS, timingLimitsMs } from '../../rules/disk/checks.ts';
import type { Delays } from '../../rules/disk/host-split.ts';
import type { Window } from '../../rules/disk/windows.ts';
import type { Timing } from '../../results/run/timings.ts';
import { MergedSeries } from '../../results/merged-series.ts';
import type { HostDelays } from '../../results/run/index.ts';
import { shareOfTime } from '../../base/stats/index.ts';
import { CallLog } from './call-log.ts';
import { delayLog } from './delay-log.ts';
import type { HostEvidence } from './load/window-log.ts';
import { type OnsetLog, onsetLog } from './onset-log.ts';
import { WriteWaitLog } from './write-wait-log.ts';

type Second = HostDelays['series'][number];
type HostTotals = Omit<HostDelays, 'stealByCpu' | 'throttledShare' | 'split' | 'series'>;

export class HostLog implements Delays {
  readonly #control: Pick<Control, 'read'>;
  readonly #unseenMs: (lastS: number) => number;
  readonly #onsets: readonly { readonly timing: Timing; readonly log: OnsetLog }[];
  readonly #writeWaits: WriteWaitLog;
  readonly #delays = delayLog();
  readonly #calls = new CallLog(this.#delays);
  #series: DelaySeries | undefined;
  #longestDelayMs = 0;

  /** `unseenMs` returns what steal time and saturated CPUs can have added to a call without delaying the control. */
  constructor(control: Pick<Control, 'read'>, limits: DiskLimits, unseenMs: (lastS: number) => number) {
    this.#control = control;
    this.#unseenMs = unseenMs;
    this.#onsets = JITTER_TIMINGS.map((timing) => ({ timing, log: onsetLog(timingLimitsMs(limits)[timing]) }));
    this.#writeWaits = new WriteWaitLog(limits);
  }

  /** Reads the control. Returns the time up to which its delays are known. */
  update(): number {
    const { wakeUps, next } = this.#control.read();
    for (const wakeUp of wakeUps) this.#addWakeUp(wakeUp);
    // The next wake-up may already be overdue. Only the delay log can correct it once it has happened.
    this.#delays.add(next);
    return next.wokeMs;
  }

  /** Adds a period in which the probe had I/O in flight. */
  addIo(startMs: number, endMs: number): void {
    for (const { log } of this.#onsets) log.addIo(startMs, endMs);
  }

  /** Adds an fsync or commit that could be a stall. */
  addCall(endMs: number, durationMs: number, cpuWaitMs: number): void {
    this.#calls.add(endMs, durationMs, cpuWaitMs);
  }

  /** Starts a new series, whose second 0 is at `originMs`. The returned array grows until the next call. */
  startSeries(originMs: number): readonly Second[] {
    this.#series = new DelaySeries(originMs);
    return this.#series.seconds;
  }

  readonly lateMs = this.#delays.lateMs;

  readonly evidence: HostEvidence = (lastS) => ({
    // A measuring thread's waits are known only during its calls.
    lateShare: Math.max(this.#lateShare(), this.#calls.cpuWaitShare()),
    unseenMs: this.#unseenMs(lastS),
    delayOnsets: Object.fromEntries(this.#onsets.map(({ timing, log }) => [timing, log.counts()])),
  });

  /** Reads the control, and returns the totals so far. Undefined before the control's first wake-up. */
  totals(): HostTotals | undefined {
    this.update();
    if (this.#writeWaits.elapsedMs === 0) return undefined;
    const longest = this.#calls.longest();
    return {
      wakeUpMs: this.#writeWaits.latency(),
      lateShare: this.#lateShare(),
      longestPauseMs: Math.max(this.#longestDelayMs, longest.pauseMs),
      longestCallMs: longest.callMs,
      longestNetCallMs: longest.netCallMs,
    };
  }

  /** The write latency that the host alone causes: over the whole probe, and in its worst five minutes. */
  windows(): Window[] {
    return this.#writeWaits.windows();
  }

  #addWakeUp(wakeUp: WakeUp): void {
    const delayMs = Math.max(0, wakeUp.wokeMs - wakeUp.dueMs);
    this.#longestDelayMs = Math.max(this.#longestDelayMs, delayMs);
    this.#series?.add(wakeUp.wokeMs, delayMs);
    this.#writeWaits.add(wakeUp);
    this.#delays.add(wakeUp);
    for (const { log } of this.#onsets) log.add(wakeUp);
  }

  /** The fraction of the probe for which the control was late. */
  #lateShare(): number {
    return shareOfTime(this.#delays.totalMs(), Math.max(1, this.#writeWaits.elapsedMs));
  }
}

/** The control's longest delay in each second since `originMs`. */
class DelaySeries {
  readonly #originMs: number;
  readonly #merged = new MergedSeries<Second>((a, b) => ({ t: a.t, maxMs: Math.max(a.maxMs, b.maxMs) }));
  readonly seconds: readonly Second[] = this.#merged.points;

  constructor(originMs: number) {
    this.#originMs = originMs;
  }

  add(wokeMs: number, delayMs: number): void {
    if (wokeMs < this.#originMs) return;
    const t = Math.floor((wokeMs - this.#originMs) / 1000);
    const last = this.seconds.at(-1);
    if (t !== last?.t || delayMs > last.maxMs) this.#merged.add({ t, maxMs: delayMs });
  }
}

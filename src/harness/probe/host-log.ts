/** Records the host's delays during a whole probe. */
import type { Control, WakeUp } from '../host/control.ts';
import { type DiskLimits, JITTER_TIMINGS, timingLimitsMs, WAIT_TICK_MS } from '../judge/disk/checks.ts';
import type { Delays } from '../judge/disk/host-split.ts';
import { isHostPause } from '../judge/disk/stalls.ts';
import type { Window } from '../judge/disk/windows.ts';
import { DEFAULT_THRESHOLDS } from '../judge/thresholds.ts';
import { latencyFrom, newHistogram, recordMs } from '../results/histogram.ts';
import { MergedSeries } from '../results/merged-series.ts';
import type { HostDelays } from '../results/run/index.ts';
import { shareOfTime } from '../stats/index.ts';
import { delayLog } from './delay-log.ts';
import { type HostEvidence, windowLog } from './load/window-log.ts';
import { type OnsetLog, onsetLog } from './onset-log.ts';

type Second = HostDelays['series'][number];

export interface HostLog extends Delays, Pick<OnsetLog, 'addIo'> {
  /** Reads the control. Returns the time up to which its delays are known. */
  update(): number;
  /** Adds an fsync or commit that could be a stall. */
  addCall(endMs: number, durationMs: number, cpuWaitMs: number): void;
  /** Starts a new series, whose second 0 is at `originMs`. The returned array grows until the next call. */
  startSeries(originMs: number): readonly Second[];
  readonly evidence: HostEvidence;
  /** Undefined before the control's first wake-up. */
  totals(): Omit<HostDelays, 'stealByCpu' | 'throttledShare' | 'split' | 'series'> | undefined;
  /** The write latency that the host alone causes: over the whole probe, and in its worst five minutes. */
  windows(): Window[];
}

export function hostLog(
  control: Pick<Control, 'read'>,
  limits: DiskLimits,
  unseenMs: (lastS: number) => number,
): HostLog {
  const onsets = JITTER_TIMINGS.map((timing) => ({ timing, log: onsetLog(timingLimitsMs(limits)[timing]) }));
  const waits = newHistogram();
  const windows = windowLog(limits);
  const longest = { longestPauseMs: 0, longestCallMs: 0, longestNetCallMs: 0 };
  let startMs: number | undefined;
  let elapsedMs = 0;
  let callsMs = 0;
  let threadWaitsMs = 0;
  let current: { readonly originMs: number; readonly series: MergedSeries<Second> } | undefined;
  const add = ({ dueMs, wokeMs }: WakeUp): void => {
    const delayMs = Math.max(0, wokeMs - dueMs);
    for (const { log } of onsets) log.add({ dueMs, wokeMs });
    startMs ??= dueMs;
    longest.longestPauseMs = Math.max(longest.longestPauseMs, delayMs);
    // A pause is one wake-up, but it delays every write that arrives during it.
    for (; startMs + elapsedMs <= wokeMs; elapsedMs += WAIT_TICK_MS) {
      const waitMs = Math.min(delayMs, wokeMs - startMs - elapsedMs);
      recordMs(waits, waitMs);
      windows.reach(elapsedMs / 1000);
      windows.add('writeWaitMs', waitMs);
    }
    if (current === undefined || wokeMs < current.originMs) return;
    const t = Math.floor((wokeMs - current.originMs) / 1000);
    const last = current.series.points.at(-1);
    if (t !== last?.t || delayMs > last.maxMs) current.series.add({ t, maxMs: delayMs });
  };
  const delays = delayLog();
  const update = (): number => {
    const { wakeUps, next } = control.read();
    wakeUps.forEach(add);
    for (const wakeUp of [...wakeUps, next]) delays.add(wakeUp);
    return next.wokeMs;
  };
  const lateShare = (): number => shareOfTime(delays.totalMs(), Math.max(1, elapsedMs));
  return {
    update,
    addIo: (fromMs, toMs) => onsets.forEach(({ log }) => log.addIo(fromMs, toMs)),
    evidence: (lastS) => ({
      // A measuring thread's waits are known only during its calls.
      lateShare: Math.max(lateShare(), shareOfTime(threadWaitsMs, Math.max(1, callsMs))),
      unseenMs: unseenMs(lastS),
      delayOnsets: Object.fromEntries(onsets.map(({ timing, log }) => [timing, log.counts()])),
    }),
    lateMs: delays.lateMs,
    addCall(endMs, durationMs, cpuWaitMs) {
      callsMs += durationMs;
      // Shorter waits also occur on an idle host, behind the filesystem's own threads.
      if (cpuWaitMs >= DEFAULT_THRESHOLDS.queuedThreadDelay.value) threadWaitsMs += cpuWaitMs;
      if (durationMs <= longest.longestNetCallMs) return;
      const lostMs = Math.max(cpuWaitMs, delays.lateMs(endMs - durationMs, endMs));
      longest.longestNetCallMs = Math.max(longest.longestNetCallMs, durationMs - lostMs);
      const owner = isHostPause(durationMs, lostMs) ? 'longestPauseMs' : 'longestCallMs';
      longest[owner] = Math.max(longest[owner], durationMs);
    },
    startSeries(originMs) {
      current = { originMs, series: new MergedSeries((a, b) => ({ t: a.t, maxMs: Math.max(a.maxMs, b.maxMs) })) };
      return current.series.points;
    },
    totals() {
      update();
      if (elapsedMs === 0) return undefined;
      return { wakeUpMs: latencyFrom(waits), lateShare: lateShare(), ...longest };
    },
    windows: () => (elapsedMs === 0 ? [] : [...windows.worst(elapsedMs / 1000), { writeWaitMs: latencyFrom(waits) }]),
  };
}

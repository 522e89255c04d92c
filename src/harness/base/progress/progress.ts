/** Tracks the progress of a long task: its current step and the estimated time left. */
import type { Clock } from '../../../common/base/clock.ts';
import { definedOf } from '../../../common/base/defined.ts';
import { sum } from '../stats/index.ts';

export interface Step {
  /** The step's initial label, shown until the task reports a more specific phase. */
  readonly phase: string;
  /** The estimated duration. Used only for the time left, never for a verdict. */
  readonly aboutS: number;
  /** True if the step stops as soon as it has a result, which makes `aboutS` an upper bound. */
  readonly mayEndEarly?: boolean;
  /** True if `aboutS` is too rough to show. The time left is then unknown until the step reports it. */
  readonly isOpenEnded?: boolean;
}

/** Live statistics: the last few seconds of a workload, or all fsyncs so far of a probe. Unknown values are omitted. */
export interface LiveFigures {
  readonly ratePerS?: number;
  readonly p50Ms?: number;
  readonly p99Ms?: number;
  readonly errors?: number;
  /** The WAL fsync p99 of the slowest member. */
  readonly walFsyncP99Ms?: number;
  /** A probe's longest fsync. */
  readonly maxMs?: number;
}

/** A workload's request counts for one interval. */
export interface RequestCounts {
  /** Undefined if any client is closed-loop. */
  readonly planned: number | undefined;
  readonly completed: number;
  readonly errors: number;
  /** Pairs of a latency in microseconds and its count. Like reports, they exclude the warm-up. */
  readonly latencies: readonly Uint32Array[];
}

/** The progress that a task reports. Unknown values are omitted. */
export interface ProgressState extends LiveFigures {
  /** The current activity, such as `filling the database` or `event-flood: rise`. */
  readonly phase: string;
  readonly elapsedS: number;
  readonly totalS?: number;
  /** The estimated time left in the current step. */
  readonly leftS?: number;
}

export interface JobProgress extends ProgressState {
  /** The furthest step so far, counted from 1. Absent during setup before the first step. */
  readonly step?: number;
  readonly stepCount?: number;
  /** The estimated time left in this and all later steps. Absent if it is unknown or already exceeded. */
  readonly jobLeftS?: number;
}

export interface ProgressReporter {
  /** Declares all steps before the first one begins. Replaces any earlier plan. */
  readonly plan: (steps: readonly Step[]) => void;
  /** Begins a planned step; a no-op if it is already the current one. Steps may be skipped or repeated. */
  readonly begin: (step: Step) => void;
  readonly update: (state: ProgressState) => void;
  /** Reports a message that should remain visible, such as a warning. */
  readonly note: (text: string) => void;
}

export interface Position {
  readonly progress: JobProgress;
  /** The current step, or the phase if no step has begun. */
  readonly part: Step | string;
  readonly partElapsedS: number;
  /** The completed fraction of the job's total time; undefined if the total is unknown. Extra work pauses it, and never lowers it. */
  readonly doneShare: number | undefined;
  readonly mayEndEarly: boolean;
}

export interface StepTracker extends Omit<ProgressReporter, 'note'> {
  /** The current position. Times advance with the clock, even if the task reports nothing. */
  readonly position: () => Position;
}

export function trackSteps(clock: Pick<Clock, 'nowMs'>, onChange: () => void): StepTracker {
  let steps: readonly Step[] = [];
  let step: Step | undefined;
  let state: ProgressState = { phase: 'starting', elapsedS: 0 };
  let sinceMs = clock.nowMs();
  let untilMs: number | undefined;
  let furthestStep = 0;
  const reachedShare = { job: 0, phase: 0 };
  const advance = (scope: keyof typeof reachedShare, share: number): number => {
    if (share > reachedShare[scope]) reachedShare[scope] = share;
    return reachedShare[scope];
  };
  const restart = (aboutS?: number): void => {
    reachedShare.phase = 0;
    sinceMs = clock.nowMs();
    untilMs = aboutS === undefined ? undefined : sinceMs + 1_000 * aboutS;
  };
  const update = (next: ProgressState): void => {
    if (step === undefined && next.phase !== state.phase) restart();
    if (next.leftS !== undefined) untilMs = clock.nowMs() + 1_000 * next.leftS;
    state = next;
    onChange();
  };
  return {
    update,
    plan: (planned) => {
      steps = planned;
      step = undefined;
      furthestStep = 0;
    },
    begin: (next) => {
      if (next === step) return;
      step = next;
      furthestStep = Math.max(furthestStep, steps.indexOf(next) + 1);
      restart(next.isOpenEnded ? undefined : next.aboutS);
      update({ phase: next.phase, elapsedS: 0 });
    },
    position: () => {
      const nowMs = clock.nowMs();
      const partElapsedS = (nowMs - sinceMs) / 1_000;
      const leftS = untilMs === undefined ? undefined : Math.max(0, untilMs - nowMs) / 1_000;
      const partShare = leftS === undefined ? undefined : leftS === 0 ? 1 : partElapsedS / (partElapsedS + leftS);
      if (step === undefined) {
        const progress = { ...state, ...definedOf({ jobLeftS: leftS || undefined }) };
        const doneShare = partShare === undefined ? undefined : advance('phase', partShare);
        return { progress, part: state.phase, partElapsedS, doneShare, mayEndEarly: false };
      }
      const at = steps.indexOf(step);
      const later = steps.slice(at + 1);
      const isKnown = leftS !== undefined && !later.some(({ isOpenEnded }) => isOpenEnded);
      const jobLeftS = (isKnown && leftS + plannedS(later)) || undefined;
      return {
        progress: { ...state, step: furthestStep, stepCount: steps.length, ...definedOf({ jobLeftS }) },
        part: step,
        partElapsedS,
        doneShare: advance('job', (plannedS(steps.slice(0, at)) + (partShare ?? 0) * step.aboutS) / plannedS(steps)),
        mayEndEarly: steps.slice(at).some((step) => step.mayEndEarly === true),
      };
    },
  };
}

function plannedS(steps: readonly Step[]): number {
  return sum(steps, ({ aboutS }) => aboutS);
}

/** Extrapolates the time left from the completed fraction. Gives no estimate in the first second, which is too noisy. */
export function progressFromFraction(phase: string, elapsedS: number, doneShare: number): ProgressState {
  if (!(elapsedS >= 1 && doneShare > 0 && doneShare <= 1)) return { phase, elapsedS };
  const totalS = elapsedS / doneShare;
  return { phase, elapsedS, totalS: Math.ceil(totalS), leftS: totalS - elapsedS };
}

/** Wraps a reporter for a job that repeats `count` times, showing each repetition as one step. `index` counts from 0. */
export function asRepetition(progress: ProgressReporter, name: string, index: number, count: number): ProgressReporter {
  return {
    plan: (own) => {
      const each = { aboutS: plannedS(own), mayEndEarly: own.some((step) => step.mayEndEarly === true) };
      const steps = Array.from({ length: count }, (_, i) => ({ ...each, phase: `${name} ${i + 1}` }));
      progress.plan(steps);
      progress.begin(steps[index]!);
    },
    begin: ({ phase }) => progress.update({ phase, elapsedS: 0 }),
    update: ({ leftS: _stepLeftS, ...state }) => progress.update(state),
    note: (text) => progress.note(text),
  };
}

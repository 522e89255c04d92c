/** How far long work has come: in which of its steps it is, and how long the rest takes. */
import type { Clock } from '../../common/base/clock.ts';
import { definedOf } from '../../common/base/defined.ts';
import { sum } from './stats/index.ts';

export interface Step {
  /** What it does, until the work tells more. */
  readonly phase: string;
  /** Only for the time left. No verdict depends on it. */
  readonly aboutS: number;
  /** It ends as soon as it has its answer, so `aboutS` is the most that it takes. */
  readonly mayEndEarly?: boolean;
}

/** For a workload, the figures of its last few seconds. For a probe, those of its syncs so far. Unknown figures are left out. */
export interface LiveFigures {
  readonly ratePerS?: number;
  readonly p50Ms?: number;
  readonly p99Ms?: number;
  readonly errors?: number;
  /** The WAL fsync p99 of the slowest member. */
  readonly walFsyncP99Ms?: number;
  /** The longest sync of a probe. */
  readonly maxMs?: number;
}

/** The requests of a workload in some interval. */
export interface RequestCounts {
  /** Undefined if some clients send as fast as they are answered. */
  readonly planned: number | undefined;
  readonly completed: number;
  readonly errors: number;
  /** Pairs of a latency in microseconds and its count. They exclude the warm-up, as reports do. */
  readonly latencies: readonly Uint32Array[];
}

/** What the work tells about itself. Unknown figures are left out. */
export interface ProgressState extends LiveFigures {
  /** Such as `filling the database` or `event-flood: rise`. */
  readonly phase: string;
  readonly elapsedS: number;
  readonly totalS?: number;
  /** About how long the present step still takes. */
  readonly leftS?: number;
}

export interface JobProgress extends ProgressState {
  /** Counts from 1. Preparations before the first step have no number. */
  readonly step?: number;
  readonly stepCount?: number;
  /** About how long this step and all later ones take. Left out if it is unknown, or has run out. */
  readonly jobLeftS?: number;
}

export interface ProgressReporter {
  /** Names all steps before the first begins. It replaces an earlier plan. */
  readonly plan: (steps: readonly Step[]) => void;
  /** Takes a step of the plan. Steps may be skipped or repeated. It does nothing if this step goes on already. */
  readonly begin: (step: Step) => void;
  readonly update: (state: ProgressState) => void;
  /** A message that is worth keeping. */
  readonly note: (text: string) => void;
}

export interface Position {
  readonly progress: JobProgress;
  /** The step, or before the first one the phase. */
  readonly part: Step | string;
  readonly partElapsedS: number;
  /** Of the time of the whole job; undefined if its end is unknown. */
  readonly doneShare: number | undefined;
  readonly mayEndEarly: boolean;
}

export interface StepTracker extends Omit<ProgressReporter, 'note'> {
  /** The times go on by the clock, also while the work tells nothing. */
  readonly position: () => Position;
}

export function trackSteps(clock: Pick<Clock, 'nowMs'>, onChange: () => void): StepTracker {
  let steps: readonly Step[] = [];
  let step: Step | undefined;
  let state: ProgressState = { phase: 'starting', elapsedS: 0 };
  let sinceMs = clock.nowMs();
  let untilMs: number | undefined;
  const restart = (aboutS?: number): void => {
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
    },
    begin: (next) => {
      if (next === step) return;
      step = next;
      restart(next.aboutS);
      update({ phase: next.phase, elapsedS: 0 });
    },
    position: () => {
      const nowMs = clock.nowMs();
      const partElapsedS = (nowMs - sinceMs) / 1_000;
      const leftS = untilMs === undefined ? undefined : Math.max(0, untilMs - nowMs) / 1_000;
      const partShare = leftS === undefined ? undefined : leftS === 0 ? 1 : partElapsedS / (partElapsedS + leftS);
      if (step === undefined) {
        const progress = { ...state, ...definedOf({ jobLeftS: leftS || undefined }) };
        return { progress, part: state.phase, partElapsedS, doneShare: partShare, mayEndEarly: false };
      }
      const at = steps.indexOf(step);
      const jobLeftS = leftS! + plannedS(steps.slice(at + 1)) || undefined;
      return {
        progress: { ...state, step: at + 1, stepCount: steps.length, ...definedOf({ jobLeftS }) },
        part: step,
        partElapsedS,
        doneShare: (plannedS(steps.slice(0, at)) + partShare! * step.aboutS) / plannedS(steps),
        mayEndEarly: steps.slice(at).some((one) => one.mayEndEarly === true),
      };
    },
  };
}

function plannedS(steps: readonly Step[]): number {
  return sum(steps, ({ aboutS }) => aboutS);
}

/** For work that knows its share, but not its speed. The first second says too little about that. */
export function progressByShare(phase: string, elapsedS: number, doneShare: number): ProgressState {
  if (!(elapsedS >= 1 && doneShare > 0 && doneShare <= 1)) return { phase, elapsedS };
  const totalS = elapsedS / doneShare;
  return { phase, elapsedS, totalS: Math.ceil(totalS), leftS: totalS - elapsedS };
}

/** For a job that is done `count` times in a row: each time is one step. `index` counts from 0. */
export function asRepetition(progress: ProgressReporter, name: string, index: number, count: number): ProgressReporter {
  return {
    plan: (own) => {
      const each = { aboutS: plannedS(own), mayEndEarly: own.some((one) => one.mayEndEarly === true) };
      const steps = Array.from({ length: count }, (_, i) => ({ ...each, phase: `${name} ${i + 1}` }));
      progress.plan(steps);
      progress.begin(steps[index]!);
    },
    begin: ({ phase }) => progress.update({ phase, elapsedS: 0 }),
    update: ({ leftS: _ofOneStep, ...state }) => progress.update(state),
    note: (text) => progress.note(text),
  };
}

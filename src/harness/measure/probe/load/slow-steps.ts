/** Records slow steps with the time that their size explains, which tells a queue from a stall. */
import { isStall } from '../../../rules/disk/stalls.ts';
import type { SlowStep } from '../../../results/run/knee.ts';

const MAX_STORED_STEPS = 20;

type Step = Readonly<Record<'durationMs' | 'bytes' | 'writes', number>>;

export interface SlowStepLog {
  add(step: Step): void;
  /** The steps with the most unexplained time. */
  list(): SlowStep[];
}

/**
 * A disk at its rate limit has no credits left, so the next step runs at the same speed. After a stall, that step is far faster. The last
 * step is compared with the one before it.
 */
export function slowStepLog(): SlowStepLog {
  let kept: SlowStep[] = [];
  let [beforeLast, last]: (Step | undefined)[] = [];
  const withLast = (reference: Step | undefined): SlowStep[] => {
    if (last === undefined || reference === undefined || !isStall(last.durationMs)) return kept;
    const sizeRatio = Math.max(last.bytes / reference.bytes, last.writes / reference.writes);
    return [...kept, { durationMs: last.durationMs, expectedMs: sizeRatio * reference.durationMs }]
      .sort((a, b) => b.durationMs - b.expectedMs - (a.durationMs - a.expectedMs))
      .slice(0, MAX_STORED_STEPS);
  };
  return {
    add(step) {
      kept = withLast(step);
      [beforeLast, last] = [last, step];
    },
    list: () => withLast(beforeLast),
  };
}

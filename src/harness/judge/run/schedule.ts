/** Whether a load kept its schedule. */
import type { MeasuredRun } from '../../results/run/index.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';

/** Assumed: the last answers of any load can take this long. */
const MAX_TAIL_S = 1;

/**
 * An operation sends its next request when the last one is answered, as a controller does. So a slow target stretches the load, although
 * every request completes.
 */
export function fellBehind({ schedule }: MeasuredRun): boolean {
  if (schedule === undefined) return false;
  const { plannedS, tookS } = schedule;
  return tookS - plannedS > MAX_TAIL_S && plannedS / tookS < DEFAULT_THRESHOLDS.leastCompletedShare.value;
}

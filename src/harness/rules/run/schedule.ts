/** Checks whether a workload kept to its schedule. */
import type { MeasuredRun } from '../../results/run/index.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';

/** Assumed: the last responses of any workload can take this long. */
const MAX_TAIL_S = 1;

/**
 * An operation sends each request after the previous response, as a controller does. A slow target therefore stretches the workload
 * even though every request completes.
 */
export function fellBehind({ schedule }: MeasuredRun): boolean {
  if (schedule === undefined) return false;
  const { plannedS, tookS } = schedule;
  return tookS - plannedS > MAX_TAIL_S && plannedS / tookS < DEFAULT_THRESHOLDS.minCompletedShare.value;
}

/**
 * Returns `spent / elapsed`, clamped to [0, 1]. A time counter can run ahead of the clock if it is summed over threads, records a
 * long operation only when it ends, or is read slightly after the clock.
 */
export function shareOfTime(spent: number, elapsed: number): number {
  return elapsed > 0 ? Math.min(1, Math.max(0, spent / elapsed)) : 0;
}

/** The checks of a disk in words. */
import type { Check } from '../../results/run/index.ts';

/** `WAL fsync p99 of etcd-1: 15 ms (must be below 10 ms)`. */
export function checkText(check: Check): string {
  return check.text;
}

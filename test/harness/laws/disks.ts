/** Disks with one small fault, so that their verdicts lie on both sides of each limit. */
import * as fc from 'fast-check';
import { faultOf } from '../rules/disk/formula-disk.ts';

export const DURATION_S = 60;

export const fault = fc.oneof(
  // The WAL's p99, and the p99 of commits.
  faultOf('syncs', [30, 250], [7, 40]),
  faultOf('commits', [15, 200], [60, 300]),
  // The write wait, by single stalls and by many short ones in a row.
  faultOf('syncs', [210, 1500], [120, 600]),
  faultOf('syncs', [1400, 2800], [70, 140], 13),
  // The longest stall.
  faultOf('syncs', [2000, 2500], [500, 1500], 1),
  faultOf('commits', [400, 550], [500, 1500], 1),
);

/** The same cases each time. */
export const CASES = { numRuns: 24 };

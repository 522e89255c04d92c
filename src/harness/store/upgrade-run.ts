/** Gives a run of an earlier release the fields of today. */
import type { Run } from '../results/run/index.ts';

/** Its probe has been upgraded before. */
export function upgradedRun(run: Run): Run {
  return run;
}

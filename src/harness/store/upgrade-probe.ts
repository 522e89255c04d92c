/** Gives a probe of an earlier release the fields of today. */
import type { Probe } from '../results/run/index.ts';

export function upgradedProbe(probe: Probe): Probe {
  return probe;
}

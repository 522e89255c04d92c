/** Finds the runs of a comparison whose results reflect more than the target. */
import { SIDES } from '../../../results/gate.ts';
import type { Run } from '../../../results/run/index.ts';
import { cpuShortage, type CpuShortage, originOf } from '../../../rules/cpu-waits.ts';
import type { Ruling } from '../../../rules/ruling.ts';
import { runWaits } from '../../../rules/run/timeline.ts';
import { cpuNoise, type Noise } from './host-speed.ts';

export type Disturbance = Noise | Ruling<'short-of-cpu', { shortage: CpuShortage }> | Ruling<'generator' | 'partial'>;

/** `count` of a side's `runs` were disturbed. `noise` is the disturbance of the first one. */
export type DisturbanceNote = Ruling<
  'noisy',
  { side: (typeof SIDES)[number]; count: number; runs: number; noise: Disturbance }
>;

export function disturbanceNotes(baseline: readonly Run[], candidate: readonly Run[]): DisturbanceNote[] {
  return SIDES.flatMap((side) => {
    const runs = { baseline, candidate }[side];
    const found = runs.flatMap((run) => findDisturbance(run) ?? []);
    return found[0] ? { id: 'noisy', side, count: found.length, runs: runs.length, noise: found[0] } : [];
  });
}

/** CPU waits that the test itself caused count only if they made one of the run's checks inconclusive. */
function findDisturbance(run: Run): Disturbance | undefined {
  if (run.partial) return { id: 'partial' };
  const doubts = new Set(run.reasons.map(({ doubt }) => doubt));
  const shortage = cpuShortage(runWaits(run));
  if (shortage && (originOf(shortage) === 'host' || doubts.has('cpu') || doubts.has('cpu-stall')))
    return { id: 'short-of-cpu', shortage };
  return run.generator.saturated || doubts.has('generator') ? { id: 'generator' } : cpuNoise(run);
}

/** Decides whether a report shows runs as sweeps, and names those. */
import { findSweeps, type Sweep } from '../../../rules/run/sweep.ts';
import { labelConditions, nameByDifferences } from '../../../results/run/conditions.ts';
import type { Run } from '../../../results/run/index.ts';
import { SERIES } from '../../../report/charts/draw.ts';

export interface NamedSweep extends Sweep {
  /** What sets the sweep apart from the others. Empty for a single sweep. */
  readonly name: string;
}

/** Undefined unless the runs are sweeps that fit one chart. More of them, such as nightly ones, are a history of each point. */
export function sweepsToShow(runs: readonly Run[]): NamedSweep[] | undefined {
  const sweeps = findSweeps(runs);
  if (sweeps === undefined || sweeps.length > SERIES.length) return undefined;
  const firstRuns = sweeps.map(({ points }) => points[0].run);
  const names = nameByDifferences(sweeps.map((one, i) => ({ ...one.conditions, ...labelConditions(firstRuns[i]!) })));
  return sweeps.map((sweep, i) => {
    if (sweeps.length === 1) return { ...sweep, name: '' };
    const name = names[i] || 'defaults';
    if (names.filter((other) => other === names[i]).length === 1) return { ...sweep, name };
    const time = firstRuns[i]!.startedAt.slice(0, 19).replace('T', ' ');
    return { ...sweep, name: names[i] ? `${name}, ${time}` : time };
  });
}

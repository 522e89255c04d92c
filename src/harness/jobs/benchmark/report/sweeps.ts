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
  if (sweeps.length === 1) return [{ ...sweeps[0]!, name: '' }];
  const differences = nameByDifferences(sweeps.map(listConditions));
  return sweeps.map((sweep, i) => ({ ...sweep, name: nameSweep(sweep, differences[i]!, differences) }));
}

function listConditions({ conditions, points }: Sweep): Sweep['conditions'] {
  return { ...conditions, ...labelConditions(points[0].run) };
}

/** The start time tells apart sweeps with the same conditions. */
function nameSweep({ points }: Sweep, difference: string, allDifferences: readonly string[]): string {
  const isUnique = allDifferences.filter((other) => other === difference).length === 1;
  if (isUnique) return difference || 'defaults';
  const startTime = points[0].run.startedAt.slice(0, 19).replace('T', ' ');
  return difference ? `${difference}, ${startTime}` : startTime;
}

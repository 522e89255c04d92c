/** Splits the runs of a history into series, and names each by what sets it apart. */
import { pluralize } from '../../../base/format/figures.ts';
import { loadConditions, nameByDifferences } from '../../../results/run/conditions.ts';
import type { Run } from '../../../results/run/index.ts';
import {
  type Difference,
  differences,
  HOST_CONDITIONS,
  workloadDifferences,
} from '../../../rules/regression/conditions.ts';
import { joined } from '../../../report/parts/phrases.ts';
import { conditionText } from '../rules/compare.messages.ts';

/**
 * Maps each run, given oldest first, to the name of its series. Runs share a series only if `compare` accepts them as a pair. A new
 * version or flag continues a series, because that is the change to find.
 */
export function nameRunSeries(runs: readonly Run[]): Map<Run, string> {
  const workloadOf = ({ profile, target }: Run): string =>
    target.diskModel === undefined ? profile.name : `${profile.name} on ${target.diskModel}`;
  const entries = [...Map.groupBy(runs, workloadOf)].flatMap(([workload, own]) => {
    const series = groupBySetup(own);
    const latest = [...series.keys()];
    const loads = nameByDifferences(latest.map(loadConditions));
    return latest.flatMap((run, i) => {
      const label = joined([loads[i], ...describeSetup(run, latest, loads[i] !== '')], ', ');
      return series.get(run)!.map((member) => [member, label ? `${workload} (${label})` : workload] as const);
    });
  });
  return new Map(entries);
}

/** Keys each group by its latest complete run, as `compare --history` does. An incomplete run would match any duration. */
function groupBySetup(runs: readonly Run[]): Map<Run, Run[]> {
  const groups = new Map<Run, Run[]>();
  for (const run of runs.toReversed().sort((a, b) => Number(a.partial) - Number(b.partial))) {
    const isAlike = (latest: Run): boolean =>
      nameByDifferences([run, latest].map(loadConditions)).join('') === '' && listDifferences(run, latest).length === 0;
    groups.getOrInsert(groups.keys().find(isAlike) ?? run, []).push(run);
  }
  return groups;
}

/** The first value of each difference is that of `run`. */
function listDifferences(run: Run, other: Run): Difference[] {
  const conditions = { server: ({ target }: Run) => target.kind, ...HOST_CONDITIONS };
  return [...workloadDifferences(run, other), ...differences([run, other], conditions)];
}

const SHORT_TEXTS: Readonly<Partial<Record<string, (value: never) => string>>> = {
  'number of members': (members: number) => pluralize(members, 'member'),
  server: (kind: string) => (kind === 'endpoints' ? 'running cluster' : kind),
};

/** What sets a run apart from the others, besides the parameters of its load. Those can also set the number of clients. */
function describeSetup(run: Run, others: readonly Run[], hasNamedLoad: boolean): string[] {
  const named = ['cluster', 'profile parameters', ...(hasNamedLoad ? ['number of clients'] : [])];
  const texts = others
    .flatMap((other) => listDifferences(run, other))
    .filter(({ condition }) => !named.includes(condition))
    .map(
      ({ condition, values: [value] }) =>
        SHORT_TEXTS[condition]?.(value as never) ?? `${condition}: ${conditionText(condition, value)}`,
    );
  return [...new Set(texts)];
}

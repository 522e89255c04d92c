/** Summarizes the database contents for a plan: totals, the largest resource types and namespaces, and remedies. */
import { remediesForFile } from '../../judge/plan/index.ts';
import { sum } from '../../results/stats/index.ts';
import type { Contents } from '../../results/plan.ts';
import { type KindTally, type Use, useIn } from './tally.ts';

/** At most 20 entries can have 5% of the file each. */
const MOST_ROWS = 20;

export type KindUse = Omit<KindTally, 'valueBytes'>;

interface File extends Pick<Contents, 'fileBytes' | 'freeBytes' | 'watchedS' | 'isHistoryUnknown' | 'rewritten'> {
  readonly isKubernetes: boolean;
  readonly isCompacted: boolean;
}

export function contentsOf(all: ReadonlyMap<string, KindUse>, { isKubernetes, isCompacted, ...file }: File): Contents {
  const namespaces = new Map<string, Use>();
  for (const [name, use] of [...all.values()].flatMap((kind) => [...namespacesOf(kind)])) {
    const whole = useIn(namespaces, name);
    for (const figure of ['count', 'liveBytes', 'historyBytes'] as const) whole[figure] += use[figure];
  }
  const kinds = largest(all).map(([name, { count, liveBytes, historyBytes, ...kind }]) => {
    const [first] = largest(namespacesOf(kind));
    const namespace = first && { name: first[0], bytes: bytesOf(first[1]) };
    return { name, count, liveBytes, historyBytes, namespace, writer: kind.writers.main() };
  });
  const total = (figure: 'liveBytes' | 'historyBytes' | 'encrypted'): number =>
    sum([...all.values()], (kind) => kind[figure]);
  const totals = { liveBytes: total('liveBytes'), historyBytes: total('historyBytes'), encrypted: total('encrypted') };
  // A first compaction may free everything that the objects do not explain.
  const historyBytes =
    file.isHistoryUnknown && !isCompacted ? file.fileBytes - file.freeBytes - totals.liveBytes : totals.historyBytes;
  return {
    ...file,
    ...totals,
    kinds,
    namespaces: largest(namespaces).map(([name, use]) => ({ name, ...use })),
    remedies: remediesForFile({ ...file, historyBytes, kinds, isKubernetes, isCompacted }),
  };
}

function namespacesOf(kind: Pick<KindUse, 'hasOnlyObjects' | 'namespaces'>): ReadonlyMap<string, Use> {
  return kind.hasOnlyObjects ? kind.namespaces : new Map();
}

export function bytesOf({ liveBytes, historyBytes }: Use): number {
  return liveBytes + historyBytes;
}

/** The largest entries with their names, in descending order. */
export function largest<Of extends Use>(uses: ReadonlyMap<string, Of>, most = MOST_ROWS): [string, Of][] {
  return [...uses]
    .filter(([, use]) => bytesOf(use) > 0)
    .sort((a, b) => bytesOf(b[1]) - bytesOf(a[1]))
    .slice(0, most);
}

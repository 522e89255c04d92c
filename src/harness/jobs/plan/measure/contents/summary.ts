/** Summarizes the database contents for a plan: totals, the largest resource types and namespaces, and remedies. */
import { remediesForFile } from '../../rules/remedies.ts';
import { sum } from '../../../../base/stats/index.ts';
import type { Contents } from '../../../../results/plan.ts';
import { type KindTally, type Usage, getOrAddUsage } from './tally.ts';

/** At most 20 entries can have 5% of the file each. */
const MAX_ROWS = 20;

export type KindUsage = Omit<KindTally, 'valueBytes'>;

interface File extends Pick<Contents, 'fileBytes' | 'freeBytes' | 'watchedS' | 'isHistoryUnknown' | 'rewritten'> {
  readonly isKubernetes: boolean;
  readonly isCompacted: boolean;
}

export function summarizeContents(
  all: ReadonlyMap<string, KindUsage>,
  { isKubernetes, isCompacted, ...file }: File,
): Contents {
  const namespaces = new Map<string, Usage>();
  for (const [name, use] of [...all.values()].flatMap((kind) => [...visibleNamespaces(kind)])) {
    const whole = getOrAddUsage(namespaces, name);
    for (const figure of ['count', 'liveBytes', 'historyBytes'] as const) whole[figure] += use[figure];
  }
  const kinds = largest(all).map(([name, { count, liveBytes, historyBytes, ...kind }]) => {
    const [first] = largest(visibleNamespaces(kind));
    const namespace = first && { name: first[0], bytes: totalBytes(first[1]) };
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

function visibleNamespaces(kind: Pick<KindUsage, 'hasOnlyObjects' | 'namespaces'>): ReadonlyMap<string, Usage> {
  return kind.hasOnlyObjects ? kind.namespaces : new Map();
}

export function totalBytes({ liveBytes, historyBytes }: Usage): number {
  return liveBytes + historyBytes;
}

/** The largest entries with their names, in descending order. */
export function largest<Entry extends Usage>(uses: ReadonlyMap<string, Entry>, maxCount = MAX_ROWS): [string, Entry][] {
  return [...uses]
    .filter(([, use]) => totalBytes(use) > 0)
    .sort((a, b) => totalBytes(b[1]) - totalBytes(a[1]))
    .slice(0, maxCount);
}

/** Selects ways to reduce the database size. */
import type { REMEDY_IDS } from '../../results/plan.ts';
import type { Ruling } from '../ruling.ts';

/** Assumed: savings below this share of the database, or below this size, are not worth reporting. */
const LEAST_SAVING = { share: 0.05, bytes: 20e6 };

export function worthwhile(remedies: readonly Remedy[], databaseBytes: number): Remedy[] {
  return remedies.filter(
    ({ savesBytes }) => savesBytes > Math.max(LEAST_SAVING.bytes, LEAST_SAVING.share * databaseBytes),
  );
}

/**
 * For remedies that delete objects, `savesBytes` is an upper bound: the size of all of them. For a setting, `measured` is the current
 * value and `needed` the new one, in seconds.
 */
export type Remedy = Ruling<(typeof REMEDY_IDS)[number], { savesBytes: number; kind?: string | undefined }>;

interface Kind {
  readonly name: string;
  readonly liveBytes: number;
  readonly historyBytes: number;
  readonly writer?: string | undefined;
}

interface File {
  readonly fileBytes: number;
  readonly freeBytes: number;
  readonly historyBytes: number;
  readonly kinds: readonly Kind[];
  readonly isKubernetes: boolean;
  readonly isCompacted: boolean;
}

const BY_KIND = new Map<string, Remedy['id']>([
  ['events', 'move-events'],
  ['pipelineruns.tekton.dev', 'prune-tekton'],
  ['taskruns.tekton.dev', 'prune-tekton'],
  ['workflows.argoproj.io', 'prune-argo'],
  ['jobs', 'prune-jobs'],
  ['replicasets', 'fewer-replicasets'],
]);

/** Kubernetes itself decides how many of these exist and how often they are written. */
const SYSTEM_KINDS = new Set(['nodes', 'leases', 'kube-node-lease', 'masterleases']);

/** The remedies that need no control plane flag, largest saving first. */
export function remediesForManaged(kinds: readonly Kind[], databaseBytes: number, unexplainedBytes: number): Remedy[] {
  const all = kinds
    .filter(({ name }) => !SYSTEM_KINDS.has(name))
    .flatMap(({ name: kind, liveBytes, historyBytes }): Remedy[] => [
      { id: (kind === 'events' ? undefined : BY_KIND.get(kind)) ?? 'fewer-objects', kind, savesBytes: liveBytes },
      { id: 'fewer-writes', kind, savesBytes: historyBytes / 2 },
    ]);
  all.push({ id: 'free-unexplained', savesBytes: unexplainedBytes });
  return worthwhile(all, databaseBytes).sort((a, b) => b.savesBytes - a.savesBytes);
}

/** The remedies for a database whose contents are known, largest saving first. */
export function remediesForFile({
  fileBytes,
  freeBytes,
  historyBytes,
  kinds,
  isKubernetes,
  isCompacted,
}: File): Remedy[] {
  const forObjects = ({ name, writer = '' }: Kind): Remedy['id'] => {
    if (!isKubernetes) return 'fewer-objects';
    return name === 'secrets' && /^helm$/i.test(writer) ? 'fewer-releases' : (BY_KIND.get(name) ?? 'fewer-objects');
  };
  const all: Remedy[] = [
    { id: 'defragment', savesBytes: freeBytes },
    ...kinds.map((kind): Remedy => ({ id: forObjects(kind), kind: kind.name, savesBytes: kind.liveBytes })),
  ];
  // If the history was never compacted, that is the problem, regardless of who wrote it.
  if (!isCompacted) all.push({ id: 'compact', savesBytes: historyBytes });
  else {
    all.push(
      ...kinds.map((kind): Remedy => ({ id: 'fewer-writes', kind: kind.name, savesBytes: kind.historyBytes / 2 })),
    );
    if (isKubernetes) all.push({ id: 'compact-sooner', savesBytes: historyBytes / 2 });
  }
  return worthwhile(all, fileBytes).sort((a, b) => b.savesBytes - a.savesBytes);
}

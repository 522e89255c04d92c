/** Selects ways to reduce the database size. */
import type { REMEDY_IDS } from '../../results/plan.ts';
import type { Ruling } from '../ruling.ts';

/** Assumed: savings below this share of the database, or below this size, are not worth reporting. */
const MIN_SAVING = { share: 0.05, bytes: 20e6 };

export function filterWorthwhile(remedies: readonly Remedy[], databaseBytes: number): Remedy[] {
  return remedies.filter(({ savesBytes }) => savesBytes > Math.max(MIN_SAVING.bytes, MIN_SAVING.share * databaseBytes));
}

/**
 * For remedies that delete objects, `savesBytes` is an upper bound: the size of all of them. For a setting, `measured` is the current
 * value and `needed` the new one, in seconds.
 */
export type Remedy = Ruling<(typeof REMEDY_IDS)[number], { savesBytes: number; kind?: string | undefined }>;

interface ResourceUsage {
  readonly name: string;
  readonly liveBytes: number;
  readonly historyBytes: number;
  readonly writer?: string | undefined;
}

interface DatabaseFile {
  readonly fileBytes: number;
  readonly freeBytes: number;
  readonly historyBytes: number;
  readonly kinds: readonly ResourceUsage[];
  readonly isKubernetes: boolean;
  readonly isCompacted: boolean;
}

const REMEDY_BY_RESOURCE = new Map<string, Remedy['id']>([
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
export function remediesForManaged(
  kinds: readonly ResourceUsage[],
  databaseBytes: number,
  unexplainedBytes: number,
): Remedy[] {
  const all = kinds
    .filter(({ name }) => !SYSTEM_KINDS.has(name))
    .flatMap(({ name: kind, liveBytes, historyBytes }): Remedy[] => [
      {
        id: (kind === 'events' ? undefined : REMEDY_BY_RESOURCE.get(kind)) ?? 'fewer-objects',
        kind,
        savesBytes: liveBytes,
      },
      { id: 'fewer-writes', kind, savesBytes: historyBytes / 2 },
    ]);
  all.push({ id: 'free-unexplained', savesBytes: unexplainedBytes });
  return filterWorthwhile(all, databaseBytes).sort((a, b) => b.savesBytes - a.savesBytes);
}

/** The remedies for a database whose contents are known, largest saving first. */
export function remediesForFile({
  fileBytes,
  freeBytes,
  historyBytes,
  kinds,
  isKubernetes,
  isCompacted,
}: DatabaseFile): Remedy[] {
  const forObjects = ({ name, writer = '' }: ResourceUsage): Remedy['id'] => {
    if (!isKubernetes) return 'fewer-objects';
    return name === 'secrets' && /^helm$/i.test(writer)
      ? 'fewer-releases'
      : (REMEDY_BY_RESOURCE.get(name) ?? 'fewer-objects');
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
  return filterWorthwhile(all, fileBytes).sort((a, b) => b.savesBytes - a.savesBytes);
}

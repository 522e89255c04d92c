/** Selects ways to reduce the database size. */
import type { ManagedProvider, RemedyId, Contents } from '../../../results/plan.ts';
import type { Ruling } from '../../../rules/ruling.ts';
import { isWorthwhile } from '../../../rules/planning/compaction.ts';
import { MANAGED_SERVICES } from './managed.ts';

/** Assumed: savings below this size are not worth reporting. */
const MIN_SAVED_BYTES = 20e6;

function filterWorthwhile(remedies: readonly Remedy[], databaseBytes: number): Remedy[] {
  return remedies.filter(({ savesBytes }) => savesBytes > MIN_SAVED_BYTES && isWorthwhile(savesBytes, databaseBytes));
}

/** For a setting, `measured` is the current value and `needed` the new one, in seconds or bytes. */
export type Remedy = Ruling<
  RemedyId,
  {
    savesBytes: number;
    isUpperBound?: boolean;
    /** The step is needed only if the unexplained space turns out to be live data. */
    isConditional?: boolean;
    /** The one of several members whose file the sizes describe. */
    member?: string | undefined;
    /** kube-apiserver compacts the history, rather than etcd itself. */
    isByApiserver?: boolean | undefined;
    /** The number of voting members. */
    members?: number;
    /** The step also disarms the NOSPACE alarm. */
    disarms?: boolean;
    /** This step takes effect only after another compaction and defragmentation, which is the first step. */
    repeatsFirst?: boolean;
    /** The current quota is unknown, so it may already be larger. */
    isMinimum?: boolean;
    /** CI jobs cause the writes, so `share` is a share of the jobs. */
    isOfJobs?: boolean;
    /** The objects belong to many small resource types. */
    isSpread?: boolean;
    /** When a larger tier reaches its alert threshold; null if not within the horizon. */
    lastsUntil?: string | null;
    /** The volume that a raised quota needs. */
    volumeBytes?: number;
    /** The sizes are those of a later day. */
    isLater?: boolean;
    /** The part of `savesBytes` that is freed only if it is not live data. */
    unexplainedBytes?: number;
    /** The file size after a defragmentation. */
    leavesBytes?: number;
    /** The resource type to reduce, and by which share. */
    kind?: string | undefined;
    share?: number;
    managed?: ManagedProvider | undefined;
  }
>;

interface DatabaseFile extends Pick<Contents, 'fileBytes' | 'freeBytes' | 'historyBytes' | 'kinds'> {
  readonly isKubernetes: boolean;
  readonly isCompacted: boolean;
}

const REMEDY_BY_RESOURCE = new Map<string, Remedy['id']>([
  ['pipelineruns.tekton.dev', 'prune-tekton'],
  ['taskruns.tekton.dev', 'prune-tekton'],
  ['workflows.argoproj.io', 'prune-argo'],
  ['jobs', 'prune-jobs'],
  ['replicasets', 'fewer-replicasets'],
]);

/** Kubernetes itself decides how many of these exist and how often they are written. */
const SYSTEM_KINDS = new Set(['nodes', 'leases', 'kube-node-lease', 'masterleases']);

export function isSystemKind(name: string): boolean {
  return SYSTEM_KINDS.has(name);
}

/** How to keep fewer objects of a resource type. `writer` is the client that writes them. */
export function removalRemedy(name: string, writer = '', isKubernetes = true): Remedy['id'] {
  if (!isKubernetes) return 'fewer-objects';
  return name === 'secrets' && /^helm$/i.test(writer)
    ? 'fewer-releases'
    : (REMEDY_BY_RESOURCE.get(name) ?? 'fewer-objects');
}

/** Whether a remedy is a setting or a routine operation. The others remove objects, or need another cluster. */
export function canBeSet({ id, share }: Remedy): boolean {
  return share === undefined && id !== 'split-data' && id !== 'move-events';
}

/** Users of a managed service can delete their own objects, but set only what the service exposes. */
export function canChange(id: Remedy['id'], managed: ManagedProvider | undefined): boolean {
  return (
    !managed ||
    id.startsWith('prune-') ||
    (id === 'shorter-event-ttl' && MANAGED_SERVICES[managed].hasEventTtl === true)
  );
}

/** The most that each remedy can free in a database whose contents are known, largest saving first. Only the JSON lists them. */
export function remediesForFile({
  fileBytes,
  freeBytes,
  historyBytes,
  kinds,
  isKubernetes,
  isCompacted,
}: DatabaseFile): Remedy[] {
  const forObjects = ({ name, writer }: Contents['kinds'][number]): Remedy['id'] =>
    isKubernetes && name === 'events' ? 'move-events' : removalRemedy(name, writer, isKubernetes);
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

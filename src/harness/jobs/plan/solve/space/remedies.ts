/** The settings and removals that make a database smaller, and what each does to a cluster. */
import { removalRemedy, canChange, isSystemKind, type Remedy } from '../../rules/remedies.ts';
import { isCustomResource } from '../../../../measure/cluster/resources.ts';
import { sum } from '../../../../base/stats/index.ts';
import { largestKind } from '../estimate/assumed-size.ts';
import {
  COMPACT_EVERY_S,
  type ObjectKind,
  EVENTS,
  scaleKind,
  scaleUnexplained,
  type Cluster,
} from '../../../../rules/estimate/cluster.ts';
import { readValue } from '../../../../rules/estimate/estimate.ts';
import { inferEventTtlS, MIN_EVENT_TTL_S } from '../../../../rules/estimate/event-ttl.ts';
import { withoutSlack } from '../../../../rules/estimate/file-parts.ts';
import { grow, type Horizon } from '../../../../rules/estimate/growth.ts';
import { PRUNED_AFTER_S, RUN_RETENTIONS_S, withRunsKeptFor } from '../../../../rules/estimate/job-objects.ts';
import { historyForListsS } from '../../../../rules/estimate/lists.ts';
import { type Overhead, estimateUsage, expectedDatabaseBytes } from '../../../../rules/estimate/needs.ts';
import { withOwnPages } from '../../../../measure/capacity/sources/loads.ts';
import { SMALL_KINDS } from '../../../../measure/capacity/sources/observed.ts';
import { retentionOf, withShorterRetention } from '../../../../rules/estimate/sizing.ts';

/** Assumed: a paginated list must finish before its revision is compacted. */
const MIN_COMPACT_EVERY_S = 60;
/** Assumed: the size of a Node whose status lists ten images. */
const SMALL_NODE_BYTES = 8_000;
/** Assumed: users can do without this share of a resource type. */
const MAX_REMOVED_SHARE = 0.75;

/** The steps that leave the file and its contents as they are. */
const KEEPS_FILE: readonly Remedy['id'][] = ['raise-quota', 'auto-compact', 'disarm', 'repair'];

/** The cluster after a step. Whatever frees space is followed by a defragmentation. */
export function applyRemedy(cluster: Cluster, remedy: Remedy, overhead: Overhead): Cluster {
  return KEEPS_FILE.includes(remedy.id) ? cluster : withoutSlack(changeContents(cluster, remedy, overhead));
}

function changeContents(cluster: Cluster, remedy: Remedy, overhead: Overhead): Cluster {
  const { id, kind: name, needed = 0, share, isOfJobs } = remedy;
  const { unexplained, compaction, jobs } = cluster;
  const change = (matches: (kind: ObjectKind) => boolean, to: (kind: ObjectKind) => ObjectKind): Cluster => ({
    ...cluster,
    kinds: cluster.kinds.map((kind) => (matches(kind) ? to(kind) : kind)),
  });
  const isEvent = (kind: ObjectKind): boolean => kind.name === EVENTS;
  if (id === 'find-objects')
    return { ...cluster, unexplained: unexplained && scaleUnexplained(unexplained, 1 - share!) };
  if (share !== undefined)
    return change(isOfJobs ? isJobKind : (kind) => kind.name === name, (kind) => scaleKind(kind, 1 - share));
  if (id === 'shorter-retention')
    return { ...cluster, compaction: { mode: 'periodic', retentionS: needed }, replacedCompaction: compaction };
  if (id === 'compact-sooner') return { ...cluster, compaction: { mode: 'interval', everyS: needed } };
  if (id === 'move-events') return change(isEvent, (kind) => scaleKind(kind, 0));
  if (id === 'shorter-event-ttl') {
    const keptShare = Math.min(1, needed / inferEventTtlS(cluster));
    return change(isEvent, (kind) => ({ ...kind, at: undefined, count: (read) => keptShare * kind.count(read) }));
  }
  if (id === 'fewer-images')
    return change(
      (kind) => kind.name === 'nodes',
      (kind) => ({ ...kind, at: undefined, valueBytes: (read) => Math.min(kind.valueBytes(read), SMALL_NODE_BYTES) }),
    );
  // With fewer finished runs, more of the database is history, whose pages are sparser.
  const prunesRuns = name !== undefined && needed < (jobs?.keptS ?? 0);
  return prunesRuns ? withOwnPages(withRunsKeptFor(cluster, needed), overhead) : cluster;
}

/** The settings that this cluster's user can change, easiest first. Each comes with its values, mildest first. */
export function listSettings(cluster: Cluster, overhead: Overhead, horizon: Horizon): Remedy[][] {
  const { compaction, eventTtlS, kinds, present } = cluster;
  if (cluster.hasKubernetes === false) {
    const shorter = cluster.replacedCompaction ? cluster : withShorterRetention(cluster, overhead, horizon);
    return shorter === cluster ? [] : [[{ id: 'shorter-retention', needed: retentionOf(shorter), savesBytes: 0 }]];
  }
  const everyS =
    compaction.mode === 'interval' ? Math.max(MIN_COMPACT_EVERY_S, Math.ceil(compaction.everyS / 2)) : COMPACT_EVERY_S;
  const runs = kinds.find(({ name, isFinished }) => isFinished && isCustomResource(name));
  const all: (Omit<Remedy, 'savesBytes'>[] | false | undefined)[] = [
    runs &&
      [...RUN_RETENTIONS_S, PRUNED_AFTER_S].map((needed) => ({
        id: removalRemedy(runs.name),
        kind: runs.name,
        needed,
      })),
    [{ id: 'shorter-event-ttl', measured: eventTtlS, needed: MIN_EVENT_TTL_S, managed: present?.managed }],
    everyS >= historyForListsS(grow(cluster, horizon)) && [{ id: 'compact-sooner', needed: everyS }],
    [{ id: 'fewer-images' }],
    [{ id: 'move-events' }],
  ];
  return all.flatMap((values) =>
    values && canChange(values[0]!.id, present?.managed) ? [values.map((each) => ({ ...each, savesBytes: 0 }))] : [],
  );
}

/** Removes `share` of the whole database from its largest part that users control, other than those that `earlier` removals reduced. */
export function removeLargest(
  cluster: Cluster,
  overhead: Overhead,
  share: number,
  earlier: readonly Remedy[],
): Remedy | undefined {
  const { unexplained, contents, present } = cluster;
  const { kinds, databaseBytes } = estimateUsage(cluster, overhead);
  const bytes = share * databaseBytes.value;
  const reduced = earlier.map(({ kind }) => kind);
  const largest = largestKind({ kinds: kinds.filter(({ name }) => !isSystemKind(name) && !reduced.includes(name)) });
  const kindBytes = largest ? largest.liveBytes + largest.historyBytes : 0;
  if (unexplained !== undefined && unexplained.bytes > kindBytes)
    return {
      id: 'find-objects',
      managed: present?.managed,
      share: Math.min(1, bytes / unexplained.bytes),
      savesBytes: 0,
    };
  if (largest === undefined || kindBytes === 0) return undefined;
  const { name, liveBytes, historyBytes } = largest;
  const isMostlyHistory = historyBytes > liveBytes && name !== SMALL_KINDS;
  const canRunFewerJobs = isMostlyHistory && !earlier.some(({ isOfJobs }) => isOfJobs);
  if (canRunFewerJobs && isWrittenByJobs(cluster, name)) return runFewerJobs(cluster, overhead, name, bytes);
  const writer = contents?.kinds.find((kind) => kind.name === name)?.writer;
  return {
    id: isMostlyHistory ? 'fewer-writes' : removalRemedy(name, writer, cluster.hasKubernetes),
    kind: name,
    share: Math.min(MAX_REMOVED_SHARE, bytes / (kindBytes * overhead.file.value)),
    isSpread: name === SMALL_KINDS,
    savesBytes: 0,
  };
}

function isJobKind({ growsWith }: ObjectKind): boolean {
  return growsWith === 'jobs';
}

/** Whether CI jobs cause most writes of a resource type. */
function isWrittenByJobs({ kinds }: Cluster, name: string): boolean {
  const parts = kinds.filter((kind) => kind.name === name);
  const writesPerS = (kind: ObjectKind): number => kind.updatesPerS(readValue) + kind.createsPerS(readValue);
  return sum(parts.filter(isJobKind), writesPerS) > sum(parts, writesPerS) / 2;
}

/** Frees `bytes` with fewer jobs. Users control the number of jobs, but not how often each one writes the resource type `name`. */
function runFewerJobs(cluster: Cluster, overhead: Overhead, name: string, bytes: number): Remedy {
  const noJobs: Remedy = { id: 'fewer-writes', kind: name, share: 1, isOfJobs: true, savesBytes: 0 };
  const jobBytes =
    expectedDatabaseBytes(cluster, overhead) - expectedDatabaseBytes(applyRemedy(cluster, noJobs, overhead), overhead);
  return { ...noJobs, share: Math.min(MAX_REMOVED_SHARE, bytes / jobBytes) };
}

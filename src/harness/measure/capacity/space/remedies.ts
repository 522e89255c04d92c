/** Chooses the settings and removals that make a database smaller. */
import { isWorthwhile, removalRemedy, canChange, isSystemKind, type Remedy } from '../../../rules/planning/remedies.ts';
import { isCustomResource } from '../../cluster/resources.ts';
import { alertThresholdBytes, maxDatabaseBytes } from '../../../rules/sizing.ts';
import type { Sizing } from '../../../results/run/index.ts';
import { sum } from '../../../base/stats/index.ts';
import { largestKind } from '../estimate/assumed-size.ts';
import {
  COMPACT_EVERY_S,
  type ObjectKind,
  EVENTS,
  scaleKind,
  scaleUnexplained,
  type Cluster,
} from '../estimate/cluster.ts';
import { readValue } from '../estimate/estimate.ts';
import { inferEventTtlS, MIN_EVENT_TTL_S } from '../estimate/event-ttl.ts';
import { withoutSlack } from '../estimate/file-parts.ts';
import { grow, type Horizon } from '../estimate/growth.ts';
import { PRUNED_AFTER_S, RUN_RETENTIONS_S, withRunsKeptFor } from '../estimate/job-objects.ts';
import { historyForListsS } from '../estimate/lists.ts';
import { type Overhead, estimateUsage, expectedDatabaseBytes } from '../estimate/needs.ts';
import { withOwnPages } from '../sources/loads.ts';
import { SMALL_KINDS } from '../sources/observed.ts';
import { sizeCluster, retentionOf, withShorterRetention } from './sizing.ts';

/** Assumed: a paginated list must finish before its revision is compacted. */
const MIN_COMPACT_EVERY_S = 60;
/** Assumed: the size of a Node whose status lists ten images. */
const SMALL_NODE_BYTES = 8_000;
/** Assumed: a removal leaves this share of the size limit in use, so that a small error does not trigger the alert. */
const TARGET_SHARE = 0.95;
/** Assumed: users can do without this share of a resource type, for at most this many types. */
const MAX_REMOVAL = { share: 0.75, kinds: 2 };
/** A remedy whose effect the plan can model. */
interface Change extends Omit<Remedy, 'savesBytes'> {
  readonly apply: (cluster: Cluster) => Cluster;
  /** Values of the same setting that free less, mildest first. */
  readonly milder?: readonly Change[];
}

interface Goal {
  readonly horizon: Horizon;
  /** The day of the steps. */
  readonly due: Horizon;
  /** The quota must hold a file of this size, whatever the steps free. */
  readonly heldBytes: number;
}

/** The changes that keep the contents within the smallest possible quota, and the cluster after the settings and after all of them. */
export function shrinkContents(
  cluster: Cluster,
  overhead: Overhead,
  { horizon, due, heldBytes }: Goal,
): { steps: Remedy[]; tuned: Cluster; after: Cluster } {
  const sizingOf = (subject: Cluster): Sizing => sizeCluster({ ...subject, fileBytes: heldBytes }, overhead, horizon);
  const bytesAt = (subject: Cluster, day: Horizon): number => expectedDatabaseBytes(grow(subject, day), overhead);
  let after = withoutSlack(cluster);
  const steps: Remedy[] = [];
  const take = ({ apply, milder: _, ...remedy }: Change): void => {
    steps.push({ ...remedy, savesBytes: bytesAt(after, due) - bytesAt(apply(after), due) });
    after = apply(after);
  };
  const { settings, changed } = selectSettings(after, listSettings(cluster, overhead, horizon), overhead);
  // A setting is changed only if that avoids a larger quota, or the removal of objects.
  const smallest = sizingOf(changed);
  const fits = (subject: Cluster): boolean =>
    bytesAt(subject, horizon) < alertThresholdBytes(smallest) && sizingOf(subject).quotaBytes <= smallest.quotaBytes;
  const suffices = ({ apply }: Change): boolean => fits(apply(after));
  for (const setting of settings) if (!fits(after)) take(setting.milder?.find(suffices) ?? setting);
  const tuned = after;
  const maxBytes = maxDatabaseBytes(smallest);
  const removals: Change[] = [];
  let reduced = after;
  while (removals.length < MAX_REMOVAL.kinds && bytesAt(reduced, horizon) >= maxBytes) {
    // A removal does not slow down growth in bytes, so today's contents must make room for all of it.
    const grownBytes = grow(reduced, horizon).grownBytes ?? 0;
    const share = (bytesAt(reduced, horizon) - TARGET_SHARE * maxBytes) / (bytesAt(reduced, horizon) - grownBytes);
    const removal = removeLargest(reduced, overhead, share, removals);
    if (removal === undefined) break;
    removals.push(removal);
    reduced = removal.apply(reduced);
  }
  if (bytesAt(reduced, horizon) < maxBytes) removals.forEach(take);
  else steps.push({ id: 'split-data', savesBytes: 0, needed: maxBytes });
  return { steps, tuned: { ...tuned, fileBytes: heldBytes }, after: { ...after, fileBytes: heldBytes } };
}

/** The settings that free a worthwhile share of what the earlier ones leave, and the cluster after all of them. */
function selectSettings(
  cluster: Cluster,
  all: readonly Change[],
  overhead: Overhead,
): { settings: Change[]; changed: Cluster } {
  const settings: Change[] = [];
  let changed = cluster;
  for (const setting of all) {
    const next = setting.apply(changed);
    const bytes = expectedDatabaseBytes(changed, overhead);
    if (!isWorthwhile(bytes - expectedDatabaseBytes(next, overhead), bytes)) continue;
    settings.push(setting);
    changed = next;
  }
  return { settings, changed };
}

function changeKinds(
  matches: (kind: ObjectKind) => boolean | undefined,
  change: (kind: ObjectKind) => ObjectKind,
): Change['apply'] {
  return (cluster) => ({ ...cluster, kinds: cluster.kinds.map((kind) => (matches(kind) ? change(kind) : kind)) });
}

/** With fewer finished runs, more of the database is history, whose pages are sparser. */
function pruneRuns({ name }: ObjectKind, keptS: number, overhead: Overhead): Change {
  const apply = (cluster: Cluster): Cluster =>
    keptS < (cluster.jobs?.keptS ?? 0) ? withOwnPages(withRunsKeptFor(cluster, keptS), overhead) : cluster;
  return { id: removalRemedy(name), kind: name, needed: keptS, apply };
}

/** The settings that this cluster's user can change, easiest first. One that is already low enough saves nothing. */
function listSettings(cluster: Cluster, overhead: Overhead, horizon: Horizon): Change[] {
  const { compaction, eventTtlS, kinds, present } = cluster;
  if (cluster.hasKubernetes === false) {
    const apply = (subject: Cluster): Cluster => withShorterRetention(subject, overhead, horizon);
    return cluster.replacedCompaction ? [] : [{ id: 'shorter-retention', needed: retentionOf(apply(cluster)), apply }];
  }
  const isEvent = ({ name }: ObjectKind): boolean => name === EVENTS;
  const keptShare = Math.min(1, MIN_EVENT_TTL_S / inferEventTtlS(cluster));
  const everyS =
    compaction.mode === 'interval' ? Math.max(MIN_COMPACT_EVERY_S, Math.ceil(compaction.everyS / 2)) : COMPACT_EVERY_S;
  const runs = kinds.find(({ name, isFinished }) => isFinished && isCustomResource(name));
  const all: (Change | false | undefined)[] = [
    runs && {
      ...pruneRuns(runs, PRUNED_AFTER_S, overhead),
      milder: RUN_RETENTIONS_S.map((keptS) => pruneRuns(runs, keptS, overhead)),
    },
    {
      id: 'shorter-event-ttl',
      measured: eventTtlS,
      needed: MIN_EVENT_TTL_S,
      managed: present?.managed,
      apply: changeKinds(isEvent, (kind) => ({
        ...kind,
        at: undefined,
        count: (read) => keptShare * kind.count(read),
      })),
    },
    everyS >= historyForListsS(grow(cluster, horizon)) && {
      id: 'compact-sooner',
      needed: everyS,
      apply: (subject) => ({ ...subject, compaction: { mode: 'interval', everyS } }),
    },
    {
      id: 'fewer-images',
      apply: changeKinds(
        ({ name }) => name === 'nodes',
        (kind) => ({ ...kind, at: undefined, valueBytes: (read) => Math.min(kind.valueBytes(read), SMALL_NODE_BYTES) }),
      ),
    },
    { id: 'move-events', apply: changeKinds(isEvent, (kind) => scaleKind(kind, 0)) },
  ];
  return all.flatMap((change) => (change && canChange(change.id, present?.managed) ? change : []));
}

/** Removes `share` of the whole database from its largest part that users control, other than those that `earlier` removals reduced. */
function removeLargest(
  cluster: Cluster,
  overhead: Overhead,
  share: number,
  earlier: readonly Change[] = [],
): Change | undefined {
  const { unexplained, contents, present } = cluster;
  const { kinds, databaseBytes } = estimateUsage(cluster, overhead);
  const bytes = share * databaseBytes.value;
  const reduced = earlier.map(({ kind }) => kind);
  const largest = largestKind({ kinds: kinds.filter(({ name }) => !isSystemKind(name) && !reduced.includes(name)) });
  const kindBytes = largest ? largest.liveBytes + largest.historyBytes : 0;
  if (unexplained !== undefined && unexplained.bytes > kindBytes) {
    const rest = scaleUnexplained(unexplained, Math.max(0, 1 - bytes / unexplained.bytes));
    return { id: 'find-objects', managed: present?.managed, apply: (subject) => ({ ...subject, unexplained: rest }) };
  }
  if (largest === undefined || kindBytes === 0) return undefined;
  const { name, liveBytes, historyBytes } = largest;
  const isMostlyHistory = historyBytes > liveBytes && name !== SMALL_KINDS;
  const canRunFewerJobs = isMostlyHistory && !earlier.some(({ isOfJobs }) => isOfJobs);
  if (canRunFewerJobs && isWrittenByJobs(cluster, name)) return runFewerJobs(cluster, overhead, name, bytes);
  const writer = contents?.kinds.find((kind) => kind.name === name)?.writer;
  const removed = Math.min(MAX_REMOVAL.share, bytes / (kindBytes * overhead.file.value));
  return {
    id: isMostlyHistory ? 'fewer-writes' : removalRemedy(name, writer, cluster.hasKubernetes),
    kind: name,
    share: removed,
    isSpread: name === SMALL_KINDS,
    apply: changeKinds(
      (kind) => kind.name === name,
      (kind) => scaleKind(kind, 1 - removed),
    ),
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
function runFewerJobs(cluster: Cluster, overhead: Overhead, name: string, bytes: number): Change {
  const without = (share: number): Change['apply'] => changeKinds(isJobKind, (kind) => scaleKind(kind, 1 - share));
  const jobBytes = expectedDatabaseBytes(cluster, overhead) - expectedDatabaseBytes(without(1)(cluster), overhead);
  const share = Math.min(MAX_REMOVAL.share, bytes / jobBytes);
  return { id: 'fewer-writes', kind: name, share, isOfJobs: true, apply: without(share) };
}

/** Estimates a member's resource usage: database size, memory, disk writes, and network traffic. */
import { newCache } from '../../../common/base/cache.ts';
import { normalQuantile } from '../../../common/base/normal-quantile.ts';
import { type Random, seededRandom } from '../../../common/base/random.ts';
import { BACKEND_COMMITS_PER_S, PAGE_BYTES, syncsPerS } from '../disk/writes.ts';
import { sum } from '../../base/stats/index.ts';
import { assumed, estimate, type Figure, measured, readValue, type Read } from './estimate.ts';
import {
  COMPACT_EVERY_S,
  EVENTS,
  keptCount,
  logEntriesInMemory,
  TYPICAL_MIX,
  type Cluster,
  type ObjectKind,
  type Quantity,
} from './cluster.ts';
import { type PageUse, simulatePageUse } from './pages.ts';
import type { Estimate, Needs } from '../../results/plan.ts';
import { maxHistoryS } from '../planning/compaction.ts';

/** The typical length of `/registry/pods/NAMESPACE/NAME`. */
export const KEY_BYTES = 60;
/** Revisions, version and tags of a stored object. */
const STORED_EXTRA_BYTES = 19;
/**
 * The overhead of a WAL record. A kube-apiserver transaction repeats the key in its compare and in both branches; a create has no second
 * branch.
 */
const LOGGED_UPDATE = { extraBytes: 76, keys: 3 };
const LOGGED_CREATION = { extraBytes: 65, keys: 2 };
const LOGGED_DELETION = { extraBytes: 65, keys: 3 };
/** Each fsync also appends a Raft state record to the WAL. */
const STATE_RECORD_BYTES = 40;

/** Each commit rewrites the last leaf, its parent branches, the buckets and a meta page. */
const PAGES_PER_COMMIT = 8;
const BACKTEST = 'back-test on etcd 3.6.16';

const SYNC_MS = assumed('WAL fsync latency', [0.1, 1, 5], 'a disk that is suitable for etcd');
/** Model errors, which cover etcd's internal entries and the uneven arrival of writes. */
const LOG_ERROR = measured('WAL overhead', 1, BACKTEST, 1.05);
const SYNC_ERROR = measured('writes per fsync', 1, BACKTEST, 1.15);
const MEMORY_ERROR = assumed('Go runtime memory', [0.8, 1, 1.25], BACKTEST);
/** The low end is the entry itself, plus the average garbage of Go's collector. */
const LOG_COPIES = assumed('memory per byte of Raft log', [1.5, 3, 3], BACKTEST);
/** etcd maps its database into memory, but the kernel loads only the pages that are read. */
const DATABASE_IN_MEMORY = assumed('share of the database in memory', [0.75, 1, 1], BACKTEST);
const DEVICE_WRITES_PER_SYNC = assumed(
  'device writes per fsync',
  [1, 2, 3],
  'data plus filesystem journal; 2.13 measured on gp2',
);
/** The share of the unexplained space that is live data, and the share of that which belongs to nodes and pods. */
const UNEXPLAINED_IS_LIVE = assumed('unexplained database space', [0, 1, 1], 'may be history, free pages or objects');
const UNEXPLAINED_PER_NODE = assumed('unexplained space per node', [0, 0, 1], 'may belong to nodes and pods');

/** The space overhead of the database's pages. */
export interface Overhead {
  /** Bytes in use per byte of content. */
  readonly pages: Figure;
  /** Bytes of the file per byte in use. */
  readonly file: Figure;
}

/** Caches the page simulation, which is slow and which a plan repeats for the same objects. */
const cachedOverhead = newCache<Overhead>({ maxEntries: 1_000 });

/**
 * The precomputed simulation result for typical objects and the default compaction interval. test/harness/jobs/plan/pages.test.ts verifies
 * it.
 */
const TYPICAL_PAGE_USE = { used: 1.2270521228082056, file: 1.279676490440075 };

export function computeOverhead(cluster: Cluster): Overhead {
  const { kinds, mix = kinds, isPacked = false } = cluster;
  const compactEveryS = historyAgeS(cluster, readValue) / 2;
  if (mix === TYPICAL_MIX && compactEveryS === COMPACT_EVERY_S && !isPacked) return overheadFrom(TYPICAL_PAGE_USE);
  const figures = mix.map((kind) => [
    ...[kind.valueBytes, kind.updatesPerS, kind.createsPerS].map((quantity) => quantity(readValue)),
    ...[keptCount(kind, readValue), kind.keyBytes, kind.sizeSigma],
  ]);
  return cachedOverhead(JSON.stringify([figures, compactEveryS, isPacked]), () =>
    simulatedOverhead(cluster, compactEveryS),
  );
}

function simulatedOverhead({ kinds, mix = kinds, isPacked = false }: Cluster, compactEveryS: number): Overhead {
  const written = mix.map((kind) => ({
    count: keptCount(kind, readValue),
    storedBytes: (random: Random) => sampleStoredBytes(kind, random),
    updatesPerS: kind.updatesPerS(readValue),
    createsPerS: kind.createsPerS(readValue),
  }));
  const at = (packed: boolean): PageUse =>
    simulatePageUse(written, { compactEveryS, random: seededRandom(1), isPacked: packed });
  const packed = at(true);
  const fragmented = isPacked ? packed : at(false);
  return overheadFrom(fragmented.used > packed.used ? fragmented : packed, packed.used);
}

/** A defragmentation brings the overhead down to `packed`, until the objects are written again. */
function overheadFrom({ used, file }: PageUse, packed = used): Overhead {
  const pages = measured('free space within pages', used, BACKTEST, 1.05);
  return {
    pages: { ...pages, low: Math.min(pages.low, packed) },
    file: measured('free pages in the file', file / used, BACKTEST, 1.08),
  };
}

interface Sizes extends Readonly<Record<'live' | 'history' | 'database', Quantity>> {
  readonly liveOf: (kind: ObjectKind, read: Read) => number;
  readonly historyOf: (kind: ObjectKind, read: Read) => number;
}

/** The age of the oldest revision just before a compaction. */
export function historyAgeS({ compaction, kinds }: Pick<Cluster, 'compaction' | 'kinds'>, read: Read): number {
  return maxHistoryS(compaction, compaction.mode === 'revision' ? writeRate(kinds, read) : 0);
}

/** The modeled database size, before the `sizeFactor` correction. */
export function modelSizes(cluster: Cluster, overhead: Overhead): Sizes {
  const { kinds } = cluster;
  const pageFactorFor = (kind: ObjectKind, read: Read): number =>
    kind.pageFactor === undefined
      ? read(overhead.pages)
      : kind.pageFactor * Math.max(1, read(overhead.pages) / overhead.pages.value);
  const liveOf: Sizes['liveOf'] = (kind, read) =>
    pageFactorFor(kind, read) * keptCount(kind, read) * storedBytes(kind, read);
  const historyOf = (kind: ObjectKind, read: Read, ageS = historyAgeS(cluster, read)): number =>
    pageFactorFor(kind, read) *
    ageS *
    ((kind.updatesPerS(read) + deletesPerS(kind, read)) * storedBytes(kind, read, kind.writeFactor) +
      deletesPerS(kind, read) * keyBytesOf(kind));
  const live: Quantity = (read) => sum(kinds, (kind) => liveOf(kind, read));
  const history: Quantity = (read) => {
    const ageS = historyAgeS(cluster, read);
    return sum(kinds, (kind) => historyOf(kind, read, ageS));
  };
  return { liveOf, historyOf, live, history, database: (read) => (live(read) + history(read)) * read(overhead.file) };
}

/** The database file size. The file never shrinks, so this is at least its current size. */
export function modelDatabaseSize(cluster: Cluster, overhead: Overhead): Quantity {
  const { database } = modelSizes(cluster, overhead);
  const { sizeFactor = () => 1, sparseBytes = 0, fileBytes = 0, grownBytes = 0, unexplained } = cluster;
  const { bytes = 0, nodeBytes = 0, nodeFactor = 1 } = unexplained ?? {};
  const addedBytes = nodeBytes * Math.max(0, nodeFactor - 1);
  const other: Quantity = (read) =>
    bytes && read(UNEXPLAINED_IS_LIVE) * (bytes + addedBytes * read(UNEXPLAINED_PER_NODE));
  return (read) => Math.max(fileBytes, sizeFactor(read) * database(read) + sparseBytes + other(read) + grownBytes);
}

/** The expected size alone, which is much faster to compute than its range. */
export function expectedDatabaseBytes(cluster: Cluster, overhead: Overhead): number {
  return modelDatabaseSize(cluster, overhead)(readValue);
}

export function databaseSize(cluster: Cluster, overhead: Overhead): Estimate {
  return estimate(modelDatabaseSize(cluster, overhead));
}

/** A member's WAL writes, fsyncs and bytes per second. */
export function modelWalWrites({ kinds, syncMs = SYNC_MS }: Cluster): Record<'writes' | 'syncs' | 'bytes', Quantity> {
  const writes: Quantity = (read) => writeRate(kinds, read);
  const syncs: Quantity = (read) => read(SYNC_ERROR) * syncsPerS(writes(read), read(syncMs) / 1000);
  const bytes: Quantity = (read) => read(LOG_ERROR) * (loggedBytesPerS(kinds, read) + STATE_RECORD_BYTES * syncs(read));
  return { writes, syncs, bytes };
}

/** `overhead` can be passed in, because it is slow to compute. */
export function estimateUsage(cluster: Cluster, overhead = computeOverhead(cluster), evaluate = estimate): Needs {
  const { kinds, members, sizeFactor = () => 1 } = cluster;
  const { liveOf, historyOf, live, history } = modelSizes(cluster, overhead);
  const database = modelDatabaseSize(cluster, overhead);
  const inUse: Quantity = (read) => database(read) / read(overhead.file);
  // If object sizes were measured, a file that is smaller than estimated must have less history, not less live data.
  const areMeasured = cluster.measured?.hasSizes === true && !cluster.measured.isGiven;
  const content: Quantity = (read) => sizeFactor(read) * (live(read) + history(read));
  const liveFactor: Quantity = (read) =>
    Math.max(sizeFactor(read), areMeasured ? Math.min(1, content(read) / Math.max(1, live(read))) : 0);
  const historyBytes = evaluate((read) => Math.max(0, content(read) - liveFactor(read) * live(read)));
  const correction = { live: liveFactor(readValue), history: historyBytes.value / (history(readValue) || 1) };
  const { writes, syncs, bytes: walBytes } = modelWalWrites(cluster);
  const commits = (read: Read): number => Math.min(BACKEND_COMMITS_PER_S + revocationRate(kinds, read), writes(read));
  const logged = (read: Read): number => loggedBytesPerS(kinds, read);
  const memory = (read: Read): number => {
    const keys = sum(kinds, (kind) => keptCount(kind, read));
    const revisions = (writes(read) + sum(kinds, (kind) => expiriesPerS(kind, read))) * historyAgeS(cluster, read);
    const heap = 2 * indexBytes(keys, keys + revisions, KEY_BYTES) + logMemoryBytes(cluster, read);
    return (PROCESS_BYTES + heap) * read(MEMORY_ERROR) + inUse(read) * read(DATABASE_IN_MEMORY);
  };
  return {
    databaseBytes: evaluate(database),
    liveBytes: evaluate((read) => liveFactor(read) * live(read)),
    historyBytes,
    memoryBytes: evaluate(memory),
    writesPerS: evaluate(writes),
    walSyncsPerS: evaluate(syncs),
    walBytesPerS: evaluate(walBytes),
    networkBytesPerS: evaluate((read) => (members - 1) * logged(read)),
    diskBytesPerS: evaluate((read) => {
      const changedPages = PAGES_PER_COMMIT * commits(read);
      return logged(read) * (1 + read(overhead.pages)) + changedPages * PAGE_BYTES;
    }),
    // bbolt syncs twice for each commit.
    diskWritesPerS: evaluate((read) => read(DEVICE_WRITES_PER_SYNC) * (syncs(read) + 2 * commits(read))),
    // One row per resource type, although job pods and cluster pods are modeled separately.
    kinds: [...Map.groupBy(kinds, ({ name }) => name)].map(([name, parts]) => {
      const count = sum(parts, (kind) => keptCount(kind, readValue));
      const bytes = sum(parts, (kind) => keptCount(kind, readValue) * kind.valueBytes(readValue));
      return {
        name,
        count: Math.round(count),
        valueBytes: count > 0 && parts.length > 1 ? bytes / count : parts[0]!.valueBytes(readValue),
        writesPerS: writeRate(parts, readValue),
        liveBytes: correction.live * sum(parts, (kind) => liveOf(kind, readValue)),
        historyBytes: correction.history * sum(parts, (kind) => historyOf(kind, readValue)),
      };
    }),
  };
}

/** The memory that the Raft log takes at its longest. */
export function logMemoryBytes(cluster: Cluster, read: Read): number {
  const { kinds } = cluster;
  const mix = cluster.mix?.concat(kinds.filter(({ pageFactor }) => pageFactor !== undefined)) ?? kinds;
  const entryBytes = loggedBytesPerS(mix, read) / Math.max(1e-9, writeRate(mix, read));
  return read(LOG_COPIES) * logEntriesInMemory(cluster) * entryBytes;
}

/** Raft proposals, each of which is an entry of the WAL. */
function writeRate(kinds: readonly ObjectKind[], read: Read): number {
  return sum(kinds, (kind) => kind.updatesPerS(read) + kind.createsPerS(read) + deleteRequestsPerS(kind, read));
}

/** Lease revocations per second. Omits the leases that Kubernetes events share, which expire rarely. */
export function revocationRate(kinds: readonly ObjectKind[], read: Read): number {
  return sum(kinds, ({ revokedShare, createsPerS }) => (revokedShare ? revokedShare * createsPerS(read) : 0));
}

function deletesPerS({ createsPerS, keptShare = 0 }: ObjectKind, read: Read): number {
  return (1 - keptShare) * createsPerS(read);
}

/** One lease revocation deletes all events that share the lease. Measured with Tekton: 26 expiries/s took 0.42 revocations/s. */
function expiriesPerS(kind: ObjectKind, read: Read): number {
  return kind.name === EVENTS ? deletesPerS(kind, read) : 0;
}

function deleteRequestsPerS(kind: ObjectKind, read: Read): number {
  return deletesPerS(kind, read) - expiriesPerS(kind, read);
}

function loggedBytesPerS(kinds: readonly ObjectKind[], read: Read): number {
  return sum(kinds, (kind) => {
    const valueBytes = (kind.writeFactor ?? 1) * kind.valueBytes(read);
    return (
      kind.updatesPerS(read) * (valueBytes + recordOverheadBytes(kind, LOGGED_UPDATE)) +
      kind.createsPerS(read) * (valueBytes + recordOverheadBytes(kind, LOGGED_CREATION)) +
      deleteRequestsPerS(kind, read) * recordOverheadBytes(kind, LOGGED_DELETION)
    );
  });
}

function keyBytesOf({ keyBytes = KEY_BYTES }: ObjectKind): number {
  return keyBytes;
}

function recordOverheadBytes(kind: ObjectKind, { extraBytes, keys }: typeof LOGGED_UPDATE): number {
  return extraBytes + keys * keyBytesOf(kind);
}

function storedBytes(kind: ObjectKind, read: Read, factor = 1): number {
  return factor * kind.valueBytes(read) + keyBytesOf(kind) + STORED_EXTRA_BYTES;
}

/** Draws a size from a lognormal distribution with the resource type's mean. */
function sampleStoredBytes(kind: ObjectKind, random: Random): number {
  const { sizeSigma = 0 } = kind;
  if (sizeSigma === 0) return storedBytes(kind, readValue);
  const factor = Math.exp(sizeSigma * normalQuantile(random.float() || 0.5) - sizeSigma ** 2 / 2);
  return storedBytes(kind, readValue, factor);
}

/** Baseline memory of etcd 3.6.16 with 2,000 small objects and 100 writes/s, excluding its objects and Raft log. */
const PROCESS_BYTES = 44e6;

/** The size of the in-memory key index. Source: etcd, "Storage Memory Usage Benchmark". */
export function indexBytes(keys: number, revisions: number, keyBytes: number): number {
  return keys * (120 + keyBytes) + revisions * 40;
}

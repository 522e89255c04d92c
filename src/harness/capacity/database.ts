/** Reads the objects of a cluster from its etcd or from a backup. Only the kinds, lengths and revisions of objects are used. */
import { createRevisionOf, keyOf, valueOf } from '../../common/api/key-value.ts';
import { mainOf } from '../../common/api/revision-key.ts';
import { type ByteString, prefixEnd } from '../../common/base/bytes.ts';
import type { Clock } from '../../common/base/clock.ts';
import type { DiskFile } from '../../common/base/disk.ts';
import { OperationError } from '../../common/base/errors.ts';
import { readBolt, type BoltReader } from '../../common/bolt/reader.ts';
import { storedRevisions } from '../../common/bolt/revisions.ts';
import type { ControlClient, ControlOptions } from '../cluster/control/index.ts';
import { kubernetesPrefixOf } from '../cluster/key-prefix.ts';
import type { Kind } from '../cluster/kinds.ts';
import type { ValueName } from '../cluster/metrics/names.ts';
import { readingOf } from '../cluster/metrics/readings.ts';
import { formatSeconds } from '../results/run/index.ts';
import { sum } from '../results/stats/index.ts';
import type { Observed, ObservedKind } from './observed.ts';
import { resourceOfPath } from './resources.ts';
import {
  compactedRevision,
  findStore,
  firstDirectory,
  kindOfKey,
  MOST_KINDS,
  NO_KEYS,
  OTHER_KIND,
  rangeBelow,
  retentionOf,
  type Store,
} from './store.ts';
import { watchWrites } from './watch-writes.ts';
import type { PresentDatabase } from '../judge/index.ts';
import { httpGet, startTarget } from '../cluster/index.ts';

const OBJECTS_PER_PLACE = 10;
/** Places among the keys of a kind where objects are read, unless the caller wants more. */
const PLACES = 5;
/** Every kubelet renews its Lease in this time. */
const WATCH_S = 10;
/** A busy etcd is watched only until it has sent this much. */
const MOST_WATCHED_BYTES = 32 * 2 ** 20;
/** Source: assumed; fewer revisions than this share may just have missed the start or the end of the watch. */
const LEAST_UNSEEN_SHARE = 0.2;

type Control = Pick<ControlClient, 'range' | 'watch'>;

/** Counts the objects of a running etcd, reads up to 50 of each kind, and watches how often each kind is written. */
export async function observeEtcd(control: Control, clock: Clock, places = PLACES, found?: Store): Promise<Observed> {
  const store = found ?? (await findStore(control));
  const { root, isKubernetes } = store;
  const samples = new Map<string, { count: number; lengths: number[] }>();
  for (const kind of store.kinds) {
    const name = resourceOfPath(kind.name);
    const { count = 0, lengths = [] } = samples.get(name) ?? {};
    samples.set(name, {
      count: count + kind.count,
      lengths: [...lengths, ...(await lengthsOf(control, kind, places))],
    });
  }
  const { writes, watchedS, first, revisions } = await countWrites(control, clock, store);
  const kinds = [...new Set([...samples.keys(), ...writes.keys()])].map((name): ObservedKind => {
    const { count = 0, lengths = [] } = samples.get(name) ?? {};
    const { update = 0, create = 0, bytes = 0 } = writes.get(name) ?? {};
    return {
      name,
      count,
      valueBytes: (lengths.length > 0 ? sum(lengths) / lengths.length : bytes / (update + create)) || undefined,
      lengths,
      // A kubelet reports its node only every few minutes, so the watch of a small cluster misses that.
      updatesPerS: name === 'nodes' && update === 0 && isKubernetes ? undefined : update / watchedS,
      createsPerS: create / watchedS,
    };
  });
  const writtenBytesPerS = sum([...writes.values()], ({ bytes }) => bytes) / watchedS;
  const compacted = isKubernetes ? undefined : await compactedRevision(control, root, first);
  return {
    ...(compacted !== undefined &&
      retentionOf(compacted === 0 ? undefined : ((first - compacted + 1) * watchedS) / revisions, writtenBytesPerS)),
    source: `a sample of the objects in etcd, and its writes of ${formatSeconds(Number(watchedS.toPrecision(2)))}`,
    sizeSpread: 1.2,
    rateSpread: 1.35,
    kinds,
  };
}

interface Watched {
  readonly writes: ReadonlyMap<string, Record<'create' | 'update' | 'delete' | 'bytes', number>>;
  readonly watchedS: number;
  /** The revision at the start, and by how much it grew. */
  readonly first: number;
  readonly revisions: number;
}

async function countWrites(control: Control, clock: Clock, store: Store): Promise<Watched> {
  const writes = new Map<string, Record<'create' | 'update' | 'delete' | 'bytes', number>>();
  const of = (kind: string) =>
    writes.get(kind) ?? writes.set(kind, { create: 0, update: 0, delete: 0, bytes: 0 }).get(kind)!;
  const first = await revisionOf(control, store.root);
  const startMs = clock.nowMs();
  let [seen, bytes] = [0, 0];
  for await (const { kind, change, valueBytes } of watchWrites(control, store, { clock, durationS: WATCH_S })) {
    of(kind)[change]++;
    of(kind).bytes += valueBytes;
    seen++;
    bytes += valueBytes;
    if (bytes > MOST_WATCHED_BYTES) break;
  }
  const watchedS = Math.max(1, clock.nowMs() - startMs) / 1000;
  const revisions = (await revisionOf(control, store.root)) - first;
  // Writes below another prefix load the same disk.
  if (revisions - seen > Math.max(1, LEAST_UNSEEN_SHARE * revisions)) of(OTHER_KIND).update += revisions - seen;
  return { writes, watchedS, first, revisions };
}

const METRICS_TIMEOUT_MS = 5_000;

/** The largest file and quota among the endpoints. The quota stays unknown unless the metrics of all of them tell it. */
export async function presentDatabase(
  control: Pick<ControlClient, 'status'>,
  connection: ControlOptions,
  clock: Clock,
): Promise<PresentDatabase> {
  const fileBytes = (await control.status({}).catch(() => undefined))?.dbSize ?? 0;
  try {
    const { members } = await startTarget({ kind: 'endpoints', connection }, { clock });
    const answers = members.map(({ metricsUrl }) =>
      httpGet(`${metricsUrl}/metrics`, METRICS_TIMEOUT_MS, connection.tls),
    );
    const metrics = (await Promise.all(answers)).map(({ body }) => readingOf('', 0, body).values);
    const each = (name: ValueName): number[] => metrics.map((one) => one[name] ?? 0);
    const quotas = each('quotaBytes');
    return {
      fileBytes: Math.max(fileBytes, ...each('dbSizeBytes')),
      quotaBytes: Math.min(...quotas) > 0 ? Math.max(...quotas) : undefined,
    };
  } catch {
    return { fileBytes };
  }
}

async function revisionOf(control: Pick<ControlClient, 'range'>, root: string): Promise<number> {
  const { header } = await control.range({ key: rangeBelow(root).key, countOnly: true });
  return header?.revision ?? 0;
}

/**
 * Reads a few objects in each namespace, because those of one namespace resemble each other. If there are few namespaces, it reads more in
 * each.
 */
async function lengthsOf(control: Pick<ControlClient, 'range'>, kind: Kind, places: number): Promise<number[]> {
  const lengths: number[] = [];
  const unread = [rangeBelow(kind.prefix)];
  for (let place = 0; place < places; place++) {
    const one = unread.shift();
    if (one === undefined) break;
    const { kvs } = await control.range({ ...one, limit: OBJECTS_PER_PLACE, serializable: true });
    lengths.push(...kvs.map(({ value }) => value.length));
    const last = kvs.at(-1)?.key;
    if (last === undefined || kvs.length < OBJECTS_PER_PLACE) continue;
    const slash = last.indexOf('/', kind.prefix.length);
    const namespaceEnd = slash === -1 ? one.rangeEnd : prefixEnd(last.slice(0, slash + 1));
    if (namespaceEnd < one.rangeEnd) unread.unshift({ key: namespaceEnd, rangeEnd: one.rangeEnd });
    unread.push({ key: `${last}\0`, rangeEnd: namespaceEnd });
  }
  return lengths;
}

/** With a compaction every five minutes, a backup holds the writes of five to ten minutes. */
const HISTORY_S = 450;

const NO_RATES =
  'A backup without Kubernetes does not tell how often its keys are written: use --endpoints to measure that.';

/** An empty root stands for keys that have no kinds. */
function storedRoot(bolt: BoltReader, given: string | undefined): Pick<Store, 'root' | 'isKubernetes'> {
  let root = given;
  const names = new Set<string>();
  for (const { kv } of storedRevisions(bolt)) {
    const key = keyOf(kv);
    const prefix = kubernetesPrefixOf(key);
    if (prefix !== undefined) return { root: given ?? prefix, isKubernetes: true };
    root ??= firstDirectory(key);
    if (names.size <= MOST_KINDS) names.add(kindOfKey(key, root));
  }
  if (root === undefined) throw new OperationError(NO_KEYS);
  return { root: names.size > MOST_KINDS ? '' : root, isKubernetes: false };
}

/** Reads a backup or the database file of a stopped member. */
export function observeBackup(file: Pick<DiskFile, 'read' | 'sizeBytes'>, keyPrefix?: string): Observed {
  const bolt = readBolt(file);
  const { root, isKubernetes } = storedRoot(bolt, keyPrefix);
  let compactedAt = 0;
  for (const { key, value } of bolt.entries('meta')) {
    if (Buffer.from(key).toString('latin1') === 'finishedCompactRev') compactedAt = mainOf(value);
  }
  const latest = new Map<ByteString, number>();
  const kinds = new Map<string, { count: number; bytes: number; updates: number; creates: number }>();
  const kindOf = (key: ByteString) => {
    const name = kindOfKey(key, root);
    const known = kinds.get(name) ?? { count: 0, bytes: 0, updates: 0, creates: 0 };
    kinds.set(name, known);
    return known;
  };
  for (const { main, isTombstone, kv } of storedRevisions(bolt)) {
    const key = keyOf(kv);
    const kind = kindOf(key);
    if (isTombstone) {
      latest.delete(key);
      continue;
    }
    latest.set(key, valueOf(kv).length);
    if (main <= compactedAt) continue;
    if (createRevisionOf(kv) === main) kind.creates++;
    else kind.updates++;
  }
  for (const [key, length] of latest) {
    const kind = kindOf(key);
    kind.count++;
    kind.bytes += length;
  }
  if (keyPrefix !== undefined && ![...latest.keys()].some((key) => key.startsWith(keyPrefix))) {
    throw new OperationError(`it has no keys below ${keyPrefix}: check --etcd-prefix`);
  }
  const { retention, warnings } = retentionOf(compactedAt === 0 ? undefined : Infinity);
  // Only kube-apiserver's compactions tell how old the history is.
  const hasRates = isKubernetes && compactedAt > 0;
  return {
    ...(!isKubernetes && { retention, warnings: [...warnings, NO_RATES] }),
    source: hasRates ? 'a backup of etcd, with the writes of its last five to ten minutes' : 'a backup of etcd',
    present: { fileBytes: file.sizeBytes() },
    sizeSpread: 1.05,
    rateSpread: 1.35,
    kinds: [...kinds].map(([name, { count, bytes, updates, creates }]) => ({
      name,
      count,
      valueBytes: count === 0 ? undefined : bytes / count,
      updatesPerS: hasRates ? updates / HISTORY_S : undefined,
      createsPerS: hasRates ? creates / HISTORY_S : undefined,
    })),
  };
}

/** Reads the objects of a cluster from its etcd or from a backup. Only lengths, versions and revisions of objects are used. */
import { createRevisionOf, keyOf, valueOf } from '../../common/api/key-value.ts';
import { mainOf } from '../../common/api/revision-key.ts';
import { type ByteString, prefixEnd } from '../../common/base/bytes.ts';
import type { Clock } from '../../common/base/clock.ts';
import type { DiskFile } from '../../common/base/disk.ts';
import { OperationError } from '../../common/base/errors.ts';
import { readBolt, type BoltReader } from '../../common/bolt/reader.ts';
import { storedRevisions } from '../../common/bolt/revisions.ts';
import { pause } from '../../common/platform/clock.ts';
import type { ControlClient, ControlOptions } from '../cluster/control/index.ts';
import { kubernetesPrefixOf } from '../cluster/key-prefix.ts';
import type { Kind } from '../cluster/kinds.ts';
import type { ValueName } from '../cluster/metrics/names.ts';
import { readingOf } from '../cluster/metrics/readings.ts';
import { sum } from '../results/stats/index.ts';
import type { Observed } from './observed.ts';
import { resourceOfPath } from './resources.ts';
import {
  compactedRevision,
  findStore,
  firstDirectory,
  kindOfKey,
  MOST_KINDS,
  NO_KEYS,
  rangeBelow,
  retentionOf,
  type Store,
} from './store.ts';
import type { PresentDatabase } from '../judge/index.ts';
import { httpGet, startTarget } from '../cluster/index.ts';

const OBJECTS_PER_PLACE = 10;
/** Places among the keys of a kind where objects are read, unless the caller wants more. */
const PLACES = 5;
/** Between two looks at the revision. The rate of all writes follows from them. */
const LOOK_S = 10;

interface Sample {
  readonly kind: Kind;
  /** The lengths of the values that were read. */
  readonly lengths: number[];
  /** Writes of the objects after their creation, and the revisions of the whole store since then. */
  readonly updates: number;
  readonly ageRevisions: number;
  readonly youngestRevisions: number;
  /** The objects of the kind when it was first read. */
  readonly counted?: { readonly count: number; readonly revision: number } | undefined;
}

/**
 * Counts the objects of a running etcd and reads up to 50 of each kind. How often a kind is written follows from the versions of these
 * objects and from the rate at which the revision of the store grows.
 */
export async function observeEtcd(
  control: Pick<ControlClient, 'range'>,
  clock: Clock,
  places = PLACES,
  found?: Store,
): Promise<Observed> {
  const { root, kinds, isKubernetes } = found ?? (await findStore(control));
  const first = await revisionOf(control, root);
  const startMs = clock.nowMs();
  const samples: Sample[] = [];
  for (const kind of kinds) samples.push(await sampleOf(control, kind, places));
  const leftMs = startMs + 1000 * LOOK_S - clock.nowMs();
  if (leftMs > 0) await pause(clock, leftMs);
  const revisionsPerS = (1000 * ((await revisionOf(control, root)) - first)) / (clock.nowMs() - startMs);
  const estimated = [];
  for (const sample of samples) {
    const { kind, lengths, updates, ageRevisions } = sample;
    const name = resourceOfPath(kind.name);
    const perS = ageRevisions === 0 ? 0 : (kind.count / ageRevisions) * revisionsPerS;
    estimated.push({
      name,
      count: kind.count,
      valueBytes: lengths.length === 0 ? undefined : sum(lengths) / lengths.length,
      lengths,
      updatesPerS: updates * perS,
      // In a kind whose number does not change, objects are on average as old as they will become. Events always expire.
      createsPerS: name === 'events' || isReplaced(sample) ? lengths.length * perS : 0,
      addedPerS: (await addedPerRevision(control, sample)) * revisionsPerS,
    });
  }
  // Together, all kinds are written as often as the revision grows. What was counted needs no estimate.
  const unexplainedPerS = Math.max(0, revisionsPerS - sum(estimated, ({ addedPerS }) => addedPerS));
  const estimatedPerS = sum(estimated, ({ updatesPerS, createsPerS }) => updatesPerS + 2 * createsPerS);
  const factor = estimatedPerS === 0 ? 0 : unexplainedPerS / estimatedPerS;
  const rated = estimated.map(({ addedPerS, ...kind }) => ({
    ...kind,
    updatesPerS: factor * kind.updatesPerS,
    createsPerS: Math.max(addedPerS, factor * kind.createsPerS),
  }));
  const writtenBytesPerS = sum(rated, (kind) => (kind.updatesPerS + kind.createsPerS) * (kind.valueBytes ?? 0));
  const compacted = isKubernetes ? undefined : await compactedRevision(control, root, first);
  return {
    ...(compacted !== undefined &&
      retentionOf(compacted === 0 ? undefined : (first - compacted + 1) / revisionsPerS, writtenBytesPerS)),
    source: 'a sample of the objects in etcd',
    sizeSpread: 1.2,
    rateSpread: 1.35,
    kinds: rated,
  };
}

/** How fast the number of these objects has grown since the sample. The few objects of a sample may all be old. */
async function addedPerRevision(control: Pick<ControlClient, 'range'>, { kind, counted }: Sample): Promise<number> {
  const { header, count } = await control.range({ ...rangeBelow(kind.prefix), countOnly: true, serializable: true });
  const revisions = (header?.revision ?? 0) - (counted?.revision ?? Infinity);
  return revisions > 0 ? Math.max(0, count - counted!.count) / revisions : 0;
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
 * Objects that are replaced all the time have any age, so some of them are very young. If none is, all were created long ago. The factor of 8
 * mistakes one kind in fifty.
 */
function isReplaced({ lengths, ageRevisions, youngestRevisions }: Sample): boolean {
  return youngestRevisions <= (8 * ageRevisions) / lengths.length ** 2;
}

/**
 * Reads a few objects in each namespace, because those of one namespace resemble each other. If there are few namespaces, it reads more in
 * each.
 */
async function sampleOf(control: Pick<ControlClient, 'range'>, kind: Kind, places: number): Promise<Sample> {
  const sample = { kind, lengths: [] as number[], updates: 0, ageRevisions: 0, youngestRevisions: Infinity };
  const unread = [rangeBelow(kind.prefix)];
  let counted: Sample['counted'];
  for (let place = 0; place < places; place++) {
    const one = unread.shift();
    if (one === undefined) break;
    const { header, kvs, count } = await control.range({ ...one, limit: OBJECTS_PER_PLACE, serializable: true });
    counted ??= { count, revision: header?.revision ?? 0 };
    for (const { value, version, createRevision } of kvs) {
      sample.lengths.push(value.length);
      sample.updates += version - 1;
      const age = Math.max(1, (header?.revision ?? 0) - createRevision);
      sample.ageRevisions += age;
      sample.youngestRevisions = Math.min(sample.youngestRevisions, age);
    }
    const last = kvs.at(-1)?.key;
    if (last === undefined || kvs.length < OBJECTS_PER_PLACE) continue;
    const slash = last.indexOf('/', kind.prefix.length);
    const namespaceEnd = slash === -1 ? one.rangeEnd : prefixEnd(last.slice(0, slash + 1));
    if (namespaceEnd < one.rangeEnd) unread.unshift({ key: namespaceEnd, rangeEnd: one.rangeEnd });
    unread.push({ key: `${last}\0`, rangeEnd: namespaceEnd });
  }
  return { ...sample, counted };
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
    const before = latest.get(key);
    if (before !== undefined) {
      kind.count--;
      kind.bytes -= before;
    }
    if (isTombstone) {
      latest.delete(key);
      continue;
    }
    const { length } = valueOf(kv);
    latest.set(key, length);
    kind.count++;
    kind.bytes += length;
    if (main <= compactedAt) continue;
    if (createRevisionOf(kv) === main) kind.creates++;
    else kind.updates++;
  }
  if (keyPrefix !== undefined && ![...latest.keys()].some((key) => key.startsWith(keyPrefix))) {
    throw new OperationError(`it has no keys below ${keyPrefix}: check --etcd-prefix`);
  }
  const { retention, warnings } = retentionOf(compactedAt === 0 ? undefined : Infinity);
  // Only kube-apiserver's compactions tell how old the history is.
  const hasRates = isKubernetes && compactedAt > 0;
  return {
    ...(!isKubernetes && { retention, warnings: [...warnings, NO_RATES] }),
    source: 'a backup of etcd',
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

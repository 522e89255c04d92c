/** Reads the objects of a cluster from its running etcd. */
import { MIB } from '../../../common/base/byte-units.ts';
import type { KeyValue } from '../../../common/api/index.ts';
import { prefixEnd } from '../../../common/base/bytes.ts';
import type { Clock } from '../../../common/base/clock.ts';
import type { ControlClient } from '../../cluster/control/index.ts';
import type { Kind } from '../../cluster/resource-counts.ts';
import { formatSeconds } from '../../format/figures.ts';
import { COMPACT_EVERY_S, meanHistoryS } from '../estimate/cluster.ts';
import { measureCompactionS } from './compaction-interval.ts';
import {
  addToSample,
  type FileUsage,
  estimateContents,
  type Sample,
  representativeSizes,
  sampleMean,
  type WeightedObject,
} from './contents/running.ts';
import { Tally } from './contents/tally.ts';
import { type Observed, type ObservedKind, sampledRateSpread } from './observed.ts';
import { resourceFromPath } from '../../cluster/resources.ts';
import {
  compactedRevision,
  findStore,
  OTHER_KIND,
  prefixRange,
  inferRetention,
  resourceRoot,
  type Store,
} from './store.ts';
import { watchWrites } from './watch-writes.ts';

const OBJECTS_PER_POSITION = 10;
/** Limits the count requests after each read, which takes one per directory level. */
const MAX_DEPTH = 8;
/** The default number of key positions to sample per resource type. Without Kubernetes, all keys can count as one type. */
const SAMPLE_POSITIONS = { kubernetes: 5, other: 20 };
/** Long enough for every kubelet to renew its Lease once. */
const WATCH_S = 10;
/** The watch stops early after receiving this much data. */
const MAX_WATCHED_BYTES = 32 * MIB;
/** Assumed: a smaller share of unseen revisions may just have fallen outside the watch. */
const MIN_UNSEEN_SHARE = 0.2;

type Control = Pick<ControlClient, 'range' | 'watch'>;

interface ObserveOptions {
  readonly places?: number;
  readonly store?: Store;
  /** If set, the result includes a breakdown of the file's contents. */
  readonly file?: FileUsage | undefined;
  readonly compactEveryS?: number | undefined;
}

/** Counts the objects in a running etcd, samples each resource type, and measures write rates with a watch. */
export async function observeEtcd(control: Control, clock: Clock, reading: ObserveOptions = {}): Promise<Observed> {
  const { store = await findStore(control), file } = reading;
  const { root, isKubernetes } = store;
  const { places = SAMPLE_POSITIONS[isKubernetes ? 'kubernetes' : 'other'] } = reading;
  const samples = new Map<string, Sample>();
  const tally = new Tally({ root: resourceRoot(store), isKubernetes });
  for (const kind of store.kinds) {
    const name = resourceFromPath(kind.name);
    const sample = samples.get(name) ?? { count: 0, objects: [], hasNamespaces: false };
    samples.set(name, sample);
    sample.count += kind.count;
    for (const one of await sampleObjects(control, kind, places)) addToSample(sample, one, store, tally, name);
  }
  const { writes, watchedS, first, revisions } = await countWrites(control, clock, store, tally);
  const kinds = [...new Set([...samples.keys(), ...writes.keys()])].map((name): ObservedKind => {
    const { count = 0, objects = [] } = samples.get(name) ?? {};
    const { update = 0, create = 0, bytes = 0 } = writes.get(name) ?? {};
    return {
      name,
      count,
      valueBytes: sampleMean(objects, 'valueBytes') || bytes / (update + create) || undefined,
      writeBytes: bytes / (update + create) || undefined,
      lengths: representativeSizes(objects),
      // A kubelet updates its node only every few minutes, so a short watch of a small cluster can miss it.
      updatesPerS: name === 'nodes' && update === 0 && isKubernetes ? undefined : update / watchedS,
      createsPerS: create / watchedS,
    };
  });
  const compacted = isKubernetes ? undefined : await compactedRevision(control, root, first);
  const ageS = compacted ? ((first - compacted + 1) * watchedS) / revisions : undefined;
  const compactEveryS = isKubernetes ? await measureCompactionS(control, root) : undefined;
  const historyS = isKubernetes ? meanHistoryS(reading.compactEveryS ?? compactEveryS ?? COMPACT_EVERY_S) : ageS;
  return {
    compactEveryS,
    ...(!isKubernetes && inferRetention(ageS)),
    ...(file && { contents: await estimateContents(control, { store, samples, tally, watchedS, historyS }, file) }),
    source: `a sample of etcd’s objects and ${formatSeconds(Number(watchedS.toPrecision(2)))} of observed writes`,
    sizeSpread: 1.2,
    rateSpread: sampledRateSpread(watchedS),
    kinds,
  };
}

interface WatchResult {
  readonly writes: ReadonlyMap<string, Record<'create' | 'update' | 'delete' | 'bytes', number>>;
  readonly watchedS: number;
  /** The revision at the start of the watch, and the number of revisions added during it. */
  readonly first: number;
  readonly revisions: number;
}

async function countWrites(control: Control, clock: Clock, store: Store, tally: Tally): Promise<WatchResult> {
  const writes = new Map<string, Record<'create' | 'update' | 'delete' | 'bytes', number>>();
  const countsFor = (kind: string) =>
    writes.get(kind) ?? writes.set(kind, { create: 0, update: 0, delete: 0, bytes: 0 }).get(kind)!;
  const first = await readRevision(control, store.root);
  const startMs = clock.nowMs();
  let [seen, bytes] = [0, 0];
  for await (const { kind, change, valueBytes, kv } of watchWrites(control, store, { clock, durationS: WATCH_S })) {
    tally.add(kv.key, change === 'delete' ? undefined : kv.value);
    countsFor(kind)[change]++;
    countsFor(kind).bytes += valueBytes;
    seen++;
    bytes += valueBytes;
    if (bytes > MAX_WATCHED_BYTES) break;
  }
  const watchedS = Math.max(1, clock.nowMs() - startMs) / 1000;
  const revisions = (await readRevision(control, store.root)) - first;
  // Writes under other prefixes go to the same disk.
  if (revisions - seen > Math.max(1, MIN_UNSEEN_SHARE * revisions)) countsFor(OTHER_KIND).update += revisions - seen;
  return { writes, watchedS, first, revisions };
}

async function readRevision(control: Pick<ControlClient, 'range'>, root: string): Promise<number> {
  const { header } = await control.range({ key: prefixRange(root).key, countOnly: true });
  return header?.revision ?? 0;
}

/**
 * Samples a few objects per directory, because the objects in a directory, such as a namespace, are similar. Each read splits the unread
 * keys at the directories of its last key. An object's weight is the number of keys that it stands for.
 */
async function sampleObjects(control: Control, kind: Kind, places: number): Promise<WeightedObject[]> {
  const sampled: { kv: KeyValue; weight: number; directory: string }[] = [];
  // Each range is the rest of a directory, starting at `key`.
  const unread = [{ directory: kind.prefix, key: prefixRange(kind.prefix).key, count: kind.count }];
  const directlyIn = (directory: string) => sampled.filter((sample) => sample.directory === directory);
  const keysPerSample = ({ directory, count }: (typeof unread)[number]) => count / (1 + directlyIn(directory).length);
  for (let place = 0; place < places && unread.length > 0; place++) {
    const next = unread.sort((a, b) => keysPerSample(a) - keysPerSample(b)).pop()!;
    const range = { key: next.key, rangeEnd: prefixEnd(next.directory), serializable: true };
    const { kvs } = await control.range({ ...range, limit: OBJECTS_PER_POSITION });
    sampled.push(...kvs.map((kv) => ({ kv, weight: 1, directory: listDirectories(kv.key, next.directory)[0]! })));
    if (kvs.length < OBJECTS_PER_POSITION) continue;
    let [key, left] = [`${kvs.at(-1)!.key}\0`, next.count - kvs.length];
    for (const directory of listDirectories(key, next.directory)) {
      const rest = { key, rangeEnd: prefixEnd(directory), countOnly: true, serializable: true };
      const count = directory === next.directory ? left : (await control.range(rest)).count;
      if (count > 0) unread.push({ directory, key, count });
      [key, left] = [rest.rangeEnd, left - count];
    }
  }
  for (const { directory, key, count } of unread) {
    // A range that continues after a key resembles that key's siblings. After a subdirectory, it resembles the whole directory.
    const alike = key.endsWith('\0') ? directlyIn(directory) : sampled.filter(({ kv }) => kv.key.startsWith(directory));
    for (const one of alike) one.weight += count / alike.length;
  }
  return sampled;
}

/** The directories that contain `key`, from the deepest up to `root`. */
function listDirectories(key: string, root: string): string[] {
  const names = key.slice(root.length).split('/', MAX_DEPTH).slice(0, -1);
  return names.reduce((parents, name) => [`${parents[0]!}${name}/`, ...parents], [root]);
}

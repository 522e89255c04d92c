/** Reads the objects of a cluster from its running etcd. */
import type { KeyValue } from '../../common/api/index.ts';
import { prefixEnd } from '../../common/base/bytes.ts';
import type { Clock } from '../../common/base/clock.ts';
import type { ControlClient, ControlOptions } from '../cluster/control/index.ts';
import type { Kind } from '../cluster/resource-counts.ts';
import type { ValueName } from '../cluster/metrics/names.ts';
import { parseReading } from '../cluster/metrics/readings.ts';
import { formatSeconds } from '../results/run/index.ts';
import { sum } from '../results/stats/index.ts';
import { COMPACT_EVERY_S, meanHistoryS } from './cluster.ts';
import { measureCompactionS } from './compaction-interval.ts';
import { addToSample, type FileUsage, estimateContents, type Sample } from './contents/running.ts';
import { Tally } from './contents/tally.ts';
import { type Observed, type ObservedKind, sampledRateSpread } from './observed.ts';
import { resourceFromPath } from '../cluster/resources.ts';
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
import type { CurrentDatabase } from '../judge/index.ts';
import { httpGet, startTarget } from '../cluster/index.ts';

const OBJECTS_PER_POSITION = 10;
/** The default number of key positions to sample per resource type. */
const SAMPLE_POSITIONS = 5;
/** Long enough for every kubelet to renew its Lease once. */
const WATCH_S = 10;
/** The watch stops early after receiving this much data. */
const MAX_WATCHED_BYTES = 32 * 2 ** 20;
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

/** Counts the objects in a running etcd, samples up to 50 per resource type, and measures write rates with a watch. */
export async function observeEtcd(control: Control, clock: Clock, reading: ObserveOptions = {}): Promise<Observed> {
  const { places = SAMPLE_POSITIONS, store = await findStore(control), file } = reading;
  const { root, isKubernetes } = store;
  const samples = new Map<string, Sample>();
  const tally = new Tally({ root: resourceRoot(store), isKubernetes });
  for (const kind of store.kinds) {
    const name = resourceFromPath(kind.name);
    const sample = samples.get(name) ?? { count: 0, lengths: [], keyBytes: 0, encrypted: 0, hasNamespaces: false };
    samples.set(name, sample);
    sample.count += kind.count;
    for await (const kv of sampleObjects(control, kind, places)) addToSample(sample, kv, store, tally, name);
  }
  const { writes, watchedS, first, revisions } = await countWrites(control, clock, store, tally);
  const kinds = [...new Set([...samples.keys(), ...writes.keys()])].map((name): ObservedKind => {
    const { count = 0, lengths = [] } = samples.get(name) ?? {};
    const { update = 0, create = 0, bytes = 0 } = writes.get(name) ?? {};
    return {
      name,
      count,
      valueBytes: (lengths.length > 0 ? sum(lengths) / lengths.length : bytes / (update + create)) || undefined,
      writeBytes: bytes / (update + create) || undefined,
      lengths,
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

const METRICS_TIMEOUT_MS = 5_000;

/** The largest file size and quota among the endpoints. The quota is unknown unless every endpoint's metrics report it. */
export async function readCurrentDatabase(
  control: Pick<ControlClient, 'status'>,
  connection: ControlOptions,
  clock: Clock,
): Promise<CurrentDatabase> {
  const fileBytes = (await control.status({}).catch(() => undefined))?.dbSize ?? 0;
  try {
    const { members, isBehindProxy } = await startTarget({ kind: 'endpoints', connection }, { clock });
    if (isBehindProxy) return { fileBytes };
    const answers = members.map(({ metricsUrl }) =>
      httpGet(`${metricsUrl}/metrics`, METRICS_TIMEOUT_MS, connection.tls),
    );
    const metrics = (await Promise.all(answers)).map(({ body }) => parseReading('', 0, body).values);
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

async function readRevision(control: Pick<ControlClient, 'range'>, root: string): Promise<number> {
  const { header } = await control.range({ key: prefixRange(root).key, countOnly: true });
  return header?.revision ?? 0;
}

/** Samples a few objects per namespace, because objects in one namespace are similar. With few namespaces, samples more from each. */
async function* sampleObjects(
  control: Pick<ControlClient, 'range'>,
  kind: Kind,
  places: number,
): AsyncGenerator<KeyValue> {
  const unread = [prefixRange(kind.prefix)];
  for (let place = 0; place < places; place++) {
    const one = unread.shift();
    if (one === undefined) break;
    const { kvs } = await control.range({ ...one, limit: OBJECTS_PER_POSITION, serializable: true });
    yield* kvs;
    const last = kvs.at(-1)?.key;
    if (last === undefined || kvs.length < OBJECTS_PER_POSITION) continue;
    const slash = last.indexOf('/', kind.prefix.length);
    const namespaceEnd = slash === -1 ? one.rangeEnd : prefixEnd(last.slice(0, slash + 1));
    if (namespaceEnd < one.rangeEnd) unread.unshift({ key: namespaceEnd, rangeEnd: one.rangeEnd });
    unread.push({ key: `${last}\0`, rangeEnd: namespaceEnd });
  }
}

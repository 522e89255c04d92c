/** Reads the objects of a cluster from its running etcd. */
import { MIB } from '../../../../common/base/byte-units.ts';
import type { Clock } from '../../../../common/base/clock.ts';
import type { ControlClient } from '../../../measure/cluster/control/index.ts';
import { prefixRange } from '../../../measure/cluster/key-ranges.ts';
import { formatSeconds } from '../../../base/format/figures.ts';
import { listText } from '../../../base/format/lists.ts';
import { sum } from '../../../base/stats/index.ts';
import { COMPACT_EVERY_S, meanHistoryS } from '../../../rules/estimate/cluster.ts';
import { NewKeys } from './accumulation.ts';
import { isCompactionStopped, observeCompaction } from './compaction-interval.ts';
import {
  addToSample,
  type FileUsage,
  estimateContents,
  likelySizeShare,
  type Sample,
  representativeSizes,
  sampleMean,
} from './contents/running.ts';
import { Tally } from './contents/tally.ts';
import { type Observed, type ObservedKind, sampledRateSpread } from '../../../measure/capacity/sources/observed.ts';
import { sharedEtcdWarnings } from './control-planes.ts';
import { type BoundedSample, boundSamples } from './sample-bounds.ts';
import { sampleStore } from './store-sample.ts';
import {
  compactedRevision,
  findStore,
  OTHER_KIND,
  inferRetention,
  resourceRoot,
  type Store,
} from '../../../measure/capacity/sources/store.ts';
import { watchWrites } from './watch-writes.ts';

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
  /** Limits the sampled sizes. Defaults to that of `file`. */
  readonly inUseBytes?: number | undefined;
  readonly compactEveryS?: number | undefined;
}

/** Counts the objects in a running etcd, samples each resource type, and measures write rates with a watch. */
export async function observeEtcd(control: Control, clock: Clock, reading: ObserveOptions = {}): Promise<Observed> {
  const { store = await findStore(control), file, inUseBytes = file?.inUseBytes } = reading;
  const { root, isKubernetes } = store;
  const tally = new Tally({ root: resourceRoot(store), isKubernetes });
  const samples = boundSamples(await readSamples(control, store, tally, reading.places), inUseBytes);
  const { writes, watchedS, first, revisions } = await countWrites(control, clock, store, tally);
  const accumulations = new Map([...writes].map(([name, { newKeys }]) => [name, newKeys.accumulation(watchedS)]));
  const kinds = [...new Set([...samples.keys(), ...writes.keys()])].map((name): ObservedKind => {
    const { count = 0, objects = [] } = samples.get(name) ?? {};
    const { update = 0, create = 0, bytes = 0 } = writes.get(name) ?? {};
    const accumulation = accumulations.get(name);
    return {
      name,
      count,
      valueBytes: sampleMean(objects, 'valueBytes') || bytes / (update + create) || undefined,
      writeBytes: bytes / (update + create) || undefined,
      lengths: representativeSizes(objects),
      likelyShare: likelySizeShare(objects),
      // A kubelet updates its node only every few minutes, so a short watch of a small cluster can miss it.
      updatesPerS: name === 'nodes' && update === 0 && isKubernetes ? undefined : update / watchedS,
      createsPerS: create / watchedS,
      ...(accumulation && { keptShare: Math.min(1, (accumulation.keysPerS * watchedS) / create) }),
    };
  });
  const compacted = await compactedRevision(control, root, first);
  const ageS = compacted && !isKubernetes ? ((first - compacted + 1) * watchedS) / revisions : undefined;
  const overwrites = first - sum(kinds, ({ count }) => count);
  const compaction = isKubernetes ? await observeCompaction(control, root, overwrites) : undefined;
  const compactEveryS = compaction?.everyS;
  const isStopped = compaction !== undefined && isCompactionStopped(compaction, reading.compactEveryS);
  const hasInterval = isKubernetes && (!isStopped || reading.compactEveryS !== undefined);
  const historyS = hasInterval ? meanHistoryS(reading.compactEveryS ?? compactEveryS ?? COMPACT_EVERY_S) : ageS;
  const { warnings, ...retention } = isKubernetes
    ? { warnings: sharedEtcdWarnings(root, store.otherControlPlanes.length, store.isSearchComplete) }
    : inferRetention(ageS);
  return {
    compactEveryS,
    isNeverCompacted: compacted === 0,
    ...(isStopped && { isCompactionStopped: true }),
    ...retention,
    warnings: [...warnings, ...sampleWarnings(samples)],
    ...(file && { contents: await estimateContents(control, { store, samples, tally, watchedS, historyS }, file) }),
    source: `a sample of etcd’s objects and ${formatSeconds(Number(watchedS.toPrecision(2)))} of observed writes`,
    sizeSpread: 1.2,
    rateSpread: sampledRateSpread(watchedS),
    kinds,
    accumulations: [...accumulations.values()].filter((each) => each !== undefined),
  };
}

async function readSamples(
  control: Control,
  store: Store,
  tally: Tally,
  places?: number,
): Promise<Map<string, Sample>> {
  const samples = new Map<string, Sample>();
  for (const { name, count, objects } of await sampleStore(control, store, places)) {
    const sample = samples.getOrInsert(name, { count: 0, objects: [], hasNamespaces: false });
    sample.count += count;
    for (const object of objects) addToSample(sample, object, store, tally, name);
  }
  return samples;
}

function sampleWarnings(samples: ReadonlyMap<string, BoundedSample>): string[] {
  const names = [...samples].filter(([, { isSizeUnknown }]) => isSizeUnknown).map(([name]) => name);
  if (names.length === 0) return [];
  return [
    `The sampled objects of ${listText(names)} are larger than the database allows for all of them, so their size is a guess. For exact sizes, use plan --snapshot FILE.`,
  ];
}

interface KindWrites extends Record<'create' | 'update' | 'delete' | 'bytes', number> {
  readonly newKeys: NewKeys;
}

interface WatchResult {
  readonly writes: ReadonlyMap<string, KindWrites>;
  readonly watchedS: number;
  /** The revision at the start of the watch, and the number of revisions added during it. */
  readonly first: number;
  readonly revisions: number;
}

async function countWrites(control: Control, clock: Clock, store: Store, tally: Tally): Promise<WatchResult> {
  const writes = new Map<string, KindWrites>();
  const countsFor = (kind: string): KindWrites =>
    writes.getOrInsertComputed(kind, () => ({ create: 0, update: 0, delete: 0, bytes: 0, newKeys: new NewKeys() }));
  const first = await readRevision(control, store.root);
  const startMs = clock.nowMs();
  let seen = 0;
  let bytes = 0;
  for await (const write of watchWrites(control, store, { clock, durationS: WATCH_S })) {
    const { kind, change, valueBytes, kv } = write;
    countsFor(kind).newKeys.add(write, (clock.nowMs() - startMs) / 1000);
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

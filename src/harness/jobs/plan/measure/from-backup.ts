/** Reads the objects of a cluster from a backup, or from the database file of a stopped member. */
import { createRevisionOf, versionOf, keyOf, valueOf } from '../../../../common/api/key-value.ts';
import { mainOf } from '../../../../common/api/revision-key.ts';
import type { DiskFile } from '../../../../common/base/disk.ts';
import { OperationError } from '../../../../common/base/errors.ts';
import { readBolt, type BoltReader } from '../../../../common/bolt/reader.ts';
import { storedRevisions } from '../../../../common/bolt/revisions.ts';
import { readRecords } from '../../../measure/backup/records.ts';
import { COMPACTION_KEY, inferKubernetesPrefix } from '../../../measure/cluster/key-prefix.ts';
import { isBuiltInResource } from '../../../measure/cluster/resources.ts';
import { formatSeconds } from '../../../base/format/figures.ts';
import { sum } from '../../../base/stats/index.ts';
import { COMPACT_EVERY_S, meanHistoryS } from '../../../rules/estimate/cluster.ts';
import { isCompactionStopped, compactionTarget, MASTERLEASES, elapsedFromRenewalsS } from './compaction-interval.ts';
import { ControlPlaneTally, sharedEtcdWarnings } from './control-planes.ts';
import { summarizeContents } from './contents/summary.ts';
import { Tally } from './contents/tally.ts';
import { isKubernetesObject } from './contents/writer.ts';
import {
  type Observed,
  type ObservedKind,
  sampledRateSpread,
  mergeSmallKinds,
} from '../../../measure/capacity/sources/observed.ts';
import {
  firstDirectory,
  hasKnownKinds,
  resourceTypeFromKey,
  MAX_KINDS,
  NO_KEYS,
  OTHER_KIND,
  inferRetention,
  type Store,
} from '../../../measure/capacity/sources/store.ts';

const NO_RATES =
  'Write rates cannot be derived from a backup without Kubernetes data. Use --endpoints to measure them.';
const UNKNOWN_AGE = `The age of the history in this backup is unknown, so the write rates assume a compaction every ${formatSeconds(COMPACT_EVERY_S)}. Set --compaction-interval if yours differs.`;
/** The minimum uncertainty of the rates, because an unmeasured history covers one to two compaction intervals. */
const RATE_SPREAD = 1.35;
/** Assumed: the interval is between 1 and 25 min. */
const UNKNOWN_AGE_RATE_SPREAD = 5;
/** The number of values to parse for their writers. A resource type with 1% of the file gets a few dozen. */
const WRITER_SAMPLE_COUNT = 5_000;
const REVISIONS_PER_REPORT = 5_000;
const NO_WRITES = { updates: 0, creates: 0, bytes: 0 };

/** Finds the key prefix. An empty root means that the keys have no resource types. */
function findBackupRoot(bolt: BoltReader, given: string | undefined): Pick<Store, 'root' | 'isKubernetes'> {
  let root = given;
  const names = new Set<string>();
  for (const { kv } of storedRevisions(bolt)) {
    const key = keyOf(kv);
    const prefix = inferKubernetesPrefix(key);
    const isKubernetesKey =
      prefix !== undefined && (isBuiltInResource(resourceTypeFromKey(key, prefix)) || isKubernetesObject(valueOf(kv)));
    if (isKubernetesKey) return { root: given ?? prefix, isKubernetes: true };
    root ??= firstDirectory(key);
    if (names.size <= MAX_KINDS) names.add(resourceTypeFromKey(key, root));
  }
  if (root === undefined) throw new OperationError(NO_KEYS);
  const hasKinds = names.size <= MAX_KINDS && (root === given || hasKnownKinds(root));
  return { root: hasKinds ? root : '', isKubernetes: false };
}

export async function observeBackup(
  file: Pick<DiskFile, 'read' | 'sizeBytes'>,
  keyPrefix?: string,
  statedEveryS?: number,
  onRead?: (share: number) => Promise<void>,
): Promise<Observed> {
  const bolt = readBolt(file);
  const store = findBackupRoot(bolt, keyPrefix);
  let compactedAt = 0;
  for (const { key, value } of bolt.entries('meta')) {
    if (Buffer.from(key).toString('latin1') === 'finishedCompactRev') compactedAt = mainOf(value);
  }
  const fileBytes = file.sizeBytes();
  const inUseBytes = bolt.inUseBytes();
  const tally = new Tally(store, inUseBytes / WRITER_SAMPLE_COUNT);
  const otherControlPlanes = new ControlPlaneTally(store.root);
  const recent = new Map<string, typeof NO_WRITES>();
  const renewals = new Map<string, number>();
  let measuredEveryS: number | undefined;
  let markRevision = 0;
  /** By masterlease, since the last write of the compaction's mark. */
  const idleRenewals = new Map<string, number>();
  let hasPrefix = keyPrefix === undefined;
  let revisionsRead = 0;
  let readBytes = 0;
  for (const { main, isTombstone, kv } of storedRevisions(bolt)) {
    readBytes += kv.length;
    if (++revisionsRead % REVISIONS_PER_REPORT === 0) await onRead?.(readBytes / inUseBytes);
    const key = keyOf(kv);
    const value = isTombstone ? undefined : valueOf(kv);
    // etcdutl --bump-revision writes a revision without a key.
    if (key === '') continue;
    hasPrefix ||= key.startsWith(keyPrefix!);
    const kind = tally.add(key, value);
    if (kind === OTHER_KIND && store.isKubernetes) otherControlPlanes.add(key, value);
    if (key === COMPACTION_KEY) {
      markRevision = main;
      idleRenewals.clear();
    }
    if (kind === MASTERLEASES && value !== undefined) {
      const counted = (idleRenewals.get(key) ?? 0) + 1;
      idleRenewals.set(key, createRevisionOf(kv) > markRevision ? Math.max(counted, versionOf(kv)) : counted);
    }
    if (value === undefined || main <= compactedAt) continue;
    if (kind === MASTERLEASES) renewals.set(key, (renewals.get(key) ?? 0) + 1);
    if (key === COMPACTION_KEY && compactionTarget(value) === compactedAt)
      measuredEveryS = elapsedFromRenewalsS([...renewals.values()]);
    const writes = recent.getOrInsertComputed(kind, () => ({ ...NO_WRITES }));
    writes[createRevisionOf(kv) === main ? 'creates' : 'updates']++;
    writes.bytes += value.length;
  }
  if (!hasPrefix) throw new OperationError(`the backup has no keys under ${keyPrefix}: check --etcd-prefix`);
  const { isKubernetes } = store;
  const { retention, warnings } = inferRetention(compactedAt === 0 ? undefined : Infinity);
  const overwrites = revisionsRead - sum([...tally.kinds.values()], ({ count }) => count);
  const isStopped =
    isKubernetes &&
    isCompactionStopped(
      {
        everyS: measuredEveryS,
        idleS: idleRenewals.size > 0 ? (elapsedFromRenewalsS([...idleRenewals.values()]) ?? 0) : undefined,
        uncompactedRevisions: compactedAt === 0 && markRevision === 0 ? overwrites : 0,
      },
      statedEveryS,
    );
  // Before the first compaction, the history of a young cluster is mostly its setup.
  const hasHistory = isKubernetes && (compactedAt > 0 || (isStopped && renewals.size > 0));
  const measuredS = hasHistory ? elapsedFromRenewalsS([...renewals.values()]) : undefined;
  const compactEveryS = statedEveryS ?? COMPACT_EVERY_S;
  const historyS = hasHistory ? (measuredS ?? meanHistoryS(compactEveryS)) : undefined;
  const isAgeAssumed = hasHistory && (measuredS ?? statedEveryS) === undefined;
  const span = measuredS
    ? formatSeconds(measuredS)
    : `${formatSeconds(compactEveryS)} to ${formatSeconds(2 * compactEveryS)}`;
  const { alarms, version } = readRecords(bolt);
  return {
    ...(isKubernetes
      ? { warnings: sharedEtcdWarnings(store.root, otherControlPlanes.count()) }
      : { retention, warnings: [...warnings, NO_RATES] }),
    source: historyS ? `an etcd backup with ${span} of write history` : 'an etcd backup',
    present: { fileBytes, inUseBytes, alarms },
    version,
    compactEveryS: measuredEveryS,
    ...(isStopped && { isCompactionStopped: true }),
    sizeSpread: 1.05,
    rateSpread: Math.max(RATE_SPREAD, sampledRateSpread(historyS ?? Infinity)),
    ...(isAgeAssumed && { ratesOrigin: 'assumed', rateSpread: UNKNOWN_AGE_RATE_SPREAD, rateWarnings: [UNKNOWN_AGE] }),
    kinds: mergeSmallKinds(
      [...tally.kinds].map(([name, { count, valueBytes }]): ObservedKind => {
        const { updates, creates, bytes } = recent.get(name) ?? NO_WRITES;
        return {
          name,
          count,
          valueBytes: count === 0 ? undefined : valueBytes / count,
          writeBytes: bytes / (updates + creates) || undefined,
          updatesPerS: historyS && updates / historyS,
          createsPerS: historyS && creates / historyS,
        };
      }),
    ),
    contents: summarizeContents(tally.kinds, {
      fileBytes,
      freeBytes: fileBytes - inUseBytes,
      rewritten: tally.rewritten(),
      isKubernetes,
      isCompacted: compactedAt > 0,
    }),
  };
}

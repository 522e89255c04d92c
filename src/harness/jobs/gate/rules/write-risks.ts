/** Finds the settings that can stop all writes. No benchmark shows them, because its database is small and its history short. */
import type { Compaction } from '../../../results/current-state.ts';
import { APISERVER_COMPACTION, minHistoryS, NO_COMPACTION } from '../../../rules/planning/compaction.ts';
import type { Ruling } from '../../../rules/ruling.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';

/** Source: etcd documentation, "Maintenance", whose longest example is 72 hours. */
const MAX_RETENTION_S = 72 * 3_600;
/** Source: a bbolt leaf element (16 bytes), etcd's revision key (17), and a KeyValue with a short key and value (assumed: 31). */
const MIN_REVISION_BYTES = 64;

/** What limits the size of a side's database. A value is undefined if only the real host knows it, or if it is invalid. */
export interface SpaceSettings {
  /** Infinity without a quota. */
  readonly quotaBytes: number | undefined;
  /** False if the quota is only etcd's default. */
  readonly isQuotaSet: boolean;
  readonly autoCompaction: Compaction | undefined;
  readonly hasDurationAsRevisions: boolean;
  /** Null if the side does not set kube-apiserver's interval. */
  readonly apiserverCompaction: Compaction | undefined | null;
}

export type WriteRisk =
  | Ruling<'lower-quota', { fromBytes: number; toBytes: number }>
  | Ruling<'apiserver-compaction', { compaction: Compaction }>
  | Ruling<'auto-compaction', { compaction: Compaction; hasDurationAsRevisions: boolean }>;

export function findWriteRisks(baseline: SpaceSettings, candidate: SpaceSettings): WriteRisk[] {
  const [fromBytes, toBytes] = [baseline.quotaBytes ?? NaN, candidate.quotaBytes ?? NaN];
  const quota: WriteRisk[] = toBytes < fromBytes ? [{ id: 'lower-quota', fromBytes, toBytes }] : [];
  return [...quota, ...findHistoryRisks(baseline, candidate)];
}

/** The candidate is at risk if its history is both over the limit and longer than the baseline's. */
function findHistoryRisks(baseline: SpaceSettings, candidate: SpaceSettings): WriteRisk[] {
  // kube-apiserver compacts by default, but only a side that sets its interval shows that it does so for this etcd.
  const hasApiserver = baseline.apiserverCompaction !== null || candidate.apiserverCompaction !== null;
  const apiserverOf = ({ apiserverCompaction: stated }: SpaceSettings): Compaction | undefined =>
    stated !== null ? stated : hasApiserver ? APISERVER_COMPACTION : NO_COMPACTION;
  const { quotaBytes = Infinity, autoCompaction, hasDurationAsRevisions } = candidate;
  const share = (compaction: Compaction | undefined): number => historyShare(compaction, quotaBytes);
  const [ownBefore, ownAfter] = [share(baseline.autoCompaction), share(autoCompaction)];
  const [apiserverBefore, apiserverAfter] = [share(apiserverOf(baseline)), share(apiserverOf(candidate))];
  const isAtRisk = Math.min(ownAfter, apiserverAfter) > Math.max(1, Math.min(ownBefore, apiserverBefore));
  const risks: WriteRisk[] = [];
  if (isAtRisk && ownAfter > ownBefore)
    risks.push({ id: 'auto-compaction', compaction: autoCompaction!, hasDurationAsRevisions });
  if (isAtRisk && apiserverAfter > apiserverBefore)
    risks.push({ id: 'apiserver-compaction', compaction: apiserverOf(candidate)! });
  return risks;
}

/** The history that is kept, as a share of the limit. NaN if it is unknown. */
function historyShare(compaction: Compaction | undefined, quotaBytes: number): number {
  if (compaction === undefined) return NaN;
  if (compaction.mode !== 'revision') return minHistoryS(compaction, 0) / MAX_RETENTION_S;
  const roomBytes = quotaBytes === Infinity ? DEFAULT_THRESHOLDS.quotaMax.value : quotaBytes;
  const share = (compaction.revisions * MIN_REVISION_BYTES) / roomBytes;
  // The quota is full before the first compaction.
  return share > 1 ? Infinity : share;
}

export type SmallQuota = Readonly<Record<'quotaBytes' | 'backupBytes', number>>;

/** If neither side sets a quota, the real one can be set elsewhere, so etcd's default is not judged. */
export function findSmallQuota(
  baseline: SpaceSettings,
  { quotaBytes = Infinity, isQuotaSet }: SpaceSettings,
  backupBytes: number,
): SmallQuota | undefined {
  return (isQuotaSet || baseline.isQuotaSet) && quotaBytes <= backupBytes ? { quotaBytes, backupBytes } : undefined;
}

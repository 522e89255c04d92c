/**
 * Measures kube-apiserver's compaction interval, and whether it still compacts. etcd stores no times, but each kube-apiserver rewrites its masterlease at a fixed period, so
 * the versions of that key are a clock.
 */
import { ApiError, type KeyValue } from '../../../../common/api/index.ts';
import { byteStringFrom } from '../../../../common/base/bytes.ts';
import type { ControlClient } from '../../../measure/cluster/control/index.ts';
import { COMPACTION_KEY } from '../../../measure/cluster/key-prefix.ts';
import { prefixRange } from '../../../measure/cluster/key-ranges.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import { largest } from '../../../base/stats/index.ts';
import { compactedRevision } from '../../../measure/capacity/sources/store.ts';

export const MASTERLEASES = 'masterleases';
/** Source: recorded from kube-apiserver 1.34.4. */
const MASTERLEASE_PERIOD_S = 10;
/** Assumed: one renewal more or less would change a shorter time by more than a third. */
const MIN_RENEWALS = 3;
/** Assumed: one of this many kube-apiservers ran throughout the interval. */
const MAX_MASTERLEASES = 10;

/** The revision in a value of `COMPACTION_KEY`, or 0 before the first compaction. */
export function compactionTarget(value: Uint8Array): number {
  const text = byteStringFrom(value, 0, value.length);
  return /^\d{1,15}$/.test(text) ? Number(text) : 0;
}

/** Converts the write counts of the masterleases into the elapsed time. Undefined if there are too few writes. */
export function elapsedFromRenewalsS(renewals: readonly number[]): number | undefined {
  const maxRenewals = largest(renewals, 0);
  return maxRenewals >= MIN_RENEWALS ? maxRenewals * MASTERLEASE_PERIOD_S : undefined;
}

/** What an etcd shows of kube-apiserver's compaction. */
export interface CompactionEvidence {
  /** The time between the last two compactions. Undefined if it is unknown. */
  readonly everyS: number | undefined;
  /** How long a kube-apiserver has run without compacting, at least. Undefined without masterleases. */
  readonly idleS: number | undefined;
  /** The revisions beyond one per key, if nothing has ever compacted this etcd. Otherwise zero. */
  readonly uncompactedRevisions: number;
}

/** Assumed: a kube-apiserver that has missed this many compactions makes none. */
const MAX_IDLE_INTERVALS = 3;
/** Assumed: a new cluster does not overwrite this many objects in the five minutes before its first compaction. */
const MAX_FIRST_REVISIONS = 10_000;

export function isCompactionStopped(
  { everyS = 0, idleS, uncompactedRevisions }: CompactionEvidence,
  statedEveryS = 0,
): boolean {
  if (idleS === undefined) return uncompactedRevisions > MAX_FIRST_REVISIONS;
  return idleS > Math.max(DEFAULT_THRESHOLDS.compactionAge.value, MAX_IDLE_INTERVALS * Math.max(everyS, statedEveryS));
}

type Ranges = Pick<ControlClient, 'range'>;

/** `overwrites` is the number of revisions beyond one per key. */
export async function observeCompaction(
  control: Ranges,
  root: string,
  overwrites: number,
): Promise<CompactionEvidence> {
  const marks = await ifReadable(control.range({ key: COMPACTION_KEY, serializable: true }));
  if (marks === undefined) return { everyS: undefined, idleS: undefined, uncompactedRevisions: 0 };
  const leasesAt = async (revision: number): Promise<readonly KeyValue[]> => {
    const range = { ...prefixRange(`${root}${MASTERLEASES}/`), revision, limit: MAX_MASTERLEASES, serializable: true };
    return (await ifReadable(control.range(range)))?.kvs ?? [];
  };
  const [mark] = marks.kvs;
  const markRevision = mark?.modRevision ?? 0;
  const previousRevision = mark === undefined ? 0 : compactionTarget(mark.value);
  const hasInterval = previousRevision > 0 && previousRevision < markRevision;
  const atPrevious = hasInterval ? await leasesAt(previousRevision) : [];
  const atMark = mark ? await leasesAt(markRevision) : [];
  const latest = await leasesAt(0);
  // If another compaction has removed the mark's revision, the oldest one that is left gives a lower bound.
  const isMarkRemoved = mark !== undefined && atMark.length === 0 && latest.length > 0;
  const oldest = isMarkRemoved ? await compactedRevision(control, root, marks.header!.revision) : 0;
  const since = oldest > markRevision ? await leasesAt(oldest) : atMark;
  const newer = latest.filter(({ createRevision }) => createRevision > markRevision).map(({ version }) => version);
  const isUncompacted =
    mark === undefined && (await ifReadable(control.range({ key: COMPACTION_KEY, revision: 1, serializable: true })));
  return {
    everyS: elapsedFromRenewalsS(countRenewals(atPrevious, atMark)),
    idleS: latest.length > 0 ? (elapsedFromRenewalsS([...countRenewals(since, latest), ...newer]) ?? 0) : undefined,
    uncompactedRevisions: isUncompacted ? overwrites : 0,
  };
}

/** For each masterlease that existed at both times. */
function countRenewals(before: readonly KeyValue[], after: readonly KeyValue[]): number[] {
  return after.flatMap(({ key, createRevision, version }) => {
    const same = before.find((earlier) => earlier.key === key && earlier.createRevision === createRevision);
    return same === undefined ? [] : version - same.version;
  });
}

/** Undefined if a compaction has removed the revision, or if this user may read only the keys below the root. */
async function ifReadable<T>(reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading;
  } catch (error) {
    if (error instanceof ApiError && (error.name === 'compacted' || error.name === 'permissionDenied'))
      return undefined;
    throw error;
  }
}

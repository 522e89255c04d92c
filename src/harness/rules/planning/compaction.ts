/** How etcd's history is compacted, and how much history that keeps. */
import { parseGoDurationMs } from '../../../common/base/duration.ts';
import { DURATION_MS, parseQuantity } from '../../../common/base/units.ts';
import type { Compaction } from '../../results/current-state.ts';
import type { Settings } from '../../results/run/index.ts';

/** Source: kube-apiserver, --etcd-compaction-interval. */
export const APISERVER_COMPACTION = { mode: 'interval', everyS: 300 } as const;
export const NO_COMPACTION = { mode: 'none' } as const;

/** Source: etcd's v3compactor. It compacts once per retention, but at least hourly; in revision mode, every five minutes. */
const COMPACTOR = { maxIntervalS: 3600, revisionIntervalS: 300 };
/** Assumed: shorter histories break clients that resume a watch or page through a list. kube-apiserver keeps five minutes. */
export const RETENTIONS_S = [3600, 1800, 600, 300] as const;

/** The age of the oldest revision just before a compaction. Without compaction, the age with the longest recommended retention. */
export function maxHistoryS(compaction: Compaction, writesPerS: number): number {
  switch (compaction.mode) {
    case 'interval':
      return 2 * compaction.everyS;
    case 'periodic':
      return compaction.retentionS + Math.min(compaction.retentionS, COMPACTOR.maxIntervalS);
    case 'revision':
      return (writesPerS > 0 ? compaction.revisions / writesPerS : 0) + COMPACTOR.revisionIntervalS;
    case 'none':
      return 2 * RETENTIONS_S[0];
  }
}

/** The age of the oldest revision just after a compaction. */
export function minHistoryS(compaction: Compaction, writesPerS: number): number {
  switch (compaction.mode) {
    case 'interval':
      return compaction.everyS;
    case 'periodic':
      return compaction.retentionS;
    case 'revision':
      return compaction.revisions / writesPerS;
    case 'none':
      return Infinity;
  }
}

/** etcd takes the nanoseconds of such a duration for a number of revisions. Source: etcd's parseCompactionRetention. */
export function hasDurationAsRevisions({ autoCompactionMode, autoCompactionRetention = '' }: Settings): boolean {
  return autoCompactionMode === 'revision' && Boolean(parseGoDurationMs(autoCompactionRetention));
}

/** Reads etcd's two auto-compaction flags. Undefined if the retention is unknown or invalid. */
export function parseAutoCompaction(settings: Settings): Compaction | undefined {
  const { autoCompactionMode, autoCompactionRetention: text } = settings;
  if (text === undefined) return undefined;
  const count = /^\+?\d+$/.test(text) ? Number(text) : undefined;
  if (count === 0 || parseGoDurationMs(text) === 0 || hasDurationAsRevisions(settings)) return NO_COMPACTION;
  if (autoCompactionMode === 'revision')
    return count === undefined ? undefined : { mode: 'revision', revisions: count };
  // A number without a unit is in hours.
  const retentionS = count === undefined ? (parseQuantity(text, DURATION_MS) ?? NaN) / 1000 : 3600 * count;
  return retentionS > 0 ? { mode: 'periodic', retentionS } : retentionS === 0 ? NO_COMPACTION : undefined;
}

/** Assumed: savings below this share of the database are not worth a step. */
const MIN_SAVED_SHARE = 0.05;

export function isWorthwhile(savesBytes: number, databaseBytes: number): boolean {
  return savesBytes > MIN_SAVED_SHARE * databaseBytes;
}

/**
 * Measures kube-apiserver's compaction interval. etcd stores no times, but each kube-apiserver rewrites its masterlease at a fixed period, so
 * the versions of that key are a clock.
 */
import { ApiError, type KeyValue } from '../../../common/api/index.ts';
import { byteStringFrom } from '../../../common/base/bytes.ts';
import type { ControlClient } from '../../cluster/control/index.ts';
import { COMPACTION_KEY } from '../../cluster/key-prefix.ts';
import { prefixRange } from '../../cluster/key-ranges.ts';
import { largest } from '../../stats/index.ts';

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

/** The time between the last two compactions. Undefined if there were none, or if their revisions cannot be read. */
export async function measureCompactionS(
  control: Pick<ControlClient, 'range'>,
  root: string,
): Promise<number | undefined> {
  const leasesAt = async (revision: number): Promise<readonly KeyValue[]> =>
    (
      await control.range({
        ...prefixRange(`${root}${MASTERLEASES}/`),
        revision,
        limit: MAX_MASTERLEASES,
        serializable: true,
      })
    ).kvs;
  try {
    const [mark] = (await control.range({ key: COMPACTION_KEY, serializable: true })).kvs;
    const previousRevision = mark === undefined ? 0 : compactionTarget(mark.value);
    if (mark === undefined || previousRevision === 0 || previousRevision >= mark.modRevision) return undefined;
    const before = await leasesAt(previousRevision);
    const renewals = (await leasesAt(mark.modRevision)).flatMap(({ key, createRevision, version }) => {
      const same = before.find((earlier) => earlier.key === key && earlier.createRevision === createRevision);
      return same === undefined ? [] : version - same.version;
    });
    return elapsedFromRenewalsS(renewals);
  } catch (error) {
    // etcd's own auto-compaction has removed the revision, or this user may read only the keys below the root.
    if (error instanceof ApiError) return undefined;
    throw error;
  }
}

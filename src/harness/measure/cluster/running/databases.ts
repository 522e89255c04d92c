/** Takes a member's database size, quota and memory from its Status or its metrics. */
import type { Message } from '../../../../common/api/index.ts';
import { definedOf } from '../../../../common/base/defined.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import { isBefore36 } from '../../../rules/wal.ts';
import type { MemberDatabase } from '../../../results/run/index.ts';
import type { Reading } from '../metrics/readings.ts';

type Status = Pick<Message<'StatusResponse'>, 'version' | 'dbSize' | 'dbSizeInUse' | 'dbSizeQuota'>;

/** Status has the quota since etcd 3.6. Until 3.6.5, it reports the default quota as 0. Source: etcd, commit 4973fd42f. */
export function databaseFromStatus({ version, dbSize, dbSizeInUse, dbSizeQuota }: Status): MemberDatabase {
  const quotaBytes = dbSizeQuota || (isBefore36(version) ? undefined : DEFAULT_THRESHOLDS.quotaDefault.value);
  return { fileBytes: dbSize, ...definedOf({ inUseBytes: dbSizeInUse || undefined, quotaBytes }) };
}

export function databaseFromMetrics(values: Reading['values']): MemberDatabase | undefined {
  const { dbSizeBytes: fileBytes, dbInUseBytes, quotaBytes } = values;
  if (!fileBytes) return undefined;
  return { fileBytes, ...definedOf({ inUseBytes: dbInUseBytes || undefined, quotaBytes: quotaBytes || undefined }) };
}

/** The resident memory that the memory-mapped database cannot account for. Undefined if either is unknown. */
export function heapFromMetrics({ rssBytes, dbSizeBytes }: Reading['values']): number | undefined {
  return rssBytes && dbSizeBytes ? Math.max(0, rssBytes - dbSizeBytes) : undefined;
}

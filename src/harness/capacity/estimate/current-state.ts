/** The state that a plan starts from. */
import { GIB } from '../../../common/base/byte-units.ts';
import { isQuotaRead } from '../../judge/current-database.ts';
import { resolveTimeouts } from '../../judge/settings.ts';
import { isNearQuota } from '../../judge/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import { type CurrentState, resolveKnown } from '../../results/current-state.ts';
import { formatBytes, formatPercent } from '../../format/figures.ts';
import type { Cluster } from './cluster.ts';

const { quotaDefault } = DEFAULT_THRESHOLDS;

/** Assumed: a full file is within this share of its quota, because it grows in steps and etcdctl rounds its size. */
const FULL_TOLERANCE = 0.05;

export function currentState(cluster: Cluster): Omit<CurrentState, 'distribution'> {
  const { present = {}, given, settings = {}, measured, compactionOrigin = 'assumed' } = cluster;
  const { quotaBytes, managed, alarms } = present;
  const fileBytes = measured?.fileBytes ?? 0;
  const isAtQuota = !managed && quotaBytes !== undefined && fileBytes >= (1 - FULL_TOLERANCE) * quotaBytes;
  const observed = { heartbeatMs: settings.heartbeatIntervalMs, electionMs: settings.electionTimeoutMs };
  const { heartbeatMs, electionMs } = resolveTimeouts({ given, observed });
  return {
    alarms: resolveKnown({ observed: alarms, assumed: isAtQuota ? ['NOSPACE'] : [] }),
    quotaBytes: resolveKnown({
      given: given?.quotaBytes,
      observed: !managed && isQuotaRead(present) ? quotaBytes : undefined,
      assumed:
        (quotaBytes && (present.unread?.assumedBytes ?? quotaBytes)) ??
        (alarms?.includes('NOSPACE') ? fileBytes : (cluster.defaultQuotaBytes ?? quotaDefault.value)),
    }),
    compaction: {
      value: cluster.replacedCompaction ?? cluster.compaction,
      origin: compactionOrigin === 'measured' ? 'observed' : compactionOrigin,
    },
    heartbeatMs,
    electionMs,
  };
}

/** Warns if the file would nearly fill the assumed quota. A much larger file proves that the real quota is higher. */
export function assumedQuotaWarnings(cluster: Cluster): string[] {
  const { quotaBytes: quota, alarms } = currentState(cluster);
  const fileBytes = cluster.measured?.fileBytes ?? 0;
  const isClose = isNearQuota(fileBytes, quota.value) && fileBytes <= (1 + FULL_TOLERANCE) * quota.value;
  if (cluster.present?.quotaBytes !== undefined || !isClose) return [];
  return [
    alarms.value.includes('NOSPACE')
      ? 'The current quota is unknown, so the plan assumes that the file has filled it. Add --quota to state it.'
      : `The database file is at ${formatPercent(fileBytes / quota.value)} of ${cluster.defaultQuotaBytes ? 'the distribution' : 'etcd'}’s default quota of ${formatBytes(quota.value)}. etcd rejects writes at its quota. Pass your quota with --quota, or use --quota ${quota.value / GIB}GiB if you never set one.`,
  ];
}

/** The etcd settings that a plan recommends. */
import { formatRetention } from '../../format/figures.ts';
import { isQuotaRead } from '../../judge/current-database.ts';
import { longestPlannedSyncMs } from '../../judge/plan/chosen.ts';
import type { ComputedNeeds } from '../../judge/plan/computed.ts';
import { plannedTimeouts } from '../../judge/timeouts.ts';
import type { Plan } from '../../results/plan.ts';
import type { Cluster } from '../estimate/cluster.ts';

/** For an existing cluster, a snippet sets a value only if the current value is known. */
export function recommendSettings(
  { present, settings = {} }: Cluster,
  needs: ComputedNeeds,
  rttMs: number,
): Plan['settings'] {
  const { heartbeatMs, electionMs } = plannedTimeouts(rttMs, longestPlannedSyncMs(needs), settings);
  const { quotaBytes, snapshotCount, replacedSnapshotCount, autoCompaction } = needs.order.sizing;
  const raised = [
    ['heartbeat-interval', heartbeatMs, settings.heartbeatIntervalMs],
    ['election-timeout', electionMs, settings.electionTimeoutMs],
    ['quota-backend-bytes', quotaBytes, isQuotaRead(present) ? present!.quotaBytes : undefined],
  ] as const;
  const others = [
    autoCompaction &&
      !autoCompaction.isByApiserver && {
        setting: 'auto-compaction-retention',
        recommended: formatRetention(autoCompaction.retentionS),
      },
    replacedSnapshotCount && { setting: 'snapshot-count', recommended: snapshotCount },
  ];
  return [
    ...raised.map(([setting, recommended, current]) => {
      const answer = present !== undefined && current === undefined ? 'set' : 'change';
      return { setting, recommended, answer } as const;
    }),
    ...others.flatMap((other) => (other ? ({ ...other, answer: 'change' } as const) : [])),
  ];
}

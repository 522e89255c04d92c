/** Describes the members of a running cluster in a run's result. */
import { definedOf } from '../../../common/base/defined.ts';
import { databaseFromMetrics } from '../cluster/running/databases.ts';
import type { RunningCluster } from '../cluster/running/read-cluster.ts';
import { sampledMembers } from '../cluster/running/sampled.ts';
import type { MemberState } from '../../results/run/index.ts';
import type { Alarm } from './alarms.ts';
import type { MemberLog } from './metrics/member-log.ts';

/** Each member's database is from its last sample, or else from before the run. */
export function lastMemberStates(cluster: RunningCluster, log: MemberLog, alarm: Alarm | undefined): MemberState[] {
  const sampled = sampledMembers(cluster);
  return cluster.members.map(({ id, name, role, version, database: before }) => {
    const sampledAs = sampled.find((member) => member.id === id)?.name;
    const last = databaseFromMetrics(log.readings.get(sampledAs ?? '')?.at(-1)?.values ?? {});
    const database = last ? { ...definedOf({ quotaBytes: before?.quotaBytes }), ...last } : before;
    const alarms = alarm?.memberId === id ? [alarm.name] : undefined;
    return { id, name, role, ...definedOf({ version, database, alarms, sampledAs }) };
  });
}

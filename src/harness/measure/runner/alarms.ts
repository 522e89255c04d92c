/** Finds an active alarm of a running cluster, and says who raised it and how to clear it. */
import { AlarmType, ApiError } from '../../../common/api/index.ts';
import type { ControlClient } from '../cluster/control/index.ts';
import { parseAlarms } from '../cluster/running/alarms.ts';
import type { RunningCluster } from '../cluster/running/read-cluster.ts';
import { etcdmarkCommand } from '../../results/commands.ts';

export interface Alarm {
  readonly name: string;
  /** In hexadecimal. */
  readonly memberId: string;
  /** `m3 raised a NOSPACE alarm` */
  readonly reason: string;
  /** The reason, its effect and the way out. */
  readonly text: string;
}

/** `errors` are those of any member's Status. */
export function alarmFromStatus(errors: readonly string[], cluster: RunningCluster): Alarm | undefined {
  return describeAlarm(parseAlarms(errors).alarmedIds, cluster);
}

/** Status needs no quorum, but some versions allow it only for root. */
export async function readAlarm(
  control: ControlClient['forCleanup'],
  cluster: RunningCluster,
): Promise<Alarm | undefined> {
  try {
    return alarmFromStatus((await control.status({})).errors, cluster);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return listAlarm(control, cluster);
  }
}

/** Asks through Raft, so this also shows that the cluster accepts proposals. */
export async function listAlarm(
  control: ControlClient['forCleanup'],
  cluster: RunningCluster,
): Promise<Alarm | undefined> {
  const { alarms } = await control.alarm({});
  const ids = alarms.map(({ alarm, memberId }) => [
    alarm === AlarmType.NOSPACE ? 'NOSPACE' : 'CORRUPT',
    memberId.toString(16),
  ]);
  return describeAlarm(Object.fromEntries(ids) as Record<string, string>, cluster);
}

/** Corruption comes first, because the steps that free space would destroy its evidence. */
function describeAlarm(
  ids: Readonly<Record<string, string>>,
  { members, connection }: RunningCluster,
): Alarm | undefined {
  const name = ['CORRUPT', 'NOSPACE'].find((one) => one in ids);
  if (name === undefined) return undefined;
  const reason = `${members.find(({ id }) => id === ids[name])?.name ?? 'the cluster'} raised a ${name} alarm`;
  const wayOut =
    name === 'NOSPACE'
      ? `To free space and disarm it, run ${etcdmarkCommand('runbook recover-space', connection.commandTarget)}`
      : `To see how to repair it, run ${etcdmarkCommand('diagnose', connection.commandTarget)}`;
  return { name, memberId: ids[name]!, reason, text: `${reason}, so etcd rejects all writes. ${wayOut}` };
}

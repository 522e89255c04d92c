/** Reads the databases of a cluster's members again. */
import type { Message } from '../../../../common/api/index.ts';
import { definedOf } from '../../../../common/base/defined.ts';
import type { MemberState } from '../../../results/run/index.ts';
import type { ControlClient } from '../control/index.ts';
import { parseReading } from '../metrics/readings.ts';
import { fetchMemberMetrics, METRICS_TIMEOUT_MS } from '../metrics/source.ts';
import { collectByMember } from './collect.ts';
import { databaseFromMetrics, databaseFromStatus } from './databases.ts';
import type { RunningCluster } from './read-cluster.ts';
import type { RunningMember } from './read-members.ts';

type Status = Message<'StatusResponse'>;

export interface RereadMember extends MemberState {
  readonly id: string;
  readonly appliedIndex: number;
}

/** Returns the members that answer. Each keeps the quota that was first read, if it does not report one now. */
export async function rereadMembers(cluster: RunningCluster, control: ControlClient): Promise<RereadMember[]> {
  const { members, connection } = cluster;
  const proxied = await readThroughProxy(members, control);
  const reread = async ({
    id,
    name,
    role,
    route,
    metrics,
    hasMetrics,
    database,
  }: RunningMember): Promise<RereadMember[]> => {
    const isDirect = route?.status !== undefined && route.via !== 'proxy';
    const status = isDirect
      ? await control
          .at(route.endpoint)
          .status({})
          .catch(() => undefined)
      : proxied.get(id);
    const known = definedOf({ quotaBytes: database?.quotaBytes });
    if (status !== undefined && memberIdOf(status) === id) {
      const now = { ...known, ...databaseFromStatus(status) };
      return [{ id, name, role, database: now, appliedIndex: status.raftAppliedIndex }];
    }
    const text = hasMetrics ? await fetchMemberMetrics(metrics!, METRICS_TIMEOUT_MS, connection).catch(() => '') : '';
    const { values } = parseReading(name, 0, text);
    const now = databaseFromMetrics(values);
    return now ? [{ id, name, role, database: { ...known, ...now }, appliedIndex: values.proposalsApplied ?? 0 }] : [];
  };
  return (await Promise.all(members.map(reread))).flat();
}

function memberIdOf({ header }: Status): string | undefined {
  return header?.memberId.toString(16);
}

async function readThroughProxy(
  members: readonly RunningMember[],
  control: ControlClient,
): Promise<Map<string, Status>> {
  const hidden = members.filter(({ route }) => route?.via === 'proxy');
  const statuses = new Map<string, Status>();
  for (const proxy of new Set(hidden.map(({ route }) => route!.endpoint))) {
    const answers = await collectByMember({
      ask: () => control.at(proxy).status({}),
      idOf: memberIdOf,
      isComplete: (seen) => hidden.every(({ id, route }) => route!.endpoint !== proxy || seen.has(id)),
      isDropped: () => false,
    });
    for (const [id, status] of answers) statuses.set(id, status);
  }
  return statuses;
}

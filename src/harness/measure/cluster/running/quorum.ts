/** Names a lost quorum, which a client sees only as a request that times out. */
import { ApiError, GrpcCode } from '../../../../common/api/index.ts';
import { OperationError } from '../../../../common/base/errors.ts';
import { listText } from '../../../base/format/lists.ts';
import { etcdmarkCommand } from '../../../results/commands.ts';
import { type ControlOptions, isTransient, withControl } from '../control/index.ts';
import type { RunningCluster } from './read-cluster.ts';

/** Assumed: a member serves Status from memory, so it needs far less. */
const STATUS_TIMEOUT_MS = 2_000;

export class LostQuorumError extends OperationError {
  constructor(evidence: string, { commandTarget }: ControlOptions) {
    super(
      `the cluster has lost quorum: ${evidence}. For the next steps, run: ${etcdmarkCommand('diagnose', commandTarget)}`,
    );
  }
}

/** Whether no member that answered had a leader when the cluster was read. */
export function wasLeaderless({ members }: RunningCluster): boolean {
  const statuses = members.flatMap(({ route }) => route?.status ?? []);
  return statuses.length > 0 && statuses.every(({ leader }) => leader === 0n);
}

/** Undefined unless some members answer now, and none of them has a leader. */
export async function describeLostQuorum({ members, connection }: RunningCluster): Promise<string | undefined> {
  const voters = members.filter(({ role }) => role === 'voter');
  const leaders = await withControl({ ...connection, timeoutMs: STATUS_TIMEOUT_MS }, (control) =>
    Promise.all(
      voters.map(async ({ route }) => {
        const status = await (route && control.at(route.endpoint).status({}))?.catch(() => undefined);
        return status?.leader;
      }),
    ),
  );
  const namesWith = (leader: bigint | undefined): string[] =>
    voters.flatMap(({ name }, i) => (leaders[i] === leader ? name : []));
  const [leaderless, silent] = [namesWith(0n), namesWith(undefined)];
  if (leaderless.length === 0 || leaderless.length + silent.length < voters.length) return undefined;
  const noLeader = `${listText(leaderless)} ${leaderless.length === 1 ? 'has' : 'have'} no leader`;
  return silent.length === 0
    ? noLeader
    : `${noLeader}, and ${listText(silent)} ${silent.length === 1 ? 'does' : 'do'} not respond`;
}

/** Rejects with LostQuorumError if `attempt` times out and the members have no leader. */
export async function namingLostQuorum<T>(cluster: RunningCluster, attempt: () => Promise<T>): Promise<T> {
  try {
    return await attempt();
  } catch (error) {
    const evidence = isLostRequest(error) ? await describeLostQuorum(cluster) : undefined;
    throw evidence === undefined ? error : new LostQuorumError(evidence, cluster.connection);
  }
}

/** An election can lose a request. The server then cancels it at its deadline, sometimes before the client notices that. */
export function isLostRequest(error: unknown): boolean {
  return isTransient(error) || (error instanceof ApiError && error.code === GrpcCode.CANCELLED);
}

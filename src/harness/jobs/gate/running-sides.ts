/** Checks the sides of a gate that are running clusters. */
import { UsageError } from '../../../common/base/errors.ts';
import type { ControlOptions } from '../../measure/cluster/control/index.ts';
import type { TargetSpec } from '../../measure/cluster/index.ts';
import type { RunningCluster } from '../../measure/cluster/running/read-cluster.ts';
import { areOneCluster } from '../../measure/cluster/running/same-cluster.ts';
import { writeWarnings } from '../../measure/cluster/running/warnings.ts';
import { listText } from '../../base/format/lists.ts';
import { takesRequests } from '../../rules/cluster.ts';
import { type CheckedCluster, checkRunningCluster } from '../../measure/runner/index.ts';
import { GATE_PREFIX } from './measure/both-sides.ts';

type RunningSpec = Extract<TargetSpec, { kind: 'endpoints' }>;

export function withGivenQuota(side: RunningSpec, quotaBytes: number | undefined): RunningSpec {
  return { ...side, connection: { ...side.connection, quotaBytes: quotaBytes || undefined } };
}

export function checkRunningSide(
  connection: ControlOptions,
  { allowKubernetes, allowCompaction }: Record<'allowKubernetes' | 'allowCompaction', boolean>,
): Promise<CheckedCluster> {
  return checkRunningCluster(connection, {
    allowKubernetes,
    allowCompaction,
    prefix: GATE_PREFIX,
    canSetPrefix: false,
  });
}

/** Returns what to say before the first write, and in the result. Throws if the sides are different members of one cluster. */
export async function noteRunningSides(
  sides: readonly CheckedCluster[],
  isSelfTest: boolean,
): Promise<Record<'start' | 'result', string[]>> {
  const [baseline, candidate] = sides;
  if (baseline && candidate && !isSelfTest) await assertTwoClusters(baseline.cluster, candidate.cluster);
  const kept = sides.flatMap(({ cluster }) => writeWarnings(cluster));
  return {
    start: [...new Set(sides.flatMap(({ warnings }) => warnings))],
    result: [...new Set(kept.map(({ text }) => text))],
  };
}

/** The same members on both sides show the gate's noise, and a proxy on one side shows its cost. Both are valid questions. */
async function assertTwoClusters(baseline: RunningCluster, candidate: RunningCluster): Promise<void> {
  const [first, second] = [baseline, candidate].map(directMembers) as [string[], string[]];
  const areDifferent = first.length > 0 && second.length > 0 && first.join() !== second.join();
  if (!areDifferent || !(await areOneCluster(baseline, candidate))) return;
  throw new UsageError(
    `--baseline (${listText(first)}) and --candidate (${listText(second)}) are members of one cluster, so each write would pass through both: use two clusters, or let the gate start them, as in --baseline 3.6.18 --candidate ./bin/etcd`,
  );
}

/** The members that take the requests. Empty if a proxy or a load balancer chooses them. */
function directMembers({ endpoints, members }: RunningCluster): string[] {
  if (endpoints.filter(takesRequests).some(({ kind }) => kind !== 'voter')) return [];
  return members.flatMap(({ name, role, route }) => (role === 'voter' && route?.via === 'endpoint' ? name : []));
}

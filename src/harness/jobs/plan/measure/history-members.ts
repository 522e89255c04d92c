/** Lists the current members of a cluster from its history in Prometheus. A removed member is gone, whatever series it left. */
import { definedOf } from '../../../../common/base/defined.ts';
import type { History, MemberHistory } from '../../../measure/cluster/metrics/history.ts';
import { changeBetween } from '../../../measure/cluster/metrics/readings.ts';
import { databaseFromMetrics } from '../../../measure/cluster/running/databases.ts';
import type { MemberState } from '../../../results/run/index.ts';

/** Prometheus itself treats a sample as current for this long. */
const RECENT_S = 300;
/** A member measures the RTT to each peer every 30 s, also to one that is down. Source: etcd, rafthttp/probing_status.go. */
const PROBE_SPAN_MS = 40_000;

/** The members whose last reading still describes them. */
export function recentMembers({ members, stepS }: History): MemberHistory[] {
  const lastMs = ({ readings }: MemberHistory): number => readings.at(-1)?.atMs ?? -Infinity;
  const endMs = Math.max(...members.map(lastMs));
  return members.filter((member) => endMs - lastMs(member) <= Math.max(RECENT_S, 2 * stepS) * 1_000);
}

export function membersFromHistory(history: History): MemberState[] {
  const recent = recentMembers(history);
  const serving = recent.filter(isServing);
  // A member that lags behind has not heard of a removal yet, so the shortest list decides.
  const [peerIds] = serving
    .map(listPeers)
    .filter((ids) => ids !== undefined)
    .sort((a, b) => a.length - b.length);
  if (peerIds === undefined) return recent.map(toState);
  if (recent.some(({ id }) => id === undefined)) {
    const missing = Array.from({ length: peerIds.length - recent.length }, () => unscraped(undefined, history));
    return [...recent.map(toState), ...missing];
  }
  const current = recent.filter((member) => serving.includes(member) || peerIds.includes(member.id!));
  const missing = peerIds.filter((id) => !current.some((member) => member.id === id));
  return [...current.map(toState), ...missing.map((id) => unscraped(id, history))];
}

function isServing({ readings, scrapes }: MemberHistory): boolean {
  return scrapes.at(-1)?.isUp !== false && readings.at(-1)!.values.hasLeader !== 0;
}

/** The IDs of all members as this one sees them, including its own. Undefined if Prometheus does not store them. */
function listPeers({ id = '', readings, membership }: MemberHistory): readonly string[] | undefined {
  if (membership?.knownPeerIds?.length) return membership.knownPeerIds;
  const last = readings.at(-1)!;
  if (!Object.values(last.peers ?? {}).some(({ peerRtt }) => peerRtt)) return undefined;
  // The series of a removed peer stays until the member restarts, but no longer rises.
  const earlier = readings.findLast(({ atMs }) => last.atMs - atMs >= PROBE_SPAN_MS);
  const { peers = {} } = earlier ? changeBetween(earlier, last) : last;
  const probed = Object.entries(peers).filter(([, { peerRtt }]) => peerRtt && (peerRtt.count > 0 || !earlier));
  return [id, ...probed.map(([peerId]) => peerId)];
}

function toState({ name, id, readings, membership }: MemberHistory): MemberState {
  const database = databaseFromMetrics(readings.at(-1)!.values);
  const role = membership?.isLearner ? 'learner' : 'voter';
  return { name, role, ...definedOf({ id, version: membership?.version, database }) };
}

/** A member without recent data. */
function unscraped(id: string | undefined, { members }: History): MemberState {
  const known = id === undefined ? undefined : members.find((member) => member.id === id);
  const name = known?.name ?? (id === undefined ? 'a member without data' : `member ${id}`);
  return { name, role: known?.membership?.isLearner ? 'learner' : 'voter', ...definedOf({ id }) };
}

/**
 * Determines the identity of a member with an empty data directory, which either bootstraps a new cluster or joins one.
 *
 * As in etcd, the log of a new cluster begins with one membership change for each initial member. Members that join
 * later learn about the others from these entries.
 */
import type { ConnectionOptions } from 'node:tls';
import { errorMessage, OperationError } from '../../common/base/errors.ts';
import {
  CONF_ADD_VOTER,
  encodeConfChange,
  ENTRY_CONF_CHANGE,
  NOBODY,
  type Entry,
  type HardState,
  type MemberId,
} from '../raft/index.ts';
import type { MemberConfig } from '../config/member-config.ts';
import { clusterIdFor, memberFromJson, memberIdFor, memberToJson, type Member } from '../peer/membership.ts';
import { askPeer } from '../peer/peer-http.ts';

export interface FirstStart {
  readonly id: MemberId;
  readonly clusterId: bigint;
  /** The first entries of the log. Empty for a member that joins a running cluster. */
  readonly entries: readonly Entry[];
  readonly hardState: HardState | undefined;
}

interface FirstStartPlan {
  readonly start: FirstStart;
  /** The other members, if the log does not contain them yet. */
  readonly peers: readonly Member[];
}

/** Asks the running cluster for its members if this one joins it for the first time. */
export async function planFirstStart(
  config: MemberConfig,
  hasLog: boolean,
  tls: ConnectionOptions | undefined,
): Promise<FirstStartPlan> {
  if (config.initialClusterState === 'new' || hasLog) {
    const members = initialMembers(config.initialCluster, config.initialClusterToken);
    const own = members.find((member) => member.name === config.name)!;
    const start = { id: own.id, clusterId: initialClusterId(members), ...firstEntries(members) };
    return { start, peers: hasLog ? [] : members };
  }
  const others = [...config.initialCluster].filter(([name]) => name !== config.name).flatMap(([, urls]) => urls);
  if (others.length === 0) {
    throw new OperationError('--initial-cluster-state=existing needs the other members in --initial-cluster');
  }
  const cluster = await fetchCluster(others, tls);
  const own = findOwn(cluster, config.advertisePeerUrls);
  return {
    start: { id: own.id, clusterId: cluster.clusterId, entries: [], hardState: undefined },
    peers: cluster.members,
  };
}

/** The first members of a new cluster. */
export function initialMembers(cluster: ReadonlyMap<string, readonly string[]>, token: string): Member[] {
  return [...cluster]
    .map(([name, peerUrls]) => ({
      id: memberIdFor(peerUrls, token),
      name,
      peerUrls: [...peerUrls].sort(),
      clientUrls: [],
      isLearner: false,
    }))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
}

export function initialClusterId(members: readonly Member[]): bigint {
  return clusterIdFor(members.map((member) => member.id));
}

/** The first entries in the log of every first member. They are already committed. */
export function firstEntries(members: readonly Member[]): { entries: Entry[]; hardState: HardState } {
  const entries = members.map((member, i) =>
    confChangeEntry(1, i + 1, CONF_ADD_VOTER, member.id, memberToJson(member)),
  );
  return { entries, hardState: { term: 1, vote: NOBODY, commit: entries.length } };
}

export function confChangeEntry(term: number, index: number, type: 0 | 1, member: MemberId, context: string): Entry {
  const data = encodeConfChange({ id: 0n, type, member, context: new TextEncoder().encode(context) });
  return { type: ENTRY_CONF_CHANGE, term, index, data };
}

interface RunningCluster {
  readonly clusterId: bigint;
  readonly members: readonly Member[];
}

const ASK_TIMEOUT_MS = 5000;

/** Fetches the member list, trying each peer in turn. If none responds, the error gives the reason for each. */
async function fetchCluster(peerUrls: readonly string[], tls: ConnectionOptions | undefined): Promise<RunningCluster> {
  const reasons: string[] = [];
  for (const url of peerUrls) {
    try {
      const { status, headers, text } = await askPeer(url, '/members', { tls, timeoutMs: ASK_TIMEOUT_MS });
      if (status !== 200) throw new OperationError(`the answer has status ${status}`);
      return { clusterId: BigInt(`0x${String(headers['x-etcd-cluster-id'])}`), members: parseMembers(text) };
    } catch (error) {
      reasons.push(`${url}: ${errorMessage(error)}`);
    }
  }
  throw new OperationError(`cannot get the members of the existing cluster: ${reasons.join('; ')}`);
}

/** Splits the JSON by hand, because JSON.parse would round the IDs. */
function parseMembers(text: string): Member[] {
  const records = text.match(/\{"id":\d+[^{}]*\}/g) ?? [];
  if (records.length === 0) throw new OperationError('the answer has no members');
  return records.map((record) => memberFromJson(record).member);
}

/** The running cluster must already have a member with exactly the peer URLs of this one. */
function findOwn(cluster: RunningCluster, peerUrls: readonly string[]): Member {
  const wanted = [...peerUrls].sort().join();
  const own = cluster.members.find((member) => [...member.peerUrls].sort().join() === wanted);
  if (own === undefined) {
    throw new OperationError(
      `error validating peerURLs: no member of the existing cluster has ${wanted}; add it with etcdctl member add`,
    );
  }
  return own;
}

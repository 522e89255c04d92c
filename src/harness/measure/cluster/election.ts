/**
 * Elects the first member of a starting etcd cluster without waiting for its election timer, and without changing its flags. The
 * member gets the Raft message with which a leader hands over its role.
 * The bundled server campaigns by itself if its cluster is new or has one member.
 *
 * Source: etcd's rafthttp/http.go, and MsgTimeoutNow in etcd-io/raft.
 */
import type { Clock } from '../../../common/base/clock.ts';
import { pause } from '../../../common/platform/clock.ts';
import { writeBigVarintField } from '../../../common/wire/messages/fields.ts';
import { type HttpAccess, httpGetBytes, httpPost, READY_TIMEOUT_MS } from './http.ts';

/** Assumed: short compared with a start, but not so short that the requests slow it down. */
const RETRY_MS = 20;
const MSG_TIMEOUT_NOW = 14n;
/** The oldest version that etcd accepts from a peer. */
const PEER_VERSION = '3.0.0';

/**
 * A member ignores messages from an earlier term, so repeating one causes only a single election. A new cluster is in term 1, and
 * saved data is assumed to have seen fewer than 100 elections.
 */
export const START_TERM = { new: 1n, saved: 100n };

interface Peer {
  readonly name: string;
  readonly listenPeerUrl: string;
}

export interface Election {
  readonly members: readonly Peer[];
  readonly term: bigint;
  readonly peerTls: HttpAccess['tls'];
  readonly clock: Clock;
}

/** Asks the first member to campaign until `ready` settles. If it never does so, the election timer still elects a leader. */
export async function electWhile(ready: Promise<unknown>, { members, term, peerTls, clock }: Election): Promise<void> {
  const done = new AbortController();
  const access = { tls: peerTls, signal: done.signal };
  const ask = async (): Promise<void> => {
    // A member serves its peer port once it can vote.
    const [first] = await Promise.all(members.map((member) => identify(member, access)));
    await sendTimeoutNow(members[0]!, first!, term, access);
  };
  const asking = (async () => {
    while (!done.signal.aborted) {
      await ask().catch(() => undefined);
      await pause(clock, RETRY_MS, done.signal);
    }
  })();
  await ready.finally(() => {
    done.abort();
    return asking;
  });
}

/** Source: etcd's BootstrapTimeoutEffective. Waiting longer for a member would cost more than it saves. */
const BOOTSTRAP_TIMEOUT_MS = 1_000;

/**
 * Waits until a new member answers its peers. The next member asks it whether the cluster exists, and would wait for a timeout if
 * both were still starting.
 */
export async function awaitPeerPort(
  member: Peer,
  { peerTls, clock }: Omit<Election, 'members' | 'term'>,
): Promise<void> {
  const signal = AbortSignal.timeout(BOOTSTRAP_TIMEOUT_MS);
  while (!signal.aborted && !(await identify(member, { tls: peerTls, signal }).catch(() => undefined)))
    await pause(clock, RETRY_MS, signal);
}

interface Identity {
  readonly clusterId: string;
  readonly memberId: bigint;
}

async function identify({ name, listenPeerUrl }: Peer, access: HttpAccess): Promise<Identity> {
  const { headers, body } = await httpGetBytes(`${listenPeerUrl}/members`, READY_TIMEOUT_MS, access);
  // An ID has 64 bits, which is too many for a number.
  const listed = JSON.parse(body.toString().replace(/"id":(\d+)/g, '"id":"$1"')) as Record<string, string>[];
  return {
    clusterId: String(headers['x-etcd-cluster-id']),
    memberId: BigInt(listed.find((member) => member['name'] === name)!['id']!),
  };
}

async function sendTimeoutNow(
  { listenPeerUrl }: Peer,
  { clusterId, memberId }: Identity,
  term: bigint,
  access: HttpAccess,
): Promise<void> {
  // The first four fields of raftpb.Message: type, to, from and term.
  const fields = [MSG_TIMEOUT_NOW, memberId, memberId, term];
  const body = Buffer.alloc(64);
  const length = fields.reduce((offset, value, i) => writeBigVarintField((i + 1) << 3, value, body, offset), 0);
  const headers = { 'X-Etcd-Cluster-ID': clusterId, 'X-Server-Version': PEER_VERSION };
  await httpPost(`${listenPeerUrl}/raft`, body.subarray(0, length), READY_TIMEOUT_MS, access, headers);
}

/** Asks one endpoint what it is, and which members it leads to. */
import { ApiError, type Message } from '../../../../common/api/index.ts';
import type { EndpointKind } from '../../../rules/cluster.ts';
import { type ControlClient, type Endpoint, isConnectionDropped } from '../control/index.ts';
import { NonMemberError } from '../non-members.ts';
import type { StoredMember } from '../stored-members.ts';
import { collectByMember } from './collect.ts';
import { isAdvertised } from './urls.ts';

/** What one member says about itself. */
export interface MemberAnswer {
  readonly id: string;
  readonly clusterId: string;
  /** Undefined if this user may not call Status. Some versions allow it only for root. */
  readonly status: Message<'StatusResponse'> | undefined;
}

export interface EndpointAnswer {
  readonly endpoint: Endpoint;
  readonly kind: EndpointKind;
  /** The members that answered through this endpoint. */
  readonly members: readonly MemberAnswer[];
  /** A learner and a proxy do not list the members. */
  readonly list?: readonly StoredMember[];
  readonly error?: Error;
}

type Calls = ReturnType<ControlClient['at']>;

/** Even if all members have answered, a round-robin balancer may have those of another cluster next. */
const MIN_CONNECTIONS = 4;
/** A busy proxy seems to pick members at random, and then misses one of three with a probability of 1 in 6,000. */
const ASKS_THROUGH_PROXY = 24;

/** `control` has only this endpoint. Throws NonMemberError for kine, which supports neither the reads nor the cleanup. */
export async function askEndpoint(control: ControlClient, isSecure: boolean): Promise<EndpointAnswer> {
  const endpoint = control.endpoints[0]!;
  try {
    return await classify(control, endpoint, isSecure);
  } catch (error) {
    if (error instanceof NonMemberError || !(error instanceof Error)) throw error;
    return isLearnerError(error)
      ? { endpoint, kind: 'learner', members: [] }
      : { endpoint, kind: 'unreachable', members: [], error };
  }
}

async function classify(control: ControlClient, endpoint: Endpoint, isSecure: boolean): Promise<EndpointAnswer> {
  const first = await askMember(control);
  // Members serve this call locally, so it works without a leader.
  const listed = await control.memberList({ linearizable: false }).then(({ members }) => members, ignoreLearner);
  // Both list only themselves, without an ID. Source: etcd, server/proxy/grpcproxy; kine, pkg/server.
  if (listed !== undefined && listed.every(({ id }) => id === 0n)) {
    if (listed[0]?.name === 'kine') throw new NonMemberError({ program: 'kine', endpoint: endpoint.text });
    return { endpoint, kind: 'proxy', members: await askBehindProxy(control, first) };
  }
  const list = listed?.map(({ id, name, clientUrls, peerUrls, isLearner }) => {
    return { id: id.toString(16), name, clientUrls, peerUrls, isLearner };
  });
  const direct = { endpoint, kind: list ? 'voter' : 'learner', members: [first], ...(list && { list }) } as const;
  if (list === undefined || isAdvertised(endpoint, isSecure, first.id, list)) return direct;
  const started = list.filter(({ clientUrls }) => clientUrls.length > 0);
  let asks = 0;
  const others = await collectByMember({
    // A copy of the endpoint gets a new connection.
    ask: () => askMember(control.at({ ...endpoint, hasAnswered: true })),
    idOf: ({ id }) => id,
    isComplete: (answers) => asks++ >= MIN_CONNECTIONS && started.every(({ id }) => id === first.id || answers.has(id)),
    isDropped: isConnectionDropped,
  });
  const members = [...new Map([[first.id, first], ...others]).values()];
  return members.length > 1 ? { endpoint, kind: 'balancer', members, list } : direct;
}

/** A proxy passes each call to the next member. It does not say how many there are. */
async function askBehindProxy(control: Calls, first: MemberAnswer): Promise<MemberAnswer[]> {
  if (first.status === undefined) return [];
  let asks = 0;
  const answers = await collectByMember({
    ask: () => askMember(control),
    idOf: ({ id }) => id,
    isComplete: () => asks++ === ASKS_THROUGH_PROXY,
    isDropped: () => false,
  });
  return [...new Map([[first.id, first], ...answers]).values()].filter(({ id }) => id !== '0');
}

export async function askMember(calls: Calls): Promise<MemberAnswer> {
  const status = await calls.status({}).catch((error: unknown) => {
    if (error instanceof ApiError && error.name === 'permissionDenied') return undefined;
    throw error;
  });
  const { header } = status ?? (await calls.memberList({ linearizable: false }));
  return { id: (header?.memberId ?? 0n).toString(16), clusterId: (header?.clusterId ?? 0n).toString(16), status };
}

/** A learner serves only Status and serializable reads. It refuses a login too. Source: etcd, api/v3rpc/util.go. */
function isLearnerError(error: unknown): boolean {
  return error instanceof ApiError && error.name === 'notSupportedForLearner';
}

function ignoreLearner(error: unknown): undefined {
  if (isLearnerError(error)) return undefined;
  throw error;
}

/** Reads a running cluster. Every command that takes --endpoints starts here. */
import { definedOf } from '../../../../common/base/defined.ts';
import { OperationError } from '../../../../common/base/errors.ts';
import { hostTree, type Tree } from '../../host/index.ts';
import { type ClusterState, type EndpointState, storingMembers, takesRequests } from '../../../rules/cluster.ts';
import type { CommandTarget } from '../../../results/commands.ts';
import { connectControl, type ControlOptions, type Endpoint, endpointsOf } from '../control/index.ts';
import { NonMemberError } from '../non-members.ts';
import { askEndpoint, type EndpointAnswer } from './endpoint.ts';
import { type MemberListing, readMembers, type RunningMember } from './read-members.ts';
import { isMemberAddress } from './urls.ts';

export interface RunningCluster extends ClusterState, MemberListing {
  readonly members: readonly RunningMember[];
  readonly endpoints: readonly (EndpointState & { readonly endpoint: Endpoint })[];
  /** Has only the endpoints that take requests. */
  readonly connection: ControlOptions;
}

/** The cluster is that of the first endpoint that takes requests. Throws OperationError if none does. */
export async function readCluster(given: ControlOptions, tree: Tree = hostTree()): Promise<RunningCluster> {
  const isSecure = given.tls !== undefined;
  // A login at a learner or at another cluster fails, so each endpoint has its own.
  const clients = endpointsOf(given).map((endpoint) => connectControl({ ...given, endpoints: [endpoint] }));
  try {
    const asked = await Promise.all(clients.map((control) => askEndpoint(control, isSecure)));
    given.signal?.throwIfAborted();
    const first = asked.find(takesRequests);
    if (first === undefined) throw asked.find(({ error }) => error)?.error ?? onlyLearnersError(asked[0]!);
    const isMixed = !isSameCluster(first, first);
    const used = isMixed ? withFirstCluster(first) : first;
    const answers = asked.map((answer) => {
      if (answer === first) return used;
      return isSameCluster(answer, first) ? answer : asOtherCluster(answer);
    });
    const { members, isListComplete } = await readMembers(answers, clients[asked.indexOf(first)]!, given, tree);
    given.signal?.throwIfAborted();
    return {
      id: first.members[0]?.clusterId,
      members,
      isListComplete,
      endpoints: answers.map(({ endpoint, kind, error }) => ({
        endpoint,
        address: endpoint.text,
        kind,
        ...definedOf({ error }),
        ...(isMixed && endpoint === used.endpoint && { isMixed }),
      })),
      connection: { ...given, endpoints: answers.filter(takesRequests).map(({ endpoint }) => endpoint) },
    };
  } finally {
    for (const control of clients) control.close();
  }
}

/** Marks the target of suggested commands if they could not reach each member through it. */
export function withMemberAccess(
  target: CommandTarget,
  { members, endpoints, connection }: RunningCluster,
): CommandTarget {
  const isSecure = connection.tls !== undefined;
  const isIndirect = !endpoints
    .filter(takesRequests)
    .some(({ endpoint }) => isMemberAddress(endpoint, isSecure, members));
  const isHidden = ({ route }: RunningMember): boolean => route?.via !== 'endpoint' && route?.via !== 'advertised';
  const hasProxy = endpoints.some(({ kind }) => kind === 'proxy');
  return hasProxy || (isIndirect && storingMembers(members).some(isHidden))
    ? { ...target, hidesMembers: true }
    : target;
}

/** For a command that needs each member's own address. */
export function assertNoProxy({ endpoints }: RunningCluster): void {
  const proxy = endpoints.find(({ kind }) => kind === 'proxy');
  if (proxy !== undefined) throw new NonMemberError({ program: 'grpc-proxy', endpoint: proxy.address });
}

function onlyLearnersError({ endpoint }: EndpointAnswer): OperationError {
  return new OperationError(
    `${endpoint.text} is a learner, which serves no requests: add a voting member to --endpoints`,
  );
}

/** Clusters with the same initial flags have the same ID, so the member list must agree too. */
function isSameCluster({ members }: EndpointAnswer, { members: [reference], list }: EndpointAnswer): boolean {
  return members.every(
    ({ id, clusterId }) =>
      clusterId === (reference?.clusterId ?? clusterId) && (list?.some((member) => member.id === id) ?? true),
  );
}

/** Drops the members of other clusters, and sends all later requests to the member that answered first. */
function withFirstCluster(answer: EndpointAnswer): EndpointAnswer {
  const members = answer.members.filter((member) => isSameCluster({ ...answer, members: [member] }, answer));
  const { id: memberId } = answer.members[0]!;
  return { ...answer, members, endpoint: { ...answer.endpoint, hasAnswered: true, memberId } };
}

function asOtherCluster({ endpoint }: EndpointAnswer): EndpointAnswer {
  return { endpoint, kind: 'other-cluster', members: [] };
}

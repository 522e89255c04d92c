/**
 * Programs that answer like etcd, but are no member of a cluster. Both list only themselves, without an id.
 *
 * Source: etcd, server/proxy/grpcproxy; kine, pkg/server.
 */
import type { Message } from '../../common/api/index.ts';
import { OperationError } from '../../common/base/errors.ts';
import type { ControlClient } from './control/index.ts';

export interface StandIn {
  readonly program: 'grpc-proxy' | 'kine';
  readonly endpoint: string;
}

const REFUSALS = {
  'grpc-proxy': {
    what: 'an etcd grpc-proxy, which hides the members behind it',
    next: 'Pass the member addresses in --endpoints',
  },
  kine: {
    what: 'kine, not etcd: the Kubernetes data is stored in a SQL database',
    next: 'To test the database disk, run: etcdmark probe DIRECTORY',
  },
};

export class StandInError extends OperationError {
  readonly text: string;
  readonly next: string;

  constructor({ program, endpoint }: StandIn) {
    const { what, next } = REFUSALS[program];
    super(`${endpoint} is ${what}. ${next}`);
    this.text = `${endpoint} is ${what}`;
    this.next = next;
  }
}

type MemberList = PromiseSettledResult<Message<'MemberListResponse'>>;

/** A member answers this from its own data, so it works without a leader. */
export function askMemberLists(control: ControlClient, endpoints: readonly string[]): Promise<MemberList[]> {
  return Promise.allSettled(endpoints.map((one) => control.at(one).memberList({ linearizable: false })));
}

/** `lists` has the answer of each endpoint. One that does not tell its members counts as a member. */
export function findStandIns(endpoints: readonly string[], lists: readonly MemberList[]): StandIn[] {
  return lists.flatMap((list, i): StandIn[] => {
    const members = list.status === 'fulfilled' ? list.value.members : [];
    if (members.length === 0 || members.some(({ id }) => id !== 0n)) return [];
    return [{ program: members[0]!.name === 'kine' ? 'kine' : 'grpc-proxy', endpoint: endpoints[i]! }];
  });
}

/** The endpoints that are a grpc-proxy. Throws for kine, which refuses the reads and the cleanup that etcdmark needs. */
export async function findProxies(control: ControlClient): Promise<string[]> {
  const endpoints = control.endpoints.map(({ text }) => text);
  const standIns = findStandIns(endpoints, await askMemberLists(control, endpoints));
  const kine = standIns.find(({ program }) => program === 'kine');
  if (kine !== undefined) throw new StandInError(kine);
  return standIns.map(({ endpoint }) => endpoint);
}

/** The proxy answers serializable reads from a cache that writes at the members do not clear. */
export function withoutCache(control: Pick<ControlClient, 'range' | 'watch'>): Pick<ControlClient, 'range' | 'watch'> {
  return {
    range: (request, options) => control.range({ ...request, serializable: false }, options),
    watch: (options) => control.watch(options),
  };
}

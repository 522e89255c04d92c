/** etcdserverpb.Cluster: lists, adds, removes, updates and promotes members. */
import { ApiError, apiError, METHODS, type Message } from '../../common/api/index.ts';
import {
  CONF_ADD_LEARNER,
  CONF_ADD_VOTER,
  CONF_REMOVE,
  CONF_UPDATE,
  type ConfChangeType,
  type MemberId,
} from '../raft/index.ts';
import type { UnaryCall } from '../../common/wire/grpc/call.ts';
import type { GrpcServer } from '../../common/wire/grpc/server.ts';
import type { Timer } from '../../common/base/clock.ts';
import { UsageError } from '../../common/base/errors.ts';
import { parseUrl } from '../config/values.ts';
import { memberToJson, memberIdFor, type Member as ClusterMember, quorum } from '../peer/membership.ts';
import type { Member } from '../member/member.ts';
import type { ConfChangeWaiter } from '../member/membership-changes.ts';
import { requestTimeoutMs } from '../member/parts.ts';
import { catchApiErrors, PEER_OPERATIONS, type LeaderRequests } from '../member/forwarding.ts';
import { respond, failCall, serveUnary } from './serving.ts';

/** A member counts as connected after this time without an interruption. In etcd: HealthInterval. */
const HEALTHY_AFTER_MS = 5000;
/** A learner can be promoted when it has this share of the leader's log. In etcd: readyPercent. */
const READY_SHARE = 0.9;

export function registerCluster(server: GrpcServer, member: Member, leaderRequests: LeaderRequests): void {
  const { membership, settings } = member.parts;
  const { access } = member;

  serveUnary(server, member, METHODS.memberList, (request, call) => {
    const reply = (): void => {
      access.checkUser(call);
      respond(call, member, 'MemberListResponse', 0, { members: listed(member) });
    };
    const fail = (error: ApiError): void => failCall(call, error);
    if (!request.linearizable) reply();
    else member.linearize((error) => (error === undefined ? catchApiErrors(fail, reply)() : fail(error)));
  });

  serveUnary(server, member, METHODS.memberAdd, (request, call) => {
    const peerUrls = checkedUrls(request.peerUrls);
    access.checkRoot(call);
    const id = memberIdFor(peerUrls, String(Math.floor(member.parts.clock.wallMs() / 1000)));
    const added: ClusterMember = { id, name: '', peerUrls, clientUrls: [], isLearner: request.isLearner };
    if (settings.strictReconfigCheck) {
      if (!request.isLearner) membership.checkStarted('add');
      // Connectivity is also checked when adding a learner, because it will be promoted later.
      checkConnected(member);
    }
    membership.checkAdd(added, settings.maxLearners);
    const type = request.isLearner ? CONF_ADD_LEARNER : CONF_ADD_VOTER;
    change(member, call, type, id, memberToJson(added), () =>
      respond(call, member, 'MemberAddResponse', 0, { member: added, members: listed(member) }),
    );
  });

  serveUnary(server, member, METHODS.memberRemove, ({ id }, call) => {
    access.checkRoot(call);
    membership.checkRemove(id);
    if (settings.strictReconfigCheck) checkRemoval(member, id);
    change(member, call, CONF_REMOVE, id, '', () =>
      respond(call, member, 'MemberRemoveResponse', 0, { members: listed(member) }),
    );
  });

  serveUnary(server, member, METHODS.memberUpdate, (request, call) => {
    access.checkRoot(call);
    membership.checkUpdate(request.id, request.peerUrls);
    // etcd accepts invalid URLs, and then crashes when it connects to them.
    const peerUrls = checkedUrls(request.peerUrls);
    const updated = { ...membership.get(request.id)!, peerUrls };
    change(member, call, CONF_UPDATE, request.id, memberToJson(updated), () =>
      respond(call, member, 'MemberUpdateResponse', 0, { members: listed(member) }),
    );
  });

  const promote = leaderRequests.register({
    code: PEER_OPERATIONS.memberPromote,
    request: 'MemberPromoteRequest',
    response: 'MemberPromoteResponse',
    answer: ({ id }: Message<'MemberPromoteRequest'>, done) => {
      const { learnerPromoteSuccesses, learnerPromoteFailures } = member.parts.metrics;
      const fail = (error: ApiError): void => {
        learnerPromoteFailures(error.message).value++;
        done(error);
      };
      const begin = catchApiErrors(fail, () => {
        membership.checkPromote(id);
        if (settings.strictReconfigCheck) membership.checkStarted('promote');
        checkCaughtUp(member, id);
        const promoted = { ...membership.get(id)!, isLearner: false };
        propose(member, CONF_ADD_VOTER, id, memberToJson(promoted, true), (error) => {
          if (error !== undefined) fail(error);
          else {
            learnerPromoteSuccesses.value++;
            done({ header: undefined, members: listed(member) });
          }
        });
      });
      begin();
    },
  });
  serveUnary(server, member, METHODS.memberPromote, (request, call) => {
    access.checkRoot(call);
    leaderRequests.ask(promote, request, (response) => {
      if (response instanceof ApiError) failCall(call, response);
      else respond(call, member, 'MemberPromoteResponse', 0, { members: response.members });
    });
  });
}

function change(
  member: Member,
  call: UnaryCall,
  type: ConfChangeType,
  id: MemberId,
  context: string,
  reply: () => void,
): void {
  propose(member, type, id, context, (error) => {
    if (error === undefined) reply();
    else failCall(call, error);
  });
}

/** Proposes a membership change and waits until it is applied. Retries, because raft accepts only one at a time. */
function propose(member: Member, type: ConfChangeType, id: MemberId, context: string, done: ConfChangeWaiter): void {
  const { clock, settings } = member.parts;
  let isDone = false;
  let retry: Timer | undefined;
  const finish: ConfChangeWaiter = (error) => {
    if (isDone) return;
    isDone = true;
    timer.cancel();
    retry?.cancel();
    done(error);
  };
  const changeId = member.changes.register(finish);
  // A follower does not learn that the leader has refused a change.
  const timer = clock.after(requestTimeoutMs(settings), () => {
    member.changes.forget(changeId);
    finish(apiError('timeout'));
  });
  const change = { id: changeId, type, member: id, context: Buffer.from(context) };
  const attempt = (): void => {
    const { kind } = member.proposeConfChange(change);
    if (kind === 'dropped' && !isDone) retry = clock.after(settings.heartbeatMs, attempt);
  };
  attempt();
}

function listed(member: Member): Message<'Member'>[] {
  return member.parts.membership.list().map(({ id, name, peerUrls, clientUrls, isLearner }) => ({
    id,
    name,
    peerUrls: [...peerUrls],
    clientUrls: [...clientUrls],
    isLearner,
  }));
}

function checkedUrls(urls: readonly string[]): string[] {
  try {
    if (urls.length === 0) throw new UsageError('no URL');
    return urls.map((url) => parseUrl('peer-urls', url).href).sort();
  } catch {
    throw apiError('badMemberUrls');
  }
}

function isConnected(member: Member, id: MemberId): boolean {
  if (id === member.parts.id) return true;
  const sinceMs = member.parts.transport.activeSinceMs(id);
  return sinceMs !== undefined && member.parts.clock.nowMs() - sinceMs >= HEALTHY_AFTER_MS;
}

/** The connected voters must be a quorum even while the new member is not running yet. */
function checkConnected(member: Member): void {
  const voters = member.parts.membership.voters();
  if (voters.length === 1) return;
  const connected = voters.filter(({ id }) => isConnected(member, id)).length;
  if (connected < quorum(voters.length + 1)) throw apiError('unhealthy');
}

function checkRemoval(member: Member, id: MemberId): void {
  const { membership, transport } = member.parts;
  const target = membership.get(id);
  // Removing a learner or a voter that is already down never costs the quorum.
  if (target?.isLearner === true) return;
  membership.checkStarted('remove', id);
  if (id !== member.parts.id && transport.activeSinceMs(id) === undefined) return;
  const voters = membership.voters();
  const connected = voters.filter((voter) => isConnected(member, voter.id)).length;
  if (voters.length > 1 && connected - 1 < quorum(voters.length - 1)) throw apiError('unhealthy');
}

function checkCaughtUp(member: Member, id: MemberId): void {
  const { progress, lastIndex } = member.parts.raft.status();
  const match = progress.get(id)?.match ?? 0;
  if (match < READY_SHARE * lastIndex) throw apiError('learnerNotReady');
}

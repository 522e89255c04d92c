/** etcdserverpb.Lease. Leases are granted and revoked through the log. The leader renews them and knows their remaining time. */
import { ApiError, apiError, DecodeError, METHODS, type Message, type MessageName } from '../../common/api/index.ts';
import { MAX_LEASE_TTL_S } from '../mvcc/index.ts';
import type { Call, StreamCall } from '../../common/wire/grpc/call.ts';
import type { GrpcServer } from '../../common/wire/grpc/server.ts';
import { codecs, encodeHeader } from '../../common/wire/messages/index.ts';
import { checkLeaseKeys } from '../auth/permissions.ts';
import type { AlarmRaiser } from '../member/alarm-raiser.ts';
import type { LeaseKeeper } from '../member/lease-keeper.ts';
import type { Member } from '../member/member.ts';
import {
  catchApiErrors,
  PEER_OPERATIONS,
  type ForwardDone,
  type LeaderRequests,
  type PeerOperation,
} from '../member/forwarding.ts';
import { MonitoredStream, type LeaderMonitor } from './leader-monitor.ts';
import { awaitLogin, respond, checkCall, failCall, serveUnary, whenApplied } from './serving.ts';

export interface LeaseServices {
  readonly member: Member;
  readonly keeper: LeaseKeeper;
  readonly alarms: AlarmRaiser;
  readonly leaderRequests: LeaderRequests;
  readonly monitor: LeaderMonitor;
}

export function registerLease(server: GrpcServer, services: LeaseServices): void {
  const { member, keeper, alarms, leaderRequests, monitor } = services;
  const { access } = member;
  const renew = leaderRequests.register(renewal(member));
  const times = leaderRequests.register(timeToLive(member));

  serveUnary(server, member, METHODS.leaseGrant, (request, call) => {
    if (alarms.refuses({ leaseGrant: request }, (error) => failCall(call, error))) return;
    access.checkUser(call);
    if (request.ttl > MAX_LEASE_TTL_S) throw apiError('leaseTtlTooLarge');
    const id = request.id === 0n ? keeper.newLeaseId() : request.id;
    const waiter = whenApplied(call, (response) => {
      const { ttl } = response as Message<'LeaseGrantResponse'>;
      respond(call, member, 'LeaseGrantResponse', member.store.currentRevision, { id, ttl });
    });
    const encoded = codecs.LeaseGrantRequest.encode({ id, ttl: request.ttl });
    member.propose('leaseGrant', encoded, waiter, access.callerOf(call));
  });

  serveUnary(server, member, METHODS.leaseRevoke, (_request, call) => {
    const reply = (): void => respond(call, member, 'LeaseRevokeResponse', member.store.currentRevision, {});
    access.checkUser(call);
    member.propose('leaseRevoke', call.request, whenApplied(call, reply), access.callerOf(call));
  });

  serveUnary(server, member, METHODS.leaseTimeToLive, (request, call) => {
    access.checkUser(call);
    if (request.keys) checkKeys(member, call, 'read', [request.id]);
    const { revision } = member.auth;
    leaderRequests.ask(times, request, (response) => {
      if (response instanceof ApiError) failCall(call, response);
      else if (request.keys && member.auth.revision !== revision) failCall(call, apiError('authRevisionOld'));
      else respond(call, member, 'LeaseTimeToLiveResponse', member.store.currentRevision, withoutHeader(response));
    });
  });

  serveUnary(server, member, METHODS.leaseLeases, (_request, call) => {
    const ids = member.store.lessor.list();
    access.checkUser(call);
    checkKeys(member, call, 'read', ids);
    const leases = ids.map((id) => ({ id }));
    respond(call, member, 'LeaseLeasesResponse', member.store.currentRevision, { leases });
  });

  server.stream(METHODS.leaseKeepAlive.path, (call) => keepAliveStream(call, member, leaderRequests, renew, monitor));
}

function keepAliveStream(
  call: StreamCall,
  member: Member,
  leaderRequests: LeaderRequests,
  renew: PeerOperation<'LeaseKeepAliveRequest', 'LeaseKeepAliveResponse'>,
  monitor: LeaderMonitor,
): void {
  const stream = new MonitoredStream(call, monitor);
  let isHalfClosed = false;
  // etcd answers in the order of the requests, and clients may rely on it.
  const responses = new ResponsesInOrder();
  const endWhenDone = (): void => {
    if (!isHalfClosed || !responses.isEmpty || stream.isEnded) return;
    stream.end();
    call.end();
  };
  try {
    checkCall(member, call);
  } catch (error) {
    stream.fail(error);
    return;
  }
  awaitLogin(member, call);
  call.onHalfClose(() => {
    isHalfClosed = true;
    endWhenDone();
  });
  call.onMessage((bytes) => {
    if (stream.isEnded) return;
    let request: Message<'LeaseKeepAliveRequest'>;
    try {
      request = codecs.LeaseKeepAliveRequest.decode(bytes);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      member.parts.metrics.streamReceiveFailures('lease-keepalive').value++;
      stream.fail(error);
      return;
    }
    // As in etcd, the header has the revision before the renewal.
    const header = encodeHeader(member.headerPrefix, member.store.currentRevision, member.term);
    const reply = responses.next();
    try {
      member.access.checkUser(call);
      checkKeys(member, call, 'write', [request.id]);
    } catch (error) {
      reply(() => stream.fail(error));
      return;
    }
    leaderRequests.ask(renew, request, (response) => {
      reply(() => {
        if (stream.isEnded) return;
        if (response instanceof ApiError) stream.fail(response);
        else {
          call.send(codecs.LeaseKeepAliveResponse.encode({ header, id: request.id, ttl: response.ttl }));
          endWhenDone();
        }
      });
    });
  });
}

/** The user must have permission for all keys that are attached to the leases. */
function checkKeys(member: Member, call: Call, access: 'read' | 'write', leases: readonly bigint[]): void {
  const { auth, store } = member;
  if (!auth.isEnabled) return;
  const caller = member.access.callerOf(call);
  for (const id of leases) checkLeaseKeys(auth, store.lessor, caller, access, id);
}

/**
 * A renewal is not written to the log. Only the clock of the leader counts. An old leader may not know that there is a new one.
 * So it only renews a lease if a quorum has confirmed its leadership recently. And it only says that a lease does not exist
 * after a quorum has confirmed its leadership again, because the new leader may have granted that lease.
 */
function renewal(member: Member): PeerOperation<'LeaseKeepAliveRequest', 'LeaseKeepAliveResponse'> {
  const renew = (id: bigint, done: ForwardDone<'LeaseKeepAliveResponse'>, isConfirmed: boolean): void => {
    const { ttlS, clearCheckpoint } = member.store.lessor.renew(id, member.parts.clock.nowMs());
    if (ttlS === 0 && !isConfirmed) {
      member.assurance.confirm(
        done,
        catchApiErrors(done, () => renew(id, done, true)),
      );
      return;
    }
    const reply = (): void => {
      if (ttlS > 0) member.parts.metrics.leasesRenewed.value++;
      done({ header: undefined, id, ttl: ttlS });
    };
    if (!clearCheckpoint) {
      reply();
      return;
    }
    // Clear the lease's TTL checkpoint before replying. Otherwise a new leader would restore the old remaining TTL.
    const request = codecs.LeaseCheckpointRequest.encode({ checkpoints: [{ id, remainingTtl: 0 }] });
    member.propose('leaseCheckpoint', request, { applied: reply, failed: done });
  };
  return {
    code: PEER_OPERATIONS.leaseRenew,
    request: 'LeaseKeepAliveRequest',
    response: 'LeaseKeepAliveResponse',
    answer: ({ id }, done) => {
      const begin = catchApiErrors(done, () => renew(id, done, false));
      if (isBehind(member)) member.assurance.confirm(done, begin);
      else member.assurance.whenRecent(done, begin);
    },
  };
}

function timeToLive(member: Member): PeerOperation<'LeaseTimeToLiveRequest', 'LeaseTimeToLiveResponse'> {
  const reply = (
    { id, keys }: Message<'LeaseTimeToLiveRequest'>,
    done: ForwardDone<'LeaseTimeToLiveResponse'>,
    isConfirmed: boolean,
  ): void => {
    const { lessor } = member.store;
    const times = lessor.timesOf(id, member.parts.clock.nowMs());
    if ((times === undefined || isBehind(member)) && !isConfirmed) {
      member.assurance.confirm(
        done,
        catchApiErrors(done, () => reply({ id, keys }, done, true)),
      );
      return;
    }
    done({
      header: undefined,
      id,
      ttl: times?.remainingS ?? -1,
      grantedTtl: times?.grantedTtlS ?? 0,
      keys: keys && times !== undefined ? lessor.keysOf(id) : [],
    });
  };
  return {
    code: PEER_OPERATIONS.leaseTimes,
    request: 'LeaseTimeToLiveRequest',
    response: 'LeaseTimeToLiveResponse',
    answer: (request, done) => reply(request, done, false),
  };
}

/**
 * Followers with faster disks can commit and acknowledge a revocation before the leader applies it. A confirmation waits for that.
 * Source: etcd, waitAppliedIndex in LeaseRenew and LeaseTimeToLive.
 */
function isBehind(member: Member): boolean {
  return member.unappliedEntries > 0;
}

function withoutHeader<M extends MessageName>(message: Message<M>): Omit<Message<M>, 'header'> {
  const { header: _header, ...rest } = message as Message<M> & { header: unknown };
  return rest;
}

/** Sends the responses of one stream in the order of the requests. */
class ResponsesInOrder {
  /** For each open request, a function that sends its response. Undefined while there is no response. */
  readonly #waiting: { send: (() => void) | undefined }[] = [];

  get isEmpty(): boolean {
    return this.#waiting.length === 0;
  }

  /** Adds a request. Call the returned function with the function that sends the response. */
  next(): (send: () => void) => void {
    const request: { send: (() => void) | undefined } = { send: undefined };
    this.#waiting.push(request);
    return (send) => {
      request.send = send;
      for (let first = this.#waiting[0]; first?.send !== undefined; first = this.#waiting[0]) {
        this.#waiting.shift();
        first.send();
      }
    };
  }
}

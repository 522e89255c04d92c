/**
 * What all handlers have in common: decoding requests, checking calls, and sending responses and errors.
 *
 * A handler throws `ApiError` for everything that etcd refuses. `failCall` turns it into the status of the call.
 */
import { isUtf8 } from 'node:buffer';
import { ApiError, apiError, DecodeError, GrpcCode, type Message, type MessageName } from '../../common/api/index.ts';
import type { Applied } from '../mvcc/index.ts';
import { NOBODY } from '../raft/index.ts';
import type { Call, StreamCall, UnaryCall } from '../../common/wire/grpc/call.ts';
import type { GrpcServer } from '../../common/wire/grpc/server.ts';
import { codecs, encodeHeader, type Codec } from '../../common/wire/messages/index.ts';
import type { ProposalWaiter } from '../member/proposals.ts';
import type { Member } from '../member/member.ts';

export interface UnaryMethod<Q extends MessageName> {
  readonly path: string;
  readonly request: Q;
}

/** Registers a unary method. `allowLearner` says which requests a learner may answer. By default it answers none. */
export function serveUnary<Q extends MessageName>(
  server: GrpcServer,
  member: Member,
  method: UnaryMethod<Q>,
  handle: (request: Message<Q>, call: UnaryCall) => void,
  allowLearner: (request: Message<Q>) => boolean = () => false,
): void {
  const codec = codecs[method.request] as Codec<Q>;
  const answer = (call: UnaryCall): void => {
    try {
      const request = codec.decode(call.request);
      call.subject = request;
      checkCall(member, call, member.isLearner && allowLearner(request));
      handle(request, call);
    } catch (error) {
      failCall(call, error);
    }
  };
  server.unary(method.path, (call) => {
    if (!member.access.isBehind(call)) {
      answer(call);
      return;
    }
    call.keepRequest();
    // Wait until this member has applied the login. If the wait fails, the token check rejects the call.
    member.linearize(() => answer(call));
  });
}

/** Holds back the messages of a new stream until this member has applied the login of its user. */
export function awaitLogin(member: Member, call: StreamCall): void {
  if (!member.access.isBehind(call)) return;
  call.pause();
  member.linearize(() => call.resume());
}

/** Makes the checks that etcd makes for every call, in the same order. Clients can ask to fail if there is no leader. */
export function checkCall(member: Member, call: Call, allowLearner = false): void {
  if (member.isLearner && !allowLearner) throw apiError('notSupportedForLearner');
  const version = call.metadata.get('client-api-version');
  if (version !== undefined && NOT_ASCII.test(version) && !isUtf8(Buffer.from(version, 'latin1'))) {
    throw apiError('invalidClientApiVersion');
  }
  if (member.leader === NOBODY && call.metadata.get('hasleader') === 'true') throw apiError('noLeader');
}

const NOT_ASCII = /[\x80-\xff]/;

/** Ends a call with the status of an API error. Other errors are bugs, so they are thrown again. */
export function failCall(call: Call, error: unknown): void {
  if (error instanceof ApiError) call.fail(error.code, error.message);
  else if (error instanceof DecodeError) {
    call.fail(GrpcCode.INTERNAL, `grpc: error unmarshalling request: ${error.message}`);
  } else throw error;
}

/** Sends a response with a header, which has the IDs of the member and the cluster, the term and the revision. */
export function respond<A extends MessageName>(
  call: UnaryCall,
  member: Member,
  name: A,
  revision: number,
  fields: Omit<Parameters<Codec<A>['encode']>[0], 'header'>,
): void {
  const codec = codecs[name] as unknown as Codec<MessageName>;
  const header = encodeHeader(member.headerPrefix, revision, member.term);
  call.respond(codec.encode({ ...fields, header }));
}

/** Waits until a proposal is applied. `reply` must send the response. */
export function whenApplied(
  call: UnaryCall,
  reply: (response: NonNullable<Applied['response']>) => void,
): ProposalWaiter<Applied> {
  return {
    applied: ({ error, response }) => {
      if (error !== undefined) call.fail(error.code, error.message);
      else if (response !== undefined) reply(response);
      else call.fail(GrpcCode.INTERNAL, 'the entry was applied without a response');
    },
    failed: (error) => call.fail(error.code, error.message),
  };
}

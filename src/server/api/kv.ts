/** etcdserverpb.KV: Range, RangeStream, Put, DeleteRange, Txn and Compact. */
import {
  GrpcCode,
  METHODS,
  type ApiError,
  type DeleteRangeResponse,
  type PutResponse,
  type RangeRequest,
} from '../../common/api/index.ts';
import {
  checkDeleteRangeRequest,
  checkPutRequest,
  checkRangeRequest,
  checkTxnRequest,
  isReadOnlyTxn,
  isSerializableTxn,
  type Applied,
} from '../mvcc/index.ts';
import type { Call, UnaryCall } from '../../common/wire/grpc/call.ts';
import type { GrpcServer } from '../../common/wire/grpc/server.ts';
import {
  codecs,
  deleteRangeResponseSize,
  putResponseSize,
  writeDeleteRangeResponse,
  writePutResponse,
} from '../../common/wire/messages/index.ts';
import type { ProposalWaiter } from '../member/proposals.ts';
import type { AlarmRaiser } from '../member/alarm-raiser.ts';
import { checkTxn } from '../auth/permissions.ts';
import type { CompactionDriver } from '../member/compaction.ts';
import type { Member } from '../member/member.ts';
import { checkRangeStreamRequest, RangeStream } from './range-stream.ts';
import { LongResponses } from './long-responses.ts';
import { RangeResponses, TxnResponses } from './read-responses.ts';
import { ResponseBudget } from './response-budget.ts';
import { awaitLogin, checkCall, respond, failCall, serveUnary, whenApplied } from './serving.ts';

export interface KvServices {
  readonly member: Member;
  readonly compaction: CompactionDriver;
  readonly alarms: AlarmRaiser;
}

export function registerKv(server: GrpcServer, { member, compaction, alarms }: KvServices): void {
  const long = new LongResponses(member, new ResponseBudget(server.queued));
  const ranges = new RangeResponses(member, long);
  const txns = new TxnResponses(member, long);
  serveUnary(
    server,
    member,
    METHODS.range,
    (request, call) => {
      checkRangeRequest(request);
      const read = (): void => {
        member.access.checkRead(call, request.key, request.rangeEnd);
        ranges.respond(request, call);
      };
      if (request.serializable) read();
      else linearized(member, call, read);
    },
    (request) => request.serializable,
  );

  server.stream(METHODS.rangeStream.path, (call) => {
    let hasRequest = false;
    const read = (request: RangeRequest): void => {
      member.access.checkRead(call, request.key, request.rangeEnd);
      new RangeStream(member, long, request, call).start();
    };
    awaitLogin(member, call);
    call.onMessage((bytes) => {
      if (hasRequest) return;
      hasRequest = true;
      try {
        checkCall(member, call);
        const request = codecs.RangeRequest.decode(bytes);
        checkRangeStreamRequest(request);
        if (request.serializable) read(request);
        else linearized(member, call, () => read(request));
      } catch (error) {
        failCall(call, error);
      }
    });
    call.onHalfClose(() => {
      if (!hasRequest) call.fail(GrpcCode.INTERNAL, 'the request has no message');
    });
  });

  serveUnary(server, member, METHODS.put, (request, call) => {
    checkPutRequest(request);
    if (alarms.refuses({ put: request }, (error) => failCall(call, error))) return;
    member.propose('put', call.request, new PutWaiter(call, member), member.access.callerOf(call));
  });

  serveUnary(server, member, METHODS.deleteRange, (request, call) => {
    checkDeleteRangeRequest(request);
    const waiter = whenApplied(call, (response) => {
      const { header, deleted, prevKvs } = response as DeleteRangeResponse<Uint8Array>;
      const { headerPrefix: prefix, term } = member;
      const revision = header?.revision ?? 0;
      call.respondWith(deleteRangeResponseSize(prefix, revision, term, deleted, prevKvs), (into, offset) =>
        writeDeleteRangeResponse(prefix, revision, term, deleted, prevKvs, into, offset),
      );
    });
    member.propose('deleteRange', call.request, waiter, member.access.callerOf(call));
  });

  serveUnary(server, member, METHODS.txn, (request, call) => {
    checkTxnRequest(request, member.parts.settings.maxTxnOperations);
    if (!isReadOnlyTxn(request)) {
      if (alarms.refuses({ txn: request }, (error) => failCall(call, error))) return;
      const waiter = whenApplied(call, (response) => txns.applied(response, call));
      member.propose('txn', call.request, waiter, member.access.callerOf(call));
      return;
    }
    // Copy the values: the transaction may run in a later event loop turn, when the request buffer is no longer valid.
    for (const compare of request.compare) compare.value &&= Buffer.from(compare.value);
    const read = (): void => {
      const { access, auth, store } = member;
      if (auth.isEnabled) checkTxn(auth, store.lessor, access.callerOf(call), request);
      txns.read(request, call);
    };
    if (isSerializableTxn(request)) read();
    else linearized(member, call, read);
  });

  serveUnary(server, member, METHODS.compact, (request, call) => {
    member.access.checkRoot(call);
    const reply = (): void => respond(call, member, 'CompactionResponse', member.store.currentRevision, {});
    member.propose('compaction', call.request, {
      applied: ({ error }) => {
        // As in etcd, a physical compaction of an already compacted revision waits for the compaction in progress.
        const finish = (): void => (error === undefined ? reply() : call.fail(error.code, error.message));
        const mustWait = request.physical && (error === undefined || error.name === 'compacted');
        if (mustWait) compaction.whenFinished(finish);
        else finish();
      },
      failed: (error) => call.fail(error.code, error.message),
    });
  });
}

/** Responds to a Put once it is applied. A class avoids allocating closures for the most frequent write. */
class PutWaiter implements ProposalWaiter<Applied> {
  readonly #call: UnaryCall;
  readonly #member: Member;

  constructor(call: UnaryCall, member: Member) {
    this.#call = call;
    this.#member = member;
  }

  applied({ error, response }: Applied): void {
    if (error !== undefined) {
      this.#call.fail(error.code, error.message);
      return;
    }
    const { header, prevKv } = response as PutResponse<Uint8Array>;
    const { headerPrefix: prefix, term } = this.#member;
    const revision = header?.revision ?? 0;
    this.#call.respondWith(putResponseSize(prefix, revision, term, prevKv), (into, offset) =>
      writePutResponse(prefix, revision, term, prevKv, into, offset),
    );
  }

  failed(error: ApiError): void {
    this.#call.fail(error.code, error.message);
  }
}

function linearized(member: Member, call: Call, read: () => void): void {
  member.linearize((error) => {
    if (error !== undefined) {
      call.fail(error.code, error.message);
      return;
    }
    if (call.cancelled) {
      // The client has canceled and will not see this status, but the server must still finish the call.
      call.fail(GrpcCode.CANCELLED, 'context canceled');
      return;
    }
    try {
      read();
    } catch (thrown) {
      failCall(call, thrown);
    }
  });
}

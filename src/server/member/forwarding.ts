/**
 * Requests that one member forwards to another. Most of them only the leader can answer.
 *
 *     request  := u8 operation, encoded request message
 *     response := u8 0, encoded response message | u8 1, u8 gRPC code, text of the error
 */
import type { Timer } from '../../common/base/clock.ts';
import {
  ApiError,
  apiError,
  apiErrorFrom,
  DecodeError,
  type GrpcCode,
  type Message,
  type MessageName,
} from '../../common/api/index.ts';
import { NOBODY, type MemberId } from '../raft/index.ts';
import { codecs, type Codec } from '../../common/wire/messages/index.ts';
import type { Member } from './member.ts';
import { requestTimeoutMs } from './parts.ts';

/** The operations and their numbers in a request. A number is never used again for another operation. */
export const PEER_OPERATIONS = { leaseRenew: 1, leaseTimes: 2, memberPromote: 3, hashKV: 4 } as const;

/** Receives the response to a forwarded request, or its error. */
export type ForwardDone<A extends MessageName> = (answer: Message<A> | ApiError) => void;

/** How one kind of request is answered. */
export interface PeerOperation<Q extends MessageName, A extends MessageName> {
  readonly code: (typeof PEER_OPERATIONS)[keyof typeof PEER_OPERATIONS];
  /** Whether any member can serve this operation, not only the leader. */
  readonly anyMember?: boolean;
  readonly request: Q;
  readonly response: A;
  answer(request: Message<Q>, done: ForwardDone<A>): void;
}

/** Returns `work` with its API errors caught and passed to `failed`. */
export function catchApiErrors(failed: (error: ApiError) => void, work: () => void): () => void {
  return () => {
    try {
      work();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      failed(error);
    }
  };
}

/** The retry interval while there is no leader. etcd waits for the same time after a failed attempt. */
const RETRY_MS = 50;

const OK = 0;
const FAILED = 1;

type AnyOperation = PeerOperation<MessageName, MessageName>;

export class LeaderRequests {
  readonly #member: Member;
  readonly #waiting = new Set<Timer>();
  readonly #operations = new Map<number, AnyOperation>();

  constructor(member: Member) {
    this.#member = member;
  }

  register<Q extends MessageName, A extends MessageName>(operation: PeerOperation<Q, A>): PeerOperation<Q, A> {
    this.#operations.set(operation.code, operation);
    return operation;
  }

  /** Answers the request here if this member leads. Otherwise asks the leader, and waits for one if there is none. */
  ask<Q extends MessageName, A extends MessageName>(
    operation: PeerOperation<Q, A>,
    request: Message<Q>,
    done: ForwardDone<A>,
  ): void {
    const { clock, settings } = this.#member.parts;
    const untilMs = clock.nowMs() + requestTimeoutMs(settings);
    const attempt = (): void => {
      const { isLeader, leader } = this.#member;
      const leftMs = untilMs - clock.nowMs();
      if (isLeader) operation.answer(request, done);
      else if (leader !== NOBODY) this.askMember(leader, operation, request, leftMs, retry);
      else if (leftMs > 0) this.#later(Math.min(RETRY_MS, leftMs), attempt);
      else done(apiError('noLeader'));
    };
    /** The other member may have lost the leadership before it got the request. */
    const retry: ForwardDone<A> = (response) => {
      const leftMs = untilMs - clock.nowMs();
      const hasLostLeadership = response instanceof ApiError && response.name === 'notLeader';
      if (hasLostLeadership && leftMs > 0) this.#later(Math.min(RETRY_MS, leftMs), attempt);
      else done(response);
    };
    attempt();
  }

  stop(): void {
    for (const timer of this.#waiting) timer.cancel();
    this.#waiting.clear();
  }

  #later(delayMs: number, work: () => void): void {
    const timer = this.#member.parts.clock.after(delayMs, () => {
      this.#waiting.delete(timer);
      work();
    });
    this.#waiting.add(timer);
  }

  /** Forwards the request to the member `to`. */
  askMember<Q extends MessageName, A extends MessageName>(
    to: MemberId,
    operation: PeerOperation<Q, A>,
    request: Message<Q>,
    timeoutMs: number,
    done: ForwardDone<A>,
  ): void {
    const encoded = (codecs[operation.request] as unknown as Codec<Q>).encode(request as never);
    const frame = Buffer.concat([Buffer.of(operation.code), encoded]);
    this.#member.parts.transport.forward(to, frame, timeoutMs, (response) => {
      if (response === undefined) done(apiError('timeout'));
      else if (response[0] === OK) done(decoded(operation.response, response) ?? apiError('timeout'));
      else done(apiErrorFrom(response[1] as GrpcCode, Buffer.from(response.subarray(2)).toString()));
    });
  }

  /** Answers a request from another member. */
  onForward(frame: Uint8Array, answer: (response: Uint8Array) => void): void {
    const operation = this.#operations.get(frame[0] ?? 0);
    const fail = (error: ApiError): void =>
      answer(Buffer.concat([Buffer.of(FAILED, error.code), Buffer.from(error.message)]));
    if (operation === undefined) {
      fail(apiError('unknownMethod'));
      return;
    }
    if (!this.#member.isLeader && operation.anyMember !== true) {
      fail(apiError('notLeader'));
      return;
    }
    const request = decoded(operation.request, frame);
    if (request === undefined) {
      fail(apiError('unknownMethod'));
      return;
    }
    operation.answer(request, (response) => {
      if (response instanceof ApiError) fail(response);
      else answer(Buffer.concat([Buffer.of(OK), (codecs[operation.response] as Codec<MessageName>).encode(response)]));
    });
  }
}

/** The message after the first byte. Undefined if it cannot be read: without TLS, anyone can send bytes to the peer port. */
function decoded<M extends MessageName>(name: M, bytes: Uint8Array): Message<M> | undefined {
  try {
    return (codecs[name] as unknown as Codec<M>).decode(bytes, 1);
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

/**
 * Schedules long read responses. They are encoded in pieces, over several turns of the event loop, so that heartbeats and other
 * clients do not have to wait. A response that exceeds the memory budget is then sent at the pace of its client.
 */
import { ApiError, apiError, GrpcCode, type RangeRequest } from '../../common/api/index.ts';
import type { Timer } from '../../common/base/clock.ts';
import type { PacedCall } from '../../common/wire/grpc/call.ts';
import type { MessagePart } from '../../common/wire/messages/index.ts';
import type { Member } from '../member/member.ts';
import type { Store } from '../mvcc/index.ts';
import { PacedMessage } from './paced-message.ts';
import type { BudgetShare, ResponseBudget } from './response-budget.ts';
import { failCall } from './serving.ts';

/**
 * The time that all long responses together may take in one turn. With 4 ms, ranges of 10,000 keys were not faster, but the
 * p99 of writes was 25 % higher. A write takes several turns. Measured with `npm run bench -- server --only stalls`.
 */
const SLICE_MS = 1;
/** The largest message. Source: etcd server/etcdserver/api/v3rpc/grpc.go, maxSendBytes. */
const MAX_MESSAGE_BYTES = 2 ** 31 - 1;
/**
 * The interval between checks for stalled clients. A response that makes no progress between two checks stops delaying
 * compactions. Two intervals fit into etcdctl's default timeout of 5 s, so `compact --physical` still succeeds.
 */
const STALL_CHECK_MS = 2000;

export interface LongResponse {
  readonly call: PacedCall;
  /** The store that the response reads from. A snapshot from the leader replaces the member's store. */
  readonly store: Store;
  readonly share: BudgetShare;
  /** The length of the message so far. */
  readonly bytes: number;
  /** Reads and encodes the next piece. True if it was the last one. Errors end the call. */
  readNext(): boolean;
  /** Returns the parts of the encoded response. Call after `readNext` has returned true. */
  takeParts(): MessagePart[];
  /** The range requests, each pinned to a revision, with which the response's KeyValues can be read again. */
  listRanges(): RangeRequest[];
  /** Called when the whole response message has been queued on the gRPC call. */
  onSent(): void;
  /** Stops reading and discards the encoded bytes. */
  stop(): void;
  /** Starts again with the current store of the member. */
  restart(): void;
}

interface Job {
  readonly response: LongResponse;
  paced: PacedMessage | undefined;
  stallTimer: Timer | undefined;
  hasProgressed: boolean;
}

export class LongResponses {
  readonly budget: ResponseBudget;
  readonly #member: Member;
  /** The response in progress for each call. Undefined for a stream that is between two messages. */
  readonly #jobs = new WeakMap<PacedCall, Job | undefined>();
  /** The jobs that are not blocked on their clients, in round-robin order. */
  #runnable: Job[] = [];
  #isScheduled = false;

  constructor(member: Member, budget: ResponseBudget) {
    this.#member = member;
    this.budget = budget;
  }

  /** Reads the rest of a response in later turns, and sends it. */
  add(response: LongResponse): void {
    const job = this.#open(response);
    if (!response.call.cancelled) this.#enqueue(job);
  }

  /** Sends a response whose last piece was read in this turn. */
  send(response: LongResponse): void {
    const job = this.#open(response);
    if (!response.call.cancelled && this.#startSending(job)) this.#enqueue(job);
  }

  #open(response: LongResponse): Job {
    const { call } = response;
    const job: Job = { response, paced: undefined, stallTimer: undefined, hasProgressed: false };
    const isFirst = !this.#jobs.has(call);
    this.#jobs.set(call, job);
    if (isFirst) call.onCancel(() => this.#fail(call, apiError('requestCanceled')));
    return job;
  }

  #enqueue(job: Job): void {
    this.#runnable.push(job);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#runnable.length === 0) return;
    this.#isScheduled = true;
    this.#member.parts.clock.afterOthers(() => {
      this.#isScheduled = false;
      this.#runSlice();
      this.#schedule();
    });
  }

  #runSlice(): void {
    const { clock } = this.#member.parts;
    const untilMs = clock.nowMs() + SLICE_MS;
    do {
      const job = this.#runnable.shift();
      if (job === undefined) return;
      if (this.#continue(job, untilMs)) this.#runnable.push(job);
    } while (clock.nowMs() < untilMs);
  }

  /** Encodes or sends a response until `untilMs`. Like `#encode` and `#pace`, returns true if it needs more time. */
  #continue(job: Job, untilMs: number): boolean {
    const { clock } = this.#member.parts;
    try {
      if (this.#member.isStopped) throw apiError('stopped');
      do {
        const needsMore = job.paced === undefined ? this.#encode(job) : this.#pace(job, job.paced);
        if (!needsMore) return false;
      } while (clock.nowMs() < untilMs);
      return true;
    } catch (error) {
      this.#discard(job);
      failCall(job.response.call, error);
      return false;
    }
  }

  #encode(job: Job): boolean {
    const { response } = job;
    if (response.store !== this.#member.store) {
      this.#discard(job);
      response.restart();
      return false;
    }
    if (response.readNext()) return this.#startSending(job);
    if (response.bytes <= MAX_MESSAGE_BYTES) return true;
    const text = `grpc: trying to send message larger than max (${response.bytes} vs. ${MAX_MESSAGE_BYTES})`;
    throw new ApiError('other', GrpcCode.RESOURCE_EXHAUSTED, text);
  }

  #startSending(job: Job): boolean {
    const { response } = job;
    const { call, store, share } = response;
    const parts = response.takeParts();
    const sizeBytes = parts.reduce((sum, { bytes }) => sum + bytes.length, share.gapBytes);
    if (share.gapBytes === 0) {
      this.#release(job);
      call.startMessage(sizeBytes, parts);
      response.onSent();
      return false;
    }
    job.paced = new PacedMessage(call, store, response.listRanges(), share.bufferedBytes);
    share.release();
    this.#checkForStall(job, job.paced);
    job.paced.start(sizeBytes, parts);
    return true;
  }

  #pace(job: Job, paced: PacedMessage): boolean {
    const { call } = job.response;
    job.hasProgressed = true;
    if (paced.isSent) {
      this.#release(job);
      job.response.onSent();
      return false;
    }
    if (call.bufferedBytes > 0) {
      call.awaitDrain(() => this.#enqueue(job));
      return false;
    }
    paced.advance(this.#member.store);
    return true;
  }

  #checkForStall(job: Job, paced: PacedMessage): void {
    const { call } = job.response;
    const unreadBytes = call.bufferedBytes;
    job.hasProgressed = false;
    job.stallTimer = this.#member.parts.clock.after(STALL_CHECK_MS, () => {
      const isStalled = !job.hasProgressed && unreadBytes > 0 && call.bufferedBytes === unreadBytes;
      if (isStalled && paced.isCompacted) this.#fail(call, apiError('compacted'));
      else this.#checkForStall(job, paced);
    });
  }

  #fail(call: PacedCall, error: ApiError): void {
    const job = this.#jobs.get(call);
    if (job === undefined) return;
    this.#runnable = this.#runnable.filter((other) => other !== job);
    this.#discard(job);
    failCall(call, error);
  }

  #discard(job: Job): void {
    this.#release(job);
    job.response.stop();
  }

  #release(job: Job): void {
    this.#jobs.set(job.response.call, undefined);
    job.response.share.release();
    job.stallTimer?.cancel();
    job.paced?.close();
    job.paced = undefined;
    job.stallTimer = undefined;
  }
}

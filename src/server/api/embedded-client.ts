/**
 * An in-process client through which the lock and election services use the store. Each call has its own instance.
 *
 * Each method passes its result to `next` in a later turn of the event loop. The first error ends the call. No callback
 * runs after an error or after `close`.
 */
import { prefixEnd, type ByteString } from '../../common/base/bytes.ts';
import {
  ApiError,
  FilterType,
  keyOf,
  SortOrder,
  SortTarget,
  type Event,
  type MessageInput,
  type RangeRequest,
  type ResponseHeader,
  type TxnResponse,
} from '../../common/api/index.ts';
import {
  checkDeleteRangeRequest,
  checkRangeRequest,
  checkTxnRequest,
  type Applied,
  type WatchDelivery,
} from '../mvcc/index.ts';
import type { Call } from '../../common/wire/grpc/call.ts';
import { codecs, type RaftRequestKind } from '../../common/wire/messages/index.ts';
import type { ProposalWaiter } from '../member/proposals.ts';
import type { AlarmRaiser } from '../member/alarm-raiser.ts';
import type { LeaseKeeper } from '../member/lease-keeper.ts';
import type { WatchDriver } from '../member/watch-driver.ts';
import type { Member } from '../member/member.ts';

export interface ClientServices {
  readonly member: Member;
  readonly watches: WatchDriver;
  readonly keeper: LeaseKeeper;
  readonly alarms: AlarmRaiser;
}

/** TTL of the lease that is created for a caller without one. Source: etcd client/v3/concurrency/session.go. */
const OWN_LEASE_TTL_S = 60;

/** Read steps (see PIECE_LIMITS) per event loop turn for a large key range. Together they take about 2 ms. */
const PIECES_PER_TURN = 4;

type Next<Response> = (response: Response, revision: number) => void;

export interface WatchHandlers {
  readonly onEvents: (events: readonly Event[], revision: number) => void;
  /** The watch has ended, because its start revision was compacted. */
  readonly onCompacted: () => void;
  /** Backpressure: if this returns true, delivery pauses until the function returned by `watch` is called. */
  readonly isFull?: () => boolean;
}

export class EmbeddedClient {
  readonly #services: ClientServices;
  readonly #call: Call;
  readonly #onError: (error: ApiError) => void;
  #closeWatch: () => void = () => undefined;
  #undo: () => void = () => undefined;
  #isClosed = false;

  /** Everything is done with the permissions of the call's user. `onError` is called at most once. */
  constructor(services: ClientServices, call: Call, onError: (error: ApiError) => void) {
    this.#services = services;
    this.#call = call;
    this.#onError = onError;
  }

  /** Runs the callback unless this client is closed. If the callback throws an ApiError, the gRPC call fails. */
  run(step: () => void): void {
    if (this.#isClosed) return;
    try {
      step();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.fail(error);
    }
  }

  fail(error: ApiError): void {
    if (this.#isClosed) return;
    this.close();
    this.#undo();
    this.#onError(error);
  }

  close(): void {
    this.#isClosed = true;
    this.#closeWatch();
  }

  endWatch(): void {
    this.#closeWatch();
  }

  /** `undo` is called if the call fails later. */
  onFailure(undo: () => void): void {
    this.#undo = undo;
  }

  /**
   * Creates a lease if the caller has none. As in etcd, nothing renews it, even while the call waits. So a key is deleted some
   * time after its owner has gone.
   */
  ensureLease(id: bigint, next: (id: bigint) => void): void {
    if (id !== 0n) {
      next(id);
      return;
    }
    const { member, keeper, alarms } = this.#services;
    const grant = { id: keeper.newLeaseId(), ttl: OWN_LEASE_TTL_S };
    if (alarms.refuses({ leaseGrant: grant }, (error) => this.fail(error))) return;
    member.access.checkUser(this.#call);
    this.#propose('leaseGrant', codecs.LeaseGrantRequest.encode(grant), () => next(grant.id));
  }

  txn(input: MessageInput<'TxnRequest'>, next: Next<TxnResponse<Uint8Array>>): void {
    const { member, alarms } = this.#services;
    const encoded = codecs.TxnRequest.encode(input);
    const request = codecs.TxnRequest.decode(encoded);
    checkTxnRequest(request, member.parts.settings.maxTxnOperations);
    if (alarms.refuses({ txn: request }, (error) => this.fail(error))) return;
    this.#propose('txn', encoded, next);
  }

  /** Deletes one key. It is not an error if the key does not exist. */
  delete(key: ByteString, next: (revision: number) => void): void {
    const encoded = codecs.DeleteRangeRequest.encode({ key });
    checkDeleteRangeRequest(codecs.DeleteRangeRequest.decode(encoded));
    this.#propose('deleteRange', encoded, (_response, revision) => next(revision));
  }

  /** A linearizable read. It may take several turns of the event loop, but shows the store at one revision. */
  read(input: MessageInput<'RangeRequest'>, next: Next<{ readonly kvs: readonly Uint8Array[] }>): void {
    const { member } = this.#services;
    const request = codecs.RangeRequest.decode(codecs.RangeRequest.encode(input));
    checkRangeRequest(request);
    member.linearize((error) => {
      if (error !== undefined) this.fail(error);
      else this.run(() => this.#range(request, next));
    });
  }

  #range(request: RangeRequest, next: Next<{ readonly kvs: readonly Uint8Array[] }>): void {
    const { member } = this.#services;
    member.access.checkRead(this.#call, request.key, request.rangeEnd);
    const { store } = member;
    const { headerRevision, pieces } = store.openRange(request);
    const kvs: Uint8Array[] = [];
    const goOn = (): void => {
      for (let i = 0; i < PIECES_PER_TURN; i++) {
        const piece = pieces.next();
        if (piece.done === true) {
          next({ kvs }, headerRevision);
          return;
        }
        for (const kv of piece.value) kvs.push(kv);
      }
      member.parts.clock.soon(() => {
        // The leader may have sent a snapshot, which replaces the store.
        const isReplaced = store !== member.store;
        if (this.#isClosed || isReplaced) pieces.return({ more: false, count: 0 });
        this.run(() => (isReplaced ? this.#range(request, next) : goOn()));
      });
    };
    goOn();
  }

  /**
   * Waits until all keys with `prefix` that are older than `createRevision` are deleted. It only watches the newest of them, so
   * that each deletion wakes up one caller instead of all.
   */
  waitForOlderKeys(prefix: ByteString, createRevision: number, next: (revision: number) => void): void {
    const newestOlder = {
      ...keysWithPrefix(prefix),
      sortTarget: SortTarget.CREATE,
      sortOrder: SortOrder.DESCEND,
      limit: 1,
      maxCreateRevision: createRevision - 1,
    };
    this.read(newestOlder, ({ kvs: [newest] }, revision) => {
      if (newest === undefined) {
        next(revision);
        return;
      }
      const again = (): void => {
        this.endWatch();
        this.waitForOlderKeys(prefix, createRevision, next);
      };
      const deletion = { key: keyOf(newest), startRevision: revision + 1, filters: [FilterType.NOPUT] };
      this.watch(deletion, { onEvents: again, onCompacted: again });
    });
  }

  /** Watches until `endWatch` or the next `watch`. */
  watch(create: MessageInput<'WatchCreateRequest'>, { onEvents, onCompacted, isFull }: WatchHandlers): () => void {
    const { watches, member } = this.#services;
    this.#closeWatch();
    const request = codecs.WatchCreateRequest.decode(codecs.WatchCreateRequest.encode(create));
    member.access.checkRead(this.#call, request.key, request.rangeEnd);
    let isOpen = true;
    const take = ({ events, revision, canceled }: WatchDelivery): void => {
      if (events.length === 0 && !canceled) return;
      // Defer the callback, because it may end this watch while the store is still delivering events.
      member.parts.clock.soon(() => {
        if (!isOpen) return;
        const decoded = events.map((event) => codecs.Event.decode(event));
        this.run(() => (canceled ? onCompacted() : onEvents(decoded, revision)));
      });
    };
    const stream = watches.openStream({
      send: take,
      offer: (delivery) => {
        if (isOpen && isFull?.() === true) return false;
        take(delivery);
        return true;
      },
    });
    this.#closeWatch = () => {
      if (!isOpen) return;
      isOpen = false;
      watches.closeStream(stream);
    };
    stream.create(request);
    watches.wake();
    return () => {
      if (isOpen) watches.resume(stream);
    };
  }

  #propose<Response>(kind: RaftRequestKind, encoded: Uint8Array, next: Next<Response>): void {
    const { member } = this.#services;
    const waiter: ProposalWaiter<Applied> = {
      applied: ({ error, response }) => {
        if (error !== undefined) this.fail(error);
        else this.run(() => next(response as Response, revisionOf(response)));
      },
      failed: (error) => this.fail(error),
    };
    member.propose(kind, encoded, waiter, member.access.callerOf(this.#call));
  }
}

function revisionOf(response: Applied['response']): number {
  return (response as { header?: ResponseHeader } | undefined)?.header?.revision ?? 0;
}

/** The range of all keys that start with `prefix`. */
export function keysWithPrefix(prefix: ByteString): { readonly key: ByteString; readonly rangeEnd: ByteString } {
  return { key: prefix, rangeEnd: prefixEnd(prefix) };
}

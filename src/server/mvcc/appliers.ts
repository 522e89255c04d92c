/**
 * Applies requests to the store. Appliers are chained: each one passes a request on or refuses it by throwing an
 * ApiError. Alarms come through the log too, so that all members refuse the same requests.
 */
import { AlarmType, apiError } from '../../common/api/index.ts';
import type {
  InternalRaftRequest,
  Message,
  RangeResponse,
  DeleteRangeResponse,
  PutResponse,
  TxnResponse,
} from '../../common/api/types.ts';
import { AssertionError } from '../../common/base/errors.ts';
import type { Alarms } from './alarms.ts';
import type { Compactor } from './compactor.ts';
import type { Lessor } from './lessor.ts';
import { requestCost } from './quota.ts';
import { headerAt, range } from './range.ts';
import { OpenedTxn, onlyReads } from './read-txn.ts';
import type { RevisionStore } from './revision-store.ts';
import { checkPut, deleteKey, deleteRange, put, txn } from './write.ts';

/**
 * The answer of the store. Keys and values are encoded KeyValues, and the header holds only the revision. A read-only
 * transaction has not been read yet: the caller reads it piece by piece.
 */
export type StoreResponse =
  | OpenedTxn
  | RangeResponse<Uint8Array>
  | PutResponse<Uint8Array>
  | DeleteRangeResponse<Uint8Array>
  | TxnResponse<Uint8Array>
  | Message<'CompactionResponse'>
  | Message<'LeaseGrantResponse'>
  | Message<'LeaseRevokeResponse'>
  | Message<'LeaseCheckpointResponse'>
  | Message<'AlarmResponse'>
  | AuthResponse;

/** The answers to requests about users and roles. Most have only a header. */
export type AuthResponse =
  | Message<'AuthEnableResponse'>
  | Message<'AuthStatusResponse'>
  | Message<'AuthenticateResponse'>
  | Message<'AuthUserGetResponse'>
  | Message<'AuthUserListResponse'>
  | Message<'AuthRoleGetResponse'>
  | Message<'AuthRoleListResponse'>;

/** The user who sent a request. */
export interface Caller {
  /** Empty for an anonymous caller. */
  readonly username: string;
  /** The auth revision at which the user was authenticated, or 0 for an anonymous caller. */
  readonly revision: number;
}

export const ANONYMOUS: Caller = { username: '', revision: 0 };

export interface Applier {
  apply(request: InternalRaftRequest, nowMs: number, caller: Caller): StoreResponse;
}

/**
 * Reports noSpace for a write that exceeds the quota, but applies it. Members differ in file size, so refusing the
 * write would make their content differ.
 */
export class QuotaApplier implements Applier {
  private readonly next: Applier;
  private readonly hasRoomFor: (costBytes: number) => boolean;

  constructor(next: Applier, hasRoomFor: (costBytes: number) => boolean) {
    this.next = next;
    this.hasRoomFor = hasRoomFor;
  }

  apply(request: InternalRaftRequest, nowMs: number, caller: Caller): StoreResponse {
    const hasRoom = this.hasRoomFor(requestCost(request));
    const response = this.next.apply(request, nowMs, caller);
    if (!hasRoom) throw apiError('noSpace');
    return response;
  }
}

/** Refuses requests that need space while a NOSPACE alarm is raised. */
export class NoSpaceApplier implements Applier {
  private readonly next: Applier;
  private readonly alarms: Alarms;

  constructor(next: Applier, alarms: Alarms) {
    this.next = next;
    this.alarms = alarms;
  }

  apply(request: InternalRaftRequest, nowMs: number, caller: Caller): StoreResponse {
    if (this.alarms.isActive(AlarmType.NOSPACE) && requestCost(request) > 0) throw apiError('noSpace');
    return this.next.apply(request, nowMs, caller);
  }
}

/** Refuses requests for keys and leases while a CORRUPT alarm is raised. */
export class CorruptApplier implements Applier {
  private readonly next: Applier;
  private readonly alarms: Alarms;

  constructor(next: Applier, alarms: Alarms) {
    this.next = next;
    this.alarms = alarms;
  }

  apply(request: InternalRaftRequest, nowMs: number, caller: Caller): StoreResponse {
    if (this.alarms.isActive(AlarmType.CORRUPT) && changesData(request)) throw apiError('corrupt');
    return this.next.apply(request, nowMs, caller);
  }
}

function changesData({
  put,
  txn,
  deleteRange,
  range,
  compaction,
  leaseGrant,
  leaseRevoke,
}: InternalRaftRequest): boolean {
  return (put ?? txn ?? deleteRange ?? range ?? compaction ?? leaseGrant ?? leaseRevoke) !== undefined;
}

/** The last applier of the chain: executes the request. */
export class StoreApplier implements Applier {
  readonly store: RevisionStore;
  readonly lessor: Lessor;
  private readonly alarms: Alarms;
  private readonly compactor: Compactor;

  constructor(store: RevisionStore, lessor: Lessor, alarms: Alarms, compactor: Compactor) {
    this.store = store;
    this.lessor = lessor;
    this.alarms = alarms;
    this.compactor = compactor;
  }

  apply(request: InternalRaftRequest, nowMs: number): StoreResponse {
    if (request.put !== undefined) {
      checkPut(this, request.put);
      return put(this, request.put);
    }
    if (request.txn !== undefined)
      return onlyReads(request.txn) ? new OpenedTxn(this.store, request.txn) : txn(this, request.txn);
    if (request.deleteRange !== undefined) return deleteRange(this, request.deleteRange);
    if (request.range !== undefined) return range(this.store, request.range);
    if (request.leaseGrant !== undefined) return this.grant(request.leaseGrant, nowMs);
    if (request.leaseRevoke !== undefined) return this.revoke(request.leaseRevoke.id);
    if (request.leaseCheckpoint !== undefined) return this.checkpoint(request.leaseCheckpoint, nowMs);
    if (request.compaction !== undefined) return this.compact(request.compaction.revision);
    if (request.alarm !== undefined) return this.alarm(request.alarm);
    throw new AssertionError('the store does not handle this kind of request');
  }

  private grant({ id, ttl }: Message<'LeaseGrantRequest'>, nowMs: number): Message<'LeaseGrantResponse'> {
    const granted = this.lessor.grant(id, ttl, nowMs);
    return { header: this.header(), id, ttl: granted, error: '' };
  }

  private revoke(id: bigint): Message<'LeaseRevokeResponse'> {
    for (const key of this.lessor.keysOf(id)) {
      const slot = this.store.index.find(key);
      if (slot !== undefined) deleteKey(this, key, slot);
    }
    this.lessor.drop(id);
    return { header: this.header() };
  }

  private checkpoint(
    { checkpoints }: Message<'LeaseCheckpointRequest'>,
    nowMs: number,
  ): Message<'LeaseCheckpointResponse'> {
    for (const { id, remainingTtl } of checkpoints) this.lessor.checkpoint({ id, remainingTtlS: remainingTtl }, nowMs);
    return { header: this.header() };
  }

  private compact(revision: number): Message<'CompactionResponse'> {
    this.compactor.schedule(revision);
    return { header: this.header() };
  }

  private alarm(request: Message<'AlarmRequest'>): Message<'AlarmResponse'> {
    return { header: this.header(), alarms: this.alarms.apply(request) };
  }

  private header(): Message<'ResponseHeader'> {
    return headerAt(this.store.readRevision);
  }
}

/**
 * Which permissions a request needs. The log's requests are checked when they are applied, so that every member refuses the same
 * ones. Reads do not go through the log, so the API checks them with the same functions.
 *
 * Source: etcd v3.6 server/etcdserver/apply/apply_auth.go.
 */
import type { InternalRaftRequest, PutRequest, RequestOp, TxnRequest } from '../../common/api/index.ts';
import type { Applier, Caller, Lessor, Store, StoreResponse } from '../mvcc/index.ts';
import type { AuthStore } from './auth-store.ts';

/** The keys that are attached to leases. */
export type LeaseKeys = Pick<Lessor, 'has' | 'keysOf'>;

export class AuthApplier implements Applier {
  readonly #next: Applier;
  readonly #auth: AuthStore;
  readonly #store: Store;

  constructor(next: Applier, auth: AuthStore, store: Store) {
    this.#next = next;
    this.#auth = auth;
    this.#store = store;
  }

  apply(request: InternalRaftRequest, nowMs: number, caller: Caller): StoreResponse {
    if (this.#auth.isEnabled) checkRequest(this.#auth, this.#store.lessor, caller, request);
    // Fast path: puts and transactions are the most frequent requests, and never change the auth store.
    if (request.put !== undefined || request.txn !== undefined) return this.#next.apply(request, nowMs, caller);
    const answer = this.#auth.apply(request, caller, this.#store.appliedIndex, nowMs);
    return answer ?? this.#next.apply(request, nowMs, caller);
  }
}

/** Throws if the caller may not do what a request from the log asks for. */
export function checkRequest(
  auth: AuthStore,
  lessor: LeaseKeys,
  caller: Caller,
  { put, txn, deleteRange, range, leaseRevoke }: InternalRaftRequest,
): void {
  if (put !== undefined) checkPut(auth, lessor, caller, put);
  else if (txn !== undefined) checkTxn(auth, lessor, caller, txn);
  else if (range !== undefined) auth.checkRead(caller, range.key, range.rangeEnd);
  else if (leaseRevoke !== undefined) checkLeaseKeys(auth, lessor, caller, 'write', leaseRevoke.id);
  else if (deleteRange !== undefined) {
    auth.checkWrite(caller, deleteRange.key, deleteRange.rangeEnd);
    if (deleteRange.prevKv) auth.checkRead(caller, deleteRange.key, deleteRange.rangeEnd);
  }
}

/** Both branches are checked, whichever will be executed. */
export function checkTxn(auth: AuthStore, lessor: LeaseKeys, caller: Caller, request: TxnRequest): void {
  for (const { key, rangeEnd } of request.compare) auth.checkRead(caller, key, rangeEnd);
  for (const op of request.success) checkOp(auth, lessor, caller, op);
  for (const op of request.failure) checkOp(auth, lessor, caller, op);
}

function checkOp(auth: AuthStore, lessor: LeaseKeys, caller: Caller, op: RequestOp): void {
  const { requestRange, requestPut, requestDeleteRange, requestTxn } = op;
  if (requestRange !== undefined) auth.checkRead(caller, requestRange.key, requestRange.rangeEnd);
  else if (requestPut !== undefined) checkPut(auth, lessor, caller, requestPut);
  else if (requestTxn !== undefined) checkTxn(auth, lessor, caller, requestTxn);
  else if (requestDeleteRange !== undefined) {
    const { key, rangeEnd, prevKv } = requestDeleteRange;
    if (prevKv) auth.checkRead(caller, key, rangeEnd);
    auth.checkWrite(caller, key, rangeEnd);
  }
}

function checkPut(auth: AuthStore, lessor: LeaseKeys, caller: Caller, { key, lease, prevKv }: PutRequest): void {
  auth.checkWrite(caller, key, '');
  // Otherwise a user could attach keys to a lease that the user may not revoke.
  if (lease !== 0n) checkLeaseKeys(auth, lessor, caller, 'write', lease);
  if (prevKv) auth.checkRead(caller, key, '');
}

/** Checks all keys that are attached to a lease. A lease that does not exist has none. */
export function checkLeaseKeys(
  auth: AuthStore,
  lessor: LeaseKeys,
  caller: Caller,
  access: 'read' | 'write',
  lease: bigint,
): void {
  if (auth.isRoot(caller) || !lessor.has(lease)) return;
  for (const key of lessor.keysOf(lease)) {
    if (access === 'read') auth.checkRead(caller, key, '');
    else auth.checkWrite(caller, key, '');
  }
}

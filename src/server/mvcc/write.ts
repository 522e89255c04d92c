/** Put, DeleteRange and Txn within a write session. None of them ends the session. */
import type { ByteString } from '../../common/base/bytes.ts';
import { assert } from '../../common/base/errors.ts';
import { apiError } from '../../common/api/index.ts';
import { leaseOf, valueOf } from '../../common/api/key-value.ts';
import type {
  DeleteRangeRequest,
  DeleteRangeResponse,
  PutRequest,
  PutResponse,
  RangeRequest,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from '../../common/api/types.ts';
import { allHold } from './compare.ts';
import { headerAt, range } from './range.ts';
import { keyRange } from './key-index.ts';
import type { Lessor } from './lessor.ts';
import type { RevisionStore } from './revision-store.ts';

/** The state that write requests modify. */
export interface WriteTarget {
  readonly store: RevisionStore;
  readonly lessor: Lessor;
}

/** The checks for a Put outside a transaction. Throws leaseNotFound or keyNotFound. */
export function checkPut({ store, lessor }: WriteTarget, request: PutRequest): void {
  if (request.lease !== 0n && !lessor.has(request.lease)) throw apiError('leaseNotFound');
  if (needsKey(request) && store.index.find(request.key) === undefined) throw apiError('keyNotFound');
}

/**
 * Never fails. If an earlier operation of the same transaction deleted the key that ignore_value or ignore_lease refers
 * to, the value is empty and there is no lease. (etcd ends the process in this case.)
 */
export function put({ store, lessor }: WriteTarget, request: PutRequest): PutResponse<Uint8Array> {
  let { value, lease } = request;
  let prevKv: Uint8Array | undefined;
  if (request.prevKv || needsKey(request)) {
    const slot = store.index.find(request.key);
    const before = slot === undefined ? undefined : store.currentKeyValue(slot);
    if (before !== undefined && request.ignoreValue) value = valueOf(before);
    if (before !== undefined && request.ignoreLease) lease = leaseOf(before);
    if (request.prevKv) prevKv = before;
  }
  store.put(request.key, value, lease);
  lessor.attach(request.key, lease);
  return { header: headerAt(store.readRevision), prevKv };
}

function needsKey(request: PutRequest): boolean {
  return request.ignoreValue || request.ignoreLease;
}

export function deleteRange(target: WriteTarget, request: DeleteRangeRequest): DeleteRangeResponse<Uint8Array> {
  const { store } = target;
  const found = store.liveKeys(keyRange(request.key, request.rangeEnd));
  const prevKvs = request.prevKv ? found.map(([, slot]) => store.currentKeyValue(slot)) : [];
  for (const [key, slot] of found) deleteKey(target, key, slot);
  return { header: headerAt(store.readRevision), deleted: found.length, prevKvs };
}

/** Deletes one key that has a value. */
export function deleteKey({ store, lessor }: WriteTarget, key: ByteString, slot: number): void {
  store.delete(key, slot);
  lessor.attach(key, 0n);
}

/**
 * Conditions and checks see the state before the transaction, also those of nested transactions. So a refused
 * transaction has written nothing. Throws the error of the refused operation.
 */
export function txn(target: WriteTarget, request: TxnRequest): TxnResponse<Uint8Array> {
  const outcomes: boolean[] = [];
  evaluate(target.store, request, outcomes);
  visitChosen(request, outcomes[Symbol.iterator](), (op) => checkOp(target, op));
  const response = run(target, request, outcomes[Symbol.iterator]());
  response.header = headerAt(target.store.readRevision);
  return response;
}

export type Outcomes = Iterator<boolean>;

/**
 * Evaluates the comparisons and appends the result to `outcomes`: first for this transaction, then for the nested
 * transactions of the chosen branch, depth first.
 */
function evaluate(store: RevisionStore, request: TxnRequest, outcomes: boolean[]): void {
  const succeeded = allHold(store, request.compare);
  outcomes.push(succeeded);
  for (const { requestTxn } of succeeded ? request.success : request.failure) {
    if (requestTxn !== undefined) evaluate(store, requestTxn, outcomes);
  }
}

/** Visits the operations that will be executed, including those of nested transactions. */
function visitChosen(request: TxnRequest, outcomes: Outcomes, visit: (op: RequestOp) => void): void {
  for (const op of outcomes.next().value === true ? request.success : request.failure) {
    if (op.requestTxn === undefined) visit(op);
    else visitChosen(op.requestTxn, outcomes, visit);
  }
}

function checkOp(target: WriteTarget, { requestPut, requestRange }: RequestOp): void {
  if (requestRange !== undefined) checkRangeOp(target.store, requestRange);
  else if (requestPut !== undefined) checkPutOp(target, requestPut);
}

/**
 * Validates a Put in a Txn. If both the key and the lease are missing, etcd returns keyNotFound here, but leaseNotFound
 * for a standalone Put.
 */
function checkPutOp({ store, lessor }: WriteTarget, request: PutRequest): void {
  if (needsKey(request) && store.index.find(request.key) === undefined) throw apiError('keyNotFound');
  if (request.lease !== 0n && !lessor.has(request.lease)) throw apiError('leaseNotFound');
}

/** The revisions between which reads are possible. */
type Readable = Pick<RevisionStore, 'currentRevision' | 'compactRevision'>;

function checkRangeOp({ currentRevision, compactRevision }: Readable, { revision }: RangeRequest): void {
  if (revision === 0) return;
  if (revision > currentRevision) throw apiError('futureRevision');
  if (revision < compactRevision) throw apiError('compacted');
}

/** For read-only transactions. Throws futureRevision or compacted if a range of a chosen branch cannot be read. */
export function checkRanges(readable: Readable, request: TxnRequest, outcomes: Outcomes): void {
  visitChosen(request, outcomes, ({ requestRange }) => {
    if (requestRange !== undefined) checkRangeOp(readable, requestRange);
  });
}

function run(target: WriteTarget, request: TxnRequest, outcomes: Outcomes): TxnResponse<Uint8Array> {
  const succeeded = outcomes.next().value === true;
  const ops = succeeded ? request.success : request.failure;
  return { header: headerAt(0), succeeded, responses: ops.map((op) => runOp(target, op, outcomes)) };
}

function runOp(target: WriteTarget, op: RequestOp, outcomes: Outcomes): ResponseOp<Uint8Array> {
  const response: ResponseOp<Uint8Array> = {
    responseRange: undefined,
    responsePut: undefined,
    responseDeleteRange: undefined,
    responseTxn: undefined,
  };
  if (op.requestRange !== undefined) response.responseRange = range(target.store, op.requestRange);
  else if (op.requestPut !== undefined) response.responsePut = put(target, op.requestPut);
  else if (op.requestDeleteRange !== undefined)
    response.responseDeleteRange = deleteRange(target, op.requestDeleteRange);
  else {
    assert(op.requestTxn !== undefined, 'an empty operation passed the request checks');
    response.responseTxn = run(target, op.requestTxn, outcomes);
  }
  return response;
}

/** Whether the transaction contains only ranges at its top level. Such a transaction does not go through the log. */
export function isReadOnlyTxn(request: TxnRequest): boolean {
  return bothBranches(request).every((op) => op.requestRange !== undefined);
}

/** Whether a read-only transaction may be answered from local state. An empty one may. */
export function isSerializableTxn(request: TxnRequest): boolean {
  return bothBranches(request).every((op) => op.requestRange?.serializable === true);
}

function bothBranches(request: TxnRequest): RequestOp[] {
  return [...request.success, ...request.failure];
}

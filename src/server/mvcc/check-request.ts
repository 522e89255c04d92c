/**
 * Checks a request before it is proposed. Each function throws the ApiError that etcd returns.
 *
 * Source: etcd v3.6 server/etcdserver/api/v3rpc/key.go.
 */
import { apiError, SortOrder, SortTarget } from '../../common/api/index.ts';
import type { DeleteRangeRequest, PutRequest, RangeRequest, RequestOp, TxnRequest } from '../../common/api/types.ts';
import type { ByteString } from '../../common/base/bytes.ts';
import { OrderedMap } from '../../common/base/ordered-map.ts';

/** etcd's default for --max-txn-ops. */
export const DEFAULT_MAX_TXN_OPS = 128;

export function checkRangeRequest(request: RangeRequest): void {
  if (request.key === '') throw apiError('emptyKey');
  const { sortOrder, sortTarget } = request;
  const known =
    sortOrder >= SortOrder.NONE &&
    sortOrder <= SortOrder.DESCEND &&
    sortTarget >= SortTarget.KEY &&
    sortTarget <= SortTarget.VALUE;
  if (!known) throw apiError('invalidSortOption');
}

export function checkPutRequest(request: PutRequest): void {
  if (request.key === '') throw apiError('emptyKey');
  if (request.ignoreValue && request.value.length > 0) throw apiError('valueProvided');
  if (request.ignoreLease && request.lease !== 0n) throw apiError('leaseProvided');
}

export function checkDeleteRangeRequest(request: DeleteRangeRequest): void {
  if (request.key === '') throw apiError('emptyKey');
}

export function checkTxnRequest(request: TxnRequest, maxTxnOps: number = DEFAULT_MAX_TXN_OPS): void {
  checkTxnShape(request, maxTxnOps);
  checkDuplicates(request.success);
  checkDuplicates(request.failure);
}

/** Validates a transaction's operations. A nested transaction's limit is `maxTxnOps` minus its parent's count. */
function checkTxnShape(request: TxnRequest, maxTxnOps: number): void {
  const ops = Math.max(request.compare.length, request.success.length, request.failure.length);
  if (ops > maxTxnOps) throw apiError('tooManyOps');
  for (const compare of request.compare) if (compare.key === '') throw apiError('emptyKey');
  for (const op of request.success) checkOp(op, maxTxnOps - ops);
  for (const op of request.failure) checkOp(op, maxTxnOps - ops);
}

function checkOp(op: RequestOp, maxTxnOps: number): void {
  if (op.requestRange !== undefined) checkRangeRequest(op.requestRange);
  else if (op.requestPut !== undefined) checkPutRequest(op.requestPut);
  else if (op.requestDeleteRange !== undefined) checkDeleteRangeRequest(op.requestDeleteRange);
  else if (op.requestTxn !== undefined) checkTxnShape(op.requestTxn, maxTxnOps);
  else throw apiError('keyNotFound');
}

interface Touched {
  readonly puts: Set<ByteString>;
  readonly deletions: KeyIntervals;
}

/**
 * A branch must not put a key twice, and must not put a key that it deletes. The two branches of a nested transaction
 * may put the same key, because only one is executed. As in etcd, a later nested transaction may delete what an earlier
 * one puts. Also as in etcd, the check takes a range_end of `\0` literally, so that such a deletion conflicts with no
 * put.
 */
function checkDuplicates(ops: readonly RequestOp[]): Touched {
  const puts = new Set<ByteString>();
  const deletions = new KeyIntervals();
  for (const { requestDeleteRange: deletion } of ops) {
    if (deletion !== undefined)
      deletions.add(deletion.key, deletion.rangeEnd === '' ? deletion.key + '\0' : deletion.rangeEnd);
  }
  const claim = (key: ByteString): void => {
    if (puts.has(key) || deletions.has(key)) throw apiError('duplicateKey');
    puts.add(key);
  };
  for (const { requestTxn: nested } of ops) {
    if (nested === undefined) continue;
    const then = checkDuplicates(nested.success);
    const otherwise = checkDuplicates(nested.failure);
    for (const key of then.puts) claim(key);
    for (const key of otherwise.puts) if (!then.puts.has(key)) claim(key);
    deletions.addAll(then.deletions);
    deletions.addAll(otherwise.deletions);
  }
  for (const { requestPut: put } of ops) if (put !== undefined) claim(put.key);
  return { puts, deletions };
}

/** A set of keys as intervals [start, end). Intervals that overlap or touch are joined. */
export class KeyIntervals {
  /**
   * Maps the end of each interval to its start. Only the interval with the first end above a key can contain it. Most
   * sets stay empty.
   */
  private starts: OrderedMap<ByteString> | undefined;

  /** Adds nothing if `end` is not above `start`. */
  add(start: ByteString, end: ByteString): void {
    if (end <= start) return;
    const starts = (this.starts ??= new OrderedMap());
    let first = start;
    let last = end;
    let met = starts.seek(first);
    while (met.key !== undefined && met.value <= last) {
      const metEnd = met.key;
      const metStart = met.value;
      if (metStart < first) first = metStart;
      if (metEnd > last) last = metEnd;
      starts.delete(metEnd);
      met = starts.seek(first);
    }
    starts.set(last, first);
  }

  /** Adds all intervals of `other`. May reuse its storage, so do not use `other` afterwards. */
  addAll(other: KeyIntervals): void {
    let few = other.starts;
    let many = this.starts;
    if ((few?.size ?? 0) > (many?.size ?? 0)) [few, many] = [many, few];
    this.starts = many;
    few?.scan('', undefined, (end, start) => this.add(start, end));
  }

  has(key: ByteString): boolean {
    return this.covers(key, key);
  }

  /** Whether all keys from `start` to before `end` are in the set. */
  covers(start: ByteString, end: ByteString): boolean {
    if (this.starts === undefined) return false;
    const above = this.starts.seek(start + '\0');
    return above.key !== undefined && above.value <= start && above.key >= end;
  }
}

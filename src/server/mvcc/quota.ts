/**
 * The space that a request may need, for the quota.
 *
 * Source: etcd v3.6 server/storage/quota.go.
 */
import type { InternalRaftRequest, PutRequest, RequestOp, TxnRequest } from '../../common/api/types.ts';

/** The quota when --quota-backend-bytes is 0. */
export const DEFAULT_QUOTA_BYTES = 2 * 1024 * 1024 * 1024;

/** Space for a key-value pair in addition to its bytes. A lease counts as 64 bytes. */
const PUT_OVERHEAD_BYTES = 256;
const LEASE_BYTES = 64;

/** The quota for a setting: 0 means the default, a negative number means no quota. */
export function effectiveQuotaBytes(quotaBytes: number): number {
  if (quotaBytes < 0) return Infinity;
  return quotaBytes === 0 ? DEFAULT_QUOTA_BYTES : quotaBytes;
}

/** The requests that need space. One of the fields is set. */
export type CostlyRequest = Partial<Pick<InternalRaftRequest, 'put' | 'txn' | 'leaseGrant'>>;

/** The bytes that a request may add to the backend; 0 if it is never refused for lack of space. */
export function requestCost(request: CostlyRequest): number {
  if (request.put !== undefined) return putCost(request.put);
  if (request.txn !== undefined) return txnCost(request.txn);
  return request.leaseGrant === undefined ? 0 : LEASE_BYTES;
}

function putCost(request: PutRequest): number {
  return PUT_OVERHEAD_BYTES + request.key.length + request.value.length;
}

/** The cost of the more expensive branch, nested transactions included. */
function txnCost(request: TxnRequest): number {
  return Math.max(branchCost(request.success), branchCost(request.failure));
}

function branchCost(ops: readonly RequestOp[]): number {
  let cost = 0;
  for (const { requestPut, requestTxn } of ops) {
    if (requestPut !== undefined) cost += putCost(requestPut);
    else if (requestTxn !== undefined) cost += txnCost(requestTxn);
  }
  return cost;
}

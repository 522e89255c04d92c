/**
 * etcd's data model: revisions, ranges, transactions, compaction, leases, alarms and watches. It is pure and
 * synchronous: the same log entries give the same state on every member.
 *
 * How to use it:
 * - Create a `Store` on a `Backend`.
 * - Check each client request with `check…Request`, propose it to the log, and `apply` every committed entry in order.
 * - Pass the events to a `WatchHub` and the response to the caller that waits for it.
 * - Call `commit` every 100 ms or 10,000 operations, and `compactStep` while the compactor is running.
 * - On the leader, revoke the leases that the lessor reports as expired.
 *
 * Keys are ByteStrings. Stored keys and values stay encoded as mvccpb.KeyValue, so that a response can copy the bytes.
 */
export type { AlarmMember } from './alarms.ts';
export { ANONYMOUS, type Applier, type AuthResponse, type Caller, type StoreResponse } from './appliers.ts';
export {
  checkDeleteRangeRequest,
  checkPutRequest,
  checkRangeRequest,
  checkTxnRequest,
  KeyIntervals,
} from './check-request.ts';
export type { RevisionEvents, StoreEvent } from './revision-store.ts';
export type { HashKV } from './hash-kv.ts';
export type { KeyRange } from './key-index.ts';
export {
  MAX_LEASE_TTL_S,
  type Checkpoint,
  type LeaseTimes,
  type Lessor,
  type LessorOptions,
  type Renewal,
} from './lessor.ts';
export { DEFAULT_QUOTA_BYTES, type CostlyRequest } from './quota.ts';
export { hasFilters, isPointRead, type OpenedRange, type RangeEnd } from './range.ts';
export { OpenedTxn, type TxnPieces, type TxnSink } from './read-txn.ts';
export { DEFAULT_STORE_OPTIONS, Store, type Applied, type Guard, type StoreOptions } from './store.ts';
export { isReadOnlyTxn, isSerializableTxn } from './write.ts';
export { DEFAULT_WATCH_HUB_OPTIONS, WatchHub, type EventSource, type WatchHubOptions } from './watch/watch-hub.ts';
export type { WatchDelivery } from './watch/delivery.ts';
export type { WatchSink, WatchStream } from './watch/watch-stream.ts';
export { listExecutedRanges, pinRevision, type RangeReplay } from './range-replay.ts';

/** Applies committed entries in order, to the store or to the membership, and answers the requests in them. */
import { apiError, DecodeError, type ApiError, type InternalRaftRequest } from '../../common/api/index.ts';
import {
  codecs,
  raftRequestMessage,
  readRaftRequest,
  type RaftRequest,
  type RaftRequestKind,
} from '../../common/wire/messages/index.ts';
import type { MemberMetrics } from '../metrics/member-metrics.ts';
import {
  ANONYMOUS,
  checkDeleteRangeRequest,
  checkPutRequest,
  checkRangeRequest,
  checkTxnRequest,
  type Applied,
} from '../mvcc/index.ts';
import { ENTRY_CONF_CHANGE, NOBODY, type Entry, type EntryType } from '../raft/index.ts';
import type { BackendCommitter } from './backend-committer.ts';
import type { Leadership } from './leadership.ts';
import { readMembershipChange, type MembershipChanges } from './membership-changes.ts';
import type { MemberObserver, MemberParts } from './parts.ts';
import type { Proposals } from './proposals.ts';

/** The requests that the store applies. The others change the membership. */
const STORE_KINDS: ReadonlySet<RaftRequestKind> = new Set<RaftRequestKind>([
  'range',
  'put',
  'deleteRange',
  'txn',
  'compaction',
  'leaseGrant',
  'leaseRevoke',
  'leaseCheckpoint',
  'alarm',
  'authEnable',
  'authDisable',
  'authStatus',
  'authenticate',
  'authUserAdd',
  'authUserDelete',
  'authUserGet',
  'authUserChangePassword',
  'authUserGrantRole',
  'authUserRevokeRole',
  'authUserList',
  'authRoleList',
  'authRoleAdd',
  'authRoleDelete',
  'authRoleGet',
  'authRoleGrantPermission',
  'authRoleRevokePermission',
]);

const EMPTY_RESULT: Applied = { response: undefined, error: undefined, events: undefined };

export class Applier {
  readonly #parts: MemberParts;
  readonly #committer: BackendCommitter;
  readonly #proposals: Proposals<Applied>;
  readonly #changes: MembershipChanges;
  readonly #leadership: Leadership;
  readonly #observer: MemberObserver;

  constructor(
    parts: MemberParts,
    committer: BackendCommitter,
    proposals: Proposals<Applied>,
    changes: MembershipChanges,
    leadership: Leadership,
    observer: MemberObserver,
  ) {
    this.#parts = parts;
    this.#committer = committer;
    this.#proposals = proposals;
    this.#changes = changes;
    this.#leadership = leadership;
    this.#observer = observer;
  }

  apply(entries: readonly Entry[]): void {
    const { clock, log, metrics, settings } = this.#parts;
    const startedMs = clock.nowMs();
    for (const entry of entries) this.#applyEntry(entry);
    const tookMs = clock.nowMs() - startedMs;
    if (tookMs > settings.warningApplyMs) {
      metrics.slowApplies.value++;
      log.warn('apply request took too long', {
        took: `${tookMs.toFixed(3)}ms`,
        'expected-duration': `${settings.warningApplyMs}ms`,
        entries: entries.length,
      });
    }
  }

  #applyEntry(entry: Entry): void {
    const { store } = this.#committer;
    // After a snapshot from the leader the store may be ahead of the log. Raft still needs the membership changes.
    const isNew = entry.index > store.appliedIndex;
    if (entry.type === ENTRY_CONF_CHANGE) {
      if (isNew) store.advance(entry.index, entry.term);
      this.#changes.applyConfChange(entry, isNew);
    } else if (entry.data.length === 0) {
      if (isNew) store.advance(entry.index, entry.term);
      if (this.#leadership.isLeader && entry.term === this.#leadership.term) this.#observer.onTermStarted();
    } else if (isNew) {
      this.#applyRequest(entry);
    }
  }

  #applyRequest(entry: Entry): void {
    const { clock, metrics } = this.#parts;
    const { store } = this.#committer;
    const read = this.#read(entry);
    if (read === undefined) {
      store.advance(entry.index, entry.term);
      return;
    }
    const { id, username, authRevision, kind, start, end, request } = read;
    const waiter = this.#proposals.take(id)?.waiter;
    const startedMs = clock.nowMs();
    if (kind === undefined || request === undefined) {
      store.advance(entry.index, entry.term);
      const error = this.#applyToMembership(kind, entry.data.subarray(start, end));
      if (kind !== undefined) metrics.applySeconds.observe(kind, error, (clock.nowMs() - startedMs) / 1000);
      if (error === undefined) waiter?.applied(EMPTY_RESULT);
      else waiter?.failed(error);
      return;
    }
    const caller = authRevision === 0 ? ANONYMOUS : { username, revision: authRevision };
    const applied = store.apply(request, entry.index, entry.term, startedMs, caller);
    metrics.applySeconds.observe(kind, applied.error, (clock.nowMs() - startedMs) / 1000);
    countApplied(metrics, request, applied);
    if (applied.events !== undefined) this.#observer.onEvents(applied.events);
    if (applied.error?.name === 'noSpace') this.#observer.onNoSpace(() => waiter?.applied(applied));
    else waiter?.applied(applied);
  }

  /**
   * Decodes an entry, or returns undefined if it is malformed. Every member then skips it. Stopping instead would
   * prevent them from ever restarting.
   */
  #read(entry: Entry): ReadEntry | undefined {
    try {
      return readEntry(entry.data);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      const { index } = entry;
      this.#parts.log.warn('skipped a log entry that cannot be read', { index, error: error.message });
      return undefined;
    }
  }

  #applyToMembership(kind: RaftRequestKind | undefined, bytes: Uint8Array): ApiError | undefined {
    const isKnown = kind !== undefined && this.#changes.applyRequest(kind, bytes);
    return isKnown ? undefined : apiError('unknownMethod');
  }
}

interface ReadEntry extends RaftRequest {
  /** Undefined if the entry is not for the store. */
  readonly request: InternalRaftRequest | undefined;
}

/** Throws DecodeError. */
function readEntry(data: Uint8Array): ReadEntry {
  const { id, username, authRevision, kind, start, end } = readRaftRequest(data);
  const isForStore = kind !== undefined && STORE_KINDS.has(kind);
  if (kind === 'clusterMemberAttrSet') codecs.ClusterMemberAttrSetRequest.decode(data, start, end);
  if (kind === 'downgradeInfoSet') codecs.DowngradeInfoSetRequest.decode(data, start, end);
  const request = isForStore ? decodeStoreRequest(kind, data, start, end) : undefined;
  return { id, username, authRevision, kind, start, end, request };
}

/**
 * Checks proposals that another member forwards, before they get into the log. The other member has made the same checks, but
 * without TLS anyone can connect to the peer port. Throws DecodeError or ApiError.
 */
export function checkForwarded(type: EntryType, proposals: readonly Uint8Array[], maxTxnOperations: number): void {
  for (const data of proposals) {
    if (type === ENTRY_CONF_CHANGE) {
      if (readMembershipChange(data).member === NOBODY) throw new DecodeError('not a membership change');
      continue;
    }
    const { kind, request } = readEntry(data);
    if (kind === undefined) throw new DecodeError('not a request');
    if (request?.put !== undefined) checkPutRequest(request.put);
    else if (request?.txn !== undefined) checkTxnRequest(request.txn, maxTxnOperations);
    else if (request?.deleteRange !== undefined) checkDeleteRangeRequest(request.deleteRange);
    else if (request?.range !== undefined) checkRangeRequest(request.range);
  }
}

function decodeStoreRequest(kind: RaftRequestKind, data: Uint8Array, start: number, end: number): InternalRaftRequest {
  // Puts and transactions are frequent. Fixed object literals give them stable V8 hidden classes, which keeps property
  // access fast.
  switch (kind) {
    case 'put':
      return { put: codecs.PutRequest.decode(data, start, end) } as InternalRaftRequest;
    case 'txn':
      return { txn: codecs.TxnRequest.decode(data, start, end) } as InternalRaftRequest;
    default: {
      const message = codecs[raftRequestMessage(kind)];
      if (message === undefined) throw new DecodeError(`a raft entry holds the unknown request ${kind}`);
      return { [kind]: message.decode(data, start, end) } as unknown as InternalRaftRequest;
    }
  }
}

/** Updates etcd's MVCC and lease metrics for an applied request. */
function countApplied(metrics: MemberMetrics, request: InternalRaftRequest, { error, events }: Applied): void {
  if (error !== undefined) return;
  const changes = events?.events ?? [];
  metrics.mvccEvents.value += changes.length;
  let deletes = 0;
  for (const change of changes) {
    if (change.isDelete) deletes++;
    else metrics.mvccPutBytes.value += change.kv.length;
  }
  if (request.txn !== undefined && changes.length > 1) metrics.mvccTxns.value++;
  else if (request.put !== undefined || request.txn !== undefined) metrics.mvccPuts.value += changes.length - deletes;
  metrics.mvccDeletes.value += deletes;
  if (request.leaseGrant !== undefined) {
    metrics.leasesGranted.value++;
    metrics.leaseTtlSeconds.observe(request.leaseGrant.ttl);
  } else if (request.leaseRevoke !== undefined) metrics.leasesRevoked.value++;
}

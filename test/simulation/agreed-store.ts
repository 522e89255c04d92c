/**
 * A simple model of the store: the keys, revisions and leases that follow from the agreed log. It shares only the decoding of
 * requests and the users with the real store. It gets every entry when the first member applies it, so it is never behind a member.
 */
import { byteStringFrom } from '../../src/common/base/bytes.ts';
import {
  ApiError,
  type Compare,
  type DeleteRangeRequest,
  type InternalRaftRequest,
  type MessageName,
  type PutRequest,
  type RequestOp,
  type TxnRequest,
} from '../../src/common/api/index.ts';
import { AuthStore } from '../../src/server/auth/auth-store.ts';
import { checkRequest } from '../../src/server/auth/permissions.ts';
import { SimpleTokens } from '../../src/server/auth/simple-tokens.ts';
import type { Caller } from '../../src/server/mvcc/index.ts';
import { type Entry } from '../../src/server/raft/index.ts';
import { ENTRY_NORMAL } from '../../src/server/raft/types.ts';
import {
  codecs,
  raftRequestMessage,
  readRaftRequest,
  type Codec,
  type RaftRequestKind,
} from '../../src/common/wire/messages/index.ts';
import { MemoryBackend, memoryMedia } from '../support/memory-backend.ts';

export interface AgreedKv {
  readonly key: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly value: string;
  readonly lease: bigint;
}

export interface AgreedEvent {
  readonly key: string;
  /** undefined if the key was deleted. */
  readonly kv: AgreedKv | undefined;
  readonly before: AgreedKv | undefined;
}

/** The store refuses the request, and nothing changes. */
class Refused extends Error {}

export class AgreedStore {
  revision = 1;
  compactRevision = -1;
  readonly leases = new Set<bigint>();
  /** Called for every revoked lease, before its keys are deleted. */
  onRevoked: (id: bigint) => void = () => undefined;
  readonly auth = new AuthStore(new MemoryBackend(memoryMedia()), new SimpleTokens(Infinity));
  readonly #live = new Map<string, AgreedKv>();
  /** By revision. */
  readonly #events: (readonly AgreedEvent[])[] = [];
  readonly #byKey = new Map<string, AgreedEvent[]>();
  readonly #revisionsByKey = new Map<string, number[]>();
  #open: AgreedEvent[] = [];

  /** The events of a revision, in order. Empty if the revision is not agreed yet. */
  eventsAt(revision: number): readonly AgreedEvent[] {
    return this.#events[revision] ?? [];
  }

  /** The value of `key` at `revision`, even if that is compacted. */
  valueAt(key: string, revision: number): AgreedKv | undefined {
    const revisions = this.#revisionsByKey.get(key) ?? [];
    const last = revisions.findLastIndex((main) => main <= revision);
    return last < 0 ? undefined : this.#byKey.get(key)![last]!.kv;
  }

  /** All current keys, in order. */
  state(): AgreedKv[] {
    return [...this.#live.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  applyEntry(entry: Entry): void {
    if (entry.type !== ENTRY_NORMAL || entry.data.length === 0) return;
    const { kind, start, end, username, authRevision } = readRaftRequest(entry.data);
    const { data } = entry;
    try {
      this.#applyToUsers(entry, kind, { username, revision: authRevision });
      switch (kind) {
        case 'put':
          this.#put(codecs.PutRequest.decode(data, start, end));
          break;
        case 'deleteRange':
          this.#deleteRange(codecs.DeleteRangeRequest.decode(data, start, end));
          break;
        case 'txn':
          this.#txn(codecs.TxnRequest.decode(data, start, end));
          break;
        case 'compaction':
          this.#compact(codecs.CompactionRequest.decode(data, start, end).revision);
          break;
        case 'leaseGrant':
          this.leases.add(codecs.LeaseGrantRequest.decode(data, start, end).id);
          break;
        case 'leaseRevoke':
          this.#revoke(codecs.LeaseRevokeRequest.decode(data, start, end).id);
          break;
        default:
          break;
      }
    } catch (error) {
      if (!(error instanceof Refused) && !(error instanceof ApiError)) throw error;
    }
    if (this.#open.length === 0) return;
    this.#events[++this.revision] = this.#open;
    this.#open = [];
  }

  /** Throws if the request is refused. */
  #applyToUsers({ data, index }: Entry, kind: RaftRequestKind | undefined, caller: Caller): void {
    if (kind === undefined) return;
    const { start, end } = readRaftRequest(data);
    const codec = codecs[raftRequestMessage(kind)] as unknown as Codec<MessageName>;
    const request = { [kind]: codec.decode(data, start, end) } as unknown as InternalRaftRequest;
    const leases = {
      has: (id: bigint) => this.leases.has(id),
      keysOf: (id: bigint) => this.state().flatMap(({ key, lease }) => (lease === id ? [key] : [])),
    };
    if (this.auth.isEnabled) checkRequest(this.auth, leases, caller, request);
    this.auth.apply(request, caller, index, 0);
  }

  #put(request: PutRequest): void {
    this.#checkLease(request);
    const before = this.#live.get(request.key);
    const main = this.revision + 1;
    this.#change(request.key, {
      key: request.key,
      createRevision: before?.createRevision ?? main,
      modRevision: main,
      version: (before?.version ?? 0) + 1,
      value: byteStringFrom(request.value),
      lease: request.lease,
    });
  }

  #checkLease({ lease }: PutRequest): void {
    if (lease !== 0n && !this.leases.has(lease)) throw new Refused();
  }

  #deleteRange({ key, rangeEnd }: DeleteRangeRequest): void {
    for (const kv of this.state()) if (isWithin(kv.key, key, rangeEnd)) this.#change(kv.key, undefined);
  }

  #txn({ compare, success, failure }: TxnRequest): void {
    const ops: readonly RequestOp[] = compare.every((one) => this.#holds(one)) ? success : failure;
    for (const { requestPut } of ops) if (requestPut !== undefined) this.#checkLease(requestPut);
    for (const { requestPut, requestDeleteRange } of ops) {
      if (requestPut !== undefined) this.#put(requestPut);
      if (requestDeleteRange !== undefined) this.#deleteRange(requestDeleteRange);
    }
  }

  /** The clients compare only values and create revisions, and only for equality. */
  #holds({ key, value, createRevision }: Compare): boolean {
    const kv = this.#live.get(key);
    if (value !== undefined) return kv?.value === byteStringFrom(value);
    return (kv?.createRevision ?? 0) === createRevision;
  }

  #compact(revision: number): void {
    if (revision > this.compactRevision && revision <= this.revision) this.compactRevision = revision;
  }

  #revoke(id: bigint): void {
    if (!this.leases.delete(id)) return;
    this.onRevoked(id);
    for (const kv of this.state()) if (kv.lease === id) this.#change(kv.key, undefined);
  }

  #change(key: string, kv: AgreedKv | undefined): void {
    const event = { key, kv, before: this.#live.get(key) };
    this.#open.push(event);
    if (kv === undefined) this.#live.delete(key);
    else this.#live.set(key, kv);
    const events = this.#byKey.get(key);
    if (events === undefined) {
      this.#byKey.set(key, [event]);
      this.#revisionsByKey.set(key, [this.revision + 1]);
    } else {
      events.push(event);
      this.#revisionsByKey.get(key)!.push(this.revision + 1);
    }
  }
}

/** Whether `key` is in etcd's range from `start` to `rangeEnd`. An empty end means the single key `start`. */
export function isWithin(key: string, start: string, rangeEnd: string): boolean {
  return rangeEnd === '' ? key === start : key >= start && (rangeEnd === '\0' || key < rangeEnd);
}

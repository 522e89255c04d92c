/**
 * Leases. They are granted and revoked through the log, so every member knows every lease and its keys. Only the leader
 * (the primary lessor) renews leases and lets them expire. A new leader gives each lease its remaining or full TTL plus
 * an extension, so that a change of leader ends no lease early.
 *
 * Times are monotonic milliseconds that the caller passes in.
 */
import { apiError } from '../../common/api/index.ts';
import { bigVarintSize, Reader, varintSize, writeBigVarint, writeVarint } from '../../common/api/protobuf.ts';
import type { Backend } from '../../common/base/backend.ts';
import { type ByteString, byteStringFrom } from '../../common/base/bytes.ts';
import { ExpiryHeap } from './expiry-heap.ts';

/** The highest TTL that a client may request. Source: etcd server/lease/lessor.go. */
export const MAX_LEASE_TTL_S = 9_000_000_000;
/** Leases longer than this get a checkpoint at this interval. Source: etcd server/lease/lessor.go. */
const DEFAULT_CHECKPOINT_INTERVAL_S = 300;

export interface LessorOptions {
  /** Shorter TTLs are raised to this one. etcd uses ceil(1.5 × election timeout). */
  readonly minTtlS: number;
  /** Whether the remaining TTL of a checkpoint survives a restart (etcd's LeaseCheckpointPersist). */
  readonly persistCheckpoints: boolean;
  readonly checkpointIntervalS: number;
}

export const DEFAULT_LESSOR_OPTIONS: LessorOptions = {
  minTtlS: 2,
  persistCheckpoints: false,
  checkpointIntervalS: DEFAULT_CHECKPOINT_INTERVAL_S,
};

interface Lease {
  readonly id: bigint;
  readonly ttlS: number;
  /** The remaining TTL from the last checkpoint; 0 without a checkpoint. */
  remainingTtlS: number;
  /** Infinity while this member is not primary. */
  expiresAtMs: number;
  nextCheckpointAtMs: number;
  /** A checkpoint has been taken and may not have been applied yet. */
  isCheckpointed: boolean;
  readonly keys: Set<ByteString>;
}

export interface LeaseTimes {
  readonly grantedTtlS: number;
  /** The remaining TTL, rounded down to whole seconds. */
  readonly remainingS: number;
}

export interface Renewal {
  /** 0 if the lease is unknown or has expired. */
  readonly ttlS: number;
  /**
   * The lease has a checkpoint, or one is being proposed. It must be reset to 0 through the log before the client gets
   * its answer.
   */
  readonly clearCheckpoint: boolean;
}

export interface Checkpoint {
  readonly id: bigint;
  readonly remainingTtlS: number;
}

export class Lessor {
  private readonly backend: Backend;
  private readonly options: LessorOptions;
  private readonly leases = new Map<bigint, Lease>();
  private readonly holders = new Map<ByteString, Lease>();
  private readonly expiries = new ExpiryHeap();
  private isPrimary = false;

  constructor(backend: Backend, options: LessorOptions) {
    this.backend = backend;
    this.options = options;
    backend.scan('lease', (_key, bytes) => {
      const { id, ttlS, remainingTtlS } = decodeLease(bytes);
      this.leases.set(
        id,
        newLease(id, Math.max(ttlS, options.minTtlS), options.persistCheckpoints ? remainingTtlS : 0),
      );
    });
  }

  get size(): number {
    return this.leases.size;
  }

  has(id: bigint): boolean {
    return this.leases.has(id);
  }

  /** Returns the granted TTL. Throws leaseTtlTooLarge, leaseExists, or leaseNotFound for id 0. */
  grant(id: bigint, ttlS: number, nowMs: number): number {
    if (id === 0n) throw apiError('leaseNotFound');
    if (ttlS > MAX_LEASE_TTL_S) throw apiError('leaseTtlTooLarge');
    if (this.leases.has(id)) throw apiError('leaseExists');
    const lease = newLease(id, Math.max(ttlS, this.options.minTtlS), 0);
    this.leases.set(id, lease);
    if (this.isPrimary) this.start(lease, nowMs, 0);
    this.persist(lease);
    return lease.ttlS;
  }

  /** The keys of a lease in order. Delete them before `drop`. Throws leaseNotFound. */
  keysOf(id: bigint): ByteString[] {
    const lease = this.leases.get(id);
    if (lease === undefined) throw apiError('leaseNotFound');
    return [...lease.keys].sort((a, b) => (a < b ? -1 : 1));
  }

  drop(id: bigint): void {
    const lease = this.leases.get(id);
    if (lease === undefined) return;
    for (const key of lease.keys) this.holders.delete(key);
    this.leases.delete(id);
    this.expiries.remove(id);
    this.backend.delete('lease', leaseKey(id));
  }

  /** The lease that a key is attached to, or 0. */
  leaseOf(key: ByteString): bigint {
    return this.holders.size === 0 ? 0n : (this.holders.get(key)?.id ?? 0n);
  }

  /** Attaches a key to lease `id`, or to none if `id` is 0 or unknown. */
  attach(key: ByteString, id: bigint): void {
    if (id === 0n && this.holders.size === 0) return;
    const before = this.holders.get(key);
    if (before?.id === id) return;
    before?.keys.delete(key);
    const lease = id === 0n ? undefined : this.leases.get(id);
    if (lease === undefined) {
      this.holders.delete(key);
    } else {
      lease.keys.add(key);
      this.holders.set(key, lease);
    }
  }

  /** Makes this member the primary. Every lease gets its remaining or full TTL plus the extension. */
  promote(nowMs: number, extensionMs: number): void {
    this.isPrimary = true;
    this.expiries.clear();
    for (const lease of this.leases.values()) this.start(lease, nowMs, extensionMs);
  }

  /** Another member is the primary now. */
  demote(): void {
    this.isPrimary = false;
    this.expiries.clear();
    for (const lease of this.leases.values()) {
      lease.expiresAtMs = Infinity;
      lease.nextCheckpointAtMs = Infinity;
      lease.isCheckpointed = false;
    }
  }

  /** Gives a lease its full TTL again. Throws notPrimaryLessor if this member is not the primary. */
  renew(id: bigint, nowMs: number): Renewal {
    if (!this.isPrimary) throw apiError('notPrimaryLessor');
    const lease = this.leases.get(id);
    if (lease === undefined || lease.expiresAtMs <= nowMs) return { ttlS: 0, clearCheckpoint: false };
    this.startFor(lease, lease.ttlS, nowMs, 0);
    // Keep the TTL checkpoint until a log entry clears it. Otherwise a second renewal could be acknowledged before that
    // entry is applied.
    return { ttlS: lease.ttlS, clearCheckpoint: lease.remainingTtlS > 0 || lease.isCheckpointed };
  }

  /** Undefined for an unknown lease. A member that is not primary returns the granted TTL as the remaining time. */
  timesOf(id: bigint, nowMs: number): LeaseTimes | undefined {
    const lease = this.leases.get(id);
    if (lease === undefined) return undefined;
    const remainingS = lease.expiresAtMs === Infinity ? lease.ttlS : Math.trunc((lease.expiresAtMs - nowMs) / 1000);
    return { grantedTtlS: lease.ttlS, remainingS };
  }

  /** All leases, the next to expire first. */
  list(): bigint[] {
    return [...this.leases.values()]
      .sort((a, b) => a.expiresAtMs - b.expiresAtMs || (a.id < b.id ? -1 : 1))
      .map(({ id }) => id);
  }

  /**
   * Up to `limit` expired leases, the earliest first, for the leader to revoke. A lease is returned again after
   * `retryAfterMs`, in case its revocation was lost.
   */
  takeExpired(nowMs: number, limit: number, retryAfterMs: number): bigint[] {
    return this.expiries.takeDue(nowMs, limit, retryAfterMs);
  }

  /** `takeExpired` returns nothing before this time. */
  get nextExpiryMs(): number {
    return this.expiries.nextMs;
  }

  /** Up to `limit` checkpoints that are due. The caller records them through the log. */
  takeCheckpoints(nowMs: number, limit: number): Checkpoint[] {
    const due: Checkpoint[] = [];
    if (!this.isPrimary) return due;
    for (const lease of this.leases.values()) {
      if (due.length >= limit) break;
      if (lease.nextCheckpointAtMs > nowMs || lease.expiresAtMs <= nowMs) continue;
      lease.nextCheckpointAtMs = nowMs + this.options.checkpointIntervalS * 1000;
      lease.isCheckpointed = true;
      due.push({ id: lease.id, remainingTtlS: Math.ceil((lease.expiresAtMs - nowMs) / 1000) });
    }
    return due;
  }

  /** Applies a checkpoint from the log. An unknown lease is ignored. */
  checkpoint({ id, remainingTtlS }: Checkpoint, nowMs: number): void {
    const lease = this.leases.get(id);
    if (lease === undefined) return;
    lease.remainingTtlS = remainingTtlS;
    if (remainingTtlS === 0) lease.isCheckpointed = false;
    if (this.options.persistCheckpoints) this.persist(lease);
    if (this.isPrimary) lease.nextCheckpointAtMs = nextCheckpointMs(lease, nowMs, this.options.checkpointIntervalS);
  }

  private start(lease: Lease, nowMs: number, extensionMs: number): void {
    this.startFor(lease, lease.remainingTtlS > 0 ? lease.remainingTtlS : lease.ttlS, nowMs, extensionMs);
  }

  private startFor(lease: Lease, ttlS: number, nowMs: number, extensionMs: number): void {
    lease.expiresAtMs = nowMs + ttlS * 1000 + extensionMs;
    lease.nextCheckpointAtMs = nextCheckpointMs(lease, nowMs, this.options.checkpointIntervalS);
    this.expiries.set(lease.id, lease.expiresAtMs);
  }

  private persist({ id, ttlS, remainingTtlS }: Lease): void {
    this.backend.put('lease', leaseKey(id), encodeLease({ id, ttlS, remainingTtlS }));
  }
}

function newLease(id: bigint, ttlS: number, remainingTtlS: number): Lease {
  return {
    id,
    ttlS,
    remainingTtlS,
    expiresAtMs: Infinity,
    nextCheckpointAtMs: Infinity,
    isCheckpointed: false,
    keys: new Set(),
  };
}

function nextCheckpointMs(lease: Lease, nowMs: number, intervalS: number): number {
  return lease.ttlS > intervalS ? nowMs + intervalS * 1000 : Infinity;
}

/** leasepb.Lease as the backend stores it. */
interface StoredLease {
  readonly id: bigint;
  readonly ttlS: number;
  readonly remainingTtlS: number;
}

const TAG_ID = 1 << 3;
const TAG_TTL = 2 << 3;
const TAG_REMAINING_TTL = 3 << 3;

/** The key of a lease in its bucket: the id in eight bytes, big-endian. */
function leaseKey(id: bigint): ByteString {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigInt64(0, id);
  return byteStringFrom(bytes);
}

function encodeLease({ id, ttlS, remainingTtlS }: StoredLease): Uint8Array {
  const size = 2 + bigVarintSize(id) + varintSize(ttlS) + (remainingTtlS === 0 ? 0 : 1 + varintSize(remainingTtlS));
  const bytes = new Uint8Array(size);
  bytes[0] = TAG_ID;
  let at = writeBigVarint(id, bytes, 1);
  bytes[at] = TAG_TTL;
  at = writeVarint(ttlS, bytes, at + 1);
  if (remainingTtlS !== 0) {
    bytes[at] = TAG_REMAINING_TTL;
    writeVarint(remainingTtlS, bytes, at + 1);
  }
  return bytes;
}

function decodeLease(bytes: Uint8Array): StoredLease {
  const reader = new Reader(bytes);
  let id = 0n;
  let ttlS = 0;
  let remainingTtlS = 0;
  while (reader.pos < bytes.length) {
    const tag = reader.tag();
    if (tag === TAG_ID) id = reader.bigInt64();
    else if (tag === TAG_TTL) ttlS = reader.int64();
    else if (tag === TAG_REMAINING_TTL) remainingTtlS = reader.int64();
    else reader.skip(tag);
  }
  return { id, ttlS, remainingTtlS };
}

/**
 * Tracks lease expiry on the leader, which revokes expired leases and records checkpoints through the log. Only the
 * leader can therefore serve LeaseKeepAlive and LeaseTimeToLive.
 */
import type { Clock, Timer } from '../../common/base/clock.ts';
import { codecs } from '../../common/wire/messages/index.ts';
import { AS_ROOT } from '../auth/auth-store.ts';
import { UNAWAITED } from './proposals.ts';
import type { Counter } from '../metrics/registry.ts';
import type { Member } from './member.ts';

/** etcd scans every 500 ms, takes at most 500 expired leases a scan, and revokes 16 at a time (server/lease/lessor.go). */
const SCAN_INTERVAL_MS = 500;
const MAX_EXPIRED_PER_SCAN = 500;
const MAX_REVOKES_IN_FLIGHT = 16;
/** A lost revocation is proposed again after this time. */
const REVOKE_RETRY_MS = 3000;
const MAX_CHECKPOINTS_PER_SCAN = 1000;

export class LeaseKeeper {
  readonly #member: Member;
  readonly #clock: Clock;
  /** The lower six bytes of the next lease id. */
  #nextId: bigint;
  readonly #expired: Counter;
  readonly #expiredIds: bigint[] = [];
  #inFlight = 0;
  #timer: Timer | undefined;

  constructor(member: Member) {
    const { clock, metrics } = member.parts;
    this.#member = member;
    this.#clock = clock;
    this.#nextId = BigInt(Math.floor(clock.wallMs())) << 8n;
    this.#expired = metrics.registry.counter(
      'etcd_debugging_server_lease_expired_total',
      'The total number of expired leases.',
    );
  }

  /** Starts tracking lease expiry. Call when this member is the leader and has applied all entries of earlier terms. */
  promote(): void {
    const { electionMs } = this.#member.parts.settings;
    this.#member.store.lessor.promote(this.#clock.nowMs(), electionMs);
    this.#timer ??= this.#schedule();
  }

  demote(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#expiredIds.length = 0;
    this.#member.store.lessor.demote();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /**
   * A new id that no other member uses: 2 bytes of the member id, and a counter of 6 bytes. The counter starts at the time of
   * the member's start in milliseconds × 256, so that no id comes twice after a restart. Source: etcd pkg/idutil/id.go.
   */
  newLeaseId(): bigint {
    const member = (this.#member.parts.id & 0xffffn) << 48n;
    const id = (member | (this.#nextId++ & 0xffff_ffff_ffffn)) & 0x7fff_ffff_ffff_ffffn;
    return id === 0n || this.#member.store.lessor.has(id) ? this.newLeaseId() : id;
  }

  #schedule(): Timer {
    return this.#clock.after(SCAN_INTERVAL_MS, () => {
      this.#timer = this.#schedule();
      this.#scan();
    });
  }

  #scan(): void {
    const { lessor } = this.#member.store;
    const nowMs = this.#clock.nowMs();
    const expired = lessor.takeExpired(nowMs, MAX_EXPIRED_PER_SCAN, REVOKE_RETRY_MS);
    this.#expired.value += expired.length;
    this.#expiredIds.push(...expired);
    this.#revokeNext();
    if (this.#member.parts.settings.leaseCheckpoints) this.#recordCheckpoints(nowMs);
  }

  #recordCheckpoints(nowMs: number): void {
    const due = this.#member.store.lessor.takeCheckpoints(nowMs, MAX_CHECKPOINTS_PER_SCAN);
    if (due.length === 0 || !this.#isLeader()) return;
    const checkpoints = due.map(({ id, remainingTtlS }) => ({ id, remainingTtl: remainingTtlS }));
    this.#member.propose('leaseCheckpoint', codecs.LeaseCheckpointRequest.encode({ checkpoints }), UNAWAITED);
    this.#member.proposals.flush();
  }

  /**
   * Whether this member is the Raft leader. Check right before proposing, and flush the proposal immediately: it must
   * not be forwarded to a new leader, which may have renewed the lease.
   */
  #isLeader(): boolean {
    return this.#member.parts.raft.status().role === 'leader';
  }

  #revokeNext(): void {
    if (this.#expiredIds.length === 0 || !this.#isLeader()) return;
    while (this.#inFlight < MAX_REVOKES_IN_FLIGHT && this.#expiredIds.length > 0) {
      const id = this.#expiredIds.shift()!;
      this.#inFlight++;
      const done = (): void => {
        this.#inFlight--;
        this.#revokeNext();
      };
      const request = codecs.LeaseRevokeRequest.encode({ id });
      // Revoke as root, because the lease may have keys that no other user may delete.
      this.#member.propose('leaseRevoke', request, { applied: done, failed: done }, AS_ROOT);
    }
    this.#member.proposals.flush();
  }
}

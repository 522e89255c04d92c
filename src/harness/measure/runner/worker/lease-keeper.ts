/**
 * Renews standing leases while the workload does not: from each grant until the workload starts, and from its end until
 * the final report. These renewals are not measured.
 */
import type { Clock, Timer } from '../../../../common/base/clock.ts';
import { DueHeap } from '../../../workload/control-loop.ts';
import { type Ledger, RENEWALS_PER_TTL } from '../../../workload/index.ts';
import type { LoadClient } from '../client/index.ts';

/** Source: assumed; a small part of the time between two renewals at the shortest TTL. */
const TICK_MS = 20;
/** Source: assumed; enough for 10,000 renewals/s at a latency of 100 ms. */
const MAX_IN_FLIGHT = 1_000;
/** Source: etcd's client/v3/lease.go, retryConnWait. */
const RETRY_AFTER_MS = 500;
/**
 * etcd answers the renewal of an expired lease only after it has revoked it, which takes minutes for many leases. Source:
 * assumed; the report waits this long, and then counts the remaining leases as unconfirmed.
 */
const MAX_CONFIRM_MS = 20_000;

interface HeldLease {
  readonly id: bigint;
  readonly ttlMs: number;
}

export class LeaseKeeper {
  private readonly client: Pick<LoadClient, 'call'>;
  private readonly ledger: Ledger;
  private readonly clock: Clock;
  private readonly held: HeldLease[] = [];
  /** The leases whose renewal was overdue when the workload ended, until etcd says whether they exist. */
  private readonly overdue = new Set<bigint>();
  private due = new DueHeap<HeldLease>();
  private timer: Timer | undefined;
  private handovers: Timer[] = [];
  private inFlight = 0;
  /** The renewals of one tick share a connection, so that one socket write serves them all. */
  private connection = 0;
  private isClosed = false;

  constructor(client: Pick<LoadClient, 'call'>, ledger: Ledger, clock: Clock) {
    this.client = client;
    this.ledger = ledger;
    this.clock = clock;
  }

  /** The number of leases that may have expired, but for which etcd has not said so. */
  get unconfirmed(): number {
    return this.overdue.size;
  }

  /** Starts renewing a lease whose grant was sent at `sentMs`. */
  hold(id: bigint, ttlS: number, sentMs: number): void {
    const lease = { id, ttlMs: ttlS * 1_000 };
    this.held.push(lease);
    this.ledger.leased(id, sentMs + lease.ttlMs);
    this.due.push(sentMs + lease.ttlMs / RENEWALS_PER_TTL, lease);
    if (this.timer === undefined) this.tick();
  }

  /** Leaves the renewals to the workload. They resume at `untilMs`, even if the workload still waits for responses then. */
  pauseBetween(fromMs: number, untilMs: number): void {
    const at = (ms: number, act: () => void): Timer => this.clock.after(Math.max(0, ms - this.clock.nowMs()), act);
    this.handovers = [at(fromMs, () => this.pause()), at(untilMs, () => this.resume())];
  }

  /** Takes over the renewals from the workload, unless that has already happened. */
  resume(): void {
    if (this.handovers.length === 0) return;
    this.cancelHandovers();
    this.pause();
    const nowMs = this.clock.nowMs();
    const { leases } = this.ledger.report();
    for (const lease of this.held) {
      if (this.ledger.hasExpired(lease.id)) continue;
      const endsMs = leases.get(lease.id) ?? nowMs;
      const renewEveryMs = lease.ttlMs / RENEWALS_PER_TTL;
      if (endsMs - nowMs < renewEveryMs) this.overdue.add(lease.id);
      this.due.push(endsMs - lease.ttlMs + renewEveryMs, lease);
    }
    if (this.due.size > 0) this.tick();
  }

  /** Waits until etcd has said which of the overdue leases have expired, and then stops renewing. */
  async finish(): Promise<void> {
    const untilMs = this.clock.nowMs() + MAX_CONFIRM_MS;
    while (this.overdue.size > 0 && !this.isClosed && this.clock.nowMs() < untilMs)
      await new Promise<void>((resolve) => this.clock.after(TICK_MS, resolve));
    this.close();
  }

  close(): void {
    this.isClosed = true;
    this.cancelHandovers();
    this.pause();
  }

  private cancelHandovers(): void {
    for (const handover of this.handovers.splice(0)) handover.cancel();
  }

  private pause(): void {
    this.timer?.cancel();
    this.timer = undefined;
    this.due = new DueHeap();
  }

  private tick(): void {
    if (this.isClosed) return;
    this.timer = this.clock.after(TICK_MS, () => this.tick());
    this.connection++;
    this.renewDue();
  }

  private renewDue(): void {
    const nowMs = this.clock.nowMs();
    while (this.inFlight < MAX_IN_FLIGHT && this.due.nextMs <= nowMs) this.renew(this.due.pop()!, nowMs);
  }

  private renew(lease: HeldLease, sentMs: number): void {
    const { id, ttlMs } = lease;
    // After a pause, this queue is no longer read.
    const { due } = this;
    this.inFlight++;
    this.client.call({ method: 'leaseKeepAlive', request: { id } }, this.connection, sentMs, {
      answered: (error, { ttlS }) => {
        // A backlog must not wait for the next tick, which is late on a busy host.
        if (this.inFlight-- === MAX_IN_FLIGHT) this.renewDue();
        if (error !== undefined) return due.push(this.clock.nowMs() + RETRY_AFTER_MS, lease);
        this.overdue.delete(id);
        if (ttlS <= 0) return this.ledger.expired(id);
        this.ledger.leased(id, sentMs + ttlS * 1_000);
        due.push(sentMs + ttlMs / RENEWALS_PER_TTL, lease);
      },
    });
  }
}

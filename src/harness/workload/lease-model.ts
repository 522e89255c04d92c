/** The `lease` model, and leases shared by several objects, as kube-apiserver shares them among events. */
import * as z from 'zod';
import {
  type Call,
  type LeaseSlot,
  NEW_OBJECT,
  nextValue,
  objectModel,
  type ObjectSource,
  type Script,
  type TargetObject,
  scripted,
  send,
  onObject,
} from './model.ts';
import { CountSchema, DurationSchema, PositiveSchema } from './quantities.ts';

const fields = { ttl: DurationSchema, keepAlives: CountSchema, keepAliveEvery: DurationSchema };
type LeaseSource = ObjectSource<'lease', typeof fields>;

export const leaseModel = objectModel({
  name: 'lease',
  summary: 'Grants a lease, attaches a key, keeps the lease alive and revokes it, as a lock holder does.',
  fields,
  picks: () => NEW_OBJECT,
  writes: true,
  changes: ({ object, keepAlives, keepAliveEvery }) => [
    { object, creates: 1, revocations: 1, lifeMs: keepAlives * keepAliveEvery },
  ],
  reads: ({ object, keepAlives }) => [{ object, renewals: keepAlives }],
  isGeneric: true,
  stepCounts: ({ keepAlives }) => [keepAlives],
  withoutWaits: (source) => ({ ...source, keepAliveEvery: 0 }),
  start: (source, context) => onObject(source, context, (subject) => leaseLifecycle(source, subject)),
});

function leaseLifecycle({ ttl, keepAlives, keepAliveEvery }: LeaseSource, subject: TargetObject): Script {
  const { key, space, object } = subject;
  const write = { space: space.number, object };
  return scripted(function* (now) {
    const { leaseId: id } = yield send(grantCall(Math.max(1, Math.round(ttl / 1_000))));
    const request = { key, value: nextValue(subject, 0, now.intendedMs), lease: id };
    yield send({ class: 'put', method: 'put', request, write: { kind: 'put', ...write, lease: id } });
    for (let i = 1; i <= keepAlives; i++) {
      yield { kind: 'wait', afterMs: i * keepAliveEvery };
      yield send(renewalCall(id));
    }
    yield send({ class: 'revoke lease', method: 'leaseRevoke', request: { id }, write: { kind: 'delete', ...write } });
  });
}

export function renewalCall(id: bigint): Call {
  return { class: 'keep lease', method: 'leaseKeepAlive', request: { id } };
}

/** Requests a lease. The load client chooses its ID (runner/client/own-leases.ts). */
export function grantCall(ttlS: number): Call {
  return { class: 'grant lease', method: 'leaseGrant', request: { ttl: ttlS } };
}

/** A new lease is granted when the current one is `reuseFor` old or has `reuseObjects` objects. */
export const SharedLeaseSchema = z.strictObject({
  ttl: DurationSchema,
  reuseFor: DurationSchema,
  reuseObjects: PositiveSchema,
});
type SharedLeaseSettings = z.infer<typeof SharedLeaseSchema>;

/** The leases that the objects of one source share. */
export class SharedLeases {
  private readonly terms: SharedLeaseSettings;
  private slot: LeaseSlot | undefined;
  private sinceMs = 0;
  private objects = 0;

  constructor(terms: SharedLeaseSettings) {
    this.terms = terms;
  }

  /**
   * Returns the lease for an object scheduled at `atMs`. Using the intended time keeps lease assignment deterministic.
   * If `isNew` is true, the caller must request the grant.
   */
  acquire(atMs: number): { slot: LeaseSlot; isNew: boolean } {
    const { slot, terms } = this;
    const isUsable =
      slot !== undefined && !slot.failed && atMs - this.sinceMs < terms.reuseFor && this.objects < terms.reuseObjects;
    if (isUsable) {
      this.objects++;
      return { slot, isNew: false };
    }
    this.slot = { id: undefined, failed: false };
    this.sinceMs = atMs;
    this.objects = 1;
    return { slot: this.slot, isNew: true };
  }

  grantCall(): Call {
    const ttlS = this.terms.ttl / 1_000;
    return grantCall(Math.ceil(ttlS + Math.min(ttlS * REUSE.share, REUSE.maxS)));
  }
}

/**
 * A shared lease's TTL is extended by its reuse period. Source: lease_manager.go in kubernetes/apiserver adds 5% of the
 * TTL, at most 60 s. Recorded from 1.34.4: 3,660 s for one hour.
 */
const REUSE = { share: 0.05, maxS: 60 };

/** Splits the granted TTL of a shared lease into the objects' TTL and the reuse period. */
export function splitGrantedTtl(grantedS: number): Readonly<Record<'ttlS' | 'reuseForS', number>> {
  const reuseForS = Math.min(REUSE.maxS, Math.floor((grantedS * REUSE.share) / (1 + REUSE.share) + 1e-9));
  return { ttlS: grantedS - reuseForS, reuseForS };
}

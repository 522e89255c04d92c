/**
 * Models that write objects as kube-apiserver does: apply, update and create, and the writes that other models consist of.
 * Each transaction has one compare and at most one operation per branch.
 *
 * Source of the requests: recorded from kube-apiserver 1.34.4 (test/golden/kubernetes/kube-apiserver.json); before that,
 * etcd's client/v3/kubernetes and pkg/storage/etcd3 of kubernetes/apiserver.
 */
import * as z from 'zod';
import { CompareResult, CompareTarget, type MessageInput } from '../../common/api/index.ts';
import type { ByteSource } from '../../common/base/bytes.ts';
import { SharedLeaseSchema, SharedLeases } from './lease-model.ts';
import {
  type Call,
  DONE,
  ROUND_ROBIN_OBJECT,
  type LeaseSlot,
  nextValue,
  objectModel,
  type ObjectPicker,
  once,
  RANDOM_OBJECT,
  type Reply,
  type Script,
  sequence,
  type Step,
  type TargetObject,
  scripted,
  send,
  onObject,
} from './model.ts';
import { getCall } from './read-models.ts';
import { ShareSchema } from './quantities.ts';

export const applyModel = objectModel({
  name: 'apply',
  summary: 'Reads an object, then creates or updates it, as kubectl apply does. Unchanged objects are not written.',
  fields: { unchanged: ShareSchema.prefault(0) },
  picks: () => RANDOM_OBJECT,
  writes: true,
  changes: ({ object, unchanged }) => [{ object, updates: 1 - unchanged }],
  reads: ({ object }) => [{ object, gets: 1 }],
  start: (source, context) =>
    onObject(source, context, (subject) => applyObject(subject, subject.operation.chance < source.unchanged)),
});

export const updateModel = objectModel({
  name: 'update',
  summary: 'Updates an object with one Txn against its last known revision, and retries after a conflict.',
  fields: { pick: z.enum(['round-robin', 'uniform']).default('round-robin') },
  picks: ({ pick }) => (pick === 'uniform' ? RANDOM_OBJECT : ROUND_ROBIN_OBJECT),
  writes: true,
  changes: ({ object }) => [{ object, updates: 1 }],
  reads: () => [],
  start: (source, context) => onObject(source, context, (subject) => writeObject(subject, 0)),
});

export const createModel = objectModel({
  name: 'create',
  summary: 'Creates new objects. If `lease` is set, they share a lease, as Kubernetes events do.',
  fields: {
    lease: SharedLeaseSchema.optional(),
    /** Share of the operations that update an earlier object of this source instead of creating one. */
    repeats: ShareSchema.prefault(0),
  },
  picks: ({ repeats }) => newOrRepeated(repeats),
  writes: true,
  changes: ({ object, repeats, lease }) => [
    { object, updates: repeats, creates: 1 - repeats, lifeMs: lease?.ttl ?? Infinity },
  ],
  reads: ({ object, repeats, lease }) => [{ object, gets: lease ? repeats : 0 }],
  start: (source, context) => {
    if (source.lease === undefined) return onObject(source, context, (subject) => writeObject(subject, 0));
    const leases = new SharedLeases(source.lease);
    return onObject(source, context, (subject) => writeLeased(subject, 0, leases, subject.operation.atMs));
  },
});

export const replaceModel = objectModel({
  name: 'replace',
  summary: 'Deletes an object and creates it again, so that the number of objects stays the same.',
  fields: {},
  picks: () => ROUND_ROBIN_OBJECT,
  writes: true,
  changes: ({ object }) => [{ object, creates: 1 }],
  reads: ({ object }) => [{ object, gets: 1 }],
  start: (source, context) =>
    onObject(source, context, (subject) =>
      sequence([
        { afterMs: 0, start: () => deleteObject(subject) },
        { afterMs: 0, start: () => createObject(subject, 0) },
      ]),
    ),
});

/** An event is updated only after this delay, when its first write has certainly completed. Source: assumed. */
const REPEAT_AFTER_MS = 2_000;
/** Only events from the current and previous period are updated, so that older ones expire. Source: assumed. */
const REPEAT_PERIOD_MS = 300_000;

function newOrRepeated(repeats: number): ObjectPicker {
  return {
    isAmongCount: false,
    start: (count, random) => {
      /** Creation times of recent objects. Those before index `first` are old enough to be updated. */
      let createdAtMs: number[] = [];
      let first = 0;
      let created = 0;
      let period = { sinceMs: 0, first: 0, oldest: 0 };
      return (_sequence, atMs) => {
        while (createdAtMs[first]! <= atMs - REPEAT_AFTER_MS) first++;
        if (first > 1_024 && 2 * first > createdAtMs.length) {
          createdAtMs = createdAtMs.slice(first);
          first = 0;
        }
        const repeatable = created - (createdAtMs.length - first);
        if (atMs >= period.sinceMs + REPEAT_PERIOD_MS)
          period = { sinceMs: atMs, first: repeatable, oldest: period.first };
        const { oldest } = period;
        if (repeatable > oldest && random.float() < repeats) return count + oldest + random.below(repeatable - oldest);
        createdAtMs.push(atMs);
        return count + created++;
      };
    },
  };
}

/**
 * Retries after conflicts. Source: kubectl apply retries five times (maxPatchRetry). kube-apiserver retries its own updates
 * without a limit, which a load generator must not do.
 */
const MAX_RETRIES = 5;

function knownRevision({ context, space, object }: TargetObject): number {
  return context.ledger.revisionOf(space.number, object);
}

/** Creates the object with one Txn. A conflict means that it already exists, and ends the script. */
export function createObject(subject: TargetObject, step: number, lease?: LeaseSlot): Script {
  return new ConditionalWrite('create', subject, step, lease);
}

/** Updates the object from its last known revision, and after a conflict from the revision in the response. */
export function updateObject(subject: TargetObject, step: number, lease?: LeaseSlot): Script {
  return new ConditionalWrite('update', subject, step, lease);
}

/** Reads the object and deletes it, and after a conflict tries again from the revision in the response. */
export function deleteObject(subject: TargetObject): Script {
  return afterGet(subject, new ConditionalWrite('delete', subject, 0));
}

/** Updates an object that kube-apiserver does not cache, such as an event, so that it has to read it first. */
export function updateUncached(subject: TargetObject, step: number, lease?: LeaseSlot): Script {
  return afterGet(subject, updateObject(subject, step, lease));
}

export function afterGet(subject: TargetObject, script: Script): Script {
  return sequence([
    { afterMs: 0, start: () => once(getCall(subject.space.classes.get, subject.key)) },
    { afterMs: 0, start: () => script },
  ]);
}

/** Creates the object, or updates it if it is known to exist. */
export function writeObject(subject: TargetObject, step: number): Script {
  return knownRevision(subject) === 0 ? createObject(subject, step) : updateObject(subject, step);
}

/** Writes an uncached object under a shared lease. The first writer requests the lease, and the others wait for the grant. */
export function writeLeased(subject: TargetObject, step: number, leases: SharedLeases, atMs: number): Script {
  const { slot, isNew } = leases.acquire(atMs);
  const write = knownRevision(subject) === 0 ? createObject(subject, step, slot) : updateUncached(subject, step, slot);
  let state: 'start' | 'granting' | 'writing' = 'start';
  return {
    next: (reply, intendedMs) => {
      if (state === 'start' && isNew) {
        state = 'granting';
        return { kind: 'send', call: leases.grantCall() };
      }
      if (state === 'granting' && reply !== undefined) slot.id = reply.leaseId;
      const isFirst = state !== 'writing';
      if (slot.id === undefined) return { kind: 'lease', slot };
      state = 'writing';
      return write.next(isFirst ? undefined : reply, intendedMs);
    },
    failed: () => {
      if (state === 'granting') slot.failed = true;
    },
  };
}

/**
 * A Txn that compares the object's revision, and retries if a conflict returns a different one. This is a class rather
 * than a closure, because one instance is alive for every in-flight request.
 */
class ConditionalWrite implements Script {
  private readonly verb: 'create' | 'update' | 'delete';
  private readonly subject: TargetObject;
  private readonly step: number;
  private readonly lease: LeaseSlot | undefined;
  private retries = 0;

  constructor(verb: ConditionalWrite['verb'], subject: TargetObject, step: number, lease?: LeaseSlot) {
    this.verb = verb;
    this.subject = subject;
    this.step = step;
    this.lease = lease;
  }

  next(reply: Reply | undefined, intendedMs: number): Step {
    if (reply !== undefined && (reply.succeeded || reply.modRevision === 0 || this.retries++ >= MAX_RETRIES)) {
      return DONE;
    }
    const { verb, subject, step, lease } = this;
    if (verb === 'create') return send(createCall(subject, nextValue(subject, step, intendedMs), lease?.id));
    const revision = reply?.modRevision ?? knownRevision(subject);
    if (verb === 'delete') return send(deleteCall(subject, revision));
    return send(updateCall(subject, revision, nextValue(subject, step, intendedMs), lease?.id));
  }
}

/** kubectl apply: a Get, then a create, an update or, for an unchanged object, nothing. */
function applyObject(subject: TargetObject, unchanged: boolean): Script {
  return scripted(function* (now) {
    for (let retries = 0, revision = 0; retries <= MAX_RETRIES; retries++) {
      // The response to a failed update has the current revision; the response to a failed create does not.
      if (revision === 0) {
        const found = yield send(getCall(subject.space.classes.get, subject.key));
        if (found.kvs > 0 && unchanged) return;
        revision = found.modRevision;
      }
      const value = nextValue(subject, retries, now.intendedMs);
      const reply = yield send(revision === 0 ? createCall(subject, value) : updateCall(subject, revision, value));
      if (reply.succeeded) return;
      revision = reply.modRevision;
    }
  });
}

/** Txn: if ModRevision(key) = 0 then Put. */
function createCall({ key, space, object }: TargetObject, value: ByteSource, lease?: bigint): Call {
  return {
    class: space.classes.create,
    method: 'txn',
    request: {
      compare: [modRevisionIs(key, 0)],
      success: [{ requestPut: lease === undefined ? { key, value } : { key, value, lease } }],
    },
    write: { kind: 'create', space: space.number, object, lease },
  };
}

/** Txn: if ModRevision(key) = revision then Put else Range(key). Revision 0 creates the object. */
function updateCall({ key, space, object }: TargetObject, revision: number, value: ByteSource, lease?: bigint): Call {
  return {
    class: space.classes.update,
    method: 'txn',
    request: {
      compare: [modRevisionIs(key, revision)],
      success: [{ requestPut: lease === undefined ? { key, value } : { key, value, lease } }],
      failure: [{ requestRange: { key } }],
    },
    write: { kind: 'put', space: space.number, object, lease },
  };
}

/** Txn: if ModRevision(key) = revision then DeleteRange else Range(key). */
function deleteCall({ key, space, object }: TargetObject, revision: number): Call {
  return {
    class: space.classes.delete,
    method: 'txn',
    request: {
      compare: [modRevisionIs(key, revision)],
      success: [{ requestDeleteRange: { key } }],
      failure: [{ requestRange: { key } }],
    },
    // With revision 0, the compare succeeds only if there is nothing to delete.
    ...(revision > 0 && { write: { kind: 'delete', space: space.number, object } }),
  };
}

function modRevisionIs(key: string, modRevision: number): MessageInput<'Compare'> {
  return { result: CompareResult.EQUAL, target: CompareTarget.MOD, key, modRevision };
}

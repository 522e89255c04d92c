/**
 * The model `pod`: a pod that runs one job, with its events and the Job that owns it.
 *
 * Source: recorded from kube-apiserver 1.34.4 for 200 Jobs. The scheduler writes the pod once, then the kubelet reports its
 * status, then the Job controller removes the finalizer. A Get and an update set the grace period, and a Get and a Txn delete
 * the pod. The Job is updated four times between its creation and its deletion.
 */
import { SharedLeaseSchema, SharedLeases } from './lease-model.ts';
import {
  type Changes,
  type ModelContext,
  NEW_OBJECT,
  objectModel,
  type ObjectSource,
  type Operation,
  type Reads,
  type SequencePart,
  sequence,
  createTargetObject,
} from './model.ts';
import { NameSchema } from './schema.ts';
import { createObject, deleteObject, updateObject, updateUncached, writeLeased, writeObject } from './write-models.ts';
import { CountSchema, DurationSchema } from './quantities.ts';

/** Updates of a pod besides the kubelet's statuses: the binding, the terminal phase, the finalizer and the grace period. */
export const EXTRA_POD_WRITES = 4;
/** Updates per Job, excluding its creation and deletion. */
const UPDATES_PER_JOB = 4;
const GETS_PER_POD = 2;
const GETS_PER_JOB = 1;

const fields = {
  /** The profile object for the Job that owns the pod. If unset, no Job is written. */
  ownerObject: NameSchema.optional(),
  /** Status updates by the kubelet between the binding and the end of the job. */
  statusWrites: CountSchema,
  /** Events per pod, written as objects of the kind `eventObject`. */
  events: CountSchema,
  eventObject: NameSchema.optional(),
  eventLease: SharedLeaseSchema.optional(),
  /** Time from the pod's creation to its binding by the scheduler. */
  bindAfter: DurationSchema,
  /** Interval between status updates. */
  statusEvery: DurationSchema,
  /** Time from the last of these status updates to the end of the job. */
  runFor: DurationSchema,
};

export const podModel = objectModel({
  name: 'pod',
  summary: 'Simulates the lifecycle of a pod that runs one job, from creation to deletion.',
  fields,
  picks: () => NEW_OBJECT,
  check: ({ ownerObject, events, eventObject, eventLease }, assertKind) => {
    if (ownerObject !== undefined) assertKind(ownerObject);
    if (events === 0) return undefined;
    if (eventObject === undefined || eventLease === undefined) return 'events needs eventObject and eventLease';
    assertKind(eventObject);
    return undefined;
  },
  writes: true,
  changes: podChanges,
  reads: podReads,
  stepCounts: ({ events, statusWrites }) => [events, statusWrites],
  withoutWaits: (source) => ({ ...source, bindAfter: 0, statusEvery: 0, runFor: 0 }),
  start: (source, context) => {
    const leases = source.eventLease === undefined ? undefined : new SharedLeases(source.eventLease);
    return (operation) => {
      const { start, end } = podParts(context, source, leases, operation);
      return sequence([...start, ...end]);
    };
  },
});

export type PodSource = ObjectSource<'pod', typeof fields>;

export function podChanges(source: PodSource): Changes[] {
  const lifeMs = podStartupMs(source) + source.runFor;
  return [
    { object: source.object, updates: source.statusWrites + EXTRA_POD_WRITES, creates: 1, lifeMs },
    { object: source.ownerObject, updates: UPDATES_PER_JOB, creates: 1, lifeMs },
    { object: source.eventObject, creates: source.events, lifeMs: source.eventLease?.ttl ?? 0 },
  ].flatMap(({ object, ...changes }) => (object === undefined ? [] : { object, ...changes }));
}

export function podReads({ object, ownerObject }: PodSource): Reads[] {
  return [{ object, gets: GETS_PER_POD }, ...(ownerObject ? [{ object: ownerObject, gets: GETS_PER_JOB }] : [])];
}

/** Returns the time from a pod's creation to its last startup status update. */
export function podStartupMs({ bindAfter, statusWrites, statusEvery }: PodSource): number {
  return bindAfter + statusWrites * statusEvery;
}

/** Fits a pod into a lifetime. The idle running time shrinks first, and the startup only if necessary. */
export function withLifetimeMs(jobs: PodSource, lifeMs: number): PodSource {
  if (lifeMs >= podStartupMs(jobs)) return { ...jobs, runFor: lifeMs - podStartupMs(jobs) };
  const pace = lifeMs / podStartupMs(jobs);
  return { ...jobs, bindAfter: jobs.bindAfter * pace, statusEvery: jobs.statusEvery * pace, runFor: 0 };
}

/** Builds a pod's writes in two groups: those at startup, and those when the job ends. */
export function podParts(
  context: ModelContext,
  source: PodSource,
  leases: SharedLeases | undefined,
  operation: Operation,
): { start: SequencePart[]; end: SequencePart[] } {
  const pod = createTargetObject(context, context.keyspace.of(source.object), operation, operation.object);
  const job =
    source.ownerObject === undefined
      ? undefined
      : createTargetObject(context, context.keyspace.of(source.ownerObject), operation, operation.object);
  const parts: SequencePart[] = [];
  let jobWrites = 0;
  const writeJob = (afterMs: number): void => {
    const step = jobWrites++;
    if (job !== undefined) parts.push({ afterMs, start: () => writeObject(job, step) });
  };
  let podWrites = 1;
  const updatePod = (afterMs: number): void => {
    const step = podWrites++;
    parts.push({ afterMs, start: () => updateObject(pod, step) });
  };
  let events = 0;
  const writeEvent = (afterMs: number): void => {
    if (leases === undefined || source.eventObject === undefined || events >= source.events) return;
    const space = context.keyspace.of(source.eventObject);
    const event = createTargetObject(context, space, operation, operation.object * source.events + events++);
    parts.push({ afterMs, start: () => writeLeased(event, 0, leases, operation.atMs + afterMs) });
  };

  writeJob(0);
  parts.push({ afterMs: 0, start: () => createObject(pod, 0) });
  writeJob(0);
  // The binding also sets the condition PodScheduled.
  updatePod(source.bindAfter);
  writeEvent(source.bindAfter);
  let atMs = source.bindAfter;
  for (let i = 0; i < source.statusWrites; i++) {
    atMs += source.statusEvery;
    updatePod(atMs);
    writeEvent(atMs);
  }
  writeJob(atMs);
  const start = parts.splice(0);
  const endMs = atMs + source.runFor;
  // The remaining events belong to the end of the job, such as Killing and Completed.
  while (events < source.events && leases !== undefined) writeEvent(endMs);
  // The terminal phase, then the removal of the finalizer.
  updatePod(endMs);
  writeJob(endMs);
  updatePod(endMs);
  writeJob(endMs);
  if (job !== undefined) parts.push({ afterMs: endMs, start: () => deleteObject(job) });
  const gracePeriodStep = podWrites++;
  parts.push({ afterMs: endMs, start: () => updateUncached(pod, gracePeriodStep) });
  parts.push({ afterMs: endMs, start: () => deleteObject(pod) });
  return { start, end: parts };
}

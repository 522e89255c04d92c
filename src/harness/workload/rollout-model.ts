/** The model `rollout`: sends the writes of a simulated rollout. Each operation is one object, so that its writes keep their order. */
import * as z from 'zod';
import { countUpTo, KubeletSchema, QpsSchema } from './kubernetes.ts';
import { DEFAULT_CONTROLLER_QPS } from './defaults.ts';
import { SharedLeaseSchema, SharedLeases } from './lease-model.ts';
import {
  type SequencePart,
  roundModel,
  type RoundSource,
  type Script,
  sequence,
  type TargetObject,
  createTargetObject,
} from './model.ts';
import { DurationSchema } from './quantities.ts';
import {
  type ObjectLifecycle,
  type Rollout,
  ROLLOUT_RESOURCES,
  type RolloutResource,
  simulateRollout,
} from './rollout.ts';
import { NameSchema } from './schema.ts';
import { afterGet, createObject, deleteObject, updateObject, writeLeased } from './write-models.ts';

/** Every generator keeps all writes of a rollout in memory, which is about a million writes for this many pods. */
const MAX_PODS = 50_000;
/** Source: assumed. A phase must have a nonzero duration. */
const MIN_ROUND_MS = 1_000;

const fields = {
  replicaSetObject: NameSchema,
  podObject: NameSchema,
  eventObject: NameSchema,
  eventLease: SharedLeaseSchema,
  deployments: countUpTo(MAX_PODS),
  replicas: countUpTo(MAX_PODS),
  /** `new`: the Deployments do not exist yet. `image`: they exist, and all their pods are replaced. */
  change: z.enum(['new', 'image']),
  controllerQps: QpsSchema.prefault(DEFAULT_CONTROLLER_QPS),
  /** Time from a pod's binding until it is ready. */
  podStart: DurationSchema,
  kubelet: KubeletSchema,
};

export type RolloutSource = RoundSource<'rollout', typeof fields>;

export const rolloutModel = roundModel({
  name: 'rollout',
  summary:
    'Applies Deployments, then writes their ReplicaSets, pods and events at the rate that the controllers allow.',
  fields,
  check: (source, assertKind) => {
    const kinds = Object.values(rolloutObjectNames(source));
    kinds.forEach(assertKind);
    if (new Set(kinds).size < kinds.length)
      return 'Deployments, ReplicaSets, pods and events must each use a separate object';
    const pods = source.deployments * source.replicas;
    if (pods <= MAX_PODS) return undefined;
    return `deployments times replicas is ${pods.toLocaleString('en')} pods; the maximum is ${MAX_PODS.toLocaleString('en')}`;
  },
  round: (source) => {
    const { counts } = getCachedRollout(source);
    const objects = ROLLOUT_RESOURCES.map((resource) => {
      const { existing, created } = counts[resource];
      // New pods take the place of the old ones.
      const count = resource === 'pods' ? created : existing + created;
      return [rolloutObjectNames(source)[resource], { count, preload: existing }] as const;
    });
    const durationMs = roundDurationMs(source);
    return { durationMs, ratePerS: 1_000 / durationMs, objects: Object.fromEntries(objects) };
  },
  starts: (source) => {
    const { lives } = getCachedRollout(source);
    const roundMs = roundDurationMs(source);
    const speed = playbackSpeed(source);
    return {
      perArrival: lives.length,
      atMs: (n) => (Math.floor(n / lives.length) * roundMs + lives[n % lives.length]!.writesAtMs[0]!) / speed,
    };
  },
  picks: (source) => ({
    isAmongCount: false,
    start: () => {
      const { lives, counts } = getCachedRollout(source);
      // The objects that one round creates are the old objects in the next round.
      return (n) => {
        const { object, resource } = lives[n % lives.length]!;
        return object + Math.floor(n / lives.length) * counts[resource].created;
      };
    },
  }),
  writes: true,
  // Created objects are counted for one rollout. That includes events, regardless of their TTL.
  changes: (source) =>
    ROLLOUT_RESOURCES.map((resource) => {
      const { created, existing, writes } = getCachedRollout(source).counts[resource];
      return {
        object: rolloutObjectNames(source)[resource],
        updates: writes - created - (resource === 'pods' ? existing : 0),
        creates: created,
        lifeMs: roundDurationMs(source),
        isLifeFixed: true,
      };
    }),
  // About one read per existing object: before kubectl applies it, or before kube-apiserver deletes it.
  reads: (source) =>
    ROLLOUT_RESOURCES.map((resource) => ({
      object: rolloutObjectNames(source)[resource],
      gets: getCachedRollout(source).counts[resource].existing,
    })),
  start: (source, context) => {
    const { lives } = getCachedRollout(source);
    const kinds = rolloutObjectNames(source);
    const speed = playbackSpeed(source);
    const leases = new SharedLeases(source.eventLease);
    return (operation) => {
      const life = lives[operation.sequence % lives.length]!;
      const subject = createTargetObject(
        context,
        context.keyspace.of(kinds[life.resource]),
        operation,
        operation.object,
      );
      if (life.resource === 'events') return writeLeased(subject, 0, leases, operation.atMs);
      const parts = life.writesAtMs.map((atMs, step): SequencePart => ({
        afterMs: (atMs - life.writesAtMs[0]!) / speed,
        start: () => createWriteScript(life, subject, step),
      }));
      return sequence(parts, operation.leftMs);
    };
  },
});

function createWriteScript(
  { resource, isCreated, isDeleted, writesAtMs }: ObjectLifecycle,
  subject: TargetObject,
  step: number,
): Script {
  if (isDeleted && step === writesAtMs.length - 1) return deleteObject(subject);
  const write = isCreated && step === 0 ? createObject(subject, step) : updateObject(subject, step);
  // kubectl reads before it applies, and kube-apiserver before it deletes.
  return step === 0 && (resource === 'deployments' || isDeleted) ? afterGet(subject, write) : write;
}

/** Maps each resource type to its name in the profile's `objects`. */
export function rolloutObjectNames(source: RolloutSource): Record<RolloutResource, string> {
  const { object, replicaSetObject, podObject, eventObject } = source;
  return { deployments: object, replicasets: replicaSetObject, pods: podObject, events: eventObject };
}

let latest: { readonly terms: string; readonly rollout: Rollout } | undefined;

/**
 * Simulates the rollout with zero etcd latency. The schedule must not depend on the target, or a slow target would get
 * less load.
 */
export function getCachedRollout(source: RolloutSource): Rollout {
  const { deployments, replicas, change, controllerQps, podStart, kubelet } = source;
  const terms = [deployments, replicas, change, controllerQps, podStart, kubelet].join();
  if (latest?.terms !== terms) latest = { terms, rollout: simulateRollout(source, 0) };
  return latest.rollout;
}

function roundDurationMs(source: RolloutSource): number {
  return Math.max(MIN_ROUND_MS, Math.floor(getCachedRollout(source).endMs) + 1);
}

/** Returns the playback speed, which is 1 unless the rates were scaled. */
function playbackSpeed(source: RolloutSource): number {
  return (source.arrivals.rate * roundDurationMs(source)) / 1_000;
}

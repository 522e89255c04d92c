/** Divides a plan among generators, so that any number of them sends the same workload. */
import { NO_OBJECT, type Operation } from './model.ts';
import { isCompactor, modelDefinitionOf, type Source } from './models.ts';
import type { OperationPlan, SendTimes } from './plan.ts';
import type { Profile } from './profile.ts';
import { phaseLevelRange } from './schema.ts';

/**
 * Returns the part of the plan for one of `shards` generators. All writes to an object go through one generator, so
 * that it knows the object's revision.
 */
export function selectShard(plan: OperationPlan, profile: Profile, shard: number, shards: number): OperationPlan {
  if (shards === 1) return plan;
  const writers = writingShards(profile, shards);
  const owned = profile.sources.map((source) => ownedObjects(profile, source));
  const senders = profile.sources.map((source, i) =>
    owned[i] === undefined ? Math.min(shards, minActiveClients(profile, source)) : writers,
  );
  const isMine = ({ source, sequence, object }: Operation): boolean =>
    (owned[source] === undefined ? sequence : object) % senders[source]! === shard;
  return {
    ...plan,
    next: () => {
      for (let operation = plan.next(); operation !== undefined; operation = plan.next()) {
        if (isMine(operation)) return operation;
      }
      return undefined;
    },
    closed: plan.closed.flatMap((loop) => {
      const step = Math.min(senders[loop.source]!, owned[loop.source] ?? Infinity);
      if (shard >= step) return [];
      return {
        ...loop,
        clients: Math.ceil((loop.clients - shard) / step),
        limit: loop.limit === undefined ? undefined : everyNth(loop.limit, shard, step),
        countDue: (ms: number): number => Math.max(0, Math.ceil((loop.countDue(ms) - shard) / step)),
        activeFrom: (client: number, ms: number): number => loop.activeFrom(shard + client * step, ms),
        next: (atMs: number): Operation => {
          let operation = loop.next(atMs);
          while (!isMine(operation)) operation = loop.next(atMs);
          return operation;
        },
      };
    }),
  };
}

/**
 * Returns how many generators share the objects. A generator with no closed-loop client would never write its objects,
 * so it gets none.
 */
export function writingShards(profile: Profile, shards: number): number {
  const writing = profile.sources.filter((source) => ownedObjects(profile, source) !== undefined);
  return Math.min(shards, ...writing.map((source) => minActiveClients(profile, source)));
}

/**
 * Returns how many closed-loop clients are active in the quietest phase. A ramp counts at its peak, because it only
 * passes through lower levels.
 */
function minActiveClients({ phases }: Profile, { arrivals }: Source): number {
  if (arrivals.kind !== 'closed') return Infinity;
  const levels =
    arrivals.rate === undefined ? phases.map((phase) => Math.max(...Object.values(phaseLevelRange(phase)))) : [];
  return Math.max(1, Math.floor(arrivals.clients * Math.min(1, ...levels.filter((level) => level > 0))));
}

/**
 * Returns how many of a source's objects are divided among the generators, or undefined for a read-only source. The
 * compactor has one key.
 */
function ownedObjects({ objects }: Profile, source: Source): number | undefined {
  if (isCompactor(source)) return 1;
  const model = modelDefinitionOf(source);
  const picker = model.picks(source);
  if (!('object' in source) || picker === NO_OBJECT || !model.writes) return undefined;
  return picker.isAmongCount ? objects[source.object]!.count : Infinity;
}

function everyNth(times: SendTimes, shard: number, shards: number): SendTimes {
  let others = shard;
  return (skip = 0) => {
    const atMs = times(others + skip * shards);
    others = shards - 1;
    return atMs;
  };
}

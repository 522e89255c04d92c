/**
 * Defines workload models. Each source in a profile names a model, which turns each of the source's operations into a
 * script: a sequence of requests and waits. Models only describe what to send. The driver (runner/worker/driver.ts)
 * sends it.
 *
 * To add a model, define it with `objectModel`, `clusterModel` or `roundModel`, and add it to the list in models.ts.
 */
import * as z from 'zod';
import type { MessageInput } from '../../common/api/index.ts';
import type { ByteSource, ByteString } from '../../common/base/bytes.ts';
import type { Random } from '../../common/base/random.ts';
import type { Keyspace, ObjectSpace } from './keyspace.ts';
import type { Ledger, Write } from './ledger.ts';
import { ArrivalsSchema, NameSchema, PerSchema } from './schema.ts';

/** One scheduled arrival of a source. */
export interface Operation {
  /** The intended start time, relative to the start of the profile. */
  readonly atMs: number;
  /** Index of the operation's source in the profile. */
  readonly source: number;
  /** Index of this operation among those of its source. */
  readonly sequence: number;
  /** Number of the object within its kind. */
  readonly object: number;
  /** A random number in [0, 1) for decisions of the model. */
  readonly chance: number;
  /** Time remaining until the workload ends. Set only for round-based models. */
  readonly leftMs?: number;
}

export type LoadRequest =
  | {
      readonly method: 'range';
      readonly request: MessageInput<'RangeRequest'>;
      /** Set by models: kube-apiserver 1.37 would stream this request. */
      readonly isList?: boolean;
      /** Set by the load client: the request goes to RangeStream. */
      readonly isStreamed?: boolean;
    }
  | { readonly method: 'txn'; readonly request: MessageInput<'TxnRequest'> }
  | { readonly method: 'put'; readonly request: MessageInput<'PutRequest'> }
  | { readonly method: 'deleteRange'; readonly request: MessageInput<'DeleteRangeRequest'> }
  | { readonly method: 'compact'; readonly request: MessageInput<'CompactionRequest'> }
  | { readonly method: 'leaseGrant'; readonly request: MessageInput<'LeaseGrantRequest'> }
  | { readonly method: 'leaseRevoke'; readonly request: MessageInput<'LeaseRevokeRequest'> }
  | { readonly method: 'leaseKeepAlive'; readonly request: MessageInput<'LeaseKeepAliveRequest'> }
  | { readonly method: 'status'; readonly request: MessageInput<'StatusRequest'> };

export type LoadMethod = LoadRequest['method'];

/** A call that completes when the watch is created, and then closes the watch. */
interface WatchCreateCall {
  readonly method: 'watch';
  readonly request: MessageInput<'WatchCreateRequest'>;
}

export type Call = (LoadRequest | WatchCreateCall) & {
  /** The name under which reports show this request, such as `create pods`. */
  readonly class: string;
  /** Set for one page of a list: the class of the whole list. */
  readonly pageOf?: string;
  /** The change that the request makes if it succeeds. */
  readonly write?: Write;
};

/** The parts of a response that models use. */
export interface Reply {
  /** The revision in the header. */
  readonly revision: number;
  /** Whether a Txn's compares succeeded, or a DeleteRange found a key. True for all other requests. */
  readonly succeeded: boolean;
  /** ModRevision of the first object in the response, or in the executed branch of a Txn; 0 if there is none. */
  readonly modRevision: number;
  /** The number of objects in the response. */
  readonly kvs: number;
  readonly more: boolean;
  /** The last key in the response, if there are more. */
  readonly lastKey: ByteString;
  readonly leaseId: bigint;
  /** The remaining TTL of a lease; 0 if the lease does not exist. */
  readonly ttlS: number;
}

export type Step =
  | { readonly kind: 'send'; readonly call: Call }
  /** Wait until this time after the intended start of the operation. */
  | { readonly kind: 'wait'; readonly afterMs: number }
  /** Wait until another operation has been granted this lease. */
  | { readonly kind: 'lease'; readonly slot: LeaseSlot }
  | { readonly kind: 'done' };

export const DONE: Step = { kind: 'done' };

/** A lease that several objects share. The first operation requests it, and the others wait for the grant. */
export interface LeaseSlot {
  id: bigint | undefined;
  /** The grant failed, so the waiting operations fail too. */
  failed: boolean;
}

/** The steps of one operation. */
export interface Script {
  /**
   * Returns the next step. `reply` is the response to the last request. `intendedMs` is when the next request should be sent
   * (CLOCK_MONOTONIC); it becomes part of written values. A step is valid only until the next call. After `done` the script
   * may be reused for another operation.
   */
  next(reply: Reply | undefined, intendedMs: number): Step;
  /** Called if the last request failed. The operation is then over, and the script may be reused. */
  failed?(): void;
}

/** A script with a single request. */
export function once(call: Call): Script {
  return { next: (reply) => (reply === undefined ? send(call) : DONE) };
}

export function send(call: Call): Step {
  return { kind: 'send', call };
}

/** A script written as a generator: `yield send(call)` gives the response, which is valid until the next `yield`. */
export function scripted(steps: (now: { readonly intendedMs: number }) => Generator<Step, void, Reply>): Script {
  const now = { intendedMs: 0.5 };
  const running = steps(now);
  return {
    next: (reply, intendedMs) => {
      now.intendedMs = intendedMs;
      return running.next(reply!).value ?? DONE;
    },
  };
}

export interface SequencePart {
  /** The earliest start, counted from the intended start of the operation. */
  readonly afterMs: number;
  /** Creates the script when its turn comes, because it can depend on earlier writes. */
  readonly start: () => Script;
}

/** Runs several scripts one after the other. It ends before the first that is due after `untilMs`. */
export function sequence(parts: readonly SequencePart[], untilMs = Infinity): Script {
  let at = 0;
  let waited = false;
  let current: Script | undefined;
  return {
    next: (reply, intendedMs) => {
      let last = reply;
      for (;;) {
        if (current === undefined) {
          const part = parts[at];
          if (part === undefined || part.afterMs > untilMs) return DONE;
          if (!waited && part.afterMs > 0) {
            waited = true;
            return { kind: 'wait', afterMs: part.afterMs };
          }
          current = part.start();
          last = undefined;
        }
        const step = current.next(last, intendedMs);
        if (step.kind !== 'done') return step;
        current = undefined;
        waited = false;
        at++;
      }
    },
    failed: () => current?.failed?.(),
  };
}

/** State shared by all models in a generator process. */
export interface ModelContext {
  readonly keyspace: Keyspace;
  readonly ledger: Ledger;
  /** Whether models may compact. A compaction affects the whole cluster, not only the keys of the run. */
  readonly mayCompact: boolean;
}

/** An object that an operation works on. */
export interface TargetObject {
  readonly context: ModelContext;
  readonly space: ObjectSpace;
  readonly operation: Operation;
  readonly object: number;
  readonly key: ByteString;
}

export function createTargetObject(
  context: ModelContext,
  space: ObjectSpace,
  operation: Operation,
  object: number,
): TargetObject {
  return { context, space, operation, object, key: space.keyOf(object) };
}

/** Creates a model whose script acts on the object that the operation picked. */
export function onObject(
  source: { readonly object: string },
  context: ModelContext,
  createScript: (subject: TargetObject) => Script,
): Model {
  const space = context.keyspace.of(source.object);
  return (operation) => createScript(createTargetObject(context, space, operation, operation.object));
}

/** Creates the object's next value. `step` is the number of values that the operation has already written. */
export function nextValue(subject: TargetObject, step: number, intendedMs: number): ByteSource {
  const { context, space, operation, object } = subject;
  return space.values.make({
    intendedMs,
    object,
    sequence: operation.sequence,
    source: operation.source,
    step,
    writes: context.ledger.writesOf(space.number, object),
  });
}

/** A strategy for choosing the object of each operation. */
export interface ObjectPicker {
  /** Whether the picker chooses among the first `count` objects. If so, `count` must be above 0. */
  readonly isAmongCount: boolean;
  start(count: number, random: Random): (sequence: number, atMs: number) => number;
}

export const RANDOM_OBJECT: ObjectPicker = {
  isAmongCount: true,
  start: (count, random) => () => random.below(count),
};
export const ROUND_ROBIN_OBJECT: ObjectPicker = {
  isAmongCount: true,
  start: (count) => (sequence) => sequence % count,
};
export const NEW_OBJECT: ObjectPicker = { isAmongCount: false, start: (count) => (sequence) => count + sequence };
/** The picker for models that act on all objects of a kind. */
export const NO_OBJECT: ObjectPicker = { isAmongCount: false, start: () => () => 0 };

/** Creates the script of each operation of a source. */
export type Model = (operation: Operation) => Script;

/** The changes that an average operation makes to one kind of object. */
export interface Changes {
  readonly object: string;
  readonly updates?: number;
  readonly creates?: number;
  readonly revocations?: number;
  /** The lifetime of a created object. Infinity if it is never deleted. */
  readonly lifeMs?: number;
  /** Whether `lifeMs` applies even if the user states an event TTL. */
  readonly isLifeFixed?: boolean;
}

/** A read of all keys of the resource that the source's `object` belongs to. */
export interface RangeScan {
  /** Whether etcd loads the objects. Otherwise it only counts them. */
  readonly isList: boolean;
  /** The keys per request. Undefined if one request covers the range. */
  readonly pageKeys?: number | undefined;
}

/** The requests besides writes that an average operation sends for one kind of object. */
export interface Reads {
  /** Undefined if the requests concern no particular object. */
  readonly object: string | undefined;
  /** Reads that return one object. */
  readonly gets?: number;
  /** Reads that return no object. */
  readonly emptyReads?: number;
  readonly renewals?: number;
  readonly scan?: RangeScan;
}

/** What runs, gates and plans need to know about a model. They ask for these traits instead of comparing names. */
export interface ModelTraits<Source> {
  /** Whether the model can change keys or leases. If so, a gate does not reuse the data that it ran on. */
  readonly writes: boolean;
  /** Required if the model writes. Plans derive the database size and the write rates from it. */
  changes?(source: Source): Changes[];
  reads(source: Source): Reads[];
  /** The fraction of the operations that only read the key that they picked. Default: 0. */
  getShare?(source: Source): number;
  /** Whether every operation deletes the key that it picked, and creates none. */
  readonly onlyDeletes?: boolean;
  /** Whether the model compacts the history. */
  readonly compacts?: boolean;
  /** Whether the model stands for an application other than Kubernetes, regardless of its key names. */
  readonly isGeneric?: boolean;
  /** The values of the fields that multiply the steps of one operation. They are checked against an input limit. */
  stepCounts?(source: Source): number[];
  /** Removes the delays within an operation. In a gate, they would extend into the other side's turn. */
  withoutWaits?(source: Source): Source;
}

/** Makes the compiler ask for `changes` if a model writes. */
type WithChanges<Source> = { readonly writes: false } | { changes(source: Source): Changes[] };

/** The definition of a model. `Source` is the type of a profile source that uses it. */
export interface ModelDefinition<Name extends string, Fields, Source> extends ModelTraits<Source> {
  /** The value of `model` in a profile. */
  readonly name: Name;
  /** A short description for the profile JSON Schema, which editors display. */
  readonly summary: string;
  /** The profile keys that are specific to this model. */
  readonly fields: Fields;
  /**
   * Validates a source, and returns an error message or undefined. `assertKind` throws if the profile has no such
   * object.
   */
  check?(source: Source, assertKind: (name: string) => void): string | undefined;
  /**
   * Called once per source in each generator process. --dry-run also runs the scripts, so a model needs no separate
   * estimate.
   */
  start(source: Source, context: ModelContext): Model;
}

type Shape = z.core.$ZodLooseShape;

/** `phases`: the rate follows the level of the phase. `steady`: the rate is the same in all phases. */
const pace = z.enum(['phases', 'steady']).default('phases');

function objectSourceSchema<Name extends string, Fields extends Shape>(name: Name, summary: string, fields: Fields) {
  return z
    .strictObject({
      model: z.literal(name),
      name: NameSchema,
      arrivals: ArrivalsSchema,
      /** A key of the profile's `objects`. */
      object: NameSchema,
      pace,
      per: PerSchema,
      ...fields,
    })
    .describe(summary);
}

/** A source that uses an object model with these fields. */
export type ObjectSource<Name extends string, Fields extends Shape> = z.infer<
  ReturnType<typeof objectSourceSchema<Name, Fields>>
>;

/** Defines a model that works on a kind of object. `picks` says which object each operation gets. */
export function objectModel<const Name extends string, Fields extends Shape>(
  record: ModelDefinition<Name, Fields, ObjectSource<Name, Fields>> &
    WithChanges<ObjectSource<Name, Fields>> & {
      picks(source: ObjectSource<Name, Fields>): ObjectPicker;
    },
) {
  return { ...record, schema: objectSourceSchema(record.name, record.summary, record.fields) };
}

/** One cycle of a round-based source: a rollout, or the time in which all jobs are replaced. */
export interface Round {
  readonly durationMs: number;
  /** The rate for the source's `arrivals`. */
  readonly ratePerS: number;
  /** Object counts, keyed by the names in the profile's `objects`. */
  readonly objects: Readonly<Record<string, { readonly count: number; readonly preload: number }>>;
}

/** The start times of a model that schedules its own operations. */
export interface StartSchedule {
  /** Number of operations per arrival. */
  readonly perArrival: number;
  /** Returns an operation's start time, relative to the end of the warm-up. */
  atMs(sequence: number): number;
}

interface RoundKeys {
  readonly arrivals: { readonly kind: 'constant'; readonly rate: number };
  readonly pace: 'steady';
  readonly per?: undefined;
}

function roundFieldsSchema<Name extends string, Fields extends Shape>(name: Name, summary: string, fields: Fields) {
  return z.strictObject({ model: z.literal(name), name: NameSchema, object: NameSchema, ...fields }).describe(summary);
}

export type RoundSource<Name extends string, Fields extends Shape> = RoundKeys &
  z.infer<ReturnType<typeof roundFieldsSchema<Name, Fields>>>;

/**
 * Defines a round-based model. Its rates are derived from its fields, so the profile has no `arrivals` and
 * `composeProfile` sets them. The source stops when the phases end, even mid-round, and starts another round if the
 * phases are longer.
 */
export function roundModel<const Name extends string, Fields extends Shape>(
  record: ModelDefinition<Name, Fields, RoundSource<Name, Fields>> &
    WithChanges<RoundSource<Name, Fields>> & {
      picks(source: RoundSource<Name, Fields>): ObjectPicker;
      round(source: RoundSource<Name, Fields>): Round;
      starts?(source: RoundSource<Name, Fields>): StartSchedule;
    },
) {
  const keys: RoundKeys = { arrivals: { kind: 'constant', rate: 0 }, pace: 'steady' };
  const written = roundFieldsSchema(record.name, record.summary, record.fields);
  return { ...record, schema: written.transform((source): RoundSource<Name, Fields> => ({ ...keys, ...source })) };
}

/** Defines a model whose requests concern the whole cluster. To be safe, every such model counts as a writer. */
export function clusterModel<const Name extends string>(
  record: Pick<ModelDefinition<Name, never, unknown>, 'name' | 'summary' | 'reads' | 'compacts' | 'start'>,
) {
  const schema = objectSourceSchema(record.name, record.summary, {}).omit({ object: true }).describe(record.summary);
  return { ...record, writes: true, picks: (): ObjectPicker => NO_OBJECT, schema };
}

/**
 * What a workload model is. A source of a profile names its model, and the model turns each operation of that source into a
 * script: a sequence of requests and waits. Models only describe what to send; the driver (runner/worker/driver.ts) sends it.
 *
 * To add a model, write a record with `objectModel`, `clusterModel` or `roundModel` and add it to the list in models.ts.
 */
import { z } from 'zod';
import type { MessageInput } from '../../common/api/index.ts';
import type { ByteSource, ByteString } from '../../common/base/bytes.ts';
import type { Random } from '../../common/base/random.ts';
import type { Keyspace, ObjectSpace } from './keyspace.ts';
import type { Ledger, Write } from './ledger.ts';
import { ArrivalsSchema, NameSchema, PerSchema } from './schema.ts';

/** One arrival of a source: what the schedule decides about it. */
export interface Operation {
  /** When it should start, counted from the start of the profile. */
  readonly atMs: number;
  /** Index of its source in the profile. */
  readonly source: number;
  /** Index of this operation among those of its source. */
  readonly sequence: number;
  /** Number of the object within its kind. */
  readonly object: number;
  /** A random number in [0, 1) for decisions of the model. */
  readonly chance: number;
  /** For models with rounds: the time until the load ends. */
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
  | { readonly method: 'compact'; readonly request: MessageInput<'CompactionRequest'> }
  | { readonly method: 'leaseGrant'; readonly request: MessageInput<'LeaseGrantRequest'> }
  | { readonly method: 'leaseRevoke'; readonly request: MessageInput<'LeaseRevokeRequest'> }
  | { readonly method: 'leaseKeepAlive'; readonly request: MessageInput<'LeaseKeepAliveRequest'> }
  | { readonly method: 'status'; readonly request: MessageInput<'StatusRequest'> };

export type LoadMethod = LoadRequest['method'];

/** It is answered when the watch is created, and then closes it. */
interface WatchOpening {
  readonly method: 'watch';
  readonly request: MessageInput<'WatchCreateRequest'>;
}

export type Call = (LoadRequest | WatchOpening) & {
  /** The name under which reports show this request, such as `create pods`. */
  readonly class: string;
  /** What the request changes if it succeeds. */
  readonly write?: Write;
};

/** The parts of an answer that models use. */
export interface Reply {
  /** The revision in the header. */
  readonly revision: number;
  /** Whether the compares of a Txn held; true for all other requests. */
  readonly succeeded: boolean;
  /** ModRevision of the first object in the answer, or in the executed branch of a Txn; 0 if there is none. */
  readonly modRevision: number;
  /** The number of objects in the answer. */
  readonly kvs: number;
  readonly more: boolean;
  /** The last key in the answer, if there are more. */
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
   * Returns the next step. `reply` is the answer to the last request. `intendedMs` is when the next request should be sent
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

/** A script written as a generator: `yield send(call)` gives the answer, which is valid until the next `yield`. */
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

export interface Part {
  /** The earliest start, counted from the intended start of the operation. */
  readonly afterMs: number;
  /** Creates the script when its turn comes, because it can depend on earlier writes. */
  readonly start: () => Script;
}

/** Runs several scripts one after the other. It ends before the first that is due after `untilMs`. */
export function sequence(parts: readonly Part[], untilMs = Infinity): Script {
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

/** What all models of a generator process share. */
export interface ModelContext {
  readonly keyspace: Keyspace;
  readonly ledger: Ledger;
  /** Whether models may compact. A compaction affects the whole cluster, not only the keys of the run. */
  readonly mayCompact: boolean;
}

/** An object that an operation works on. */
export interface Subject {
  readonly context: ModelContext;
  readonly space: ObjectSpace;
  readonly operation: Operation;
  readonly object: number;
  readonly key: ByteString;
}

export function subjectOf(context: ModelContext, space: ObjectSpace, operation: Operation, object: number): Subject {
  return { context, space, operation, object, key: space.keyOf(object) };
}

/** The model whose script is about the object that the operation has picked. */
export function onObject(
  source: { readonly object: string },
  context: ModelContext,
  scriptOf: (subject: Subject) => Script,
): Model {
  const space = context.keyspace.of(source.object);
  return (operation) => scriptOf(subjectOf(context, space, operation, operation.object));
}

/** The next value of the object. `step`: how many values the operation has written before. */
export function nextValue(subject: Subject, step: number, intendedMs: number): ByteSource {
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

/** How a source chooses the object of each operation. */
export interface ObjectPicker {
  /** Whether it chooses among the `count` objects of the kind. `count` must then be above 0. */
  readonly isAmongCount: boolean;
  start(count: number, random: Random): (sequence: number, atMs: number) => number;
}

export const RANDOM_OBJECT: ObjectPicker = {
  isAmongCount: true,
  start: (count, random) => () => random.below(count),
};
export const EACH_OBJECT_IN_TURN: ObjectPicker = {
  isAmongCount: true,
  start: (count) => (sequence) => sequence % count,
};
export const NEW_OBJECT: ObjectPicker = { isAmongCount: false, start: (count) => (sequence) => count + sequence };
/** For models that work on all objects of a kind. */
export const NO_OBJECT: ObjectPicker = { isAmongCount: false, start: () => () => 0 };

/** Creates the script of each operation of a source. */
export type Model = (operation: Operation) => Script;

/** What a model consists of. `Source` is a source of a profile that uses the model. */
export interface ModelRecord<Name extends string, Fields, Source> {
  /** The value of `model` in a profile. */
  readonly name: Name;
  /** One sentence that editors show for the model, through the JSON Schema of profiles. */
  readonly summary: string;
  /** The keys that only sources of this model have. */
  readonly fields: Fields;
  /** Returns what is wrong with a source; undefined if nothing is. `assertKind` throws if the profile has no such kind of object. */
  check?(source: Source, assertKind: (name: string) => void): string | undefined;
  /** Called once per source in each generator process. --dry-run runs the scripts too, so it needs no estimate of its own. */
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
  record: ModelRecord<Name, Fields, ObjectSource<Name, Fields>> & {
    picks(source: ObjectSource<Name, Fields>): ObjectPicker;
  },
) {
  return { ...record, schema: objectSourceSchema(record.name, record.summary, record.fields) };
}

/** What the fields of a source amount to: one rollout, or the time in which all jobs are replaced. */
export interface Round {
  readonly durationMs: number;
  /** The rate of its `arrivals`. */
  readonly ratePerS: number;
  /** By the names in the profile's `objects`. */
  readonly objects: Readonly<Record<string, { readonly count: number; readonly preload: number }>>;
}

/** The operations of a model that has a schedule of its own. */
export interface Starts {
  /** How many operations one of its `arrivals` is. */
  readonly perArrival: number;
  /** Counted from the end of the warm-up. */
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
 * Defines a model whose rates follow from its fields, so that a profile gives no `arrivals`; `composeProfile` sets them. Its load ends with
 * the phases, even in the middle of a round, and goes on with another round if they are longer.
 */
export function roundModel<const Name extends string, Fields extends Shape>(
  record: ModelRecord<Name, Fields, RoundSource<Name, Fields>> & {
    picks(source: RoundSource<Name, Fields>): ObjectPicker;
    round(source: RoundSource<Name, Fields>): Round;
    starts?(source: RoundSource<Name, Fields>): Starts;
  },
) {
  const keys: RoundKeys = { arrivals: { kind: 'constant', rate: 0 }, pace: 'steady' };
  const written = roundFieldsSchema(record.name, record.summary, record.fields);
  return { ...record, schema: written.transform((source): RoundSource<Name, Fields> => ({ ...keys, ...source })) };
}

/** Defines a model whose requests concern the whole cluster. */
export function clusterModel<const Name extends string>(record: Omit<ModelRecord<Name, never, unknown>, 'fields'>) {
  const schema = objectSourceSchema(record.name, record.summary, {}).omit({ object: true }).describe(record.summary);
  return { ...record, picks: (): ObjectPicker => NO_OBJECT, schema };
}

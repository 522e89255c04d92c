/** The models `mixed`, `put` and `delete`: plain key-value requests, as sent by tools such as etcd's own benchmark. */
import * as z from 'zod';
import type { MessageInput } from '../../common/api/index.ts';
import { FreeList } from '../../common/base/allocation.ts';
import type { ByteString } from '../../common/base/bytes.ts';
import type { ObjectKey, ObjectSpace } from './keyspace.ts';
import type { Write } from './ledger.ts';
import {
  type Call,
  type Changes,
  DONE,
  type ModelContext,
  NEW_OBJECT,
  objectModel,
  once,
  onObject,
  type Operation,
  RANDOM_OBJECT,
  type Reply,
  ROUND_ROBIN_OBJECT,
  type Script,
  type Step,
} from './model.ts';
import { CONSISTENCY, getCall, withConsistency } from './read-models.ts';
import { type Stamp, StampedValue } from './value.ts';
import { PositiveSchema, ShareSchema } from './quantities.ts';

/** `sequential`: a new key for every operation, as etcdctl check perf does. */
const PickSchema = z.enum(['uniform', 'sequential']).default('uniform');

export const mixedModel = objectModel({
  name: 'mixed',
  summary: 'Sends plain Put and Range requests, as benchmark tools do. `reads` is the fraction of Range requests.',
  fields: {
    reads: ShareSchema,
    /** Pads keys to this length. */
    keyBytes: PositiveSchema.optional(),
    pick: PickSchema,
    ...CONSISTENCY,
  },
  picks: ({ pick }) => (pick === 'uniform' ? RANDOM_OBJECT : NEW_OBJECT),
  writes: true,
  changes: (source) => putChanges(source, 1 - source.reads),
  reads: ({ object, reads }) => [{ object, gets: reads }],
  getShare: ({ reads }) => reads,
  isGeneric: true,
  start: (source, context) => {
    const space = context.keyspace.of(source.object, source.keyBytes);
    const puts = new PlainPuts(context, space);
    const { serializable } = source;
    // These reads set the load generator's maximum throughput, so their class is built once.
    const name = withConsistency(getCall('range', ''), source).class;
    const get = (key: ByteString): Call => ({
      class: name,
      method: 'range',
      request: serializable ? { key, limit: 1, serializable } : { key, limit: 1 },
    });
    return (operation) =>
      operation.chance < source.reads ? once(get(space.keyOf(operation.object))) : puts.start(operation);
  },
});

export const putModel = objectModel({
  name: 'put',
  summary: 'Writes one key with a plain Put.',
  fields: { pick: PickSchema },
  picks: ({ pick }) => (pick === 'uniform' ? RANDOM_OBJECT : NEW_OBJECT),
  writes: true,
  changes: (source) => putChanges(source, 1),
  reads: () => [],
  isGeneric: true,
  start: (source, context) => {
    const puts = new PlainPuts(context, context.keyspace.of(source.object));
    return (operation) => puts.start(operation);
  },
});

export const deleteModel = objectModel({
  name: 'delete',
  summary: 'Deletes one key with a plain DeleteRange.',
  fields: { pick: z.enum(['round-robin', 'uniform']).default('round-robin') },
  picks: ({ pick }) => (pick === 'uniform' ? RANDOM_OBJECT : ROUND_ROBIN_OBJECT),
  writes: true,
  // In a continuous workload, one of the object's updates creates the deleted key again.
  changes: ({ object }) => [{ object, creates: 1, updates: -1 }],
  reads: () => [],
  onlyDeletes: true,
  isGeneric: true,
  start: (source, context) =>
    onObject(source, context, ({ key, space, object }) =>
      once({
        class: 'delete',
        method: 'deleteRange',
        request: { key },
        write: { kind: 'delete', space: space.number, object, isUnconditional: true },
      }),
    ),
});

function putChanges({ object, pick }: { object: string; pick: z.infer<typeof PickSchema> }, puts: number): Changes[] {
  return [pick === 'uniform' ? { object, updates: puts } : { object, creates: puts, lifeMs: Infinity }];
}

/**
 * An allocation-free Put path. These Puts set the load generator's maximum throughput, so an operation must cost little
 * more than its bytes. Put objects are pooled, and all encoding state is shared.
 */
class PlainPuts {
  readonly idle = new FreeList<PlainPut>();
  readonly space: number;
  private readonly context: ModelContext;
  private readonly values: ObjectSpace['values'];
  private readonly key: ObjectKey;
  private readonly value = new StampedValue();
  private readonly request: MessageInput<'PutRequest'>;
  private readonly send: { kind: 'send'; call: Call };

  constructor(context: ModelContext, space: ObjectSpace) {
    this.space = space.number;
    this.context = context;
    this.values = space.values;
    this.key = space.newKey();
    this.request = { key: this.key, value: this.value };
    this.send = { kind: 'send', call: new PlainPut(this) };
  }

  start(operation: Operation): PlainPut {
    const put = this.idle.take() ?? new PlainPut(this);
    put.begin(operation);
    return put;
  }

  stepFor(put: PlainPut): Step {
    this.send.call = put;
    return this.send;
  }

  writesOf(object: number): number {
    return this.context.ledger.writesOf(this.space, object);
  }

  requestFor(put: PlainPut): MessageInput<'PutRequest'> {
    this.key.of(put.object);
    this.values.renew(this.value, put);
    return this.request;
  }
}

/** Acts as the script, call, write and value stamp of a Put, all in one object. */
class PlainPut implements Script, Write, Stamp {
  private readonly puts: PlainPuts;
  object = 0;
  sequence = 0;
  source = 0;
  writes = 0;
  /** Initialized to a fraction, because V8 changes an object's layout when a field goes from a small integer to a double. */
  intendedMs = 0.5;
  private sent = false;

  constructor(puts: PlainPuts) {
    this.puts = puts;
  }

  begin({ object, sequence, source }: Operation): void {
    this.object = object;
    this.sequence = sequence;
    this.source = source;
    this.sent = false;
  }

  next(_reply: Reply | undefined, intendedMs: number): Step {
    if (this.sent) {
      this.puts.idle.give(this);
      return DONE;
    }
    this.sent = true;
    this.intendedMs = intendedMs;
    this.writes = this.puts.writesOf(this.object);
    return this.puts.stepFor(this);
  }

  failed(): void {
    this.puts.idle.give(this);
  }

  get class(): string {
    return 'put';
  }

  get method(): 'put' {
    return 'put';
  }

  /** Returns the shared request, which is valid until another Put's request is read. */
  get request(): MessageInput<'PutRequest'> {
    return this.puts.requestFor(this);
  }

  get write(): Write {
    return this;
  }

  get kind(): 'put' {
    return 'put';
  }

  get isUnconditional(): boolean {
    return true;
  }

  get space(): number {
    return this.puts.space;
  }

  get step(): number {
    return 0;
  }
}

/** Creates the objects that must exist before a workload starts. */
import { setMaxListeners } from 'node:events';
import { DEFAULT_MAX_REQUEST_BYTES } from '../../../../common/api/index.ts';
import { KIB } from '../../../../common/base/byte-units.ts';
import { assert, OperationError } from '../../../../common/base/errors.ts';
import { RETRY_FOR_MS, retryWhile, type RetryOptions } from '../../cluster/retries.ts';
import {
  type Call,
  createObject,
  createTargetObject,
  largestSize,
  type LoadRequest,
  type ModelContext,
  type ObjectSpace,
  type Profile,
  type Reply,
  standingTtlS,
  type TargetObject,
} from '../../../workload/index.ts';
import type { LoadClient } from '../client/index.ts';
import { isRequestTooLarge, TOO_LARGE_TEXT } from '../client/too-large.ts';
import type { LoadError } from '../client/types.ts';
import { callTogetherIfAllowed, callWhenAllowed, type WaitOptions } from '../quota/wait.ts';
import type { LeaseKeeper } from './lease-keeper.ts';

/** Source: assumed. High enough for writes to share fsyncs, and too low to fill a server's queues. */
const CONCURRENCY = 64;
/** Values above etcd's default limit are written with fewer requests at once, so that they need no more memory or time. */
const MAX_BYTES_IN_FLIGHT = CONCURRENCY * DEFAULT_MAX_REQUEST_BYTES;
/**
 * The limits of a transaction with several objects. Source: assumed. Larger ones save little more of etcd's time per request, and would
 * delay other clients.
 */
const MAX_BATCH = { objects: 16, bytes: 16 * KIB };
/**
 * The first requests have one object each, so that V8 optimizes the client before the load starts. Source: V8's
 * --invocation-count-for-turbofan of 3,000, plus an assumed margin.
 */
const WARM_UP_REQUESTS = 4_000;

type CreateCall = Extract<Call, { method: 'txn' }>;

class PreloadError extends OperationError {
  /** etcd answered that it timed out or has no leader. A lost connection has the same code, but no message from etcd. */
  readonly isTransient: boolean;

  constructor({ code, message }: LoadError) {
    super(`preload failed: ${code}: ${isRequestTooLarge(message) ? TOO_LARGE_TEXT : message}`);
    this.isTransient = code === 'DEADLINE_EXCEEDED' || (code === 'UNAVAILABLE' && message.startsWith('etcdserver:'));
  }
}

interface PreloadOptions extends WaitOptions, Pick<RetryOptions, 'retryForMs'> {
  readonly profile: Profile;
  readonly keeper: LeaseKeeper;
  readonly mayBatch?: boolean | undefined;
}

/** Creates the objects of one shard and their standing leases, and retries writes that a stall or an election makes fail. */
export async function preload(
  client: LoadClient,
  context: ModelContext,
  isMine: (object: number) => boolean,
  options: PreloadOptions,
): Promise<void> {
  const { keyspace, ledger } = context;
  const operation = { atMs: 0, source: 0, sequence: 0, chance: 0 };
  const batches: TargetObject[][] = [];
  for (const space of keyspace.objects) {
    const subjects = Array.from({ length: space.kind.preload }, (_, object) => object)
      .filter(isMine)
      .map((object) => createTargetObject(context, space, { ...operation, object }, object));
    const size = objectsPerRequest(space, options);
    for (let i = 0; i < subjects.length;)
      batches.push(subjects.slice(i, (i += batches.length < WARM_UP_REQUESTS ? 1 : size)));
  }
  setMaxListeners(CONCURRENCY, options.signal);
  const mayRetry = (error: unknown): boolean => error instanceof PreloadError && error.isTransient;
  const ttlsS = new Map(keyspace.objects.map((space) => [space, standingTtlS(options.profile, space.name)]));
  const failures: unknown[] = [];
  const send = async (call: LoadRequest, connection: number): Promise<Reply> => {
    const { error, reply } = await callWhenAllowed(client, call, connection, options);
    if (error) throw new PreloadError(error);
    return reply;
  };
  const write = async (
    call: CreateCall,
    key: string,
    connection: number,
    { wasSent = false, retryForMs = options.retryForMs } = {},
  ): Promise<void> => {
    let attempts = Number(wasSent);
    const create = async (): Promise<number> => {
      const isRepeated = attempts++ > 0;
      const { succeeded, revision } = await send(call, connection);
      if (succeeded) return revision;
      if (!isRepeated) throw new OperationError(`preload failed: ${key} already exists`);
      // An attempt that timed out was applied after all.
      return (await send({ method: 'range', request: { key, limit: 1 } }, connection)).modRevision;
    };
    ledger.preloaded(call.write!, await retryWhile(mayRetry, create, { ...options, retryForMs }));
  };
  /** If the transaction fails for any reason, such as a low --max-txn-ops, the objects are written one by one. */
  const writeBatch = async (subjects: readonly TargetObject[], connection: number): Promise<void> => {
    const calls = subjects.map((subject) => createCall(subject));
    const startMs = options.clock.nowMs();
    const answer = calls.length > 1 ? await callTogetherIfAllowed(client, calls, connection, options) : undefined;
    if (answer !== undefined && answer.error === undefined && answer.reply.succeeded) {
      for (const call of calls) ledger.preloaded(call.write!, answer.reply.revision);
      return;
    }
    const wasSent = answer?.error?.mayHaveHappened === true;
    // The transaction was the first object's first attempt.
    const leftMs = (options.retryForMs ?? RETRY_FOR_MS) - (options.clock.nowMs() - startMs);
    for (const [i, call] of calls.entries()) {
      if (failures.length > 0) return;
      options.signal.throwIfAborted();
      await write(call, subjects[i]!.key, connection, { wasSent, ...(i === 0 && { retryForMs: leftMs }) });
    }
  };
  const writeWithLease = async (subject: TargetObject, connection: number, ttlS: number): Promise<void> => {
    const grant = async (): Promise<bigint> => {
      const sentMs = options.clock.nowMs();
      const granted = await send({ method: 'leaseGrant', request: { ttl: ttlS } }, connection);
      options.keeper.hold(granted.leaseId, granted.ttlS, sentMs);
      return granted.leaseId;
    };
    await write(createCall(subject, await retryWhile(mayRetry, grant, options)), subject.key, connection);
  };
  const largestBytes = Math.max(0, ...keyspace.objects.map(({ kind }) => (kind.preload > 0 ? largestSize(kind) : 0)));
  const workers = Math.min(CONCURRENCY, batches.length, Math.ceil(MAX_BYTES_IN_FLIGHT / largestBytes));
  let next = 0;
  const worker = async (connection: number): Promise<void> => {
    for (let batch = batches[next++]; batch !== undefined && failures.length === 0; batch = batches[next++]) {
      options.signal.throwIfAborted();
      const ttlS = ttlsS.get(batch[0]!.space);
      await (ttlS === undefined ? writeBatch(batch, connection) : writeWithLease(batch[0]!, connection, ttlS));
    }
  };
  // After a failure, the other workers still finish their objects, so that no write arrives after the cleanup.
  await Promise.all(
    Array.from({ length: workers }, (_, i) => worker(i).catch((error: unknown) => failures.push(error))),
  );
  if (failures.length > 0) throw failures[0];
}

/** A watch that starts behind needs a revision per object, and a standing lease belongs to one object. */
function objectsPerRequest(space: ObjectSpace, { mayBatch, profile }: PreloadOptions): number {
  const countsRevisions = profile.watches.some(({ behind }) => behind !== undefined);
  if (!mayBatch || countsRevisions || standingTtlS(profile, space.name) !== undefined) return 1;
  const objectBytes = space.keyOf(0).length + largestSize(space.kind);
  return Math.max(1, Math.min(MAX_BATCH.objects, Math.floor(MAX_BATCH.bytes / objectBytes)));
}

function createCall(subject: TargetObject, lease?: bigint): CreateCall {
  const step = createObject(subject, 0, { id: lease, failed: false }).next(undefined, 0);
  assert(step.kind === 'send' && step.call.method === 'txn', 'an object is created with one transaction');
  return step.call;
}

/** Creates the objects that must exist before a workload starts. */
import { setMaxListeners } from 'node:events';
import { DEFAULT_MAX_REQUEST_BYTES } from '../../../common/api/index.ts';
import { OperationError } from '../../../common/base/errors.ts';
import { retryWhile, type RetryOptions } from '../../cluster/retries.ts';
import {
  createObject,
  createTargetObject,
  largestSize,
  type LoadRequest,
  type ModelContext,
  type Profile,
  type Reply,
  standingTtlS,
  type TargetObject,
} from '../../workload/index.ts';
import type { LoadClient } from '../client/index.ts';
import { isRequestTooLarge, TOO_LARGE_TEXT } from '../client/too-large.ts';
import type { LoadError } from '../client/types.ts';
import { callWhenAllowed, type WaitOptions } from '../quota/wait.ts';
import type { LeaseKeeper } from './lease-keeper.ts';

/** Source: assumed. High enough for writes to share fsyncs, and too low to fill a server's queues. */
const CONCURRENCY = 64;
/** Values above etcd's default limit are written with fewer requests at once, so that they need no more memory or time. */
const MAX_BYTES_IN_FLIGHT = CONCURRENCY * DEFAULT_MAX_REQUEST_BYTES;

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
  const subjects = keyspace.objects.flatMap((space) =>
    Array.from({ length: space.kind.preload }, (_, object) => object)
      .filter(isMine)
      .map((object) => createTargetObject(context, space, { ...operation, object }, object)),
  );
  setMaxListeners(CONCURRENCY, options.signal);
  const mayRetry = (error: unknown): boolean => error instanceof PreloadError && error.isTransient;
  const ttlsS = new Map(keyspace.objects.map((space) => [space, standingTtlS(options.profile, space.name)]));
  const send = async (call: LoadRequest, connection: number): Promise<Reply> => {
    const { error, reply } = await callWhenAllowed(client, call, connection, options);
    if (error) throw new PreloadError(error);
    return reply;
  };
  const write = async (subject: TargetObject, connection: number, id?: bigint): Promise<void> => {
    const step = createObject(subject, 0, { id, failed: false }).next(undefined, 0);
    if (step.kind !== 'send' || step.call.method === 'watch') return;
    const { call } = step;
    const { key } = subject;
    let attempts = 0;
    const create = async (): Promise<number> => {
      const isRepeated = attempts++ > 0;
      const { succeeded, revision } = await send(call, connection);
      if (succeeded) return revision;
      if (!isRepeated) throw new OperationError(`preload failed: ${key} already exists`);
      // An attempt that timed out was applied after all.
      return (await send({ method: 'range', request: { key, limit: 1 } }, connection)).modRevision;
    };
    ledger.preloaded(call.write!, await retryWhile(mayRetry, create, options));
  };
  const writeWithLease = async (subject: TargetObject, connection: number, ttlS: number): Promise<void> => {
    const grant = async (): Promise<bigint> => {
      const sentMs = options.clock.nowMs();
      const granted = await send({ method: 'leaseGrant', request: { ttl: ttlS } }, connection);
      options.keeper.hold(granted.leaseId, granted.ttlS, sentMs);
      return granted.leaseId;
    };
    await write(subject, connection, await retryWhile(mayRetry, grant, options));
  };
  const largestBytes = Math.max(0, ...keyspace.objects.map(({ kind }) => (kind.preload > 0 ? largestSize(kind) : 0)));
  const workers = Math.min(CONCURRENCY, subjects.length, Math.ceil(MAX_BYTES_IN_FLIGHT / largestBytes));
  let next = 0;
  const failures: unknown[] = [];
  const worker = async (connection: number): Promise<void> => {
    for (let subject = subjects[next++]; subject !== undefined && failures.length === 0; subject = subjects[next++]) {
      options.signal.throwIfAborted();
      const ttlS = ttlsS.get(subject.space);
      await (ttlS === undefined ? write(subject, connection) : writeWithLease(subject, connection, ttlS));
    }
  };
  // After a failure, the other workers still finish their objects, so that no write arrives after the cleanup.
  await Promise.all(
    Array.from({ length: workers }, (_, i) => worker(i).catch((error: unknown) => failures.push(error))),
  );
  if (failures.length > 0) throw failures[0];
}

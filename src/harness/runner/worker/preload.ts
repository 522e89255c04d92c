/** Creates the objects that must exist before a workload starts. */
import { setMaxListeners } from 'node:events';
import { DEFAULT_MAX_REQUEST_BYTES } from '../../../common/api/index.ts';
import { OperationError } from '../../../common/base/errors.ts';
import { retryWhile, type RetryOptions } from '../retries.ts';
import {
  createObject,
  createTargetObject,
  largestSize,
  type LoadRequest,
  type ModelContext,
  type Reply,
} from '../../workload/index.ts';
import type { LoadClient } from '../client/index.ts';
import { isRequestTooLarge, TOO_LARGE_TEXT } from '../client/too-large.ts';
import type { LoadError } from '../client/types.ts';
import { callWhenAllowed, type WaitOptions } from '../quota/wait.ts';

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

/** Creates the objects of one shard, and retries writes that a stall or an election makes fail. */
export async function preload(
  client: LoadClient,
  context: ModelContext,
  isMine: (object: number) => boolean,
  options: RetryOptions & WaitOptions,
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
  let next = 0;
  const worker = async (connection: number): Promise<void> => {
    const send = async (call: LoadRequest): Promise<Reply> => {
      const { error, reply } = await callWhenAllowed(client, call, connection, options);
      if (error) throw new PreloadError(error);
      return reply;
    };
    for (let subject = subjects[next++]; subject !== undefined; subject = subjects[next++]) {
      const step = createObject(subject, 0).next(undefined, 0);
      if (step.kind !== 'send' || step.call.method === 'watch') continue;
      const { call } = step;
      const { key } = subject;
      let attempts = 0;
      const create = async (): Promise<number> => {
        const isRepeated = attempts++ > 0;
        const { succeeded, revision } = await send(call);
        if (succeeded) return revision;
        if (!isRepeated) throw new OperationError(`preload failed: ${key} already exists`);
        // An attempt that timed out was applied after all.
        return (await send({ method: 'range', request: { key, limit: 1 } })).modRevision;
      };
      ledger.preloaded(call.write!, await retryWhile(mayRetry, create, options));
    }
  };
  const largestBytes = Math.max(0, ...keyspace.objects.map(({ kind }) => (kind.preload > 0 ? largestSize(kind) : 0)));
  const workers = Math.min(CONCURRENCY, subjects.length, Math.ceil(MAX_BYTES_IN_FLIGHT / largestBytes));
  await Promise.all(Array.from({ length: workers }, (_, i) => worker(i)));
}

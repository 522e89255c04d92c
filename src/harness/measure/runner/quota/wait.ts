/** Sends the requests of a preload or a fill, which can wait for their allowance. */
import type { Clock } from '../../../../common/base/clock.ts';
import { sum } from '../../../base/stats/arithmetic.ts';
import type { LoadRequest, Reply } from '../../../workload/index.ts';
import type { LoadClient, LoadError } from '../client/index.ts';
import type { Allowance } from './allowance.ts';
import { requestBytes } from '../../../workload/stored-bytes.ts';

export interface WaitOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Undefined for members that etcdmark started. */
  readonly allowance?: Allowance | undefined;
}

interface Answer {
  readonly error: LoadError | undefined;
  readonly reply: Reply;
}

/** Rejects only if `signal` aborts the wait. */
export async function callWhenAllowed(
  client: LoadClient,
  request: LoadRequest,
  connection: number,
  options: WaitOptions,
): Promise<Answer> {
  const bytes = options.allowance ? requestBytes(request) : 0;
  if (bytes > 0) await options.allowance!.spendOrWait(bytes, options);
  return callCounted(client, request, connection, bytes, options);
}

/** Sends transactions that have no failure branch as one. Returns undefined if they do not all fit now. */
export function callTogetherIfAllowed(
  client: LoadClient,
  parts: readonly Extract<LoadRequest, { method: 'txn' }>[],
  connection: number,
  options: WaitOptions,
): Promise<Answer> | undefined {
  const sizes = parts.map(requestBytes);
  const bytes = sum(sizes);
  if (options.allowance?.spend(bytes, Math.max(...sizes)) === false) return undefined;
  const request = {
    compare: parts.flatMap(({ request }) => request.compare ?? []),
    success: parts.flatMap(({ request }) => request.success ?? []),
  };
  return callCounted(client, { method: 'txn', request }, connection, bytes, options);
}

function callCounted(
  client: LoadClient,
  request: LoadRequest,
  connection: number,
  spentBytes: number,
  { allowance, clock }: WaitOptions,
): Promise<Answer> {
  return new Promise((resolve) => {
    client.call(request, connection, clock.nowMs(), {
      answered: (error, reply) => {
        if (spentBytes > 0) allowance?.answered(spentBytes, error);
        // The client reuses `reply`.
        resolve({ error, reply: { ...reply } });
      },
    });
  });
}

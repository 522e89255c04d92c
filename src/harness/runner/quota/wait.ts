/** Sends the requests of a preload or a fill, which can wait for their allowance. */
import type { Clock } from '../../../common/base/clock.ts';
import type { LoadRequest, Reply } from '../../workload/index.ts';
import type { LoadClient, LoadError } from '../client/index.ts';
import type { Allowance } from './allowance.ts';
import { requestBytes } from '../../workload/stored-bytes.ts';

export interface WaitOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Undefined for members that etcdmark started. */
  readonly allowance?: Allowance | undefined;
}

/** Rejects only if `signal` aborts the wait. */
export async function callWhenAllowed(
  client: LoadClient,
  request: LoadRequest,
  connection: number,
  { allowance, ...wait }: WaitOptions,
): Promise<{ error: LoadError | undefined; reply: Reply }> {
  const bytes = allowance ? requestBytes(request) : 0;
  if (bytes > 0) await allowance!.spendOrWait(bytes, wait);
  return new Promise((resolve) => {
    client.call(request, connection, wait.clock.nowMs(), {
      answered: (error, reply) => {
        if (bytes > 0) allowance!.answered(bytes, error);
        // The client reuses `reply`.
        resolve({ error, reply: { ...reply } });
      },
    });
  });
}

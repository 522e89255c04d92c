/**
 * Adds latency between started members. Each member advertises the port of a proxy that delays all bytes by half the
 * RTT. This needs no root, works with any etcd and keeps TLS end to end. The proxies run on their own thread, so that
 * other work cannot delay them.
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { errorMessage, OperationError } from '../../../common/base/errors.ts';
import { THREAD_LIMITS } from '../../../common/platform/limits.ts';
import { compiledEntry } from '../../../common/platform/process.ts';

export interface LinkPlan {
  readonly rttMs: number;
  /** Ports on the loopback interface. */
  readonly routes: readonly { readonly from: number; readonly to: number }[];
}

export interface Links {
  /** Returns why the proxies failed, or undefined while they are running. */
  readonly failure: () => string | undefined;
  readonly stop: () => Promise<void>;
}

/** Resolves when all proxies listen. */
export async function startLinks(plan: LinkPlan): Promise<Links> {
  const thread = new Worker(compiledEntry('harness/measure/cluster/link-worker.js'), {
    workerData: plan,
    execArgv: [],
    resourceLimits: THREAD_LIMITS,
  });
  let failure: string | undefined;
  thread.on('error', (error) => (failure = `the peer latency proxy failed: ${errorMessage(error)}`));
  await once(thread, 'message').catch(() => {
    throw new OperationError(failure);
  });
  return { failure: () => failure, stop: async () => void (await thread.terminate()) };
}

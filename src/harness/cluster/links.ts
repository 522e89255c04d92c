/**
 * Slow links between started members. Each member advertises the port of a proxy, which passes all bytes on after half the round trip.
 * That needs no root, works for any etcd, and leaves TLS from end to end. The proxies have a thread, so that no other work delays them.
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { errorMessage, OperationError } from '../../common/base/errors.ts';
import { compiledEntry } from '../../common/platform/process.ts';

export interface LinkPlan {
  readonly rttMs: number;
  /** Ports on the loopback interface. */
  readonly routes: readonly { readonly from: number; readonly to: number }[];
}

export interface Links {
  /** Why the links have ended; undefined while they work. */
  readonly failure: () => string | undefined;
  readonly stop: () => Promise<void>;
}

/** Resolves when all proxies listen. */
export async function startLinks(plan: LinkPlan): Promise<Links> {
  const thread = new Worker(compiledEntry('harness/cluster/link-worker.js'), { workerData: plan, execArgv: [] });
  let failure: string | undefined;
  thread.on('error', (error) => (failure = `the peer latency proxy failed: ${errorMessage(error)}`));
  await once(thread, 'message').catch(() => {
    throw new OperationError(failure);
  });
  return { failure: () => failure, stop: async () => void (await thread.terminate()) };
}

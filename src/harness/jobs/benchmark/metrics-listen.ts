/** `--metrics-listen`: serves live metrics for as long as a task runs. */
import { errorCode, errorMessage, OperationError } from '../../../common/base/errors.ts';
import { pause } from '../../../common/platform/clock.ts';
import { serveMetrics } from '../../measure/host/metrics-server.ts';
import { LiveMetrics } from '../../report/live-metrics.ts';
import type { TaskContext } from '../../measure/setup/context.ts';
import { type ListenAddress } from '../../measure/setup/options/metrics-listen-option.ts';

/** The scrape interval in Prometheus' example configuration. With a longer interval, the end of a run is not scraped. */
const MAX_FINAL_WAIT_MS = 15_000;

const LISTEN_ERRORS: Readonly<Partial<Record<string, string>>> = {
  EADDRINUSE: 'the port is already in use: choose another port',
  EACCES: 'permission denied: choose a port above 1023',
  EADDRNOTAVAIL: 'this host has no such address: use a local address, such as 127.0.0.1',
};

/** Serves live metrics while `task` runs. Throws OperationError before it starts if the address cannot be used. */
export async function withLiveMetrics<Outcome>(
  address: ListenAddress | undefined,
  context: TaskContext,
  task: (context: TaskContext) => Promise<Outcome>,
): Promise<Outcome> {
  if (address === undefined) return task(context);
  const { clock, progress, signal } = context;
  const liveMetrics = new LiveMetrics();
  let scrapedAtMs: number[] = [];
  let onScrape = (): void => undefined;
  const scrape = (): string => {
    scrapedAtMs = [...scrapedAtMs.slice(-1), clock.nowMs()];
    // Defer the callback until the response has been written.
    setImmediate(onScrape);
    return liveMetrics.text();
  };
  const host = address.host.replace(/^\[|\]$/g, '');
  const server = await serveMetrics({ host, port: address.port }, scrape).catch((error: unknown) => {
    const reason = LISTEN_ERRORS[errorCode(error) ?? ''] ?? errorMessage(error);
    throw new OperationError(`--metrics-listen: cannot listen on ${address.host}:${address.port}: ${reason}`);
  });
  try {
    progress.note(`Serving metrics at http://${address.host}:${server.port}/metrics`);
    const outcome = await task({ ...context, liveMetrics });
    const waitMs = finalWaitMs(scrapedAtMs, clock.nowMs());
    if (waitMs > 0) {
      progress.update({ phase: 'waiting for the last scrape', elapsedS: 0, leftS: waitMs / 1_000 });
      const scraped = new AbortController();
      onScrape = () => scraped.abort();
      await pause(clock, waitMs, AbortSignal.any([signal, scraped.signal]));
    }
    return outcome;
  } finally {
    server.close();
  }
}

/** How long to wait for the next scrape, which collects the final counts. Zero unless the last two scrapes say that one is due soon. */
export function finalWaitMs([previousMs, lastMs]: readonly number[], nowMs: number): number {
  if (previousMs === undefined || lastMs === undefined) return 0;
  const dueInMs = 2 * lastMs - previousMs - nowMs;
  return dueInMs > MAX_FINAL_WAIT_MS ? 0 : Math.max(0, dueInMs + 1_000);
}

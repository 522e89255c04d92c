/** Worker thread that runs the proxies for links.ts. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { parentPort, workerData } from 'node:worker_threads';
import { MIB } from '../../../common/base/byte-units.ts';
import type { LinkPlan } from './links.ts';

/** Maximum bytes in flight per direction of a connection. Source: Linux, the default maximum of net.ipv4.tcp_rmem. */
const WINDOW_BYTES = 6 * MIB;
const SOCKET = { noDelay: true, allowHalfOpen: true };

const { rttMs, routes } = workerData as LinkPlan;
/** All actions have the same delay, so the queue is ordered by due time. */
const waiting: { readonly dueMs: number; readonly action: () => void }[] = [];
const sleepBuffer = new Int32Array(new SharedArrayBuffer(4));
let isScheduled = false;

function enqueueDelayed(action: () => void): void {
  waiting.push({ dueMs: performance.now() + rttMs / 2, action });
  if (!isScheduled) schedule();
}

function remainingMs(): number {
  return waiting[0]!.dueMs - performance.now();
}

function schedule(): void {
  isScheduled = waiting.length > 0;
  if (!isScheduled) return;
  if (remainingMs() < 1) setImmediate(deliver);
  else setTimeout(deliver, Math.floor(remainingMs()));
}

function deliver(): void {
  // Timers have millisecond resolution, which would inflate short RTTs.
  if (remainingMs() < 1) Atomics.wait(sleepBuffer, 0, 0, Math.max(0, remainingMs()));
  const nowMs = performance.now();
  const early = waiting.findIndex(({ dueMs }) => dueMs > nowMs);
  for (const { action } of waiting.splice(0, early === -1 ? waiting.length : early)) action();
  schedule();
}

function forward(from: Socket, to: Socket): void {
  let inFlightBytes = 0;
  from.on('data', (bytes: Buffer) => {
    inFlightBytes += bytes.length;
    if (inFlightBytes > WINDOW_BYTES) from.pause();
    enqueueDelayed(() =>
      to.write(bytes, () => {
        inFlightBytes -= bytes.length;
        if (inFlightBytes <= WINDOW_BYTES) from.resume();
      }),
    );
  });
  from.on('end', () => enqueueDelayed(() => to.end()));
  // A member that is down refuses or resets the connection. `close` follows.
  from.on('error', () => undefined);
  from.on('close', () => enqueueDelayed(() => to.destroySoon()));
}

function listen({ from, to }: LinkPlan['routes'][number]): Promise<unknown> {
  const server = createServer(SOCKET, (caller) => {
    const member = connect({ ...SOCKET, host: '127.0.0.1', port: to });
    forward(caller, member);
    forward(member, caller);
  });
  return once(server.listen(from, '127.0.0.1'), 'listening');
}

// No top-level await, because the standalone executable runs this file as CommonJS.
void Promise.all(routes.map(listen)).then(() => parentPort!.postMessage('listening'));

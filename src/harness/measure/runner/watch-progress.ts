/** Times watch progress notifications, which the consistent reads of kube-apiserver's watch cache wait for. */
import type { ByteString } from '../../../common/base/bytes.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { OperationError } from '../../../common/base/errors.ts';
import type { ControlClient } from '../cluster/control/index.ts';
import type { Target } from '../cluster/index.ts';
import { median } from '../../base/stats/index.ts';
import { connectLoadClient } from './client/index.ts';
import { buildConnectOptions } from './generators.ts';

/** Assumed: enough for a median. */
const REQUESTS = 15;
/**
 * Assumed: 100 times a healthy etcd's latency. A request that is still pending counts with the time it has waited so
 * far.
 */
const MAX_WAIT_MS = 1_000;

/**
 * Returns the median time from a progress request to its notification. Requests are sequential, because a notification
 * does not identify its request.
 */
export async function timeWatchProgress(
  target: Target,
  control: ControlClient,
  key: ByteString,
  clock: Clock,
): Promise<number> {
  const client = await connectLoadClient({ ...(await buildConnectOptions(target, control)), connections: 1 }, clock);
  const timesMs: number[] = [];
  let sentMs = clock.nowMs();
  let timer: { cancel(): void } | undefined;
  try {
    await new Promise<void>((resolve, reject) => {
      const request = (): void => {
        sentMs = clock.nowMs();
        watch.requestProgress();
      };
      const watch = client.watch({ key }, 0, {
        // etcd ignores progress requests until the store has reached the start revision of the watch.
        onCreated: () => void control.put({ key, value: new Uint8Array(1) }).catch(reject),
        onEvents: request,
        onProgress: () => (timesMs.push(clock.nowMs() - sentMs) < REQUESTS ? request() : resolve()),
        onEnd: (reason) => reject(new OperationError(`a watch ended: ${reason}`)),
      });
      timer = clock.after(MAX_WAIT_MS, () => {
        timesMs.push(clock.nowMs() - sentMs);
        resolve();
      });
    });
    return median(timesMs);
  } finally {
    timer?.cancel();
    client.close();
  }
}

/**
 * Treats opening a watch as a single call, which completes when the server has created the watch. The watch is then
 * closed.
 */
import { GrpcCode, type MessageInput } from '../../../../common/api/index.ts';
import type { Clock } from '../../../../common/base/clock.ts';
import { loadError, NO_REPLY } from './messages.ts';
import type { LoadCaller, LoadClient, LoadError } from './types.ts';

/** Streams have no deadline, so this applies the same timeout as for unary calls. */
const TIMEOUT_MS = 10_000;

export function openAndCloseWatch(
  { client, clock }: { readonly client: LoadClient; readonly clock: Clock },
  request: MessageInput<'WatchCreateRequest'>,
  connection: number,
  caller: LoadCaller,
): void {
  const end = (error?: LoadError): void => {
    timer.cancel();
    watch.close();
    caller.answered(error, NO_REPLY);
  };
  const timer = clock.after(TIMEOUT_MS, () => end(loadError(GrpcCode.DEADLINE_EXCEEDED, 'the watch was not created')));
  const watch = client.watch(request, connection, {
    onCreated: () => end(),
    onEvents: () => undefined,
    onProgress: () => undefined,
    onEnd: (reason, cause) =>
      end(loadError(cause === 'disconnected' ? GrpcCode.UNAVAILABLE : GrpcCode.CANCELLED, reason)),
  });
}

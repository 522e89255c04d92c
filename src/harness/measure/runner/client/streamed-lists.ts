/** Sends lists with RangeStream, and falls back to Range if the target lacks it, as kube-apiserver 1.37 does. */
import type { Clock } from '../../../../common/base/clock.ts';
import type { LoadRequest } from '../../../workload/index.ts';
import type { ListMethod, LoadCaller, LoadClient } from './types.ts';

/** After an Unimplemented status, no stream is tried for this long. Source: kube-apiserver 1.37, pkg/storage. */
const FALLBACK_MS = 600_000;

type RangeCall = Extract<LoadRequest, { method: 'range' }>;

export function withStreamedLists(client: LoadClient, clock: Clock): LoadClient {
  const listMethods = new Set<ListMethod>();
  let fallbackEndMs = -Infinity;

  const list = (load: RangeCall, connection: number, nowMs: number, caller: LoadCaller): void => {
    // A learner serves a serializable Range, but rejects every stream.
    if (nowMs < fallbackEndMs || load.request.serializable === true) {
      listMethods.add('Range');
      client.call(load, connection, nowMs, caller);
      return;
    }
    client.call({ method: 'range', request: load.request, isStreamed: true }, connection, nowMs, {
      answered: (error, reply) => {
        if (error?.code === 'UNIMPLEMENTED') {
          fallbackEndMs = clock.nowMs() + FALLBACK_MS;
          list(load, connection, nowMs, caller);
          return;
        }
        if (error === undefined) listMethods.add('RangeStream');
        caller.answered(error, reply);
      },
    });
  };

  return {
    ...client,
    listMethods,
    call: (load, connection, nowMs, caller) => {
      if (load.method === 'range' && load.isList === true) list(load, connection, nowMs, caller);
      else client.call(load, connection, nowMs, caller);
    },
  };
}

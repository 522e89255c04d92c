import { describe, expect, it } from 'vitest';
import { GrpcCode } from '../../../../../src/common/api/index.ts';
import type { LoadClient } from '../../../../../src/harness/measure/runner/client/index.ts';
import { loadError, NO_REPLY } from '../../../../../src/harness/measure/runner/client/messages.ts';
import { withStreamedLists } from '../../../../../src/harness/measure/runner/client/streamed-lists.ts';
import type { LoadRequest } from '../../../../../src/harness/workload/index.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';

const LIST = { method: 'range', request: { key: 'a', rangeEnd: 'b' }, isList: true } as const;

/** A target that answers every stream with `streamCode`. `send` returns the methods that were called, then the outcome. */
function target(streamCode: number) {
  const clock = new ManualClock();
  const log: string[] = [];
  const server: Pick<LoadClient, 'call'> = {
    call: (load, _connection, _nowMs, caller) => {
      const isStreamed = load.method === 'range' && load.isStreamed === true;
      log.push(isStreamed ? 'RangeStream' : 'Range');
      caller.answered(isStreamed && streamCode !== GrpcCode.OK ? loadError(streamCode, '') : undefined, NO_REPLY);
    },
  };
  const client = withStreamedLists(server as LoadClient, clock);
  const send = (load: LoadRequest = LIST): string[] => {
    client.call(load, 0, clock.nowMs(), { answered: (error) => void log.push(error?.code ?? 'OK') });
    return log.splice(0);
  };
  return { clock, send, methods: () => [...client.listMethods!] };
}

describe('Kubernetes-style list requests', () => {
  it('use RangeStream, while serializable lists and other reads use Range', () => {
    const { send, methods } = target(GrpcCode.OK);
    expect(send()).toEqual(['RangeStream', 'OK']);
    expect(send({ method: 'range', request: LIST.request })).toEqual(['Range', 'OK']);
    expect(methods()).toEqual(['RangeStream']);
    expect(send({ ...LIST, request: { ...LIST.request, serializable: true } })).toEqual(['Range', 'OK']);
  });

  it('fall back to Range if RangeStream is unimplemented, and try it again after ten minutes', () => {
    const { send, methods, clock } = target(GrpcCode.UNIMPLEMENTED);
    expect(send()).toEqual(['RangeStream', 'Range', 'OK']);
    clock.advance(599_000);
    expect(send()).toEqual(['Range', 'OK']);
    clock.advance(1_000);
    expect(send()).toEqual(['RangeStream', 'Range', 'OK']);
    expect(methods()).toEqual(['Range']);
  });

  it('report a RangeStream error other than UNIMPLEMENTED without falling back to Range', () => {
    expect(target(GrpcCode.OUT_OF_RANGE).send()).toEqual(['RangeStream', 'OUT_OF_RANGE']);
  });
});

/** A watch that shows these writes, and then waits until it is cancelled. */
import { EventType } from '../../../../src/common/api/index.ts';
import type { ControlClient } from '../../../../src/harness/measure/cluster/control/index.ts';

export interface FakeWrites {
  readonly key: string;
  readonly times: number;
  readonly bytes?: number;
  readonly value?: Uint8Array;
  /** 1 is a creation, and 0 a deletion. */
  readonly version?: number;
}

export function fakeWatch(writes: readonly FakeWrites[]): ControlClient['watch'] {
  const events = writes.flatMap(({ key, times, bytes = 100, value = new Uint8Array(bytes), version = 2 }) => {
    const kv = { key, version, value, lease: 0n };
    return Array.from({ length: times }, () => ({ type: version === 0 ? EventType.DELETE : EventType.PUT, kv }));
  });
  const watch = (): Promise<unknown> => {
    let cancel = (): void => undefined;
    const cancelled = new Promise<void>((resolve) => (cancel = resolve));
    async function* answers(): AsyncGenerator<object> {
      yield { events };
      await cancelled;
    }
    return Promise.resolve({ send: () => undefined, cancel, [Symbol.asyncIterator]: answers });
  };
  return watch as ControlClient['watch'];
}

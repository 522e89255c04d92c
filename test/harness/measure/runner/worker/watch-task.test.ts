import { describe, expect, it } from 'vitest';
import type { LoadClient, LoadWatchHandlers } from '../../../../../src/harness/measure/runner/client/types.ts';
import { WatchTask } from '../../../../../src/harness/measure/runner/worker/watch-task.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';

/** A task with one watch, of which `onWatch` hears each time that it is opened. */
function watchTask(
  clock: ManualClock,
  onWatch: (handlers: LoadWatchHandlers) => void,
  lag = {},
  calls: string[] = [],
): WatchTask {
  const watch: LoadClient['watch'] = (_request, _connection, handlers) => {
    clock.soon(() => onWatch(handlers));
    return {
      requestProgress: () => undefined,
      pause: () => calls.push('pause'),
      resume: () => calls.push('resume'),
      close: () => undefined,
    };
  };
  const key = {
    name: 'pods',
    key: '/p/pods/',
    startRevision: 1,
    cached: true,
    progressEveryMs: undefined,
    byKey: true,
    ...lag,
  };
  const connect = { client: 'lean', endpoints: ['127.0.0.1:1'], connections: 1, timeoutMs: 50 } as const;
  const client: LoadClient = { watch, call: () => undefined, close: () => undefined };
  return new WatchTask({ kind: 'watch', connect, watches: [key], warmupMs: 0 }, clock, client);
}

describe('deliberately slow watchers and compaction', () => {
  const event = { kind: 'put', key: '/p/pods/a', version: 1, prevModRevision: 0, value: new Uint8Array() } as const;

  it('a slow watcher opens during the load, and reads slowly until the load has ended', async () => {
    const clock = new ManualClock();
    const [opened, calls]: [LoadWatchHandlers[], string[]] = [[], []];
    const task = watchTask(clock, (watch) => opened.push(watch), { opensAtMs: 300, readEveryMs: 50 }, calls);
    await task.prepare();
    task.start(clock.nowMs());
    clock.advance(299);
    task.report(true);
    expect(opened).toHaveLength(0);
    clock.advance(2);
    opened[0]!.onEvents([{ ...event, modRevision: 2 }], 2);
    clock.advance(49);
    expect(calls).toEqual(['pause']);
    clock.advance(1);
    task.report();
    opened[0]!.onEvents([{ ...event, modRevision: 3, version: 2 }], 3);
    expect(calls).toEqual(['pause', 'resume', 'resume']);
  });

  it.each([
    [{ readEveryMs: 50 }, 'compacted', true],
    [{ readEveryMs: 50 }, 'canceled', false],
    [{}, 'compacted', false],
  ] as const)(
    'a watcher may end early only if it lags on purpose and a compaction ends it (lag %j, cause %s)',
    async (lag, cause, isOvertaken) => {
      const clock = new ManualClock();
      const end = (watch: LoadWatchHandlers) => [watch.onCreated(1), watch.onEnd('compacted at revision 9', cause)];
      const task = watchTask(clock, end, lag);
      const ready = task.prepare();
      clock.advance(1);
      await ready;
      expect(task.report().watches[0]).toMatchObject({ isOvertaken });
    },
  );
});

describe('the watches of a run', () => {
  it('are retried after a lost connection until the server creates them', async () => {
    const clock = new ManualClock();
    let tries = 0;
    const ready = watchTask(clock, (watch) => {
      if (++tries === 3) watch.onCreated(1);
      else watch.onEnd('connection lost', 'disconnected');
    }).prepare();
    clock.advance(1_000);
    await ready;
    expect(tries).toBe(3);
  });

  it.each([
    [
      'refuses them',
      1,
      (watch: LoadWatchHandlers) => watch.onEnd('permission denied', 'canceled'),
      /"pods": permission denied/,
    ],
    ['never answers', 60_000, () => undefined, /did not create all watches within 60 s/],
    [
      'has gone away',
      60_000,
      (watch: LoadWatchHandlers) => watch.onEnd('connection lost', 'disconnected'),
      /within 60 s/,
    ],
  ])('fail if the server %s', async (_, afterMs, onWatch, reason) => {
    const clock = new ManualClock();
    const ready = watchTask(clock, onWatch).prepare();
    clock.advance(afterMs);
    await expect(ready).rejects.toThrow(reason);
  });
});

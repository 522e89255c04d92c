import { expect, it } from 'vitest';
import { WatchPacer } from '../../../src/server/api/watch.ts';
import { ManualClock } from '../../support/manual-clock.ts';

it('defers watch requests beyond 256 per event loop turn, and resumes the streams round-robin', () => {
  const clock = new ManualClock();
  const pacer = new WatchPacer(clock);
  const turns: string[] = [];
  /** A client that has sent `left` requests. */
  const client = (name: string, left: number): void => {
    let isPaused = false;
    const run = (): void => {
      isPaused = false;
      let handled = 0;
      while (left > 0 && !isPaused) {
        left--;
        handled++;
        pacer.count(call, 1);
      }
      turns.push(`${name} ${handled}`);
    };
    const call = { pause: () => (isPaused = true), resume: run };
    run();
  };
  client('a', 600);
  client('b', 300);
  expect(turns).toEqual(['a 256', 'b 1']);
  clock.settle();
  expect(turns.slice(2)).toEqual(['a 256', 'b 256', 'a 88', 'b 43']);
});

it('pauses a watch stream after an expensive request, and resumes it once even if it was paused twice', () => {
  const clock = new ManualClock();
  const pacer = new WatchPacer(clock);
  const calls: string[] = [];
  const call = { pause: () => calls.push('pause'), resume: () => calls.push('resume') };
  pacer.count(call, 10_000);
  pacer.count(call, 1);
  clock.settle();
  expect(calls).toEqual(['pause', 'pause', 'resume']);
});

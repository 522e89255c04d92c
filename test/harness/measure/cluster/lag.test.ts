import { expect, it } from 'vitest';
import { watchLag } from '../../../../src/harness/measure/cluster/metrics/lag.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

it.each([
  ['at its start', 0, 2_000, 1_000],
  ['in its middle', 1_000, 1_000, 0],
  ['just before the response is read', 2_000, 50, 1_000],
  ['that continues until the response is read', 2_000, 0, 950],
])(
  'counts a 1 s stall of etcdmark only if it can inflate the measured duration of a request: a stall %s',
  (_, beforeMs, afterMs, lagMs) => {
    const timers = new ManualClock();
    let pausedMs = 0;
    const lag = watchLag({ nowMs: () => timers.nowMs() + pausedMs, after: (ms, run) => timers.after(ms, run) });
    timers.advance(beforeMs);
    pausedMs = 1_000;
    timers.advance(afterMs);
    expect(lag.edgesMs()).toBe(lagMs);
  },
);

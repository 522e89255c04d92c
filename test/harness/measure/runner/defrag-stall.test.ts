import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { pause } from '../../../../src/common/platform/clock.ts';
import { timeDefragmentation } from '../../../../src/harness/measure/runner/defrag-stall.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

it.each([
  [300, 300],
  [100, 100],
  [0, 5],
])(
  'for a 300 ms defragmentation that blocks writes for %i ms, measures a write stall of %i ms',
  async (blockedMs, defragStallMs) => {
    const clock = new ManualClock();
    const unblocked = pause(clock, blockedMs);
    const timed = timeDefragmentation({ defragment: () => pause(clock, 300), put: () => unblocked }, '/key', clock);
    for (let ms = 0; ms < 320; ms++) {
      clock.advance(1);
      await setImmediate();
    }
    expect(await timed).toEqual({ defragMs: 300, defragStallMs });
  },
);

import { expect, it } from 'vitest';
import { seededRandom } from '../../src/common/base/random.ts';
import { MachineClock } from './machine-clock.ts';
import { Scheduler } from './scheduler.ts';

it('a drifting simulated clock advances on every timer, so that waiting for a deadline terminates', async () => {
  const random = seededRandom(1);
  for (let i = 0; i < 1000; i++) {
    const scheduler = new Scheduler();
    await scheduler.run(random.float() * 20_000);
    const clock = new MachineClock(scheduler, 0.7 + random.float() * 0.7, (error) => expect.fail(String(error)));
    await scheduler.run(scheduler.nowMs + random.float() * 1000);
    const untilMs = clock.nowMs() + 5000;
    let waits = 0;
    const wait = (): void => {
      const leftMs = untilMs - clock.nowMs();
      if (leftMs > 0 && ++waits < 1000) clock.after(Math.min(50, leftMs), wait);
    };
    wait();
    await scheduler.run(Infinity);
    expect(waits).toBeLessThan(110);
  }
});

import { execFileSync } from 'node:child_process';
import { describe, expect, it, vi } from 'vitest';
import { compiledEntry } from '../../../src/common/platform/process.ts';
import { realClock } from '../../../src/common/platform/clock.ts';

const clock = realClock();

describe('the real clock', () => {
  it('is monotonic and has sub-millisecond resolution', () => {
    let last = clock.nowMs();
    let fractions = 0;
    for (let i = 0; i < 10_000; i++) {
      const now = clock.nowMs();
      expect(now).toBeGreaterThanOrEqual(last);
      if (now % 1 !== 0) fractions++;
      last = now;
    }
    expect(fractions).toBeGreaterThan(0);
  });

  it('returns timestamps that are comparable across processes', () => {
    const script = `
      import { realClock } from ${JSON.stringify(compiledEntry('common/platform/clock.js').href)};
      process.stdout.write(String(realClock().nowMs()));`;
    const before = clock.nowMs();
    const there = Number(
      execFileSync(process.execPath, ['--input-type=module', '--eval', script], { encoding: 'utf8' }),
    );
    expect(there).toBeGreaterThan(before);
    expect(there).toBeLessThan(clock.nowMs());
  });

  it('never calls back early', async () => {
    for (const delayMs of [0, 0.2, 1, 1.9, 3.5]) {
      const before = clock.nowMs();
      await new Promise<void>((resolve) => clock.after(delayMs, resolve));
      expect(clock.nowMs() - before).toBeGreaterThanOrEqual(delayMs);
    }
  });

  it.each([600 * 3_600_000, Infinity])('sets only one timer for a very long delay of %d ms', async (delayMs) => {
    const spy = vi.spyOn(globalThis, 'setTimeout');
    const timer = clock.after(delayMs, () => undefined);
    await new Promise((resolve) => setImmediate(() => setTimeout(resolve, 30)));
    timer.cancel();
    const armed = spy.mock.calls.filter(([, waitMs]) => waitMs !== 30);
    spy.mockRestore();
    expect(armed).toHaveLength(1);
  });

  it('does not call a cancelled callback', async () => {
    let called = false;
    const timer = clock.after(1, () => (called = true));
    timer.cancel();
    await new Promise<void>((resolve) => clock.after(5, resolve));
    timer.cancel();
    expect(called).toBe(false);
  });

  it('defers a callback passed to soon() until after the current event loop turn', async () => {
    let called = false;
    const done = new Promise<void>((resolve) =>
      clock.soon(() => {
        called = true;
        resolve();
      }),
    );
    await Promise.resolve();
    expect(called).toBe(false);
    await done;
    expect(called).toBe(true);
  });

  it('runs a low-priority afterOthers() callback after all soon() callbacks, including nested ones', async () => {
    const order: string[] = [];
    const step = (name: string, then: () => void = () => undefined) => {
      return () => {
        order.push(name);
        then();
      };
    };
    await new Promise<void>((resolve) => {
      clock.afterOthers(step('long', resolve));
      clock.soon(step('a', () => clock.soon(step('c'))));
      clock.soon(step('b'));
    });
    expect(order).toEqual(['a', 'b', 'c', 'long']);
  });

  it('does not let continuous soon() callbacks starve a low-priority afterOthers() callback', async () => {
    let turns = 0;
    let isOver = false;
    const again = (): void => {
      turns++;
      if (!isOver) clock.soon(again);
    };
    again();
    await new Promise<void>((resolve) => clock.afterOthers(resolve));
    isOver = true;
    expect(turns).toBeLessThan(10);
  });
});

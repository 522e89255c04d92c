import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { watchSuspensions } from '../../../../src/harness/measure/host/suspensions.ts';

let nowMs = 0;
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

function runFor(ms: number): void {
  for (let ranMs = 0; ranMs < ms; ranMs += 25) {
    nowMs += 25;
    vi.advanceTimersToNextTimer();
  }
}

it.each([
  ['a pause that SIGCONT ends', 2_000, 0, true, 2_000],
  ['a pause whose SIGCONT arrives late', 2_000, 500, true, 2_025],
  ['a pause without SIGCONT', 2_000, 0, false, 0],
  ['SIGCONT without a pause', 0, 0, true, 0],
  ['SIGCONT long after a pause', 2_000, 5_000, true, 0],
])('measures %s', (_, pauseMs, laterMs, isContinued, expectedMs) => {
  using watch = watchSuspensions();
  runFor(100);
  nowMs += pauseMs;
  runFor(laterMs);
  if (isContinued) process.emit('SIGCONT');
  runFor(100);
  expect(watch.suspendedMs()).toBe(expectedMs);
});

import { expect, it } from 'vitest';
import { Backlog } from '../../../../../src/harness/measure/runner/worker/backlog.ts';

it.each([
  ['a run drops', false, 0],
  ['a gate’s slice still sends', true, 3],
])('%s the requests that are overdue at its end', (_, sendsAll, count) => {
  const dueMs = [0, 100, 200];
  const backlog = new Backlog({ limit: () => dueMs.shift() }, { warmupMs: 0, durationMs: 300 }, 0, sendsAll);
  const taken = Array.from({ length: 4 }, () => backlog.take(1_000));
  expect(taken.filter((atMs) => atMs !== undefined)).toHaveLength(count);
});

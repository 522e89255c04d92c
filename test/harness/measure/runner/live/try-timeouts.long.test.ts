/** A timeout trial on the bundled cluster. */
import { expect, it } from 'vitest';
import { realClock } from '../../../../../src/common/platform/clock.ts';
import { tryTimeouts } from '../../../../../src/harness/measure/runner/try-timeouts.ts';

it('counts the elections after pausing the leader, and times the failover after killing it', async () => {
  const spec = { kind: 'bundled', members: 3, linkRttMs: 20 } as const;
  const tried = await tryTimeouts(
    { heartbeatMs: 100, electionMs: 1_000 },
    { spec, pausesMs: [3_000, 3_000], clock: realClock(), signal: new AbortController().signal },
  );
  expect(tried.falseElections).toBe(2);
  expect(tried.writes).toBeGreaterThan(tried.failedWrites!);
  // A follower waits for one to two election timeouts, and its last heartbeat can be two intervals old.
  expect(tried.failoverMs).toBeGreaterThan(800);
});

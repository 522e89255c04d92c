/** Timeouts of the bundled cluster under the round trip of another one. */
import { expect, it } from 'vitest';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { tryTimeouts } from '../../../../src/harness/runner/index.ts';

it('measures for how long no write succeeds after the leader has failed', async () => {
  const tried = await tryTimeouts(
    { heartbeatMs: 100, electionMs: 1_000 },
    { rttMs: 20, jitterMs: 2, watchS: 1, clock: realClock(), signal: new AbortController().signal },
  );
  // A follower waits for one to two election timeouts, and its last heartbeat can be two intervals old.
  expect(tried.failoverMs).toBeGreaterThan(800);
});

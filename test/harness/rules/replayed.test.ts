/** `advise --verify` tries the timeouts that a plan recommends. */
import { expect, it } from 'vitest';
import { plan } from '../../../src/harness/index.ts';
import { plannedTimeouts } from '../../../src/harness/rules/timeouts.ts';
import { observedIn } from '../../../src/harness/jobs/benchmark/verify-timeouts.ts';

it('derives the timeouts to verify from the peer RTT of a plan, matching the plan’s advice', async () => {
  const planned = await plan({ nodes: 10, peerRttMs: 230 });
  const { rttMs, syncMs, settings } = observedIn(planned)!;
  expect(plannedTimeouts(rttMs!, syncMs, settings)).toEqual({ heartbeatMs: 230, electionMs: 2_300 });
  expect(planned.settings.slice(0, 2).map(({ recommended }) => recommended)).toEqual([230, 2_300]);
});

it.each([
  [{ heartbeatInterval: 500, electionTimeout: 5_000 }, 5_000, false],
  [{ heartbeatInterval: 500 }, 2_500, true],
])(
  'treats the timeouts given to a plan as the current ones when verifying it: %o',
  async (given, electionTimeoutMs, isAssumed) => {
    expect(observedIn(await plan({ nodes: 10, ...given }))).toMatchObject({
      settings: { heartbeatIntervalMs: 500, electionTimeoutMs },
      isAssumed,
    });
  },
);

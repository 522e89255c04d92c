/** `advise --verify` tries the timeouts that a plan recommends. */
import { expect, it } from 'vitest';
import { plan } from '../../../src/harness/index.ts';
import { plannedTimeouts } from '../../../src/harness/judge/timeouts.ts';
import { observedIn } from '../../../src/harness/tasks/verify-timeouts.ts';

it('replays the peer RTT of a plan', async () => {
  const planned = await plan({ nodes: 10, peerRttMs: 230 });
  const { rttMs, syncMs, settings } = observedIn(planned)!;
  expect(plannedTimeouts(rttMs!, syncMs, settings)).toEqual({ heartbeatMs: 230, electionMs: 2_300 });
  expect(planned.settings.slice(0, 2).map(({ recommended }) => recommended)).toEqual([230, 2_300]);
});

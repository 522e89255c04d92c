import { expect, it } from 'vitest';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { httpGet, startTarget } from '../../../../src/harness/measure/cluster/index.ts';
import { describeWithPeers, peerPath } from '../../../support/peers.ts';

/** The first tick comes after 10 s, which is later than a start may take here, so no timer can elect a leader. */
const SLOW_TIMERS = ['--heartbeat-interval=10000', '--election-timeout=50000'];
const READY_MS = 9_500;

describeWithPeers(['etcd'], 'members that elect a leader at once', () => {
  it.each([
    { members: 1, tls: false },
    { members: 3, tls: true },
  ])('are led by the first member after each type of start, with a single election: %j', async (spec) => {
    await using target = await startTarget(
      { kind: 'etcd', binary: peerPath('etcd'), flags: SLOW_TIMERS, electsAtOnce: true, ...spec },
      { clock: realClock(), signal: undefined, readyTimeoutMs: READY_MS },
    );
    const { save, reset, clear } = target.data!;
    for (const restart of [() => undefined, save, reset, clear]) {
      await restart();
      const { body } = await httpGet(`${target.members[0]!.clientUrl}/metrics`, READY_MS, target.connection);
      expect(body).toMatch(/^etcd_server_is_leader 1$/m);
      expect(body).toMatch(/^etcd_server_leader_changes_seen_total 1$/m);
    }
  });
});

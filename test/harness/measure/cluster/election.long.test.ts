import { expect, it } from 'vitest';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { httpGet, startTarget } from '../../../../src/harness/measure/cluster/index.ts';
import { describeWithPeers, peerPath } from '../../../support/peers.ts';

/** With these flags, three members would wait for 50 s, which is longer than a start may take. */
const SLOW_TIMERS = ['--heartbeat-interval=10000', '--election-timeout=50000', '--initial-election-tick-advance=false'];

describeWithPeers(['etcd'], 'members that elect a leader at once', () => {
  it.each([
    { members: 1, tls: false },
    { members: 3, tls: true },
  ])('are led by the first member after each type of start, with a single election: %j', async (spec) => {
    await using target = await startTarget(
      { kind: 'etcd', binary: peerPath('etcd'), flags: SLOW_TIMERS, electsAtOnce: true, ...spec },
      { clock: realClock(), signal: undefined },
    );
    const { save, reset, clear } = target.data!;
    for (const restart of [() => undefined, save, reset, clear]) {
      await restart();
      const { body } = await httpGet(`${target.members[0]!.clientUrl}/metrics`, 30_000, target.connection);
      expect(body).toMatch(/^etcd_server_is_leader 1$/m);
      expect(body).toMatch(/^etcd_server_leader_changes_seen_total 1$/m);
    }
  });
});

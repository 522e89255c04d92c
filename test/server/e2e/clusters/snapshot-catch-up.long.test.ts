/**
 * A member that was down for too long catches up with a snapshot, while writes continue. The test always stops the leader,
 * because a leader keeps the log for 30 s for a member that got a snapshot from it. A new leader does not.
 */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { caughtUp, hashesOf, leaderOf } from './support/cluster-state.ts';
import { WriteLoad } from './support/load.ts';
import { ready, Workbench } from './support/workbench.ts';
import { until } from './support/until.ts';

let bench: Workbench;
beforeEach(() => void (bench = new Workbench()));
afterEach(() => bench.close());

const ROUNDS = 5;
/** More than the log keeps, which is 100 entries and up to 50 since the last snapshot. */
const AWAY_FOR = 250;

describe('a member that fell behind the log', () => {
  it('catches up with a snapshot, again and again, under load', async () => {
    const flags = ['--snapshot-count=50', '--snapshot-catchup-entries=100', '--backend-batch-interval=20ms'];
    const members = await bench.cluster(3, { flags });
    const endpoints = members.map(({ endpoint }) => endpoint);
    let victim = await leaderOf(members);
    const load = new WriteLoad(() => endpoints.filter((endpoint) => endpoint !== victim.endpoint), 4);
    for (let round = 0; round < ROUNDS; round++) {
      victim = await leaderOf(members);
      await victim.process.kill();
      const target = load.acknowledged.length + AWAY_FOR;
      await until('writes are acknowledged', () => load.acknowledged.length >= target);
      victim.process.start();
      await ready(victim);
      await caughtUp(victim, load.acknowledged.at(-1)!.revision);
      expect(victim.process.log).toContain('applying snapshot');
    }
    await load.stop();
    expect(load.violations).toEqual([]);
    expect(new Set(await hashesOf(endpoints)).size).toBe(1);
  });
});

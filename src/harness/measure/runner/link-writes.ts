/**
 * Times single writes at the leader and at a follower over slow links. A workload's latency mixes both, because it
 * connects to all members.
 */
import type { Clock } from '../../../common/base/clock.ts';
import { withControl } from '../cluster/control/index.ts';
import type { Target } from '../cluster/index.ts';
import { median } from '../../base/stats/index.ts';
import { findLeader } from './actions.ts';

/** Assumed: enough samples that the first write, which opens the connection, does not affect the median. */
const WRITES = 11;
const WRITE = { key: '/etcdmark/link', value: new Uint8Array(1) };

/**
 * Measures the median write latency. A follower forwards writes to the leader, which adds a round trip. Returns no
 * values if the writes fail.
 */
export function timeWrites(
  target: Target,
  clock: Clock,
): Promise<{ leaderWriteMs?: number; followerWriteMs?: number }> {
  const timing = withControl(target.connection, async (control) => {
    const medianAt = async (member: number): Promise<number> => {
      const timesMs: number[] = [];
      while (timesMs.length < WRITES) {
        const startMs = clock.nowMs();
        await control.at(target.endpoints[member]!).put(WRITE);
        timesMs.push(clock.nowMs() - startMs);
      }
      return median(timesMs);
    };
    const leader = target.members.indexOf(await findLeader(target, control));
    return { leaderWriteMs: await medianAt(leader), followerWriteMs: await medianAt(leader === 0 ? 1 : 0) };
  });
  // Ignore errors, because the workload that follows hits the same fault and reports it.
  return timing.catch(() => ({}));
}

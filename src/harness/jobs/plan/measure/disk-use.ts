/** Reads the fsync and commit latencies of a cluster's members, and the writes under which they were measured. */
import type { History } from '../../../measure/cluster/metrics/history.ts';
import { changeBetween } from '../../../measure/cluster/metrics/readings.ts';
import type { RunningMember } from '../../../measure/cluster/running/read-members.ts';
import { sum } from '../../../base/stats/index.ts';
import { addBuckets } from '../../../results/run/buckets.ts';
import type { DiskUse } from '../rules/own-disk.ts';
import { DAY_S, WEEK_DAYS } from '../rules/size-trend.ts';
import { membersFromHistory } from './history-members.ts';

/** The applied proposals are a log index, so only the puts count from the start of the process. */
export function diskUseSinceStart({ name, figures }: RunningMember, nowMs: number): DiskUse {
  const { startedAtS, puts = 0 } = figures?.values ?? {};
  const seconds = startedAtS === undefined ? 0 : nowMs / 1_000 - startedAtS;
  return { member: name, seconds, syncs: figures?.walFsync, commits: figures?.backendCommit, writes: puts };
}

/** Has an entry for each current member, also for one without samples. */
export function diskUseOfLastWeek(history: History): DiskUse[] {
  const fromMs = history.toMs - 1_000 * WEEK_DAYS * DAY_S;
  return membersFromHistory(history).map(({ name }) => {
    const readings =
      history.members.find((each) => each.name === name)?.readings.filter(({ atMs }) => atMs >= fromMs) ?? [];
    const changes = readings.slice(1).map((after, i) => changeBetween(readings[i]!, after));
    // The applied proposals jump to the log's index when a member starts.
    const steady = changes.filter(({ isRestarted }, i) => !isRestarted && readings[i]!.values.proposalsApplied);
    return {
      member: name,
      seconds: sum(steady, ({ seconds }) => seconds),
      syncs: addBuckets(steady.map(({ walFsync }) => walFsync)),
      commits: addBuckets(steady.map(({ backendCommit }) => backendCommit)),
      writes: sum(steady, ({ values }) => values.proposalsApplied ?? 0),
    };
  });
}

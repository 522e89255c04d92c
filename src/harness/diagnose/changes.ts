/** What a member's metrics show between two readings, as a timeline holds it. */
import { definedOf, mapDefined } from '../../common/base/defined.ts';
import { changeBetween, type Reading } from '../cluster/metrics/readings.ts';
import type { MemberSample } from '../results/diagnosis/timeline.ts';

export function sampleBetween(before: Reading, after: Reading): Omit<MemberSample, 'member' | 't' | 'answerMs'> {
  const change = changeBetween(before, after);
  const { values, walFsync, backendCommit, range, calls, peers = {} } = change;
  const reported = definedOf({
    isRestarted: change.isRestarted || undefined,
    isLeader: values.isLeader === undefined ? undefined : values.isLeader === 1,
    hasLeader: values.hasLeader === undefined ? undefined : values.hasLeader === 1,
    leadersSeen: after.values.leaderChanges,
    failedProposals: values.proposalsFailed,
    slowRequests: values.slowApplies,
    leaderChanges: values.leaderChanges,
    lateHeartbeats: values.heartbeatFailures,
    sentBytes: values.clientSentBytes,
    ranges: values.ranges,
    appliedIndex: after.values.proposalsApplied,
    databaseBytes: values.dbSizeBytes,
    inUseBytes: values.dbInUseBytes,
    quotaBytes: values.quotaBytes,
    residentBytes: values.rssBytes,
    startedAtS: values.startedAtS,
    compactedAtS: values.compactedAtS,
    slowWatchers: values.slowWatchers,
    pendingEvents: values.pendingEvents,
    syncs: walFsync,
    commits: backendCommit,
    rangeTimes: range,
    callTimes: calls && mapDefined(calls, (times) => (times.count > 0 ? times : undefined)),
    roundTrips: mapDefined(peers, ({ peerRtt }) => (peerRtt?.count ? peerRtt : undefined)),
    heardBytes: mapDefined(peers, (peer) => peer.values.peerReceivedBytes),
  });
  return { ...reported, seconds: change.seconds };
}

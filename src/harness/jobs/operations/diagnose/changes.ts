/** Converts consecutive readings of a member into timeline samples. */
import { definedOf, mapDefined } from '../../../../common/base/defined.ts';
import { parseAlarms } from '../../../measure/cluster/running/alarms.ts';
import { databaseFromStatus } from '../../../measure/cluster/running/databases.ts';
import { changeBetween, type Reading } from '../../../measure/cluster/metrics/readings.ts';
import { type KernelCounters, processCounterIncrease } from '../../../measure/host/processes.ts';
import type { MemberSample } from '../../../results/diagnosis/timeline.ts';
import { formatMs } from '../../../base/format/figures.ts';
import { ElectionCounter } from '../../../rules/elections.ts';

type ToSample = (reading: Reading, t: number) => MemberSample;

/**
 * Returns a converter for one member's readings, in order. Metrics, status and kernel counters are each compared with
 * the last reading that had them.
 */
export function createSampleConverter(metricsUrl: string, kernelAtStart: KernelCounters | undefined): ToSample {
  let withMetrics: Reading | undefined;
  let leader: bigint | undefined;
  const elections = new ElectionCounter();
  let kernelBefore = kernelAtStart;
  let lastT = 0;
  return (reading, t) => {
    const {
      member,
      answers: { answerMs = 0, pingMs = 0, readMs = 0, leaderSilentMs, lagMs } = {},
      status,
      kernel,
      metricsError,
      silentMs,
    } = reading;
    const when = { member, t, seconds: t - lastT };
    lastT = t;
    if (silentMs !== undefined)
      return { ...when, answerMs: null, silentMs, error: `no response for ${formatMs(silentMs)}` };
    if (metricsError !== undefined && status === undefined) return { ...when, answerMs: null, error: metricsError };
    const leaderBefore = leader;
    const term = status?.leader ? status.raftTerm : undefined;
    const process = kernel && kernelBefore && processBetween(kernelBefore, kernel);
    [leader, kernelBefore] = [status?.leader || leader, kernel];
    const answered = {
      ...when,
      statusMs: pingMs,
      readMs,
      ...(status && parseAlarms(status.errors)),
      ...definedOf({ process, leaderSilentMs, lagMs }),
    };
    if (metricsError === undefined || status === undefined) {
      // The first reading has no deltas yet, but its response time can still reveal a stall.
      const changes = sampleBetween(withMetrics ?? reading, reading);
      withMetrics = reading;
      const { leaderChanges, leadersSeen } = changes;
      const byTerm = definedOf({
        leaderChanges: leaderChanges === undefined ? undefined : elections.next(leaderChanges, term),
        // Each term has at most one leader.
        leadersSeen: leadersSeen && Math.min(leadersSeen, term ?? Infinity),
      });
      return { ...answered, answerMs, ...changes, ...byTerm };
    }
    return {
      ...answered,
      answerMs: pingMs,
      metricsError: `${metricsUrl}: ${metricsError}`,
      isLeader: status.leader === status.header?.memberId,
      leaderChanges: elections.next(leader === (leaderBefore ?? leader) ? 0 : 1, term),
      appliedIndex: status.raftAppliedIndex,
      databaseBytes: status.dbSize,
      inUseBytes: status.dbSizeInUse,
      ...definedOf({ quotaBytes: databaseFromStatus(status).quotaBytes }),
    };
  };
}

function processBetween(before: KernelCounters, after: KernelCounters): NonNullable<MemberSample['process']> {
  const { cpuMs, waitedS, waits, throttledS, writtenBytes, majorFaults } = processCounterIncrease(before, after);
  // The kernel rounds host and process times to ticks, so their difference can decrease.
  const growth = (name: 'stoppedS' | 'stolenS' | 'otherProgramsS'): number => Math.max(0, after[name] - before[name]);
  return {
    isStopped: after.isStopped,
    stoppedS: growth('stoppedS'),
    stolenS: growth('stolenS'),
    otherProgramsS: growth('otherProgramsS'),
    ...(after.idleS !== undefined && { idleS: after.idleS - before.idleS! }),
    ...definedOf({ ranS: cpuMs && cpuMs / 1_000, waitedS, waits, throttledS, writtenBytes, majorFaults }),
  };
}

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
    handovers: values.handovers || undefined,
    lateHeartbeats: values.heartbeatFailures,
    sentBytes: values.clientSentBytes,
    ranges: values.ranges,
    puts: values.puts,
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

/** Computes the descriptive statistics of a diagnosis, which affect no verdict. */
import { instantMs, instantText } from '../../../../common/base/instant.ts';
import { definedOf } from '../../../../common/base/defined.ts';
import { longestEvent, filterByKind, countOccurrences } from '../../../results/diagnosis/events.ts';
import type { DiagnosisSeries, LogSummary, MemberFigures } from '../../../results/diagnosis/schema.ts';
import type { Timeline } from '../../../results/diagnosis/timeline.ts';
import { longestMs, quantileUpperBoundMs } from '../../../results/run/buckets.ts';
import { isWatched, quotaShare, type DiagnosisContext, type ObservedMember } from '../../../rules/diagnosis/context.ts';

export function summarizeMember({ info, syncs }: ObservedMember, { samples }: Timeline): MemberFigures {
  const { name, version } = info;
  const answered = samples.filter(({ member, answerMs }) => member === name && answerMs !== null);
  const last = answered.at(-1);
  if (last === undefined) return { name, version, role: isWatched(info) ? 'no answer' : 'unknown' };
  return {
    name,
    version,
    role: last.isLeader === undefined ? 'unknown' : last.isLeader ? 'leader' : 'follower',
    slowestAnswerMs: Math.max(...answered.map(({ answerMs }) => answerMs!)) || undefined,
    syncs: answered.some((sample) => sample.syncs) ? syncs.count : undefined,
    syncP99UnderMs: quantileUpperBoundMs(syncs, 0.99),
    longestSyncOverMs: syncs.count === 0 ? undefined : longestMs(syncs),
    databaseBytes: last.databaseBytes,
    quotaShare: last.quotaBytes === undefined ? undefined : quotaShare(last),
  };
}

export function summarizeSeries({ timeline: { samples }, changes }: DiagnosisContext, startT: number): DiagnosisSeries {
  return {
    longestSyncs: samples.flatMap(({ t, member, syncs, source }) =>
      syncs?.count && !source?.startsWith('saved')
        ? [{ t: t - startT, member, ms: Math.max(longestMs(syncs), (1_000 * syncs.sumS) / syncs.count) }]
        : [],
    ),
    leaderChanges: changes.map((t) => ({ t: t - startT })),
  };
}

/** `logs` is the timeline that came from log files. */
export function summarizeLogs(logs: Timeline, { events }: DiagnosisContext): LogSummary {
  const { startedAt, durationS, logLines = 0, usedLogs = [], isUndated } = logs;
  const [syncs, requests] = [
    filterByKind(events, 'slow-sync'),
    filterByKind(events, 'slow-request', 'large-read', 'cache-check'),
  ];
  const slowest = longestEvent(requests);
  return {
    lines: logLines,
    ...(isUndated !== true && {
      from: startedAt,
      to: instantText(instantMs(startedAt) + Math.round(durationS * 1_000)),
    }),
    used: [...usedLogs],
    slowSyncs: { count: countOccurrences(syncs), longestMs: longestEvent(syncs)?.ms ?? 0 },
    lateHeartbeats: countOccurrences(filterByKind(events, 'late-heartbeat')),
    elections: filterByKind(events, 'election').length,
    slowRequests: {
      count: countOccurrences(requests),
      longestMs: slowest?.ms ?? 0,
      ...definedOf({ longest: slowest?.text }),
    },
    clockDrifts: countOccurrences(filterByKind(events, 'clock-drift')),
  };
}

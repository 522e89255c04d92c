/** Puts a diagnosis together from the timelines of its sources. */
import { instantMs } from '../../../common/base/instant.ts';
import { definedOf } from '../../../common/base/defined.ts';
import type { Thresholds } from '../thresholds.ts';
import type { Verdict } from '../../results/run/index.ts';
import { caseOf, isWatched, quotaShare, type Case, type Observed } from './case.ts';
import type { Cause, Diagnosis, DiagnosisSeries, MemberFigures } from '../../results/diagnosis/schema.ts';
import { findCause } from './cause.ts';
import { checksOf } from './checks.ts';
import { longestMs, quantileUnderMs } from '../../results/run/buckets.ts';
import type { ClusterFacts } from '../../results/diagnosis/facts.ts';
import { incidentOf } from './incident.ts';
import { eventEvidence, summarizeLogs } from './log-summary.ts';
import { mergeTimelines } from './merge.ts';
import type { Timeline } from '../../results/diagnosis/timeline.ts';

type About = Pick<Diagnosis, 'partial' | 'command' | 'environment'>;

/** `parts` has the timeline of each source. */
export function diagnose(parts: readonly Timeline[], facts: ClusterFacts, about: About, limits: Thresholds): Diagnosis {
  const timeline = mergeTimelines(parts);
  const context = caseOf(timeline, limits);
  const { startedAt, durationS } = parts.find(({ members }) => members.some(isWatched)) ?? timeline;
  const logs = parts.find(({ logLines }) => logLines !== undefined);
  const answer = findCause(timeline, limits);
  const unseen = (timeline.gaps ?? []).flatMap(({ text }) => (answer.text.includes(text) ? [] : `Not seen: ${text}`));
  return {
    schemaVersion: 1,
    kind: 'diagnosis',
    verdict: verdictOf(answer.cause),
    ...answer,
    evidence: [...answer.evidence, ...eventEvidence(context), ...unseen],
    checks: checksOf(timeline, facts, limits),
    members: timeline.members,
    memberFigures: context.members.map((member) => figuresOf(member, timeline)),
    series: seriesOf(context, (instantMs(startedAt) - instantMs(timeline.startedAt)) / 1_000),
    ...definedOf({
      incident: incidentOf(context),
      sources: timeline.sources,
      log: logs && summarizeLogs(logs, context),
    }),
    startedAt,
    durationS,
    ...about,
  };
}

export function verdictOf(cause: Cause): Verdict {
  return cause === 'none' ? 'pass' : cause === 'unknown' ? 'inconclusive' : 'fail';
}

function figuresOf({ info, syncs }: Observed, { samples }: Timeline): MemberFigures {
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
    syncP99UnderMs: quantileUnderMs(syncs, 0.99),
    longestSyncOverMs: syncs.count === 0 ? undefined : longestMs(syncs),
    databaseBytes: last.databaseBytes,
    quotaShare: last.quotaBytes === undefined ? undefined : quotaShare(last),
  };
}

function seriesOf({ timeline: { samples }, changes }: Case, startT: number): DiagnosisSeries {
  return {
    longestSyncs: samples.flatMap(({ t, member, syncs, source }) =>
      syncs?.count && !source?.startsWith('saved')
        ? [{ t: t - startT, member, ms: Math.max(longestMs(syncs), (1_000 * syncs.sumS) / syncs.count) }]
        : [],
    ),
    leaderChanges: changes.map((t) => ({ t: t - startT })),
  };
}

/** Builds a diagnosis from the timelines of all sources. */
import { definedOf } from '../../../../common/base/defined.ts';
import { instantMs } from '../../../../common/base/instant.ts';
import { buildDiagnosisContext, isWatched, type DiagnosisContext } from '../../../rules/diagnosis/context.ts';
import { findCauses, causeVerdict, type Explanation, isDiskTheCause } from '../../../rules/diagnosis/cause.ts';
import { membersWithUnloggedLists } from '../../../rules/diagnosis/causes/clients.ts';
import { slowTails } from '../../../rules/diagnosis/causes/network.ts';
import { checkCluster } from './checks.ts';
import { buildIncident } from './incident.ts';
import { mergeTimelines } from './merge.ts';
import { summarizeLogs, summarizeMember, summarizeSeries } from './summary.ts';
import { DEFAULT_THRESHOLDS, type Thresholds } from '../../../rules/thresholds.ts';
import {
  longestEvent,
  filterByKind,
  countOccurrences,
  PROBLEM_LABELS,
  type ProblemKind,
} from '../../../results/diagnosis/events.ts';
import type { ClusterFacts } from '../../../results/diagnosis/facts.ts';
import type { Answer, Diagnosis } from '../../../results/diagnosis/schema.ts';
import type { Timeline } from '../../../results/diagnosis/timeline.ts';
import { pluralize, formatMs } from '../../../base/format/figures.ts';
import { explain, withFailedChecks } from '../../../rules/diagnosis/answer.messages.ts';
import { wordCheck } from './checks.messages.ts';
import { cacheChecksText, plannedRestartsText, slowTailText, unloggedListsText } from './notes.messages.ts';
import { atText, dayAndTime, nonEmptyTexts } from '../../../rules/diagnosis/phrases.messages.ts';
import { needText } from '../../../rules/settings.messages.ts';
import { raiseTimeoutStep } from '../../../rules/diagnosis/slowness.messages.ts';
import { diagnoseTimeouts, type DiagnosedTimeouts } from '../../../rules/diagnosis/timeouts.ts';

type DiagnosisMetadata = Pick<Diagnosis, 'partial' | 'command' | 'environment'>;

/** `parts` has one timeline per source. */
export function diagnose(
  parts: readonly Timeline[],
  facts: ClusterFacts,
  about: DiagnosisMetadata,
  limits: Thresholds,
): Diagnosis {
  const timeline = mergeTimelines(parts);
  const context = buildDiagnosisContext(timeline, limits);
  const { startedAt, durationS } = parts.find(({ members }) => members.some(isWatched)) ?? timeline;
  const logs = parts.find(({ logLines }) => logLines !== undefined);
  const found = findCauses(context);
  const checks = checkCluster(context, facts).map((check) => wordCheck(check, context));
  const answer = withFailedChecks(wordAnswer(found, context), checks);
  const reportedGap = found[0].id === 'gap' ? found[0].gap.text : undefined;
  const gapNotes = (timeline.gaps ?? []).flatMap(({ text }) =>
    text === reportedGap ? [] : `Incomplete data: ${text}`,
  );
  return {
    schemaVersion: 1,
    kind: 'diagnosis',
    verdict: causeVerdict(answer.cause),
    ...answer,
    evidence: [
      ...answer.evidence,
      ...describeLeaderChangeTimes(context),
      ...summarizeEventsByMember(context),
      ...collectNotes(context),
      ...gapNotes,
      ...(timeline.skipped ?? []),
    ],
    checks,
    members: timeline.members,
    timeouts: toStoredTimeouts(diagnoseTimeouts(context)),
    memberFigures: context.members.map((member) => summarizeMember(member, timeline)),
    series: summarizeSeries(context, (instantMs(startedAt) - instantMs(timeline.startedAt)) / 1_000),
    ...definedOf({
      incident: buildIncident(context),
      sources: timeline.sources,
      log: logs && summarizeLogs(logs, context),
    }),
    startedAt,
    durationS,
    ...about,
  };
}

function toStoredTimeouts(found: DiagnosedTimeouts): Diagnosis['timeouts'] {
  const { current, recommended, isRaised, need, rttMs, syncMs, silences, state } = found;
  const optional = definedOf({ current, because: isRaised ? needText(need) : undefined, peerRttMs: rttMs });
  return {
    ...optional,
    recommended,
    longestFsyncMs: syncMs,
    silencesMs: silences.map(({ ms }) => ms),
    timeoutsInForceMs: silences.map(({ electionMs }) => electionMs),
    state,
  };
}

/** Returns only the cause and its text, for `--watch`. */
export function findCause(timeline: Timeline, limits: Thresholds = DEFAULT_THRESHOLDS): Answer {
  const context = buildDiagnosisContext(timeline, limits);
  return wordAnswer(findCauses(context), context);
}

function collectNotes(context: DiagnosisContext): string[] {
  const [tail] = slowTails(context);
  return nonEmptyTexts([
    tail && slowTailText(tail),
    plannedRestartsText(context.plannedRestarts.map(({ member }) => member)),
    cacheChecksText(context.events),
    unloggedListsText(membersWithUnloggedLists(context)),
  ]);
}

const MAX_SHOWN_CHANGES = 6;

function describeLeaderChangeTimes({ changes, timeline }: DiagnosisContext): string[] {
  if (changes.length === 0 || timeline.isUndated === true) return [];
  const shown = changes.slice(0, MAX_SHOWN_CHANGES).map((t) => dayAndTime(timeline.startedAt, t));
  const times = shown.map(([day, time], i) => (shown[i - 1]?.[0] === day ? time : `${day} ${time}`));
  const first = `The leader changed at ${times.join(', ')} UTC.`;
  return [changes.length > shown.length ? `${first} The last change was${atText(timeline, changes.at(-1))}.` : first];
}

function summarizeEventsByMember({ members, timeline }: DiagnosisContext): string[] {
  return members.flatMap(({ info, events }) => {
    const counts = (Object.keys(PROBLEM_LABELS) as ProblemKind[]).flatMap((kind) => {
      const found = filterByKind(events, kind);
      const ms = longestEvent(found)?.ms;
      return found.length === 0
        ? []
        : `${pluralize(countOccurrences(found), PROBLEM_LABELS[kind])}${ms ? ` (max ${formatMs(ms)})` : ''}`;
    });
    const first = events.find(({ kind }) => kind in PROBLEM_LABELS);
    return first === undefined ? [] : `${info.name}${atText(timeline, first.t, 'from')}: ${counts.join(', ')}.`;
  });
}

export function wordAnswer(found: readonly [Explanation, ...Explanation[]], context: DiagnosisContext): Answer {
  const first = explain(found[0], context, isDiskTheCause(found, context) === false);
  const others = found.slice(1).map((cause) => explain(cause, context));
  const named = [first, ...others].filter(({ cause }) => cause !== 'none' && cause !== 'unknown');
  const timeouts = diagnoseTimeouts(context);
  // The cause `timeouts` has this step already.
  const needsStep = timeouts.isRaised && first.cause !== 'none' && named.every(({ cause }) => cause !== 'timeouts');
  const steps = [...first.steps, ...others.flatMap((other) => other.steps.slice(0, 1))];
  return {
    cause: first.cause,
    ...definedOf({ member: first.member }),
    text: first.text,
    headline: first.headline,
    detail: first.detail,
    evidence: [...first.evidence, ...others.map(({ text }) => `Also found: ${text}`)],
    steps: [...new Set(needsStep ? [...steps, raiseTimeoutStep(timeouts)] : steps)],
    causes: named.map(({ cause, member, text }) => ({ cause, ...definedOf({ member }), text })),
  };
}

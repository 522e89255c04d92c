/** A member that is gone, was gone, or was restarted. */
import { DEFAULT_THRESHOLDS } from '../../thresholds.ts';
import { formatSeconds } from '../../../results/run/index.ts';
import { sum } from '../../../results/stats/index.ts';
import { isWatched, nameOfId, type CauseRule, type Observed } from '../case.ts';
import { groupedBy, longestOf, ofKind, totalOf, type MemberEvent } from '../../../results/diagnosis/events.ts';
import type { Timeline } from '../../../results/diagnosis/timeline.ts';
import { atText, changedText, namesText, quoteText, spanText, systemdText, timesText } from './phrases.ts';

/** Seconds without an answer after which a member counts as stopped. */
const ABSENT_S = 5;

/** A member that does not answer for this long has missed ten heartbeats. */
export const PAUSE_MS = DEFAULT_THRESHOLDS.electionDefault.value;

export const absentMember: CauseRule = {
  id: 'absent-member',
  source: 'assumed: an election takes less time',
  check({ members, timeline, changes }) {
    const absent = members.filter((member) => silentS(member, timeline) >= ABSENT_S && !isHeard(member, members));
    const [first] = absent;
    if (first === undefined) return undefined;
    const names = absent.map(({ info }) => info.name).join(' and ');
    const voters = members.filter(({ info }) => isWatched(info) && info.isLearner !== true);
    const hasMajority = voters.filter((member) => !absent.includes(member)).length > voters.length / 2;
    // Without metrics nobody shows whom it hears. But a quick read needs a majority.
    const isConfirmed = ({ answered }: Observed): boolean => {
      const { metricsError, readMs = Infinity } = answered.at(-1) ?? {};
      return metricsError !== undefined && readMs < PAUSE_MS;
    };
    if (!hasMajority && members.some((member) => !absent.includes(member) && isConfirmed(member))) return undefined;
    const verb = absent.length === 1 ? 'does' : 'do';
    return {
      cause: 'pause',
      member: first.info.name,
      text: hasMajority
        ? `${names} ${verb} not answer${changedText(timeline, changes)}.`
        : `The cluster has lost its majority, so it refuses all writes: ${names} ${verb} not answer.`,
      evidence: absent.map(({ info, samples }) => `${info.endpoint}: ${samples.at(-1)?.error ?? 'no answer'}`),
      steps: [
        `Look at why etcd does not run on ${names}: its log tells`,
        hasMajority
          ? 'If its data is lost, replace the member: etcdmark runbook replace-member'
          : 'If most members are lost for good: etcdmark runbook lost-quorum',
      ],
    };
  },
};

/** For how long a member had not answered when the watch ended; 0 if it answered, or is only a bit late. */
export function silentS({ samples, answered }: Observed, timeline: Timeline): number {
  const last = samples.at(-1);
  if (last?.answerMs !== null || (last.silentMs ?? Infinity) < PAUSE_MS) return 0;
  const live = timeline.samples.filter(({ source }) => source === undefined);
  return live.at(-1)!.t - Math.max(answered.at(-1)?.t ?? 0, live[0]!.t - 1);
}

/** A firewall can hide a member from this machine but not from the others. */
export function isHeard({ info: { id }, answered }: Observed, members: readonly Observed[]): boolean {
  const lastS = (answered.at(-1)?.t ?? 0) + 1;
  return (
    id !== undefined &&
    members.some((one) =>
      one.answered.some(({ t, source, heardBytes }) => source === undefined && t > lastS && heardBytes?.[id]),
    )
  );
}

const FIND_WHO =
  'Find out who stopped it: kubectl describe pod, the journal of its unit, or the kernel log for a lack of memory';

export const restartedMember: CauseRule = {
  id: 'restarted-member',
  source: 'reported by the member',
  next: FIND_WHO,
  check({ members, timeline, changes }) {
    const restarted = members
      .map((member) => ({
        member,
        count: member.answered.filter(({ isRestarted, source }) => isRestarted && source !== 'prometheus').length,
      }))
      .sort((a, b) => b.count - a.count)[0];
    if (restarted === undefined || restarted.count === 0) return undefined;
    const { name } = restarted.member.info;
    return {
      cause: 'pause',
      member: name,
      text: `${name} was restarted ${timesText(restarted.count)} in ${spanText(timeline)}${changedText(timeline, changes)}.`,
      evidence: [`The start time of its process changed.`],
    };
  },
};

/** Assumed: a member that is back within this time was restarted, perhaps as planned. */
const RESTART_S = 300;

/** Nobody stopped a member that cannot use its files. */
function withoutDamaged(events: readonly MemberEvent[]): MemberEvent[] {
  const damaged = new Set(ofKind(events, 'corrupt', 'disk-error').map(({ member }) => member));
  return events.filter(({ member }) => !damaged.has(member));
}

/** Assumed: systemd reports the end of a program within this time of its last error. */
const LAST_ERROR_S = 15;

/** Comes after the causes that get a member killed. */
export const endedMember: CauseRule = {
  id: 'ended-member',
  source: 'reported by the member',
  check({ events: all, timeline, changes }) {
    const events = withoutDamaged(all);
    const crashes = ofKind(events, 'crash');
    // systemd only tells the signal.
    const end =
      crashes.findLast(({ text }) => !text?.includes('.service: ')) ??
      crashes.at(-1) ??
      ofKind(events, 'exit', 'unit-restart').at(-1);
    if (end !== undefined) {
      const own = events.filter(({ member }) => member === end.member);
      const error =
        end.kind === 'crash' ? end : ofKind(own, 'warning').findLast(({ t }) => Math.abs(t - end.t) < LAST_ERROR_S);
      return {
        cause: 'pause',
        member: end.member,
        text: `${end.member} ended with ${end.kind === 'crash' ? 'a fatal' : 'an'} error${changedText(timeline, changes)}.${systemdText(own)}`,
        evidence: [quoteText(timeline, error ?? end)],
        steps: [
          ...(error ? [`Fix what it reports: ${error.text}`] : []),
          ...(end.kind === 'crash' || !error ? [FIND_WHO] : []),
        ],
      };
    }
    // Prometheus does not know why a member was restarted, and once can be an upgrade.
    const restarts = groupedBy(ofKind(events, 'restart'), ({ member }) => member)
      .map((all) => (all.some(({ text }) => text) ? all.filter(({ text }) => text) : all))
      .find((all) => all.length > 1 || all[0]!.text !== undefined);
    const first = restarts?.[0];
    if (first === undefined) return undefined;
    return {
      cause: 'pause',
      member: first.member,
      text: `${first.member} was restarted ${timesText(totalOf(restarts!))}${changedText(timeline, changes)}.`,
      evidence: first.text === undefined ? [] : [quoteText(timeline, first)],
      steps: [FIND_WHO],
    };
  },
};

export const stoppedMember: CauseRule = {
  id: 'stopped-member',
  source: 'assumed: a planned restart takes under ten minutes, and does not come again and again',
  next: FIND_WHO,
  check({ events, timeline, changes, isEpisode }) {
    // Stops are judged over hours.
    if (isEpisode === true) return undefined;
    const [stops] = groupedBy(ofKind(withoutDamaged(events), 'stopped'), ({ member }) => member);
    const [backOff] = ofKind(events, 'back-off');
    const evidence = backOff === undefined ? [] : [quoteText(timeline, backOff)];
    if (stops === undefined) {
      const text = `${backOff?.member} is in a restart loop: the kubelet reports CrashLoopBackOff.`;
      return backOff && { cause: 'pause', member: backOff.member, text, evidence };
    }
    const [{ member, t }, last] = [stops[0]!, stops.at(-1)!];
    const downS = Math.round(sum(stops.map((one) => one.endT - one.t)));
    const when = stops.length === 1 ? atText(timeline, t) : ` ${timesText(stops.length)} in ${spanText(timeline)}`;
    const down =
      downS === 0 ? '' : ` and was down for ${last.isOver === true ? '' : 'at least '}${formatSeconds(downS)}`;
    const ending = last.isOver === true ? '' : ' Its log ends with a stop.';
    return {
      cause: 'pause',
      member,
      text: `${member} was stopped${when}${down}${changedText(timeline, changes)}.${ending}`,
      evidence,
    };
  },
};

export const memberWasDown: CauseRule = {
  id: 'member-was-down',
  source: 'assumed: a planned restart takes under five minutes',
  next: FIND_WHO,
  check({ events, members, timeline, changes }) {
    const isLasting = (t: number, endT: number, isBack: boolean): boolean =>
      endT - t >= (isBack ? RESTART_S : ABSENT_S - 1);
    const unscraped = ofKind(events, 'down', 'no-answer').filter(
      (event) => isLasting(event.t, event.endT, event.isOver === true) && wasHeard(event, members) !== true,
    );
    const refused = groupedBy(ofKind(events, 'peer-down'), ({ peer }) => peer).flatMap((all) => {
      const [first, { endT, peer }] = [all[0]!, all.at(-1)!];
      const isBack = ofKind(events, 'peer-up').some(
        (one) => one.peer === peer && one.t > first.t && one.t < first.t + RESTART_S,
      );
      return peer === undefined || isBack || !isLasting(first.t, endT, false) ? [] : [{ ...first, endT, peer }];
    });
    const outage = longestOf(unscraped) ?? refused[0];
    if (outage === undefined) return undefined;
    const names = [
      ...new Set([...unscraped.map(({ member }) => member), ...refused.map(({ peer }) => nameOfId(timeline, peer))]),
    ];
    return {
      cause: 'pause',
      member: names[0]!,
      text: `${namesText(names)} did not answer for at least ${formatSeconds(Math.round(outage.endT - outage.t))}${atText(timeline, outage.t, 'from')}${changedText(timeline, changes)}.`,
      evidence: [
        ...(unscraped.length > 0
          ? ['Prometheus could not scrape it, and no member shows that it heard it: it was down or cut off.']
          : []),
        ...refused.map((event) => quoteText(timeline, event)),
      ],
    };
  },
};

/** Whether the others got bytes from a member while its scrapes failed; undefined if no sample tells. */
export function wasHeard({ member, t, endT }: MemberEvent, members: readonly Observed[]): boolean | undefined {
  const id = members.find(({ info }) => info.name === member)?.info.id ?? '';
  const bytes = members.flatMap(({ answered }) =>
    answered.flatMap((one) => (one.t - one.seconds >= t && one.t <= endT - 1 ? (one.heardBytes?.[id] ?? []) : [])),
  );
  return bytes.length === 0 ? undefined : bytes.some((count) => count > 0);
}

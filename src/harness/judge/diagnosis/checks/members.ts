/** Checks of the members and their leader. */
import { countOf, formatCount, formatMs, formatSeconds } from '../../../results/run/index.ts';
import { earlierChanges, isWatched } from '../case.ts';
import { spanText } from '../causes/phrases.ts';
import { outcome, unanswered, unlessUnread, type CheckRule } from './check.ts';

export const memberCount: CheckRule = {
  id: 'odd number of members',
  source: 'etcd documentation, FAQ',
  check({ timeline }) {
    const voting = timeline.members.filter((member) => isWatched(member) && member.isLearner !== true).length;
    if (voting === 0) return undefined;
    const tolerated = Math.floor((voting - 1) / 2);
    const text =
      voting === 1
        ? 'One member: if it fails, the cluster is down'
        : `${voting} members tolerate the loss of ${tolerated === 0 ? 'none' : tolerated}`;
    const more = voting % 2 === 0 ? `, as ${voting - 1} would. One more or one less is better` : '';
    return outcome(voting % 2 === 1, `${text}${more}`);
  },
};

export const versions: CheckRule = {
  id: 'one version',
  source: 'etcd documentation, "Upgrading": only during an upgrade',
  check({ timeline }) {
    const known = [...new Set(timeline.members.flatMap(({ version }) => version ?? []))].sort();
    if (known.length === 0) return undefined;
    const text = known.length === 1 ? `All members run etcd ${known[0]}` : `Members run etcd ${known.join(' and ')}`;
    const unread = timeline.members.filter(({ version }) => version === undefined).map(({ name }) => name);
    return unlessUnread(outcome(known.length === 1, text), 'version', unread);
  },
};

export const followerLag: CheckRule = {
  id: 'followers keep up',
  limit: 'followerLag',
  check(context, limit) {
    const { last } = context;
    const indexes = last.flatMap(({ source, appliedIndex }) => (source === undefined ? (appliedIndex ?? []) : []));
    if (indexes.length < 2) return undefined;
    // The members were not asked at the same instant, so a small difference means nothing.
    const lag = Math.max(...indexes) - Math.min(...indexes);
    const slowest = last.find(({ appliedIndex }) => appliedIndex === Math.min(...indexes))!;
    const isGood = lag <= limit;
    const text = isGood
      ? `The members are at most ${formatCount(lag)} entries apart`
      : `${slowest.member} is ${formatCount(lag)} entries behind`;
    return unlessUnread(outcome(isGood, text), 'progress', unanswered(context));
  },
};

export const leaderChanges: CheckRule = {
  id: 'stable leader',
  limit: 'leaderChangesPerHour',
  check(context, limit) {
    const { timeline, changes } = context;
    if (timeline.members.filter(isWatched).length === 1) return undefined;
    const isLong = (timeline.observedS ?? timeline.durationS) >= 3_600;
    const earlier = earlierChanges(context);
    const inTime = `${countOf(changes.length, 'leader change')} in ${spanText(timeline)}`;
    if (changes.some((t, i) => (changes[i + Math.floor(limit)] ?? Infinity) - t < 3_600)) return outcome(false, inTime);
    if (earlier !== undefined && (earlier.isTooOften || (!isLong && changes.length === 0))) {
      const { count, upS, isTooOften } = earlier;
      const text = `${countOf(count, 'leader change')} since the members started${upS > 0 ? ` ${formatSeconds(Math.round(upS))} ago` : ''}`;
      if (isTooOften || (upS >= 3_600 && count <= limit)) return outcome(!isTooOften, text);
      return outcome(undefined, `Not known for the last hour: ${text}`);
    }
    // Some changes in a short time may be all of that hour.
    if (changes.length > 0) return outcome(isLong || undefined, inTime);
    return isLong
      ? outcome(true, 'The leader did not change')
      : outcome(undefined, `Not known in ${spanText(timeline)}`);
  },
};

/** Only members of this machine and logs tell the flags. */
export const electionTimeout: CheckRule = {
  id: 'election timeout',
  limit: 'electionDefault',
  check({ timeline: { members } }, usualMs) {
    const known = members.flatMap(({ name, local, electionMs }) =>
      local === undefined && electionMs === undefined
        ? []
        : [{ name, electionMs: (local ? local.electionMs : electionMs) ?? usualMs }],
    );
    const [shortest] = known.sort((a, b) => a.electionMs - b.electionMs);
    if (shortest === undefined) return undefined;
    const { name, electionMs } = shortest;
    const isGood = electionMs >= usualMs;
    const text = `The election timeout of ${name} is ${formatMs(electionMs)}${isGood ? '' : `: short delays change the leader. etcd's default is ${formatMs(usualMs)}`}`;
    return outcome(isGood, text);
  },
};

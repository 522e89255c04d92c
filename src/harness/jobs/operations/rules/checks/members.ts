/** Checks of the members and their leader. */
import { membersByVersion, quorumOf } from '../../../../rules/cluster.ts';
import { earlierChanges, isWatched } from '../../../../rules/diagnosis/context.ts';
import { coveredS } from '../../../../rules/diagnosis/coverage.ts';
import { passesIf, unresponsiveMembers, type CheckRule } from './check.ts';
import { diagnoseTimeouts } from '../../../../rules/diagnosis/timeouts.ts';
import { currentTimeouts } from '../../../../rules/diagnosis/timeouts-in-force.ts';

export const memberCount: CheckRule<
  'odd number of members',
  { voting: number; tolerated: number; notStarted: readonly string[] }
> = {
  id: 'odd number of members',
  source: 'etcd documentation, FAQ',
  check({ timeline }) {
    const voting = timeline.members.filter((member) => isWatched(member) && member.isLearner !== true).length;
    if (voting === 0) return undefined;
    const { notStarted = [] } = timeline;
    const tolerated = Math.max(0, voting - quorumOf(voting + notStarted.length));
    return { ...passesIf(voting % 2 === 1 && notStarted.length === 0), voting, tolerated, notStarted };
  },
};

export const versions: CheckRule<'one version', { known: [version: string, members: string[]][] }> = {
  id: 'one version',
  source: 'etcd documentation, "Upgrading": versions should differ only during an upgrade',
  check({ timeline }) {
    const known = membersByVersion(timeline.members);
    if (known.length === 0) return undefined;
    const unread = timeline.members.filter(({ version }) => version === undefined).map(({ name }) => name);
    return { ...passesIf(known.length === 1, unread), known };
  },
};

export const followerLag: CheckRule<'followers keep up', { member: string; measured: number }> = {
  id: 'followers keep up',
  limit: 'followerLag',
  check(context, limit) {
    const { last } = context;
    const indexes = last.flatMap(({ source, appliedIndex }) => (source === undefined ? (appliedIndex ?? []) : []));
    if (indexes.length < 2) return undefined;
    // The members are sampled at slightly different times, so a small difference is meaningless.
    const lag = Math.max(...indexes) - Math.min(...indexes);
    const slowest = last.find(({ appliedIndex }) => appliedIndex === Math.min(...indexes))!;
    return {
      ...passesIf(lag <= limit, unresponsiveMembers(context)),
      member: slowest.member,
      measured: lag,
      needed: limit,
    };
  },
};

/** If `upS` is set, `count` is the number since the members started. */
export const leaderChanges: CheckRule<'stable leader', { count: number; upS?: number }> = {
  id: 'stable leader',
  limit: 'leaderChangesPerHour',
  check(context, limit) {
    const { timeline, changes } = context;
    if (timeline.members.filter(isWatched).length === 1) return undefined;
    const isLong = coveredS(timeline) >= 3_600;
    const earlier = earlierChanges(context);
    const count = changes.length;
    if (changes.some((t, i) => (changes[i + Math.floor(limit)] ?? Infinity) - t < 3_600))
      return { verdict: 'fail', count };
    if (earlier !== undefined && (earlier.isTooOften || (!isLong && count === 0))) {
      const { isTooOften, ...since } = earlier;
      if (isTooOften) return { verdict: 'fail', ...since };
      return { verdict: since.upS >= 3_600 && since.count <= limit ? 'pass' : 'inconclusive', ...since };
    }
    // Less than an hour of data cannot show that the hourly rate is within the limit.
    return { verdict: isLong ? 'pass' : 'inconclusive', count };
  },
};

/** The timeout is known only for local members, from logs and from --election-timeout. */
export const electionTimeout: CheckRule<
  'election timeout',
  { member: string; measured: number; needed: number; isForStalls?: true }
> = {
  id: 'election timeout',
  limit: 'electionDefault',
  check(context, minMs) {
    const { member, state } = currentTimeouts(context);
    if (member === undefined || state.electionMs.origin === 'assumed') return undefined;
    const shortest = { member, measured: state.electionMs.value };
    const { need, isRaised } = diagnoseTimeouts(context);
    // The tuning guide's margin over the RTT is a precaution, so falling short of it is no failure.
    if (isRaised && (need.id === 'stall' || need.id === 'election'))
      return { verdict: 'fail', ...shortest, needed: need.needed, isForStalls: true };
    return { ...passesIf(shortest.measured >= minMs), ...shortest, needed: minMs };
  },
};

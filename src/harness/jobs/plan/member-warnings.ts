/** Says where the members differ from the one database that a plan is made for. */
import { memberWarnings, unknownQuotasText, unreadText } from '../../measure/cluster/running/warnings.ts';
import { formatBytes } from '../../base/format/figures.ts';
import { listText } from '../../base/format/lists.ts';
import { assumedQuotaBytes, membersWithAlarm, readQuotas, storingMembers, unreadMembers } from '../../rules/cluster.ts';
import { shownName } from '../../rules/run/members.ts';
import type { MemberState } from '../../results/run/index.ts';
import type { PlanArguments } from './options.ts';

export function planMemberWarnings(members: readonly MemberState[], args: PlanArguments): string[] {
  const corrupt = membersWithAlarm(members, 'CORRUPT').map(({ name }) => name);
  const isNamed = corrupt.length > 0 && corrupt.length < storingMembers(members).length;
  return [
    ...(isNamed ? [`The CORRUPT alarm was raised for ${listText(corrupt)}.`] : []),
    ...quotaWarnings(members, args),
    ...memberWarnings(members).map(({ text }) => text),
  ];
}

function quotaWarnings(
  members: readonly MemberState[],
  { quota: givenBytes = 0, endpoints, run }: PlanArguments,
): string[] {
  const quotas = readQuotas(members);
  if (quotas.length === 0) return [];
  const smallestBytes = quotas[0]!;
  const largestBytes = quotas.at(-1)!;
  const smallest = formatBytes(smallestBytes);
  const names = members.flatMap((member) => (member.database?.quotaBytes === smallestBytes && shownName(member)) || []);
  const who =
    names.length === 0 ? 'a member reports' : `${listText(names)} ${names.length === 1 ? 'reports' : 'report'}`;
  const unread = unreadMembers(members);
  const unknown = endpoints === undefined ? unknownQuotasText(members) : unreadText(members);
  return [
    givenBytes > smallestBytes &&
      (run === undefined
        ? `--quota is ${formatBytes(givenBytes)}, but ${who} only ${smallest}, so the plan uses that.`
        : `The plan uses --quota ${formatBytes(givenBytes)}, but ${who} only ${smallest}. Raise that quota before you rely on the plan.`),
    largestBytes > smallestBytes &&
      `The members’ quotas range from ${smallest} to ${formatBytes(largestBytes)}. The smallest${names.length > 0 ? `, on ${listText(names)},` : ''} limits the whole cluster, and each volume must hold the largest. Set the same quota on all members.`,
    !givenBytes &&
      unread.length > 0 &&
      // An alarm replaces the assumption, and has a warning of its own.
      membersWithAlarm(unread, 'NOSPACE').length === 0 &&
      `${unknown} The plan assumes ${formatBytes(assumedQuotaBytes(members))}. If ${unread.length === 1 ? 'it' : 'one'} is smaller, add --quota.`,
  ].filter((text) => text !== false);
}

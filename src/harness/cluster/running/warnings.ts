/** Says where a running cluster is not what a user would expect: healthy, equal members that are all reachable. */
import { formatBytes, uncapitalize } from '../../format/figures.ts';
import { listText } from '../../format/lists.ts';
import {
  type ClusterState,
  countVoters,
  type EndpointState,
  membersByVersion,
  quorumOf,
  storingMembers,
  takesRequests,
  unreadMembers,
  writeQuotaBytes,
} from '../../judge/cluster.ts';
import type { MemberState, Warning } from '../../results/run/index.ts';

export function clusterWarnings(cluster: ClusterState): Warning[] {
  return [...endpointWarnings(cluster), ...memberWarnings(cluster.members)];
}

export function endpointWarnings({ endpoints, members }: ClusterState): Warning[] {
  return endpoints.flatMap((endpoint) => {
    if (endpoint.isMixed) {
      const text = `${endpoint.address} leads to members of several clusters. Only the cluster of ${namesOf(members)} was read: use an address of only one of them.`;
      return { code: 'endpoint-skipped', text };
    }
    const reason = skipReason(endpoint, endpoints.find(takesRequests)!);
    return reason === undefined ? [] : { code: 'endpoint-skipped', text: `Skipped an endpoint: ${reason}.` };
  });
}

function skipReason({ address, kind, error }: EndpointState, used: EndpointState): string | undefined {
  if (kind === 'learner') return `${address} is a learner, which serves no requests`;
  if (kind === 'other-cluster') return `${address} belongs to a different cluster than ${used.address}`;
  if (error === undefined) return undefined;
  return error.message.includes(address) ? error.message : `${address} answered “${error.message}”`;
}

export function memberWarnings(members: readonly MemberState[]): Warning[] {
  const versions = membersByVersion(members).map(([version, names]) => `${version} on ${listText(names)}`);
  const mixed = `The members run different versions of etcd: ${versions.join('; ')}.`;
  return [
    ...members.flatMap((member) => (member.role === 'not-started' ? notStartedWarning(member, members) : [])),
    ...(versions.length > 1 ? [{ code: 'mixed-versions', text: mixed }] : []),
  ];
}

function notStartedWarning({ name }: MemberState, members: readonly MemberState[]): Warning {
  const quorum = quorumOf(members.filter(({ role }) => role !== 'learner').length);
  const voters = countVoters(members);
  return {
    code: 'member-not-started',
    text: `Member ${name} was added but never started. It counts toward the quorum, so the cluster needs ${quorum} members and has ${voters}${voters === quorum ? ': one more failure would stop it' : ''}. Start the member, or remove it.`,
  };
}

function namesOf(members: readonly MemberState[]): string {
  return listText(members.map(({ name }) => name));
}

/** `The quotas of m2 and m3 are unknown.` */
export function unknownQuotasText(members: readonly MemberState[]): string {
  const unread = unreadMembers(members);
  return `The ${unread.length === 1 ? `quota of ${namesOf(unread)} is` : `quotas of ${namesOf(unread)} are`} unknown.`;
}

/** The same, with the reason: `Only m1 is reachable, so the quotas of m2 and m3 are unknown.` */
export function unreadText(members: readonly MemberState[]): string {
  const unknown = unknownQuotasText(members);
  const reached = storingMembers(members).filter(({ database }) => database !== undefined);
  if (reached.length === 0) return unknown;
  if (unreadMembers(reached).length > 0) return `${unknown} Before etcd 3.6, only a member’s metrics show its quota.`;
  return `Only ${namesOf(reached)} ${reached.length === 1 ? 'is' : 'are'} reachable, so ${uncapitalize(unknown)}`;
}

const QUOTA_ADVICE = { preview: 'add --quota', start: 'stop now and add --quota', result: undefined };

/** For a command that writes. */
export function writeWarnings(
  cluster: ClusterState,
  givenBytes: number | undefined,
  moment: keyof typeof QUOTA_ADVICE,
): Warning[] {
  const { members } = cluster;
  const unread = unreadMembers(members);
  if (unread.length === 0) return clusterWarnings(cluster);
  const assumption = `The run assumes ${formatBytes(writeQuotaBytes(members, givenBytes))}${givenBytes ? ', from --quota' : ''}.`;
  const step = givenBytes ? undefined : QUOTA_ADVICE[moment];
  const advice = step ? ` If ${unread.length === 1 ? 'it' : 'one'} is smaller, ${step}.` : '';
  return [
    ...clusterWarnings(cluster),
    { code: 'assumed-quota', text: `${unreadText(members)} ${assumption}${advice}` },
  ];
}

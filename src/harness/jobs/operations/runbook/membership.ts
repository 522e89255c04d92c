/** Runbooks that change membership. They start from the current state, so they resume an interrupted attempt. */
import { OperationError, UsageError } from '../../../../common/base/errors.ts';
import { shellWord } from '../../../../common/base/shell.ts';
import type { ClusterMember, ClusterState } from './cluster-state.ts';
import { toNewMember, resolveDirectories, startCommand, startNotes } from './start-command.ts';
import {
  assertNotCorrupt,
  ctl,
  endpointsOf,
  hasAlarm,
  statusCheckStep,
  moveLeader,
  formatMemberNames,
  withRetries,
  runbookCommand,
  shellSetupStep,
  unreachableText,
  requireHealthyVoters,
  classifyVoters,
  writeCheckStep,
  type RunbookInputs,
  type NewMember,
  type Procedure,
  type Step,
} from './steps.ts';
import { ASSUMED_SPEED_TEXT, durationText, memberDatabase } from './durations.ts';

/** Learners that are waiting to be started or promoted. */
function pendingLearners({ members }: ClusterState): ClusterMember[] {
  return members.filter(({ isLearner, name, status }) => isLearner && (name === '' || status !== undefined));
}

/** The members to remove: the named member, or all unreachable ones. Throws if the removal would lose quorum. */
export function leavingMembers(cluster: ClusterState, { member: name }: RunbookInputs): ClusterMember[] {
  const { members } = cluster;
  const { answering, silent, hasMajority } = classifyVoters(cluster);
  if (!hasMajority)
    throw new OperationError(
      `${unreachableText(silent)}, so the cluster has no quorum: see ${runbookCommand('lost-quorum', cluster)}`,
    );
  const waiting = pendingLearners(cluster);
  const lost = members.filter((member) => member.status === undefined && !waiting.includes(member));
  const leaving =
    name === undefined
      ? lost
      : members.filter((member) => member.id === name || (member.name === name && !waiting.includes(member)));
  if (leaving.length === 0 && !waiting.some((member) => name === undefined || ['', name].includes(member.name))) {
    throw new UsageError(
      name === undefined
        ? `all members are reachable: choose the member to replace with --member (${formatMemberNames(members)})`
        : `--member ${name} is not in the cluster: use one of ${formatMemberNames(members)}`,
    );
  }
  if (answering.every((member) => leaving.includes(member)))
    throw new UsageError(`cannot replace the only member: see ${runbookCommand('restore', cluster)}`);
  // etcd refuses to add a member while another is unreachable.
  const others = lost.filter((member) => !leaving.includes(member));
  if (others.length > 0) {
    throw new OperationError(
      `${unreachableText(others)}: repair or replace ${others.length === 1 ? 'it' : 'them'} first. Omit --member to replace ${formatMemberNames(lost)}`,
    );
  }
  assertNotCorrupt(cluster, leaving);
  return leaving;
}

export function removalSteps(leaving: readonly ClusterMember[], cluster: ClusterState): Step[] {
  const staying = classifyVoters(cluster).answering.filter((member) => !leaving.includes(member));
  const at = endpointsOf(staying);
  const removal = (member: ClusterMember): Step => ({
    title: `Remove ${formatMemberNames([member])}`,
    lines: [
      withRetries(ctl(at, `member remove ${member.id}`)) +
        // The alarm outlives its member.
        (member.id === staying[0]?.status?.corruptIds?.[0] ? ` && ${ctl(at, 'alarm disarm')}` : ''),
    ],
    action: { kind: 'remove', member },
  });
  return [
    shellSetupStep(cluster),
    statusCheckStep(staying),
    ...leaving.flatMap((member) => [...moveLeader(member, staying[0]), removal(member)]),
  ];
}

export function replaceMember(cluster: ClusterState, details: RunbookInputs): Procedure {
  const leaving = leavingMembers(cluster, details);
  const staying = cluster.members.filter((member) => !leaving.includes(member));
  const named = (member: ClusterMember): NewMember => {
    const { name, peerUrl } = toNewMember(member);
    // A member has no name until it first starts.
    return { peerUrl, name: name || (details.member ?? cluster.firstNames?.[peerUrl] ?? `member-${member.id}`) };
  };
  const waiting = pendingLearners(cluster).filter(
    (member) => staying.includes(member) && (member.name === '' || leaving.length === 0),
  );
  const places = [...waiting, ...leaving].map(named);
  const open = places.filter(
    (place) => !details.add.some(({ name, peerUrl }) => name === place.name || peerUrl === place.peerUrl),
  );
  const joining = [...details.add, ...open.slice(0, Math.max(0, places.length - details.add.length))];
  const joiners = joining.map(({ name, peerUrl }) => `${name} at ${peerUrl}`).join(', ');
  const leavers = leaving.map(
    (member) => `${formatMemberNames([member])} (${member.status === undefined ? 'unreachable' : 'still running'})`,
  );
  return {
    about: [
      leaving.length === 0
        ? `Resumes adding the pending learner: ${joiners}.`
        : `Replaces ${leavers.join(', ')} with ${joiners}.`,
      'Old members are removed before new members join, which preserves quorum. No data is lost.',
      ...(hasAlarm(cluster, 'CORRUPT') ? ['The CORRUPT alarm is disarmed after the corrupt member is removed.'] : []),
    ],
    steps: [...removalSteps(leaving, cluster), ...additionSteps(joining, staying, cluster)],
  };
}

export function grow(cluster: ClusterState, { add, to }: RunbookInputs): Procedure {
  const voters = requireHealthyVoters(cluster);
  const now = voters.length;
  const left = add.filter(
    ({ name, peerUrl }) => !voters.some((voter) => voter.name === name && voter.peerUrls.includes(peerUrl)),
  );
  const [from, target] = (/^(\d)-to-(\d)$/.exec(to ?? '') ?? []).slice(1).map(Number);
  if (from === undefined || target === undefined || from + add.length - left.length !== now || target <= from) {
    throw new UsageError(`the cluster has ${now} members: use a size such as grow ${now}-to-${now + 2}`);
  }
  if (add.length !== target - from) {
    throw new UsageError(
      `grow ${to} requires ${target - from} new members: pass one --add for each, such as --add etcd-${from + 1}=https://10.0.0.${from + 1}:2380`,
    );
  }
  return {
    about: [
      `Grows the cluster from ${from} to ${target} members (failure tolerance: ${Math.floor((target - 1) / 2)}).`,
      `Each write will wait for ${Math.floor(target / 2) + 1} disks (currently ${Math.floor(from / 2) + 1}).`,
    ],
    steps: [shellSetupStep(cluster), statusCheckStep(voters), ...additionSteps(left, cluster.members, cluster)],
  };
}

/** Adds each member as a learner, which does not affect quorum, and promotes it once it has caught up. */
function additionSteps(
  joining: readonly NewMember[],
  present: readonly ClusterMember[],
  cluster: ClusterState,
): Step[] {
  const voters = present.filter(({ isLearner }) => !isLearner);
  const at = endpointsOf(voters);
  const findLearner = ({ peerUrl }: NewMember): ClusterMember | undefined =>
    present.find(({ isLearner, peerUrls }) => isLearner && peerUrls.includes(peerUrl));
  // By default, etcd allows only one learner at a time, so a pending learner goes first.
  const ordered = [...joining.filter((added) => findLearner(added)), ...joining.filter((added) => !findLearner(added))];
  const others = present.filter((member) => !joining.map(findLearner).includes(member));
  const unnamedLearner = others.find(({ name }) => name === '');
  if (unnamedLearner !== undefined) {
    throw new UsageError(
      `a learner was added but has not started: resume with --add NAME=${unnamedLearner.peerUrls[0]}, or replace it with ${runbookCommand(`replace-member --member ${unnamedLearner.id}`, cluster)}`,
    );
  }
  const known = others.flatMap(({ name, peerUrls }) => peerUrls.map((peerUrl) => ({ name, peerUrl })));
  const leader = cluster.members.find(({ status }) => status?.isLeader);
  const catchUp = leader
    ? [`Catching up takes ${durationText('catchUpS', memberDatabase(leader, cluster))}.`, ASSUMED_SPEED_TEXT]
    : [];
  const steps = ordered.flatMap((member, i): Step[] => {
    const before = [...known, ...ordered.slice(0, i)];
    if (before.some(({ name, peerUrl }) => name === member.name || peerUrl === member.peerUrl)) {
      throw new UsageError(`--add ${member.name}=${member.peerUrl}: another member already has this name or address`);
    }
    const initial = [...before, member].map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
    const { dataDirectory, walDirectory } = resolveDirectories(member, cluster);
    const id = `$(${ctl(at, 'member list')} | grep -F ${shellWord(`, ${member.peerUrl}, `)} | cut -d, -f1)`;
    const add: Step = {
      title: `Add ${member.name} as a learner`,
      lines: [
        withRetries(ctl(at, `member add ${shellWord(member.name)} --peer-urls=${shellWord(member.peerUrl)} --learner`)),
      ],
      action: { kind: 'add', member },
    };
    const start: Step = {
      title: `On ${member.name}: move any old data out of the way, then start etcd`,
      note: startNotes(member, cluster).join(' '),
      // If pasted on the wrong host, this command does nothing, because that host already has member data.
      lines: [
        [
          ...[`${dataDirectory}/member`, walDirectory ?? []].flat().map((path) => `test ! -e ${shellWord(path)}`),
          startCommand(member, cluster, [`--initial-cluster=${initial}`, '--initial-cluster-state=existing']),
        ].join(' && '),
      ],
      isByHand: true,
    };
    const promote: Step = {
      title: `Promote ${member.name} to a voting member`,
      note: [...catchUp, 'If the learner is still not in sync when the retries end, run this command again.'].join(' '),
      lines: [withRetries(ctl(at, `member promote ${id}`))],
      action: { kind: 'promote', member },
    };
    const learner = findLearner(member);
    if (learner === undefined) return [add, start, promote];
    return learner.status === undefined ? [start, promote] : [promote];
  });
  return [...steps, writeCheckStep(voters)];
}

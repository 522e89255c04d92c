/** The runbooks that free space. */
import { DISTRIBUTIONS } from '../../../measure/host/distributions.ts';
import { formatBytes, formatCount } from '../../../base/format/figures.ts';
import { leaderLast, latestRevision, type ClusterMember, type ClusterState } from './cluster-state.ts';
import {
  ctl,
  endpointsOf,
  hasAlarm,
  statusCheckStep,
  runbookCommand,
  shellSetupStep,
  requireHealthyVoters,
  writeCheckStep,
  type Procedure,
  type Step,
} from './steps.ts';
import { etcdctlCommand, etcdmarkCommand } from '../../../results/commands.ts';
import { ASSUMED_SPEED_TEXT, durationText, memberDatabase } from './durations.ts';

function defragmentSteps(members: readonly ClusterMember[], cluster: ClusterState): Step[] {
  const isFull = hasAlarm(cluster, 'NOSPACE');
  // `endpoint health` fails for every member during an alarm.
  const check = ctl(endpointsOf(members), isFull ? 'endpoint status' : 'endpoint health');
  return leaderLast(members).map((member) => ({
    title: `Defragment ${member.name}${member.status?.isLeader === true ? ' (leader)' : ''}, which blocks it for ${durationText('defragmentS', memberDatabase(member, cluster))}`,
    lines: [`${check} && ${ctl(member.endpoint, 'defrag --command-timeout=10m')}`],
    action: { kind: 'defragment', member },
  }));
}

/** The way out if the live data alone fills the quota. */
export function raiseQuotaTexts(cluster: ClusterState): string[] {
  const { settingsFormat } = DISTRIBUTIONS[cluster.distribution ?? 'systemd'];
  const plan = etcdmarkCommand('plan', cluster.target, { '--format': settingsFormat ?? false });
  return [`If the alarm returns, the quota is too small. Size it with: ${plan}`, disarmText(cluster)];
}

/** The alarm is stored in the database, so it survives a restart with a larger quota. */
function disarmText({ target }: ClusterState): string {
  return `Once every member runs with a larger quota, clear the alarm: ${etcdctlCommand('alarm disarm', target)}`;
}

/** What to say if the runbook `name` ends with the NOSPACE alarm still active. */
export function remainingAlarmTexts(name: string, cluster: ClusterState): string[] {
  // A restored cluster has the alarms of its backup.
  if (!hasAlarm(cluster, 'NOSPACE') || ['recover-space', 'restore'].includes(name)) return [];
  return [
    'This runbook does not clear the NOSPACE alarm, so etcd still rejects writes.',
    `To free space and clear the alarm: ${runbookCommand('recover-space --run', cluster)}`,
    // etcdctl would disarm a CORRUPT alarm too.
    ...(hasAlarm(cluster, 'CORRUPT') ? [] : [`Alternatively, raise the quota. ${disarmText(cluster)}`]),
  ];
}

export function recoverSpace(cluster: ClusterState): Procedure {
  const members = requireHealthyVoters(cluster);
  const isFull = hasAlarm(cluster, 'NOSPACE');
  const at = endpointsOf(members);
  const revision = latestRevision(cluster);
  return {
    about: [
      isFull
        ? 'The database is full, and etcd is rejecting writes.'
        : 'No NOSPACE alarm is active, but these steps still free space.',
      `Compaction deletes the history before revision ${revision}. Current values are kept. Watches that are behind must restart.`,
      ASSUMED_SPEED_TEXT,
      ...(isFull ? raiseQuotaTexts(cluster) : []),
    ],
    steps: [
      shellSetupStep(cluster),
      statusCheckStep(members),
      {
        title: `Compact the history up to revision ${formatCount(revision)}`,
        lines: [
          `${ctl(at, `compact --physical ${revision} --command-timeout=10m`)} || echo 'Continue if the revision was already compacted'`,
        ],
        action: { kind: 'compact' },
      },
      ...defragmentSteps(members, cluster),
      {
        title: 'Disarm the alarm',
        note: 'etcdctl disarms all alarms at once, so this command does nothing while a CORRUPT alarm is active.',
        lines: [`alarms=$(${ctl(at, 'alarm list')}) && ! echo "$alarms" | grep CORRUPT && ${ctl(at, 'alarm disarm')}`],
        action: { kind: 'disarm' },
      },
      writeCheckStep(members),
    ],
  };
}

export function defragment(cluster: ClusterState): Procedure {
  const members = requireHealthyVoters(cluster);
  const isFull = hasAlarm(cluster, 'NOSPACE');
  const free = members.map(
    ({ name, status }) => `${formatBytes((status?.databaseBytes ?? 0) - (status?.inUseBytes ?? 0))} on ${name}`,
  );
  return {
    about: [
      `Reclaims ${free.join(', ')}.`,
      'Defragmentation blocks a member, so members are defragmented one at a time, with the leader last.',
      ASSUMED_SPEED_TEXT,
    ],
    steps: [
      shellSetupStep(cluster),
      statusCheckStep(members),
      ...defragmentSteps(members, cluster),
      ...(isFull ? [] : [writeCheckStep(members)]),
    ],
  };
}

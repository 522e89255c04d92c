/** The text of the causes that take a member down or make it reject writes. */
import type { DiagnosisContext } from './context.ts';
import type { AbsenceCause, UnresponsiveMember } from './causes/absence.ts';
import type { DamageCause } from './causes/damage.ts';
import type { QuotaCause } from './causes/quota.ts';
import type { StartCause } from './causes/start.ts';
import type { StartFailure } from '../../results/diagnosis/events.ts';
import type { MemberInfo } from '../../results/diagnosis/schema.ts';
import type { MemberSample, Timeline } from '../../results/diagnosis/timeline.ts';
import { formatBytes, formatSeconds, formatPercent, uncapitalize } from '../../base/format/figures.ts';
import type { Wording } from '../look-up.messages.ts';
import { clusterRunbook, distributionText } from './commands.messages.ts';
import {
  atText,
  type CauseText,
  databaseText,
  memberName,
  namesText,
  oneOfSeveral,
  quoteText,
  spanText,
  timesText,
} from './phrases.messages.ts';
import { etcdctlCommand, etcdmarkCommand } from '../../results/commands.ts';

export const ABSENCE: Wording<AbsenceCause, CauseText, DiagnosisContext> = {
  'absent-member': ({ silent }, { timeline }) => ({
    summary: `${notRespondingText(silent)}.`,
    because: notRespondingText(silent),
    evidence: silent.map(endpointError),
    steps: [
      checkLogStep(silent),
      `If the member's data is lost, replace it: ${clusterRunbook('replace-member', timeline)}`,
    ],
  }),
  'lost-majority': (found, context) => {
    const silent = found.silent.map((one) => ({ ...one, member: memberName(one.member, context) }));
    return {
      summary: 'The cluster has lost quorum and rejects all writes.',
      because: 'the cluster has lost quorum and rejects all writes',
      detail: `${notRespondingText(silent)}.`,
      omitsChanges: true,
      evidence: silent.map(endpointError),
      steps: [
        checkLogStep(silent),
        `If a majority of the members is permanently lost: ${clusterRunbook('lost-quorum', context.timeline)}`,
      ],
    };
  },
  'earlier-lost-majority': ({ fromS, silent }, context) => {
    const names = namesText(silent.map((member) => memberName(member, context)));
    return {
      summary: `The cluster lost quorum${atText(context.timeline, fromS, 'at')}, and has recovered.`,
      because: `the cluster lost quorum while ${names} did not respond`,
      detail: `${names} did not respond, and no other member had a leader.`,
      steps: [`Check the etcd log and the host of ${names} for a crash, a pause or a network outage.`],
    };
  },
  'restarted-member': ({ member, count }, { timeline }) => ({
    summary: `${member} restarted ${timesText(count)} in ${spanText(timeline)}.`,
    because: `${member} restarted`,
    evidence: [`The process start time of ${member} changed.`],
    steps: [distributionText('whoStopped', timeline)],
  }),
  'earlier-restarts': ({ member, count, event }, { timeline }) => ({
    summary: `${member} restarted ${timesText(count)}.`,
    because: `${member} restarted`,
    evidence: [event.text !== undefined && quoteText(timeline, event)],
    steps: [distributionText('whoStopped', timeline)],
  }),
  'ended-member': ({ member, end, error, restarts }, { timeline }) => ({
    summary: end.kind === 'crash' ? `${member} exited with a fatal error.` : `${member} exited with an error.`,
    because: end.kind === 'crash' ? `${member} exited with a fatal error` : `${member} exited with an error`,
    remark: systemdText(restarts),
    evidence: [quoteText(timeline, error ?? end)],
    steps: [
      error && `Fix the reported error: ${error.text}`,
      (end.kind === 'crash' || !error) && distributionText('whoStopped', timeline),
    ],
  }),
  'restart-loop': ({ member, backOff }, { timeline }) => ({
    summary: `${member} is in a restart loop (CrashLoopBackOff).`,
    because: `${member} is in a restart loop (CrashLoopBackOff)`,
    omitsChanges: true,
    evidence: [quoteText(timeline, backOff)],
    steps: [distributionText('whoStopped', timeline)],
  }),
  'stopped-member': ({ member, fromS, count, downS, isOver, backOff }, { timeline }) => ({
    summary:
      count === 1
        ? `${member} was stopped${atText(timeline, fromS)}.`
        : `${member} was stopped ${timesText(count)} in ${spanText(timeline)}.`,
    because: `${member} was stopped`,
    detail: downS === 0 ? undefined : `Downtime was ${isOver ? '' : 'at least '}${formatSeconds(downS)}.`,
    remark: !isOver && 'The log ends with a shutdown.',
    evidence: [quoteText(timeline, backOff)],
    steps: [distributionText('whoStopped', timeline)],
  }),
  'member-was-down': ({ members, fromS, toS, isUnscraped, refused }, { timeline }) => ({
    summary: `${namesText(members)} did not respond for at least ${formatSeconds(Math.round(toS - fromS))}${atText(timeline, fromS, 'from')}.`,
    because: `${namesText(members)} did not respond`,
    evidence: [
      isUnscraped &&
        'Prometheus scrapes failed, and no peer reported traffic from the member. It was down or partitioned.',
      ...refused.map((event) => quoteText(timeline, event)),
    ],
    steps: [distributionText('whoStopped', timeline)],
  }),
};

function notRespondingText(silent: readonly UnresponsiveMember[]): string {
  return `${namesText(silent.map(({ member }) => member))} ${silent.length === 1 ? 'is' : 'are'} not responding`;
}

function endpointError({ endpoint, error = 'no response' }: UnresponsiveMember): string {
  return `${endpoint}: ${error}`;
}

function checkLogStep(silent: readonly UnresponsiveMember[]): string {
  return `Check the etcd log on ${namesText(silent.map(({ member }) => member))} to find out why etcd is down.`;
}

function systemdText(restarts: number): string | false {
  return restarts > 0 && `systemd has restarted it ${timesText(restarts)}.`;
}

export const QUOTA: Wording<QuotaCause, CauseText, DiagnosisContext> = {
  'smaller-quota': ({ members: sampled, smallestBytes, largestBytes, last }, context) => {
    const { timeline } = context;
    const members = sampled.map((member) => memberName(member, context));
    const hasAlarm = last.alarms?.includes('NOSPACE') === true;
    const effect = hasAlarm
      ? `${memberName(last.member, context)} raised a NOSPACE alarm, so etcd rejects all writes.`
      : 'One full member blocks writes for the whole cluster.';
    return {
      summary: `The quota on ${namesText(members)} is too small for the database.`,
      because: `the quota on ${namesText(members)} is too small for the database`,
      detail: `That quota is ${formatBytes(smallestBytes)}, while other members have ${formatBytes(largestBytes)}. ${effect}`,
      evidence: [fileText(last, context)],
      steps: [
        `Restart ${namesText(members)} with --quota-backend-bytes=${largestBytes}, one member at a time${hasAlarm ? ', and then disarm the alarm' : ''}.`,
        `List the alarms: ${distributionText('alarmList', timeline)}`,
        `If NOSPACE is the only one, clear the alarm: ${distributionText('alarmDisarm', timeline)}`,
      ],
    };
  },
  'no-space': ({ member, last }, context) => ({
    summary: 'The database is full, so etcd rejects all writes.',
    because: 'the database is full, so etcd rejects all writes',
    remark: `${memberName(member, context)} raised a NOSPACE alarm.`,
    evidence: [fileText(last, context)],
    steps: [`Free up space and clear the alarm: ${clusterRunbook('recover-space', context.timeline)}`],
  }),
  'was-full': ({ event, fromS, toS, remedy }, { timeline }) => ({
    summary: `The database was full${atText(timeline, fromS)}, so etcd rejected all writes${atText(timeline, toS, 'until')}.`,
    because: 'the database was full',
    evidence: [quoteText(timeline, event)],
    steps: [
      {
        'clear-alarm': `If the alarm is still active, free up space and clear it: ${clusterRunbook('recover-space', timeline)}`,
        'plan-quota': `Work out which quota the cluster needs: ${etcdmarkCommand('plan', timeline.target)}`,
      }[remedy],
    ],
  }),
  'near-quota': ({ member, measured, isFull, isFragmented, last }, context) => {
    const { timeline } = context;
    const state = `${databaseText(member, context)} is ${isFull ? 'full' : 'almost full'}`;
    return {
      summary: `${state}.`,
      because: uncapitalize(state),
      detail: `Quota usage is ${formatPercent(measured)}${isFragmented ? ', mostly in free pages' : ''}. At 100%, etcd rejects all writes.`,
      evidence: [fileText(last, context)],
      steps: [
        isFragmented
          ? `Defragment now: ${clusterRunbook('defragment', timeline)}`
          : `Free up space now: ${clusterRunbook('recover-space', timeline)}`,
      ],
    };
  },
};

function fileText(
  { member, databaseBytes, quotaBytes, inUseBytes }: MemberSample,
  context: DiagnosisContext,
): string | undefined {
  if (databaseBytes === undefined || quotaBytes === undefined) return undefined;
  const used = inUseBytes === undefined ? '' : ` (${formatBytes(inUseBytes)} in use)`;
  const name = oneOfSeveral(member, context);
  return `Database size${name ? ` on ${name}` : ''}: ${formatBytes(databaseBytes)}${used}. Quota: ${formatBytes(quotaBytes)}.`;
}

export const DAMAGE: Wording<DamageCause, CauseText, DiagnosisContext> = {
  'members-differ': ({ member, event }, { timeline }) => ({
    summary: `The data on ${member ?? 'a member'} is corrupt.`,
    because: `the data on ${member ?? 'a member'} is corrupt`,
    detail: 'etcd rejects all writes while the CORRUPT alarm is active.',
    evidence: [quoteText(timeline, event)],
    steps: [
      `Copy the data directories, then compare the members: ${etcdctlCommand('endpoint hashkv --cluster', timeline.target)}`,
      `If a majority agrees, replace ${member ?? 'the member that differs'}: ${clusterRunbook('replace-member', timeline)}`,
      restoreStep(timeline),
    ],
  }),
  'corrupt-files': ({ member, event, isWal }, { timeline }) => ({
    summary: `The ${isWal ? 'WAL' : 'data'} on ${member} is corrupt.`,
    because: `the ${isWal ? 'WAL' : 'data'} on ${member} is corrupt`,
    detail: 'The member cannot run with these files.',
    evidence: [quoteText(timeline, event)],
    steps: [
      `Keep a copy of ${directoryText(memberNamed(timeline, member))}`,
      `If a majority is healthy, replace ${member}: ${clusterRunbook('replace-member', timeline)}`,
      restoreStep(timeline),
    ],
  }),
  'full-disk': ({ member, event }, { timeline }) => ({
    summary: `The disk on ${member} was full.`,
    because: `the disk on ${member} was full`,
    evidence: [quoteText(timeline, event)],
    steps: [`Resize the volume on ${member}, or move other data off it. Do not delete any of etcd's files.`],
  }),
  'failing-disk': ({ member, event }, { timeline }) => ({
    summary: `The disk on ${member} returned a read or write error.`,
    because: `the disk on ${member} returned a read or write error`,
    evidence: [quoteText(timeline, event)],
    steps: [`Check the kernel log on ${member} for device errors: ${distributionText('kernelLog', timeline)}`],
  }),
};

function restoreStep(timeline: Timeline): string {
  return `Otherwise, restore a backup: ${clusterRunbook('restore', timeline)}`;
}

export const START: Wording<StartCause, CauseText, DiagnosisContext> = {
  'failed-start': ({ member, event, restarts }, { timeline }) => ({
    summary: `${member} fails to start.`,
    because: `${member} fails to start`,
    detail: event.refusal && START_FAILURES[event.refusal],
    remark: systemdText(restarts),
    evidence: [quoteText(timeline, event)],
    steps: event.refusal
      ? startFailureSteps(event.refusal, memberNamed(timeline, member), timeline)
      : ['Fix the reported error. Keep the data directory.', ...(timeline.gaps ?? []).map(({ next }) => next)],
  }),
  'earlier-failed-start': ({ member, event }, { timeline }) => ({
    summary: `${member} failed to start.`,
    because: `${member} failed to start`,
    detail: event.refusal && START_FAILURES[event.refusal],
    remark: 'The member was started again later.',
    evidence: [quoteText(timeline, event)],
    steps: [
      `Add the log since that start, or check that ${member} is running now: ${distributionText('status', timeline)}`,
    ],
  }),
};

const START_FAILURES: Readonly<Record<StartFailure, string>> = {
  removed: 'The member was removed from the cluster.',
  unit: 'systemd cannot run the unit.',
  settings: 'The etcd configuration is invalid.',
  'no-data': 'The member already belongs to the cluster, but its data directory is empty.',
  'member-list': 'The configured name or member list does not match the cluster.',
  join: 'The member cannot join the cluster.',
  version: 'The etcd version is incompatible with the data directory or the cluster.',
  'in-use': "Another process is using etcd's port or files.",
  address: 'etcd is configured to listen on an address that the host does not have.',
  certificate: 'etcd cannot load a certificate or its key.',
  access: 'etcd has no permission to access its files.',
};

function startFailureSteps(refusal: StartFailure, member: Partial<MemberInfo>, { target }: Timeline): string[] {
  const directory = directoryText(member);
  const cluster = { members: [member], target };
  if (refusal === 'removed' && member.distribution === 'k3s')
    return ['To rejoin with an empty data directory, restart k3s with --server set to another server.'];
  return {
    removed: [
      `To rejoin, first move ${directory} aside. A removed member must be added with an empty data directory.`,
      `Add the member again (this example adds a third member): ${clusterRunbook('grow 2-to-3 --add NAME=PEER-URL', cluster)}`,
    ],
    unit: ['Check that the binary, user and files named in the unit exist: systemctl cat UNIT'],
    settings: ['Correct the setting named in the error. The data is not the cause, so keep it.'],
    'no-data': [
      `Check that ${directory} is the right path, and that its volume is mounted.`,
      `If the data is lost: ${clusterRunbook('replace-member', cluster)}`,
    ],
    'member-list': [
      `Compare --name and --initial-cluster with the member list: ${distributionText('memberList', cluster)}`,
    ],
    join: [
      `Check that the other members are healthy and reachable on their peer port: ${distributionText('status', cluster)}`,
    ],
    version: ['Start the etcd version that this member ran before, or the version that the other members run.'],
    'in-use': [`Find that process, which is often another etcd: ${distributionText('listeners', cluster)}`],
    address: [
      `Compare --listen-peer-urls and --listen-client-urls with the host's addresses: ${distributionText('addresses', cluster)}`,
    ],
    certificate: ['Check that the certificate and key exist, match, and are readable by the etcd user.'],
    access: [`Check that ${directory} is owned by the etcd user and has mode 700.`],
  }[refusal];
}

export function memberNamed({ members }: Timeline, member: string | undefined): Partial<MemberInfo> {
  return members.find(({ name }) => name === member) ?? {};
}

function directoryText({ local, dataDirectory }: Partial<MemberInfo>): string {
  return local?.dataDirectory ?? dataDirectory ?? 'the data directory';
}

/** The words for a member that does not run, or refuses writes. */
import type { Case } from '../../judge/diagnosis/case.ts';
import type { AbsenceCause, Silent } from '../../judge/diagnosis/causes/absence.ts';
import type { DamageCause } from '../../judge/diagnosis/causes/damage.ts';
import type { QuotaCause } from '../../judge/diagnosis/causes/quota.ts';
import type { StartCause } from '../../judge/diagnosis/causes/start.ts';
import type { Refusal } from '../../results/diagnosis/events.ts';
import type { MemberInfo } from '../../results/diagnosis/schema.ts';
import type { MemberSample, Timeline } from '../../results/diagnosis/timeline.ts';
import { formatBytes, formatSeconds, formatShare } from '../../results/run/index.ts';
import type { Wording } from '../wording.ts';
import { clusterRunbook, localText, runbookText } from './commands.ts';
import { atText, namesText, type Parts, quoteText, spanText, timesText } from './phrases.ts';

function findWhoStep(timeline: Timeline): string {
  return `Find out who stopped it: ${localText('whoStopped', timeline)}`;
}

export const ABSENCE: Wording<AbsenceCause, Parts, Case> = {
  'absent-member': ({ silent }, { timeline }) =>
    silence(silent, `If its data is lost, replace the member: ${clusterRunbook('replace-member', timeline)}`),
  'lost-majority': ({ silent }, { timeline }) => {
    const parts = silence(silent, `If most members are lost for good: ${clusterRunbook('lost-quorum', timeline)}`);
    const because = `the cluster has lost its majority, so it refuses all writes: ${parts.because}`;
    return { ...parts, because, opening: 'capital', omitsChanges: true };
  },
  'restarted-member': ({ member, count }, { timeline }) => ({
    ...stopped(timeline, `${member} was restarted`, 'The start time of its process changed.'),
    extent: ` ${timesText(count)} in ${spanText(timeline)}`,
  }),
  'earlier-restarts': ({ member, count, event }, { timeline }) => ({
    ...stopped(timeline, `${member} was restarted`, event.text !== undefined && quoteText(timeline, event)),
    extent: ` ${timesText(count)}`,
  }),
  'ended-member': ({ member, end, error, restarts }, { timeline }) => ({
    ...stopped(
      timeline,
      `${member} ended with ${end.kind === 'crash' ? 'a fatal' : 'an'} error`,
      quoteText(timeline, error ?? end),
    ),
    remark: systemdText(restarts),
    steps: [error && `Fix what it reports: ${error.text}`, (end.kind === 'crash' || !error) && findWhoStep(timeline)],
  }),
  'restart-loop': ({ member, backOff }, { timeline }) => ({
    ...stopped(
      timeline,
      `${member} is in a restart loop: the kubelet reports CrashLoopBackOff`,
      quoteText(timeline, backOff),
    ),
    omitsChanges: true,
  }),
  'stopped-member': ({ member, fromS, count, downS, isOver, backOff }, { timeline }) => ({
    ...stopped(timeline, `${member} was stopped`, quoteText(timeline, backOff)),
    extent:
      (count === 1 ? atText(timeline, fromS) : ` ${timesText(count)} in ${spanText(timeline)}`) +
      (downS === 0 ? '' : ` and was down for ${isOver ? '' : 'at least '}${formatSeconds(downS)}`),
    remark: !isOver && 'Its log ends with a stop.',
  }),
  'member-was-down': ({ members, fromS, toS, isUnscraped, refused }, { timeline }) => ({
    ...stopped(
      timeline,
      `${namesText(members)} did not answer`,
      isUnscraped && 'Prometheus could not scrape it, and no member shows that it heard it: it was down or cut off.',
      ...refused.map((event) => quoteText(timeline, event)),
    ),
    extent: ` for at least ${formatSeconds(Math.round(toS - fromS))}${atText(timeline, fromS, 'from')}`,
  }),
};

function stopped(timeline: Timeline, because: string, ...evidence: (string | false | undefined)[]): Parts {
  return { because, opening: 'name', evidence, steps: [findWhoStep(timeline)] };
}

function silence(silent: readonly Silent[], lastResort: string): Parts {
  const names = silent.map(({ member }) => member).join(' and ');
  return {
    because: `${names} ${silent.length === 1 ? 'does' : 'do'} not answer`,
    opening: 'name',
    evidence: silent.map(({ endpoint, error = 'no answer' }) => `${endpoint}: ${error}`),
    steps: [`Look at why etcd does not run on ${names}: its log tells`, lastResort],
  };
}

function systemdText(restarts: number): string | false {
  return restarts > 0 && `systemd has restarted it ${timesText(restarts)}.`;
}

export const QUOTA: Wording<QuotaCause, Parts, Case> = {
  'smaller-quota': ({ members, smallestBytes, largestBytes, last }, { timeline }) => ({
    because: `the quota of ${namesText(members)} is too small for the database`,
    detail: `It is ${formatBytes(smallestBytes)}, and other members have ${formatBytes(largestBytes)}. One full member stops all writes`,
    evidence: [fileText(last)],
    steps: [
      `Restart ${namesText(members)} with --quota-backend-bytes=${largestBytes}, one member at a time`,
      `If ${localText('alarmList', timeline)} then shows only NOSPACE, clear it: ${localText('alarmDisarm', timeline)}`,
    ],
  }),
  'no-space': ({ member, last }, { timeline }) => ({
    because: 'the database is full, so etcd refuses all writes',
    opening: 'capital',
    remark: `${member} raised a NOSPACE alarm.`,
    evidence: [fileText(last)],
    steps: [`Free space and clear the alarm: ${clusterRunbook('recover-space', timeline)}`],
  }),
  'was-full': ({ event, fromS, toS, remedy }, { timeline }) => ({
    because: 'the database was full',
    opening: 'capital',
    extent: `${atText(timeline, fromS)}, so etcd refused all writes${atText(timeline, toS, 'until')}`,
    evidence: [quoteText(timeline, event)],
    steps: [
      {
        'clear-alarm': `If the alarm is still raised, free space and clear it: ${clusterRunbook('recover-space', timeline)}`,
        'plan-quota': 'Find the quota that the cluster needs: etcdmark plan',
      }[remedy],
    ],
  }),
  'near-quota': ({ measured, isFull, last }, { timeline }) => ({
    because: `the database is ${isFull ? '' : 'almost '}full`,
    detail: `It uses ${formatShare(measured)} of its quota; at 100% etcd refuses all writes`,
    evidence: [fileText(last)],
    steps: [`Free space now: ${clusterRunbook('recover-space', timeline)}`],
  }),
};

function fileText({ databaseBytes, quotaBytes, inUseBytes }: MemberSample): string | undefined {
  if (databaseBytes === undefined || quotaBytes === undefined) return undefined;
  const used = inUseBytes === undefined ? '' : `, of which ${formatBytes(inUseBytes)} is in use`;
  return `The database file has ${formatBytes(databaseBytes)} of ${formatBytes(quotaBytes)}${used}.`;
}

export const DAMAGE: Wording<DamageCause, Parts, Case> = {
  'members-differ': ({ member, event }, { timeline }) => ({
    because: `the data of ${member ?? 'a member'} is corrupt`,
    opening: 'capital',
    detail: 'While the CORRUPT alarm is raised, etcd refuses all writes',
    evidence: [quoteText(timeline, event)],
    steps: [
      'Keep a copy of the data directories, and compare the members: etcdctl endpoint hashkv --cluster',
      ...repairSteps('agrees', member ?? 'the member that differs', memberNamed(timeline, member ?? event?.member)),
    ],
  }),
  'corrupt-files': ({ member, event, isWal }, { timeline }) => ({
    because: `the ${isWal ? 'WAL' : 'data'} of ${member} is corrupt`,
    opening: 'capital',
    detail: 'It cannot run with these files',
    evidence: [quoteText(timeline, event)],
    steps: [
      `Keep a copy of ${directoryText(memberNamed(timeline, member))}`,
      ...repairSteps('is healthy', member, memberNamed(timeline, member)),
    ],
  }),
  'full-disk': ({ member, event }, { timeline }) => ({
    because: `the disk of ${member} was full`,
    evidence: [quoteText(timeline, event)],
    steps: [`Enlarge the volume of ${member}, or move other data away. Delete no file of etcd`],
  }),
  'failing-disk': ({ member, event }, { timeline }) => ({
    because: `the disk of ${member} failed to read or write`,
    evidence: [quoteText(timeline, event)],
    steps: [`Read the kernel log of ${member} for errors of the device: ${localText('kernelLog', timeline)}`],
  }),
};

function repairSteps(majority: string, name: string, info: Partial<MemberInfo>): string[] {
  return [
    `If a majority ${majority}, replace ${name}: ${runbookText('replace-member', info)}`,
    `Otherwise restore a backup: ${runbookText('restore', info)}`,
  ];
}

export const START: Wording<StartCause, Parts, Case> = {
  'failed-start': ({ member, event, restarts }, { timeline }) => ({
    because: `${member} does not start${event.refusal ? `: ${REFUSALS[event.refusal]}` : ''}`,
    opening: 'name',
    remark: systemdText(restarts),
    evidence: [quoteText(timeline, event)],
    steps: event.refusal
      ? refusalSteps(event.refusal, memberNamed(timeline, member))
      : ['Fix what its error reports. Keep its data directory', ...(timeline.gaps ?? []).map(({ next }) => next)],
  }),
  'earlier-failed-start': ({ member, event }, { timeline }) => ({
    because: `${member} did not start${event.refusal ? `: ${REFUSALS[event.refusal]}` : ''}`,
    opening: 'name',
    remark: 'It was started again later.',
    evidence: [quoteText(timeline, event)],
    steps: [`Check that it runs now, or give its log since that start: ${localText('status', timeline)}`],
  }),
};

const REFUSALS: Readonly<Record<Refusal, string>> = {
  removed: 'it was removed from the cluster',
  unit: 'systemd cannot run it',
  settings: 'etcd refuses its settings',
  'no-data': 'the cluster knows it, but its data directory is empty',
  'member-list': 'its name or its list of members does not fit the cluster',
  join: 'it cannot join the cluster',
  version: 'its version does not fit its data or the cluster',
  'in-use': 'another process has its port or its files',
  address: 'it should listen on an address that its machine does not have',
  certificate: 'it cannot load a certificate or its key',
  access: 'it may not use its files',
};

function refusalSteps(refusal: Refusal, member: Partial<MemberInfo>): string[] {
  const directory = directoryText(member);
  const cluster = { members: [member] };
  if (refusal === 'removed' && member.distribution === 'k3s')
    return [
      'If it should be a member, restart k3s with --server of another server: it joins with an empty data directory',
    ];
  return {
    removed: [
      `If it should be a member, move ${directory} aside: it must be added again with an empty data directory`,
      `Add it, here as the third member: ${runbookText('grow 2-to-3', member, { '--add': 'NAME=PEER-URL' })}`,
    ],
    unit: ['Check that the program, the user and the files that its unit names exist: systemctl cat UNIT'],
    settings: ['Correct the setting that the error names. Its data is not the cause, so keep it'],
    'no-data': [
      `Check that ${directory} is the right one, and that its volume is mounted`,
      `If its data is lost: ${runbookText('replace-member', member)}`,
    ],
    'member-list': [`Compare its name and its --initial-cluster with: ${localText('memberList', cluster)}`],
    join: [
      `Check that it reaches the peer port of the other members, and that they are healthy: ${localText('status', cluster)}`,
    ],
    version: ['Start the version of etcd that it ran before, or that the other members run'],
    'in-use': [`Find that process, which is often another etcd: ${localText('listeners', cluster)}`],
    address: [`Compare --listen-peer-urls and --listen-client-urls with: ${localText('addresses', cluster)}`],
    certificate: ['Check that the files exist, belong together, and can be read by the user of etcd'],
    access: [`Check that ${directory} belongs to the user of etcd, and has the mode 700`],
  }[refusal];
}

export function memberNamed({ members }: Timeline, member: string | undefined): Partial<MemberInfo> {
  return members.find(({ name }) => name === member) ?? {};
}

function directoryText({ local, dataDirectory }: Partial<MemberInfo>): string {
  return local?.dataDirectory ?? dataDirectory ?? 'its data directory';
}

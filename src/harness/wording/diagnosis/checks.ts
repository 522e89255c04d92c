/** The words for the checks of a cluster. */
import type { Case } from '../../judge/diagnosis/case.ts';
import type { CheckRuling } from '../../judge/diagnosis/checks.ts';
import type { Check } from '../../results/diagnosis/schema.ts';
import { countOf, formatBytes, formatCount, formatMs, formatNumber } from '../../results/run/index.ts';
import { formatSeconds, formatShare } from '../../results/run/index.ts';
import { sum } from '../../results/stats/index.ts';
import { checkText } from '../disk-checks.ts';
import { worded, type Wording } from '../wording.ts';
import { COMMIT_STEP, diskText } from './disk.ts';
import { namesText, spanText } from './phrases.ts';

const SHOWN_KINDS = 5;

const FOUND: Wording<CheckRuling, string, Case> = {
  'odd number of members': ({ voting, tolerated }) =>
    voting === 1
      ? 'One member: if it fails, the cluster is down'
      : `${voting} members tolerate the loss of ${tolerated || 'none'}`,
  'one version': ({ known }) => `${known.length === 1 ? 'All members' : 'Members'} run etcd ${known.join(' and ')}`,
  'followers keep up': ({ verdict, member, measured }) =>
    verdict === 'pass'
      ? `The members are at most ${formatCount(measured)} entries apart`
      : `${member} is ${formatCount(measured)} entries behind`,
  'stable leader': ({ verdict, count, upS }, { timeline }) => {
    const changes = countOf(count, 'leader change');
    if (upS !== undefined) {
      const since = `${changes} since the members started${upS > 0 ? ` ${agoText(upS)}` : ''}`;
      return verdict === 'inconclusive' ? `Not known for the last hour: ${since}` : since;
    }
    if (count > 0) return `${changes} in ${spanText(timeline)}`;
    return verdict === 'pass' ? 'The leader did not change' : `Not known in ${spanText(timeline)}`;
  },
  'election timeout': ({ member, measured }) => `The election timeout of ${member} is ${formatMs(measured)}`,
  'quick disk': ({ worst, commitWarning, unread = [] }, context) => {
    if (worst === undefined) return `Not known: no WAL syncs of ${namesText(unread)} were counted`;
    const commits = commitWarning ? `. ${checkText(commitWarning)}. ${COMMIT_STEP}` : '';
    return `${worst.member.info.name} has the slowest disk. ${diskText(worst, context)}${commits}`;
  },
  'room in the database': ({ fileBytes, quotaBytes, measured }) =>
    `${formatBytes(fileBytes)} of ${formatBytes(quotaBytes)} (${formatShare(measured)})`,
  'equal quotas': ({ members, smallestBytes, largestBytes }) =>
    `The quota of ${namesText(members)} is ${formatBytes(smallestBytes)}, and that of others ${formatBytes(largestBytes)}`,
  growth: ({ leftS }) =>
    leftS === Infinity
      ? 'The database does not grow'
      : `At this rate the database is full in ${formatSeconds(Math.round(leftS))}`,
  fragmentation: ({ member, measured }) => `${formatShare(measured)} of the file of ${member} is in use`,
  compaction: ({ wasCompacted, measured }) =>
    `The history was ${wasCompacted ? 'compacted' : 'not compacted since the members started'} ${agoText(measured)}`,
  certificates: ({ member, days, hasExpired }) =>
    `The certificate of ${member} ${hasExpired ? 'has expired' : `expires in ${countOf(Math.floor(days), 'day')}`}`,
  'encrypted connections': ({ exposed, isLimited }) => {
    if (exposed.length > 0) return `${subjectText(exposed, 'send')} everything unencrypted over the network`;
    return isLimited ? 'Plain HTTP, but only on this machine' : 'All members use TLS';
  },
  'closed client port': ({ exposed, isLimited }) => {
    if (exposed.length > 0) return `${subjectText(exposed, 'answer')} everybody who reaches the port`;
    return isLimited
      ? 'Every user of this machine can connect without a certificate'
      : 'No member answers others without a certificate';
  },
  clocks: ({ verdict, member, behind, measured }) => {
    if (verdict === 'pass') return 'The clocks of the members agree';
    if (behind === undefined) return `${member} logged that another clock is ${formatMs(measured)} off: check NTP`;
    return `The clock of ${member} is ${formatNumber(measured / 1_000)} s ahead of ${behind}: set up NTP`;
  },
  'encryption at rest': ({ verdict }) => `Secrets are ${verdict === 'pass' ? 'encrypted' : 'stored as plain text'}`,
  objects: ({ kinds }) => {
    const largest = kinds.slice(0, SHOWN_KINDS).map(({ name, count, meanBytes }) => {
      const size = meanBytes === undefined ? '' : ` of about ${formatBytes(meanBytes)}`;
      return `${formatCount(count)} ${name}${size}`;
    });
    return `${countOf(sum(kinds.map(({ count }) => count)), 'object')}: ${largest.join(', ')}`;
  },
  'no swap': ({ verdict, measured }) =>
    verdict === 'pass' ? 'Swap is off' : `${formatBytes(measured)} of swap are on`,
  'huge pages': ({ mode }) => `Transparent huge pages: ${mode}`,
  'I/O scheduler': ({ disks }) => disks.map(({ disk, scheduler }) => `${disk} uses ${scheduler}`).join(', '),
};

/** Continues the text of a check that failed. */
const ADVICE: Partial<Wording<CheckRuling, string>> = {
  'odd number of members': ({ voting }) => `, as ${voting - 1} would. One more or one less is better`,
  'election timeout': ({ needed, stallMs }) =>
    stallMs === undefined
      ? `: short delays change the leader. etcd's default is ${formatMs(needed)}`
      : `: a sync of up to ${formatMs(stallMs)} needs ${formatMs(needed)}`,
  'equal quotas': () => ': the smallest one stops the whole cluster, so give all members the largest',
  fragmentation: () => ': etcdmark runbook defragment',
  certificates: () => ': etcdmark runbook renew-certificates',
  'closed client port': () => ': set --client-cert-auth, or close it with a firewall',
  'encryption at rest': () => ': set --encryption-provider-config of kube-apiserver',
  'no swap': () => ': a swapped etcd pauses',
  'huge pages': () => '. Set madvise, or memory grows and pauses appear',
  'I/O scheduler': () => ': none or mq-deadline syncs faster on this kind of disk',
};

/** What a check needs of each member. */
const NEEDS: Partial<Record<CheckRuling['id'], string>> = {
  'one version': 'version',
  'followers keep up': 'progress',
  'room in the database': 'size',
  certificates: 'certificate',
  'closed client port': 'answer',
  clocks: 'clock',
};

export function wordCheck(found: CheckRuling, context: Case): Check {
  const { id, verdict, source, isLimited, unread } = found;
  const advice =
    verdict === 'fail' && id in ADVICE ? worded(ADVICE as Wording<CheckRuling, string>, found, undefined) : '';
  const isUnread = unread !== undefined && id in NEEDS;
  const text = isUnread
    ? `Not known: no ${NEEDS[id]} of ${namesText(unread)} was read`
    : worded(FOUND, found, context) + advice;
  return { name: id, verdict, text, source, ...(isLimited === true && { isLimited }) };
}

function agoText(seconds: number): string {
  return `${formatSeconds(Math.round(seconds))} ago`;
}

function subjectText(members: readonly string[], verb: string): string {
  return `${members.join(', ')} ${verb}${members.length === 1 ? 's' : ''}`;
}

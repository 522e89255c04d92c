/** The text of the cluster health checks. */
import type { DiagnosisContext } from '../../../rules/diagnosis/context.ts';
import type { CheckRuling } from './checks.ts';
import type { Check } from '../../../results/diagnosis/schema.ts';
import {
  pluralize,
  formatBytes,
  formatCount,
  formatMs,
  formatNumber,
  formatSeconds,
  formatPercent,
} from '../../../base/format/figures.ts';
import { sum } from '../../../base/stats/index.ts';
import { checkText } from '../../../rules/disk/checks.messages.ts';
import { lookUpWording, type Wording } from '../../../rules/look-up.messages.ts';
import { COMMIT_STEP, diskText } from '../../../rules/diagnosis/disk.messages.ts';
import { databaseText, namesText, nonEmptyTexts, spanText } from '../../../rules/diagnosis/phrases.messages.ts';
import { clusterRunbook } from '../../../rules/diagnosis/commands.messages.ts';

const MAX_SHOWN_RESOURCE_TYPES = 5;

/** Display names. The ids stay as they are, because they are stored in results. */
const LABELS: Readonly<Record<CheckRuling['id'], string>> = {
  'odd number of members': 'Cluster size',
  'one version': 'etcd version',
  'followers keep up': 'Follower lag',
  'stable leader': 'Leader changes',
  'election timeout': 'Election timeout',
  'quick disk': 'Disk latency',
  'room in the database': 'Quota usage',
  'equal quotas': 'Quota settings',
  growth: 'Database growth',
  fragmentation: 'Fragmentation',
  compaction: 'Compaction',
  certificates: 'Certificates',
  'encrypted connections': 'Client TLS',
  'closed client port': 'Client access',
  clocks: 'Clock skew',
  'encryption at rest': 'Encryption at rest',
  objects: 'Objects',
  'no swap': 'Swap',
  'huge pages': 'Huge pages',
  'I/O scheduler': 'I/O scheduler',
};

/** A stored result can have a check that is unknown here. */
export function checkLabel(name: string): string {
  return Object.hasOwn(LABELS, name) ? LABELS[name as CheckRuling['id']] : name;
}

const RESULTS: Wording<CheckRuling, string, DiagnosisContext> = {
  'odd number of members': ({ voting, tolerated, notStarted }) => {
    if (notStarted.length > 0)
      return `Member ${namesText(notStarted)} was added but never started, and counts toward the quorum. The ${voting} that run tolerate ${tolerated === 0 ? 'no failure' : pluralize(tolerated, 'failure')}.`;
    return voting === 1
      ? 'A single member has no fault tolerance.'
      : `${voting} members tolerate ${pluralize(tolerated, 'failure')}.`;
  },
  'one version': ({ known }) =>
    known.length === 1
      ? `All members run etcd ${known[0]![0]}.`
      : `Members run different versions: ${known.map(([version, names]) => `${version} on ${namesText(names)}`).join('; ')}.`,
  'followers keep up': ({ verdict, member, measured }) =>
    verdict === 'pass'
      ? `Members are at most ${formatCount(measured)} entries apart.`
      : `${member} is ${formatCount(measured)} entries behind.`,
  'stable leader': ({ verdict, count, upS }, { timeline }) => {
    const changes = pluralize(count, 'leader change');
    if (upS !== undefined) {
      const since = `${changes} since the members started${upS > 0 ? ` ${agoText(upS)}` : ''}.`;
      return verdict === 'inconclusive' ? `${since} The hourly rate is unknown.` : since;
    }
    if (count > 0) return `${changes} in ${spanText(timeline)}.`;
    return verdict === 'pass' ? 'The leader did not change.' : 'There is not enough data to determine the hourly rate.';
  },
  'election timeout': ({ member, measured }) => `The election timeout on ${member} is ${formatMs(measured)}.`,
  'quick disk': ({ worst, commitWarning, unsynced, unread = [] }, context) => {
    if (unsynced) return `etcd (${namesText(unsynced)}) ran without WAL fsyncs (--unsafe-no-fsync).`;
    if (worst === undefined)
      return `No WAL fsyncs were observed on ${namesText(unread)}: there were no writes, or no metrics.`;
    const slowest = `${worst.member.info.name} has the slowest disk. ${diskText(worst, context)}`;
    return commitWarning ? `${slowest} ${checkText(commitWarning)}. ${COMMIT_STEP}` : slowest;
  },
  'room in the database': ({ member, fileBytes, quotaBytes, measured }, context) =>
    `${databaseText(member, context)} uses ${formatBytes(fileBytes)} of its ${formatBytes(quotaBytes)} quota (${formatPercent(measured)}).`,
  'equal quotas': ({ members, smallestBytes, largestBytes }) =>
    `The quota is ${formatBytes(smallestBytes)} on ${namesText(members)}, but ${formatBytes(largestBytes)} on other members.`,
  growth: ({ leftS }) =>
    leftS === Infinity
      ? 'The database is not growing.'
      : `At the current rate, the database fills up in ${formatSeconds(Math.round(leftS))}.`,
  fragmentation: ({ member, measured }) => `${formatPercent(measured)} of the database file on ${member} is in use.`,
  compaction: ({ wasCompacted, measured }) =>
    wasCompacted
      ? `The last compaction was ${agoText(measured)}.`
      : `No compaction has run since the members started ${agoText(measured)}.`,
  certificates: ({ member, days, hasExpired }) =>
    hasExpired
      ? `The certificate of ${member} has expired.`
      : `The certificate of ${member} expires in ${pluralize(Math.floor(days), 'day')}.`,
  'encrypted connections': ({ exposed, isLimited }) => {
    if (exposed.length > 0) return `Client traffic to ${namesText(exposed)} crosses the network unencrypted.`;
    return isLimited ? 'Plain HTTP is used, but only on localhost.' : 'All members use TLS.';
  },
  'closed client port': ({ exposed, isLimited }) => {
    if (exposed.length > 0) return `Anyone who can reach ${namesText(exposed)} can connect without a certificate.`;
    return isLimited
      ? 'Clients on this host can connect without a certificate.'
      : 'All members require a client certificate.';
  },
  clocks: ({ verdict, member, behind, measured }) => {
    if (verdict === 'pass') return "The members' clocks are in sync.";
    if (behind === undefined)
      return `${member} logged a clock drift of ${formatMs(measured)} against a peer. Check NTP.`;
    return `The clock on ${member} is ${formatNumber(measured / 1_000)} s ahead of ${behind}. Set up NTP.`;
  },
  'encryption at rest': ({ verdict }) =>
    verdict === 'pass' ? 'Secrets are encrypted.' : 'Secrets are stored in plain text.',
  objects: ({ kinds }) => {
    const largest = kinds.slice(0, MAX_SHOWN_RESOURCE_TYPES).map(({ name, count, meanBytes }) => {
      const size = meanBytes === undefined ? '' : ` (about ${formatBytes(meanBytes)} each)`;
      return `${formatCount(count)} ${name}${size}`;
    });
    return `${pluralize(sum(kinds.map(({ count }) => count)), 'object')}, including ${largest.join(', ')}.`;
  },
  'no swap': ({ verdict, measured }) =>
    verdict === 'pass' ? 'Swap is off.' : `Swap is on (${formatBytes(measured)}).`,
  'huge pages': ({ mode }) => `Transparent huge pages are set to "${mode}".`,
  'I/O scheduler': ({ disks }) => `${disks.map(({ disk, scheduler }) => `${disk} uses ${scheduler}`).join(', ')}.`,
};

/** The sentences that follow a failed check. */
const ADVICE: Partial<Wording<CheckRuling, string, DiagnosisContext>> = {
  'odd number of members': ({ notStarted }) =>
    notStarted.length > 0
      ? 'Start it, or remove it.'
      : 'An even number adds no fault tolerance, so add or remove one member.',
  'election timeout': ({ needed, isForStalls }) =>
    isForStalls === undefined
      ? `Brief delays can trigger a leader election. etcd's default is ${formatMs(needed)}.`
      : `To prevent elections during such stalls, it must be ${formatMs(needed)}.`,
  'equal quotas': () => 'The smallest quota limits the whole cluster, so set the largest on all members.',
  fragmentation: (_, { timeline }) => `To reclaim the rest: ${clusterRunbook('defragment', timeline)}`,
  certificates: (_, { timeline }) => `To renew it: ${clusterRunbook('renew-certificates', timeline)}`,
  'closed client port': () => 'Set --client-cert-auth, or restrict the client port with a firewall.',
  'encryption at rest': () => 'Set --encryption-provider-config on kube-apiserver.',
  'no swap': () => 'Swapping can stall etcd.',
  'huge pages': () => 'Use "madvise" to avoid memory growth and pauses.',
  'I/O scheduler': () => 'On SSDs, "none" or "mq-deadline" gives lower fsync latency.',
};

/** What each check must read from every member. */
const REQUIRED_DATA: Partial<Record<CheckRuling['id'], string>> = {
  'one version': 'version',
  'followers keep up': 'applied index',
  'room in the database': 'database size',
  certificates: 'certificate',
  'closed client port': 'client authentication setting',
  clocks: 'clock',
};

export function wordCheck(found: CheckRuling, context: DiagnosisContext): Check {
  const { id, verdict, source, isLimited, unread } = found;
  const advice =
    verdict === 'fail' &&
    id in ADVICE &&
    lookUpWording(ADVICE as Wording<CheckRuling, string, DiagnosisContext>, found, context);
  const isUnread = unread !== undefined && id in REQUIRED_DATA;
  const text = isUnread
    ? `Could not read the ${REQUIRED_DATA[id]} of ${namesText(unread)}.`
    : nonEmptyTexts([lookUpWording(RESULTS, found, context), advice]).join(' ');
  return { name: id, verdict, text, source, ...(isLimited === true && { isLimited }) };
}

function agoText(seconds: number): string {
  return `${formatSeconds(Math.round(seconds))} ago`;
}

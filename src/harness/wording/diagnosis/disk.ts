/** The words for the disk of a member. */
import { shellWord } from '../../../common/base/shell.ts';
import type { Case } from '../../judge/diagnosis/case.ts';
import type { DiskCause, Neighbour } from '../../judge/diagnosis/causes/disk.ts';
import type { DiskFinding, MemberDisk } from '../../judge/diagnosis/member-disk.ts';
import type { MemberInfo } from '../../results/diagnosis/schema.ts';
import { countOver, longestMs, quantileOverMs, quantileUnderMs } from '../../results/run/buckets.ts';
import { capitalized, countOf, formatBytes, formatCount, formatMs, formatSeconds } from '../../results/run/index.ts';
import { checkRow, checkText, remedyText, shortageWords } from '../disk-checks.ts';
import { worded, type Wording } from '../wording.ts';
import { atText, beforeChangesText, changedText, type Parts, syncTexts, timesText } from './phrases.ts';

export const COMMIT_STEP = remedyText('faster-commits').slice(0, -1);

const NOUNS = { syncs: 'WAL sync', commits: 'database commit' };

const FINDINGS: Wording<DiskFinding, string> = {
  'slow-mean': ({ figure, times, needed }) =>
    `Its ${NOUNS[figure]}s take ${formatMs((1_000 * times.sumS) / times.count)} on average (the limit is ${formatMs(needed)})`,
  'slow-p99': ({ figure, times, needed }) => {
    const overMs = quantileOverMs(times, 0.99);
    const longest = longestMs(times) === overMs ? '' : `, the longest over ${formatMs(longestMs(times))}`;
    return `1% of its ${NOUNS[figure]}s take over ${formatMs(overMs)}${longest} (the limit is ${formatMs(needed)})`;
  },
  'quick-p99': ({ figure, times }) =>
    `99% of its ${NOUNS[figure]}s take under ${formatMs(quantileUnderMs(times, 0.99)!)}`,
  'few-slow': ({ figure, times, needed }) => {
    const fromMs = Math.min(quantileOverMs(times, 0.99), needed);
    return `Only ${formatCount(countOver(times, fromMs))} of its ${countOf(times.count, NOUNS[figure])} took over ${formatMs(fromMs)}, which can be chance`;
  },
  'same-bucket': ({ figure, times, needed }) => {
    const [over, underMs] = [formatMs(quantileOverMs(times, 0.99)), quantileUnderMs(times, 0.99)];
    const range = underMs === undefined ? `over ${over}` : `${over} to ${formatMs(underMs)}`;
    return `The p99 of its ${NOUNS[figure]}s and the limit of ${formatMs(needed)} are both in etcd’s bucket of ${range}`;
  },
  'long-call': ({ check: { measured = 0, needed = 0 } }) =>
    `A WAL sync or a commit took over ${formatMs(measured)}, and ${formatMs(needed)} can cost the leader`,
  'write-wait': ({ check }) =>
    `Writes wait over ${formatMs(check.needed!)} for it ${checkRow(check).value} (the limit is 1%)`,
  'other-check': ({ check }) => checkText(check),
  'logged-syncs': ({ count, measured }) =>
    `${countOf(count, 'WAL sync')} took over a second${measured === undefined ? '' : `, the longest ${formatMs(measured)}`}`,
};

/** A sentence about "it", without a full stop. */
export function diskText({ finding }: MemberDisk, { timeline }: Case): string {
  const { fromS, toS = Infinity } = finding;
  const period =
    fromS === undefined ? '' : ` in its worst ${formatSeconds(toS - fromS)}${atText(timeline, fromS, 'from')}`;
  return worded(FINDINGS, finding, undefined) + period;
}

export const DISK: Wording<DiskCause, Parts, Case> = {
  'slow-disk': ({ member, disk, others, neighbour, isPast, changesAfterStalls, doubt, stopgapMs }, context) => {
    const stall = `a WAL sync on ${member} took over ${formatMs(context.limits.heartbeatDefault.value)}`;
    const detail = diskText(disk, context);
    const evidence = [
      neighbour && sharingText(neighbour),
      ...syncTexts(context, member),
      ...others.map((one) => `The disk of ${one.member.info.name} is too slow as well. ${diskText(one, context)}.`),
      beforeChangesText(context, changesAfterStalls, stall),
    ];
    const steps = neighbour ? [moveStep(neighbour)] : probeSteps(disk.member.info);
    if (doubt !== undefined) {
      const because = { consequence: `the syncs of ${member} were slow, which can be a consequence` }[doubt];
      return { because, detail, omitsChanges: true, evidence, steps };
    }
    const { length } = context.members;
    return {
      because: `the disk of ${member} ${neighbour ? 'is slow, and others use it too' : `${isPast ? 'was' : 'is'} too slow`}`,
      detail: neighbour ? `${writerText(neighbour)} ${detail}` : detail,
      remark: length > 1 && others.length === length - 1 && `All ${length} members are affected.`,
      evidence,
      steps: [...steps, stopgapMs !== undefined && stopgapStep(stopgapMs)],
    };
  },
  'disk-or-cpu': ({ disk: { member, check } }) => ({
    because: `either the disk of ${member.info.name} is slow, or it gets too little CPU time`,
    evidence: [
      `${checkText(check!)}.`,
      'Most of its syncs are quick, and its metrics, which need no disk, were late too.',
    ],
    steps: [
      `Look at the CPU limit of ${member.info.name}. Or run this on its machine, where etcdmark sees waits for a CPU`,
    ],
  }),
  'long-syncs': ({ member, measured }, { timeline }) => {
    const info = timeline.members.find(({ name }) => name === member);
    return {
      because: `writes waited too long for the disk${info ? ` of ${member}` : ''}`,
      detail: info
        ? `A WAL sync took over ${formatMs(measured)}`
        : `In the slow seconds, the WAL syncs of one write took up to ${formatMs(measured)}`,
      evidence: ['That fails no check of the disk.'],
      steps: info ? probeSteps(info) : ['For this limit, use a faster disk that nothing else uses'],
    };
  },
  'doubtful-disk': ({ disk, earlierChanges, shortage }, context) => {
    const { info, syncs } = disk.member;
    const long = disk.finding.id === 'long-call' ? countOver(syncs, longestMs(syncs)) : 0;
    const shared = {
      opening: 'inconclusive',
      extent: earlierChanges
        ? `, and the leader changed ${timesText(earlierChanges)} since the members started`
        : changedText(context),
      omitsChanges: true,
    } as const;
    const syncEvidence = [
      long > 1 && `${formatCount(long)} of its WAL syncs took over ${formatMs(longestMs(syncs))}.`,
      ...syncTexts(context, info.name),
    ];
    const timeSyncs = `Time each sync on ${info.name}: ${probeText(info)}`;
    if (shortage === undefined) {
      return {
        ...shared,
        because: `the disk of ${info.name} may be too slow`,
        detail: diskText(disk, context),
        evidence: syncEvidence,
        steps: [`Metrics cannot decide this. ${timeSyncs}`],
      };
    }
    const { detail, next } = shortageWords(shortage);
    return {
      ...shared,
      because: `${info.name} was short of CPU, so its disk cannot be judged`,
      detail: capitalized(detail),
      evidence: ['Sync times include waits for a CPU.', `${diskText(disk, context)}.`, ...syncEvidence],
      steps: [next.slice(0, -1), timeSyncs],
    };
  },
};

function stopgapStep(electionMs: number): string {
  return `Until the disk is fixed, raise --election-timeout to at least ${electionMs} on all members, in whole heartbeats. That keeps the leader, but delays every failover`;
}

function sharingText({ disks, bytesPerS, ownBytesPerS }: Neighbour): string {
  return `${disks.join(', ')} moved ${formatBytes(bytesPerS)} a second; etcd wrote ${formatBytes(ownBytesPerS)} of it.`;
}

function writerText({ writer, bytesPerS, ownBytesPerS }: Neighbour): string {
  const who = writer ? `${writer.command} (process ${writer.pid}) writes` : 'They move';
  return `${who} ${formatBytes(writer?.bytesPerS ?? bytesPerS - ownBytesPerS)} a second.`;
}

function moveStep({ writer, disks }: Neighbour): string {
  const what = writer ? `the data of ${writer.command} to another disk` : `other data away from ${disks.join(', ')}`;
  return `Move ${what}, or give etcd a disk of its own`;
}

function probeSteps(info: MemberInfo): string[] {
  if (info.distribution === 'talos') return [`Measure the disk of ${info.name} alone: ${probeText(info)}`];
  if (info.local?.dataDirectory !== undefined)
    return [`Measure the disk alone: ${probeText(info)}`, 'Compare it with other disks: etcdmark disks'];
  return [
    `Measure the disk alone, on ${info.name}: ${probeText(info)}`,
    `Run etcdmark diagnose on the machine of ${info.name} too: only there it can see who else uses the disk`,
  ];
}

function probeText(info: MemberInfo): string {
  if (info.distribution === 'talos') return 'etcdmark fleet probe --kubernetes';
  const { walDirectory, dataDirectory } = info.local ?? info;
  return `etcdmark probe ${shellWord(walDirectory ?? dataDirectory ?? '/var/lib/etcd')}`;
}

/** The words for the disk of a member. */
import { shellWord } from '../../../../common/base/shell.ts';
import type { Case } from '../../../judge/diagnosis/case.ts';
import type { DiskCause, Neighbour } from '../../../judge/diagnosis/causes/disk.ts';
import type { DiskFinding, MemberDisk } from '../../../judge/diagnosis/member-disk.ts';
import type { MemberInfo } from '../../../results/diagnosis/schema.ts';
import { countOver, longestMs, quantileOverMs, quantileUnderMs } from '../../../results/run/buckets.ts';
import { countOf, formatBytes, formatCount, formatMs, formatSeconds } from '../../../results/run/index.ts';
import { worded, type Wording } from '../wording.ts';
import { atText, beforeChangesText, changedText, type Parts, syncTexts, timesText } from './phrases.ts';

export const COMMIT_STEP = 'For faster commits, raise the IOPS and the throughput of the volume';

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
  'long-sync': ({ measured, needed }) =>
    `A WAL sync took over ${formatMs(measured)}, and ${formatMs(needed)} can cost the leader`,
  stalls: ({ times, boundsMs }) => {
    const counts = boundsMs.map((ms) => `${formatCount(countOver(times, ms))} took over ${formatMs(ms)}`);
    return `It stalls: of ${countOf(times.count, 'WAL sync')}, ${counts.join(' and ')}`;
  },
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
  'slow-disk': ({ member, disk, others, neighbour, isPast, changesAfterStalls, doubt }, context) => {
    const stall = `a WAL sync on ${member} took over ${formatMs(context.limits.heartbeatDefault.value)}`;
    const detail = diskText(disk, context);
    const evidence = [
      neighbour && sharingText(neighbour),
      ...syncTexts(context, member),
      ...others.map((one) => `The disk of ${one.member.info.name} is too slow as well. ${diskText(one, context)}.`),
      beforeChangesText(context, changesAfterStalls, stall),
    ];
    const steps = neighbour ? [moveStep(neighbour)] : probeSteps(disk.member.info);
    if (doubt === 'consequence') {
      const because = `the syncs of ${member} were slow, which can be a consequence`;
      return { because, detail, omitsChanges: true, evidence, steps };
    }
    const { length } = context.members;
    return {
      because: `the disk of ${member} ${neighbour ? 'is slow, and others use it too' : `${isPast ? 'was' : 'is'} too slow`}`,
      detail: neighbour ? `${writerText(neighbour)} ${detail}` : detail,
      remark: length > 1 && others.length === length - 1 && `All ${length} members are affected.`,
      evidence,
      steps,
    };
  },
  'doubtful-disk': ({ disk, earlierChanges }, context) => {
    const { info } = disk.member;
    return {
      because: `the disk of ${info.name} may be too slow`,
      opening: 'inconclusive',
      extent: earlierChanges
        ? `, and the leader changed ${timesText(earlierChanges)} since the members started`
        : changedText(context),
      detail: diskText(disk, context),
      omitsChanges: true,
      evidence: syncTexts(context, info.name),
      steps: [`Metrics cannot decide this. Time each sync on ${info.name}: ${probeText(info)}`],
    };
  },
};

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
  if (info.local?.dataDirectory !== undefined)
    return [`Measure the disk alone: ${probeText(info)}`, 'Compare it with other disks: etcdmark disks'];
  return [
    `Measure the disk alone, on ${info.name}: ${probeText(info)}`,
    `Run etcdmark diagnose on the machine of ${info.name} too: only there it can see who else uses the disk`,
  ];
}

function probeText(info: MemberInfo): string {
  const { walDirectory, dataDirectory } = info.local ?? info;
  return `etcdmark probe ${shellWord(walDirectory ?? dataDirectory ?? '/var/lib/etcd')}`;
}

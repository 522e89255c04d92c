/** The text of the causes that concern a member's disk. */
import { shellWord } from '../../../common/base/shell.ts';
import type { DiagnosisContext } from './context.ts';
import type { DiskCause, NoisyNeighbor } from './causes/disk.ts';
import type { DiskFinding, MemberDisk } from './member-disk.ts';
import type { MemberInfo } from '../../results/diagnosis/schema.ts';
import { countOver, longestMs, quantileLowerBoundMs, quantileUpperBoundMs } from '../../results/run/buckets.ts';
import { capitalize, pluralize, formatBytes, formatCount, formatMs, formatSeconds } from '../../base/format/figures.ts';
import { checkRow, checkText, remedyText, describeCpuShortage } from '../disk/checks.messages.ts';
import { lookUpWording, type Wording } from '../look-up.messages.ts';
import {
  atText,
  beforeChangesText,
  type CauseText,
  changedText,
  syncTexts,
  timesText,
  toSentence,
} from './phrases.messages.ts';
import { type CommandTarget, etcdmarkCommand } from '../../results/commands.ts';

export const COMMIT_STEP = remedyText('faster-commits');

const METRICS = { syncs: 'WAL fsync', commits: 'Backend commit' };
const NOUNS = { syncs: 'WAL fsync', commits: 'backend commit' };

/** The context is the member's name. */
const FINDINGS: Wording<DiskFinding, string, string> = {
  'slow-mean': ({ figure, times, needed }, name) =>
    `Mean ${NOUNS[figure]} latency on ${name} is ${formatMs((1_000 * times.sumS) / times.count)} (p99 limit ${formatMs(needed)}).`,
  'slow-p99': ({ figure, times, needed }, name) => {
    const overMs = quantileLowerBoundMs(times, 0.99);
    const p99 = `${METRICS[figure]} p99 on ${name} is over ${formatMs(overMs)} (limit ${formatMs(needed)}).`;
    return longestMs(times) === overMs ? p99 : `${p99} The slowest took over ${formatMs(longestMs(times))}.`;
  },
  'quick-p99': ({ figure, times }, name) =>
    `${METRICS[figure]} p99 on ${name} is under ${formatMs(quantileUpperBoundMs(times, 0.99)!)}.`,
  'few-slow': ({ figure, times, needed }, name) => {
    const fromMs = Math.min(quantileLowerBoundMs(times, 0.99), needed);
    return `Only ${formatCount(countOver(times, fromMs))} of ${pluralize(times.count, NOUNS[figure])} on ${name} took over ${formatMs(fromMs)}, which could be due to chance.`;
  },
  'same-bucket': ({ figure, times, needed }, name) => {
    const over = formatMs(quantileLowerBoundMs(times, 0.99));
    const underMs = quantileUpperBoundMs(times, 0.99);
    const range = underMs === undefined ? `over ${over}` : `${over} to ${formatMs(underMs)}`;
    return `${METRICS[figure]} p99 on ${name} is in the same histogram bucket (${range}) as the ${formatMs(needed)} limit.`;
  },
  'long-call': ({ check: { measured = 0, needed = 0 } }, name) =>
    `A WAL fsync or backend commit on ${name} took over ${formatMs(measured)}. A stall of ${formatMs(needed)} can trigger a leader election.`,
  'write-wait': ({ check }, name) =>
    `Writes on ${name} waited over ${formatMs(check.needed!)} for the disk ${checkRow(check).value} (limit 1%).`,
  'other-check': ({ check }) => `${checkText(check)}.`,
  'logged-syncs': ({ count, measured }, name) =>
    measured === undefined
      ? `${pluralize(count, 'WAL fsync')} on ${name} took over 1 s.`
      : `${pluralize(count, 'WAL fsync')} on ${name} took over 1 s (max ${formatMs(measured)}).`,
};

/** The measurement that decided a disk's verdict, and the time window if it covers only one. */
export function diskText({ finding, member }: MemberDisk, { timeline }: DiagnosisContext): string {
  const { fromS, toS = Infinity } = finding;
  const measurement = lookUpWording(FINDINGS, finding, member.info.name);
  if (fromS === undefined) return measurement;
  return `${measurement} That is the worst ${formatSeconds(toS - fromS)} window${atText(timeline, fromS, 'from')}.`;
}

export const DISK: Wording<DiskCause, CauseText, DiagnosisContext> = {
  'slow-disk': ({ member, disk, others, neighbour, isPast, changesAfterStalls, doubt }, context) => {
    const stall = `a WAL fsync of over ${formatMs(context.limits.heartbeatDefault.value)} on ${member}`;
    const detail = diskText(disk, context);
    const evidence = [
      neighbour && sharingText(neighbour),
      ...syncTexts(context, member),
      ...others.map((other) => `The disk on ${other.member.info.name} is also too slow. ${diskText(other, context)}`),
      beforeChangesText(context, changesAfterStalls, stall),
    ];
    const steps = neighbour ? [moveStep(neighbour)] : probeSteps(disk.member.info, context.timeline.target);
    if (doubt !== undefined) {
      const summary = `Slow fsyncs on ${member} may be a side effect.`;
      return { summary, because: `fsyncs on ${member} were slow`, detail, omitsChanges: true, evidence, steps };
    }
    const { length } = context.members;
    const isOneStall = disk.finding.id === 'logged-syncs' && disk.finding.count === 1 && disk.member.syncs.count === 0;
    const because = neighbour
      ? `the disk on ${member} is slow, and other processes are using it`
      : isOneStall
        ? `the disk on ${member} stalled once`
        : `the disk on ${member} ${isPast ? 'was' : 'is'} too slow`;
    return {
      summary: `${capitalize(because)}.`,
      because,
      detail: neighbour ? `${writerText(neighbour)} ${detail}` : detail,
      remark: length > 1 && others.length === length - 1 && `All ${length} members are affected.`,
      evidence,
      steps,
    };
  },
  'disk-or-cpu': ({ disk: { member, check } }) => ({
    summary: `${member.info.name} either has a slow disk or is starved of CPU.`,
    because: `${member.info.name} either has a slow disk or is starved of CPU`,
    evidence: [
      `${checkText(check!)}.`,
      'Most fsyncs were fast, and /metrics, which needs no disk I/O, also responded slowly.',
    ],
    steps: [`Check the CPU limit of ${member.info.name}, or rerun on its host, where etcdmark can measure CPU waits.`],
  }),
  'long-syncs': ({ member, measured }, { timeline }) => {
    const info = timeline.members.find(({ name }) => name === member);
    const evidence = ['This latency does not fail any disk check.'];
    if (info === undefined) {
      return {
        summary: 'Writes waited too long for the disk.',
        because: 'writes waited too long for the disk',
        detail: `While requests were slow, a write spent up to ${formatMs(measured)} on writing and syncing the WAL.`,
        evidence,
        steps: ['To meet this SLO, use a faster, dedicated disk.'],
      };
    }
    return {
      summary: `Writes waited too long for the disk on ${member}.`,
      because: `writes waited too long for the disk on ${member}`,
      detail: `A WAL fsync took over ${formatMs(measured)}.`,
      evidence,
      steps: probeSteps(info, timeline.target),
    };
  },
  'doubtful-disk': ({ disk, earlierChanges, shortage }, context) => {
    const { info, syncs } = disk.member;
    const long = disk.finding.id === 'long-call' ? countOver(syncs, longestMs(syncs)) : 0;
    const remark = earlierChanges
      ? `The leader has changed ${timesText(earlierChanges)} since the members started.`
      : changedText(context);
    const syncEvidence = [
      long > 1 && `${formatCount(long)} WAL fsyncs on ${info.name} took over ${formatMs(longestMs(syncs))}.`,
      ...syncTexts(context, info.name),
    ];
    const measureStep = `Measure fsync latency directly on ${info.name}: ${probeText(info)}`;
    if (shortage === undefined) {
      return {
        summary: `The disk on ${info.name} may be too slow.`,
        because: `the disk on ${info.name} may be too slow`,
        detail: diskText(disk, context),
        remark,
        omitsChanges: true,
        evidence: syncEvidence,
        steps: [`etcd's metrics are not precise enough to tell. ${measureStep}`],
      };
    }
    const { detail, next } = describeCpuShortage(shortage);
    return {
      summary: `${info.name} was starved of CPU, so its disk cannot be evaluated.`,
      because: `${info.name} was starved of CPU, so its disk cannot be evaluated`,
      detail: toSentence(detail, info.name),
      remark,
      omitsChanges: true,
      evidence: [
        'Measured fsync latency includes time spent waiting for CPU.',
        diskText(disk, context),
        ...syncEvidence,
      ],
      steps: [next, measureStep],
    };
  },
};

function sharingText({ disks, bytesPerS, ownBytesPerS }: NoisyNeighbor): string {
  return `Total I/O on ${disks.join(', ')} was ${formatBytes(bytesPerS)}/s, of which etcd wrote ${formatBytes(ownBytesPerS)}/s.`;
}

function writerText({ writer, bytesPerS, ownBytesPerS }: NoisyNeighbor): string {
  return writer
    ? `${writer.command} (PID ${writer.pid}) is writing ${formatBytes(writer.bytesPerS)}/s.`
    : `Other processes are reading and writing ${formatBytes(bytesPerS - ownBytesPerS)}/s.`;
}

function moveStep({ writer, disks }: NoisyNeighbor): string {
  return writer
    ? `Move ${writer.command}'s data to another disk, or give etcd a dedicated disk.`
    : `Move other data off ${disks.join(', ')}, or give etcd a dedicated disk.`;
}

function probeSteps(info: MemberInfo, target: CommandTarget | undefined): string[] {
  const benchmark = `Benchmark the disk on ${info.name}: ${probeText(info)}`;
  if (info.distribution === 'talos') return [benchmark];
  if (info.local?.dataDirectory !== undefined)
    return [benchmark, 'Compare the result with other disks: etcdmark disks'];
  return [
    benchmark,
    `To see which other processes use the disk, run this on the host of ${info.name}: ${etcdmarkCommand('diagnose', target)}`,
  ];
}

function probeText(info: MemberInfo): string {
  if (info.distribution === 'talos') return 'etcdmark fleet probe --kubernetes';
  const { walDirectory, dataDirectory } = info.local ?? info;
  return `etcdmark probe ${shellWord(walDirectory ?? dataDirectory ?? '/var/lib/etcd')}`;
}

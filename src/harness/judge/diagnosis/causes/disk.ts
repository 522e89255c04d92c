/** A disk that is too slow, by itself or because others use it. */
import { shellWord } from '../../../../common/base/shell.ts';
import { sum } from '../../../results/stats/index.ts';
import type { Thresholds } from '../../thresholds.ts';
import { formatBytes, formatMs } from '../../../results/run/index.ts';
import { earlierChanges, type Observed, type Case, type CauseRule } from '../case.ts';
import { longestMs, quantileOverMs } from '../../../results/run/buckets.ts';
import { loggedSyncs, memberDisks, wasDisturbed } from '../member-disk.ts';
import type { MemberInfo } from '../../../results/diagnosis/schema.ts';
import type { Timeline, Writer } from '../../../results/diagnosis/timeline.ts';
import { besideText, changedText, syncText, timesText } from './phrases.ts';

export const slowDisk: CauseRule = {
  id: 'slow-disk',
  limit: 'walFsyncHealthyP99',
  check(context) {
    const { members, timeline, changes, limits } = context;
    const slow = memberDisks(context).filter(({ verdict }) => verdict === 'fail');
    const [worst, ...others] = slow;
    if (worst === undefined) return undefined;
    const { member, text: figures } = worst;
    const { name } = member.info;
    const stalls = member.answered.filter(
      ({ syncs }) => syncs !== undefined && longestMs(syncs) >= limits.heartbeatDefault.value,
    );
    const logged = loggedSyncs(member);
    const neighbour = neighbourOf(member, context);
    const all =
      others.length > 0 && slow.length === members.length ? ` All ${members.length} members are affected.` : '';
    const shared = {
      member: name,
      isClause: true,
      evidence: [
        ...(member.syncs.count === 0 ? [] : [syncText(member)]),
        ...others.map((one) => `The disk of ${one.member.info.name} is too slow as well. ${one.text}.`),
        ...besideText(
          context,
          [...stalls.map(({ t }) => t), ...logged.map(({ t, ms = 0 }) => t - ms / 1_000)],
          `a WAL sync on ${name} took over ${formatMs(limits.heartbeatDefault.value)}`,
        ),
      ],
    };
    const changed = changedText(timeline, changes);
    if (neighbour !== undefined) {
      return {
        ...shared,
        cause: 'disk-neighbour',
        text: `the disk of ${name} is slow, and others use it too. ${neighbour.text} ${figures}${changed}.${all}`,
        evidence: [...neighbour.evidence, ...shared.evidence],
        steps: [
          neighbour.command === undefined
            ? `Move other data away from ${neighbour.disk}, or give etcd a disk of its own`
            : `Move the data of ${neighbour.command} to another disk, or give etcd a disk of its own`,
        ],
      };
    }
    const isLocal = member.info.local?.dataDirectory !== undefined;
    return {
      ...shared,
      cause: 'disk',
      text: `the disk of ${name} ${member.answered.some(({ source }) => source === undefined) && logged.length === 0 ? 'is' : 'was'} too slow. ${figures}${changed}.${all}`,
      steps: [
        `Measure the disk alone${isLocal ? '' : `, on ${name}`}: ${probeText(member.info)}`,
        ...(!isLocal
          ? [`Run etcdmark diagnose on the machine of ${name} too: only there it can see who else uses the disk`]
          : ['Compare it with other disks: etcdmark disks']),
      ],
    };
  },
};

export const doubtfulDisk: CauseRule = {
  id: 'doubtful-disk',
  limit: 'walFsyncHealthyP99',
  check(context) {
    const { timeline, changes, isEpisode } = context;
    const doubtful = memberDisks(context).find(
      // One of a night's many episodes is near a limit by chance. If that did no harm, the whole time decides.
      ({ member, verdict, deciding }) =>
        verdict === 'inconclusive' && (!isEpisode || deciding.includes('stall') || wasDisturbed(member, context)),
    );
    if (doubtful === undefined) return undefined;
    const { name } = doubtful.member.info;
    const earlier = earlierChanges(context);
    const changed =
      changes.length === 0 && earlier?.isTooOften === true
        ? `, and the leader changed ${timesText(earlier.count)} since the members started`
        : changedText(timeline, changes);
    return {
      cause: 'unknown',
      text: `Inconclusive: the disk of ${name} may be too slow${changed}. ${doubtful.text}.`,
      evidence: doubtful.member.syncs.count === 0 ? [] : [syncText(doubtful.member)],
      steps: [`Metrics cannot decide this. Time each sync on ${name}: ${probeText(doubtful.member.info)}`],
    };
  },
};

function probeText(info: MemberInfo): string {
  const { walDirectory, dataDirectory } = info.local ?? info;
  return `etcdmark probe ${shellWord(walDirectory ?? dataDirectory ?? '/var/lib/etcd')}`;
}

export function syncsQuickly({ syncs }: Observed, limits: Thresholds): boolean {
  const isQuick = quantileOverMs(syncs, 0.9) < limits.walFsyncHealthyP99.value / 2;
  return isQuick && longestMs(syncs) < limits.electionDefault.value / 2;
}

interface Neighbour {
  readonly disk: string;
  readonly command?: string;
  readonly text: string;
  readonly evidence: readonly string[];
}

/** Who else uses the disk of a member on this machine, if they use it more than etcd. */
function neighbourOf({ info }: Observed, { members, timeline, limits }: Case): Neighbour | undefined {
  const disks = info.local?.disks ?? [];
  if (disks.length === 0) return undefined;
  const sharing = members.filter((one) => one.info.local?.disks.some((disk) => disks.includes(disk)));
  const ownBytes = sum(sharing.flatMap(({ answered }) => answered.map(({ process }) => process?.writtenBytes ?? 0)));
  const use = timeline.machine.flatMap((sample) => sample.disks.filter(({ name }) => disks.includes(name)));
  const seconds = sum(timeline.machine.map((sample) => sample.seconds));
  const bytes = sum(use.map(({ readBytes, writtenBytes }) => readBytes + writtenBytes));
  const othersPerS = (bytes - ownBytes) / seconds;
  if (!(othersPerS > limits.neighbourBytesPerS.value) || othersPerS * seconds < ownBytes) return undefined;
  const writer = mostWriting(timeline, sum(timeline.machine.map((sample) => sample.elsewhereBytes ?? 0)) / seconds);
  const disk = disks.join(', ');
  const evidence = [
    `${disk} moved ${formatBytes(bytes / seconds)} a second; etcd wrote ${formatBytes(ownBytes / seconds)} of it.`,
  ];
  if (writer === undefined) return { disk, text: `They move ${formatBytes(othersPerS)} a second.`, evidence };
  const { command, pid, bytesPerS } = writer;
  return { disk, command, text: `${command} (process ${pid}) writes ${formatBytes(bytesPerS)} a second.`, evidence };
}

/** The kernel does not tell to which disk a process writes. It is this one if it writes more than all other disks take. */
function mostWriting({ machine }: Timeline, elsewherePerS: number): Writer | undefined {
  const [most] = machine.flatMap(({ writers = [] }) => writers).sort((a, b) => b.bytesPerS - a.bytesPerS);
  return most !== undefined && most.bytesPerS > 2 * elsewherePerS ? most : undefined;
}

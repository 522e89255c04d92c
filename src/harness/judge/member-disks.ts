/** What the members' own metrics show about their disks under load. Verdict, bottleneck, findings and timeouts all start here. */
import { besideLimit, formatCount, formatMs, isMeasured } from '../results/run/index.ts';
import type { Evidence, Latency, Reason } from '../results/run/index.ts';
import { cpuShortage, type Loaded, otherPrograms, waitFinder, waitsExplain } from './cpu-waits.ts';
import { type DiskCheck, judgeMemberDisk, worstFirst } from './disk.ts';
import { certainlyOver } from './syncs.ts';
import { DEFAULT_THRESHOLDS, type Thresholds } from './thresholds.ts';

export const DISK_METRICS = {
  stall: 'server.walFsyncMs.max',
  wal: 'server.walFsyncMs.p99',
  commit: 'server.backendCommitMs.p99',
} as const;

interface DiskReason extends Reason {
  readonly evidence: Evidence & { readonly value: number };
  /** Why a miss need not be the fault of the disk. */
  readonly excuse?: 'cpu' | 'shared';
}

/** The run as one member saw it. Early releases stored only the sum of all members, which has no name. */
type OfMember = Loaded & { readonly member?: string };

function eachMember(run: Loaded): OfMember[] {
  const { server, samples = [], events = [] } = run;
  if (server.members === undefined) return [run];
  return server.members.map(({ name, ...latencies }) => ({
    ...run,
    member: name,
    server: { ...server, ...latencies },
    samples: samples.filter(({ member }) => member === name),
    events: events.filter(({ member }) => member === name),
  }));
}

/** The worst member by each limit. A stall comes first, because it also spoils the percentiles. */
export function memberDisks(run: Loaded, thresholds: Thresholds = DEFAULT_THRESHOLDS): DiskReason[] {
  if (run.total.scheduled === 0) return [];
  const all = eachMember(run).flatMap((one) => {
    const { walFsyncMs, backendCommitMs } = one.server;
    // A model slows only the WAL down. The commits go to the disk of this machine, which is not the question.
    const isExpected = isMeasured(run.server.backendCommitMs) || (one.member !== undefined && isMeasured(walFsyncMs));
    const hasCommits = isExpected && run.target?.diskModel === undefined;
    const timings = {
      ...(isMeasured(run.server.walFsyncMs) && { walFsyncMs }),
      ...(hasCommits && { backendCommitMs }),
    };
    return judgeMemberDisk(timings, { thresholds }).flatMap((check) =>
      check.id === 'stall' ? stallReason(one, check) : percentileReason(one, check, thresholds),
    );
  });
  const ranked = worstFirst(all.sort((a, b) => b.evidence.value - a.evidence.value));
  return Object.values(DISK_METRICS).flatMap((metric) => ranked.find((one) => one.metric === metric) ?? []);
}

/** The first limit that the disk certainly missed. */
export function diskFault(run: Loaded, thresholds?: Thresholds): DiskReason | undefined {
  return memberDisks(run, thresholds).find(({ verdict }) => verdict === 'fail');
}

/** Whether the members missed a limit of the disk that one of them alone might meet. */
export function overloadsSharedDisk(run: Loaded): boolean {
  return memberDisks(run).some(({ excuse }) => excuse === 'shared');
}

/** Undefined if each member had a disk, or a model of one, to itself. */
export function sharedDiskText({ target }: Loaded): string | undefined {
  if (target?.colocated !== true || target.members === 1 || target.diskModel !== undefined) return undefined;
  return `${target.members} members shared this disk, which is ${target.members} times the load of production`;
}

/** One member has no links. */
export function aloneFlags({ target }: Loaded): string {
  return target?.links === undefined ? '--members 1' : '--members 1 without --link-rtt-ms';
}

function percentileReason(
  run: OfMember,
  { id, verdict, valueMs, limitMs }: DiskCheck,
  thresholds: Thresholds,
): DiskReason {
  const [metric, name, latency] =
    id === 'wal-fsync'
      ? [DISK_METRICS.wal, 'WAL fsync p99', run.server.walFsyncMs]
      : [DISK_METRICS.commit, 'Backend commit p99', run.server.backendCommitMs];
  const p99 = valueMs === null ? 'not measured' : besideLimit(valueMs, limitMs, formatMs);
  const found = `${name} of ${run.member ?? 'the members'}: ${p99} (must be below ${formatMs(limitMs)})`;
  const reason = {
    metric,
    verdict,
    text: `${found}.`,
    evidence: { text: found, metric, value: valueMs ?? 0, unit: 'ms' },
  };
  if (valueMs === null) return reason;
  if (verdict === 'pass' && id === 'wal-fsync' && valueMs < limitMs && etcdMayMiss(run, latency, limitMs)) {
    const text = `${found}. A sync of etcd can take twice as long as one of the bundled server. To judge the disk, run: etcdmark probe PATH`;
    return { ...reason, verdict: 'inconclusive', text };
  }
  if (verdict === 'pass')
    return valueMs < limitMs ? reason : { ...reason, text: `${found}. One hiccup alone caused that.` };
  const doubt = doubtOf(run, latency, { verdict, limitMs }, thresholds);
  return doubt ? { ...reason, ...doubt, verdict: 'inconclusive', text: `${found}. ${doubt.text}` } : reason;
}

/**
 * Without a probe, a bundled member needs room for one more usual sync. Source: on ext4 with flushes of 3.5 and 4.8 ms, its p99 was
 * 9.0 and 9.5 ms, and that of etcd 3.6.16 was 16 and 21 ms.
 */
function etcdMayMiss({ target, disk }: Loaded, { p99, mean }: Latency, limitMs: number): boolean {
  if (target?.kind !== 'bundled' || target.diskModel !== undefined || disk !== undefined) return false;
  return (p99 ?? 0) + (mean ?? 0) >= limitMs;
}

function doubtOf(
  run: Loaded,
  latency: Latency,
  { verdict, limitMs }: Pick<DiskCheck, 'verdict' | 'limitMs'>,
  thresholds: Thresholds,
): Pick<DiskReason, 'text' | 'excuse'> | undefined {
  const shortage = cpuShortage(run, thresholds);
  const cpu =
    otherPrograms(run, thresholds)[0]?.text ?? (shortage && `${shortage.text}, so the disk may be fast enough`);
  if (cpu !== undefined && waitsExplain(run, latency, limitMs)) return { text: `${cpu}.`, excuse: 'cpu' };
  if (verdict === 'inconclusive') return { text: doubtText(latency, limitMs) };
  const shared = sharedDiskText(run);
  // Only a probe gives reason to think that the disk is enough for one member.
  if (shared === undefined || run.disk === undefined || run.disk.verdict === 'fail') return undefined;
  return { text: `${shared}: use ${aloneFlags(run)}.`, excuse: 'shared' };
}

function doubtText(latency: Latency, limitMs: number): string {
  if (latency.buckets?.some(({ leMs }) => leMs === limitMs))
    return 'That is too near the limit to blame the disk. To time the disk alone, run: etcdmark probe PATH';
  const over = certainlyOver(latency, limitMs);
  return over === 0 || latency.p99! < limitMs
    ? 'This is interpolated: the true p99 may be on either side of the limit.'
    : `Only ${formatCount(over)} of ${formatCount(latency.count)} certainly took longer, too few to be sure.`;
}

/** Judged by etcd's default timeouts, as in a probe: longer ones keep the leader, but writes still wait. */
function stallReason(run: OfMember, { verdict, limitMs }: DiskCheck): DiskReason[] {
  const { longestMs, unexcusedMs } = longestSyncs(run);
  if (longestMs < limitMs) return [];
  const isExcused = unexcusedMs < limitMs;
  const [metric, value] = [DISK_METRICS.stall, isExcused ? longestMs : unexcusedMs];
  const evidence = {
    text: `A WAL fsync of ${run.member ?? 'a member'} took up to ${formatMs(value)}`,
    metric,
    value,
    unit: 'ms',
  };
  const isCertain = verdict === 'fail' && !isExcused;
  const text = `The disk ${isCertain ? 'stalls' : 'may stall'}. ${evidence.text}, and ${formatMs(limitMs)} can cost a leader.`;
  if (!isExcused) return [{ metric, verdict, text, evidence }];
  return [{ metric, verdict: 'inconclusive', text: `${text} It also waited for a CPU.`, evidence, excuse: 'cpu' }];
}

/** An upper bound of the longest sync that was the fault of a disk. */
export function longestSyncMs(run: Loaded): number {
  return Math.max(0, ...eachMember(run).map((one) => longestSyncs(one).unexcusedMs));
}

/** A sync is excused if its member waited for a CPU for most of that time. One during which the run itself paused it does not count. */
function longestSyncs(run: Loaded): { longestMs: number; unexcusedMs: number } {
  const { events = [] } = run;
  const maxMs = run.server.walFsyncMs.max ?? 0;
  // A sync ended within the second before its event.
  const slow = events
    .filter(({ kind }) => kind === 'slow-fsync')
    .map(({ t, member, durationMs = 0 }) => ({ member, durationMs, fromS: t - 1 - durationMs / 1_000, toS: t }));
  if (slow.length === 0) {
    // Without the times of the slow syncs, any wait may have been in them.
    const isBusy = otherPrograms(run)[0] ?? cpuShortage(run, DEFAULT_THRESHOLDS);
    return { longestMs: maxMs, unexcusedMs: isBusy ? 0 : maxMs };
  }
  const waitedMs = waitFinder(run);
  const counted = slow.filter(
    ({ member, fromS, toS }) =>
      !events.some((one) => one.kind === 'fault' && one.member === member && one.t >= fromS && one.t <= toS),
  );
  const unexcused = counted.filter(
    ({ member, fromS, toS, durationMs }) =>
      waitedMs(member, fromS, toS) < DEFAULT_THRESHOLDS.dominantShare.value * durationMs,
  );
  const longestOf = (some: typeof slow): number =>
    Math.min(maxMs, Math.max(0, ...some.map(({ durationMs }) => durationMs)));
  return { longestMs: longestOf(counted), unexcusedMs: longestOf(unexcused) };
}

/** What the members' own metrics show about their disks under load. Verdict, bottleneck, findings and timeouts all start here. */
import { besideLimit, formatCount, formatMs, isMeasured } from '../results/run/index.ts';
import type { Evidence, Latency, Reason } from '../results/run/index.ts';
import { cpuShortage, type Loaded, otherPrograms, waitFinder, waitsExplain } from './cpu-waits.ts';
import { judgeStalls } from './stalls.ts';
import { certainlyOver, syncVerdict } from './syncs.ts';
import { DEFAULT_THRESHOLDS, type Thresholds } from './thresholds.ts';

export const DISK_METRICS = {
  stall: 'server.walFsyncMs.max',
  wal: 'server.walFsyncMs.p99',
  commit: 'server.backendCommitMs.p99',
} as const;

interface DiskCheck extends Reason {
  readonly evidence: Evidence;
  /** Why a miss need not be the fault of the disk. */
  readonly excuse?: 'cpu' | 'shared';
}

/** A stall comes first, because it also spoils the percentiles. */
export function memberDisks(run: Loaded, thresholds: Thresholds = DEFAULT_THRESHOLDS): DiskCheck[] {
  if (run.total.scheduled === 0) return [];
  const { walFsyncMs, backendCommitMs } = run.server;
  const limited = [
    [DISK_METRICS.wal, 'WAL fsync p99', walFsyncMs, thresholds.walFsyncHealthyP99.value],
    [DISK_METRICS.commit, 'Backend commit p99', backendCommitMs, thresholds.backendCommitP99.value],
  ] as const;
  const percentiles = limited.flatMap(([metric, name, latency, limitMs]): DiskCheck[] => {
    if (!isMeasured(latency)) return [];
    // A model slows only the WAL down. The commits go to the disk of this machine, which is not the question.
    if (metric === DISK_METRICS.commit && run.target?.diskModel !== undefined) return [];
    const [p99, limit] = [besideLimit(latency.p99, limitMs, formatMs), `must be below ${formatMs(limitMs)}`];
    const evidence = { text: `${name} ${p99}; it ${limit}`, metric, value: latency.p99, unit: 'ms' };
    const { text, ...judged } = judgePercentile(run, latency, limitMs, thresholds);
    return [{ metric, ...judged, text: `${name} of the members: ${p99} (${limit}). ${text}`.trim(), evidence }];
  });
  return [...stall(run), ...percentiles];
}

/** The first limit that the disk certainly missed. */
export function diskFault(run: Loaded, thresholds?: Thresholds): DiskCheck | undefined {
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

function judgePercentile(
  run: Loaded,
  latency: Latency,
  limitMs: number,
  thresholds: Thresholds,
): Pick<DiskCheck, 'verdict' | 'text' | 'excuse'> {
  const verdict = syncVerdict(latency, limitMs);
  if (verdict === 'pass') return { verdict, text: '' };
  const shortage = cpuShortage(run, thresholds);
  const cpu =
    otherPrograms(run, thresholds)[0]?.text ?? (shortage && `${shortage.text}, so the disk may be fast enough`);
  if (cpu !== undefined && waitsExplain(run, latency, limitMs)) {
    return { verdict: 'inconclusive', text: `${cpu}.`, excuse: 'cpu' };
  }
  if (verdict === 'inconclusive') return { verdict, text: doubtText(latency, limitMs) };
  const shared = sharedDiskText(run);
  // Only a probe gives reason to think that the disk is enough for one member.
  if (shared === undefined || run.disk === undefined || run.disk.verdict === 'fail') return { verdict, text: '' };
  return { verdict: 'inconclusive', text: `${shared}: use --members 1.`, excuse: 'shared' };
}

function doubtText(latency: Latency, limitMs: number): string {
  const over = certainlyOver(latency, limitMs);
  return over === 0 || latency.p99! < limitMs
    ? 'This is interpolated: the true p99 may be on either side of the limit.'
    : `Only ${formatCount(over)} of ${formatCount(latency.count)} certainly took longer, too few to be sure.`;
}

/** Judged by etcd's default timeouts, as in a probe: longer ones keep the leader, but writes still wait. */
function stall(run: Loaded): DiskCheck[] {
  const value = longestSyncMs(run);
  if (judgeStalls({ max: value }).verdict === 'pass') return [];
  const { verdict, limitMs } = judgeStalls(run.server.walFsyncMs);
  const metric = DISK_METRICS.stall;
  const evidence = { text: `A WAL fsync took up to ${formatMs(value)}`, metric, value, unit: 'ms' };
  const text = `The disk ${verdict === 'fail' ? 'stalls' : 'may stall'}. ${evidence.text}, and ${formatMs(limitMs)} can cost a leader.`;
  return [{ metric, verdict, text, evidence }];
}

/** An upper bound. A sync does not count if its member was paused or waited for a CPU for most of that time. */
export function longestSyncMs(run: Loaded): number {
  const maxMs = run.server.walFsyncMs.max ?? 0;
  const slow = (run.events ?? []).filter(({ kind }) => kind === 'slow-fsync');
  // Without the times of the slow syncs, any wait may have been in them.
  if (slow.length === 0) return (otherPrograms(run)[0] ?? cpuShortage(run, DEFAULT_THRESHOLDS)) ? 0 : maxMs;
  const waitedBetweenMs = waitFinder(run);
  const longest = slow
    .sort((a, b) => (b.durationMs ?? 0) - (a.durationMs ?? 0))
    .find(({ t, member, durationMs = 0 }) => {
      // The sync ended within the second before its event.
      const waitedMs = waitedBetweenMs(member, t - 1 - durationMs / 1_000, t);
      return waitedMs < DEFAULT_THRESHOLDS.dominantShare.value * durationMs;
    });
  return Math.min(maxMs, longest?.durationMs ?? 0);
}

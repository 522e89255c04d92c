/** The checks of a probe's host. They have the disk's limits, because a delay harms etcd whatever causes it. */
import { type HostDelays, worstVerdict } from '../../results/run/index.ts';
import type { Ruling } from '../ruling.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { CHECKS, checksAffectedIn, type DiskLimits, isSettled, judgeDisk, likelyVerdict, timingOf } from './checks.ts';
import { stallLimitMs } from './stalls.ts';
import type { DiskCheck, Doubt, HostCheck, HostRemedy } from './types.ts';
import type { Window } from './windows.ts';

const { dominantShare, freeCpus } = DEFAULT_THRESHOLDS;

/** Average use of the CPUs that are available to the probe. */
export type CpuUse = Readonly<Record<'idleCpus' | 'ownCpus' | 'otherCpus' | 'allCpus', number>>;

/** `measured` is a fraction of the time. `mayBeDisk` means that the disk's flushes may be what stops the host. */
export type HostCause = Ruling<
  'host-quota' | 'host-steal' | 'host-busy' | 'host-paused',
  { remedy: HostRemedy; measured: number; mayBeDisk?: boolean }
>;

/** The doubt that names each cause of the host's delays. */
export const HOST_DOUBTS: Readonly<Record<HostCause['id'], Doubt['code']>> = {
  'host-quota': 'cpu-wait',
  'host-busy': 'cpu-wait',
  'host-steal': 'steal-time',
  'host-paused': 'host-delays',
};

export function isHostCheck({ id }: { readonly id: string }): boolean {
  return id.startsWith('host-');
}

/** An idle vCPU has no steal time, so the mean of many CPUs would hide that of the few in use. */
export function worstStealShare(delays: Pick<HostDelays, 'stealByCpu'> | undefined): number {
  return Math.max(0, ...(delays?.stealByCpu ?? []).map(({ share }) => share));
}

export function isSaturated(use: CpuUse | undefined): use is CpuUse {
  return use !== undefined && use.idleCpus < freeCpus.value && use.otherCpus > use.ownCpus;
}

/** Returns the largest kernel counter that accounts for the control's delays. No counter records a pause. */
export function hostCause(delays: HostDelays, use: CpuUse | undefined): HostCause {
  const {
    lateShare,
    longestPauseMs,
    stealByCpu,
    throttledShare = 0,
    saturatedShare = Number(isSaturated(use)),
  } = delays;
  const stealShare = worstStealShare(delays);
  const explains = (share: number): boolean => share > dominantShare.value * lateShare;
  // A thread gets half of a CPU that it shares with one other.
  const competingShare = Math.max(stealShare, saturatedShare / 2);
  // Competing for a CPU takes time slices of milliseconds.
  const isCompeting = explains(competingShare) && longestPauseMs < dominantShare.value * stallLimitMs();
  // The kernel sums the throttled time over the CPUs.
  if (explains(throttledShare) && (!isCompeting || throttledShare / stealByCpu.length >= competingShare))
    return { id: 'host-quota', measured: lateShare, remedy: 'more-cpu-quota' };
  if (!isCompeting) return { id: 'host-paused', measured: lateShare, remedy: 'find-pauses' };
  return stealShare === competingShare
    ? { id: 'host-steal', measured: stealShare, remedy: 'dedicated-cpus' }
    : { id: 'host-busy', measured: saturatedShare, remedy: 'free-cpus' };
}

/** Where the calls are not split, the host's delays leave open a miss that they are long enough to explain. */
export function hostDoubts({ hostSplit }: Window, delays: HostDelays | undefined): Doubt[] {
  if (delays === undefined) return [];
  const { lateShare, longestPauseMs, longestCallMs, longestNetCallMs } = delays;
  const doubt = { code: 'host-delays', rulesOut: ['fail'] } as const;
  const lostMs = longestCallMs - longestNetCallMs;
  const isCallDelayed = lostMs >= DEFAULT_THRESHOLDS.quietHost.value * longestCallMs;
  const isLate = lateShare > DEFAULT_THRESHOLDS.probeCpuWait.value;
  const unsplit = checksAffectedIn('percentile', 'rate').filter((id) => isLate && !hostSplit?.net[timingOf(id)!]);
  return [
    { ...doubt, checks: isCallDelayed ? checksAffectedIn('maximum') : [], explainedTime: { totalMs: lostMs } },
    { ...doubt, checks: unsplit, explainedTime: { share: lateShare, longestMs: longestPauseMs } },
  ];
}

/** Checks what the control measured. `windows` hold its delays as `writeWaitMs`. */
export function judgeControl(
  { longestPauseMs }: HostDelays,
  windows: readonly Window[],
  limits: DiskLimits,
): HostCheck[] {
  const pause: Window = { longestMs: [longestPauseMs, longestPauseMs], stallCount: 1 };
  return judgeDisk([pause, ...windows], limits).map((check) =>
    toHostCheck(check, check.id === 'stall' ? 'host-pause' : 'host-delay'),
  );
}

/** Charges the host with each limit that the disk meets only while the host is quiet. */
export function judgeJitter(checks: readonly DiskCheck[], isStrictHost: boolean | undefined): HostCheck[] {
  return checks.flatMap(({ id, withHost, unit, source, fromS, toS }): HostCheck[] => {
    const { jitter } = CHECKS[id];
    if (withHost === undefined || jitter === undefined) return [];
    const check = toHostCheck({ ...withHost, id, unit, source, fromS, toS }, jitter.id);
    if (!jitter.onlyWarns) return [check];
    const verdict = likelyVerdict(check);
    return verdict === 'pass' ? [] : [isStrictHost ? { ...check, verdict, doubt: undefined } : asWarning(check)];
  });
}

/** Whether more samples are unlikely to change the verdict on the disk or on the host. */
export function isProbeSettled(
  window: Window & { readonly needsCompactionWeight?: boolean },
  hostWindows: readonly Window[],
  limits: DiskLimits,
): boolean {
  const disk = judgeDisk([window], limits);
  const verdicts = [...disk, ...judgeDisk(hostWindows, limits), ...judgeJitter(disk, false)].map(
    ({ verdict }) => verdict,
  );
  const verdict = worstVerdict(verdicts);
  return isSettled(window, limits) && (verdict === 'fail' || (verdict === 'pass' && !window.needsCompactionWeight));
}

export function asWarning(check: HostCheck): HostCheck {
  return check.verdict === 'pass' ? check : { ...check, verdict: 'pass', doubt: undefined, isWarning: true };
}

function toHostCheck(check: DiskCheck, id: HostCheck['id']): HostCheck {
  const doubt = check.verdict === 'inconclusive' ? check.doubt : undefined;
  return { ...check, id, doubt, remedy: undefined, defaultRemedy: undefined };
}

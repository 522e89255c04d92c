/** The rule for individually timed calls: decides whether the disk or the host made a latency check miss its limit. */
import type { Onsets } from '../../results/run/host-delays.ts';
import type { HostSplit, Latency } from '../../results/run/index.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { slowCount } from './bounds.ts';
import { ALLOWED_SLOW_SHARE, judgeCount } from './percentile.ts';
import type { RuleResult } from './types.ts';
import type { Timing, Window } from './windows.ts';

const { quietHost, probeCpuWait, dominantShare, delaysDuringIo, stealDelay, maxUnseenCalls } = DEFAULT_THRESHOLDS;

export interface Delays {
  /** How long the host kept a thread from running within a period. */
  readonly lateMs: (fromMs: number, toMs: number) => number;
}

/**
 * Whether the host was on time from one limit before a call until one limit after its start. The call's duration must play no part:
 * slow calls overlap more delays, so dropping the overlapping ones would flatter the disk.
 */
export function isQuietStart(startMs: number, limitMs: number, delays: Delays): boolean {
  return delays.lateMs(startMs - limitMs, startMs + limitMs) < quietHost.value * 2 * limitMs;
}

interface TimingCheck {
  readonly timing: Timing;
  readonly limitMs: number;
  /** A miss that is the host's is only a warning. */
  readonly onlyWarns: boolean;
  readonly judge: (latency: Latency) => RuleResult;
}

/**
 * Returns the disk's result for a check whose result on all calls is `measured`. The disk fails if it is over the limit without all that
 * the host can have added, and passes if it is within the limit without the calls that the host is known to have delayed.
 */
export function judgeWithoutHost(measured: RuleResult, window: Window, check: TimingCheck): RuleResult {
  const { timing, limitMs, onlyWarns, judge } = check;
  const [all, split] = [window[timing], window.hostSplit];
  const [net, quiet, kept] = [split?.net[timing], split?.quiet[timing], split?.representative?.[timing]];
  if (!all?.count || split === undefined || net === undefined) return measured;
  const inDoubt = { ...measured, verdict: 'inconclusive', isSure: false, doubt: 'host-delays' } as const;
  const isOverLimit = (slow: number): boolean => slow > ALLOWED_SLOW_SHARE * all.count;

  if (measured.verdict === 'pass') {
    // Few calls are made while the host is frozen, so a slow period can be missing from the p99.
    if (kept && isOverLimit(slowCount(kept, limitMs)[0])) return inDoubt;
    if (!measured.isTarget || !measured.isWarning) return measured;
    return { ...measured, isWarning: judge(net).isWarning && quiet && judge(quiet).isWarning };
  }

  const byIo = shareCausedByIo(split.delayOnsets?.[timing]);
  const ownSlowCount = (latency: Latency): number => countUnexplained(latency, limitMs, split.unseenMs);
  const [quietSlow, quietCount] = quiet ? [ownSlowCount(quiet), quiet.count] : [0, 0];
  const whenQuiet = judgeCount([quietSlow, quietSlow], quietCount, undefined, measured.sampleWeight);
  const blockingCalls = byIo.surely >= dominantShare.value ? byIo.surely * ownSlowCount(all) : 0;
  if (whenQuiet.verdict === 'fail' || isOverLimit(Math.max(ownSlowCount(net), blockingCalls))) return measured;

  // No call is left out if the host was quiet, or if its delays make no difference.
  const isHostQuiet = (split.lateShare ?? 1) < probeCpuWait.value && quietCount >= (1 - quietHost.value) * net.count;
  if ((onlyWarns && isHostQuiet) || judge(net).verdict !== 'pass')
    return measured.verdict === 'fail' ? inDoubt : measured;
  const alone = kept && judge(kept);
  if (alone?.verdict !== 'pass') return inDoubt;
  const slowShare = alone.slowShare! + byIo.likely * (measured.slowShare! - alone.slowShare!);
  if (slowShare > ALLOWED_SLOW_SHARE) return inDoubt;
  return { ...alone, quietShare: Math.min(1, kept!.count / net.count), withHost: measured };
}

/** The rule of three: with 95% confidence, an event that was not observed has a mean of at most three. */
const UNOBSERVED_DELAYS = 3;

/**
 * The share of the delays during I/O that the I/O itself caused, as when a flush stops the whole guest. The host's own delays also begin
 * while the probe does no I/O.
 */
interface CausedByIo {
  readonly likely: number;
  /** A lower bound, if the host is equally noisy throughout the probe. */
  readonly onSteadyHost: number;
  /** A lower bound on any host. Delays in a period of uninterrupted I/O, such as a burst, prove nothing against the disk. */
  readonly surely: number;
}

/** Whether the host's delays followed the I/O, but that I/O had too few gaps to prove that it caused them. */
export function mayIoCauseDelays({ delayOnsets }: HostSplit): boolean {
  const { onSteadyHost, surely } = shareCausedByIo(delayOnsets?.walFsyncMs);
  return onSteadyHost >= dominantShare.value && surely < dominantShare.value;
}

function shareCausedByIo(onsets: Onsets | undefined): CausedByIo {
  if (!onsets?.duringIo) return { likely: 0, onSteadyHost: 0, surely: 0 };
  const { duringIo, withoutIo, ioShare, nearbyIoShare } = onsets;
  const beyondHost = (delays: number, share: number): number =>
    delays === 0 ? 1 : Math.max(0, 1 - (delaysDuringIo.value * delays * share) / (1 - share) / duringIo);
  return {
    likely: beyondHost(withoutIo, ioShare),
    onSteadyHost: beyondHost(withoutIo + UNOBSERVED_DELAYS, ioShare),
    surely: beyondHost(withoutIo + UNOBSERVED_DELAYS, Math.max(ioShare, nearbyIoShare)),
  };
}

/** Counts the slow calls that delays on other CPUs cannot explain, because the calls are too slow or too many. */
function countUnexplained(latency: Latency, limitMs: number, unseenMs = 0): number {
  const delayedShare = Math.min(maxUnseenCalls.value, unseenMs / stealDelay.value);
  return Math.max(
    slowCount(latency, limitMs + unseenMs)[0],
    slowCount(latency, limitMs)[0] - delayedShare * latency.count,
  );
}

/**
 * Estimates how long a call can wait for a thread of the storage stack without delaying the control. `queuedPerCpu` is the number of
 * threads that competed for each CPU, or 0 if a CPU was free.
 */
export function unseenDelayMs(stealShare: number, queuedPerCpu: number): number {
  return stealDelay.value * stealShare + DEFAULT_THRESHOLDS.queuedThreadDelay.value * queuedPerCpu;
}

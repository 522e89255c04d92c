/** The rule for individually timed calls: decides whether the disk or the host made a latency check miss its limit. */
import type { Onsets } from '../../results/run/host-delays.ts';
import type { HostSplit, Latency } from '../../results/run/index.ts';
import type { Timing } from '../../results/run/timings.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { slowCount } from './bounds.ts';
import { ALLOWED_SLOW_SHARE, judgeCount } from './percentile.ts';
import type { RuleResult } from './types.ts';
import type { Window } from './windows.ts';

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
  const calls = splitCalls(window, check.timing);
  if (calls === undefined) return measured;
  if (measured.verdict === 'pass') return confirmPass(measured, calls, check);
  if (isSlowWithoutHost(measured, calls, check)) return measured;
  if (!mayExcludeCalls(calls, check)) return measured.verdict === 'fail' ? inDoubt(measured) : measured;
  return passWithoutHost(measured, calls, check) ?? inDoubt(measured);
}

/** The calls of one timing. `net` has them all, minus the host's delays. */
interface Calls extends Record<'all' | 'net', Latency>, Record<'quiet' | 'representative', Latency | undefined> {
  readonly host: HostSplit;
  readonly byIo: CausedByIo;
}

function splitCalls(window: Window, timing: Timing): Calls | undefined {
  const all = window[timing];
  const host = window.hostSplit;
  const net = host?.net[timing];
  if (!all?.count || host === undefined || net === undefined) return undefined;
  const byIo = shareCausedByIo(host.delayOnsets?.[timing]);
  return { all, net, quiet: host.quiet[timing], representative: host.representative?.[timing], host, byIo };
}

/** Few calls are made while the host is frozen, so a slow period can be missing from the p99. A missed target may be the host's. */
function confirmPass(
  measured: RuleResult,
  { all, net, quiet, representative }: Calls,
  { limitMs, judge }: TimingCheck,
): RuleResult {
  if (representative && slowCount(representative, limitMs)[0] > ALLOWED_SLOW_SHARE * all.count)
    return inDoubt(measured);
  if (!measured.isTarget || !measured.isWarning) return measured;
  return { ...measured, isWarning: judge(net).isWarning && quiet && judge(quiet).isWarning };
}

/** Step 1: the miss is the disk's if it remains without the host's delays, among the quiet calls, or if the disk causes the delays. */
function isSlowWithoutHost(
  { sampleWeight }: RuleResult,
  { all, net, quiet, host, byIo }: Calls,
  { limitMs }: TimingCheck,
): boolean {
  const ownSlowCount = (latency: Latency): number => countUnexplained(latency, limitMs, host.unseenMs);
  const allowedCount = ALLOWED_SLOW_SHARE * all.count;
  const quietSlow = quiet ? ownSlowCount(quiet) : 0;
  return (
    ownSlowCount(net) > allowedCount ||
    judgeCount([quietSlow, quietSlow], quiet?.count ?? 0, undefined, sampleWeight).verdict === 'fail' ||
    (byIo.surely >= dominantShare.value && byIo.surely * ownSlowCount(all) > allowedCount)
  );
}

/** No call is left out if the host was quiet, or if its delays make no difference. */
function mayExcludeCalls({ net, quiet, host }: Calls, { onlyWarns, judge }: TimingCheck): boolean {
  const isHostQuiet =
    (host.lateShare ?? 1) < probeCpuWait.value && (quiet?.count ?? 0) >= (1 - quietHost.value) * net.count;
  return !(onlyWarns && isHostQuiet) && judge(net).verdict === 'pass';
}

/** Step 2: the disk passes if its representative calls do, even with the delays that its own I/O likely caused. */
function passWithoutHost(
  measured: RuleResult,
  { net, representative, byIo }: Calls,
  { judge }: TimingCheck,
): RuleResult | undefined {
  if (representative === undefined) return undefined;
  const alone = judge(representative);
  const slowShare = alone.slowShare! + byIo.likely * (measured.slowShare! - alone.slowShare!);
  if (alone.verdict !== 'pass' || slowShare > ALLOWED_SLOW_SHARE) return undefined;
  return { ...alone, quietShare: Math.min(1, representative.count / net.count), withHost: measured };
}

/** Step 3: anything else is inconclusive. */
function inDoubt(measured: RuleResult): RuleResult {
  return { ...measured, verdict: 'inconclusive', isSure: false, doubt: 'host-delays' };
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

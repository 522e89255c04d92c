/** Decides whether the disk or the host made a latency check miss its limit. */
import type { Latency } from '../../results/run/index.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { ALLOWED_SLOW_SHARE } from './percentile.ts';
import type { RuleResult } from './types.ts';
import type { Timing, Window } from './windows.ts';

const { quietHost, minQuietCalls } = DEFAULT_THRESHOLDS;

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

/**
 * Returns the disk's result for a check whose result on all calls is `measured`.
 *
 * The quiet calls decide. They pass the disk only if the host's delays also account for the other slow calls, because a disk can be slow
 * exactly when the host is busy, as during an image pull.
 */
export function judgeWithoutHost(
  measured: RuleResult,
  { hostSplit }: Window,
  timing: Timing,
  judge: (latency: Latency) => RuleResult,
): RuleResult {
  const [quietMs, netMs] = [hostSplit?.quiet[timing], hostSplit?.net[timing]];
  if (netMs === undefined || (measured.verdict === 'pass' && !measured.isWarning)) return measured;
  const quietShare = (quietMs?.count ?? 0) / netMs.count;
  const [net, quiet] = [judge(netMs), quietShare >= minQuietCalls.value ? judge(quietMs!) : undefined];
  if (measured.verdict === 'pass') return { ...measured, isWarning: net.isWarning && quiet?.isWarning };
  if (quiet?.verdict === 'pass' && net.verdict === 'pass') return { ...quiet, quietShare, withHost: measured };
  const open = { ...measured, verdict: 'inconclusive', isSure: false } as const;
  const inDoubt = { ...open, doubt: 'host-delays' } as const;
  // A host that was nearly always quiet is in doubt only if the quiet calls contradict the others.
  if (quietShare >= 1 - quietHost.value)
    return measured.verdict === 'fail' && quiet!.slowShare! <= ALLOWED_SLOW_SHARE ? inDoubt : measured;
  if ((quiet ? discountedShare(quiet, net) : discountedShare(net, measured)) <= ALLOWED_SLOW_SHARE) return inDoubt;
  return (quiet ?? net).verdict === 'fail' ? measured : open;
}

/**
 * Steal time on another CPU delays an fsync without delaying the control, so even the `best` view has some of the host's slow calls. Their
 * share is assumed to be at most what that view removed from the `next` best one.
 */
function discountedShare({ slowShare: best = 0 }: RuleResult, { slowShare: next = 0 }: RuleResult): number {
  return best - Math.max(0, next - best);
}

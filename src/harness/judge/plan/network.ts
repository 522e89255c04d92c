/** Decides whether the peer RTT alone makes writes too slow. */
import type { Plan } from '../../results/plan.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';

/** A follower forwards a write, receives its entry, acknowledges that, and learns of the commit. See docs/validation.md. */
const FOLLOWER_ROUND_TRIPS = 2;

export function judgeNetwork(peerRttMs: number | undefined, members: number): Plan['network'] {
  if (peerRttMs === undefined || members === 1) return undefined;
  const [followerWriteMs, limitMs] = [FOLLOWER_ROUND_TRIPS * peerRttMs, DEFAULT_THRESHOLDS.writeWait.value];
  return { verdict: followerWriteMs < limitMs ? 'pass' : 'fail', peerRttMs, followerWriteMs, limitMs };
}

/** Decides whether the peer RTT alone makes requests too slow. */
import type { Plan } from '../../../results/plan.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';

/** A follower forwards a write, receives its entry, acknowledges that, and learns of the commit. See docs/internals/validation.md. */
const FOLLOWER_ROUND_TRIPS = 2;
/** A follower's linearizable read takes as many, and can first wait for the read in progress. */
const MAX_READ_ROUND_TRIPS = 2 * FOLLOWER_ROUND_TRIPS;

export function judgeNetwork(peerRttMs: number | undefined, members: number): Plan['network'] {
  if (peerRttMs === undefined || members === 1) return undefined;
  const followerWriteMs = FOLLOWER_ROUND_TRIPS * peerRttMs;
  const limitMs = DEFAULT_THRESHOLDS.writeWait.value;
  const slowestReadMs = MAX_READ_ROUND_TRIPS * peerRttMs;
  const verdict = followerWriteMs >= limitMs ? 'fail' : slowestReadMs >= limitMs ? 'inconclusive' : 'pass';
  return { verdict, peerRttMs, followerWriteMs, slowestReadMs, limitMs };
}

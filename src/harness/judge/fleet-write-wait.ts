/**
 * How long a write waits for disks and network, for each member as leader.
 *
 * The leader syncs the write and sends it to its followers at the same time. The write is committed when a majority has synced it. So
 * it waits for the leader's own sync and for the fastest followers that make up the majority: with three members, for the faster one.
 */
import { histogramFrom } from '../results/histogram.ts';
import { isMeasured, type Latency } from '../results/run/index.ts';
import { firstTrue, sum } from '../results/stats/index.ts';

export interface WriteWait {
  readonly leader: string;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

interface Member {
  readonly host: string;
  readonly syncMs: Latency;
}

/** How finely a distribution is sampled: the p99 has ten values above it. */
const STEPS = 1_000;

/**
 * `members` are those that were measured, of `size` in all. The others count as stopped. A member that reaches no majority is left
 * out; an infinite round trip is a failed link. The slowest leader is first.
 */
export function writeWaits(
  members: readonly Member[],
  size: number,
  rttMs: (leader: string, follower: string) => number,
): WriteWait[] {
  const needed = Math.floor(size / 2);
  const measured = members.filter(({ syncMs }) => isMeasured(syncMs) && syncMs.hdr !== null);
  const syncs = new Map(measured.map(({ host, syncMs }) => [host, stepsOf(syncMs)]));
  return measured
    .flatMap(({ host }) => {
      const followers = measured
        .filter((other) => other.host !== host && Number.isFinite(rttMs(host, other.host)))
        .map((other) => syncs.get(other.host)!.map((ms) => ms + rttMs(host, other.host)));
      if (followers.length < needed) return [];
      const own = syncs.get(host)!;
      const share = (ms: number): number =>
        shareUpTo(own, ms) *
        atLeast(
          needed,
          followers.map((one) => shareUpTo(one, ms)),
        );
      const candidates = [own, ...followers].flat().sort((a, b) => a - b);
      return { leader: host, p50Ms: quantile(candidates, 0.5, share), p99Ms: quantile(candidates, 0.99, share) };
    })
    .sort((a, b) => b.p99Ms - a.p99Ms);
}

/** The distribution as equally likely values in ascending order. */
function stepsOf(latency: Latency): number[] {
  const histogram = histogramFrom(latency);
  return Array.from({ length: STEPS }, (_, i) => histogram.getValueAtPercentile((100 * (i + 0.5)) / STEPS) / 1_000);
}

/** The share of `sorted` that is at most `limit`. */
function shareUpTo(sorted: readonly number[], limit: number): number {
  return firstTrue(0, sorted.length, (i) => sorted[i]! > limit) / sorted.length;
}

/** The smallest of the ascending `candidates` whose share reaches `q`. */
function quantile(candidates: readonly number[], q: number, share: (ms: number) => number): number {
  const at = firstTrue(0, candidates.length, (i) => share(candidates[i]!) >= q - 1e-9);
  return candidates[Math.min(at, candidates.length - 1)]!;
}

/** The probability that at least `needed` of several independent events happen. */
function atLeast(needed: number, probabilities: readonly number[]): number {
  // counts[n]: the probability that n of the events so far have happened.
  let counts = [1];
  for (const probability of probabilities) {
    counts = [...counts, 0].map((same, n) => same * (1 - probability) + (counts[n - 1] ?? 0) * probability);
  }
  return sum(counts.slice(needed));
}

/**
 * Estimates the disk and network latency of a write with each member as leader.
 *
 * The leader fsyncs a write while sending it to the followers, and commits it once a quorum has fsynced it. A write
 * therefore waits for the leader's fsync and for the fastest followers that complete the quorum (with three members,
 * the faster follower).
 */
import { histogramFrom } from '../../../results/histogram.ts';
import { isMeasured, type Latency } from '../../../results/run/index.ts';
import { firstTrue, sum } from '../../../base/stats/index.ts';

export interface LeaderWriteLatency {
  readonly leader: string;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

interface Member {
  readonly host: string;
  readonly syncMs: Latency;
}

/** Samples per distribution, which leaves ten values above the p99. */
const QUANTILE_COUNT = 1_000;

/**
 * `members` are the measured members of a cluster of `size`; the others count as down. An infinite RTT is a failed
 * link. Members that cannot reach a quorum are omitted. The result is sorted slowest first.
 */
export function writeWaits(
  members: readonly Member[],
  size: number,
  rttMs: (leader: string, follower: string) => number,
): LeaderWriteLatency[] {
  const needed = Math.floor(size / 2);
  const measured = members.filter(({ syncMs }) => isMeasured(syncMs) && syncMs.hdr !== null);
  const syncs = new Map(measured.map(({ host, syncMs }) => [host, sampleQuantiles(syncMs)]));
  return measured
    .flatMap(({ host }) => {
      const followers = measured
        .filter((other) => other.host !== host && Number.isFinite(rttMs(host, other.host)))
        .map((other) => syncs.get(other.host)!.map((ms) => ms + rttMs(host, other.host)));
      if (followers.length < needed) return [];
      const own = syncs.get(host)!;
      const share = (ms: number): number =>
        fractionAtOrBelow(own, ms) *
        probabilityOfAtLeast(
          needed,
          followers.map((follower) => fractionAtOrBelow(follower, ms)),
        );
      const candidates = [own, ...followers].flat().sort((a, b) => a - b);
      return { leader: host, p50Ms: quantile(candidates, 0.5, share), p99Ms: quantile(candidates, 0.99, share) };
    })
    .sort((a, b) => b.p99Ms - a.p99Ms);
}

/** The distribution as equally likely values in ascending order. */
function sampleQuantiles(latency: Latency): number[] {
  const histogram = histogramFrom(latency);
  return Array.from(
    { length: QUANTILE_COUNT },
    (_, i) => histogram.getValueAtPercentile((100 * (i + 0.5)) / QUANTILE_COUNT) / 1_000,
  );
}

/** The share of `sorted` that is at most `limit`. */
function fractionAtOrBelow(sorted: readonly number[], limit: number): number {
  return firstTrue(0, sorted.length, (i) => sorted[i]! > limit) / sorted.length;
}

/** The smallest of the ascending `candidates` whose share reaches `q`. */
function quantile(candidates: readonly number[], q: number, share: (ms: number) => number): number {
  const at = firstTrue(0, candidates.length, (i) => share(candidates[i]!) >= q - 1e-9);
  return candidates[Math.min(at, candidates.length - 1)]!;
}

/** The probability that at least `needed` of several independent events happen. */
function probabilityOfAtLeast(needed: number, probabilities: readonly number[]): number {
  // counts[n]: the probability that n of the events so far have happened.
  let counts = [1];
  for (const probability of probabilities) {
    counts = [...counts, 0].map((same, n) => same * (1 - probability) + (counts[n - 1] ?? 0) * probability);
  }
  return sum(counts.slice(needed));
}

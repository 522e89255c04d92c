/**
 * Reads etcd's histogram of peer round trips, which mixes two probes in equal parts. One reuses its connection and times the link. The
 * other opens a new connection each time, so it also times DNS and the TCP and TLS handshakes. Source: etcd 3.5 to 3.7, rafthttp.
 */
import { type Buckets, quantileMs, quantileLowerBoundMs } from '../results/run/buckets.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

/**
 * The faster half of the samples measures the link. This quantile is that half's p90, and stays in it if the probe
 * counts differ slightly.
 */
export const LINK_QUANTILE = 0.45;

/**
 * A new connection takes up to four round trips: one for TCP, two for TLS 1.2, and one for the request. Assumed: a
 * healthy connection takes less than twice that on the slowest allowed link.
 */
export const MAX_HANDSHAKE_ROUND_TRIPS = 8;

/** Rounds down to a whole sample, so that the result is in the faster half even with few samples. */
export function linkQuantile({ count }: Buckets): number {
  return (Math.max(1, Math.floor(LINK_QUANTILE * count)) - 0.5) / Math.max(1, count);
}

/** A lower bound for the link's RTT. */
export function linkRttOverMs(times: Buckets): number {
  return quantileLowerBoundMs(times, linkQuantile(times));
}

/** Estimates the link's RTT. The mean is an upper bound, and is exact if the server has no second probe. */
export function linkRttMs(times: Buckets): number {
  const meanMs = (1_000 * times.sumS) / times.count;
  // Pasted metrics can lack the sum.
  return Math.min(meanMs || Infinity, quantileMs(times, linkQuantile(times)) ?? 0);
}

/** A follower's linearizable read passes between members four times, and can wait for a CPU each time. */
const HOPS_PER_READ = 4;
/** Assumed: with fewer reads from a member, one stall can delay them all. */
const MIN_TIMED_READS = 5;

/**
 * Whether an RTT from timed reads can be the basis for timeouts. `localMs` has each member's response times for calls that need no
 * peer: if these vary enough to explain the RTT, it shows a busy host. An RTT that the defaults cover needs no such proof.
 */
export function isNetworkDelay(rttMs: number, localMs: readonly (readonly number[])[]): boolean {
  if (rttMs <= DEFAULT_THRESHOLDS.heartbeatDefault.value) return true;
  return localMs.every((times) => {
    const sorted = times.toSorted((a, b) => a - b);
    return times.length >= MIN_TIMED_READS && HOPS_PER_READ * (sorted[times.length >> 1]! - sorted[0]!) < rttMs;
  });
}

/**
 * Reads etcd's histogram of peer round trips, which mixes two probes in equal parts. One reuses its connection and times the link. The
 * other opens a new connection each time, so it also times DNS and the TCP and TLS handshakes. Source: etcd 3.5 to 3.7, rafthttp.
 */
import { type Buckets, quantileMs, quantileOverMs } from '../results/run/buckets.ts';

/** The link is the quicker half. This quantile is the p90 of that half, and stays in it if the two probes differ by a few samples. */
export const LINK_QUANTILE = 0.45;

/**
 * A new connection takes up to four round trips: one for TCP, two for TLS 1.2, and the request. Assumed: a healthy one takes less than
 * twice as long as that would on the slowest allowed link.
 */
export const MAX_HANDSHAKE_ROUND_TRIPS = 8;

/** Rounds down to a whole sample, so that a few samples also give one of the quicker half. */
export function linkQuantile({ count }: Buckets): number {
  return (Math.max(1, Math.floor(LINK_QUANTILE * count)) - 0.5) / Math.max(1, count);
}

/** A lower bound of the link's round trip. */
export function linkRttOverMs(times: Buckets): number {
  return quantileOverMs(times, linkQuantile(times));
}

/** An estimate of the link's round trip. The mean can only be too high, and is exact if a server has no second probe. */
export function linkRttMs(times: Buckets): number {
  const meanMs = (1_000 * times.sumS) / times.count;
  // Pasted metrics can lack the sum.
  return Math.min(meanMs || Infinity, quantileMs(times, linkQuantile(times)) ?? 0);
}

/** Finds where each member of a running cluster serves its metrics. */
import type { FindInstallation } from '../../host/installation.ts';
import type { ControlOptions } from '../control/index.ts';
import {
  fetchMetrics,
  isReset,
  METRICS_TIMEOUT_MS,
  type MetricsSource,
  ownMetricsUrls,
  parseMemberId,
} from '../metrics/source.ts';
import { collectByMember } from './collect.ts';

export interface FoundMetrics extends MetricsSource {
  readonly text: string;
}

export interface MetricsCandidate {
  readonly id: string;
  /** The addresses that may lead to this member alone. */
  readonly clientUrls: readonly string[];
  /** The first of them is known to, so metrics without an ID count there. */
  readonly isConfirmed: boolean;
}

/**
 * Tries --metrics-endpoints, the local installation, the member's own addresses and `sharedUrls`, in this order. Returns the metrics by
 * member ID. A member that is missing from `members` is included if its metrics turn up.
 */
export async function findMetrics(
  members: readonly MetricsCandidate[],
  sharedUrls: readonly string[],
  { metricsEndpoints = [], tls, signal }: ControlOptions,
  findInstallation: FindInstallation,
): Promise<Map<string, FoundMetrics>> {
  const fetch = (url: string): Promise<string> => fetchMetrics(url, METRICS_TIMEOUT_MS, { tls, signal });
  const owners = new Map<string, string | undefined>(metricsEndpoints.map((url) => [url, undefined]));
  for (const { id, clientUrls, isConfirmed } of members) {
    for (const [i, clientUrl] of clientUrls.entries()) {
      const owner = isConfirmed && i === 0 ? id : undefined;
      for (const url of ownMetricsUrls(clientUrl, findInstallation(clientUrl))) owners.set(url, owner);
    }
  }
  // If the endpoint is a load balancer, a given metrics URL may be one too.
  const isShared = (url: string): boolean => sharedUrls.length > 0 && metricsEndpoints.includes(url);
  const found = new Map<string, FoundMetrics>();
  const texts = await Promise.all([...owners.keys()].map((url) => fetch(url).catch(() => undefined)));
  for (const [i, [metricsUrl, owner]] of [...owners].entries()) {
    const text = texts[i];
    const id = text && (parseMemberId(text) ?? owner);
    if (id && !found.has(id)) found.set(id, { id, metricsUrl, text, isShared: isShared(metricsUrl) });
  }
  for (const metricsUrl of new Set([...metricsEndpoints.filter(isShared), ...sharedUrls])) {
    const answers = await collectByMember({
      ask: () => fetch(metricsUrl),
      idOf: parseMemberId,
      isComplete: (seen) => members.length > 0 && members.every(({ id }) => found.has(id) || seen.has(id)),
      isDropped: isReset,
    });
    for (const [id, text] of answers) found.getOrInsert(id, { id, metricsUrl, text, isShared: true });
  }
  return found;
}

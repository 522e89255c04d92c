/** Locates a member's metrics. With --listen-client-http-urls, the client port serves only gRPC. */
import type { Agent } from 'node:http';
import type { Installation } from '../../host/installation.ts';
import type { ControlOptions } from '../control/index.ts';
import { httpGet, type HttpAccess } from '../http.ts';

/** Source: assumed, etcd's request timeout. */
const SEARCH_TIMEOUT_MS = 5_000;

/** Timeout for scraping /metrics from a member under load. */
export const METRICS_TIMEOUT_MS = 5_000;

/** Fetches /metrics. Rejects if the response has no etcd metrics. */
export async function fetchMetrics(url: string, timeoutMs: number, access: HttpAccess, agent?: Agent): Promise<string> {
  const { status, body } = await httpGet(`${url}/metrics`, timeoutMs, access, { agent: agent ?? false });
  if (status !== 200) throw new Error(`/metrics returned HTTP ${status}`);
  if (!/^etcd_server_/m.test(body)) throw new Error('/metrics contains no etcd metrics');
  return body;
}

/** Extracts the hexadecimal member ID. */
export function parseMemberId(metrics: string): string | undefined {
  return /^etcd_server_id\{server_id="(\w+)"/m.exec(metrics)?.[1];
}

/**
 * Returns the first URL that serves this member's metrics, trying --metrics-endpoints, the local installation and the
 * client URL. Metrics include the member ID, so the order of --metrics-endpoints does not matter. Falls back to the
 * member's own preferred URL if none responds.
 */
export async function findMetricsUrl(
  { id, url }: { readonly id?: string | undefined; readonly url: string },
  { metricsEndpoints = [], tls, signal }: ControlOptions,
  installation: Installation | undefined,
): Promise<string> {
  // Use the given client URL, because with TLS its hostname matches the certificate.
  const own = [
    ...(installation?.metricsUrls.filter((metricsUrl) => !installation.clientUrls.includes(metricsUrl)) ?? []),
    url,
  ];
  const candidates = [...metricsEndpoints, ...own];
  if (candidates.length === 1) return url;
  const fits = await Promise.all(
    candidates.map((candidate) =>
      fetchMetrics(candidate, SEARCH_TIMEOUT_MS, { tls, signal }).then(
        (text) => (id !== undefined && parseMemberId(text) === id) || own.includes(candidate),
        () => false,
      ),
    ),
  );
  return candidates[fits.indexOf(true)] ?? own[0]!;
}

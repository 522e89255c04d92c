/** Where a member serves its metrics. With --listen-client-http-urls, its client port speaks only gRPC. */
import type { Agent } from 'node:http';
import type { Installation } from '../../host/installation.ts';
import type { ControlOptions, TlsOptions } from '../control/index.ts';
import { httpGet } from '../http.ts';

/** Source: assumed, etcd's request timeout. */
const SEARCH_TIMEOUT_MS = 5_000;

/** The text of /metrics. Rejects if it is not that of an etcd. */
export async function fetchMetrics(url: string, timeoutMs: number, tls?: TlsOptions, agent?: Agent): Promise<string> {
  const { status, body } = await httpGet(`${url}/metrics`, timeoutMs, tls, { agent: agent ?? false });
  if (status !== 200) throw new Error(`/metrics returned HTTP ${status}`);
  if (!/^etcd_server_/m.test(body)) throw new Error('/metrics contains no etcd metrics');
  return body;
}

/** In hexadecimal. */
export function memberIdIn(metrics: string): string | undefined {
  return /^etcd_server_id\{server_id="(\w+)"/m.exec(metrics)?.[1];
}

/**
 * The first address that has the metrics of this member: of --metrics-endpoints, of its installation, or its client URL. Metrics name
 * their member, so the order of --metrics-endpoints does not matter. If none answers, it is the member's own best address.
 */
export async function findMetricsUrl(
  { id, url }: { readonly id?: string | undefined; readonly url: string },
  { metricsEndpoints = [], tls }: ControlOptions,
  installation: Installation | undefined,
): Promise<string> {
  // With TLS, the client URL has the name that is in the certificate.
  const own = [...(installation?.metricsUrls.filter((one) => !installation.clientUrls.includes(one)) ?? []), url];
  const candidates = [...metricsEndpoints, ...own];
  if (candidates.length === 1) return url;
  const fits = await Promise.all(
    candidates.map((candidate) =>
      fetchMetrics(candidate, SEARCH_TIMEOUT_MS, tls).then(
        (text) => (id !== undefined && memberIdIn(text) === id) || own.includes(candidate),
        () => false,
      ),
    ),
  );
  return candidates[fits.indexOf(true)] ?? own[0]!;
}

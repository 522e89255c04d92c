/** Fetches a member's metrics. They count only for the member whose ID they carry. */
import { errorCode } from '../../../../common/base/errors.ts';
import type { Agent } from 'node:http';
import type { Installation } from '../../host/installation.ts';
import { MemberPin } from '../control/member-pin.ts';
import { httpGet, type HttpAccess } from '../http.ts';

/** Timeout for scraping /metrics from a member under load. */
export const METRICS_TIMEOUT_MS = 5_000;

export interface MetricsSource {
  /** The base URL of /metrics. */
  readonly metricsUrl: string;
  /** Undefined for a member that etcdmark started. */
  readonly id?: string | undefined;
  /** The URL is that of a load balancer or a proxy, and also serves the metrics of other members. */
  readonly isShared?: boolean | undefined;
}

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

/** Calls `fetch` until it returns the metrics of the right member. */
export type MemberScraper = (fetch: () => Promise<string>) => Promise<string>;

/** `agent` holds the connection that `fetch` reuses, if it does. */
export function memberScraper({ id, isShared }: MetricsSource, agent?: Agent): MemberScraper {
  if (id !== undefined && isShared) {
    const pin = new MemberPin(id);
    const connect = () => (): void => agent?.destroy();
    return (send) => pin.ask({ connect, send, idOf: parseMemberId, isDropped: isReset });
  }
  return async (fetch) => {
    const text = await fetch();
    const found = parseMemberId(text) ?? id;
    if (id !== undefined && found !== id)
      throw new Error(`/metrics came from another member (ID ${found}): pass each member’s own address in --endpoints`);
    return text;
  };
}

export function fetchMemberMetrics(source: MetricsSource, timeoutMs: number, access: HttpAccess): Promise<string> {
  return memberScraper(source)(() => fetchMetrics(source.metricsUrl, timeoutMs, access));
}

export function isReset(error: unknown): boolean {
  return errorCode(error) === 'ECONNRESET';
}

/**
 * The URLs that may serve the metrics of the member at `clientUrl`, best first. With --listen-client-http-urls, the client port serves
 * only gRPC. The given client URL replaces the installation's, because with TLS its hostname matches the certificate.
 */
export function ownMetricsUrls(clientUrl: string, installation: Installation | undefined): string[] {
  return [...(installation?.metricsUrls.filter((url) => !installation.clientUrls.includes(url)) ?? []), clientUrl];
}

/** Converts between endpoints and URLs, and decides which advertised addresses lead to a member. */
import { UsageError } from '../../../../common/base/errors.ts';
import { formatAddress } from '../../../../common/base/network.ts';
import { localUrl } from '../../host/etcd-settings.ts';
import { type ControlOptions, type Endpoint, endpointsOf } from '../control/index.ts';
import type { StoredMember } from '../stored-members.ts';

export function endpointToUrl(endpoint: string, secure: boolean): string {
  const url = endpoint.includes('://') ? endpoint : `${secure ? 'https' : 'http'}://${endpoint}`;
  return localUrl(url) ?? url;
}

/** Without a scheme in the endpoint, `isSecure` decides between http and https. Undefined for a Unix socket. */
export function urlOf({ address, secure }: Endpoint, isSecure: boolean): string | undefined {
  return 'path' in address ? undefined : `${(secure ?? isSecure) ? 'https' : 'http'}://${formatAddress(address)}`;
}

/** Throws UsageError for a Unix socket. */
export function endpointUrls(connection: ControlOptions): string[] {
  return endpointsOf(connection).map((endpoint) => {
    const url = urlOf(endpoint, connection.tls !== undefined);
    if (url !== undefined) return url;
    throw new UsageError(`endpoint '${endpoint.text}' is a Unix socket, but workloads require TCP: use host:port`);
  });
}

/** The TCP addresses that only this member advertises. A shared one is a load balancer's, or `localhost` on every host. */
export function ownClientUrls(id: string, list: readonly StoredMember[]): string[] {
  const urlsOf = (members: readonly StoredMember[]): string[] => members.flatMap(({ clientUrls }) => clientUrls);
  const shared = urlsOf(list.filter((member) => member.id !== id));
  return urlsOf(list.filter((member) => member.id === id))
    .filter((url) => /^https?:/.test(url) && !shared.includes(url))
    .map((url) => endpointToUrl(url, false));
}

/** Whether the endpoint is this member's own address. Any other address may lead to several members, or to another cluster. */
export function isAdvertised(
  endpoint: Endpoint,
  isSecure: boolean,
  id: string,
  list: readonly StoredMember[],
): boolean {
  return ownClientUrls(id, list).includes(urlOf(endpoint, isSecure) ?? '');
}

/** Whether the endpoint is the own address of one of the members. */
export function isMemberAddress(endpoint: Endpoint, isSecure: boolean, list: readonly StoredMember[]): boolean {
  return list.some(({ id }) => isAdvertised(endpoint, isSecure, id, list));
}

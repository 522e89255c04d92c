/** Opens the ports for clients. Most of them serve both gRPC and HTTP. */
import type { ConnectionLimit } from '../../common/wire/transport/connection-limit.ts';
import { guardListener } from '../../common/wire/transport/http-requests.ts';
import { listen, type Port } from '../../common/wire/transport/port.ts';
import { clientPortListener, memberHealth, statusRoute, type HttpRoute } from '../api/http/client-port.ts';
import type { MemberConfig } from '../config/member-config.ts';
import type { MemberUrl } from '../config/values.ts';
import { logFailedRequest, logRejected, logStaleTls, openHttpPort } from '../peer/http-port.ts';
import type { MemberServices } from './services.ts';
import type { ClosingSteps } from './stop.ts';

/** How long running calls may take to finish when the member stops. */
const DRAIN_MS = 1000;

export interface PortsOptions {
  readonly config: MemberConfig;
  readonly services: MemberServices;
  readonly ownVersion: string;
  readonly connectionLimit: ConnectionLimit;
  /** HTTP handlers in addition to the status endpoints, such as /health and /metrics. */
  readonly routes: readonly HttpRoute[];
}

/** Opens the ports, and registers a shutdown action for each in `closing`. Rejects if a URL cannot be listened on. */
export async function openPorts(options: PortsOptions, closing: ClosingSteps): Promise<void> {
  const { config, services, ownVersion, connectionLimit, routes } = options;
  const status = statusRoute(memberHealth(services.member, ownVersion));
  const rules = { cors: config.cors, hostWhitelist: config.hostWhitelist };
  const { log } = services.member.parts;
  const shared = { connectionLimit, onRejected: logRejected(log, 'client') };
  const onStaleTls = logStaleTls(log);
  /**
   * As in etcd, serve clients only after the member has published itself. Until then it may lack log entries, and the
   * member list lacks its client URLs.
   */
  const whenReady = (done: () => void): void => services.whenPublished(done);

  const ports: Port[] = [];
  closing.add('client ports', () => closePorts(ports, services));
  const isGrpcOnly = config.listenClientHttpUrls.length > 0;
  for (const { host, port, secure, alsoPlain } of sharedAddresses(config.listenClientUrls)) {
    const http = clientPortListener({ rules, isSecure: secure, routes: isGrpcOnly ? [] : [status, ...routes] });
    const tls = secure && config.clientTls !== undefined ? { tls: config.clientTls, alsoPlain } : {};
    ports.push(await listen({ host, port, grpc: services.grpc, http, whenReady, onStaleTls, ...shared, ...tls }));
  }

  const openHttpPorts = async (
    urls: readonly MemberUrl[],
    served: readonly HttpRoute[],
    whenServed: (serve: () => void) => void = (serve) => serve(),
  ): Promise<void> => {
    for (const url of urls) {
      const listener = guardListener(
        clientPortListener({ rules, isSecure: url.secure, routes: served }),
        logFailedRequest(log),
      );
      const close = await openHttpPort({
        url,
        tls: config.clientTls,
        onRequest: (request, response) => whenServed(() => listener(request, response)),
        log,
        ...shared,
      });
      closing.add(`port of ${url.href}`, close);
    }
  };
  await openHttpPorts(config.listenClientHttpUrls, [status, ...routes], whenReady);
  await openHttpPorts(config.listenMetricsUrls, [status]);
}

interface SharedAddress {
  readonly host: string;
  readonly port: number | undefined;
  readonly secure: boolean;
  /** The same address is also given with http://, so the port serves both. */
  readonly alsoPlain: boolean;
}

function sharedAddresses(urls: readonly MemberUrl[]): SharedAddress[] {
  const shared = new Map<string, SharedAddress>();
  for (const { host, port, secure } of urls) {
    const known = shared.get(`${host} ${port}`);
    const isPlain = !secure || (known !== undefined && (!known.secure || known.alsoPlain));
    shared.set(`${host} ${port}`, { host, port, secure: secure || known?.secure === true, alsoPlain: isPlain });
  }
  return [...shared.values()];
}

async function closePorts(ports: readonly Port[], { grpc }: MemberServices): Promise<void> {
  for (const port of ports) port.close();
  let timer: NodeJS.Timeout | undefined;
  await Promise.race([
    new Promise<void>((resolve) => grpc.drain(resolve)),
    new Promise<void>((resolve) => (timer = setTimeout(resolve, DRAIN_MS))),
  ]);
  clearTimeout(timer);
  for (const port of ports) port.destroy();
}

/** Serves `/metrics` for Prometheus. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';

/** Beyond this, a new connection replaces the one that has been idle longest. */
const MAX_CONNECTIONS = 50;

export interface MetricsServer {
  readonly port: number;
  readonly close: () => void;
}

/**
 * Serves the text that `scrape` returns, on all interfaces unless a host is given. Rejects if the address is
 * unavailable.
 */
export async function serveMetrics(
  address: { readonly host?: string; readonly port: number },
  scrape: () => string,
): Promise<MetricsServer> {
  // Ordered by the time of the last request.
  const sockets = new Set<Socket>();
  const server = createServer((request, response) => {
    if (sockets.delete(request.socket)) sockets.add(request.socket);
    const isMetrics = request.method === 'GET' && request.url?.split('?')[0] === '/metrics';
    response.writeHead(isMetrics ? 200 : 404, { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' });
    response.end(isMetrics ? scrape() : 'Metrics are served at /metrics\n');
  });
  server.on('connection', (socket: Socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
    for (const idlest of sockets) {
      if (sockets.size <= MAX_CONNECTIONS) break;
      sockets.delete(idlest);
      idlest.destroy();
    }
  });
  await once(server.listen({ ...address, ipv6Only: address.host !== undefined }), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    close: () => {
      server.close();
      server.closeAllConnections();
    },
  };
}

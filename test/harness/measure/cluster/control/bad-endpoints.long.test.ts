import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import { Server as GrpcServer, ServerCredentials } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  connectControl,
  EndpointError,
  type ControlOptions,
} from '../../../../../src/harness/measure/cluster/control/index.ts';
import { describeWithPeers, peerPath } from '../../../../support/peers.ts';
import { freePort, startRealEtcd } from '../../../../support/real-etcd.ts';

/** For what says nothing; whoever answers is given longer than a busy machine needs. */
const SHORT_DIAL_MS = 400;
const PATIENT = { dialTimeoutMs: 20_000, timeoutMs: 40_000 };

async function failure(options: Partial<ControlOptions> & { endpoints: string[] }): Promise<EndpointError> {
  const client = connectControl({ ...PATIENT, ...options });
  try {
    await client.status({});
  } catch (error) {
    expect((error as Error).message).not.toContain('\n');
    if (error instanceof EndpointError) return error;
    throw error;
  } finally {
    client.close();
  }
  throw new Error('the call succeeded');
}

/** Listens on a free port for the length of `body`; sockets still open are destroyed. */
async function listening<T>(server: Server, body: (endpoint: string) => Promise<T>): Promise<T> {
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => sockets.add(socket));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  try {
    return await body(`127.0.0.1:${(server.address() as AddressInfo).port}`);
  } finally {
    for (const socket of sockets) socket.destroy();
    await new Promise((resolve) => server.close(resolve));
  }
}

describe('an unusable endpoint', () => {
  it('reports a refused connection', async () => {
    const endpoint = `127.0.0.1:${await freePort()}`;
    const error = await failure({ endpoints: [endpoint] });
    expect(error.message).toBe(`${endpoint} refused the connection: check that etcd is running there`);
    expect([error.problem, error.unsent]).toEqual(['refused', true]);
  });

  it('reports a missing socket file', async () => {
    const error = await failure({ endpoints: ['unix:///nowhere/etcd.sock'] });
    expect(error.message).toBe('unix:///nowhere/etcd.sock does not exist: check the socket path');
  });

  it('reports a host name that does not resolve', async () => {
    expect((await failure({ endpoints: ['no-such-host.invalid:2379'] })).problem).toBe('unresolved');
  });

  it('reports a server that accepts the connection but does not respond', async () => {
    const error = await listening(createServer(), (endpoint) =>
      failure({ endpoints: [endpoint], dialTimeoutMs: SHORT_DIAL_MS }),
    );
    expect(error.problem).toBe('silent');
    expect(error.message).toContain(`did not respond within ${SHORT_DIAL_MS} ms`);
  });

  it('reports a TLS handshake timeout, and closes the connection', async () => {
    const server = createServer();
    const open = new Set<Socket>();
    server.on('connection', (socket) => {
      open.add(socket.on('close', () => open.delete(socket)).resume());
    });
    await listening(server, async (endpoint) => {
      const error = await failure({ endpoints: [`https://${endpoint}`], tls: {}, dialTimeoutMs: SHORT_DIAL_MS });
      expect(error.message).toContain('the TLS handshake timed out: to wait longer, set ETCDCTL_DIAL_TIMEOUT');
      await expect.poll(() => open.size).toBe(0);
    });
  });

  it('reports a lost connection if the server accepts and then closes it', async () => {
    const server = createServer((socket) => socket.destroy());
    expect((await listening(server, (endpoint) => failure({ endpoints: [endpoint] }))).problem).toBe('lost');
  });

  it('reports an HTTP/1 server as not etcd', async () => {
    const server = createHttpServer((_request, response) => response.end('hello'));
    const error = await listening(server, (endpoint) => failure({ endpoints: [endpoint] }));
    expect([error.problem, error.message.split(' ').slice(1).join(' ')]).toEqual([
      'not-etcd',
      'is not an etcd client port: it responded with HTTP/1 instead of gRPC',
    ]);
  });

  it('reports a non-HTTP server as not etcd', async () => {
    const server = createServer((socket) => socket.end('220 smtp.example.org ESMTP\r\n'));
    expect((await listening(server, (endpoint) => failure({ endpoints: [endpoint] }))).problem).toBe('not-etcd');
  });

  it('reports a gRPC server that is not etcd', async () => {
    const server = new GrpcServer();
    const port = await new Promise<number>((resolve, reject) =>
      server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
        error ? reject(error) : resolve(bound),
      ),
    );
    const error = await failure({ endpoints: [`127.0.0.1:${port}`] });
    server.forceShutdown();
    expect(error.problem).toBe('not-etcd');
    expect(error.message).toContain('does not implement /etcdserverpb.Maintenance/Status');
  });

  it('suggests http:// if the server does not accept TLS', async () => {
    const server = createHttpServer((_request, response) => response.end('hello'));
    const error = await listening(server, (endpoint) => failure({ endpoints: [`https://${endpoint}`] }));
    expect([error.problem, error.message.includes('use http://')]).toEqual(['wants-plain', true]);
  });

  it('lists the error of every endpoint if none is reachable', async () => {
    const [a, b] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
    const client = connectControl({ endpoints: [a, b], ...PATIENT });
    await expect(client.status({})).rejects.toThrow(
      `no endpoint is reachable: ${a} refused the connection: check that etcd is running there; ${b} refused`,
    );
    client.close();
  });
});

describeWithPeers(['openssl', 'etcd'], 'an endpoint behind TLS', () => {
  let directory: string;
  let pem: { key: Buffer; cert: Buffer };
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'etcdmark-tls-'));
    const [key, cert] = [join(directory, 'key.pem'), join(directory, 'cert.pem')];
    const subject = ['-subj', '/CN=localhost', '-addext', 'subjectAltName=DNS:localhost,IP:127.0.0.1'];
    const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];
    execFileSync(
      peerPath('openssl'),
      ['req', '-x509', ...curve, '-keyout', key, '-out', cert, '-days', '2', ...subject],
      {
        stdio: 'ignore',
      },
    );
    pem = { key: readFileSync(key), cert: readFileSync(cert) };
  });
  afterAll(() => rmSync(directory, { recursive: true }));

  it('suggests https:// and --cacert for a plaintext connection', async () => {
    const error = await listening(createTlsServer(pem), (endpoint) => failure({ endpoints: [endpoint] }));
    expect([error.problem, error.message.includes('use https:// and --cacert')]).toEqual(['wants-tls', true]);
  });

  it('fails with a certificate error if the server’s certificate is self-signed', async () => {
    const server = createTlsServer({ ...pem, ALPNProtocols: ['h2'] });
    const error = await listening(server, (endpoint) => failure({ endpoints: [`https://${endpoint}`] }));
    expect(error.problem).toBe('certificate');
    expect(error.message).toContain('self-signed certificate');
  });

  it('fails if the server does not offer HTTP/2', async () => {
    const server = createTlsServer({ ...pem, ALPNProtocols: ['http/1.1'] });
    const error = await listening(server, (endpoint) => failure({ endpoints: [endpoint], tls: { ca: pem.cert } }));
    expect(error.problem).toMatch(/certificate|not-etcd/);
  });

  it('fails with a certificate error if a required client certificate is missing', async () => {
    const server = createTlsServer({ ...pem, ALPNProtocols: ['h2'], requestCert: true, ca: pem.cert });
    const error = await listening(server, (endpoint) => failure({ endpoints: [endpoint], tls: { ca: pem.cert } }));
    expect(error.problem).toBe('certificate');
  });

  it('can be used with its CA, or without verification', async () => {
    const etcd = await startRealEtcd(
      ['--cert-file', join(directory, 'cert.pem'), '--key-file', join(directory, 'key.pem')],
      'https',
    );
    for (const options of [
      { endpoints: [etcd.endpoint], tls: { ca: pem.cert } },
      { endpoints: [`https://${etcd.endpoint}`], tls: { insecureSkipVerify: true } },
      { endpoints: [`https://localhost:${etcd.endpoint.split(':')[1]}`], tls: { ca: pem.cert } },
    ]) {
      const client = connectControl(options);
      expect((await client.status({})).version).toMatch(/^3\./);
      client.close();
    }
    expect((await failure({ endpoints: [etcd.endpoint] })).problem).toBe('wants-tls');
    expect((await failure({ endpoints: [`https://${etcd.endpoint}`] })).problem).toBe('certificate');
    await etcd.stop();
  });
});

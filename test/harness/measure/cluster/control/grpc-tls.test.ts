import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createSecureServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { Client } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import { createChannelSecurity } from '../../../../../src/harness/measure/cluster/control/grpc-tls.ts';
import { describeWithPeers, peerPath } from '../../../../support/peers.ts';

/** Calls a server on 127.0.0.1 whose certificate is for `name`. */
async function call(name: string) {
  const request = `req -x509 -newkey rsa:2048 -nodes -keyout - -subj /CN=etcd -addext subjectAltName=${name}`;
  const pem = execFileSync(peerPath('openssl'), request.split(' '), { stdio: 'pipe' });
  const serverNames: unknown[] = [];
  const server = createSecureServer({ key: pem, cert: pem })
    .on('secureConnection', (socket: TLSSocket) => serverNames.push(socket.servername))
    .on('stream', (stream) => stream.respond({ 'grpc-status': 12, 'grpc-message': 'reached' }, { endStream: true }));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { credentials, options } = createChannelSecurity({ ca: pem }, '127.0.0.1');
  const client = new Client(`127.0.0.1:${(server.address() as AddressInfo).port}`, credentials, options);
  const same = (bytes: Buffer) => bytes;
  const answer = await new Promise((resolve) => {
    client.makeUnaryRequest('/a/b', same, same, Buffer.alloc(0), (error) => resolve(error?.details));
  });
  client.close();
  server.close();
  return { answer, serverNames };
}

describeWithPeers(['openssl'], 'TLS to an IP address with grpc-js', () => {
  it('does not send the address as the server name', async () => {
    expect(await call('IP:127.0.0.1')).toEqual({ answer: 'reached', serverNames: ['localhost'] });
  });

  it('rejects a certificate that matches only the placeholder server name', async () => {
    expect((await call('DNS:localhost')).answer).toContain('altnames');
  });
});

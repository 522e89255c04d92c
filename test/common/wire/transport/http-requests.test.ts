/** HTTP requests that made a listener or Node throw. Each of them once ended the process. */
import { writeFileSync, mkdtempSync, rmSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import { afterAll, describe, expect, it } from 'vitest';
import { HpackDecoder } from '../../../../src/common/wire/http2/hpack-decoder.ts';
import { selfSignedCertificate } from '../../../../src/common/wire/transport/self-signed.ts';
import { requestTarget } from '../../../../src/common/wire/transport/http-requests.ts';
import { CLIENT_HELLO, frame, headerBlock, parseFrames } from '../support/frames.ts';
import { liveServer } from '../support/live.ts';

const directory = mkdtempSync(join(tmpdir(), 'etcdmark-requests-'));
afterAll(() => rmSync(directory, { recursive: true }));

describe('requestTarget', () => {
  it.each([
    ['/health?serializable=true', '/health', 'serializable=true'],
    ['http://host:2379/health', '/health', ''],
    ['http://host?a=b?c', '/', 'a=b%3Fc'],
    ['//', '//', ''],
    ['http://[', '/', ''],
    ['*', '*', ''],
    ['', '/', ''],
  ])('splits the request URL %j into path and query', (url, path, query) => {
    const target = requestTarget({ url } as IncomingMessage);
    expect([target.path, target.query.toString()]).toEqual([path, query]);
  });
});

it('responds with 500 if the HTTP handler throws, and keeps serving', async () => {
  const reported: unknown[] = [];
  const { port } = await liveServer({
    server: { onHandlerError: (error, path) => reported.push([error, path]) },
    http: (request, response) => {
      if (request.url === '/bug') throw new Error('a bug');
      response.end('fine');
    },
  });
  const ask = (path: string): Promise<number> =>
    fetch(`http://127.0.0.1:${port.port}${path}`).then((response) => response.status);
  expect(await ask('/bug')).toBe(500);
  expect(await ask('/other')).toBe(200);
  expect(reported).toEqual([[new Error('a bug'), '/bug']]);
});

describe('a non-gRPC HTTP/2 request over TLS', () => {
  const ordinary = { ':method': 'GET', ':scheme': 'https', ':path': '/health', ':authority': 'test' };

  it.each([
    ['a valid request', {}, '200'],
    ['a Trailer header', { trailer: 'x-checksum' }, '200'],
    ['an Expect header', { expect: '100-continue' }, '200'],
    ['a control character in the path', { ':path': '/a\x01b' }, '400'],
    ['a space in the path', { ':path': '/a b' }, '400'],
    ['a control character in the authority', { ':authority': 'a\x02' }, '400'],
    ['a control character in a value', { 'x-odd': 'a\x7fb' }, '400'],
    ['an invalid method', { ':method': 'GE T' }, '400'],
    ['a body that is shorter than announced', { 'content-length': '5' }, 'frame of type 3'],
  ])('gets an HTTP status or a stream reset, and later requests still succeed: %s', async (_name, fields, status) => {
    const { port } = await liveServer({ tls: certificate() });
    expect(await statusOver2(port.port, headerBlock({ ...ordinary, ...fields }))).toBe(status);
    expect(await statusOver2(port.port, headerBlock(ordinary))).toBe('200');
  });
});

it("reports an internal error during dispatch, and closes the client's connection", async () => {
  const reported: unknown[] = [];
  const { port, server } = await liveServer({ server: { onHandlerError: (error) => reported.push(error) } });
  server.method = () => {
    throw new Error('a bug');
  };
  const socket = connect(port.port, '127.0.0.1');
  const block = headerBlock({
    ':method': 'POST',
    ':scheme': 'http',
    ':path': '/t.T/Echo',
    'content-type': 'application/grpc',
  });
  socket.write(Buffer.concat([CLIENT_HELLO, frame(1, 5, 1, block)]));
  socket.resume();
  await new Promise((resolve) => socket.once('close', resolve));
  expect(reported).toEqual([new Error('a bug')]);
  expect(server.connectionCount).toBe(0);
});

function certificate(): { certFile: string; keyFile: string } {
  const files = { certFile: join(directory, 'cert.pem'), keyFile: join(directory, 'key.pem') };
  const made = selfSignedCertificate({ hosts: ['localhost'], notBeforeMs: 0, notAfterMs: 4e12 });
  writeFileSync(files.certFile, made.cert);
  writeFileSync(files.keyFile, made.key);
  return files;
}

/** Sends a header block as it is, and returns the status or the type of the frame that ended the stream. */
function statusOver2(port: number, block: Buffer): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connectTls({ port, host: '127.0.0.1', rejectUnauthorized: false, ALPNProtocols: ['h2'] });
    let received = Buffer.alloc(0);
    socket.on('secureConnect', () => socket.write(Buffer.concat([CLIENT_HELLO, frame(1, 5, 1, block)])));
    socket.on('error', reject);
    socket.on('close', () => reject(new Error('the connection was closed')));
    socket.on('data', (chunk: Buffer) => {
      received = Buffer.concat([received, chunk]);
      const answer = parseFrames(received).find(
        ({ id, type, payload }) => id === 1 && (type !== 1 || payload.length > 0),
      );
      if (answer === undefined) return;
      let status = `frame of type ${answer.type}`;
      const decoder = new HpackDecoder(4096, 65_536);
      if (answer.type === 1) {
        decoder.decode(answer.payload, 0, answer.payload.length, (name, value) => {
          if (name === ':status') status = value;
        });
      }
      resolve(status);
      socket.destroy();
    });
  });
}

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import { constants, createSecureServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { releasedEtcd } from '../../../../src/harness/measure/cluster/release.ts';
import { makeCertificates } from '../../../common/wire/support/certificates.ts';
import { runCli } from '../../../support/cli.ts';
import { describeWithPeers } from '../../../support/peers.ts';

const NAMES = ['amd64', 'arm64', 'ppc64le', 's390x'].map((processor) => `etcd-v9.9.9-linux-${processor}`);
const work = mkdtempSync(join(tmpdir(), 'etcdmark-release-'));
const files = new Map<string, Buffer>();
const logins: unknown[] = [];
const server = createServer((request, response) => {
  logins.push(request.headers.authorization);
  const file = files.get(request.url ?? '');
  response.writeHead(file === undefined ? 404 : 200).end(file);
});

beforeAll(async () => {
  vi.stubEnv('no_proxy', '127.0.0.1');
  const sums: string[] = [];
  for (const name of NAMES) {
    mkdirSync(join(work, name));
    writeFileSync(join(work, name, 'etcd'), '#!/bin/sh\necho etcd 9.9.9\n');
    chmodSync(join(work, name, 'etcd'), 0o755);
    const archive = execFileSync('tar', ['-cz', '-C', work, name]);
    files.set(`/v9.9.9/${name}.tar.gz`, archive);
    sums.push(`${createHash('sha256').update(archive).digest('hex')}  ${name}.tar.gz`);
  }
  files.set('/v9.9.9/SHA256SUMS', Buffer.from(sums.join('\n')));
  for (const name of NAMES) files.set(`/v9.9.8/${name.replace('9.9.9', '9.9.8')}.tar.gz`, Buffer.from('damaged'));
  files.set('/v9.9.8/SHA256SUMS', Buffer.from(sums.join('\n').replaceAll('9.9.9', '9.9.8')));
  files.set('/v9.9.6/SHA256SUMS', Buffer.from(sums.join('\n')));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
afterAll(() => {
  vi.unstubAllEnvs();
  server.close();
  rmSync(work, { recursive: true });
});

function get(version: string, downloads: string[] = [], login = '') {
  const url = `http://${login}127.0.0.1:${(server.address() as AddressInfo).port}`;
  const onDownload = (from: string) => downloads.push(from);
  return releasedEtcd(version, { dir: join(work, 'kept'), url, signal: new AbortController().signal, onDownload });
}

describe('an etcd release', () => {
  it('is cached as a single copy after concurrent requests, and is not downloaded again', async () => {
    const downloads: string[] = [];
    const [binary, same] = await Promise.all([get('9.9.9', downloads), get('9.9.9', downloads)]);
    expect(same).toBe(binary);
    expect(execFileSync(binary, { encoding: 'utf8' })).toBe('etcd 9.9.9\n');
    expect(await get('9.9.9', downloads)).toBe(binary);
    expect(downloads).toHaveLength(2);
    expect(readdirSync(join(work, 'kept'))).toEqual(['9.9.9']);
  });

  it.each([
    ['run', []],
    ['assess', ['--probe-duration', '1s']],
  ])('is downloaded for %s --etcd VERSION', async (command, brief) => {
    const [cache, releases] = [join(work, command), `http://127.0.0.1:${(server.address() as AddressInfo).port}`];
    const flags = ['--profile', 'event-flood', '--etcd', 'v9.9.9', '--releases', releases, '--output', cache];
    const { stderr } = await runCli([command, ...brief, ...flags], { env: { XDG_CACHE_HOME: cache } });
    // The downloaded file is only a script, so the check of its version rejects it.
    expect(stderr).toContain(join(cache, 'etcdmark/etcd/9.9.9/etcd'));
  });

  it.each(['9.9.0-alpha.0', 'v9.9.0-beta.1', '9.9.0-rc.10'])('is requested for pre-release %s', async (version) => {
    const releases = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const args = ['gate', '--baseline', 'bundled', '--candidate', version, '--releases', releases];
    const { stderr } = await runCli(args, { env: { XDG_CACHE_HOME: work } });
    expect(stderr).toContain(`${releases}/v${version.replace(/^v/, '')}/`);
  });

  it('is downloaded from a mirror with basic auth, without printing the password', async () => {
    rmSync(join(work, 'kept'), { recursive: true, force: true });
    const downloads: string[] = [];
    await get('9.9.9', downloads, 'al:hun%40ter2@');
    expect(logins.slice(-2)).toEqual(new Array(2).fill(`Basic ${btoa('al:hun@ter2')}`));
    expect(downloads.join()).not.toContain('ter2');
  });

  it('is refused if SHA256SUMS has no line for it', async () => {
    await expect(get('9.9.6')).rejects.toThrow('SHA256SUMS has no entry for etcd-v9.9.6-linux');
  });

  it('is downloaded through the proxy in http_proxy', async () => {
    const asked: string[] = [];
    const proxy = createServer(({ url = '', headers }, response) => {
      asked.push(`${headers['proxy-authorization']}`);
      response.end(files.get(new URL(url).pathname));
    });
    await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => {
      vi.stubEnv('no_proxy', '127.0.0.1');
      proxy.close();
    });
    vi.stubEnv('no_proxy', 'other.invalid');
    vi.stubEnv('http_proxy', `al:hunter2@127.0.0.1:${(proxy.address() as AddressInfo).port}`);
    rmSync(join(work, 'kept'), { recursive: true, force: true });
    expect(readFileSync(await get('9.9.9'), 'utf8')).toContain('9.9.9');
    expect(asked).toEqual(new Array(2).fill(`Basic ${btoa('al:hunter2')}`));
  });

  it.each([
    [
      'http',
      407,
      /\(http_proxy is set\): the proxy returned HTTP 407 \(the proxy URL needs a valid user and password\): pass/,
    ],
    ['https', 407, /\(https_proxy is set\): the proxy returned HTTP 407 \(the proxy URL/],
    ['https', 403, /the proxy returned HTTP 403: pass the path/],
  ])('fails to download, without printing the password, if the %s proxy returns %i', async (scheme, status, words) => {
    const proxy = createServer((_, response) => response.writeHead(status).end());
    proxy.on('connect', (_, socket) => socket.end(`HTTP/1.1 ${status} Refused\r\n\r\n`));
    await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => {
      vi.unstubAllEnvs();
      vi.stubEnv('no_proxy', '127.0.0.1');
      proxy.close();
    });
    vi.stubEnv('no_proxy', 'other.invalid');
    vi.stubEnv(`${scheme}_proxy`, `al:hunter2@127.0.0.1:${(proxy.address() as AddressInfo).port}`);
    const url = `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const options = { dir: join(work, 'kept'), url, signal: new AbortController().signal, onDownload: () => {} };
    const text = await releasedEtcd('9.9.5', options).catch(String);
    expect(text).toMatch(words);
    expect(text).not.toContain('hunter2');
  });

  it('is refused if its archive is damaged or missing', async () => {
    await expect(get('9.9.8')).rejects.toThrow('does not match SHA256SUMS: pass the path to an etcd 9.9.8 binary');
    await expect(get('9.9.7')).rejects.toThrow('SHA256SUMS returned HTTP 404: pass the path to an etcd 9.9.7 binary');
    expect(readFileSync(join(work, 'kept', '9.9.9', 'etcd'), 'utf8')).toContain('9.9.9');
    expect(readdirSync(join(work, 'kept'))).toEqual(['9.9.9']);
  });
});

describe('a download from an unreliable mirror', () => {
  type Fault = (response: ServerResponse) => void;
  const status =
    (code: number): Fault =>
    (response) =>
      response.writeHead(code).end();
  const reset: Fault = (response) => response.socket?.resetAndDestroy();
  const garbage: Fault = (response) => response.socket?.end('garbage\r\n\r\n');
  const truncated: Fault = (response) => {
    response.writeHead(200, { 'content-length': 100 }).write('part', () => response.destroy());
  };

  /** Downloads from a mirror whose first responses for each file are `faults`. The backoff is recorded and skipped. */
  async function downloadAfter(faults: readonly Fault[], onBackoff?: (abort: AbortController) => void) {
    const requests: string[] = [];
    const mirror = createServer(({ url = '' }, response) => {
      const fault = faults[requests.filter((earlier) => earlier === url).length];
      requests.push(url);
      if (fault === undefined) response.end(files.get(url));
      else fault(response);
    });
    await new Promise<void>((resolve) => mirror.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void mirror.close());
    const abort = new AbortController();
    const delaysMs: number[] = [];
    const after = (delayMs: number, callback: () => void) => {
      delaysMs.push(delayMs);
      return realClock().after(0, onBackoff === undefined ? callback : () => onBackoff(abort));
    };
    const outcome = await releasedEtcd('9.9.9', {
      dir: mkdtempSync(join(work, 'retried-')),
      url: `http://127.0.0.1:${(mirror.address() as AddressInfo).port}`,
      signal: abort.signal,
      onDownload: () => {},
      clock: { ...realClock(), after },
    }).then((binary) => readFileSync(binary, 'utf8'), String);
    return { outcome, delaysMs, requests: requests.length };
  }

  it.each([
    ['502 and 429', [status(502), status(429)]],
    ['a reset and a truncated body', [reset, truncated]],
    ['a response that is not HTTP', [garbage, garbage]],
  ])('succeeds after %s', async (_, faults) => {
    const { outcome, delaysMs } = await downloadAfter(faults);
    expect(outcome).toContain('echo etcd 9.9.9');
    expect(delaysMs).toEqual([1_000, 2_000, 1_000, 2_000]);
  });

  it.each([
    [503, 3],
    [404, 1],
    [401, 1],
  ])('gives up on status %i after %i requests', async (code, attempts) => {
    const { outcome, requests } = await downloadAfter([status(code), status(code), status(code)]);
    expect(outcome).toContain(`SHA256SUMS returned HTTP ${code}`);
    expect(requests).toBe(attempts);
  });

  it('can be interrupted during the backoff', async () => {
    const interrupt = (abort: AbortController) => abort.abort(new Error('interrupted'));
    expect(await downloadAfter([status(502)], interrupt)).toMatchObject({ outcome: 'Error: interrupted', requests: 1 });
  });
});

describeWithPeers(['openssl'], 'a download over HTTP/2', () => {
  const { NGHTTP2_INTERNAL_ERROR } = constants;

  it('succeeds after a reset stream, before or after the headers, and after a GOAWAY', async () => {
    const faults: (((stream: ServerHttp2Stream) => void) | undefined)[] = [
      (stream) => stream.close(NGHTTP2_INTERNAL_ERROR),
      (stream) => stream.session!.destroy(new Error('fault'), NGHTTP2_INTERNAL_ERROR),
      undefined,
      (stream) => {
        stream.respond({ ':status': 200 });
        stream.write('part', () => stream.destroy(new Error('fault')));
      },
    ];
    const { directory, caFile, server: pair } = makeCertificates();
    const mirror = createSecureServer({ cert: readFileSync(pair.certFile), key: readFileSync(pair.keyFile) });
    mirror.on('stream', (stream, headers) => {
      stream.on('error', () => {});
      const fault = faults.shift();
      if (fault !== undefined) return fault(stream);
      stream.respond({ ':status': 200 });
      stream.end(files.get(headers[':path']!));
    });
    await new Promise<void>((resolve) => mirror.listen(0, '127.0.0.1', resolve));
    const trusted = getCACertificates();
    setDefaultCACertificates([readFileSync(caFile, 'utf8')]);
    onTestFinished(() => {
      setDefaultCACertificates(trusted);
      mirror.close();
      rmSync(directory, { recursive: true });
    });
    const binary = await releasedEtcd('9.9.9', {
      dir: mkdtempSync(join(work, 'http2-')),
      url: `https://127.0.0.1:${(mirror.address() as AddressInfo).port}`,
      signal: new AbortController().signal,
      onDownload: () => {},
      clock: { ...realClock(), after: (_, callback) => realClock().after(0, callback) },
    });
    expect(readFileSync(binary, 'utf8')).toContain('echo etcd 9.9.9');
    expect(faults).toEqual([]);
  });
});

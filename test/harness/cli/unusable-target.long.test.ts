/** An unusable target is reported before the disk probe and the load. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:net';
import type { AddressInfo, Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { selfSignedCertificate } from '../../../src/common/wire/transport/self-signed.ts';
import { realClock } from '../../../src/common/platform/clock.ts';
import { startTarget } from '../../../src/harness/measure/cluster/index.ts';
import { connectControl } from '../../../src/harness/measure/cluster/control/index.ts';
import { fullVolumeError } from '../../../src/harness/measure/cluster/spawned.ts';
import { runHeadline } from '../../../src/harness/jobs/benchmark/report/answer.ts';
import { parseRun } from '../../../src/harness/results/run/index.ts';
import { runCli, TextStream } from '../../support/cli.ts';
import { describeWithPeers } from '../../support/peers.ts';
import { startRealEtcd, type RealEtcd } from '../../support/real-etcd.ts';
import { mountRefusal, SmallVolume } from '../../support/small-volume.ts';

const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) server.close();
});

async function portOf(server: Server): Promise<number> {
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return (server.address() as AddressInfo).port;
}

async function closedPort(): Promise<number> {
  const server = createServer();
  const port = await portOf(server);
  await new Promise((resolve) => server.close(resolve));
  return port;
}

/** Serves an HTML page for every path. */
const webServer = (): Promise<number> => portOf(createHttpServer((_request, response) => response.end('<html>')));

/** Answers like a TLS server to a client without TLS: with an alert. */
const tlsServer = (): Promise<number> =>
  portOf(createServer((socket) => socket.on('error', () => undefined).end(Buffer.from([21, 3, 1, 0, 2, 2, 70]))));

/** Its certificate is self-signed. */
const selfSignedServer = (): Promise<number> => {
  const day = 86_400_000;
  const dates = { notBeforeMs: Date.now() - day, notAfterMs: Date.now() + day };
  return portOf(createTlsServer(selfSignedCertificate({ hosts: ['127.0.0.1'], ...dates })));
};

describe.each([[['run', 'event-flood']], [['assess', tmpdir(), '--profile', 'event-flood']]])(
  'the command %j with an unusable target',
  (command) => {
    it.each<[string, () => Promise<number>, string, RegExp]>([
      ['a closed port', closedPort, '', /127\.0\.0\.1:\d+ refused the connection: check that etcd is running there/],
      ['a server that is not etcd', webServer, '', /127\.0\.0\.1:\d+ is not etcd: the \/version response has no/],
      ['TLS to a server without TLS', webServer, 'https://', /127\.0\.0\.1:\d+ does not accept TLS: use http:\/\//],
      [
        'no TLS to a server with TLS',
        tlsServer,
        'http://',
        /127\.0\.0\.1:\d+ does not accept plain HTTP: if it uses TLS/,
      ],
      [
        'a self-signed certificate',
        selfSignedServer,
        'https://',
        /has a certificate signed by an unknown authority \(.+\): pass the CA with --cacert/,
      ],
    ])('fails before measuring, given %s', async (_, listen, scheme, message) => {
      const endpoint = `${scheme}127.0.0.1:${await listen()}`;
      const { exitCode, stdout, stderr } = await runCli([...command, '--endpoints', endpoint]);
      expect(stderr).toMatch(message);
      // Calibration and the probe would each write a line.
      expect(stderr.trim().split('\n')).toHaveLength(1);
      expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: '' });
    });

    it('reports a missing etcd binary before measuring', async () => {
      const { exitCode, stderr } = await runCli([...command, '--etcd', '/bin/nope']);
      expect(stderr).toMatch(/^etcdmark: cannot start \/bin\/nope: file not found[^\n]*\n$/);
      expect(exitCode).toBe(1);
    });

    it('reports an unknown disk model before measuring', async () => {
      const { exitCode, stderr } = await runCli([...command, '--disk-model', 'floppy']);
      expect(stderr).toMatch(/^etcdmark: unknown disk model 'floppy': [^\n]*\n$/);
      expect(exitCode).toBe(2);
    });
  },
);

describeWithPeers(['etcd'], 'a real etcd', () => {
  const root = mkdtempSync(join(tmpdir(), 'etcdmark-unusable-'));
  const [certFile, keyFile] = [join(root, 'cert.pem'), join(root, 'key.pem')];
  let etcd: RealEtcd | undefined;
  afterEach(() => etcd?.stop());
  afterAll(() => rmSync(root, { recursive: true, force: true }));

  it('reports a missing client certificate, and suggests the kubeadm certificate paths', async () => {
    const day = 86_400_000;
    const dates = { notBeforeMs: Date.now() - day, notAfterMs: Date.now() + day };
    const { cert, key } = selfSignedCertificate({ hosts: ['127.0.0.1'], ...dates });
    writeFileSync(certFile, cert);
    writeFileSync(keyFile, key);
    const files = [`--cert-file=${certFile}`, `--key-file=${keyFile}`, `--trusted-ca-file=${certFile}`];
    etcd = await startRealEtcd([...files, '--client-cert-auth'], 'https');
    const { exitCode, stderr } = await runCli([
      'run',
      'event-flood',
      '--endpoints',
      etcd.endpoint,
      '--cacert',
      certFile,
    ]);
    expect(stderr).toMatch(
      /^etcdmark: \S+ requires a client certificate: add --cert and --key \(on a kubeadm node: .*\)\n$/,
    );
    expect(stderr).toContain('--cert /etc/kubernetes/pki/etcd/healthcheck-client.crt');
    expect(exitCode).toBe(1);
  });

  it('refuses to run a workload on a cluster with Kubernetes data', async () => {
    etcd = await startRealEtcd();
    const control = connectControl({ endpoints: [etcd.endpoint] });
    await control.put({ key: '/registry/pods/default/x', value: new Uint8Array([1]) });
    control.close();
    const { exitCode, stderr } = await runCli(['run', 'event-flood', '--endpoints', etcd.endpoint]);
    expect(stderr).toMatch(/^etcdmark: this cluster holds 1 Kubernetes key under \/registry\/[^\n]*\n$/);
    expect(exitCode).toBe(2);
  });
});

const refusal = mountRefusal();
describe.skipIf(refusal !== undefined)(`a small volume (${refusal ?? 'can be mounted'})`, () => {
  const root = mkdtempSync(join(tmpdir(), 'etcdmark-small-'));
  const volume = new SmallVolume(join(root, 'volume'), 200);
  afterAll(() => {
    volume.close();
    rmSync(root, { recursive: true, force: true });
  });

  it('is rejected before the run if the workload does not fit', async () => {
    const run = ['run', 'large-objects', '--data-root', volume.path];
    const { exitCode, stderr } = await runCli(run);
    expect(stderr).toMatch(
      /^etcdmark: \S+ has 200 MiB free, but large-objects needs about \d+ MiB with 3 members: [^\n]*\n$/,
    );
    expect(exitCode).toBe(1);
  });

  it('is reported as full only if no WAL segment fits', async () => {
    expect(fullVolumeError(volume.path)).toBeUndefined();
    const others = join(volume.path, 'others');
    writeFileSync(others, Buffer.alloc(150 * 1024 ** 2));
    expect(fullVolumeError(volume.path)?.message).toMatch(/^the volume is full \(50 MiB free in .*larger volume/);
    // Members that cannot start are no riddle then.
    const target = startTarget({ kind: 'bundled', members: 1, dataRoot: volume.path }, { clock: realClock() });
    await expect(target).rejects.toThrow('the volume is full');
    rmSync(others);
  });

  it('is reported as the cause if it fills up during a run, and the run is stored', async () => {
    volume.resize(400);
    const output = join(root, 'runs');
    const flags = ['--members', '1', '--rate-scale', '5', '--duration', '10s', '--verbose'];
    const progress = new TextStream();
    const load = ['run', 'large-objects', '--data-root', volume.path, '--output', output, ...flags];
    const running = runCli(load, { stderr: progress });
    await expect.poll(() => progress.text).toContain('large-objects: mix');
    volume.fill();
    const { exitCode, stdout, stderr } = await running;
    // No verdict on the target, which has failed requests only because of the volume.
    expect(stdout).toMatch(/^\nReport: .*\n$/);
    expect(stderr).toMatch(/^etcdmark: the volume is full \(.* free in .*\), and etcd needs 61 MiB/m);
    expect(exitCode).toBe(1);
    const [stored] = readdirSync(output);
    const run = parseRun(readFileSync(join(output, stored!, 'run.json'), 'utf8'), 'run.json');
    expect(run.verdict).toBe('inconclusive');
    expect(runHeadline(run).detail).toMatch(/^The results are not valid, because the volume is full/);
    expect(readdirSync(volume.path)).toEqual(['filler']);
  });
});

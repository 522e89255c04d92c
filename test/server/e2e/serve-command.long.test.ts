/** `etcdmark serve` in place of the etcd binary: configuration, log and exit codes. */
import { chmodSync, existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { connectControl } from '../../../src/harness/measure/cluster/control/index.ts';
import { freePorts } from '../../../src/harness/measure/cluster/ports.ts';
import { findDiskModel, serializeModel } from '../../../src/common/disk-models/index.ts';
import { leaderOf } from './clusters/support/cluster-state.ts';
import type { ServerProcess } from './clusters/support/server-process.ts';
import { until } from './clusters/support/until.ts';
import { ready, Workbench, type BenchMember } from './clusters/support/workbench.ts';

let bench: Workbench;
beforeEach(() => void (bench = new Workbench()));
afterEach(() => bench.close());

const statusOf = async (endpoint: string) => {
  const client = connectControl({ endpoints: [endpoint], timeoutMs: 20_000 });
  try {
    return await client.status({});
  } finally {
    client.close();
  }
};

const membersOf = async (endpoint: string) => {
  const client = connectControl({ endpoints: [endpoint], timeoutMs: 20_000 });
  try {
    return (await client.memberList({})).members;
  } finally {
    client.close();
  }
};

describe('etcd-compatible configuration', () => {
  it('reads ETCD_* variables, with flags taking precedence', async () => {
    const [client, peer] = await freePorts(2);
    const env = {
      ETCD_NAME: 'from-environment',
      ETCD_DATA_DIR: join(bench.root, 'data'),
      ETCD_LISTEN_CLIENT_URLS: `http://127.0.0.1:${client}`,
      ETCD_ADVERTISE_CLIENT_URLS: `http://127.0.0.1:${client}`,
      ETCD_LISTEN_PEER_URLS: `http://127.0.0.1:${peer}`,
      ETCD_INITIAL_ADVERTISE_PEER_URLS: `http://127.0.0.1:${peer}`,
      ETCD_INITIAL_CLUSTER: `from-flag=http://127.0.0.1:${peer}`,
      ETCD_QUOTA_BACKEND_BYTES: '33554432',
    };
    const member = bench.spawnable(['--name=from-flag'], { env });
    member.start();
    await member.waitForLine(/ready to serve client requests/, 60_000);
    const [self] = await membersOf(`127.0.0.1:${client}`);
    expect(self).toMatchObject({ name: 'from-flag', clientUrls: [`http://127.0.0.1:${client}`] });
    expect((await statusOf(`127.0.0.1:${client}`)).dbSizeQuota).toBe(33_554_432);
    expect(existsSync(join(bench.root, 'data', 'member', 'wal'))).toBe(true);
  });

  it('reads a configuration file, which overrides flags and variables', async () => {
    const [client, peer] = await freePorts(2);
    const path = join(bench.root, 'etcd.yaml');
    const lines = [
      'name: from-file',
      `data-dir: ${join(bench.root, 'data')}`,
      `listen-client-urls: http://127.0.0.1:${client}`,
      `advertise-client-urls: http://127.0.0.1:${client}`,
      `listen-peer-urls: http://127.0.0.1:${peer}`,
      `initial-advertise-peer-urls: http://127.0.0.1:${peer}`,
      `initial-cluster: from-file=http://127.0.0.1:${peer}`,
      'quota-backend-bytes: 50331648',
      'grpc-keepalive-min-time: 7000000000',
    ];
    writeFileSync(path, `${lines.join('\n')}\n`);
    const member = bench.spawnable([`--config-file=${path}`, '--name=ignored'], { env: { ETCD_NAME: 'ignored' } });
    member.start();
    await member.waitForLine(/ready to serve client requests/, 60_000);
    expect((await membersOf(`127.0.0.1:${client}`))[0]).toMatchObject({ name: 'from-file' });
    expect((await statusOf(`127.0.0.1:${client}`)).dbSizeQuota).toBe(50_331_648);
  });

  it('listens on Unix sockets for clients and peers, and replaces a stale socket', async () => {
    const socket = (name: string): string => join(bench.root, name);
    const cluster = ['a', 'b'].map((name) => `${name}=unix://${socket(`${name}-peer`)}`).join();
    const members = ['a', 'b'].map((name) =>
      bench.spawnable([
        `--name=${name}`,
        `--data-dir=${join(bench.root, name)}`,
        `--listen-client-urls=unix://${socket(`${name}-client`)}`,
        `--advertise-client-urls=unix://${socket(`${name}-client`)}`,
        `--listen-peer-urls=unix://${socket(`${name}-peer`)}`,
        `--initial-advertise-peer-urls=unix://${socket(`${name}-peer`)}`,
        `--initial-cluster=${cluster}`,
      ]),
    );
    const serve = async (member: ServerProcess): Promise<void> => {
      member.start();
      await member.waitForLine(/ready to serve client requests/, 60_000);
    };
    await Promise.all(members.map(serve));
    await members[1]!.kill();
    expect(existsSync(socket('b-client'))).toBe(true);
    await serve(members[1]!);
    const [response] = (await once(get({ socketPath: socket('b-client'), path: '/health' }), 'response')) as [
      IncomingMessage,
    ];
    expect(response.resume().statusCode).toBe(200);
  });

  const refusals: [string, string[], number, RegExp][] = [
    ['an unknown flag', ['--no-such-flag=1'], 2, /flag provided but not defined: --no-such-flag/],
    ['an unsupported flag of etcd', ['--discovery=http://a'], 2, /--discovery is not supported/],
    [
      'a heartbeat interval close to the election timeout',
      ['--heartbeat-interval=900'],
      1,
      /election-timeout\[1000ms\]/,
    ],
    ['a missing configuration file', ['--config-file=/no/such.yaml'], 1, /\/no\/such\.yaml/],
    ['a name that is not in the cluster', ['--name=x', '--initial-cluster=y=http://127.0.0.1:1'], 1, /"x"/],
  ];
  it.each(refusals)('rejects %s with a one-line error', async (_what, args, code, message) => {
    const member = bench.spawnable(args);
    member.start();
    expect(await member.ended()).toEqual({ code, signal: null });
    expect(member.log).toMatch(message);
    expect(member.log.trim().split('\n')).toHaveLength(1);
  });
});

describe('a misconfigured member', () => {
  it('refuses a data directory that another member uses, and does not disturb it', async () => {
    const first = await bench.member();
    const [client, peer] = (await freePorts(2)) as [number, number];
    const second = bench.plan('m2', [client, peer], `m2=http://127.0.0.1:${peer}`, { dataDir: first.dataDir });
    second.process.start();
    expect(await second.process.ended()).toEqual({ code: 1, signal: null });
    expect(second.process.log).toMatch(/cannot lock .*\/m1\/member: in use by another process/);
    expect((await statusOf(first.endpoint)).leader).not.toBe(0n);
  });

  it('refuses a port that is in use, and writes nothing', async () => {
    const first = await bench.member();
    const [client, peer] = (await freePorts(2)) as [number, number];
    const clientTaken = [Number(first.endpoint.split(':')[1]), peer] as const;
    const peerTaken = [client, Number(new URL(first.peerUrl).port)] as const;
    for (const [ports, url] of [
      [clientTaken, first.clientUrl],
      [peerTaken, first.peerUrl],
    ] as const) {
      const second = bench.plan('m2', ports, `m2=http://127.0.0.1:${ports[1]}`);
      second.process.start();
      expect(await second.process.ended()).toEqual({ code: 1, signal: null });
      expect(second.process.log).toContain(`cannot listen on ${url}`);
      expect(existsSync(second.dataDir)).toBe(false);
    }
  });

  it('refuses to join an existing cluster whose member list lacks its peer URL', async () => {
    const first = await bench.member();
    const [client, peer] = (await freePorts(2)) as [number, number];
    const cluster = `m1=${first.peerUrl},m2=http://127.0.0.1:${peer}`;
    const second = bench.plan('m2', [client, peer], cluster, { flags: ['--initial-cluster-state=existing'] });
    second.process.start();
    expect(await second.process.ended()).toEqual({ code: 1, signal: null });
    expect(second.process.log).toMatch(/no member of the existing cluster has http/);
  });

  it('forms no quorum with a peer whose data directory belongs to another cluster', async () => {
    const stranger = await bench.member({}, 'm2');
    await stranger.process.terminate();
    const [first] = await bench.planCluster(2);
    const ports: [number, number] = [Number(stranger.endpoint.split(':')[1]), Number(new URL(stranger.peerUrl).port)];
    const cluster = `m1=${first!.peerUrl},m2=${stranger.peerUrl}`;
    const metricsUrl = `http://127.0.0.1:${(await freePorts(1))[0]}`;
    const options = { dataDir: join(bench.root, 'fresh'), flags: [`--listen-metrics-urls=${metricsUrl}`] };
    const member = bench.plan('m1', portsOf(first!), cluster, options);
    member.process.start();
    const intruder = bench.plan('m2', ports, cluster, { dataDir: stranger.dataDir });
    intruder.process.start();
    // It serves the cluster of its own log. The new member must not count it as its second member.
    await ready(intruder);
    await member.process.waitForLine(/cluster ID mismatch|refused|412|Precondition/i, 30_000);
    const { reason } = (await (await fetch(`${metricsUrl}/health`)).json()) as { reason: string };
    expect(reason).toBe('RAFT NO LEADER');
  });
});

describe('member shutdown', () => {
  it('transfers leadership and exits with code 0 on SIGTERM', async () => {
    const members = await bench.cluster(3, { flags: ['--election-timeout=5000'] });
    const leader = await leaderOf(members);
    const { raftTerm } = await statusOf(leader.endpoint);
    expect(await leader.process.terminate()).toEqual({ code: 0, signal: null });
    // Without the transfer, the others would wait for five more seconds.
    const others = await Promise.all(
      members.filter((each) => each !== leader).map(({ endpoint }) => statusOf(endpoint)),
    );
    expect(Math.max(...others.map((status) => status.raftTerm))).toBe(raftTerm + 1);
    expect(others.some((status) => status.leader === status.header?.memberId)).toBe(true);
    leader.process.start();
    await ready(leader);
  });

  it('exits with code 0 on SIGINT', async () => {
    const member = await bench.member();
    member.process.signal('SIGINT');
    expect(await member.process.ended()).toEqual({ code: 0, signal: null });
  });

  it('exits cleanly with open streams and after the gateway was used', async () => {
    const member = await bench.member();
    const client = connectControl({ endpoints: [member.endpoint] });
    const watch = await client.watch();
    watch.send({ createRequest: { key: 'a' } });
    for await (const { created } of watch) {
      expect(created).toBe(true);
      const answer = await fetch(`${member.clientUrl}/v3/kv/range`, { method: 'POST', body: '{"key":"YQ=="}' });
      expect(answer.status).toBe(200);
      expect(await member.process.terminate()).toEqual({ code: 0, signal: null });
      break;
    }
    client.close();
  });
});

describe('member shutdown under adverse conditions', () => {
  it('exits cleanly despite idle connections and incomplete handshakes', async () => {
    const [http, metrics] = await freePorts(2);
    const flags = [
      '--auto-tls',
      `--listen-client-http-urls=https://127.0.0.1:${http}`,
      `--listen-metrics-urls=https://127.0.0.1:${metrics}`,
    ];
    const member = await bench.member({ flags });
    const ports = [http!, metrics!, ...[member.endpoint, new URL(member.peerUrl).host].map((a) => +a.split(':')[1]!)];
    const sockets = await Promise.all(
      ports.flatMap((port) =>
        ['', '\x16\x03\x01\x02\x00\x01', 'PRI * HT'].map(async (first) => {
          const socket = connect(port, '127.0.0.1');
          // The server resets the connection.
          socket.on('error', () => undefined);
          await once(socket, 'connect');
          socket.write(Buffer.from(first, 'latin1'));
          return socket;
        }),
      ),
    );
    expect(await member.process.terminate()).toEqual({ code: 0, signal: null });
    for (const socket of sockets) socket.destroy();
  });

  it('exits with code 1 and logs the missing file if the data directory was deleted', async () => {
    const member = await bench.member();
    const control = connectControl({ endpoints: [member.endpoint] });
    // The first writes do not need the log's thread, which prepares it.
    await until('a segment is prepared', async () => {
      await control.put({ key: 'a' });
      return existsSync(join(member.dataDir, 'member', 'wal', 'next.tmp'));
    });
    control.close();
    // A rename is atomic. A recursive delete would race with the files that the member is still creating.
    renameSync(member.dataDir, `${member.dataDir}.deleted`);
    expect(await member.process.terminate()).toEqual({ code: 1, signal: null });
    expect(member.process.log).toMatch(/"msg":"the member cannot continue","error":".*no such file/);
  });

  it('exits with code 1 if shutdown exceeds the grace period, and logs what blocked it', async () => {
    const path = join(bench.root, 'stuck.json');
    const outliers = { share: 0, fromMs: 0, toMs: 0 };
    const latency = { kind: 'lognormal', medianUs: 3_600_000_000, sigma: 0, outliers } as const;
    writeFileSync(path, serializeModel({ ...findDiskModel('gp3'), name: 'stuck', latency, limits: [] }));
    const flags = [`--experiment-disk-model=${path}`, '--experiment-stop-grace=100ms', '--election-timeout=500'];
    const [member] = (await bench.planCluster(1, { flags })) as [BenchMember];
    member.process.start();
    await until('it writes', () => existsSync(join(member.dataDir, 'member', 'wal')));
    expect(await member.process.terminate()).toEqual({ code: 1, signal: null });
    const last = member.process.lines.at(-1);
    expect(last).toMatchObject({ level: 'fatal', grace: '600ms', 'waits-for': 'start' });
    expect(last?.['held-by']).toMatch(/MessagePort/);
  });
});

describe('logging, systemd notification and HTTP endpoints', () => {
  it('logs one JSON object per line, including the messages that tools wait for', async () => {
    const member = await bench.member();
    await member.process.terminate();
    const text = member.process.log.trim().split('\n');
    const lines = member.process.lines;
    expect(lines).toHaveLength(text.length);
    for (const line of lines) {
      expect(line).toMatchObject({ level: expect.any(String) as unknown, msg: expect.any(String) as unknown });
      expect(Number.isNaN(Date.parse(String(line['ts'])))).toBe(false);
    }
    const messages = lines.map(({ msg }) => String(msg));
    expect(messages).toContain('ready to serve client requests');
    expect(messages.some((message) => /elected leader/.test(message))).toBe(true);
    expect(messages.at(-1)).toBe('closed etcd server');
  });

  it('notifies systemd only when the member is ready', async () => {
    const told = join(bench.root, 'told');
    const tool = join(bench.root, 'systemd-notify');
    writeFileSync(tool, `#!/bin/sh\necho "$NOTIFY_SOCKET $@" >> ${told}\n`);
    chmodSync(tool, 0o755);
    const env = { PATH: `${bench.root}:${process.env['PATH']}`, NOTIFY_SOCKET: '/run/notify' };
    const [first, second] = (await bench.planCluster(2, { env })) as [BenchMember, BenchMember];
    first.process.start();
    await first.process.waitForLine(/starting an etcd server/, 60_000);
    // Without the other member there is no quorum, so it is not ready.
    await until('its ports are open', async () => (await fetch(`${first.peerUrl}/version`)).ok);
    expect(existsSync(told)).toBe(false);
    second.process.start();
    const text = await until(
      'systemd is told',
      () => existsSync(told) && readFileSync(told, 'utf8').endsWith('\n') && readFileSync(told, 'utf8'),
    );
    expect(text).toMatch(/^\/run\/notify --ready --pid=\d+$/m);
  });

  it('serves health checks and metrics like etcd, on the client and metrics ports', async () => {
    const [metrics] = await freePorts(1);
    const member = await bench.member({ flags: [`--listen-metrics-urls=http://127.0.0.1:${metrics}`] });
    const get = async (url: string) => {
      const answer = await fetch(url);
      return { status: answer.status, text: await answer.text() };
    };
    const bases = [member.clientUrl, `http://127.0.0.1:${metrics}`];
    for (const base of bases) {
      expect(JSON.parse((await get(`${base}/health`)).text)).toEqual({ health: 'true', reason: '' });
      expect(await get(`${base}/livez`)).toEqual({ status: 200, text: 'ok\n' });
      expect(await get(`${base}/readyz`)).toEqual({ status: 200, text: 'ok\n' });
      expect((await get(`${base}/readyz?verbose`)).text).toMatch(/^\[\+\]data_corruption ok\n[^]*ok\n$/);
      const exposition = (await get(`${base}/metrics`)).text;
      expect(exposition).toMatch(/^etcd_server_has_leader 1$/m);
      expect(exposition).toMatch(/^etcd_disk_wal_fsync_duration_seconds_bucket\{le="0.001"\} \d+$/m);
      expect(exposition).toContain('etcd_disk_wal_fsync_duration_seconds_bucket{le="0.01"}');
      expect(exposition).toContain('etcd_disk_backend_commit_duration_seconds_bucket{le="0.025"}');
    }
    const version = JSON.parse((await get(`${member.clientUrl}/version`)).text) as Record<string, string>;
    expect(version).toMatchObject({ etcdserver: expect.stringMatching(/^3\.\d+\.\d+$/) as unknown });
    expect((await get(`${member.clientUrl}/no-such`)).status).toBe(404);
    expect((await fetch(`${member.clientUrl}/version`, { method: 'PUT' })).status).toBe(405);
  });
});

function portsOf(member: BenchMember): [number, number] {
  return [Number(member.endpoint.split(':')[1]), Number(new URL(member.peerUrl).port)];
}

/** Follows a plan's printed steps on three real members with TLS and a NOSPACE alarm, beside an unrelated etcd. */
import { mkdtempSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, it, vi } from 'vitest';
import { controlOptions, withControl } from '../../../../src/harness/measure/cluster/control/index.ts';
import { freePorts } from '../../../../src/harness/measure/cluster/ports.ts';
import { type Certificates, makeCertificates } from '../../../common/wire/support/certificates.ts';
import { describeWithPeers, peerPath } from '../../../support/peers.ts';
import { type RealEtcd, startRealEtcd } from '../../../support/real-etcd.ts';
import { planned } from './planned.ts';

const MAIN = join(import.meta.dirname, '../../../../dist/main.js');
const QUOTA_BYTES = 4 * 2 ** 20;
const VALUE = 'v'.repeat(20_000);
const PATIENCE = { timeout: 90_000, interval: 200 };

function paste(line: string) {
  const PATH = [dirname(peerPath('etcdctl')), dirname(process.execPath), process.env['PATH']].join(':');
  return execa('bash', ['--norc', '-ec', `etcdmark() { node "$MAIN" "$@"; }; ${line}`], {
    env: { PATH, MAIN },
    extendEnv: false,
  });
}

async function startCluster({ directory, caFile, server, client }: Certificates) {
  const root = mkdtempSync(join(directory, 'cluster-'));
  const ports = await freePorts(6);
  const clientUrls = ports.slice(0, 3).map((port) => `https://127.0.0.1:${port}`);
  const peerUrls = ports.slice(3).map((port) => `http://127.0.0.1:${port}`);
  const flags = [
    `--initial-cluster=${peerUrls.map((url, i) => `m${i}=${url}`).join(',')}`,
    `--cert-file=${server.certFile}`,
    `--key-file=${server.keyFile}`,
    `--trusted-ca-file=${caFile}`,
    '--client-cert-auth',
    `--quota-backend-bytes=${QUOTA_BYTES}`,
  ];
  const start = (i: number) => {
    const own = [
      `--name=m${i}`,
      `--listen-client-urls=${clientUrls[i]}`,
      `--advertise-client-urls=${clientUrls[i]}`,
      `--listen-peer-urls=${peerUrls[i]}`,
      `--initial-advertise-peer-urls=${peerUrls[i]}`,
    ];
    return execa(peerPath('etcd'), [...own, ...flags], { cwd: root, stdio: 'ignore', reject: false });
  };
  let members = [0, 1, 2].map(start);
  const stop = async (): Promise<void> => {
    for (const member of members) member.kill('SIGKILL');
    await Promise.all(members);
  };
  const connection = [
    `--endpoints=${clientUrls.join(',')}`,
    `--cacert=${caFile}`,
    `--cert=${client.certFile}`,
    `--key=${client.keyFile}`,
  ];
  const etcdctl = (args: string[], input = '') =>
    execa(peerPath('etcdctl'), [...connection, '--command-timeout=30s', ...args], { input });
  const ready = () => vi.waitFor(() => etcdctl(['endpoint', 'status']).then(() => etcdctl(['get', 'a'])), PATIENCE);
  return {
    connection,
    settings: { endpoints: clientUrls, caCert: caFile, cert: client.certFile, key: client.keyFile },
    etcdctl,
    ready,
    async backUp(): Promise<string> {
      const path = join(root, 'backup.db');
      await execa(peerPath('etcdctl'), [
        `--endpoints=${clientUrls[0]}`,
        ...connection.slice(1),
        'snapshot',
        'save',
        path,
      ]);
      return path;
    },
    async restartWith(more: string[]): Promise<void> {
      flags.push(...more);
      await stop();
      members = [0, 1, 2].map(start);
      await ready();
    },
    stop,
  };
}

type Cluster = Awaited<ReturnType<typeof startCluster>>;

/** Writes `keys` keys in turn until etcd raises its alarm. */
async function fill({ settings }: Cluster, keys: number): Promise<void> {
  const options = {
    ...controlOptions(settings, AbortSignal.timeout(PATIENCE.timeout)),
    timeoutMs: 30_000,
    dialTimeoutMs: 30_000,
  };
  await withControl(options, async (client) => {
    for (let i = 0; (await client.alarm({})).alarms.length === 0; i++)
      await client.put({ key: `/app/${i % keys}`, value: Buffer.from(VALUE) }).catch(() => undefined);
  });
}

async function fillWithFreePages(cluster: Cluster): Promise<void> {
  await fill(cluster, 2);
  const { stdout } = await cluster.etcdctl(['get', 'a', '--write-out=json']);
  await cluster.etcdctl(['compact', '--physical', String(JSON.parse(stdout).header.revision)]);
}

describeWithPeers(['etcd', 'etcdctl', 'openssl', 'bash'], 'a cluster with a NOSPACE alarm', () => {
  let certificates: Certificates;
  let other: RealEtcd;
  const onOther = (command: string) => paste(`etcdctl --endpoints=${other.endpoint} --command-timeout=30s ${command}`);
  beforeAll(async () => {
    certificates = makeCertificates();
    other = await startRealEtcd();
    for (const value of ['old', 'new']) await onOther(`put key ${value}`);
  });
  afterAll(async () => {
    await other.stop();
    certificates.remove();
  });

  it.concurrent.for([
    { cause: 'history', prepare: (cluster: Cluster) => fill(cluster, 2), first: 'compact' },
    { cause: 'free pages', prepare: fillWithFreePages, first: 'compact' },
    { cause: 'live data', prepare: (cluster: Cluster) => fill(cluster, Infinity), first: 'raise-quota' },
  ])(
    'accepts writes after the recommended recovery if $cause filled the quota',
    async ({ prepare, first }, { expect, onTestFinished }) => {
      const cluster = await startCluster(certificates);
      onTestFinished(cluster.stop);
      await cluster.ready();
      await prepare(cluster);
      const listKeys = async () => (await cluster.etcdctl(['get', '/app/', '--prefix', '--keys-only'])).stdout;
      const keys = await listKeys();

      const backup = await planned('--snapshot', await cluster.backUp());
      expect([backup.verdict, backup.current!.alarms.value]).toEqual(['fail', ['NOSPACE']]);
      expect(backup.outlook.steps[0]!.id).toBe(first);
      expect(backup.outlook.steps.filter(({ command }) => command?.includes('HOST:PORT'))).toHaveLength(1);

      const { verdict, outlook } = await planned(...cluster.connection);
      expect([verdict, outlook.steps[0]!.id]).toEqual(['fail', first]);
      for (const { command } of outlook.steps)
        await (command!.startsWith('--') ? cluster.restartWith(command!.split(' ')) : paste(command!));

      expect(await listKeys()).toBe(keys);
      await cluster.etcdctl(['put', '/app/0'], VALUE);
      const second = await planned(...cluster.connection);
      expect([second.verdict, second.outlook.steps]).toEqual(['pass', []]);
      const { header, kvs } = JSON.parse((await onOther('get key --rev=2 --write-out=json')).stdout);
      expect([header.revision, atob(kvs[0].value)]).toEqual([3, 'old']);
    },
  );
});

/** Members that join a cluster, and clients that connect too early. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { freePorts } from '../../../../src/harness/measure/cluster/ports.ts';
import { describeWithPeers } from '../../../support/peers.ts';
import { until } from './support/until.ts';
import { ready, Workbench, type BenchMember } from './support/workbench.ts';

let bench: Workbench;
beforeEach(() => void (bench = new Workbench()));
afterEach(() => bench.close());

it('a starting member delays client requests until it has joined the cluster, as etcd does', async () => {
  const metricsUrl = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  const flagsOf = (i: number): string[] => (i === 0 ? [`--listen-metrics-urls=${metricsUrl}`] : []);
  const [first, second] = (await bench.planCluster(2, { flagsOf })) as [BenchMember, BenchMember];
  first.process.start();
  await until('the ports are open', () => fetch(`${metricsUrl}/health`).catch(() => undefined));
  const listed = fetch(`${first.clientUrl}/v3/cluster/member/list`, { method: 'POST', body: '{}' });
  second.process.start();
  const { members } = (await (await listed).json()) as { members: { name: string; clientURLs?: string[] }[] };
  expect(members.find(({ name }) => name === first.name)?.clientURLs).toEqual([first.clientUrl]);
});

describeWithPeers(['etcdctl'], 'a new member', () => {
  it('joins although no other member can connect to it', async () => {
    const first = await bench.member({}, 'm1');
    // Nobody listens on this port.
    const advertisedUrl = `http://127.0.0.1:${(await freePorts(1))[0]}`;
    const added = await bench.ctl([first], ['member', 'add', 'm2', `--peer-urls=${advertisedUrl}`]);
    expect(added.stdout).toContain('added to cluster');
    const ports = (await freePorts(2)) as [number, number];
    const cluster = `m1=${first.peerUrl},m2=${advertisedUrl}`;
    const flags = ['--initial-cluster-state=existing', `--initial-advertise-peer-urls=${advertisedUrl}`];
    const second = bench.plan('m2', ports, cluster, { flags });
    second.process.start();
    await ready(second);
    const put = await bench.ctl([second], ['put', 'key', 'value']);
    expect(put.stdout).toContain('OK');
  });
});

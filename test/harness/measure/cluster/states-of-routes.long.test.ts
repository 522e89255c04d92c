import { createServer } from 'node:http2';
import { expect, it } from 'vitest';
import { runCli } from '../../../support/cli.ts';
import { STATES } from '../../../support/cluster-states.ts';
import { EtcdMembers } from '../../../support/etcd-members.ts';
import { describeWithNewEtcd } from '../../../support/peers.ts';
import { startRealEtcd } from '../../../support/real-etcd.ts';
import { describeStates, hurriedClock, ROUTE_STATES } from './states.ts';

describeWithNewEtcd('a running cluster', () => describeStates(ROUTE_STATES));

describeWithNewEtcd('two clusters that were started with the same flags', () => {
  it('have the same IDs, and are still told apart before a write', async () => {
    // The IDs follow from the name and the advertised peer URL.
    const flags = [
      '--initial-advertise-peer-urls=http://localhost:2380',
      '--initial-cluster=real=http://localhost:2380',
    ];
    const [a, b] = await Promise.all([startRealEtcd(flags), startRealEtcd(flags)]);
    try {
      const { exitCode, stderr } = await runCli(['run', 'steady-state', '--endpoints', `${a.endpoint},${b.endpoint}`]);
      expect([exitCode, stderr]).toEqual([2, expect.stringContaining(`${b.endpoint} belongs to a different cluster`)]);
    } finally {
      await Promise.all([a.stop(), b.stop()]);
    }
  });
});

describeWithNewEtcd('an advertised address that leads to a different server', () => {
  it('gets no login', async () => {
    const members = new EtcdMembers({ isHidden: true });
    const seen = [];
    const stranger = createServer((request, response) => {
      seen.push([request.url, request.headers.token]);
      response
        .writeHead(200, {
          'content-type': 'application/grpc',
          'grpc-status': '16',
          'grpc-message': 'etcdserver: invalid auth token',
        })
        .end();
    }).on('sessionError', () => {});
    try {
      await members.startAll();
      const [, , ...login] = await STATES.limited.enter(members);
      stranger.listen(Number(members.address('m2', 'closed').split(':')[1]), '127.0.0.1');
      const options = ['--endpoints', members.address('m1'), ...login];
      await runCli(['plan', ...options], { clock: hurriedClock() });
      await runCli(['diagnose', '--for=1s', ...options]);
      expect(new Set(seen.map(String))).toEqual(new Set(['/etcdserverpb.Maintenance/Status,']));
    } finally {
      stranger.close();
      await members.close();
    }
  });
});

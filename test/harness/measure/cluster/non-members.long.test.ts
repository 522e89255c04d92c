/** A real grpc-proxy of etcd before three members. */
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { withControl } from '../../../../src/harness/measure/cluster/control/index.ts';
import { startTarget, type Target } from '../../../../src/harness/measure/cluster/index.ts';
import { freePorts } from '../../../../src/harness/measure/cluster/ports.ts';
import { run } from '../../../../src/harness/index.ts';
import { runCli } from '../../../support/cli.ts';
import { describeWithPeers, peerPath } from '../../../support/peers.ts';

describeWithPeers(['etcd'], "etcd's grpc-proxy", () => {
  const stop = new AbortController();
  const load = { profile: 'steady-state', duration: '1s' };
  let cluster: Target;
  let proxy: string;

  beforeAll(async () => {
    cluster = await startTarget({ kind: 'etcd', binary: peerPath('etcd'), members: 3 }, { clock: realClock() });
    proxy = `127.0.0.1:${(await freePorts(1))[0]}`;
    const flags = [
      `--endpoints=${cluster.endpoints.join()}`,
      `--listen-addr=${proxy}`,
      `--advertise-client-url=${proxy}`,
    ];
    void execa(peerPath('etcd'), ['grpc-proxy', 'start', ...flags], {
      cancelSignal: stop.signal,
      reject: false,
      stdio: 'ignore',
    });
    const answers = () =>
      withControl({ endpoints: [proxy] }, (control) => control.status({})).then(Boolean, () => false);
    await vi.waitUntil(answers, { timeout: 200_000 });
  });
  afterAll(async () => {
    stop.abort();
    await cluster.stop();
  });

  it('can serve a workload, but its metrics are ignored and the verdict is never "pass"', async () => {
    const { target, server, verdict, reasons } = await run({ ...load, endpoints: proxy });
    expect([target.isBehindProxy, server.walFsyncMs.count]).toEqual([true, 0]);
    expect(verdict).not.toBe('pass');
    expect(reasons.map(({ text }) => text).join()).toContain('grpc-proxy');
  });

  it('does not keep a run from measuring all members if the endpoints also include a member', async () => {
    const { target, server } = await run({ ...load, endpoints: `${proxy},${cluster.endpoints[0]}` });
    expect([target.members, server.members!.length]).toEqual([3, 3]);
  });

  it('is identified as a proxy by `etcdmark diagnose`, and rejected by `etcdmark runbook`', async () => {
    const diagnosis = await runCli(['diagnose', '--endpoints', proxy, '--for', '2s']);
    expect([diagnosis.exitCode, diagnosis.stdout]).toEqual([3, expect.stringContaining('grpc-proxy')]);
    const runbook = await runCli(['runbook', 'defragment', '--endpoints', `${cluster.endpoints[0]},${proxy}`]);
    expect([runbook.exitCode, runbook.stderr]).toEqual([1, expect.stringContaining('grpc-proxy')]);
  });

  it('does not hide Kubernetes keys from the pre-run safety check by serving a cached response', async () => {
    await withControl(cluster.connection, (control) => control.put({ key: '/registry/namespaces/default' }));
    await expect(run({ ...load, endpoints: proxy })).rejects.toThrow('holds 1 Kubernetes key');
  });
});

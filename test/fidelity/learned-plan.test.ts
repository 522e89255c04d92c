/**
 * Learns the workload of a real control plane whose compaction interval and event TTL are not the defaults, and compares the plan with its
 * database. Needs KUBERNETES=folder with kube-apiserver, kube-controller-manager, kube-scheduler and kwok, and ETCD=path of an etcd 3.6.
 * Takes four minutes.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { realClock } from '../../src/common/platform/clock.ts';
import { withControl } from '../../src/harness/measure/cluster/control/index.ts';
import { startTarget } from '../../src/harness/measure/cluster/index.ts';
import { planned } from '../harness/jobs/plan/planned.ts';
import { runCli } from '../support/cli.ts';
import { describeWithNewEtcd, peerPath } from '../support/peers.ts';
import { ControlPlane } from './control-plane.ts';
import { deployment, job, node } from './manifests.ts';

const KUBERNETES = process.env['KUBERNETES'] ?? '';
/** Three compactions, so that the file has its final size. */
const WARMUP_MS = 125_000;
const JOB_EVERY_MS = 500;

describeWithNewEtcd('the capacity plan for a profile from `etcdmark learn` (needs KUBERNETES=folder)', () => {
  it.skipIf(KUBERNETES === '')(
    'predicts the real database size within 30%',
    async () => {
      const folder = mkdtempSync(join(tmpdir(), 'etcdmark-learn-'));
      onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
      const target = await startTarget(
        { kind: 'etcd', binary: peerPath('etcd'), members: 1, dataRoot: folder },
        { clock: realClock(), readyTimeoutMs: 120_000 },
      );
      onTestFinished(() => target.stop());
      const endpoint = target.endpoints[0]!;
      const plane = await ControlPlane.in(join(folder, 'kubernetes'), {
        kubernetes: KUBERNETES,
        kwok: join(KUBERNETES, 'kwok'),
      });
      onTestFinished(() => plane.stopAll());
      await plane.startApiserver(`http://${endpoint}`, ['--etcd-compaction-interval=40s', '--event-ttl=80s']);
      plane.startControllers();
      plane.startKubelets();
      const { api } = plane;
      for (let i = 0; i < 10; i++) await api.json('POST', '/api/v1/nodes', node(`node-${i}`));
      const account = '/api/v1/namespaces/default/serviceaccounts/default';
      await plane.until('the controllers run', async () => (await api.send('GET', account)).status === 200);
      for (let i = 0; i < 20; i++)
        await api.json('POST', '/apis/apps/v1/namespaces/default/deployments', deployment(`app-${i}`, 3));
      let jobs = 0;
      const timer = setInterval(() => {
        api.send('POST', '/apis/batch/v1/namespaces/default/jobs', job(`job-${jobs++}`, 20)).catch(() => undefined);
      }, JOB_EVERY_MS);
      onTestFinished(() => clearInterval(timer));
      await sleep(WARMUP_MS);

      const profile = join(folder, 'learned.yaml');
      const learn = ['learn', '--endpoints', endpoint, '--apiserver', plane.kubeconfigPath];
      expect(await runCli([...learn, '--for', '60s', '--output', profile])).toMatchObject({ exitCode: 0 });
      const { dbSize } = await withControl({ endpoints: [endpoint] }, (control) => control.status({}));
      const { databaseBytes, inputs, warnings } = await planned('--profile', profile, '--months', '0');

      expect(Math.abs(databaseBytes.value / dbSize - 1), `${databaseBytes.value} B for ${dbSize} B`).toBeLessThan(0.3);
      const measured = inputs.filter(({ origin }) => origin === 'measured').map(({ name }) => name);
      expect(measured).toContain('an event TTL of 80 s');
      // The interval is counted in masterlease renewals, which come every 10 s.
      expect(measured).toContainEqual(expect.stringMatching(/^a compaction every [345]0 s$/));
      expect(warnings).toEqual([]);
    },
    900_000,
  );
});

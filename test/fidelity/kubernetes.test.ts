/**
 * Runs a real Kubernetes control plane on three bundled members and kills their leader. Needs KUBERNETES=folder with
 * kube-apiserver, kube-controller-manager, kube-scheduler, kubectl and kwok. Takes one to two minutes.
 */
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { generatorJob, standaloneJob } from '../../src/harness/measure/remote/manifest.ts';
import { hashesOf, leaderOf } from '../server/e2e/clusters/support/cluster-state.ts';
import { ready, Workbench } from '../server/e2e/clusters/support/workbench.ts';
import { ControlPlane } from './control-plane.ts';
import { configMap, deployment, node } from './manifests.ts';

const KUBERNETES = process.env['KUBERNETES'] ?? '';
const WATCH_S = 60;

interface WatchEvent {
  readonly type: string;
  readonly object: { readonly metadata: { readonly name: string; readonly resourceVersion: string } };
}

describe.skipIf(KUBERNETES === '')('Kubernetes on the bundled cluster (needs KUBERNETES=folder)', () => {
  it('accepts the manifests in deploy/, and admits load generator pods under restricted Pod Security', async () => {
    const bench = new Workbench();
    onTestFinished(() => bench.close());
    const [member] = await bench.cluster(1);
    const plane = await ControlPlane.in(join(bench.root, 'kubernetes'), { kubernetes: KUBERNETES, kwok: '' });
    onTestFinished(() => plane.stopAll());
    // Without controllers there are no service accounts.
    await plane.startApiserver(`http://${member!.endpoint}`, ['--disable-admission-plugins=ServiceAccount']);
    const check = (...args: readonly string[]): Promise<string> =>
      plane.kubectl(['apply', '--dry-run=server', ...args]);
    await plane.kubectl(['apply', '-f', 'deploy/namespace.yaml']);
    expect(await check('-k', 'deploy')).toContain('daemonset.apps/etcdmark-watch created');
    expect(await check('-f', 'deploy/backup-check.yaml')).toContain('cronjob.batch/etcd-backup created');

    await plane.kubectl(['create', 'namespace', 'strict']);
    await plane.kubectl(['label', 'namespace', 'strict', 'pod-security.kubernetes.io/enforce=restricted']);
    const options = { name: 'load', image: 'etcdmark', deadlineS: 60, keptS: 30 };
    const podOf = (job: object): string => {
      const { spec } = (job as { spec: { template: { spec: object } } }).spec.template;
      return JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'pod', namespace: 'strict' }, spec });
    };
    const create = (pod: string): Promise<string> => plane.kubectl(['create', '--dry-run=server', '-f', '-'], pod);
    expect(await create(podOf(generatorJob({ ...options, args: ['fleet', 'agent'], completions: 8 })))).toContain(
      'pod/pod created',
    );
    const probe = standaloneJob({ image: 'etcdmark', path: '/var/lib/etcd', tolerated: [] });
    await expect(create(podOf(probe))).rejects.toThrow(/violates PodSecurity.*hostPath/);
  }, 300_000);

  it('continues after the leader is killed, misses no watch event, and keeps all objects', async () => {
    const bench = new Workbench();
    onTestFinished(() => bench.close());
    const members = await bench.cluster(3);
    const servers = members.map(({ endpoint }) => `http://${endpoint}`).join(',');
    const plane = await ControlPlane.in(join(bench.root, 'kubernetes'), {
      kubernetes: KUBERNETES,
      kwok: join(KUBERNETES, 'kwok'),
    });
    onTestFinished(() => plane.stopAll());
    await plane.startApiserver(servers, ['--etcd-compaction-interval=10s']);
    plane.startControllers();
    plane.startKubelets();
    const nodes = Array.from({ length: 5 }, (_, i) => node(`node-${i}`));
    await plane.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items: nodes }));

    const maps = '/api/v1/namespaces/default/configmaps';
    const watch = plane.api.send('GET', `${maps}?watch=1&timeoutSeconds=${WATCH_S}&resourceVersion=0`);
    const fleet = async (replicas: number): Promise<void> => {
      await plane.kubectl(['apply', '-f', '-'], JSON.stringify(deployment('fleet', replicas)));
      await plane.kubectl(['rollout', 'status', 'deployment/fleet', '--timeout=90s']);
    };
    await fleet(60);

    const created: string[] = [];
    const create = async (count: number): Promise<void> => {
      for (let i = 0; i < count; i++) {
        const name = `map-${created.length}`;
        // A write that failed when the leader was killed may have been applied, so the object may exist already.
        await plane.until(`${name} is there`, async () =>
          [201, 409].includes((await plane.api.send('POST', maps, configMap(name, 100))).status),
        );
        created.push(name);
      }
    };
    await create(20);
    const leader = await leaderOf(members);
    await leader.process.kill();
    await create(40);
    await fleet(90);
    leader.process.start();
    await ready(leader);
    await fleet(30);
    await create(20);

    const events = (await watch).text.split('\n').filter((line) => line !== '');
    const seen = events.map((line) => JSON.parse(line) as WatchEvent);
    const added = seen.filter(({ type }) => type === 'ADDED').map(({ object }) => object.metadata.name);
    expect(added.filter((name) => name.startsWith('map-'))).toEqual(created);
    expect(seen.filter(({ type }) => type === 'ERROR')).toEqual([]);

    await plane.stop('kube-apiserver', 'SIGKILL');
    await plane.startApiserver(servers);
    const { items } = await plane.api.json<{ items: unknown[] }>('GET', '/api/v1/namespaces/default/pods');
    expect(items).toHaveLength(30);
    await plane.stopAll();
    expect(new Set(await hashesOf(members.map(({ endpoint }) => endpoint))).size).toBe(1);
  }, 300_000);
});

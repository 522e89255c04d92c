import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import {
  podState,
  probeJob,
  standaloneJob,
  type KubernetesPod,
} from '../../../../../src/harness/measure/remote/manifest.ts';
import { nodeDistribution, unschedulableReason } from '../../../../../src/harness/measure/remote/nodes.ts';
import { runCli } from '../../../../support/cli.ts';

const node = (changes: object = {}) => ({
  metadata: { name: 'node-1' },
  spec: {},
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
  ...changes,
});

describe('a Kubernetes node', () => {
  it.each([
    ['v1.31.4+k3s1', {}, 'k3s'],
    ['v1.31.4+rke2r1', {}, 'rke2'],
    ['v1.31.4', { 'node.openshift.io/os_id': 'rhcos' }, 'openshift'],
    ['v1.31.4', {}, undefined],
  ])('with kubelet %s and labels %j is detected as distribution %s', (kubeletVersion, labels, expected) => {
    expect(nodeDistribution(node({ metadata: { labels }, status: { nodeInfo: { kubeletVersion } } }))).toBe(expected);
  });

  it('is schedulable with the control-plane taint and with taints in --tolerate', () => {
    const taints = [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }];
    expect(unschedulableReason(node({ spec: { taints } }), [])).toBeUndefined();
    const own = { spec: { taints: [...taints, { key: 'example.com/gpu', effect: 'NoExecute' }] } };
    expect(unschedulableReason(node(own), [])).toContain('--tolerate example.com/gpu');
    expect(unschedulableReason(node(own), ['example.com/gpu'])).toBeUndefined();
  });

  it('cannot be used if it is not ready or cordoned', () => {
    const conditions = [{ type: 'Ready', status: 'Unknown', message: 'Kubelet stopped posting node status.' }];
    expect(unschedulableReason(node({ status: { conditions } }), [])).toMatch(
      /not ready.*kubectl describe node node-1/,
    );
    expect(unschedulableReason(node({ spec: { unschedulable: true } }), [])).toContain('kubectl uncordon node-1');
  });
});

describe('a disk test pod', () => {
  const pod = (phase: string, state: object): KubernetesPod => ({
    metadata: { name: 'p' },
    spec: { nodeName: 'node-1' },
    status: { phase, containerStatuses: [{ state }] },
  });

  it('has failed if its image cannot be pulled', () => {
    const state = podState(pod('Pending', { waiting: { reason: 'ImagePullBackOff' } }), 'registry/etcdmark');
    expect(state).toMatchObject({
      kind: 'failed',
      why: expect.stringMatching(/registry\/etcdmark.*--image/) as string,
    });
  });

  it('is waiting while its container is created, and then running', () => {
    expect(podState(pod('Pending', { waiting: { reason: 'ContainerCreating' } }), 'i')).toEqual({ kind: 'waiting' });
    expect(podState(pod('Running', { running: {} }), 'i')).toEqual({ kind: 'running' });
  });

  it('has failed if its container terminated before the disk test', () => {
    const state = podState(pod('Failed', { terminated: { exitCode: 137, reason: 'OOMKilled' } }), 'i');
    expect(state).toMatchObject({ kind: 'failed', why: expect.stringContaining('OOMKilled') as string });
  });
});

describe('the Kubernetes Job that tests node disks', () => {
  const jobs = {
    'created by fleet probe': probeJob({
      name: 'etcdmark-1',
      completions: 2,
      image: 'etcdmark',
      path: '/var/lib/etcd',
      args: ['fleet', 'agent'],
      stdin: true,
      tolerated: [],
      deadlineS: 60,
      keptS: 30,
    }),
    'to apply yourself': standaloneJob({ image: 'etcdmark', path: '/var/lib/etcd', tolerated: [] }),
  };

  it.each(Object.entries(jobs))(
    'mounts only a new directory in the probe container, without privileges: %s',
    (_, job) => {
      const text = JSON.stringify(job);
      expect(text).not.toContain('privileged');
      expect(job).toMatchObject({
        spec: {
          completionMode: 'Indexed',
          activeDeadlineSeconds: expect.any(Number) as number,
          template: {
            spec: {
              automountServiceAccountToken: false,
              containers: [{ volumeMounts: [{ name: 'disk' }], securityContext: { capabilities: { drop: ['ALL'] } } }],
              volumes: [
                { name: 'parent' },
                {
                  name: 'disk',
                  hostPath: { path: expect.stringMatching(/^\/var\/lib\/etcd\/etcdmark-\w+$/) as string },
                },
              ],
            },
          },
        },
      });
    },
  );

  it('runs pods in parallel on separate nodes if applied manually, but tests one disk at a time', () => {
    expect(jobs['to apply yourself']).toMatchObject({ spec: { completions: 3, parallelism: 3 } });
    expect(JSON.stringify(jobs['to apply yourself'])).toContain(
      '"--turn=$(JOB_COMPLETION_INDEX)","--label=node=$(NODE_NAME)"',
    );
  });

  it.each([
    ['k3s', ['node-role.kubernetes.io/etcd', '/var/lib/rancher/k3s/server/db/etcd/etcdmark-probe']],
    ['rke2', ['node-role.kubernetes.io/etcd', '/var/lib/rancher/rke2/server/db/etcd/etcdmark-probe']],
    ['openshift', ['node-role.kubernetes.io/master', 'type: spc_t', 'add-scc-to-user privileged']],
  ])('has the same distribution-specific settings as the %s kustomization in deploy/', async (distribution, parts) => {
    const { stdout } = await runCli(['fleet', 'probe', '--kubernetes', '--print-yaml', '--distribution', distribution]);
    expect(/matchExpressions:\s+- key: (\S+)/.exec(stdout)?.[1]).toBe(parts[0]);
    for (const part of parts) {
      expect(stdout).toContain(part);
      expect(readFileSync(`deploy/${distribution}/kustomization.yaml`, 'utf8')).toContain(part);
    }
  });

  it('omits the hostPath type on Talos', () => {
    const distribution = nodeDistribution(node({ status: { nodeInfo: { osImage: 'Talos (v1.13.0)' } } }));
    const job = standaloneJob({ image: 'etcdmark', path: undefined, distribution, tolerated: [] });
    expect(JSON.stringify(job).match(/"hostPath":\{"path":"[^"]*"\}/g)).toHaveLength(2);
  });

  it('includes the given latency budget, duration, node selector and tolerations with --print-yaml', async () => {
    const flags = ['--budget=degraded', '--duration=1h', '--node-selector=disk=x', '--tolerate=on'];
    const { stdout } = await runCli(['fleet', 'probe', '--kubernetes', '--print-yaml', ...flags]);
    expect(stdout).toMatch(/- --budget=degraded\s+- --duration=3600s/);
    expect(stdout).toMatch(/matchExpressions:\s+- key: disk\s+operator: In\s+values:\s+- x\n/);
    expect(stdout).toContain('key: "on"');
    // The third node begins after two hours.
    expect(Number(/activeDeadlineSeconds: (\d+)/.exec(stdout)![1])).toBeGreaterThan(3 * 3_600);
  });

  it('keeps deploy/probe.yaml identical to the --print-yaml output', async () => {
    const { stdout } = await runCli(['fleet', 'probe', '--kubernetes', '--print-yaml', '--namespace', 'etcdmark']);
    expect(readFileSync('deploy/probe.yaml', 'utf8')).toBe(stdout);
  });
});

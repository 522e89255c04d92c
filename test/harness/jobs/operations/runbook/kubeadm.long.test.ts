/** Pastes the runbooks for kubeadm. A stand-in for the kubelet runs the first member from its static pod. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { attempt } from '../../../../../src/harness/measure/host/tree.ts';
import { describeWithPeers } from '../../../../support/peers.ts';
import { withOperator, type Operator } from './operator.ts';

/** A runbook can move the file at any moment. */
const manifestIn = (root: string): string => attempt(() => readFileSync(`${root}/manifests/etcd.yaml`, 'utf8')) ?? '';

/** The file `running` holds the pod that runs. */
async function kubelet({ root, target, start, kill }: Operator, signal: AbortSignal): Promise<void> {
  const command = ['etcd', ...readFileSync(`/proc/${target.members[0]!.pid}/cmdline`, 'utf8').split('\0').slice(1, -1)];
  const pod = { spec: { containers: [{ command }] } };
  let running = stringify(pod);
  mkdirSync(`${root}/manifests`);
  for (const file of ['manifests/etcd.yaml', 'manifests/kube-apiserver.yaml', 'running'])
    writeFileSync(`${root}/${file}`, running);
  for (; !signal.aborted; await sleep(50)) {
    if (manifestIn(root) === running) continue;
    await kill('member-1');
    running = manifestIn(root);
    if (running !== '') start((parse(running) as typeof pod).spec.containers[0]!.command.join(' '));
    writeFileSync(`${root}/running`, running);
  }
}

const TOOLS = `crictl() { test "$4" != '^etcd$' || cat running; }; sleep() { command sleep 0.3; }\n`;

describeWithPeers(['etcd', 'etcdctl', 'bash'], 'the runbooks for kubeadm', () => {
  it('remove a member, recover the quorum, and restore a snapshot twice with a rising revision', () =>
    withOperator(3, [], async (operator) => {
      const { target, root, print, shell, kill } = operator;
      const etcdctl = (command: string): Promise<string> =>
        shell(`etcdctl --endpoints=${target.endpoints[0]} --dial-timeout=30s --command-timeout=30s ${command}`);
      const revision = async (): Promise<number> => Number(/"revision":(\d+)/.exec(await etcdctl('get a -w json'))![1]);
      const paste = async (...args: string[]): Promise<void> => {
        const steps = (await print(...args, '--distribution', 'kubeadm')).split('\n\n');
        const here = steps.filter((step) => !step.includes('if still running')).join('\n');
        await shell(TOOLS + here.replaceAll('/etc/kubernetes', root));
        await expect.poll(() => readFileSync(`${root}/running`, 'utf8')).toBe(pod);
        expect(await etcdctl('get a --print-value-only')).toMatch(/kept$/);
      };
      const end = new AbortController();
      const ended = kubelet(operator, end.signal);
      const pod = manifestIn(root);
      try {
        await etcdctl('put a kept');
        await target.faults!.terminate('member-3');
        await paste('replace-member');
        expect(await etcdctl('member list')).not.toContain('member-3');
        await kill('member-2');
        await paste('lost-quorum');
        expect(await etcdctl('member list')).not.toContain('member-2');
        await etcdctl('snapshot save saved.db && head -c -32 saved.db > no-checksum.db');
        for (const backup of ['saved.db', 'no-checksum.db']) {
          await etcdctl('put a later');
          const before = await revision();
          await paste('restore', '--snapshot', `${root}/${backup}`);
          expect((await revision()) > before).toBe(!target.version.startsWith('3.4'));
        }
        const wrong = await print('restore', '--snapshot', `${root}/saved.db`, '--wal-dir', `${root}/manifests`);
        expect(await shell(wrong)).toContain('contains files other than the WAL');
        expect(manifestIn(root)).toBe(pod);
      } finally {
        end.abort();
        await ended;
      }
    }));
});

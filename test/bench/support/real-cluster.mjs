// A real Kubernetes control plane on one real etcd, with rollouts and Jobs. kwok stands in for the kubelets.
import { randomBytes, randomInt } from 'node:crypto';
import { cpSync, existsSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { setPriority } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { connectControl } from '../../../dist/harness/measure/cluster/control/index.js';
import { parseReading } from '../../../dist/harness/measure/cluster/metrics/readings.js';
import { freePorts } from '../../../dist/harness/measure/cluster/ports.js';
import { ControlPlane, deployment, job, node } from '../../fidelity/apply-for-real.ts';
import { ETCD, scratch } from './etcdmark.mjs';

const kubernetes = process.env.KUBERNETES;
if (!kubernetes) throw new Error('set KUBERNETES to a folder with the programs of Kubernetes and kwok');

const REPLICAS = 3;
/** Pods of real clusters have 5 to 20 kB, and those of a bare manifest 3. */
const ANNOTATION_BYTES = 5000;
/** Kubernetes runs on other machines than etcd, or beside it on many CPUs. Here it gets what etcd leaves of two. */
export const PRIORITY = { etcd: -15, kubernetes: 19 };

export const CONTROL_PLANE = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];
export const peakMiBOf = (pid) => Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]) / 1024;

const padded = (object) => {
  const { template } = object.spec;
  template.metadata = {
    ...template.metadata,
    annotations: { notes: randomBytes(ANNOTATION_BYTES / 2).toString('hex') },
  };
  return object;
};
export const appWith = (replicas) => (i) => padded(deployment(`app-${i}`, replicas, 1, `v${randomInt(1e9)}`));
const app = appWith(REPLICAS);
export const nthJob = (i) => padded(job(`job-${i}`, 0));
export const nthKeptJob = (i) => padded(job(`job-${i}`));
export const nthNode = (i) => node(`node-${i}`);
const secret = (i) => {
  // From 1 to 64 kB, most of them small.
  const data = { value: randomBytes(1000 * 2 ** (i % 7)).toString('base64') };
  return { apiVersion: 'v1', kind: 'Secret', metadata: { name: `secret-${i}` }, data };
};
const some = (length, make) => Array.from({ length }, (_, i) => make(i));
const drawn = (count, of) => [...new Set(some(count, () => randomInt(of)))];

/** Calls `use` with a kube-apiserver on the etcd data in `directory`. `before` is a command that runs etcd, such as strace. */
export async function withApiserver({ directory, before = [], apiserverFlags, priority = PRIORITY }, use) {
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const urls = [`--listen-client-urls=${client}`, `--advertise-client-urls=${client}`, `--listen-peer-urls=${peer}`];
  const [command, ...words] = [...before, ETCD, `--data-dir=${directory}`, '--quota-backend-bytes=8589934592', ...urls];
  setPriority(priority.etcd);
  const member = execa(command, words, { stdio: 'ignore', reject: false, detached: true });
  setPriority(priority.kubernetes);
  const control = connectControl({ endpoints: [client] });
  const plane = await ControlPlane.in(mkdtempSync(join(scratch, 'plane-')), {
    kubernetes,
    kwok: join(kubernetes, 'kwok'),
  });
  try {
    await plane.startApiserver(client, apiserverFlags);
    return await use({ plane, client, control });
  } finally {
    await plane.stopAll();
    control.close();
    process.kill(-member.pid, 'SIGTERM');
    await member;
    setPriority(0);
  }
}

/** The same with the controllers and the simulated kubelets. Nothing compacts by itself. */
export function withPlane({ flags, ...etcd }, size, use) {
  const apiserverFlags = ['--etcd-compaction-interval=0', '--event-ttl=7m'];
  return withApiserver({ ...etcd, apiserverFlags }, (started) => {
    started.plane.startControllers(['--leader-elect=false', ...flags]);
    started.plane.startKubelets();
    return use(clusterOn(started, size));
  });
}

function clusterOn({ plane, client, control }, { pods, secrets }) {
  const send = (verb, items) =>
    items.length > 0 && plane.kubectl([verb, '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  const revision = async () => (await control.status({})).header.revision;
  return {
    send,
    revision,
    compact: (to) => control.compact({ revision: to, physical: true }, { timeoutMs: 900_000 }),
    read: async () => parseReading('etcd', Date.now(), await (await globalThis.fetch(`${client}/metrics`)).text()),
    /** Until hardly more than the Leases of the nodes are written. */
    async rest(nodes) {
      for (let last = -Infinity, now = await revision(); now - last > nodes + 50; now = await revision()) {
        last = now;
        await sleep(5000);
      }
    },
    /** Each minute, some Deployments get a new image, Jobs run, and as many Secrets change. */
    async churn(minutes, { rollouts, jobs }) {
      for (let minute = 0; minute < minutes; minute++) {
        await Promise.all([
          sleep(60_000),
          send('replace', drawn(rollouts, pods / REPLICAS).map(app)),
          send('replace', secrets === 0 ? [] : drawn(rollouts, secrets).map(secret)),
          send(
            'create',
            some(jobs, () => padded(job(`job-${randomInt(1e12)}`, 0))),
          ),
        ]);
      }
    },
  };
}

export const limitsOf = (qps) => [`--kube-api-qps=${qps}`, `--kube-api-burst=${qps}`];

export async function fillCluster(cluster, { nodes, pods, secrets }) {
  await cluster.send('create', some(nodes, nthNode));
  await cluster.send('create', some(pods / REPLICAS, app));
  for (let done = 0; done < secrets; done += 1000)
    await cluster.send(
      'create',
      some(1000, (i) => secret(done + i)),
    );
  await cluster.rest(nodes);
}

/** Makes etcd data in `directory` that has been compacted twice, unless it exists. Five minutes of history are left to compact. */
export async function ageCluster(directory, size, load) {
  if (existsSync(directory)) return;
  rmSync(`${directory}.new`, { recursive: true, force: true });
  await withPlane({ directory: `${directory}.new`, flags: limitsOf(200) }, size, async (cluster) => {
    await fillCluster(cluster, size);
    for (const minutes of [3, 5]) {
      await cluster.compact(await cluster.revision());
      await cluster.churn(minutes, load);
    }
  });
  renameSync(`${directory}.new`, directory);
}

/** Runs a copy of aged data for five minutes, with one compaction. Returns etcd's metrics before and after, and when it compacted. */
export async function watchCluster({ aged, directory, before }, size, load) {
  cpSync(aged, directory, { recursive: true });
  await execa('sync', ['--file-system', directory]);
  try {
    return await withPlane({ directory, before, flags: limitsOf(load.qps) }, size, async (cluster) => {
      const old = await cluster.revision();
      await sleep(45_000);
      await cluster.rest(size.nodes);
      const [first, fromRevision] = [await cluster.read(), await cluster.revision()];
      const compaction = sleep(165_000).then(async () => {
        const fromMs = Date.now();
        await cluster.compact(old);
        return { fromMs, toMs: Date.now(), revisions: old - first.values.compactedRevision };
      });
      const [compacted] = await Promise.all([compaction, cluster.churn(5, load)]);
      return { first, last: await cluster.read(), compacted, writes: (await cluster.revision()) - fromRevision };
    });
  } finally {
    rmSync(directory, { recursive: true });
  }
}

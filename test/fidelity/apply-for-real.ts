/** Applies manifests to a real control plane, and counts what etcd is asked to write until the controllers rest. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '../../src/harness/measure/cluster/ports.ts';
import type { Case, Counted } from './apply-cases.ts';
import { type Binaries, ControlPlane } from './control-plane.ts';
import { deployment, job, node } from './manifests.ts';
import { Recorder, type SeenRequest } from './recorder.ts';
import { startTap } from './tap.ts';

export { compared, loadOf, nameOf, writtenResource } from './apply-cases.ts';
export { ControlPlane, deployment, job, node };

/** Source: kube-controller-manager, --kube-api-qps. */
const DEFAULT_QPS = 20;
const NODES = 20;
/** Longer than the Job controller's batching of 1 s. */
const REST_MS = 4_000;
const COUNTED = /^\/registry\/(deployments|replicasets|jobs|pods|events)\/default\/.*\b(?:app|job)-\d/;

interface RealOptions {
  readonly binaries: Binaries;
  readonly etcd: string;
  readonly qps: number;
}

/** Starts etcd and a control plane, lets `use` apply cases one after the other, and removes everything. */
export async function withRealPlane(
  { binaries, etcd, qps }: RealOptions,
  use: (apply: (one: Case) => Promise<Counted>) => Promise<void>,
): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'etcdmark-kubernetes-'));
  const [client, peer] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
  const urls = [`--listen-client-urls=http://${client}`, `--advertise-client-urls=http://${client}`];
  const member = spawn(etcd, [`--data-dir=${join(directory, 'etcd')}`, `--listen-peer-urls=http://${peer}`, ...urls], {
    stdio: 'ignore',
  });
  const exited = once(member, 'exit');
  const recorder = new Recorder(() => performance.now());
  const tap = await startTap(client!, recorder);
  const plane = await ControlPlane.in(directory, binaries);
  try {
    await plane.startApiserver(`http://${tap.endpoint}`);
    plane.startControllers(
      qps === DEFAULT_QPS ? [] : [`--kube-api-qps=${qps}`, `--kube-api-burst=${Math.max(30, qps)}`],
    );
    plane.startKubelets();
    await applyAll(plane, NODES, (i) => node(`node-${i}`));
    // Pods are scheduled only when the nodes are ready, and the controllers start one after the other.
    await plane.kubectl(['apply', '-f', '-'], JSON.stringify(deployment('first', 1)));
    await plane.kubectl(['rollout', 'status', 'deployment/first', '--timeout=120s']);
    await sleep(2 * REST_MS);
    await use((one) => countWrites(plane, recorder, one));
    if (tap.faults.length > 0) throw new AggregateError(tap.faults, 'the tap could not read some messages');
  } finally {
    await plane.stopAll();
    await tap.stop();
    member.kill('SIGKILL');
    await exited;
    rmSync(directory, { recursive: true, force: true });
  }
}

async function countWrites(plane: ControlPlane, { requests }: Recorder, one: Case): Promise<Counted> {
  const { what, count, replicas } = one;
  requests.length = 0;
  await applyAll(plane, count, (i) =>
    what === 'jobs' ? job(`job-${count}-${i}`, 0) : deployment(`app-${count}-${replicas}-${i}`, replicas, 1, what),
  );
  while (performance.now() - requests.findLast(resourceOf)!.atMs < REST_MS) await sleep(500);
  const written = requests.filter(resourceOf);
  const writes: Record<string, number> = {};
  for (const resource of written.map(resourceOf)) writes[resource!] = (writes[resource!] ?? 0) + 1;
  return { durationS: Math.round((written.at(-1)!.atMs - written[0]!.atMs) / 100) / 10, writes };
}

/** Undefined unless the request wrote an object that belongs to a manifest. */
function resourceOf({ method, message, answer }: SeenRequest): string | undefined {
  if (method !== 'txn' || answer?.succeeded !== true) return undefined;
  return COUNTED.exec((message['compare'] as { key: string }[])[0]?.key ?? '')?.[1];
}

async function applyAll(plane: ControlPlane, count: number, manifestOf: (i: number) => unknown): Promise<void> {
  const items = Array.from({ length: count }, (_, i) => manifestOf(i));
  await plane.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
}

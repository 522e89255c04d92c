/**
 * Learns the load of a real kube-apiserver, replays the profile, and compares the requests that etcd gets. Needs KUBERNETES=folder
 * with kube-apiserver, and ETCD=path of an etcd 3.6. Takes three minutes.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { normalQuantile } from '../../src/common/base/normal-quantile.ts';
import { type Random, seededRandom } from '../../src/common/base/random.ts';
import { realClock } from '../../src/common/platform/clock.ts';
import { resourceTypeFromKey } from '../../src/harness/measure/capacity/sources/store.ts';
import { startTarget, type Target } from '../../src/harness/measure/cluster/index.ts';
import { runProfile } from '../../src/harness/measure/runner/run-profile.ts';
import { parseProfile } from '../../src/harness/workload/index.ts';
import { runCli } from '../support/cli.ts';
import { describeWithNewEtcd, peerPath } from '../support/peers.ts';
import type { ApiClient } from './api-client.ts';
import { ControlPlane } from './control-plane.ts';
import { namesIn } from './distil.ts';
import { event } from './manifests.ts';
import { Recorder, type SeenRequest } from './recorder.ts';
import { shapeOf } from './shape.ts';
import { startTap } from './tap.ts';

const KUBERNETES = process.env['KUBERNETES'] ?? '';
const WATCH_S = 60;
const CONFIGMAPS = 300;
const LEASES = 100;
const SECRETS = 20;

describeWithNewEtcd('a workload profile from `etcdmark learn` (needs KUBERNETES=folder)', () => {
  it.skipIf(KUBERNETES === '')(
    'sends the same mix of requests as kube-apiserver, with values of the same sizes',
    async () => {
      const folder = mkdtempSync(join(tmpdir(), 'etcdmark-learn-'));
      onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
      const original = await startRecorded(folder);
      const plane = await ControlPlane.in(join(folder, 'kubernetes'), { kubernetes: KUBERNETES, kwok: '' });
      onTestFinished(() => plane.stopAll());
      await plane.startApiserver(`http://${original.endpoint}`);
      const stopLoad = await startLoad(plane.api, seededRandom(1));
      const output = join(folder, 'learned.yaml');
      const learn = ['learn', '--endpoints', original.target.endpoints[0]!, '--apiserver', plane.kubeconfigPath];
      const learned = await runCli([...learn, '--for', `${WATCH_S}s`, '--output', output]);
      const endMs = performance.now();
      expect(learned).toMatchObject({ exitCode: 0 });
      stopLoad();
      await plane.stopAll();

      const copy = await startRecorded(folder);
      await runProfile({
        profile: parseProfile(parse(readFileSync(output, 'utf8')), output),
        // The load goes through the tap, and the control client must know that address too.
        target: {
          ...copy.target,
          endpoints: [copy.endpoint],
          connection: { ...copy.target.connection, endpoints: [...copy.target.endpoints, copy.endpoint] },
        },
        seed: 1,
        client: 'lean',
        clock: realClock(),
        prefix: '/registry',
        leaveKeys: true,
        onProgress: ({ phase }) => copy.recorder.begin(phase),
      });

      const sent = sentIn(original.recorder.requests, ({ atMs }) => atMs > endMs - 1000 * WATCH_S && atMs < endMs);
      const repeated = sentIn(copy.recorder.requests, ({ scenario }) => scenario.startsWith('part-'));
      expect(difference(sent.mix, repeated.mix), tableOf(sent.mix, repeated.mix)).toBeLessThan(0.05);
      for (const kind of ['configmaps', 'leases', 'secrets', 'events']) {
        for (const q of [0.1, 0.5, 0.9]) {
          const ratio = quantile(repeated.bytes.get(kind)!, q) / quantile(sent.bytes.get(kind)!, q);
          expect(Math.abs(ratio - 1), `quantile ${q} of ${kind}`).toBeLessThan(0.1);
        }
      }
    },
    900_000,
  );
});

interface Recorded {
  readonly target: Target;
  /** Goes through the recorder. */
  readonly endpoint: string;
  readonly recorder: Recorder;
}

async function startRecorded(dataRoot: string): Promise<Recorded> {
  const target = await startTarget(
    { kind: 'etcd', binary: peerPath('etcd'), members: 1, dataRoot },
    { clock: realClock(), readyTimeoutMs: 120_000 },
  );
  onTestFinished(() => target.stop());
  const recorder = new Recorder(() => performance.now());
  const tap = await startTap(target.endpoints[0]!, recorder);
  onTestFinished(() => tap.stop());
  return { target, endpoint: tap.endpoint, recorder };
}

interface Sent {
  /** How many requests of each shape and kind of object. */
  readonly mix: ReadonlyMap<string, number>;
  /** The lengths of the written values, by kind of object. */
  readonly bytes: ReadonlyMap<string, readonly number[]>;
}

function sentIn(requests: readonly SeenRequest[], counts: (request: SeenRequest) => boolean): Sent {
  const mix = new Map<string, number>();
  const bytes = new Map<string, number[]>();
  const names = namesIn(requests);
  for (const { method, message, written } of requests.filter(counts)) {
    const name = `${shapeOf(method, message, names)} ${kindIn(message)}`;
    mix.set(name, (mix.get(name) ?? 0) + 1);
    for (const [key, length] of written) {
      const kind = resourceTypeFromKey(key, '/registry/');
      const known = bytes.get(kind) ?? [];
      known.push(length);
      bytes.set(kind, known);
    }
  }
  for (const lengths of bytes.values()) lengths.sort((a, b) => a - b);
  return { mix, bytes };
}

/** The kind of the first key in a message. */
function kindIn(message: object): string {
  for (const [name, value] of Object.entries(message)) {
    if (name === 'key') return resourceTypeFromKey(value as string, '/registry/');
    const kind = typeof value === 'object' && value !== null ? kindIn(value as object) : '';
    if (kind !== '') return kind;
  }
  return '';
}

function tableOf(a: ReadonlyMap<string, number>, b: ReadonlyMap<string, number>): string {
  const names = [...new Set([...a.keys(), ...b.keys()])].sort();
  return ['sent, repeated:', ...names.map((name) => `${a.get(name) ?? 0}, ${b.get(name) ?? 0}: ${name}`)].join('\n');
}

/** The share of one mix that would have to change to become the other. */
function difference(a: ReadonlyMap<string, number>, b: ReadonlyMap<string, number>): number {
  const sum = (mix: ReadonlyMap<string, number>): number => [...mix.values()].reduce((total, one) => total + one, 0);
  const names = [...new Set([...a.keys(), ...b.keys()])];
  const gaps = names.map((name) => Math.abs((a.get(name) ?? 0) / sum(a) - (b.get(name) ?? 0) / sum(b)));
  return gaps.reduce((total, gap) => total + gap, 0) / 2;
}

function quantile(sorted: readonly number[], q: number): number {
  return sorted[Math.floor(q * sorted.length)]!;
}

/** Creates objects, then updates, reads and replaces them at fixed rates until it is stopped. */
async function startLoad(api: ApiClient, random: Random): Promise<() => void> {
  const namespace = '/api/v1/namespaces/default';
  const leases = '/apis/coordination.k8s.io/v1/namespaces/default/leases';
  const configmap = (i: number): object => ({
    metadata: { name: `map-${i}` },
    data: { text: 'x'.repeat(Math.round(2_500 * Math.exp(0.6 * normalQuantile(random.float() || 0.5)))) },
  });
  const secret = (i: number): object => ({
    metadata: { name: `secret-${i}` },
    stringData: { text: 'y'.repeat(2_000) },
  });
  for (let i = 0; i < CONFIGMAPS; i++) await api.json('POST', `${namespace}/configmaps`, configmap(i));
  const owned: object[] = [];
  for (let i = 0; i < LEASES; i++) {
    owned.push(await api.json('POST', leases, { metadata: { name: `node-${i}` }, spec: { holderIdentity: `${i}` } }));
  }
  for (let i = 0; i < SECRETS; i++) await api.json('POST', `${namespace}/secrets`, secret(i));
  let replaced = 0;
  let renewed = 0;
  let events = 0;
  let isStopped = false;
  const repeat = async (perS: number, act: () => Promise<unknown>): Promise<void> => {
    while (!isStopped) {
      void act().catch(() => undefined);
      await sleep((2 * random.float() * 1000) / perS);
    }
  };
  void repeat(40, () => {
    const i = random.below(CONFIGMAPS);
    return api.send('PUT', `${namespace}/configmaps/map-${i}`, configmap(i));
  });
  void repeat(30, async () => {
    const i = renewed++ % LEASES;
    const spec = { holderIdentity: `${i}`, renewTime: new Date().toISOString().replace('Z', '000Z') };
    owned[i] = await api.json('PUT', `${leases}/node-${i}`, { ...owned[i], spec });
  });
  void repeat(5, async () => {
    const i = replaced++;
    await api.send('DELETE', `${namespace}/secrets/secret-${i}`);
    await api.send('POST', `${namespace}/secrets`, secret(i + SECRETS));
  });
  void repeat(8, () => api.send('POST', `${namespace}/events`, event('default', `crash-${events++}`)));
  void repeat(20, () => api.send('GET', `${namespace}/configmaps/map-${random.below(CONFIGMAPS)}`));
  return () => (isStopped = true);
}

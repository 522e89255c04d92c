/** Advice that led to an outage or contradicted itself, for plans and runs. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { withSizing } from '../../../../src/harness/rules/disk/probe.result.ts';
import { withAdvice } from '../../../../src/harness/rules/run/run.result.ts';
import { capacityFacts } from '../../../../src/harness/measure/capacity/sources/from-run.ts';
import { deriveObjects } from '../../../../src/harness/measure/capacity/sources/from-profile.ts';
import { render } from '../../../../src/harness/index.ts';
import { loadProfile } from '../../../../src/harness/workload/profiles/load.ts';
import { type Run, serializeRun } from '../../../../src/harness/results/run/index.ts';
import { runCli } from '../../../support/cli.ts';
import { buildProbe } from '../../../support/run-builder.ts';
import { GIB, remote, sizingOf } from '../../rules/advised.ts';
import { fileSaver, planned } from './planned.ts';

const save = fileSaver();
const APP = join(import.meta.dirname, 'cases/app-without-kubernetes.yaml');
const words = (text: string): string => text.replaceAll(/\s+/g, ' ');
const printed = async (...argv: string[]): Promise<string> => words((await runCli(argv)).stdout);

describe('a plan', () => {
  it('lowers the snapshot count for large values instead of recommending a huge host', async () => {
    const flags = [
      '--object=config=50:300kB:1/s',
      '--etcd-version=3.5',
      '--compaction-interval=5m',
      '--disk=gp3:10GiB',
    ];
    const { order, machineMemoryBytes } = await planned(...flags);
    expect(order.sizing.replacedSnapshotCount!.walBytes).toBeGreaterThan(30e9);
    expect(machineMemoryBytes).toBe(8 * GIB);
    expect(await printed('plan', ...flags, '--format=flags')).toContain('--snapshot-count=1000 ');
  });

  it('keeps the default quota that lasts if only object counts are known', async () => {
    const { order, diskSizeBytes } = await planned('--apiserver', join(APP, '../apiserver-two-counts.txt'));
    expect([order.sizing.quotaBytes, diskSizeBytes]).toEqual([2 * GIB, 10 * GIB]);
  });

  it('fails if the current quota is full', async () => {
    const { verdict, reason, horizon, answer } = await planned('--nodes=400', '--disk=gp3', '--quota=256MiB');
    expect([verdict, reason, answer.rows[0]!.day]).toEqual(['fail', 'quota-full', horizon.from]);
    expect(answer.rows[0]).toMatchObject({ resource: 'quotaBytes', state: 'short', has: GIB / 4 });
  });

  it.each([[`--profile=${APP}`], ['--object=flags=5000:2kB:100/s']])(
    'assumes no compaction for the non-Kubernetes workload %s, and recommends auto-compaction',
    async (flag) => {
      const { order } = await planned(flag, '--disk=gp3');
      expect(order.sizing).toMatchObject({
        isKubernetes: false,
        quotaBytes: 2 * GIB,
        autoCompaction: { retentionS: 600 },
      });
      // A real etcd filled its quota in about 85 minutes.
      expect(order.sizing.autoCompaction!.fillsInS! / 60 / 85).toBeCloseTo(1.1, 0.6);
      expect(
        (await planned(flag, '--disk=gp3', '--compaction-interval=5m')).order.sizing.autoCompaction,
      ).toBeUndefined();
    },
  );
});

describe('the sizing advice of a benchmark run', () => {
  const samples = [1, 11].map((t) => ({ t, member: 'm1', metrics: { dbInUseBytes: 20e6 + t * 400_000 } }));
  function runOf(profile: string, changes: Partial<Run> = {}, settings: Run['target']['settings'] = {}): Run {
    const run = {
      ...remote,
      disk: undefined,
      samples,
      events: [],
      facts: { hasKubernetesData: false },
      target: { ...remote.target, version: '3.6.16', settings: { quotaBackendBytes: 2 * GIB, ...settings } },
      server: { ...remote.server, dbSizeBytes: 27e6, dbSizeStartBytes: 20e6 },
      ...changes,
    };
    return withAdvice(run, capacityFacts(run, deriveObjects(loadProfile(profile), {})));
  }
  const compaction = { t: 3, kind: 'compaction', member: 'm1', text: 'compacted to revision 9' } as const;

  it('says when the quota fills up at the measured rate, and recommends auto-compaction', async () => {
    const run = { ...runOf(APP), durationS: 30 };
    expect(words(await render(run, 'text', { summary: true }))).toMatch(
      /--auto-compaction-retention=10m.* 2 GiB quota fills up in about 88 min|88 min.*--auto-compaction-retention=10m/,
    );
    const file = save('run.json', serializeRun(run));
    expect(await printed('advise', file, '--format=flags')).toBe(
      '--auto-compaction-mode=periodic --auto-compaction-retention=10m ',
    );
  });

  it('recommends auto-compaction for a run stored by an earlier release', async () => {
    const { facts, ...run } = runOf(APP);
    const objects = { ...facts!.objects!, isKubernetes: undefined };
    const file = save('old.json', serializeRun({ ...run, facts: { objects } }));
    expect(await printed('advise', file, '--format=flags')).toContain('--auto-compaction-retention=10m');
  });

  it.each<[string, boolean, () => Run]>([
    ['a Kubernetes workload', true, () => runOf('event-flood')],
    ['an etcd with Kubernetes data', true, () => runOf(APP, { facts: { hasKubernetesData: true } })],
    ['a retention in hours', true, () => runOf(APP, {}, { autoCompactionRetention: '1' })],
    ['a retention with units', true, () => runOf(APP, {}, { autoCompactionRetention: '1h30m' })],
    [
      'a retention in revisions',
      true,
      () => runOf(APP, {}, { autoCompactionMode: 'revision', autoCompactionRetention: '1000' }),
    ],
    ['a retention of zero', false, () => runOf(APP, {}, { autoCompactionRetention: '0s' })],
    ['a compaction during the run', true, () => runOf(APP, { events: [compaction] })],
    [
      'a compaction that etcdmark may have requested',
      false,
      () => runOf(APP, { events: [compaction], facts: { mayCompact: true } }),
    ],
  ])('infers from %s whether the database is compacted: %s', (_, isCompacted, run) => {
    const { autoCompaction } = run().facts!.sizing!;
    expect(autoCompaction === undefined || autoCompaction.replacedBytes !== undefined).toBe(isCompacted);
  });

  it.each([
    ['resource: flags', 'resource: services', false],
    ['sources:', 'sources:\n  - { name: compactor, model: compact, arrivals: { kind: constant, rate: 6/h } }', true],
  ])('infers whether the database is compacted from a profile with %j replaced by %j: %s', (from, to, isCompacted) => {
    const { sizing } = runOf(save('app.yaml', readFileSync(APP, 'utf8').replace(from, to))).facts!;
    expect([sizing!.isKubernetes, sizing!.autoCompaction === undefined]).toEqual([false, isCompacted]);
  });

  it('recommends an 8 GiB quota for a Kubernetes workload if the target has no real Kubernetes data', () => {
    const quotaWith = (hasKubernetesData: boolean) =>
      runOf('steady-state', { facts: { hasKubernetesData } }).facts!.sizing!.quotaBytes;
    expect([quotaWith(false), quotaWith(true)]).toEqual([8 * GIB, 2 * GIB]);
  });
});

it('warns if the probed volume is too small for the quota that the assessed workloads need', () => {
  const size = { id: 'size', verdict: 'pass', text: '', source: '' } as const;
  const database = { sizeBytes: GIB, isGiven: false, roomBytes: 9 * GIB };
  const probe = buildProbe({ changes: { verdict: 'pass', database, sizing: sizingOf(), checks: [size] } });
  const { verdict, checks, next } = withSizing(probe, sizingOf({ databaseBytes: 5 * GIB }));
  expect([verdict, checks.find(({ id }) => id === 'size')!.isWarning]).toEqual(['pass', true]);
  expect(next).toBe('This volume (9 GiB) is too small for the recommended 8 GiB quota. Resize it to 30 GiB.');
});

import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { UsageError } from '../../../../../src/common/base/errors.ts';
import {
  loadProfile,
  warmUp,
  type RunParts,
  type RunProfileOptions,
} from '../../../../../src/harness/measure/runner/index.ts';
import { Generators } from '../../../../../src/harness/measure/runner/generators.ts';
import { collectEnvironment } from '../../../../../src/harness/measure/host/environment.ts';
import { withKeptKeys } from '../../../../../src/harness/measure/runner/kept-keys.ts';
import { withSlo } from '../../../../../src/harness/measure/runner/objective.ts';
import { loadProfiles } from '../../../../../src/harness/workload/profiles/load.ts';
import { parseSlo } from '../../../../../src/harness/workload/slo.ts';
import { runTrial } from '../../../../../src/harness/jobs/benchmark/knee-run.ts';
import { runProfile } from '../../../../../src/harness/measure/runner/run-profile.ts';
import { compactHistory } from '../../../../../src/harness/measure/runner/compact-history.ts';
import { connectControl, type ControlClient } from '../../../../../src/harness/measure/cluster/control/index.ts';
import { Caller } from '../../../../../src/harness/measure/cluster/control/caller.ts';
import { startTarget, type Target } from '../../../../../src/harness/measure/cluster/index.ts';
import { composeProfile, parseProfile, type Profile } from '../../../../../src/harness/workload/index.ts';
import { metricAt } from '../../../../../src/harness/results/run/index.ts';
import { RunSchema } from '../../../../../src/harness/results/run/run.ts';
import { realClock } from '../../../../../src/common/platform/clock.ts';
import { pauseMember } from '../../../../support/pause-member.ts';
import { describeWithPeers, peerPath } from '../../../../support/peers.ts';
import { fullTrialProfile } from '../../../../../src/harness/jobs/benchmark/knee-trials.ts';
import { CLEAN_AUDIT } from '../../../../support/run-builder.ts';

const clock = realClock();
const PREFIX = '/etcdmark/';
const PREFIX_END = '/etcdmark0';

function fewPods(more: object): Profile {
  const arrivals = { kind: 'constant', rate: '20/s' };
  const written = {
    schemaVersion: 1,
    name: 'few-pods',
    description: 'Updates and lists of four pods',
    phases: [{ name: 'load', kind: 'hold', duration: '1s' }],
    objects: { pod: { resource: 'pods', count: 4, preload: 4, size: '1KiB' } },
    sources: ['update', 'list'].map((model) => ({ name: model, model, object: 'pod', arrivals })),
  };
  return composeProfile(parseProfile({ ...written, ...more }, 'few-pods'), () => undefined);
}

describeWithPeers(['etcd'], 'running a workload against a real etcd (runProfile)', () => {
  let root: string;
  let target: Target;
  let control: ControlClient;

  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'etcdmark-test-'));
    target = await startTarget({ kind: 'etcd', binary: peerPath('etcd'), members: 1, dataRoot: root }, { clock });
    control = connectControl(target.connection);
  });

  afterAll(async () => {
    control.close();
    await target.stop();
    expect(readdirSync(root)).toEqual([]);
    rmSync(root, { recursive: true });
  });

  afterEach(async () => {
    expect((await control.range({ key: PREFIX, rangeEnd: PREFIX_END, countOnly: true })).count).toBe(0);
  });

  const run = (name: string, change: Partial<RunProfileOptions> = {}): Promise<RunParts> =>
    runProfile({ profile: loadProfile(name), target, seed: 7, client: 'lean', clock, durationS: 1.5, ...change });

  it('measures the database and WAL sizes for use in thresholds', async () => {
    const metrics = ['server.dbSizeBytes', 'server.dbInUseBytes', 'server.walSizeBytes'];
    const profile = fewPods({ thresholds: metrics.map((metric) => ({ metric, comparison: '<', value: '1MiB' })) });
    const parts = await run('steady-state', { profile, durationS: 0.5 });
    const [file, inUse, wal] = profile.thresholds.map(({ metric }) => metricAt(parts, metric));
    expect(profile.thresholds[0]!.value).toBe(2 ** 20);
    expect(file).toBeGreaterThanOrEqual(inUse!);
    expect(wal).toBeGreaterThanOrEqual(64_000_000);
  });

  it('compacts the workload’s own writes in a full trial of a search, also on a running cluster', async () => {
    // At a hundredth of its rate scale and duration, the trial takes 3.3 s.
    const profile = fullTrialProfile(fewPods({}), undefined, 0.01);
    const running = await startTarget({ kind: 'endpoints', connection: target.connection }, { clock });
    const readAfterTrial = async () => {
      const before = (await control.status({})).header!.revision;
      await run('steady-state', { profile, target: running, durationS: 3.3, allowCompaction: true });
      return control.range({ key: 'a', revision: before + 5 }).then(() => 'readable', String);
    };
    // At this scale, the compactor's two rounds are 0.1 s apart. After a slower write, the second loses its turn.
    await expect.poll(readAfterTrial).toContain('compacted');
  });

  /** Jobs of half a second instead of twenty seconds. */
  const shortJobs = (): Profile => {
    const profile = loadProfile('ci-200-jobs');
    const sources = profile.sources.map((source) =>
      source.model === 'pod' ? { ...source, bindAfter: 50, statusEvery: 50, runFor: 300 } : source,
    );
    // Without a warm-up, because timing decides on which side of its end a request falls.
    return { ...profile, sources, warmup: 0 };
  };

  it('warms up members without leaving keys, leases or old revisions', async () => {
    const revision = async () => (await control.range({ key: 'none' })).header!.revision;
    const before = await revision();
    expect(await warmUp(target, { clock })).toBeUndefined();
    expect(await revision()).toBeGreaterThan(before);
    expect((await control.leaseLeases({})).leases).toEqual([]);
    await expect(control.range({ key: PREFIX, revision: (await revision()) - 1 })).rejects.toThrow('compacted');
  });

  it('stops its generators and writes nothing if a safety check fails', async () => {
    const quit = vi.spyOn(Generators.prototype, 'quit');
    onTestFinished(() => quit.mockRestore());
    await control.put({ key: '/registry/namespaces/default', value: Buffer.from('1') });
    onTestFinished(async () => void (await control.deleteRange({ key: '/registry/namespaces/default' })));
    const running = await startTarget({ kind: 'endpoints', connection: target.connection }, { clock });
    const { header } = await control.status({});
    await expect(run('event-flood', { target: running, allowCompaction: true })).rejects.toThrow(/Kubernetes/);
    expect(quit.mock.contexts.map(({ isRunning }) => isRunning)).toEqual([false]);
    expect((await control.status({})).header.revision).toBe(header.revision);
  });

  it('does not warm up members after an interruption', async () => {
    const { header } = await control.range({ key: 'none' });
    expect(await warmUp(target, { clock, signal: AbortSignal.abort() })).toContain('aborted');
    expect((await control.range({ key: 'none' })).header!.revision).toBe(header!.revision);
  });

  it('runs the kubectl-apply-storm workload, checks consistency, and deletes its keys', async () => {
    const parts = await run('kubectl-apply-storm');
    const { total, operations, audit, watch } = parts;
    expect(total).toMatchObject({ errors: 0, skipped: 0 });
    expect(total.scheduled).toBe(total.completed);
    expect(audit).toEqual({ ...CLEAN_AUDIT, acknowledgedWrites: audit!.acknowledgedWrites });
    expect(Object.keys(operations)).toEqual(
      expect.arrayContaining(['create deployments', 'get deployments', 'update deployments']),
    );
    // Two watches deliver every write.
    const writes = audit!.acknowledgedWrites - 1_500;
    expect(watch.events).toBe(2 * writes);
    expect(watch.deliveryMs.count).toBeGreaterThan(0);
    // Each request belongs to one phase or the warm-up, and to one second.
    const inPhases = parts.phases.reduce((sum, phase) => sum + phase.total!.completed, 0);
    expect(inPhases).toBe(total.completed);
    const inSeconds = parts.series.reduce(
      (sum, { completed }) => sum + Object.values(completed).reduce((a, b) => a + b, 0),
      0,
    );
    expect(inSeconds).toBe(total.completed + parts.warmup!.total.completed);
    expect(parts.server.walFsyncs).toBeGreaterThan(0);
    expect(parts.samples.length).toBeGreaterThan(1);
    // The result is valid as part of a Run document.
    expect(() => RunSchema.partial().parse(parts)).not.toThrow();
  });

  it('finds no consistency violation when three load generators write the same few objects', async () => {
    const { audit } = await run('steady-state', { profile: fewPods({}), workers: 3 });
    expect(audit).toEqual({ ...CLEAN_AUDIT, acknowledgedWrites: audit!.acknowledgedWrites });
  });

  it('reports that it could not verify a watch whose history was compacted', async () => {
    const profile = fewPods({ watches: [{ name: 'late', object: 'pod', behind: 3 }] });
    const start = vi.spyOn(Generators.prototype, 'run').mockImplementation(async function (this: Generators, startMs) {
      start.mockRestore();
      await compactHistory(control);
      return this.run(startMs);
    });
    const { audit, warnings } = await run('steady-state', { profile });
    expect(audit?.violations).toEqual([]);
    expect(warnings.map(({ code }) => code)).toEqual(['watch-overtaken']);
    expect((await run('steady-state', { profile })).warnings).toEqual([]);
  });

  it('sends the same requests and writes the same keys with both gRPC client implementations', async () => {
    const counts = async (client: 'lean' | 'grpc-js') => {
      const parts = await run('ci-200-jobs', { profile: shortJobs(), client, leaveKeys: true, durationS: 2 });
      const keys = await control.range({ key: PREFIX, rangeEnd: PREFIX_END, keysOnly: true });
      await control.deleteRange({ key: PREFIX, rangeEnd: PREFIX_END });
      expect(parts.audit?.violations).toEqual([]);
      const completed = Object.entries(parts.operations).map(([name, { completed, conflicts }]) => [
        name,
        completed - conflicts!,
      ]);
      return { completed, keys: keys.kvs.map(({ key }) => key) };
    };
    const lean = await counts('lean');
    expect(lean.keys.length).toBeGreaterThan(10);
    expect(await counts('grpc-js')).toEqual(lean);
  });

  it('repeats the consistency check if one of its reads times out', async () => {
    const { name } = target.members[0]!;
    const unary = vi.spyOn(Caller.prototype, 'unary');
    const finish = vi.spyOn(Generators.prototype, 'finish');
    onTestFinished(() => [unary, finish].forEach((spy) => spy.mockRestore()));
    const onFailure = vi.fn((error: Error) => Promise.reject(error));
    finish.mockImplementationOnce(async function (signal) {
      const reports = await this.finish(signal);
      await pauseMember(target, name);
      unary.mockImplementationOnce(function (method, request) {
        return this.unary(method, request, { timeoutMs: 50 })
          .catch(onFailure)
          .finally(() => target.faults!.resume(name));
      });
      return reports;
    });
    const parts = await run('steady-state', { profile: fewPods({}), durationS: 0.5 });
    expect(onFailure).toHaveBeenCalledOnce();
    expect(parts).toMatchObject({ partial: false, audit: { lostWrites: 0, violations: [] } });
  });

  it('marks an interrupted run as partial, and deletes its keys', async () => {
    const abort = new AbortController();
    const parts = await run('event-flood', {
      profile: { ...loadProfile('event-flood'), warmup: 0 },
      durationS: 200,
      signal: abort.signal,
      graceMs: 200_000,
      onProgress: ({ requests }) => void (requests.completed > 0 && abort.abort()),
    });
    expect(parts.partial).toBe(true);
    expect(parts.durationS).toBeLessThan(100);
    expect(parts.total.completed).toBeGreaterThan(0);
    expect(parts.audit?.violations).toEqual([]);
  });

  it('stops a run that is interrupted just before its generators start', async () => {
    const abort = new AbortController();
    const parts = await run('event-flood', { durationS: 200, signal: abort.signal, onProgress: () => abort.abort() });
    expect(parts.partial).toBe(true);
    expect(parts.durationS).toBeLessThan(100);
  });

  it('runs with two generator processes without errors or consistency violations', async () => {
    const parts = await run('event-flood', { workers: 2, durationS: 2 });
    expect(parts.generator.workers).toBe(2);
    expect(parts.total.errors).toBe(0);
    expect(parts.audit?.violations).toEqual([]);
  });

  describe('a trial of the search for the highest rate', () => {
    const trial = {
      seed: 7,
      client: 'lean',
      clock,
      rateScale: 1,
      durationS: 1.5,
      command: 'etcdmark run',
      environment: collectEnvironment('1.0.0'),
      facts: {},
    } as const;

    it('compacts its writes, so that the next trial has the same free space', async () => {
      const { header } = await control.put({ key: '/before', value: new Uint8Array([1]) });
      await runTrial({ ...trial, profile: loadProfile('event-flood'), target });
      const old = control.range({ key: '/before', revision: header!.revision });
      await expect(old).rejects.toThrow('compacted');
      await control.deleteRange({ key: '/before' });
      // A trial that writes nothing leaves nothing to compact.
      const revision = await compactHistory(control);
      expect(await compactHistory(control)).toBe(revision);
    });

    it('reuses the keys of the previous trial, ends at a certain miss, and leaves no key', async () => {
      const parameters = { keys: '20', reads: '0', rate: '200', watchers: '1' };
      const options = {
        ...trial,
        target,
        profile: loadProfiles(['mixed-read-write'], { parameters })[0],
        prefix: '/kept',
      };
      const read = () => control.range({ key: '/kept/', rangeEnd: '/kept0' });
      const created = async () => (await read()).kvs.map(({ createRevision }) => createRevision);
      await withKeptKeys(target, true, async (keys) => {
        await runTrial({ ...options, keys });
        const before = await created();
        const slo = parseSlo('p99<1us');
        const profile = withSlo(options.profile, slo);
        const { run, miss } = await runTrial({ ...options, keys, profile, durationS: 200, earlyEnd: { slo, minS: 0 } });
        expect([run.partial, run.audit.violations, miss.reason.metric]).toEqual([true, [], expect.any(String)]);
        expect([before.length, await created()]).toEqual([20, before]);
      });
      expect((await read()).count).toBe(0);
    });

    it('ends the search with an error if it fills the database', async () => {
      const flags = ['--quota-backend-bytes=8388608'];
      const small = await startTarget({ kind: 'etcd', binary: peerPath('etcd'), members: 1, flags }, { clock });
      try {
        // Writes 64 KiB 200 times a second, after 4 MiB at the start.
        const profile = { ...loadProfile('quota-fill'), actions: [] };
        await expect(runTrial({ ...trial, profile, target: small })).rejects.toThrow(
          /search stopped because the database reached its quota at .*\/s: use a shorter --duration, or/,
        );
      } finally {
        await small.stop();
      }
    });
  });

  describe('on an external cluster', () => {
    const others = (): Promise<Target> => startTarget({ kind: 'endpoints', connection: target.connection }, { clock });

    it('preserves other clients’ keys and leases under its prefix, even with two concurrent runs', async () => {
      const { id: lease } = await control.leaseGrant({ id: 0n, ttl: 600 });
      const value = new Uint8Array([1]);
      await control.put({ key: '/mine/registry/before', value, lease });
      await control.put({ key: '/elsewhere', value, lease });
      const change = { target: await others(), prefix: '/mine/registry', durationS: 1 };
      const runs = Promise.all([run('event-flood', change), run('event-flood', change)]);
      await control.put({ key: '/mine/registry/events/during', value, lease });
      for (const { audit, warnings } of await runs) {
        expect(audit?.violations).toEqual([]);
        expect(warnings).toEqual([]);
      }
      const left = await control.range({ key: '/', rangeEnd: '0', keysOnly: true });
      expect(left.kvs.map(({ key }) => key)).toEqual([
        '/elsewhere',
        '/mine/registry/before',
        '/mine/registry/events/during',
      ]);
      expect((await control.leaseTimeToLive({ id: lease, keys: true })).ttl).toBeGreaterThan(0);
      await control.leaseRevoke({ id: lease });
    });

    it('refuses a cluster that serves Kubernetes without --allow-kubernetes', async () => {
      await control.put({ key: '/registry/pods/default/x', value: new Uint8Array([1]) });
      await expect(run('event-flood', { target: await others() })).rejects.toThrow(UsageError);
      const parts = await run('event-flood', { target: await others(), allowKubernetes: true, durationS: 1 });
      expect(parts.partial).toBe(false);
      expect((await control.range({ key: '/registry/pods/default/x' })).count).toBe(1);
      await control.deleteRange({ key: '/registry/pods/default/x' });
    });

    it('refuses a workload that acts on members, such as by killing the leader', async () => {
      await expect(run('leader-loss', { target: await others() })).rejects.toThrow(
        /kill-leader.*allowed only on members that etcdmark starts \(the bundled cluster or --etcd\)/,
      );
    });
  });
});

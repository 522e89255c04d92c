/** A run has the length and the rate that its dry run gives. The run is the real driver, in virtual time. */
import { describe, expect, it } from 'vitest';
import {
  gateProfileNames,
  loadProfile,
  loadProfiles,
  parameterNames,
  profileNames,
} from '../../../src/harness/workload/profiles/load.ts';
import type { LoadClient } from '../../../src/harness/measure/runner/client/index.ts';
import { sum } from '../../../src/harness/base/stats/index.ts';
import { DueHeap } from '../../../src/harness/workload/control-loop.ts';
import {
  dryRun,
  fitProfile,
  measuredMs,
  type Profile,
  type Reply,
  TAIL_MS,
} from '../../../src/harness/workload/index.ts';
import { MODELS } from '../../../src/harness/workload/models.ts';
import { drive, ManualTime } from '../measure/runner/worker/driven.ts';
import { constant, PODS, profileOf } from '../workload/profiles.ts';

const TOLERANCE = 0.1;
const SERVICE_MS = 0.01;
/** Keeps the number of requests small if only latency limits them. */
const UNPACED_REQUESTS_PER_CLIENT = 100;

/** A clock that stays fast with many timers. */
class HeapTime extends ManualTime {
  private currentMs = 0;
  private readonly timers = new DueHeap<{ callback: (() => void) | undefined }>();

  override nowMs(): number {
    return this.currentMs;
  }

  override after(delayMs: number, callback: () => void) {
    const timer: { callback: (() => void) | undefined } = { callback };
    this.timers.push(this.currentMs + Math.max(0, delayMs), timer);
    return { cancel: () => void (timer.callback = undefined) };
  }

  override pacer() {
    let onDue = (): void => {};
    let armed = { cancel: (): void => {} };
    return {
      ...super.pacer(),
      onDue: (callback: () => void) => void (onDue = callback),
      wakeAt: (dueMs: number) => {
        armed.cancel();
        if (dueMs !== Infinity) armed = this.after(dueMs - this.currentMs + 1e-6, onDue);
      },
    };
  }

  async runUntil(isDone: () => boolean): Promise<void> {
    await Promise.resolve();
    while (!isDone()) {
      this.currentMs = this.timers.nextMs;
      this.timers.pop()!.callback?.();
      await Promise.resolve();
    }
  }
}

/** A server on which every key exists and every write succeeds. */
function agreeableServer(time: HeapTime, serviceMs: number): LoadClient {
  const found: Reply = {
    revision: 1,
    succeeded: true,
    modRevision: 1,
    kvs: 1,
    more: false,
    lastKey: '',
    leaseId: 1n,
    ttlS: 3_600,
  };
  return {
    call: (_request, _connection, _nowMs, caller) =>
      void time.after(serviceMs, () => caller.answered(undefined, found)),
    watch: (_request, _connection, watcher) => {
      time.after(serviceMs, () => watcher.onCreated(1));
      const ignore = (): void => {};
      return { requestProgress: ignore, pause: ignore, resume: ignore, close: ignore };
    },
    close: () => undefined,
  };
}

/** With `slowMs`, each response takes that long, and the rate that counts is the planned one. */
async function assertTruthful(profile: Profile, slowMs?: number): Promise<void> {
  const plan = dryRun({ profile, seed: 1 });
  const isUnpaced = plan.sources.some(({ requestsPerS }) => requestsPerS === undefined);
  const time = new HeapTime();
  const run = drive(
    profile,
    time,
    agreeableServer(time, slowMs ?? (isUnpaced ? measuredMs(profile) / UNPACED_REQUESTS_PER_CLIENT : SERVICE_MS)),
  );
  time.after(profile.warmup + measuredMs(profile) + TAIL_MS, () => run.driver.stop());
  await time.runUntil(run.isDone);
  const actionsEndMs = profile.actions.map((action) => profile.warmup + action.at + action.for);
  const lengthS = Math.max(time.nowMs(), ...actionsEndMs) / 1_000;
  expect(Math.abs(lengthS / plan.durationS - 1), `${lengthS} s, not ${plan.durationS} s`).toBeLessThan(TOLERANCE);
  if (isUnpaced) return;
  const measuredS = Math.max(measuredMs(profile), run.recorder.plannedEndMs - profile.warmup) / 1_000;
  const { completed, scheduled, skipped } = run.figures().total;
  expect(skipped > 0, `${skipped} requests were not sent`).toBe(slowMs !== undefined);
  if (slowMs !== undefined) expect(completed).toBeGreaterThan(measuredMs(profile) / slowMs);
  const ratePerS = (slowMs === undefined ? completed : scheduled) / measuredS;
  const plannedPerS = sum(plan.sources, ({ requestsPerS = 0 }) => requestsPerS);
  expect(Math.abs(ratePerS - plannedPerS), `${ratePerS}/s, not ${plannedPerS}/s`).toBeLessThanOrEqual(
    TOLERANCE * plannedPerS,
  );
}

const SHIPPED = [...profileNames(), ...gateProfileNames()];
/** Parameters that change when operations start or end. A profile gets those that it has. */
const SETTINGS: Record<string, string>[] = [
  { rate: '500' },
  { jobs: '2000', 'job-duration': '1h' },
  { jobs: '3000', 'job-duration': '20s' },
  { jobs: '20', system: 'tekton' },
  { deployments: '50' },
  { deployments: '3000', 'controller-qps': '500' },
  { leases: '6000', ttl: '10s' },
];

describe('a run has the length and the rate of its dry run', () => {
  it.each(SHIPPED)('with %s', (name) => assertTruthful(loadProfile(name)));

  const variants = SHIPPED.flatMap((name) =>
    SETTINGS.filter((set) => Object.keys(set).every((key) => parameterNames(name).includes(key))).map(
      (parameters) => [name, parameters] as const,
    ),
  );
  it.each(variants)('with %s and %o', async (name, parameters) => {
    const profile = loadProfiles([name], { parameters })[0]!;
    for (const durationS of [undefined, 15]) await assertTruthful(fitProfile(profile, { durationS }));
  });

  const objects = { pod: { ...PODS, preload: 100 } };
  const lease = { model: 'lease', object: 'pod', ttl: '10s', keepAlives: 10, keepAliveEvery: '3s' };
  const pod = { model: 'pod', object: 'pod', statusWrites: 3, events: 0, bindAfter: '1s', statusEvery: '2s' };
  /** The fields that each model needs. Round-based models set their own arrivals, and come from the shipped profiles. */
  const FIELDS: Record<string, object> = { lease, pod: { ...pod, runFor: '20s' }, mixed: { reads: 0.5 } };
  const ARRIVALS = [
    constant('20/s'),
    { kind: 'poisson', rate: '50/s' },
    { kind: 'bursts', rate: '100/s', burst: 5 },
    { kind: 'recorded', offsets: ['100ms', '900ms'], every: '1s' },
    { kind: 'closed', clients: 10, rate: '20/s' },
    { kind: 'closed', clients: 10 },
  ];
  const phases = [
    { name: 'low', kind: 'hold', duration: '5s', level: 0.3 },
    { name: 'hold', kind: 'hold', duration: '5s' },
  ];
  const runOf = (source: object, parts: object = {}): Profile =>
    profileOf({ objects, phases, warmup: '4s', sources: [{ name: 'source', ...source }], ...parts });

  it.each(MODELS)('with the model $name', async (model) => {
    if ('round' in model) {
      const profiles = variants.flatMap(([name, parameters]) => loadProfiles([name], { parameters }));
      expect(profiles.flatMap(({ sources }) => sources.map((source) => source.model))).toContain(model.name);
      return;
    }
    const fields = {
      model: model.name,
      ...('object' in model.schema.shape && { object: 'pod' }),
      ...FIELDS[model.name],
    };
    for (const arrivals of ARRIVALS) await assertTruthful(runOf({ ...fields, arrivals }));
  });

  const OUTLASTING = {
    'leases that are held for an hour': { ...lease, keepAlives: 1_200 },
    'leases that are not renewed before the run stops': { ...lease, ttl: '1h', keepAliveEvery: '10m' },
    'pods that run for an hour': { ...pod, runFor: '1h' },
  };
  it.each(Object.entries(OUTLASTING))('with %s', async (_, fields) => {
    for (const arrivals of [...ARRIVALS, constant('1000/s')]) await assertTruthful(runOf({ ...fields, arrivals }));
  });

  it('with a ramp of more operations than the dry run samples', () =>
    assertTruthful(
      runOf(
        { ...lease, keepAlives: 1, keepAliveEvery: '20s', arrivals: constant('9000/s') },
        { phases: [{ name: 'ramp', kind: 'ramp', duration: '10s', from: 1, to: 0 }] },
      ),
    ));

  const ramp = (from: number, to: number) => ({ name: `from-${from * 10}`, kind: 'ramp', duration: '20s', from, to });
  const RAMPS = {
    up: [ramp(0.1, 1)],
    'up from 0': [ramp(0, 1)],
    'down to 0': [ramp(1, 0)],
    'up and down': [ramp(0, 1), ramp(1, 0.2)],
  };
  const beforePause = [ramp(0, 1), { name: 'idle', kind: 'pause', duration: '20s' }];
  const get = { model: 'get', object: 'pod' };

  it.each(Object.entries({ ...RAMPS, 'before a pause': beforePause }))(
    'with clients on a ramp %s',
    async (_, phases) => {
      for (const fields of [get, { ...lease, keepAlives: 2, keepAliveEvery: '1s' }])
        for (const arrivals of [{ clients: 100 }, { clients: 100, rate: '30/s' }])
          await assertTruthful(runOf({ ...fields, arrivals: { kind: 'closed', ...arrivals } }, { phases }));
    },
  );

  it.each(Object.entries({ ...RAMPS, none: phases }))(
    'with a rate that the server cannot reach, and the ramp %s',
    async (_, phases) => {
      for (const fields of [get, { ...get, model: 'mixed', reads: 0.5 }, { ...get, model: 'apply', unchanged: 0.3 }])
        for (const rate of ['500/s', '1000000/s'])
          await assertTruthful(runOf({ ...fields, arrivals: { kind: 'closed', clients: 2, rate } }, { phases }), 50);
    },
  );

  it('with a last phase that sends nothing', () =>
    assertTruthful(
      runOf(
        { model: 'get', object: 'pod', arrivals: constant('20/s') },
        { phases: [...phases, { name: 'idle', kind: 'pause', duration: '20s' }] },
      ),
    ));
});

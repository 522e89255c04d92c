import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { realClock } from '../../../../../src/common/platform/clock.ts';
import { connectControl, type ControlClient } from '../../../../../src/harness/measure/cluster/control/index.ts';
import { startTarget, type Target } from '../../../../../src/harness/measure/cluster/index.ts';
import { runProfile, type RunProfileOptions } from '../../../../../src/harness/measure/runner/run-profile.ts';
import { composeProfile, parseProfile, type Profile } from '../../../../../src/harness/workload/index.ts';
import { describeWithPeers, peerPath } from '../../../../support/peers.ts';
import { CLEAN_AUDIT } from '../../../../support/run-builder.ts';

const clock = realClock();

function profileWith(source: object, duration: string, more: object = {}): Profile {
  const written = {
    schemaVersion: 1,
    name: 'registry',
    description: 'Leases of a service registry',
    phases: [{ name: 'load', kind: 'hold', duration }],
    objects: { instance: { resource: 'instances', size: '128B' } },
    sources: [{ name: 'agents', object: 'instance', ...source }],
  };
  return composeProfile(parseProfile({ ...written, ...more }, 'registry'), () => undefined);
}

function testLeases(kind: 'etcd' | 'bundled'): void {
  let dataRoot: string;
  let target: Target;
  let control: ControlClient;

  beforeAll(async () => {
    dataRoot = mkdtempSync(join(tmpdir(), 'etcdmark-test-'));
    const spec = kind === 'etcd' ? { kind, binary: peerPath('etcd') } : { kind };
    target = await startTarget({ ...spec, members: 1, dataRoot }, { clock });
    control = connectControl(target.connection);
  });

  afterAll(async () => {
    control.close();
    await target.stop();
    rmSync(dataRoot, { recursive: true });
  });

  afterEach(async () => {
    expect((await control.leaseLeases({})).leases).toEqual([]);
  });

  const run = (profile: Profile, change: Partial<RunProfileOptions> = {}) =>
    runProfile({ profile, target, seed: 7, client: 'lean', clock, signal: undefined, ...change });

  it('renews standing leases at their planned rate with two generators, and leaves none', async () => {
    const parts = await run(profileWith({ model: 'standing-leases', leases: 600, ttl: '60s' }, '1s'), { workers: 2 });
    expect(parts.operations['keep lease']).toMatchObject({ scheduled: 30, completed: 30 });
    expect(parts.audit).toEqual({ ...CLEAN_AUDIT, acknowledgedWrites: 600 });
    expect(parts.leases).toBeUndefined();
  });

  it('leaves no lease after an interrupt during the preload', async () => {
    const abort = new AbortController();
    const profile = profileWith({ model: 'standing-leases', leases: 100_000, ttl: '1h' }, '1s');
    const outcome = run(profile, { signal: abort.signal }).catch(() => 'interrupted');
    await expect
      .poll(async () => (await control.leaseLeases({})).leases.length, { timeout: 60_000 })
      .toBeGreaterThan(0);
    abort.abort();
    expect(await outcome).toBe('interrupted');
  });

  it.each(['lean', 'grpc-js'] as const)('fails the renewal of an expired lease with the %s client', async (client) => {
    const arrivals = { kind: 'constant', rate: '10/s' };
    const source = { model: 'lease', ttl: '2s', keepAlives: 1, keepAliveEvery: '4s', arrivals };
    const parts = await run(profileWith(source, '500ms'), { client });
    expect(parts.operations['keep lease']).toMatchObject({ completed: 0, errorsByCode: { LEASE_EXPIRED: 5 } });
    expect(parts.leases).toEqual({ expired: 5 });
  });

  it('counts each lease that expires while the member is paused once', async () => {
    const actions = [{ at: '500ms', do: 'pause-leader', for: '4s' }];
    const parts = await run(profileWith({ model: 'standing-leases', leases: 50, ttl: '2s' }, '6s', { actions }));
    expect(parts.leases).toEqual({ expired: 50 });
    expect(parts.total.errors).toBeGreaterThan(50);
  });
}

describeWithPeers(['etcd'], 'leases on a real etcd', () => testLeases('etcd'));
describe('leases on the bundled server', () => testLeases('bundled'));

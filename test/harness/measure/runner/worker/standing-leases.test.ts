import { describe, expect, it } from 'vitest';
import type { LoadClient } from '../../../../../src/harness/measure/runner/client/index.ts';
import { NO_REPLY } from '../../../../../src/harness/measure/runner/client/messages.ts';
import { loadProfile } from '../../../../../src/harness/measure/runner/index.ts';
import { planWrites } from '../../../../../src/harness/measure/runner/quota/cost.ts';
import { LeaseKeeper } from '../../../../../src/harness/measure/runner/worker/lease-keeper.ts';
import { preload } from '../../../../../src/harness/measure/runner/worker/preload.ts';
import { buildKeyspace, fitProfile, newLedger, standingTtlS } from '../../../../../src/harness/workload/index.ts';
import { runCli } from '../../../../support/cli.ts';
import { constant, profileOf } from '../../../workload/profiles.ts';
import { drive, ManualTime } from './driven.ts';

const LEASES = 300;
const TTL_MS = 3_000;

const profile = profileOf({
  objects: { instance: { resource: 'instances', size: '128B' } },
  sources: [{ name: 'registry', model: 'standing-leases', object: 'instance', leases: LEASES, ttl: '3s' }],
});

/** A server whose leases expire. Writes take `writeMs`, and renewals 1 ms. */
function leaseServer(time: ManualTime, writeMs: number) {
  const endsMs = new Map<bigint, number>();
  const keyed = new Set<bigint>();
  const call: LoadClient['call'] = (load, _connection, _nowMs, caller) => {
    time.after(load.method === 'leaseKeepAlive' ? 1 : writeMs, () => {
      if (load.method === 'txn') keyed.add((load as { write?: { lease: bigint } }).write!.lease);
      if (load.method !== 'leaseGrant' && load.method !== 'leaseKeepAlive')
        return caller.answered(undefined, { ...NO_REPLY, revision: 1 });
      const leaseId = load.request.id ?? BigInt(endsMs.size + 1);
      const isAlive = (endsMs.get(leaseId) ?? Infinity) > time.nowMs();
      if (isAlive) endsMs.set(leaseId, time.nowMs() + TTL_MS);
      caller.answered(undefined, { ...NO_REPLY, leaseId, ttlS: isAlive ? TTL_MS / 1_000 : 0 });
    });
  };
  return { client: { call } as LoadClient, endsMs, keyed };
}

function startPreload(writeMs: number) {
  const time = new ManualTime();
  const server = leaseServer(time, writeMs);
  const ledger = newLedger([LEASES]);
  const keeper = new LeaseKeeper(server.client, ledger, time);
  const context = { keyspace: buildKeyspace(profile, '/p', 1), ledger, mayCompact: false };
  const abort = new AbortController();
  const done = preload(server.client, context, () => true, { clock: time, signal: abort.signal, profile, keeper });
  /** Advances in steps, so that the preload's promises settle between the timers. */
  const advanceTo = async (untilMs: number): Promise<void> => {
    while (time.nowMs() < untilMs) {
      await time.to(time.nowMs() + 100);
      await new Promise(setImmediate);
    }
  };
  return { ...server, time, ledger, keeper, abort, done, advanceTo };
}

describe('standing leases', () => {
  it('stay alive during a preload that takes several TTLs', async () => {
    const { time, endsMs, keyed, ledger, done, advanceTo } = startPreload(1_000);
    await advanceTo(4 * TTL_MS);
    await done;
    expect([endsMs.size, keyed.size, ledger.countExpired()]).toEqual([LEASES, LEASES, 0]);
    expect(Math.min(...endsMs.values())).toBeGreaterThan(time.nowMs() + TTL_MS / 2);
  });

  it('each get their key if the preload is interrupted', async () => {
    const { endsMs, keyed, abort, done, advanceTo } = startPreload(1_000);
    const outcome = done.catch(() => 'interrupted');
    await advanceTo(500);
    abort.abort();
    await advanceTo(TTL_MS);
    expect(await outcome).toBe('interrupted');
    expect(endsMs.size).toBeLessThan(LEASES);
    expect(keyed).toEqual(new Set(endsMs.keys()));
  });

  it('are counted as expired after the workload, if no renewal had told', async () => {
    const { ledger, keeper, advanceTo } = startPreload(1);
    await advanceTo(2_000);
    keeper.pauseBetween(2_000, 60_000);
    await advanceTo(2_000 + 2 * TTL_MS);
    keeper.resume();
    expect([ledger.countExpired(), keeper.unconfirmed]).toEqual([0, LEASES]);
    await advanceTo(3_000 + 2 * TTL_MS);
    expect([ledger.countExpired(), keeper.unconfirmed]).toEqual([LEASES, 0]);
  });

  it.each([
    { lostLeases: 0, errors: 0 },
    { lostLeases: 7, errors: 70 },
  ])('are renewed three times per TTL, and $lostLeases lost ones are counted once', async ({ lostLeases, errors }) => {
    const time = new ManualTime();
    const { client, endsMs } = leaseServer(time, 1);
    const { ledger, figures, isDone } = drive(profile, time, client);
    for (let object = 0; object < LEASES; object++) {
      const lease = BigInt(object + 1);
      endsMs.set(lease, object < lostLeases ? 0 : TTL_MS);
      ledger.preloaded({ kind: 'create', space: 0, object, lease }, 1);
    }
    await time.to(10_010);
    expect(isDone()).toBe(true);
    const renewals = figures().operations['keep lease']!;
    expect(renewals).toMatchObject({ scheduled: 10 * LEASES, errors });
    expect([renewals.errorsByCode?.['LEASE_EXPIRED'] ?? 0, ledger.countExpired()]).toEqual([errors, lostLeases]);
  });

  it('cannot share their keys with a source that rewrites them', () => {
    const sharedWith = (model: string) => () =>
      profileOf({
        objects: { instance: { resource: 'instances', size: '128B' } },
        sources: [
          { name: 'registry', model: 'standing-leases', object: 'instance', leases: 1, ttl: '3s' },
          { name: 'other', model, object: 'instance', arrivals: constant('1/s') },
        ],
      });
    expect(sharedWith('put')).toThrow('standing leases');
    expect(sharedWith('get')).not.toThrow();
  });

  it('get a longer TTL if the rate is scaled down', () => {
    const ttlsS = [0.1, 1, 2].map((rateScale) => standingTtlS(fitProfile(profile, { rateScale }), 'instance'));
    expect(ttlsS).toEqual([30, 3, 3]);
  });

  it('add to the space that the write guard reserves for their keys', () => {
    const keysBytes = planWrites({ ...profile, sources: [] }, '/p', 1).preloadBytes;
    expect(planWrites(profile, '/p', 1).preloadBytes).toBeGreaterThan(keysBytes + 24 * LEASES);
  });

  it('are in lease-churn only if a parameter is set', async () => {
    expect(loadProfile('lease-churn').sources.map(({ model }) => model)).toEqual(['lease']);
    const { stdout } = await runCli(['run', 'lease-churn', '--set=leases=60k', '--set=ttl=30s', '--dry-run', '--json']);
    expect(JSON.parse(stdout)).toMatchObject({ preloadedKeys: 60_000, sources: [{ requestsPerS: 6_000 }, {}] });
  });
});

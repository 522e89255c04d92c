import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { API_ERRORS } from '../../../../src/common/api/index.ts';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { warnIfTtlChanged } from '../../../../src/harness/measure/runner/changed-ttls.ts';
import { type LoadClient, type LoadError, withOwnLeases } from '../../../../src/harness/measure/runner/client/index.ts';
import { NO_REPLY } from '../../../../src/harness/measure/runner/client/messages.ts';
import {
  buildLeaseId,
  LEASE_NUMBERS,
  leaseTagFor,
  leaseTagOf,
} from '../../../../src/harness/measure/runner/lease-ids.ts';

const RUN = '/etcdmark/registry/0123abcd';
const TAG = leaseTagFor(RUN);

describe('lease IDs', () => {
  it('are positive, and begin with their tag as etcdctl prints them', () => {
    for (const number of [0, LEASE_NUMBERS - 1, LEASE_NUMBERS]) {
      const id = buildLeaseId(TAG, number);
      expect([leaseTagOf(id), BigInt.asIntN(64, id)]).toEqual([TAG, id]);
      expect(id.toString(16)).toMatch(new RegExp(`^${TAG.toString(16)}[0-9a-f]{6}$`));
    }
  });

  it('have one tag for a run and its slices, and another for the next run', () => {
    expect([`${RUN}/`, `${RUN}/17`].map(leaseTagFor)).toEqual([TAG, TAG]);
    expect(leaseTagFor('/etcdmark/registry/0123abce')).not.toBe(TAG);
    expect(leaseTagFor('/deadbeef/0123abcd')).not.toBe(leaseTagFor('/deadbeef/0123abce'));
  });

  it('differ from those that etcd chooses, even on a member whose ID matches', async () => {
    const startedMs = fc.integer({ min: Date.UTC(2016, 0), max: Date.UTC(2048, 0) });
    const etcdId = (ms: number): bigint => ((TAG >> 24n) << 48n) | (BigInt.asUintN(40, BigInt(ms)) << 8n);
    await fc.assert(
      fc.property(startedMs, (ms) => leaseTagOf(etcdId(ms)) === undefined),
      { seed: 1, numRuns: 1_000 },
    );
  });
});

describe('withOwnLeases', () => {
  const EXISTS = { code: 'FAILED_PRECONDITION', message: API_ERRORS.leaseExists[1], mayHaveHappened: false };

  /** A client of a server that has `leases`, and whose minimum TTL is 8 s. */
  function clientOf(leases: Pick<Set<bigint>, 'add' | 'has'>) {
    const call: LoadClient['call'] = (load, _connection, _nowMs, caller) => {
      const { id, ttl } = load.request as { id: bigint; ttl: number };
      if (leases.has(id)) return caller.answered(EXISTS, NO_REPLY);
      leases.add(id);
      caller.answered(undefined, { ...NO_REPLY, leaseId: id, ttlS: Math.max(8, ttl) });
    };
    const client = withOwnLeases({ call } as LoadClient, RUN, realClock(), seededRandom(1));
    const grant = (ttl: number): Promise<LoadError | undefined> =>
      new Promise((answered) => client.call({ method: 'leaseGrant', request: { ttl } }, 0, 0, { answered }));
    return { client, grant };
  }

  it('moves on from IDs that another generator of the run has taken', async () => {
    const leases = new Set<bigint>();
    const [first, second] = [clientOf(leases), clientOf(leases)];
    for (let i = 0; i < 100; i++)
      expect([await first.grant(60), await second.grant(60)]).toEqual([undefined, undefined]);
    expect([...leases].map(leaseTagOf)).toEqual(Array(200).fill(TAG));
  });

  it('fails the grant if every ID is taken', async () => {
    expect(await clientOf({ has: () => true, add: () => new Set() }).grant(60)).toBe(EXISTS);
  });

  it('leads to a warning only if etcd changes a TTL', async () => {
    const { client, grant } = clientOf(new Set());
    const warnings = () => warnIfTtlChanged([...client.changedTtls!.values()]);
    await grant(8);
    expect(warnings()).toEqual([]);
    await Promise.all([grant(5), grant(2), grant(2)]);
    expect(warnings()).toEqual([{ code: 'ttl-changed', text: expect.stringContaining('8 s instead of 2 s') }]);
  });
});

import { describe, expect, it } from 'vitest';
import { apiError } from '../../../../src/common/api/index.ts';
import { OperationError } from '../../../../src/common/base/errors.ts';
import { type ControlClient, EndpointError } from '../../../../src/harness/measure/cluster/control/index.ts';
import { buildCleanupCommand, cleanUp } from '../../../../src/harness/measure/runner/clean-up.ts';
import { buildLeaseId, leaseTagFor } from '../../../../src/harness/measure/runner/lease-ids.ts';

const ownId = (number: number): bigint => buildLeaseId(leaseTagFor('/p'), number);
const OTHER_IDS = [7n, buildLeaseId(leaseTagFor('/q'), 1)];

/** A cluster that returns one key per page. The keys have the first of the leases. */
function clusterOf(keys: string[], leases: bigint[], changes: object = {}) {
  const revoked: bigint[] = [];
  const forCleanup = {
    range: () =>
      Promise.resolve({
        kvs: keys.slice(0, 1).map((key) => ({ key, value: Buffer.from('1'), lease: leases[0] })),
        more: keys.length > 1,
      }),
    deleteRange: ({ rangeEnd }) => Promise.resolve(void (rangeEnd && keys.shift())),
    leaseLeases: () => Promise.resolve({ leases: leases.map((id) => ({ id })) }),
    leaseRevoke: ({ id }: { id: bigint }) => Promise.resolve(void revoked.push(id)),
    ...changes,
  };
  return { control: { forCleanup, endpoints: [{}] } as unknown as ControlClient, revoked };
}

describe('cleanUp', () => {
  it('removes every key and lease of the run, and no other lease, even if a key has it', async () => {
    const keys = ['/p/a', '/p/b'];
    const { control, revoked } = clusterOf(keys, [...OTHER_IDS, ownId(1)]);
    expect(await cleanUp(control, '/p', { endpoints: [] })).toBeUndefined();
    expect({ keys, revoked }).toEqual({ keys: [], revoked: [ownId(1)] });
  });

  it('reads the next page while it deletes the previous one, and deletes one page at a time', async () => {
    const unread = ['/p/a', '/p/b', '/p/c'];
    const events: string[] = [];
    const range = () => {
      const key = unread.shift();
      events.push(`read ${key}`);
      return Promise.resolve({ kvs: [{ key, value: Buffer.from('1'), lease: 0n }], more: unread.length > 0 });
    };
    const deleteRange = async ({ key }: { key: string }) => {
      await new Promise(setImmediate);
      if (key !== '/p/') events.push(`deleted ${key}`);
    };
    expect(await cleanUp(clusterOf([], [], { range, deleteRange }).control, '/p', { endpoints: [] })).toBeUndefined();
    expect(events).toEqual(['read /p/a', 'read /p/b', 'deleted /p/a', 'read /p/c', 'deleted /p/b', 'deleted /p/c']);
  });

  it('revokes the leases of its keys if the user may not list leases', async () => {
    const leaseLeases = () => Promise.reject(apiError('permissionDenied'));
    const { control, revoked } = clusterOf(['/p/a', '/p/b'], [ownId(1)], { leaseLeases });
    expect(await cleanUp(control, '/p', { endpoints: [] })).toBeUndefined();
    expect(revoked).toEqual([ownId(1)]);
  });

  function clusterWithLeases(count: number, leaseRevoke: (request: { id: bigint }) => Promise<void>): ControlClient {
    const leases = Array.from({ length: count }, (_, i) => ownId(i));
    return clusterOf([], leases, { leaseRevoke }).control;
  }

  it('revokes every lease, at most four at a time', async () => {
    const revoked = new Set<bigint>();
    let inFlight = 0;
    let maxInFlight = 0;
    const control = clusterWithLeases(500, async ({ id }) => {
      maxInFlight = Math.max(maxInFlight, ++inFlight);
      await Promise.resolve();
      inFlight--;
      revoked.add(id);
    });
    expect(await cleanUp(control, '/p', { endpoints: [] })).toBeUndefined();
    expect([revoked.size, maxInFlight]).toEqual([500, 4]);
  });

  it('stops revoking leases that have all expired', async () => {
    let revocations = 0;
    const leases = Array.from({ length: 5_000 }, (_, i) => ownId(i));
    const leaseRevoke = () => {
      revocations++;
      leases.length = 0;
      return Promise.reject(apiError('leaseNotFound'));
    };
    const { control } = clusterOf([], leases, { leaseRevoke });
    expect(await cleanUp(control, '/p', { endpoints: [] })).toBeUndefined();
    expect(revocations).toBeLessThan(1_000);
  });

  it.each([
    ['deadline', 'keys-left'],
    ['silent', 'keys-left'],
    ['refused', undefined],
  ] as const)('prints its command only if a member may still apply requests: %s', async (problem, code) => {
    const at = ({ text }: { text: string }) => ({
      deleteRange: () =>
        text === 'm2' ? Promise.reject(new EndpointError(text, problem, 'failed', false)) : Promise.resolve(),
    });
    const { control, revoked } = clusterOf(['/p/a'], [ownId(1)], { at });
    const endpoints = [{ text: 'm1' }, { text: 'm2' }];
    const warning = await cleanUp({ ...control, endpoints } as unknown as ControlClient, '/p', { endpoints: [] });
    expect(warning).toEqual(code && { code, text: expect.stringMatching(/^m2 did not respond.* && etcdctl del /) });
    expect(revoked).toEqual([ownId(1)]);
  });

  it('warns if leases cannot be revoked', async () => {
    const control = clusterWithLeases(500, () => Promise.reject(new OperationError('refused')));
    expect(await cleanUp(control, '/p', { endpoints: [] })).toMatchObject({
      code: 'leases-left',
      text: expect.stringContaining('lease revoke'),
    });
  });

  it('warns which keys may remain and how to delete them if the cluster does not answer', async () => {
    const refused = new OperationError('127.0.0.1:1 refuses the connection');
    const { control } = clusterOf(['/p/a'], [], { deleteRange: () => Promise.reject(refused) });
    expect(await cleanUp(control, '/p', { endpoints: ['etcd.example:2379'] })).toEqual({
      code: 'keys-left',
      text:
        'cleanup failed (127.0.0.1:1 refuses the connection), so keys under /p/ and their leases may remain. ' +
        `Delete them with: ${buildCleanupCommand('/p', { endpoints: ['http://etcd.example:2379'] })}`,
    });
  });
});

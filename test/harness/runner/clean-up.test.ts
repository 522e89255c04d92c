import { describe, expect, it } from 'vitest';
import { apiError } from '../../../src/common/api/index.ts';
import { OperationError } from '../../../src/common/base/errors.ts';
import type { ControlClient } from '../../../src/harness/cluster/control/index.ts';
import { cleanUp } from '../../../src/harness/runner/clean-up.ts';

/** A cluster with these keys that returns one key per page. */
function clusterOf(keys: string[]): { control: ControlClient; revoked: bigint[] } {
  const revoked: bigint[] = [];
  const control = {
    range: () =>
      Promise.resolve({
        kvs: keys.slice(0, 1).map((key) => ({ key, value: Buffer.from('1'), lease: 7n })),
        more: keys.length > 1,
      }),
    deleteRange: ({ rangeEnd }) => Promise.resolve(void (rangeEnd && keys.shift())),
    leaseRevoke: ({ id }: { id: bigint }) => Promise.resolve(void revoked.push(id)),
  } as unknown as ControlClient;
  return { control, revoked };
}

describe('cleanUp', () => {
  it('removes every key and its lease', async () => {
    const keys = ['/p/a', '/p/b'];
    const { control, revoked } = clusterOf(keys);
    expect(
      await cleanUp({ ...control, forCleanup: control }, '/p', { endpoints: ['etcd.example:2379'] }),
    ).toBeUndefined();
    expect({ keys, revoked }).toEqual({ keys: [], revoked: [7n] });
  });

  /** A cluster with one page of keys, each with its own lease. */
  function clusterWithLeases(count: number, leaseRevoke: (request: { id: bigint }) => Promise<void>): ControlClient {
    const kvs = Array.from({ length: count }, (_, i) => ({
      key: `/p/${i}`,
      value: Buffer.from('1'),
      lease: BigInt(i + 1),
    }));
    const forCleanup = {
      range: () => Promise.resolve({ kvs, more: false }),
      deleteRange: () => Promise.resolve(),
      leaseRevoke,
    };
    return { forCleanup } as unknown as ControlClient;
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
    const { forCleanup } = clusterWithLeases(5_000, () => {
      revocations++;
      return Promise.reject(apiError('leaseNotFound'));
    });
    const control = { forCleanup: { ...forCleanup, leaseLeases: () => Promise.resolve({ leases: [] }) } };
    expect(await cleanUp(control as unknown as ControlClient, '/p', { endpoints: [] })).toBeUndefined();
    expect(revocations).toBeLessThan(1_000);
  });

  it('warns if leases cannot be revoked', async () => {
    const control = clusterWithLeases(500, () => Promise.reject(new OperationError('refused')));
    expect(await cleanUp(control, '/p', { endpoints: [] })).toMatchObject({ code: 'leases-left' });
  });

  it('warns which keys may remain and how to delete them if the cluster does not answer', async () => {
    const refused = new OperationError('127.0.0.1:1 refuses the connection');
    const control = { ...clusterOf(['/p/a']).control, deleteRange: () => Promise.reject(refused) };
    expect(await cleanUp({ ...control, forCleanup: control }, '/p', { endpoints: ['etcd.example:2379'] })).toEqual({
      code: 'keys-left',
      text: 'cleanup failed (127.0.0.1:1 refuses the connection), so keys may remain under /p/. Delete them with: etcdctl del --prefix /p/ --endpoints=http://etcd.example:2379',
    });
  });
});

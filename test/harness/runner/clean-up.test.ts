import { describe, expect, it } from 'vitest';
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

  it('warns which keys may remain and how to delete them if the cluster does not answer', async () => {
    const refused = new OperationError('127.0.0.1:1 refuses the connection');
    const control = { ...clusterOf(['/p/a']).control, deleteRange: () => Promise.reject(refused) };
    expect(await cleanUp({ ...control, forCleanup: control }, '/p', { endpoints: ['etcd.example:2379'] })).toEqual({
      code: 'keys-left',
      text: 'cleanup failed (127.0.0.1:1 refuses the connection), so keys may remain under /p/. Delete them with: etcdctl del --prefix /p/ --endpoints=http://etcd.example:2379',
    });
  });
});

import { expect, it } from 'vitest';
import { findProxies } from '../../../src/harness/cluster/non-members.ts';

const listing = (name: string, id: bigint) =>
  ({
    endpoints: [{ text: 'db:2379' }],
    at: () => ({ memberList: async () => ({ members: [{ name, id }] }) }),
  }) as unknown as Parameters<typeof findProxies>[0];

it('detects grpc-proxy and rejects kine, but accepts a real member named kine', async () => {
  expect(await findProxies(listing('kine', 7n))).toEqual([]);
  expect(await findProxies(listing('proxy-host', 0n))).toEqual(['db:2379']);
  await expect(findProxies(listing('kine', 0n))).rejects.toThrow(/^db:2379 is kine, .* etcdmark probe DIRECTORY$/);
});

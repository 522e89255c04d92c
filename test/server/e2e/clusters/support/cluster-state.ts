/** What the members of a cluster say about themselves: the leader, the hash of the store, the applied revision. */
import { connectControl } from '../../../../../src/harness/measure/cluster/control/index.ts';
import { until } from './until.ts';
import type { BenchMember } from './workbench.ts';

/** Waits until one of the running members is the leader. */
export function leaderOf(members: readonly BenchMember[]): Promise<BenchMember> {
  return until('a member leads', async () => {
    for (const member of members) if (member.process.isRunning && (await leads(member))) return member;
    return undefined;
  });
}

async function leads({ endpoint }: BenchMember): Promise<boolean> {
  const client = connectControl({ endpoints: [endpoint], timeoutMs: 2_000, dialTimeoutMs: 1_000 });
  try {
    const { header, leader } = await client.status({});
    return leader !== 0n && leader === header?.memberId;
  } catch {
    return false;
  } finally {
    client.close();
  }
}

/** The hash of each member at the current revision of the first one. */
export async function hashesOf(endpoints: readonly string[]): Promise<number[]> {
  const client = connectControl({ endpoints, timeoutMs: 10_000 });
  try {
    const { header } = await client.range({ key: 'anything' });
    const revision = header?.revision ?? 0;
    const hashes: number[] = [];
    for (const endpoint of endpoints) {
      hashes.push(
        await until(`${endpoint} has revision ${revision}`, async () => {
          const answer = await client.at(endpoint).hashKV({ revision });
          return { hash: answer.hash };
        }).then(({ hash }) => hash),
      );
    }
    return hashes;
  } finally {
    client.close();
  }
}

/** Waits until this member has applied the revision. */
export async function caughtUp({ endpoint }: BenchMember, revision: number): Promise<void> {
  const client = connectControl({ endpoints: [endpoint], timeoutMs: 5_000 });
  try {
    await until(`${endpoint} has revision ${revision}`, async () => {
      const { header } = await client.range({ key: 'anything', serializable: true });
      return (header?.revision ?? 0) >= revision;
    });
  } finally {
    client.close();
  }
}

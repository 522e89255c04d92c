/** Starts a bundled server and a real etcd, with one member each. */
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { spawnCluster } from '../../src/harness/measure/cluster/spawned.ts';
import type { Target } from '../../src/harness/measure/cluster/target.ts';
import { realClock } from '../../src/common/platform/clock.ts';

/** The data is kept in memory if possible, because this test does not depend on disks. */
const MEMORY = '/dev/shm';
const READY_MS = 60_000;

export interface ServerPair {
  readonly ours: Target;
  readonly theirs: Target;
  stop(): Promise<void>;
}

/** `program` is the compiled `main.js` of the bundled server, as a file URL. */
export async function startServers(etcd: string, program: string): Promise<ServerPair> {
  const shared = {
    members: 1,
    // Logins then take no time.
    flags: ['--bcrypt-cost=4'],
    ...(existsSync(MEMORY) && { dataRoot: MEMORY }),
  };
  const options = { clock: realClock(), readyTimeoutMs: READY_MS };
  const starting = [
    spawnCluster(
      { file: process.execPath, args: [fileURLToPath(program), 'serve'] },
      { ...shared, kind: 'bundled' },
      options,
    ),
    spawnCluster({ file: etcd, args: [] }, { ...shared, kind: 'etcd', binary: etcd }, options),
  ];
  const settled = await Promise.allSettled(starting);
  const [ours, theirs] = settled.map((result) => (result.status === 'fulfilled' ? result.value : undefined));
  const stop = async (): Promise<void> => {
    await Promise.all([ours?.stop(), theirs?.stop()]);
  };
  if (ours !== undefined && theirs !== undefined) return { ours, theirs, stop };
  await stop();
  throw settled.find((result) => result.status === 'rejected')!.reason;
}

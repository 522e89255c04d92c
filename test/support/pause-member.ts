import { vi } from 'vitest';
import type { Target } from '../../src/harness/measure/cluster/index.ts';
import { isStopped } from '../../src/harness/measure/host/processes.ts';
import { hostTree } from '../../src/harness/measure/host/tree.ts';

const STOP_TIMEOUT_MS = 60_000;

/** Resolves once the member has stopped. On Linux, its other threads keep answering until one thread gets a CPU and handles SIGSTOP. */
export async function pauseMember({ faults, members }: Target, name: string): Promise<void> {
  const { pid } = members.find((member) => member.name === name)!;
  faults!.pause(name);
  if (process.platform === 'linux') await vi.waitUntil(() => isStopped(hostTree(), pid!), STOP_TIMEOUT_MS);
}

/** Pins processes to one CPU. Node.js cannot set CPU affinity, so this requires taskset(1), but no privileges. */
import { randomInt } from 'node:crypto';
import { execa } from 'execa';
import { allowedCpus } from './processes.ts';
import { hostTree } from './tree.ts';

/** Returns the command prefix for pinning, or undefined if this host does not support it. */
export async function pinningLauncher(): Promise<readonly string[] | undefined> {
  const cpus = allowedCpus(hostTree(), process.pid);
  if (cpus.length === 0) return undefined;
  // Pick a random CPU, because CI jobs that share a host have the same seed and often the same PID.
  const args = ['-c', String(cpus[randomInt(cpus.length)])];
  // Execa's cleanup would handle the signals of a program that uses the API.
  const { failed } = await execa('taskset', [...args, 'true'], { reject: false, stdio: 'ignore', cleanup: false });
  return failed ? undefined : ['taskset', ...args];
}

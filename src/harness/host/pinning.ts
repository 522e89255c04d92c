/** Runs programs on one CPU. Node.js cannot set the affinity of a process, so this needs taskset(1), but no privilege. */
import { randomInt } from 'node:crypto';
import { execa } from 'execa';
import { allowedCpus } from './processes.ts';
import { hostTree } from './tree.ts';

/** The words to put before a command. Undefined if this machine cannot pin. */
export async function pinningLauncher(): Promise<readonly string[] | undefined> {
  const cpus = allowedCpus(hostTree(), process.pid);
  if (cpus.length === 0) return undefined;
  // At random, because jobs that share a machine have the same seed and often the same PID.
  const args = ['-c', String(cpus[randomInt(cpus.length)])];
  // Execa's cleanup would handle the signals of a program that uses the API.
  const { failed } = await execa('taskset', [...args, 'true'], { reject: false, stdio: 'ignore', cleanup: false });
  return failed ? undefined : ['taskset', ...args];
}

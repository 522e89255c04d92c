// Runs etcdmark on a host with a chosen disturbance.
import { existsSync, mkdtempSync, rmdirSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';

const MAIN = join(import.meta.dirname, '../../../dist/main.js');

/** The environment of a command that is frozen. A hypervisor sends no SIGCONT, so the command must not listen for it. */
export const WITHOUT_SIGCONT = {
  NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(
    "const { on } = process; process.on = (name, listener) => (name === 'SIGCONT' ? process : on.call(process, name, listener));",
  )}`,
};

/** Stops the command and its children, as a hypervisor stops a guest. */
export const freezing =
  (frozenMs, runningMs, isDue = () => true) =>
  async (child) => {
    const hasEnded = () => Promise.race([child.then(() => true), sleep(runningMs, false, { ref: false })]);
    const signal = (name) => child.nodeChildProcess.exitCode === null && process.kill(-child.pid, name);
    while (!(await hasEnded())) {
      if (!isDue()) continue;
      signal('SIGSTOP');
      await sleep(frozenMs);
      signal('SIGCONT');
    }
  };

/** Each function disturbs `child` until it ends. */
export const HOSTS = {
  quiet: () => {},
  pauses: freezing(1500, 7000),
  freezes: freezing(20, 47),
  async 'busy-cpus'(child) {
    const loops = Array.from({ length: 4 * availableParallelism() }, () =>
      execa('sh', ['-c', 'while :; do :; done'], { reject: false }),
    );
    await child;
    for (const loop of loops) loop.kill();
  },
  /** Needs root. The quota of 0.1 CPUs starts after Node.js has loaded the program. */
  async 'cpu-quota'(child) {
    const isV1 = existsSync('/sys/fs/cgroup/cpu/cpu.cfs_quota_us');
    const cgroup = mkdtempSync(`/sys/fs/cgroup/${isV1 ? 'cpu/' : ''}etcdmark-`);
    writeFileSync(join(cgroup, 'cgroup.procs'), String(child.pid));
    await sleep(2000);
    writeFileSync(join(cgroup, isV1 ? 'cpu.cfs_quota_us' : 'cpu.max'), '10000');
    await child;
    await sleep(1000);
    rmdirSync(cgroup);
  },
};

/** Returns the command's result, whatever its verdict. */
export async function etcdmarkOnHost(host, ...words) {
  // A detached process has its own session, to which the kernel gives as much CPU as to all busy loops together.
  const detached = host !== 'busy-cpus';
  const child = execa(process.execPath, [MAIN, ...words, '--json', '--quiet'], {
    reject: false,
    detached,
    env: WITHOUT_SIGCONT,
  });
  const [{ stdout, stderr }] = await Promise.all([child, HOSTS[host](child)]);
  if (stdout === '') throw new Error(stderr);
  return JSON.parse(stdout);
}
